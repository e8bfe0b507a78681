"""Unlocks an object by removing the labels and annotations of deleted parents (if forced, of existing ones). Content is kept.

The protection policy admits requests with the user extra `copyhold.dev/parent`. To set it, administrators impersonate themselves,
with the name and groups from a SelfSubjectReview. RBAC thus checks the same user, and the audit log names that user, with the
parent in `impersonatedUser.extra`. This requires the verb `impersonate` on users, groups and userextras/copyhold.dev/parent,
which `cluster-admin` has. A tenant sends the request as itself, which the policy admits for the target of one TenantResource.
"""

from collections.abc import Callable, Collection, Mapping
from dataclasses import replace
from urllib.parse import quote, urlencode

from copyhold.apis.kind import EVERY, Kind, Parent, parents
from copyhold.apis.meta import (
    ACCOUNT_PREFIX,
    ACTIVE_UNTIL_PREFIX,
    GROUP,
    ORPHANED,
    PARENT_EXTRA,
    PARENT_PREFIX,
    TARGET_PREFIX,
    Key,
    Manifest,
    Ref,
)
from copyhold.apis.problems import Blocked, Forbidden, Gone, Invalid, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.kube.addressing import request_info
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.permissions import is_allowed
from copyhold.manager.kube.resources import CRDS, NAMESPACES
from copyhold.policy.kube.deep_json import encode_json
from copyhold.policy.prune.abandoned import locking_parents, tenant_account
from copyhold.policy.prune.containers import NAMESPACE, containers_of, creators, is_searched
from copyhold.policy.ssa.entries import PATCHER
from copyhold.policy.ssa.orphaning import disowning, orphan_patch
from copyhold.policy.ssa.ownership import applied_by, is_library, library_prefix, library_title, observe, pointer

REVIEW = Resource("authentication.k8s.io", "v1", "SelfSubjectReview", "selfsubjectreviews", False)

MAX_ATTEMPTS = 5
"""The maximum number of attempts for an object that changes concurrently."""

_OWN = (ACCOUNT_PREFIX, ACTIVE_UNTIL_PREFIX, PARENT_PREFIX, TARGET_PREFIX)


# Finding the parents of an object.


def parents_of(manifest: Manifest) -> dict[str, str]:
    """The field managers, by UID, of all parents that an object's labels, annotations or managedFields name."""
    metadata = manifest["metadata"]
    keys = (*(metadata.get("labels") or {}), *(metadata.get("annotations") or {}))
    found = {key.rpartition("/")[2]: "" for key in keys if key.startswith(_OWN)}
    found |= {holder.rpartition("/")[2]: holder for holder in applied_by(manifest)}
    # A parent without a managedFields entry gets a placeholder. The patch only needs the UID at its end.
    return {uid: manager or f"{GROUP}/unknown/{uid}" for uid, manager in sorted(found.items())}


async def living(cluster: ApiCluster) -> dict[str, str]:
    """The display names of all existing parents, by UID. Raises a failed list, because its parents may exist."""
    found: dict[str, str] = {}
    for kind in parents(EVERY):
        found |= await existing_parents(cluster, kind)
    return found


async def existing_parents(cluster: ApiCluster, kind: Kind, namespace: str = "") -> dict[str, str]:
    """The same for one kind, in one namespace or in all."""
    return {manifest["metadata"]["uid"]: str(Parent(kind, manifest)) for manifest in await _metadata(cluster, kind, namespace)}


async def living_for(cluster: ApiCluster, manifest: Manifest) -> dict[str, str]:
    """`living`, as far as it concerns one object. For the target of one TenantResource, it lists only that namespace."""
    uids = parents_of(manifest)
    if tenant_account(manifest) is None or len(uids) > 1:
        return await living(cluster) if uids else {}
    (parent,) = locking_parents(manifest)
    return await existing_parents(cluster, parent.kind, parent.namespace)


async def library_owners(cluster: ApiCluster, manifest: Manifest) -> tuple[dict[str, str], set[str]]:
    """The Python library's owners of an object, as in `living`, and the UIDs of those whose existence is uncertain.

    An owner counts as deleted only if a list of its kind lacks it.
    """
    found: dict[str, str] = {}
    unsure: set[str] = set()
    for holder in filter(is_library, applied_by(manifest)):
        prefix, _, uid = holder.rpartition("/")
        kinds = [one for one in await cluster.served() if f"{library_prefix(one.group, one.kind)}/{one.kind.lower()}" == prefix]
        try:
            owners = (await cluster.list(kinds[0], metadata=True)).items if kinds else None
        except Problem:
            owners = None  # the command says that the owner may exist
        if owners is None:
            found[uid] = library_title(manifest, holder)
            unsure.add(uid)
        elif owner := next((one for one in owners if one["metadata"]["uid"] == uid), None):
            found[uid] = str(Ref.of(owner))
    return found, unsure


async def _metadata(cluster: ApiCluster, kind: Kind, namespace: str) -> list[Manifest]:
    try:
        resource = await cluster.any_version(kind.group, kind.kind)
        return (await cluster.list(resource, namespace, metadata=True)).items
    except Gone:
        if await cluster.get(CRDS, "", kind.crd_name, metadata=True) is None:
            return []
        raise
    except Blocked as blocked:
        if blocked.reason == Reason.KIND_UNKNOWN:
            return []
        raise


@value_class
class OwnedObject:
    """An object, the names of its existing parents by UID, and the UIDs of its deleted parents."""

    manifest: Manifest
    living: Mapping[str, str]
    dead: tuple[str, ...]
    proven: frozenset[str]  # the UIDs of the parents that managedFields confirm


def check_parents(manifest: Manifest, alive: Mapping[str, str]) -> OwnedObject:
    """Divide the parents of an object into existing and deleted ones."""
    uids = parents_of(manifest)
    return OwnedObject(
        manifest,
        {uid: alive[uid] for uid in uids if uid in alive},
        tuple(uid for uid in uids if uid not in alive),
        frozenset(holding.parent for holding in observe(manifest).holdings),
    )


# Unlocking an object.


@value_class
class Administrator:
    """The user and the groups of the current credentials."""

    user: str
    groups: tuple[str, ...]
    sends_extra: bool = True  # see `is_administrator`

    def headers(self, parent: str) -> str:
        """The headers with which the user impersonates itself, with the parent's UID as the extra. Raises Invalid."""
        if not self.sends_extra:
            return ""
        values = (self.user, *self.groups, parent)
        if not all(value.isascii() and value.isprintable() for value in values):
            raise Invalid(Reason.INVALID, f"user {self.user!r} or its groups cannot be written into a header")
        groups = "".join(f"Impersonate-Group: {group}\r\n" for group in self.groups)
        extra = f"Impersonate-Extra-{quote(PARENT_EXTRA, safe='')}: {parent}\r\n"
        return f"Impersonate-User: {self.user}\r\n{groups}{extra}"


async def whoami(cluster: ApiCluster) -> Administrator:
    """The current user, from a SelfSubjectReview. Raises a Problem if the request fails."""
    review = await cluster.create(REVIEW, "", {"apiVersion": REVIEW.api_version, "kind": REVIEW.kind, "metadata": {}})
    info = (review.get("status") or {}).get("userInfo") or {}
    return Administrator(info.get("username") or "", tuple(info.get("groups") or ()))


async def is_administrator(cluster: ApiCluster) -> bool:
    """Whether the current user may send the extra that unlocks any object."""
    extra = {"verb": "impersonate", "group": REVIEW.group, "resource": "userextras", "subresource": PARENT_EXTRA}
    try:
        return await is_allowed(cluster, extra)
    except Forbidden:  # a cluster may refuse access reviews
        return False


async def releasing_user(cluster: ApiCluster, manifest: Manifest) -> Administrator:
    """The current user for one object. Only the target of one TenantResource can be unlocked without the extra."""
    return replace(await whoami(cluster), sends_extra=tenant_account(manifest) is None or await is_administrator(cluster))


async def is_endangered(cluster: ApiCluster, resource: Resource, key: Key, dead: Collection[str]) -> bool:
    """Whether an object may have data, and a parent other than the `dead` ones may delete its Namespace or CRD."""
    for container in containers_of(key, resource.plural) if is_searched(key) else ():
        try:
            found = await cluster.get(NAMESPACES if container[:2] == NAMESPACE else CRDS, "", container.name, metadata=True)
        except Forbidden:
            return True
        if found and creators(found).difference(dead):
            return True
    return False


async def free(
    cluster: ApiCluster,
    administrator: Administrator,
    resource: Resource,
    namespace: str,
    name: str,
    uids: Collection[str],
    exists: Callable[[str], bool],
    *,
    labels_orphan: bool = False,
) -> bool:
    """Remove the labels, annotations, managedFields and owner references of these parents. Returns whether there were any.

    `exists` tells which other parents still exist. Shared labels are removed with the last parent. Each patch tests the
    resourceVersion. Raises Stale if the object keeps changing, and a Problem if a request fails. With `labels_orphan`, the
    object gets the label that keeps its Namespace or CRD.
    """
    wrote = False
    for uid in sorted(uids):
        wrote |= await _remove_parent(cluster, administrator, resource, namespace, name, uid, exists, labels_orphan=labels_orphan)
    return wrote


async def _remove_parent(
    cluster: ApiCluster,
    administrator: Administrator,
    resource: Resource,
    namespace: str,
    name: str,
    uid: str,
    exists: Callable[[str], bool],
    *,
    labels_orphan: bool,
) -> bool:
    for _ in range(MAX_ATTEMPTS):
        found = await cluster.get(resource, namespace, name, metadata=True)
        if found is None or uid not in parents_of(found):
            return False
        holder = parents_of(found)[uid]
        operations = orphan_patch(found, holder, exists=exists) + disowning(found, holder, exists=exists)
        if labels_orphan and found["metadata"].get("labels"):
            operations.append({"op": "add", "path": pointer(("metadata", "labels", ORPHANED)), "value": "true"})
        try:
            await _patch(cluster, administrator, resource, found, operations, uid)
        except Stale:
            continue
        return True
    raise Stale(f"{resource.kind} {name} keeps changing, so Copyhold's labels cannot be removed: try again")


async def _patch(
    cluster: ApiCluster,
    administrator: Administrator,
    resource: Resource,
    target: Manifest,
    operations: list[Manifest],
    parent: str,
) -> None:
    ref = Ref.of(target)
    try:
        await cluster.send(
            request_info("PATCH", resource, ref.namespace, ref.name),
            resource.path(ref.namespace, quote(ref.name, safe=":")),
            query=urlencode({"fieldManager": PATCHER}),
            headers=f"Content-Type: application/json-patch+json\r\nAccept: application/json\r\n{administrator.headers(parent)}",
            body=encode_json(operations),
        )
    except Forbidden as found:
        if found.reason != Reason.FORBIDDEN:
            raise
        if not administrator.sends_extra and (account := tenant_account(target)):
            needs = f"the verb patch on it, and impersonate on ServiceAccount {account.namespace}/{account.name}"
            raise Forbidden(f"{ref.key}: unlocking it needs {needs}: ask an admin of that namespace") from found
        needs = (
            "releasing an object needs the verb patch on it, and impersonate on users, groups and "
            "userextras/copyhold.dev/parent; cluster-admin has them"
        )
        raise Forbidden(f"{found}; {needs}") from found
