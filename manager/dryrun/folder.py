"""Implements `ClusterReader` over a folder of manifests. There is no RBAC, so every read is allowed.

The folder contains the objects in the files and the namespaces of those objects. It knows the built-in kinds (`builtin_kinds`),
Copyhold's kinds and the kinds of the CRDs in the files. An unknown kind is never assumed to be namespaced: a request for it
fails with a message to add its CRD. Objects of unknown kinds in the files are harmless, because nothing can request them.
"""

import re
from collections.abc import Awaitable, Callable, Iterable, Iterator
from dataclasses import replace
from uuid import NAMESPACE_URL, uuid5

import orjson

from copyhold.apis.copyhold.tenant import KIND as TENANT
from copyhold.apis.kind import find
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, Key, Manifest, Ref, split_api_version, text_at
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.selector import Requirement, Selector
from copyhold.apis.suggest import did_you_mean_kind
from copyhold.manager.apimachinery.kinds.openapi import openapi_document
from copyhold.manager.apimachinery.meta import selectors
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.dryrun.builtin_kinds import VERBS, well_known
from copyhold.manager.dryrun.manifests import Found as Found
from copyhold.manager.dryrun.manifests import read as read
from copyhold.manager.kube.interfaces import Actor, Listing, Resource
from copyhold.policy.accounts_namespace import namespace_manifest
from copyhold.policy.ssa.payload import normalise
from copyhold.policy.tenancy import labels_of

VERSION = "2"
"""The resourceVersion of an object that has none. A server never returns a lower one, and `1` means "create only"."""


class Folder:
    """Implements `ClusterReader` over objects from files. An object without a UID or a resourceVersion gets one."""

    def __init__(self, found: Iterable[Found] = ()) -> None:
        """Raises Invalid if an object is defined twice, or if an object of a namespaced kind has no namespace."""
        objects = list(found)
        definitions = [normalise(item.manifest) for item in objects if is_crd(item.manifest)]
        self.declared = tuple(declared_kinds(definitions))
        self._definitions = definitions
        self._crd_schemas = dict(_crd_schemas(definitions))
        self._kinds: dict[tuple[str, str], tuple[Resource, ...]] = {}
        for resource in (*well_known(), *self.declared):
            known = self._kinds.get((resource.group, resource.kind), ())
            self._kinds[resource.group, resource.kind] = (*known, resource)
        self._objects: dict[Key, Manifest] = {}
        self.written: dict[Key, Found] = {}  # as in the files: without server fields and implied namespaces
        for item in objects:
            manifest = self._with_server_fields(item)
            key = Ref.of(manifest).key
            if first := self.written.get(key):
                raise Invalid(Reason.INVALID, f"{item.where}: {key} is also defined in {first.where}: remove one of them")
            self.written[key] = item
            self._objects[key] = manifest
        for space in sorted({key.namespace for key in self._objects} - {""}):
            implied = Found(_implied_namespace(space), "")
            self._objects.setdefault(Key("", "Namespace", "", space), self._with_server_fields(implied))

    def _with_server_fields(self, found: Found) -> Manifest:
        """Add the fields that an API server would set, as far as the planner reads them."""
        manifest = found.manifest
        ref = Ref.of(manifest)
        namespace = ref.namespace
        served = self._kinds.get((ref.group, ref.kind))
        if served and served[0].namespaced and not namespace:
            raise Invalid(Reason.INVALID, f"{found.where}: {ref}: metadata.namespace is missing: add it to the file")
        if served and not served[0].namespaced:
            namespace = ""
        uid = _uid(replace(ref, namespace=namespace).key)
        metadata = {"uid": uid, "resourceVersion": VERSION, "generation": 1, **manifest["metadata"], "namespace": namespace}
        if not namespace:
            del metadata["namespace"]
        if (ref.group, ref.kind) == ("", "Namespace"):
            metadata["labels"] = {**(metadata.get("labels") or {}), "kubernetes.io/metadata.name": ref.name}
        if (ref.group, ref.kind) == ("", "Secret"):
            manifest = _stored_secret(found)
        if (ref.group, ref.kind) == (TENANT.group, TENANT.kind):
            manifest = manifest | {"spec": manifest.get("spec") or {}}
        return {**manifest, "metadata": metadata}

    async def resource(self, api_version: str, kind: str) -> Resource:
        """Look up a built-in kind, or one that a CRD in the files declares. Raises Blocked(KindUnknown)."""
        group, version = split_api_version(api_version)
        for resource in self._kinds.get((group, kind), ()):
            if resource.version == version:
                return resource
        known = ((each.api_version, each.kind) for versions in self._kinds.values() for each in versions)
        raise _unknown(f"{api_version} {kind}", did_you_mean_kind(api_version, kind, known))

    async def any_version(self, group: str, kind: str) -> Resource:
        """Look up a kind in its first known version. Raises Blocked(KindUnknown)."""
        served = self._kinds.get((group, kind))
        if not served:
            raise _unknown(f"{kind}.{group}".rstrip("."))
        return served[0]

    async def served(self) -> tuple[Resource, ...]:
        """Every known kind, each in its preferred version."""
        return tuple(versions[0] for versions in self._kinds.values())

    def doubt(self) -> None:
        """Do nothing, because the kinds in the files do not change."""

    async def get(
        self,
        resource: Resource,
        namespace: str,
        name: str,
        *,
        actor: Actor | None = None,  # noqa: ARG002 - the protocol's signature
        metadata: bool = False,  # noqa: ARG002
    ) -> Manifest | None:
        """The full object from the files, or None."""
        return self.find(resource, namespace, name)

    def find(self, resource: Resource, namespace: str, name: str) -> Manifest | None:
        """The object from the files, or None."""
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
        """The matching objects of a kind, ordered by namespace and name. Raises Invalid for an invalid selector."""
        selector, name = selector_of(labels), selected_name(fields)
        for key, manifest in sorted(self._objects.items()):
            if (key.group, key.kind) != (resource.group, resource.kind) or (namespace and key.namespace != namespace):
                continue
            if name in ("", key.name) and selector.matches(labels_of(manifest)):
                yield manifest

    def definition(self, group: str, kind: str) -> Manifest | None:
        """The CRD of a kind, if the files contain it."""
        specs = ((each, each.get("spec") or {}) for each in self._definitions)
        return next((each for each, spec in specs if (spec.get("group"), text_at(spec, "names", "kind")) == (group, kind)), None)

    def schemas(self) -> Iterator[tuple[str, tuple[str, Manifest]]]:
        """Every known kind as (`apis/apps/v1`, (name, OpenAPI schema))."""
        for resource in (resource for versions in self._kinds.values() for resource in versions):
            stated = self._crd_schemas.get((resource.group, resource.version, resource.kind), {})
            properties = {**stated.get("properties", {}), "metadata": _METADATA}
            names = [{"group": resource.group, "version": resource.version, "kind": resource.kind}]
            place = f"apis/{resource.api_version}" if resource.group else f"api/{resource.version}"
            schema = {**stated, "properties": properties, "x-kubernetes-group-version-kind": names}
            yield place, (f"{resource.group}.{resource.kind}", schema)


def _implied_namespace(name: str) -> Manifest:
    """A namespace that the files only refer to. An installation creates that of the ServiceAccounts, with its label."""
    if name == ACCOUNTS_NAMESPACE:
        return namespace_manifest()
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}


def _uid(key: Key) -> str:
    return str(uuid5(NAMESPACE_URL, str(key)))


def is_unapplied(resource: Resource, manifest: Manifest) -> bool:
    """Whether an object is from a file that states no UID. No owner reference can refer to such an object."""
    metadata = manifest["metadata"]
    return bool(metadata["uid"] == _uid(Key(resource.group, resource.kind, metadata.get("namespace", ""), metadata["name"])))


def _stored_secret(found: Found) -> Manifest:
    """A Secret as the API server stores it: with a type, and with `stringData` merged into `data`. Raises Invalid."""
    for field in ("data", "stringData"):
        if not isinstance(found.manifest.get(field) or {}, dict):
            raise Invalid(Reason.INVALID, f"{found.where}: {field} must be a map: write `key: value` on each line")
    stored = normalise(found.manifest)
    return stored | {"type": stored.get("type") or "Opaque"}


def _unknown(kind: str, hint: str = "") -> Blocked:
    fix = hint or "add its CustomResourceDefinition to -f, or correct the name"
    return Blocked(Reason.KIND_UNKNOWN, f"{kind} is not a built-in kind, and the files have no CRD for it: {fix}")


def is_crd(manifest: Manifest) -> bool:
    """Whether this is the CRD of a kind that Copyhold does not serve. For its own kinds, Copyhold uses its models."""
    if manifest["kind"] != "CustomResourceDefinition" or not manifest["apiVersion"].startswith("apiextensions.k8s.io/"):
        return False
    return find(text_at(manifest, "spec", "group"), text_at(manifest, "spec", "names", "kind")) is None


def declared_kinds(definitions: Iterable[Manifest]) -> Iterator[Resource]:
    """The kinds that these CRDs declare, each with its storage version first."""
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


def _crd_schemas(definitions: Iterable[Manifest]) -> Iterator[tuple[tuple[str, str, str], Manifest]]:
    """The (group, version, kind) and the schema of each served version of these CRDs."""
    for manifest in definitions:
        spec = manifest["spec"]
        for version in _versions(manifest):
            schema = (version.get("schema") or {}).get("openAPIV3Schema") or {}
            yield (spec["group"], version["name"], spec["names"]["kind"]), schema


def _versions(definition: Manifest) -> list[Manifest]:
    versions = (definition.get("spec") or {}).get("versions") or ()
    return [version for version in versions if version and version.get("served", True)]


def selected_name(fields: str) -> str:
    """The name in a field selector, or "" for an empty selector. Raises Invalid for any other field."""
    place, _, name = fields.partition("=")
    if fields and place != "metadata.name":
        raise Invalid(Reason.INVALID, f"field selector {fields!r}: files can only be asked for metadata.name=NAME")
    return name


def selector_of(text: str) -> Selector:
    """Parse a label selector such as `a=b,c in (d,e),f,!g`. Raises Invalid."""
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


def openapi(folder: Folder) -> Callable[[str], Awaitable[bytes]]:
    """Serves the OpenAPI documents of the built-in kinds and of the CRDs in the files to `Schemas`."""
    places = {place for place, _ in folder.schemas()}

    async def fetch(path: str) -> bytes:
        if path == "/openapi/v3":
            return orjson.dumps({"paths": {place: {"serverRelativeURL": f"/openapi/v3/{place}"} for place in places}})
        wanted = path.removeprefix("/openapi/v3/")
        built_in = openapi_document(*split_api_version(wanted.partition("/")[2]))
        if built_in is not None and not any(wanted == f"apis/{each.api_version}" for each in folder.declared):
            return built_in
        return orjson.dumps({"components": {"schemas": dict(pair for place, pair in folder.schemas() if place == wanted)}})

    return fetch
