"""Finds the Kubernetes objects in files, folders and standard input, and lists the files that it does not read."""

import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

from copyhold.apis.meta import Manifest, Ref, text_at
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.dryrun.files import STDIN, name_of, parse, read_text
from copyhold.manager.dryrun.kustomize import build, kustomizations_in, listed_files
from copyhold.manager.dryrun.syntax_errors import ODD_SPACE

SUFFIXES = (".yaml", ".yml", ".json")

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


def read(paths: Sequence[str]) -> list[Found]:
    """The objects of `scan`. Raises Invalid like `scan`, for a file that is skipped with a warning, and for an empty input."""
    found = []
    for item in scan(paths):
        if isinstance(item, Found):
            found.append(item)
        elif item.warning:
            raise _invalid(item.warning)
    if paths and not found:
        names = ", ".join(map(name_of, paths))
        raise _invalid(f"{names}: contains no Kubernetes objects: check the path, or the command that wrote it")
    return found


def helm_hook_warnings(found: Iterable[Found]) -> Iterator[str]:
    """A warning for each hook or test in the output of `helm template`."""
    for item in found:
        if hook := text_at(item.manifest, "metadata", "annotations", "helm.sh/hook"):
            fault = f"{Ref.of(item.manifest)} is a Helm hook ({hook}), but counts as an ordinary object here"
            yield f"{item.where}: {fault}: to leave out hooks and tests, run `helm template --no-hooks`"


def scan(paths: Iterable[str], *, whole_examples: bool = False) -> Iterator[Found | Skipped]:
    """The objects of these files, folders (recursively) and `-`, in order. A List is replaced by its items.

    A folder with a kustomization has the objects that it builds. `whole_examples` adds the unlisted files of an example folder.
    Raises Invalid, with the file and the line, for a file that cannot be parsed and for an incomplete object.
    """
    for path in paths:
        if path != STDIN and not (path and Path(path).exists()):
            raise _invalid(f"{path}: no such file or folder")
        if path == STDIN or not Path(path).is_dir():
            yield from _objects(name_of(path), parse(name_of(path), read_text(path)))
            continue
        items = list(_walk(Path(path), frozenset(), whole_examples=whole_examples))
        if all(isinstance(item, Skipped) and not item.warning for item in items):
            usual = f"check the path. Only {', '.join(SUFFIXES)} files are read"
            remedy = "add resources to its kustomization" if kustomizations_in(Path(path)) else usual
            raise _invalid(f"{path}: contains no manifests: {remedy}")
        yield from items


def _walk(folder: Path, above: frozenset[Path], *, whole_examples: bool) -> Iterator[Found | Skipped]:
    """Read a folder recursively. `above` contains its ancestors, so that a symbolic link cannot cause a loop."""
    try:
        entries = sorted(folder.iterdir())
    except OSError as error:
        raise _invalid(f"{folder}: cannot be read: {error.strerror}") from error
    if kustomizations := kustomizations_in(folder):
        yield from map(Skipped, kustomizations)
        files = listed_files(folder)
        if files is None:
            name = f"the output of `kubectl kustomize {folder}`"
            yield from _objects(name, parse(name, build(folder)))
            return
        if not (whole_examples and (folder / "expect.yaml") in filter(is_script, entries)):
            for file in files:
                yield from _objects(str(file), parse(str(file), read_text(str(file))))
            return
        entries.remove(kustomizations[0])
    if (folder / "Chart.yaml").is_file() and (folder / "templates").is_dir():
        yield Skipped(folder / "templates", f"{folder}: {_RUN_HELM}")
        entries.remove(folder / "templates")
    above |= {folder.resolve()}
    for entry in entries:
        if entry.name.startswith("."):
            yield Skipped(entry)
        elif entry.is_dir():
            yield from [Skipped(entry)] if entry.resolve() in above else _walk(entry, above, whole_examples=whole_examples)
        elif entry.suffix.lower() not in SUFFIXES or entry.name == "Chart.yaml" or is_script(entry):
            yield Skipped(entry)
        else:
            yield from _file_in_folder(entry)


def is_script(file: Path) -> bool:
    """Whether the file contains the steps of an example."""
    return file.name == "expect.yaml" and (file.parent / "parent.yaml").is_file()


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
        raise _invalid(f"{found.where}: is a {kind}: pass its folder instead, or the output of `kustomize build`")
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
