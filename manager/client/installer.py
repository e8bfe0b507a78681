"""Installs Copyhold's CRDs and admission policies, and removes what it installed."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from time import monotonic

import orjson

from copyhold.apis.crd import crd
from copyhold.apis.intent import Family
from copyhold.apis.kind import NATIVE, Kind, kinds
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, GROUP, PROTECTED, TARGET_PREFIX, TENANT_LABEL, Manifest
from copyhold.apis.problems import AlreadyExists, Blocked, Forbidden, Gone, Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.admission.lifetime import find_owners
from copyhold.manager.admission.policies import API_VERSION, POLICY, SELECTOR
from copyhold.manager.admission.sync import keep
from copyhold.manager.admission.sync import remove as remove_policies
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.dynamic import DynamicClient
from copyhold.manager.kube.resources import CRDS, NAMESPACES
from copyhold.manager.kube.version import check_version
from copyhold.policy.accounts_namespace import namespace_manifest

MANAGER = f"{GROUP}/install"
"""The field manager of Copyhold's CRDs."""

READY_TIMEOUT = 60.0
"""Seconds to wait until the server serves a new kind and enforces a new policy. A real cluster takes about two."""

POLL_INTERVAL = 0.05
TRIAL = "copyhold-trial"
"""The name of the objects in the dry runs that test the policies."""


@value_class
class Installed:
    """The CRDs that an installation has created, and whether it has created the admission policies."""

    definitions: tuple[str, ...] = ()
    policies: bool = False


async def install(
    cluster: ApiCluster,
    *,
    namespace: str,
    allowed: tuple[str, ...] = (),
    update: bool = False,
    families: frozenset[Family] = NATIVE,
) -> Installed:
    """Install the missing CRDs, policies and accounts namespace, and wait until they take effect.

    `update` also updates the existing CRDs and policies.

    `namespace` is the controller's. `allowed` are ServiceAccounts as `namespace/name` (see `admission.keep`). `families` are the
    API groups to install besides the native one. Raises a Problem if a request fails.
    """
    await check_version(cluster)
    wanted = kinds(families | NATIVE)
    created = [kind.crd_name for kind in wanted if await _apply_crd(cluster, kind, update=update)]
    for kind in wanted:
        await _until(lambda kind=kind: _is_served(cluster, kind))  # type: ignore[misc]
    await _create_accounts_namespace(cluster)
    policy = await cluster.resource(API_VERSION, POLICY)
    there = (await cluster.list(policy, labels=SELECTOR, metadata=True)).items
    if update or not there:
        owners = await find_owners(cluster)
        await keep(cluster, manager_namespace=namespace, allowed=allowed, families=families | NATIVE, owners=owners)
    await _until(lambda: _policies_are_enforced(cluster))
    return Installed(tuple(created), not there)


async def remove(cluster: ApiCluster, installed: Installed) -> None:
    """Remove what `install` has created. The policies come first, because one without its parameter kind denies all requests."""
    if installed.policies:
        await remove_policies(cluster)
    for name in installed.definitions:
        live = await cluster.get(CRDS, "", name, metadata=True)
        if live is not None:
            await cluster.delete(CRDS, "", name, uid=live["metadata"]["uid"], resource_version="")
    cluster.doubt()


@asynccontextmanager
async def temporary_install(
    cluster: ApiCluster, *, namespace: str, families: frozenset[Family] = NATIVE, allowed: tuple[str, ...] = ()
) -> AsyncIterator[Installed]:
    """Install Copyhold's CRDs and policies for the duration of the block. Those that already exist are left unchanged."""
    made = await install(cluster, namespace=namespace, allowed=allowed, families=families)
    try:
        yield made
    finally:
        await remove(cluster, made)


async def _apply_crd(cluster: ApiCluster, kind: Kind, *, update: bool) -> bool:
    """Apply the CRD if it is missing or `update` is set. Returns whether it was missing."""
    live = await cluster.get(CRDS, "", kind.crd_name, metadata=True)
    if live is not None and not update:
        return False
    body = orjson.dumps(crd(kind))
    return (await cluster.apply(CRDS, "", kind.crd_name, body, manager=MANAGER, force=True)).created


async def _create_accounts_namespace(cluster: ApiCluster) -> None:
    """Create the namespace if it is missing. An existing one may belong to a team, so it never gets the label."""
    if await cluster.get(NAMESPACES, "", ACCOUNTS_NAMESPACE, metadata=True) is None:
        with suppress(AlreadyExists):  # another installation was faster
            await cluster.create(NAMESPACES, "", namespace_manifest())


async def _is_served(cluster: ApiCluster, kind: Kind) -> bool:
    """Check that a kind is in discovery and can be listed. A server lists it in discovery a moment before it serves it."""
    cluster.doubt()
    resource = await cluster.resource(kind.api_version, kind.kind)
    await cluster.list(resource, labels=f"{GROUP}/none", metadata=True)
    return True


async def _policies_are_enforced(cluster: ApiCluster) -> bool:
    """Test two policies with dry runs: the one that reads Tenants must accept, and the protection policy must deny."""
    client = DynamicClient(cluster)
    space = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": TRIAL, "labels": {TENANT_LABEL: TRIAL}}}
    await client.create(space, dry_run=True)
    try:
        await client.create(_protected_object(), dry_run=True)
    except Forbidden as problem:
        return problem.reason == Reason.REFUSED
    return False


def _protected_object() -> Manifest:
    """An object with the label and the annotation of a protected target."""
    marks = {"labels": {PROTECTED: "true"}, "annotations": {f"{TARGET_PREFIX}{TRIAL}": f"ConfigMap./{TRIAL}"}}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": TRIAL, "namespace": "default", **marks}}


async def _until(attempt: Callable[[], object]) -> None:
    """Retry until an attempt succeeds. After `READY_TIMEOUT`, raise its last problem or Unavailable."""
    deadline = monotonic() + READY_TIMEOUT
    while True:
        problem: Problem = Unavailable("the API server does not enforce Copyhold's admission policies yet: try again in a minute")
        try:
            if await attempt():  # type: ignore[misc]
                return
        except (Blocked, Gone, Unavailable, Stale) as found:
            problem = found
        if monotonic() > deadline:
            raise problem
        await asyncio.sleep(POLL_INTERVAL)
