"""Resolves the `valueFrom` parameters of a v2 instance: reads each object as the ServiceAccount and registers it for watching."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any, Final

from apis.intent import KeyRef, ObjectRef, ParameterValue
from apis.meta import Manifest
from apis.problems import Blocked, Invalid, Problem
from apis.reasons import Reason
from manager.kube.interfaces import Resource
from manager.reconcile.sources import Inputs, Source
from manager.stakater.errors import with_reason
from policy.kube import jsonpath
from policy.stakater.keys import text as text_of
from policy.stakater.v2parameters import place

SECRETS: Final = ("", "Secret")  # group and kind


@dataclass(frozen=True, slots=True)
class ValueReader:
    """Reads for one instance at `home`; never a Secret of a `reserved` namespace, whatever the account may."""

    inputs: Inputs
    home: str
    reserved: frozenset[str]

    async def values(self, given: Sequence[ParameterValue]) -> dict[str, Any]:
        """For each parameter that names a source: what it holds, or the Problem that kept it from being found.

        A key gives text; it is read at home unless another namespace is named. One object gives what the path finds in it: the
        value, or a list where it finds several. All objects of a kind give a list, always.
        """
        sources = {one.name: self._at_home(one.source) for one in given if one.source is not None}
        found = await asyncio.gather(*(self._value(name, source) for name, source in sources.items()))
        return dict(zip(sources, found, strict=True))

    async def secret(self, namespace: str, name: str) -> Manifest | None:
        """A Secret, or None where there is none. Raises Problem."""
        found = await self._read(await self.inputs.reader.resource("v1", SECRETS[1]), namespace, name)
        return found[0] if found else None

    def _at_home(self, source: KeyRef | ObjectRef) -> KeyRef | ObjectRef:
        return replace(source, namespace=self.home) if isinstance(source, KeyRef) and not source.namespace else source

    async def _value(self, name: str, source: KeyRef | ObjectRef) -> Any:
        try:
            return await (self._key(source) if isinstance(source, KeyRef) else self._object(source))
        except Problem as problem:
            return with_reason(problem, Reason.PARAMETER_RESOLUTION_FAILED, f'parameter "{name}": {place(source)}: {problem}')

    async def _key(self, source: KeyRef) -> str:
        found = await self._one(await self.inputs.reader.resource("v1", source.kind), source.namespace, source.name)
        return text_of(source.kind, found, source.key)

    async def _object(self, source: ObjectRef) -> Any:
        path = _path(source.json_path)
        resource = await self.inputs.resource(source.api_version, source.kind)
        namespace = source.namespace if resource.namespaced else ""
        if not source.name:
            items = await self._read(resource, namespace, "")
            return _of_all(path, {"apiVersion": source.api_version, "kind": f"{source.kind}List", "items": items})
        if resource.namespaced and not namespace:
            raise _invalid("objectFieldRef.namespace is missing: the kind is namespaced, so set it")
        return _of_one(path, await self._one(resource, namespace, source.name))

    async def _one(self, resource: Resource, namespace: str, name: str) -> Manifest:
        found = await self._read(resource, namespace, name)
        if not found:
            raise _missing("the object does not exist: create it, or set a defaultValue")
        return found[0]

    async def _read(self, resource: Resource, namespace: str, name: str) -> list[Manifest]:
        secret = (resource.group, resource.kind) == SECRETS
        if secret:
            check_secrets(namespace, self.reserved)
        items = await self.inputs.read(Source(resource, namespace, name, ""), self.home)
        return [item for item in items if item["metadata"].get("namespace") not in self.reserved] if secret else items


def check_secrets(namespace: str, reserved: frozenset[str]) -> None:
    """Raise Invalid where no Secret is read for anybody: the manager's namespace holds its keys."""
    if namespace in reserved:
        raise _invalid(f"Secrets of namespace {namespace} belong to the controller: use another namespace")


def _path(text: str) -> jsonpath.JsonPath:
    try:
        return jsonpath.parse(text)
    except jsonpath.BadPath as error:
        raise _invalid(f"objectFieldRef.jsonPath: {error}") from None


def _of_one(path: jsonpath.JsonPath, root: Manifest) -> Any:
    found = _found(path, root)
    if not found:
        raise _missing("the path finds nothing: correct it, or set a defaultValue")
    return found[0] if len(found) == 1 else found


def _of_all(path: jsonpath.JsonPath, root: Manifest) -> list[Any]:
    """No objects make an empty list, as does a condition that none meets; objects without the field make a wrong path."""
    found = _found(path, root)
    if not found and root["items"] and not path.filters:
        raise _missing("the path finds nothing in any object: correct it, or set a defaultValue")
    return found[0] if found and not path.many and isinstance(found[0], list) else found


def _found(path: jsonpath.JsonPath, root: Manifest) -> list[Any]:
    try:
        return [value for value in path.find(root) if value is not None]
    except jsonpath.TooMuch as error:
        raise _invalid(f"objectFieldRef.jsonPath: {error}") from None


def _missing(message: str) -> Blocked:
    return Blocked(Reason.PARAMETER_RESOLUTION_FAILED, message)


def _invalid(message: str) -> Invalid:
    return Invalid(Reason.PARAMETER_RESOLUTION_FAILED, message)
