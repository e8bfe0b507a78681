"""Implements `ClusterReader` over a folder of manifests. There is no RBAC, so every read is allowed.

The folder contains the objects in the files and the namespaces of those objects. It knows the built-in kinds (`builtin_kinds`),
Copyhold's kinds and the kinds of the CRDs in the files. An unknown kind is never assumed to be namespaced: a request for it
fails with a message to add its CRD. Objects of unknown kinds in the files are harmless, because nothing can request them.
"""

import re
import sys
from collections.abc import Awaitable, Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any
from uuid import NAMESPACE_URL, uuid5

import orjson

from apis.kind import find
from apis.meta import Key, Manifest, Ref, split_api_version
from apis.problems import Blocked, Invalid
from apis.reasons import Reason
from apis.selector import Requirement, Selector
from manager.dryrun.builtin_kinds import VERBS, well_known
from manager.embedded.meta import selectors
from manager.embedded.meta.status import StatusError
from manager.kube.interfaces import Actor, Listing, Resource
from manager.render.text import Unreadable, documents
from policy.tenancy import labels_of

SUFFIXES = (".yaml", ".yml", ".json")
STDIN = "-"
LARGEST = 64 * 1024 * 1024
"""Characters of one document."""

VERSION = "2"
"""The resourceVersion of an object that has none: a server never gives less, and `1` means "create only"."""


@dataclass(frozen=True, slots=True)
class Found:
    """One object of a file, and where it stands: `baseline.yaml line 12`."""

    manifest: Manifest
    where: str


# From paths to objects.


def read(paths: Iterable[str]) -> list[Found]:
    """The objects of these files, folders (with all below them) and `-` (standard input), in order; Lists are taken apart.

    The `expect.yaml` of an example folder is left out.
    Raises Invalid, naming file and line, for what cannot be read or is no Kubernetes object.
    """
    return [found for path in paths for name, text in _texts(path) for found in _objects(name, text)]


def _texts(path: str) -> Iterator[tuple[str, str]]:
    if path == STDIN:
        yield "standard input", sys.stdin.read()
        return
    place = Path(path)
    if not place.exists():
        raise Invalid(Reason.INVALID, f"{path}: no such file or folder")
    files = sorted(_below(place)) if place.is_dir() else [place]
    if not files:
        raise Invalid(Reason.INVALID, f"{path}: holds no file that ends in {', '.join(SUFFIXES)}")
    for file in files:
        try:
            yield str(file), file.read_text(encoding="utf-8")
        except UnicodeDecodeError as error:
            raise Invalid(Reason.INVALID, f"{file}: is not text in UTF-8") from error
        except OSError as error:
            raise Invalid(Reason.INVALID, f"{file}: cannot be read: {error.strerror}") from error


def _below(folder: Path) -> Iterator[Path]:
    for file in folder.rglob("*"):
        hidden = any(part.startswith(".") for part in file.relative_to(folder).parts)
        if file.suffix in SUFFIXES and file.is_file() and not hidden and not _is_script(file):
            yield file


def _is_script(file: Path) -> bool:
    """Is it the script of an example? It stands beside the objects, and is none."""
    return file.name == "expect.yaml" and (file.parent / "parent.yaml").is_file()


def _objects(name: str, text: str) -> Iterator[Found]:
    try:
        for line, value in _documents(name, text):
            if value is not None:
                yield from _taken_apart(Found(value, f"{name} line {line}"))
    except Unreadable as error:
        raise Invalid(Reason.INVALID, f"{name} line {error.line}: {error.message}") from error


def _documents(name: str, text: str) -> Iterator[tuple[int, Any]]:
    if not name.endswith(".json"):
        yield from documents(text, LARGEST)
        return
    try:
        yield 1, orjson.loads(text)
    except orjson.JSONDecodeError as error:
        raise Unreadable(error.lineno, error.msg) from error


def _taken_apart(found: Found) -> Iterator[Found]:
    manifest = found.manifest
    if not isinstance(manifest, dict) or not all(isinstance(manifest.get(field), str) for field in ("apiVersion", "kind")):
        raise Invalid(Reason.INVALID, f"{found.where}: is no Kubernetes object: apiVersion and kind are missing")
    if manifest["kind"].endswith("List") and isinstance(manifest.get("items"), list):
        for position, item in enumerate(manifest["items"]):
            yield from _taken_apart(Found(item, f"{found.where} items[{position}]"))
        return
    if manifest["apiVersion"].startswith("kustomize.config.k8s.io/"):
        message = "is an instruction to kustomize: give its output instead, `kustomize build DIR | copyhold plan -f -`"
        raise Invalid(Reason.INVALID, f"{found.where}: {message}")
    metadata = manifest.get("metadata")
    if not isinstance(metadata, dict) or not isinstance(metadata.get("name"), str) or not metadata["name"]:
        raise Invalid(Reason.INVALID, f"{found.where}: {manifest['kind']}: metadata.name is missing")
    yield found


# The World.


class Folder:
    """Implements World over objects that were read from files. Each has a UID and a resourceVersion, made up if need be."""

    def __init__(self, found: Iterable[Found] = ()) -> None:
        """Raises Invalid when an object is there twice, or lives in no namespace although its kind needs one."""
        objects = list(found)
        definitions = [item.manifest for item in objects if _defines(item.manifest)]
        self.declared = tuple(declared_kinds(definitions))
        self._stated = dict(_stated(definitions))
        self._kinds: dict[tuple[str, str], tuple[Resource, ...]] = {}
        for resource in (*well_known(), *self.declared):
            known = self._kinds.get((resource.group, resource.kind), ())
            self._kinds[resource.group, resource.kind] = (*known, resource)
        self._objects: dict[Key, Manifest] = {}
        places: dict[Key, str] = {}
        for item in objects:
            manifest = self._completed(item)
            key = Ref.of(manifest).key
            if key in places:
                raise Invalid(Reason.INVALID, f"{item.where}: {key} stands in {places[key]} already: remove one of them")
            places[key] = item.where
            self._objects[key] = manifest
        for space in sorted({key.namespace for key in self._objects} - {""}):
            implied = Found({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": space}}, "")
            self._objects.setdefault(Key("", "Namespace", "", space), self._completed(implied))

    def _completed(self, found: Found) -> Manifest:
        """The object with what a server would have added, as far as anything here looks at it."""
        manifest = found.manifest
        ref = Ref.of(manifest)
        namespace = ref.namespace
        served = self._kinds.get((ref.group, ref.kind))
        if served and served[0].namespaced and not namespace:
            raise Invalid(Reason.INVALID, f"{found.where}: {ref}: metadata.namespace is missing: files have no default namespace")
        if served and not served[0].namespaced:
            namespace = ""
        uid = str(uuid5(NAMESPACE_URL, str(replace(ref, namespace=namespace).key)))
        metadata = {"uid": uid, "resourceVersion": VERSION, "generation": 1, **manifest["metadata"], "namespace": namespace}
        if not namespace:
            del metadata["namespace"]
        if (ref.group, ref.kind) == ("", "Namespace"):
            metadata["labels"] = {**(metadata.get("labels") or {}), "kubernetes.io/metadata.name": ref.name}
        return {**manifest, "metadata": metadata}

    async def resource(self, api_version: str, kind: str) -> Resource:
        """The kind, if it is well known or a CustomResourceDefinition of the files declares it; else Blocked(KindUnknown)."""
        group, version = split_api_version(api_version)
        for resource in self._kinds.get((group, kind), ()):
            if resource.version == version:
                return resource
        raise _unknown(f"{api_version} {kind}")

    async def any_version(self, group: str, kind: str) -> Resource:
        """The kind in the first version that is known; else Blocked(KindUnknown)."""
        served = self._kinds.get((group, kind))
        if not served:
            raise _unknown(f"{kind}.{group}".rstrip("."))
        return served[0]

    async def served(self) -> tuple[Resource, ...]:
        """Every known kind, each in its preferred version."""
        return tuple(versions[0] for versions in self._kinds.values())

    def doubt(self) -> None:
        """Files do not change while they are looked at."""

    async def get(
        self,
        resource: Resource,
        namespace: str,
        name: str,
        *,
        actor: Actor | None = None,  # noqa: ARG002 - the protocol's signature
        metadata: bool = False,  # noqa: ARG002
    ) -> Manifest | None:
        """The object of the files, whole, or None."""
        return self.find(resource, namespace, name)

    def find(self, resource: Resource, namespace: str, name: str) -> Manifest | None:
        """The object of the files, or None."""
        return self._objects.get(Key(resource.group, resource.kind, namespace if resource.namespaced else "", name))

    async def list(
        self,
        resource: Resource,
        namespace: str = "",
        *,
        labels: str = "",
        fields: str = "",
        actor: Actor | None = None,  # noqa: ARG002 - the protocol's signature
        metadata: bool = False,  # noqa: ARG002
    ) -> Listing:
        """The objects of the files that match, ordered by namespace and name. `fields` may only name `metadata.name`."""
        return Listing(list(self.select(resource, namespace, labels, fields)), VERSION)

    def select(self, resource: Resource, namespace: str = "", labels: str = "", fields: str = "") -> Iterator[Manifest]:
        """The objects of a kind that match, ordered by namespace and name. Raises Invalid for selectors that it cannot read."""
        selector, name = selector_of(labels), selected_name(fields)
        for key, manifest in sorted(self._objects.items()):
            if (key.group, key.kind) != (resource.group, resource.kind) or (namespace and key.namespace != namespace):
                continue
            if name in ("", key.name) and selector.matches(labels_of(manifest)):
                yield manifest

    def schemas(self) -> Iterator[tuple[str, tuple[str, Manifest]]]:
        """Every known kind as (`apis/apps/v1`, (name, OpenAPI schema))."""
        for resource in (resource for versions in self._kinds.values() for resource in versions):
            stated = self._stated.get((resource.group, resource.version, resource.kind), {})
            strings = {} if resource.group else _STRINGS.get(resource.kind, {})
            properties = {**stated.get("properties", {}), **strings, "metadata": _METADATA}
            names = [{"group": resource.group, "version": resource.version, "kind": resource.kind}]
            place = f"apis/{resource.api_version}" if resource.group else f"api/{resource.version}"
            schema = {**stated, "properties": properties, "x-kubernetes-group-version-kind": names}
            yield place, (f"{resource.group}.{resource.kind}", schema)


def _unknown(kind: str) -> Blocked:
    message = f"{kind}: the files do not say what this kind is: add its CustomResourceDefinition to -f, or correct the name"
    return Blocked(Reason.KIND_UNKNOWN, message)


def _defines(manifest: Manifest) -> bool:
    """Is it the CustomResourceDefinition of a kind that is not ours? Of ours, our own model is what we understand."""
    if manifest["kind"] != "CustomResourceDefinition" or not manifest["apiVersion"].startswith("apiextensions.k8s.io/"):
        return False
    spec = manifest.get("spec") or {}
    return find(spec.get("group", ""), (spec.get("names") or {}).get("kind", "")) is None


def declared_kinds(definitions: Iterable[Manifest]) -> Iterator[Resource]:
    """The kinds of the CustomResourceDefinitions, the stored version of each first."""
    for manifest in definitions:
        spec = manifest.get("spec") or {}
        names = spec.get("names") or {}
        for version in sorted(_versions(manifest), key=lambda one: not one.get("storage", False)):
            try:
                yield Resource(
                    spec["group"],
                    version["name"],
                    names["kind"],
                    names["plural"],
                    spec["scope"] == "Namespaced",
                    VERBS,
                    tuple(names.get("shortNames") or ()),
                )
            except KeyError as error:
                message = f"CustomResourceDefinition {manifest['metadata']['name']}: field {error} is missing"
                raise Invalid(Reason.INVALID, message) from error


def _stated(definitions: Iterable[Manifest]) -> Iterator[tuple[tuple[str, str, str], Manifest]]:
    """(group, version, kind) and schema of each version of the CustomResourceDefinitions."""
    for manifest in definitions:
        spec = manifest["spec"]
        for version in _versions(manifest):
            schema = (version.get("schema") or {}).get("openAPIV3Schema") or {}
            yield (spec["group"], version["name"], spec["names"]["kind"]), schema


def _versions(definition: Manifest) -> list[Manifest]:
    versions = (definition.get("spec") or {}).get("versions") or ()
    return [version for version in versions if version.get("served", True)]


def selected_name(fields: str) -> str:
    """The name that a field selector asks for; "" for none. Raises Invalid for any other field."""
    place, _, name = fields.partition("=")
    if fields and place != "metadata.name":
        raise Invalid(Reason.INVALID, f"field selector {fields!r}: files can only be asked for metadata.name=NAME")
    return name


def selector_of(text: str) -> Selector:
    """The text form of a label selector: `a=b,c in (d,e),f,!g`. Raises Invalid."""
    found: list[Requirement] = []
    for part in re.split(r",(?![^(]*\))", text):  # one at a time, so that the error names the wrong requirement
        try:
            found += selectors.parse(part, strict=False).requirements
        except StatusError as error:
            raise Invalid(Reason.INVALID, f"label selector {part.strip()!r} cannot be read") from error
    return Selector(tuple(found))


# Schemas, for `manager.render.coercion`.

_TEXT = {"type": "string"}
_TEXTS = {"type": "object", "additionalProperties": _TEXT}
_METADATA = {"type": "object", "properties": {"labels": _TEXTS, "annotations": _TEXTS}}
_STRINGS: dict[str, dict[str, Any]] = {
    "ConfigMap": {"data": _TEXTS, "binaryData": _TEXTS},
    "Secret": {"data": _TEXTS, "stringData": _TEXTS, "type": _TEXT},
}


def openapi(folder: Folder) -> Callable[[str], Awaitable[bytes]]:
    """What `Schemas` fetches: of the CustomResourceDefinitions all of it, of other kinds where the commonest strings are."""
    places = {place for place, _ in folder.schemas()}

    async def fetch(path: str) -> bytes:
        if path == "/openapi/v3":
            return orjson.dumps({"paths": {place: {"serverRelativeURL": f"/openapi/v3/{place}"} for place in places}})
        wanted = path.removeprefix("/openapi/v3/")
        return orjson.dumps({"components": {"schemas": dict(pair for place, pair in folder.schemas() if place == wanted)}})

    return fetch
