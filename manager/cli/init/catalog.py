"""Lists the examples that are installed with the package, and copies one of them into a folder."""

import re
import shlex
from pathlib import Path

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason

DEFAULT = "quota"


def root() -> Path:
    """The folder with the examples. The wheel has it in this package, and an editable install uses the checkout."""
    bundled = Path(__file__).with_name("bundled")
    return bundled if bundled.is_dir() else Path(__file__).parents[4] / "examples"


def names() -> list[str]:
    """The names of the examples, sorted."""
    return sorted(file.parent.name for file in root().glob("*/expect.yaml"))


def title(name: str) -> str:
    """The heading of an example's README."""
    return (root() / name / "README.md").read_text(encoding="utf-8").partition("\n")[0].removeprefix("# ")


def as_argument(folder: Path) -> str:
    """A folder as one argument of a shell command, which is not mistaken for an option."""
    return shlex.quote(f"./{folder}" if str(folder).startswith("-") else str(folder))


def copy(name: str, folder: Path) -> list[Path]:
    """Write an example into a folder and return the new files. Raises Invalid, and writes nothing if a file exists."""
    source = root() / name
    files = {folder / file.relative_to(source): file for file in sorted(source.rglob("*")) if file.is_file()}
    try:
        for target in files:
            blocking = [path for path in target.parents if path.exists() and not path.is_dir()]
            if blocking or target.exists() or target.is_symlink():
                path = blocking[0] if blocking else target
                raise Invalid(Reason.INVALID, f"{path} already exists, so nothing was written: choose another folder")
        for target, file in files.items():
            text = file.read_text(encoding="utf-8")
            if file.name == "README.md":  # its commands name the folder of a checkout
                text = re.sub(rf"\bexamples/{name}(?![\w-])", lambda _: as_argument(folder), text)
            target.parent.mkdir(parents=True, exist_ok=True)
            with target.open("x", encoding="utf-8", errors="surrogateescape") as new:
                new.write(text)
    except OSError as error:
        raise Invalid(Reason.INVALID, f"{error.filename or folder}: cannot be written: {error.strerror}") from error
    return list(files)
