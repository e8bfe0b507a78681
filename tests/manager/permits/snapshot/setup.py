"""Helpers for preparing snapshots: a context for a server, and stored permits and templates."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Any

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import GROUP, Key, Manifest
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.permits.snapshot.build import Prepared, prepare
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.transport.client import Client
from copyhold.policy.account import Accounts
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.tenancy import tenancy
from tests.realserver.access import Access
from tests.support.controller import endpoint
from tests.support.rendering import Shared

NOW = datetime(2026, 1, 31, 8, tzinfo=UTC)
UID = "7d9c1c0e-0000-4000-8000-000000000042"
NAMESPACES = Resource("", "v1", "Namespace", "namespaces", namespaced=False)
ACCOUNTS = Accounts(manager_namespace="copyhold-system")


@dataclass
class Bench:
    """A cluster and its context, for the permits of one test."""

    cluster: ApiCluster
    plan_ctx: PlanContext

    async def prepare(self, template: Manifest, permit: Manifest, accounts: Accounts = ACCOUNTS) -> Prepared:
        """Prepare a snapshot at NOW, with the current namespaces."""
        await self.look()
        return await prepare(self.cluster, replace(self.plan_ctx, settings=ControllerSettings(accounts)), template, permit, NOW)

    async def look(self) -> None:
        """Load the current namespaces."""
        listing = await self.cluster.list(NAMESPACES, metadata=True)
        self.plan_ctx = replace(self.plan_ctx, tenancy=tenancy((), listing.items))


@asynccontextmanager
async def bench(access: Access) -> AsyncIterator[Bench]:
    """A PlanContext over a server, as its administrator."""
    client = Client(endpoint(access))
    cluster, renderer = ApiCluster(client), Shared()

    async def nobody(_: str, __: Key) -> bool:
        return False

    plan_ctx = PlanContext(
        reader=cluster,
        renderer=renderer,
        schemas=Schemas(cluster.get_raw),
        tenancy=tenancy((), ()),
        settings=ControllerSettings(ACCOUNTS),
        index=TargetIndex(),
        exists=lambda _: True,
        created_by=nobody,
    )
    try:
        yield Bench(cluster, plan_ctx)
    finally:
        await renderer.close()
        await client.close()


def local(namespace: str, account: str, *groups: Manifest, **spec: Any) -> Manifest:
    """A ResourcePermitTemplate as the server stores it."""
    return _template("ResourcePermitTemplate", groups, {"impersonation": {"name": account}, **spec}, namespace=namespace)


def everywhere(account: Identity | None, *groups: Manifest, **spec: Any) -> Manifest:
    """A GlobalResourcePermitTemplate as the server stores it."""
    named = {} if account is None else {"impersonation": {"name": account.name, "namespace": account.namespace}}
    return _template("GlobalResourcePermitTemplate", groups, {**named, **spec})


def _template(kind: str, groups: tuple[Manifest, ...], spec: Manifest, **metadata: str) -> Manifest:
    about = {"name": "access", "uid": "template-uid", "generation": 3, **metadata}
    return {
        "apiVersion": f"{GROUP}/v1alpha1",
        "kind": kind,
        "metadata": about,
        "spec": {**spec, "resources": list(groups)},
    }


def permit(namespace: str, template: Manifest, params: Manifest | None = None, **spec: Any) -> Manifest:
    """A permit of alice as the server stores it."""
    asked = {
        "template": {"kind": template["kind"], "name": template["metadata"]["name"]},
        "requester": {"name": "alice", "type": "User", "groups": ["dev"]},
        **({} if params is None else {"params": params}),
        **spec,
    }
    metadata = {
        "name": "incident",
        "namespace": namespace,
        "uid": UID,
        "generation": 1,
        "resourceVersion": "7",
        "creationTimestamp": "2026-01-31T07:59:58Z",
    }
    return {"apiVersion": KIND.api_version, "kind": KIND.kind, "metadata": metadata, "spec": asked}


def parent_of(permit: Manifest, prepared: Prepared) -> Parent:
    """The permit with its snapshot in the status, as a parent."""
    status = prepared.snapshot.into({"phase": "Requested"})
    return Parent(KIND, {**permit, "status": status})


def rows(prepared: Prepared) -> dict[str, str]:
    """The preview: name of the target -> verb."""
    return {row["name"]: row["verb"] for row in prepared.snapshot.preview}
