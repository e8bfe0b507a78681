"""Parses the files of KUBECONFIG, and finds the cluster and the user of a context in them."""

import os
import re
from dataclasses import replace
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.kube.auth.entry import Entry
from copyhold.policy.kube.yaml_scalars import scalar

_CONTENT = re.compile(r"\n|^\s*\{|apiVersion:|[A-Za-z0-9+/=]{200}")
"""Matches the content of a kubeconfig, also in base64. In CI systems, users often set the content instead of the path."""


class _Loader(yaml.CSafeLoader):
    """Reads unquoted scalars as kubectl does, so that they keep their meaning when the file is written again."""

    def resolve(self, kind: Any, value: Any, implicit: Any) -> Any:
        plain = kind is yaml.ScalarNode and implicit[0] and value != "<<"
        return "!plain" if plain else super().resolve(kind, value, implicit)


_Loader.add_constructor("!plain", lambda _, node: scalar(node.value))
for _tag in ("timestamp", "merge"):
    _Loader.add_constructor(f"tag:yaml.org,2002:{_tag}", lambda _, node: node.value)


class Selection(NamedTuple):
    """A context, with the entries that it refers to. `user` is empty if the context has none."""

    name: str
    namespace: str
    cluster: Entry
    user: Entry
    user_name: str


@value_class
class _Merged:
    """The files in the order of KUBECONFIG. The first file that has an entry or a current context wins."""

    paths: str
    files: list[Entry]

    def find(self, kind: str, name: str) -> Entry | None:
        return next((entry for file in self.files if (entry := find(file, kind, name)) is not None), None)

    def get(self, kind: str, name: str) -> Entry:
        if (entry := self.find(kind, name)) is None:
            remedy = f"`kubectl config get-{kind}s` lists the names"
            raise Invalid(Reason.INVALID, f"kubeconfig {self.paths}: there is no {kind} {name[:200]!r}; {remedy}")
        return entry


def select(paths: str, context: str | None) -> Selection:
    """The named context, or the current one. `paths` are separated as in KUBECONFIG. Raises Invalid."""
    merged = _load(paths)
    name = context or next(filter(None, (file.text("current-context") for file in merged.files)), "")
    if not name:
        remedy = "choose one with --context or `kubectl config use-context`"
        raise Invalid(Reason.INVALID, f"kubeconfig {paths}: there is no current context; {remedy}")
    entry = merged.get("context", name)
    cluster, user_name = merged.get("cluster", entry.required("cluster")), entry.text("user")
    # kubectl ignores the user for a server without TLS, so such a context often names a user that does not exist.
    lookup = merged.get if user_name and cluster.text("server").startswith("https:") else merged.find
    return Selection(name, entry.text("namespace"), cluster, lookup("user", user_name) or replace(entry, values={}), user_name)


def _load(paths: str) -> _Merged:
    if _CONTENT.search(paths):
        remedy = "save the content in a file, and set the path of that file"
        raise Invalid(Reason.INVALID, f"--kubeconfig or KUBECONFIG contains a kubeconfig instead of a path; {remedy}")
    files = []
    for name in dict.fromkeys(filter(None, paths.split(os.pathsep))):
        path = Path(os.path.expanduser(name)).absolute()
        try:
            files.append(parse(path, path.read_bytes()))
        except FileNotFoundError:
            continue  # kubectl skips a missing file too
        except OSError as error:
            raise Invalid(Reason.INVALID, f"kubeconfig {path} cannot be read ({error.strerror}); check the path") from None
    if not files:
        remedy = "name one by --kubeconfig or KUBECONFIG, or run in a cluster with a ServiceAccount"
        raise Invalid(Reason.INVALID, f"there is no kubeconfig at {paths}; {remedy}")
    return _Merged(paths, files)


def parse(path: Path, content: bytes) -> Entry:
    """The first YAML document of a file, in UTF-8 or UTF-16. An empty file is an empty kubeconfig. Raises Invalid."""
    document: Any
    try:
        document = next(yaml.load_all(content, _Loader), None)
    except (yaml.YAMLError, ValueError, LookupError, AttributeError) as error:  # the last three are for tags such as !!int
        mark = getattr(error, "problem_mark", None)
        problem = f"is not valid YAML at line {mark.line + 1}, column {mark.column + 1}" if mark else "is not valid YAML"
    else:
        if document is None or isinstance(document, dict):
            return Entry(path, "", document or {})
        problem = "is not a YAML mapping with `clusters`, `contexts` and `users`"
    # Raised outside the handler, because PyYAML's errors quote the file.
    raise Invalid(Reason.INVALID, f"kubeconfig {path} {problem}; correct the file, or download it again")


def find(file: Entry, kind: str, name: str) -> Entry | None:
    """The `cluster`, `context` or `user` of that name in one file. Raises Invalid."""
    found = [item for item in file.children(f"{kind}s") if item.text("name") == name]
    if len(found) > 1:
        raise file.invalid(f"{kind}s", f"has several entries with the name {name[:200]!r}; remove all but one")
    return Entry(file.file, f"{kind} {name[:200]!r}", found[0].child(kind).values) if found else None
