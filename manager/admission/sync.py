"""Lists, installs and repairs Copyhold's admission policies, and removes them together with the webhook configurations."""

from collections.abc import Callable, Sequence
from contextlib import suppress

import orjson

from copyhold.apis.intent import Family
from copyhold.apis.kind import NATIVE
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Gone, Stale
from copyhold.manager.admission import guards, permits
from copyhold.manager.admission.accounts_namespace import accounts_namespace
from copyhold.manager.admission.lifetime import Owners, with_settled_owners
from copyhold.manager.admission.origin import origin
from copyhold.manager.admission.policies import API_VERSION, BINDING, MUTATING, POLICY, SELECTOR, VALIDATING, AdmissionPolicy
from copyhold.manager.admission.protection import protection
from copyhold.manager.kube.interfaces import Cluster
from copyhold.policy.kube.platform_selectors import with_platform_selectors
from copyhold.policy.platforms import NO_PRESET, Preset

MANAGER = "copyhold.dev/admission"
"""The field manager that creates the policies and webhooks."""


def policies(
    *, manager_namespace: str, allowed: Sequence[str] = (), families: frozenset[Family] = NATIVE, platform: Preset = NO_PRESET
) -> tuple[AdmissionPolicy, ...]:
    """The policies for these API groups. `allowed` lists the usable ServiceAccounts in reserved namespaces, as `namespace/name`.

    Each process maintains the policies of the API groups that it serves. `copyhold-accounts` depends on flags, which can differ
    between processes, so only a process that serves Copyhold's own kinds maintains it.
    """
    return (
        protection(platform.controller_namespaces),
        origin(),
        *([guards.accounts(manager_namespace=manager_namespace, allowed=allowed)] if families >= NATIVE else ()),
        accounts_namespace(),
        guards.tenants(),
        guards.tenant_label(),
        guards.records(),
        guards.orphaning(),
        permits.changes(),
        permits.deletion(),
        *permits.accounts(),
        *(policy for family in sorted(families - NATIVE) for policy in guards.of_family(family)),
    )


def manifests(
    *, manager_namespace: str, allowed: Sequence[str] = (), families: frozenset[Family] = NATIVE
) -> tuple[Manifest, ...]:
    """All policies and bindings, in the order in which they are written."""
    kept = policies(manager_namespace=manager_namespace, allowed=allowed, families=families)
    return tuple(manifest for policy in kept for manifest in policy.manifests())


async def keep(
    cluster: Cluster,
    *,
    manager_namespace: str,
    allowed: Sequence[str] = (),
    families: frozenset[Family] = NATIVE,
    owners: Owners | None = None,
    platform: Preset = NO_PRESET,
) -> tuple[str, ...]:
    """Create or repair the policies. Returns those that were written, as `Kind/name`.

    A correct policy is only read. Additions by others are removed, because they could weaken the policy. With `owners`, the
    policies are deleted with the installation, and a policy whose CRD is missing is deleted instead.

    Raises API errors, including Stale if another replica writes at the same time.
    """
    written = []
    for policy in policies(manager_namespace=manager_namespace, allowed=allowed, families=families, platform=platform):
        for manifest in policy.manifests():
            if owners is not None and not owners.allow(policy.crd):
                await delete(cluster, manifest["kind"], policy.name)
            elif await put(cluster, manifest if owners is None else owners.own(manifest, policy.crd)):
                written.append(_title(manifest))
    return tuple(written)


async def delete(cluster: Cluster, kind: str, name: str, unwanted: Callable[[Manifest], bool] = lambda _live: True) -> None:
    """Delete one policy, binding or webhook configuration, if it exists and is unwanted. Raises API errors."""
    resource = await cluster.resource(API_VERSION, kind)
    live = await cluster.get(resource, "", name)
    if live is None or not unwanted(live):
        return
    metadata = live["metadata"]
    with suppress(Stale):  # another replica wrote first
        await cluster.delete(resource, "", name, uid=metadata["uid"], resource_version=metadata["resourceVersion"])


async def remove(cluster: Cluster) -> tuple[str, ...]:
    """Delete all of Copyhold's webhooks, policies and bindings, including those of older versions. Returns their names.

    Call this before deleting the CRDs: a policy whose `paramKind` is not served denies every request that it matches.
    """
    removed = []
    for kind in (MUTATING, VALIDATING, BINDING, POLICY):
        resource = await cluster.resource(API_VERSION, kind)
        for live in (await cluster.list(resource, labels=SELECTOR, metadata=True)).items:
            metadata = live["metadata"]
            name = metadata["name"]
            try:
                await cluster.delete(resource, "", name, uid=metadata["uid"], resource_version=metadata["resourceVersion"])
            except Gone:
                # Another replica or an administrator has already deleted it.
                continue
            removed.append(f"{kind}/{name}")
    return tuple(removed)


async def put(cluster: Cluster, wanted: Manifest) -> bool:
    """Create or repair one policy, binding or webhook configuration. Returns True if it was written. Raises API errors."""
    resource = await cluster.resource(API_VERSION, wanted["kind"])
    name = wanted["metadata"]["name"]
    live = await cluster.get(resource, "", name)
    if live is None:
        await cluster.apply(resource, "", name, orjson.dumps(wanted), manager=MANAGER, force=True)
        return True
    wanted = with_settled_owners(with_platform_selectors(wanted, live), live)
    labels = live["metadata"].get("labels", {}) | wanted["metadata"]["labels"]
    wanted = wanted | {"metadata": live["metadata"] | wanted["metadata"] | {"labels": labels}}
    if all(live.get(field) == value for field, value in wanted.items()):
        return False
    # An apply would keep additions by others, such as a condition that exempts every request, or an invalid second action.
    await cluster.replace(resource, wanted)
    return True


def _title(manifest: Manifest) -> str:
    return f"{manifest['kind']}/{manifest['metadata']['name']}"
