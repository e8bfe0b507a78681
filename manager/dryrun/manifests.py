"""Finds the Kubernetes objects in files, folders and standard input, and lists the files that it does not read."""

import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from apis.meta import Manifest, text_at
from apis.problems import Invalid
from apis.reasons import Reason
from apis.values import value_class
from manager.dryrun.files import STDIN, name_of, parse, parse_one, read_text
from manager.dryrun.syntax_errors import ODD_SPACE
from policy.kube.strings import strings_in

SUFFIXES = (".yaml", ".yml", ".json")
KUSTOMIZATIONS = ("kustomization.yaml", "kustomization.yml", "Kustomization")

_RUN_KUSTOMIZE = "Copyhold does not run kustomize: pipe the output of `kustomize build DIR` to the command, with - as the path"
_RUN_HELM = "is a Helm chart: pipe the output of `helm template DIR` to the command, with - as the path"
_FORMS = {"apiVersion": re.compile(r"([A-Za-z0-9.-]+/)?[A-Za-z0-9.-]+"), "kind": re.compile(r"[A-Za-z][A-Za-z0-9-]*")}
_NO_OBJECT = "is not a Kubernetes object"


@value_class
class Found:
    """One object of a file. `where` is its location, such as `baseline.yaml line 12`. Documents are counted from 1."""

    manifest: Manifest
    where: str
    document: int = 1
    file: str = ""


@value_class
class Skipped:
    """A file or folder that is not read. `warning` is set if the objects are incomplete or different without it."""

    path: Path
    warning: str = ""


def read(paths: Iterable[str]) -> list[Found]:
    """The objects of `scan`. Raises Invalid like `scan`, and also for a file that is skipped with a warning."""
    found = []
    for item in scan(paths):
        if isinstance(item, Found):
            found.append(item)
        elif item.warning:
            raise _invalid(item.warning)
    return found


def scan(paths: Iterable[str]) -> Iterator[Found | Skipped]:
    """The objects of these files, folders (recursively) and `-`, in order. A List is replaced by its items.

    Raises Invalid, with the file and the line, for a file that cannot be parsed and for an incomplete object.
    """
    for path in paths:
        if path != STDIN and not (path and Path(path).exists()):
            raise _invalid(f"{path}: no such file or folder")
        if path == STDIN or not Path(path).is_dir():
            yield from _objects(name_of(path), parse(name_of(path), read_text(path)))
            continue
        items = list(_walk(Path(path), frozenset(), frozenset()))
        if all(isinstance(item, Skipped) and not item.warning for item in items):
            raise _invalid(f"{path}: contains no manifests: check the path. Only {', '.join(SUFFIXES)} files are read")
        yield from items


def _walk(folder: Path, above: frozenset[Path], patches: frozenset[Path]) -> Iterator[Found | Skipped]:
    """Read a folder recursively. `above` contains its ancestors, so that a symbolic link cannot cause a loop."""
    try:
        entries = sorted(folder.iterdir())
    except OSError as error:
        raise _invalid(f"{folder}: cannot be read: {error.strerror}") from error
    if (folder / "Chart.yaml").is_file() and (folder / "templates").is_dir():
        yield Skipped(folder / "templates", f"{folder}: {_RUN_HELM}")
        entries.remove(folder / "templates")
    for file in [entry for entry in entries if entry.name in KUSTOMIZATIONS]:
        entries.remove(file)
        changes = _changes(file)
        patches |= {folder / text for text in strings_in(list(changes.values()))}
        yield Skipped(file, f"{file}: has {', '.join(changes)}, but {_RUN_KUSTOMIZE}" if changes else "")
    above |= {folder.resolve()}
    for entry in entries:
        if entry.name.startswith("."):
            yield Skipped(entry)
        elif entry.is_dir():
            yield from [Skipped(entry)] if entry.resolve() in above else _walk(entry, above, patches)
        elif entry.suffix.lower() not in SUFFIXES or entry in patches or entry.name == "Chart.yaml" or is_script(entry):
            yield Skipped(entry)
        else:
            yield from _file_in_folder(entry)


def is_script(file: Path) -> bool:
    """Whether the file contains the steps of an example."""
    return file.name == "expect.yaml" and (file.parent / "parent.yaml").is_file()


def _changes(file: Path) -> Manifest:
    """The fields of a kustomization that do more than list the files of its folder."""
    fields = parse_one(str(file), read_text(str(file)))
    if not isinstance(fields, dict):
        return {}
    changes = {name: value for name, value in fields.items() if value}
    for name in ("apiVersion", "kind", "metadata", "sortOptions", "resources"):
        changes.pop(name, None)
    listed = [file.parent / text for text in strings_in(fields.get("resources"))]
    if not all(path.exists() and path.resolve().is_relative_to(file.parent.resolve()) for path in listed):
        changes["resources that are not in its folder"] = None
    return changes


def _file_in_folder(file: Path) -> Iterator[Found | Skipped]:
    text = None
    try:
        text = read_text(str(file))
        documents = parse(str(file), text)
    except Invalid as problem:
        # The file of another program, such as mkdocs.yml, may use YAML features that manifests cannot.
        if file.exists() and (text is None or re.search(r"(apiVersion|kind)\W?\s*:", text, re.IGNORECASE)):
            raise
        yield Skipped(file, str(problem))
        return
    filled = [(line, value) for line, value in documents if value is not None]
    if any(_resembles_object(value) for _, value in filled):
        yield from _objects(str(file), documents)
    elif filled:
        yield Skipped(file, f"{file} line {filled[0][0]}: {_NO_OBJECT}: apiVersion and kind are missing")
    else:
        yield Skipped(file)


def _resembles_object(value: Any) -> bool:
    if isinstance(value, list):
        return any(map(_resembles_object, value))
    return isinstance(value, dict) and any(key.strip().lower() in ("apiversion", "kind") for key in value)


def _objects(name: str, documents: Iterable[tuple[int, Any]]) -> Iterator[Found]:
    filled = ((line, value) for line, value in documents if value is not None)
    for number, (line, value) in enumerate(filled, 1):
        yield from _items(Found(value, f"{name} line {line}", number, name))


def _items(found: Found) -> Iterator[Found]:
    manifest = found.manifest
    if mistake := _type_mistake(manifest):
        raise _invalid(f"{found.where}: {_NO_OBJECT} (document {found.document}): {mistake}")
    kind = manifest["kind"]
    if kind.endswith("List") and isinstance(items := manifest.get("items", False), list | None):
        # The API server leaves out apiVersion and kind in the items of a typed list, such as a ConfigMapList.
        implied = {} if kind == "List" else {"apiVersion": manifest["apiVersion"], "kind": kind.removesuffix("List")}
        for position, item in enumerate(items or ()):
            item = implied | item if isinstance(item, dict) else item
            yield from _items(Found(item, f"{found.where} items[{position}]", found.document, found.file))
    elif manifest["apiVersion"].startswith("kustomize.config.k8s.io/"):
        raise _invalid(f"{found.where}: is a {kind}, but {_RUN_KUSTOMIZE}")
    elif mistake := _odd_space(manifest) or _metadata_mistake(manifest.get("metadata")):
        raise _invalid(f"{found.where}: {kind}: {mistake}")
    else:
        yield found


def _type_mistake(manifest: Any) -> str:
    if isinstance(manifest, list):
        return "it is a list: put the objects into the `items` of a `kind: List`, or into separate documents"
    if not isinstance(manifest, dict):
        return "it is not a map with apiVersion and kind"
    missing = [field for field in ("apiVersion", "kind") if not (isinstance(manifest.get(field), str) and manifest[field])]
    for key in manifest:
        if meant := next((field for field in missing if key != field and key.lower() == field.lower()), None):
            return f"write {meant} instead of {key}"
    if missing:
        return _odd_space(manifest) or f"add {' and '.join(missing)}"
    if "items" in manifest and not manifest["kind"].endswith("List") and not text_at(manifest, "metadata", "name"):
        return "it has items: write `kind: List`"
    malformed = (field for field, form in _FORMS.items() if not form.fullmatch(manifest[field]))
    return next(
        (f"{field} has a space, punctuation or another character that is not allowed: correct it" for field in malformed), ""
    )


def _odd_space(manifest: Manifest) -> str:
    odd = any(ODD_SPACE.match(key) for key in manifest)
    return "a line is indented with non-breaking or other Unicode spaces: use plain spaces" if odd else ""


def _metadata_mistake(metadata: Any) -> str:
    if not isinstance(metadata, dict) or metadata.get("name") in (None, ""):
        return "metadata.name is missing: add it"
    values = {f"metadata.{field}": metadata.get(field) for field in ("name", "namespace")}
    for field in ("labels", "annotations"):
        if not isinstance(metadata.get(field), dict | None):
            return f"metadata.{field} must be a map: write `key: value` on each line"
        values |= {f"metadata.{field}[{key}]": value for key, value in (metadata.get(field) or {}).items()}
    wrong = (path for path, value in values.items() if not isinstance(value, str | None))
    return next((f"{path} must be a string: quote the value" for path in wrong), "")


def _invalid(message: str) -> Invalid:
    return Invalid(Reason.INVALID, message)
