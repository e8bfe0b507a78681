"""Adds the API server's defaults to an object from a file, so that an omitted default does not look like an edit."""

from collections.abc import Callable
from functools import partial
from typing import Protocol, runtime_checkable

import orjson

from copyhold.apis.crd import crd
from copyhold.apis.kind import find
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Gone
from copyhold.manager.apimachinery.crd import structural
from copyhold.manager.apimachinery.kinds import openapi
from copyhold.manager.apimachinery.strategy import Strategy, strategy
from copyhold.manager.dryrun.folder import Folder
from copyhold.manager.kube.interfaces import ClusterReader, Resource

Defaulter = Callable[[Manifest], Manifest]


@runtime_checkable
class _Server(Protocol):
    async def get_raw(self, path: str) -> bytes: ...


async def defaulter(reader: ClusterReader, folder: Folder, resource: Resource) -> Defaulter:
    """The function that adds the defaults of a kind. A CRD in the files takes precedence over the installed one."""
    for served in openapi.builtin():
        if (served.api_version, served.kind) == (resource.api_version, resource.kind):
            return partial(_built_in, strategy(served))
    own = find(resource.group, resource.kind)
    definition = folder.definition(resource.group, resource.kind) if own is None else crd(own)
    raw = await _published_schema(reader, resource) if definition is None else _declared_schema(definition, resource)
    schema = structural.read(raw)
    return lambda manifest: structural.default(schema, structural.drop_nulls(schema, manifest))


def _built_in(rules: Strategy, manifest: Manifest) -> Manifest:
    """Decoding also normalizes quantities, and merges a Secret's `stringData` into `data`. Raises Undecodable."""
    stored = rules.default(rules.read(manifest)[0])
    return {name: value for name, value in stored.items() if name != "status" or name in manifest}


def _declared_schema(definition: Manifest, resource: Resource) -> Manifest:
    versions = (each for each in definition["spec"].get("versions") or () if each["name"] == resource.version)
    return next(((each.get("schema") or {}).get("openAPIV3Schema") or {} for each in versions), {})


async def _published_schema(reader: ClusterReader, resource: Resource) -> Manifest:
    """Every user may read the OpenAPI documents, and few users may read CRDs."""
    if not isinstance(reader, _Server):
        return {}
    try:
        document = orjson.loads(await reader.get_raw(f"/openapi/v3/apis/{resource.api_version}"))
    except Gone:  # an aggregated API server need not publish schemas
        return {}
    name = {"group": resource.group, "version": resource.version, "kind": resource.kind}
    schemas = document.get("components", {}).get("schemas", {}).values()
    return next((each for each in schemas if name in each.get("x-kubernetes-group-version-kind", ())), {})
