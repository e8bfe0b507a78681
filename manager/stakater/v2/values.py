"""Resolves the `valueFrom` parameters of a v2 instance: reads each object as a ServiceAccount and registers it for watching."""

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import field, replace
from typing import Any, Final, Self

from copyhold.apis.intent import Identity, KeyRef, ObjectRef, ParameterValue
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.resources import NAMESPACES, SERVICE_ACCOUNTS
from copyhold.manager.reconcile.read.sources import Inputs, Source
from copyhold.manager.stakater.errors import with_reason
from copyhold.policy.account import Accounts, resolve_account
from copyhold.policy.plan.feedback import Screened, screen
from copyhold.policy.ssa.lineage import query_id
from copyhold.policy.stakater.keys import text as text_of
from copyhold.policy.stakater.v2sources import (
    SourceNotFound,
    check_same_tenant,
    check_scope,
    check_source,
    selected,
    source_failure,
    value_of_list,
    value_of_object,
)

SECRETS: Final = ("", "Secret")  # group and kind

ACCOUNT_FIELD: Final = "spec.serviceAccountRef"


@value_class
class ValueReader:
    """Reads for the instance in namespace `home`. It never reads a Secret of a `reserved` namespace."""

    inputs: Inputs
    home: str
    reserved: frozenset[str]
    named: bool = False  # it reads as the ServiceAccount that the instance names
    nested: bool = False  # see `value_of_list`
    _found: list[Manifest] = field(default_factory=list)

    def sources(self) -> Screened:
        """The objects that `values` has read."""
        return screen(self._found, query_id(self.inputs.parent.uid), reads_own=True)

    async def as_account(self, name: str, accounts: Accounts) -> Self:
        """A reader that impersonates this ServiceAccount of the instance's namespace. Raises Problem."""
        try:
            account = resolve_account(Identity(self.home, name), self.home, accounts, ACCOUNT_FIELD)
        except Blocked as problem:
            raise with_reason(problem, Reason.IMPERSONATION_NOT_PERMITTED) from None
        self.inputs.watch(Source(SERVICE_ACCOUNTS, self.home, name, ""))
        if await self.inputs.reader.get(SERVICE_ACCOUNTS, self.home, name, metadata=True) is None:
            message = f"ServiceAccount {self.home}/{name} does not exist: create it, or correct {ACCOUNT_FIELD}"
            raise Blocked(Reason.SERVICE_ACCOUNT_NOT_FOUND, message)
        return replace(self, inputs=self.inputs.impersonating(account), named=True)

    async def values(self, given: Sequence[ParameterValue]) -> dict[str, Any]:
        """The value of each parameter that has a source, or the Problem of reading it."""
        sources = {one.name: self._with_default_namespace(one.source) for one in given if one.source is not None}
        found = await asyncio.gather(*(self._value(name, source) for name, source in sources.items()))
        return dict(zip(sources, found, strict=True))

    async def secret(self, namespace: str, name: str) -> Manifest | None:
        """A Secret, or None if it does not exist. Raises Problem."""
        found = await self._read(await self.inputs.reader.resource("v1", SECRETS[1]), namespace, name)
        return found[0] if found else None

    def _with_default_namespace(self, source: KeyRef | ObjectRef) -> KeyRef | ObjectRef:
        return replace(source, namespace=self.home) if isinstance(source, KeyRef) and not source.namespace else source

    async def _value(self, name: str, source: KeyRef | ObjectRef) -> Any:
        try:
            return await (self._key(source) if isinstance(source, KeyRef) else self._object(source))
        except Problem as problem:
            return source_failure(name, source, problem)

    async def _key(self, source: KeyRef) -> str:
        found = await self._one(await self.inputs.reader.resource("v1", source.kind), source.namespace, source.name)
        return text_of(source.kind, found, source.key)

    async def _object(self, source: ObjectRef) -> Any:
        check_source(source)
        resource = await self.inputs.resource(source.api_version, source.kind)
        check_scope(source, namespaced=resource.namespaced)
        namespace = source.namespace if resource.namespaced else ""
        if source.namespaces is not None:
            return value_of_list(source, await self._list_in_namespaces(resource, await self._namespaces(source)))
        if not source.name:
            self._check_tenants(resource, [namespace])
            items = await self._read(resource, namespace, "")
            self._check_tenants(resource, {item["metadata"].get("namespace", "") for item in items})
            return value_of_list(source, items, nested=self.nested)
        return value_of_object(source, await self._one(resource, namespace, source.name))

    async def _namespaces(self, source: ObjectRef) -> list[str]:
        """List the selected namespaces as the ServiceAccount that the instance names, or else as the controller."""
        query = Source(NAMESPACES, "", "", str(source.namespaces))
        if self.named:
            return selected(source, await self.inputs.read(query))
        self.inputs.watch(query)
        return selected(source, (await self.inputs.reader.list(NAMESPACES, labels=query.selector, metadata=True)).items)

    async def _list_in_namespaces(self, resource: Resource, namespaces: Sequence[str]) -> list[Manifest]:
        """List each namespace separately, so that a RoleBinding in each is enough. They share one cluster-wide watch."""
        self._check_tenants(resource, namespaces)
        watched = Source(resource, "", "", "")
        readable = [name for name in namespaces if not self._is_hidden(resource, name)]
        found = await asyncio.gather(*(self.inputs.read(replace(watched, namespace=name), name, watched) for name in readable))
        listed = [item for items in found for item in items]
        self._found.extend(listed)
        return listed

    async def _one(self, resource: Resource, namespace: str, name: str) -> Manifest:
        self._check_tenants(resource, [namespace])
        found = await self._read(resource, namespace, name)
        if not found:
            message = "the object does not exist: create it, or set a defaultValue"
            raise SourceNotFound(Reason.PARAMETER_RESOLUTION_FAILED, message)
        return found[0]

    async def _read(self, resource: Resource, namespace: str, name: str) -> list[Manifest]:
        if self._is_hidden(resource, namespace):
            check_secrets(namespace, self.reserved)
        items = await self.inputs.read(Source(resource, namespace, name, ""))
        self._found.extend(items)
        return [item for item in items if not self._is_hidden(resource, item["metadata"].get("namespace", ""))]

    def _check_tenants(self, resource: Resource, namespaces: Collection[str]) -> None:
        """A list fails instead of leaving these Secrets out, because the objects that were rendered from them would be pruned."""
        if not self.named and (resource.group, resource.kind) == SECRETS:
            for namespace in sorted(namespaces):
                check_same_tenant(namespace, self.home, self.inputs.tenancy)

    def _is_hidden(self, resource: Resource, namespace: str) -> bool:
        return namespace in self.reserved and (resource.group, resource.kind) == SECRETS


def check_secrets(namespace: str, reserved: frozenset[str]) -> None:
    """Raise Invalid for the controller's namespace, whose Secrets contain its keys."""
    if namespace in reserved:
        message = f"Secrets of namespace {namespace} belong to the controller: use another namespace"
        raise Invalid(Reason.PARAMETER_RESOLUTION_FAILED, message)
