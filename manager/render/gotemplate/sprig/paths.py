"""The functions for slash-separated paths. They work on strings and never access files."""

import posixpath
import re

from copyhold.manager.render.gotemplate.function import Functions
from copyhold.manager.render.gotemplate.sprig.table import STRING, plain


def clean(path: str) -> str:
    """Return the shortest equivalent path, or `.` for an empty path."""
    # POSIX keeps two leading slashes, but Go does not.
    return posixpath.normpath(re.sub("^/+", "/", path))


def base(path: str) -> str:
    """The last element."""
    if not path:
        return "."
    return path.rstrip("/").rpartition("/")[2] or "/"


def directory(path: str) -> str:
    """All but the last element."""
    before, slash, _ = path.rpartition("/")
    return clean(before + slash)


def extension(path: str) -> str:
    """Return the extension of the last element, including the dot."""
    _, dot, after = path.rpartition("/")[2].rpartition(".")
    return dot + after if dot else ""


def absolute(path: str) -> bool:
    """Return True if the path starts with a slash."""
    return path.startswith("/")


# The `os` variants are the same functions, because the path separator is always a slash.
FUNCTIONS: Functions = {
    name: plain(name, call, STRING)
    for names, call in (
        (("base", "osBase"), base),
        (("dir", "osDir"), directory),
        (("clean", "osClean"), clean),
        (("ext", "osExt"), extension),
        (("isAbs", "osIsAbs"), absolute),
    )
    for name in names
}
