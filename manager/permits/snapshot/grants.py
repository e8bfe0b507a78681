"""Reads the cluster's RBAC objects to find the permissions that a permit's rendered targets grant.

The same targets in the same cluster produce the same rows in the same order. An unreadable object produces an unresolved row,
which counts as all permissions. If the API server does not respond, Unavailable is raised instead. Permissions from webhooks and
other authorizers are not seen. Bindings to `system:authenticated` are not counted, because every user has them already.
"""

import asyncio
from collections.abc import Sequence
from typing import Final

from copyhold.apis.meta import RBAC, Manifest, Ref
from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Actor, ClusterReader
from copyhold.manager.kube.resources import RBAC_RESOURCES
from copyhold.policy.permits.permissions.bindings import RbacObjects, resolve_bindings, rows
from copyhold.policy.permits.permissions.grants import ANYBODY, sort_grants, unresolved
from copyhold.policy.permits.permissions.indirect_grants import display_name, indirect_grants, needs_live, unresolved_grant
from copyhold.policy.permits.permissions.roles import ROLES, Binding, Role, RoleKey, laid_over, role_status

MOST_ROLES: Final = 100
"""The maximum number of roles that are read for one permit. The permissions of further roles count as unresolved."""


async def resolve(
    reader: ClusterReader, targets: Sequence[Manifest], actor: Actor | None = None
) -> tuple[list[Manifest], list[Manifest]]:
    """The rows of `status.grants` and `status.roles` for rendered targets whose namespaces are set.

    The controller reads RBAC objects with its own permissions. If a workload keeps the ServiceAccount of the live object, that
    object is read as `actor`. Raises Unavailable.
    """
    snapshot = await _snapshot_rbac(reader, targets, actor)
    there = await _read_existing(reader, snapshot)
    own = {role.key: role for role in snapshot.roles}
    given = resolve_bindings(snapshot, there.bindings, there.roles | own)
    wanted = sorted({one.role for one in given} - own.keys())
    looked_at, too_many = wanted[:MOST_ROLES], wanted[MOST_ROLES:]
    read, why = await _read_roles(reader, [key for key in looked_at if key not in there.roles])
    why |= dict.fromkeys(too_many, f"more than {MOST_ROLES} roles are granted: request fewer in one permit")
    known = there.roles | read | own
    found = sort_grants([*snapshot.rows, *there.rows, *rows(given, known, why)])
    used = {one.role for one in given}.difference(too_many)
    return found, [role_status(key, known) for key in sorted(used)]


# The RBAC objects of the snapshot.


async def _snapshot_rbac(reader: ClusterReader, targets: Sequence[Manifest], actor: Actor | None) -> RbacObjects:
    """The roles, bindings and indirect grants of the targets, as they would be after the targets are applied."""
    parts = await asyncio.gather(*(_target_rbac(reader, target, actor) for target in targets))
    return RbacObjects(
        tuple(role for part in parts for role in part.roles),
        tuple(binding for part in parts for binding in part.bindings),
        tuple(one for part in parts for one in part.lent),
        tuple(row for part in parts for row in part.rows),
    )


async def _target_rbac(reader: ClusterReader, target: Manifest, actor: Actor | None) -> RbacObjects:
    ref = Ref.of(target)
    row = unresolved_grant(target)
    if row is not None:
        return RbacObjects(rows=(row,))
    try:
        if ref.group == RBAC:
            live = await reader.get(RBAC_RESOURCES[ref.kind], ref.namespace, ref.name)
        elif needs_live(target):
            live = await reader.get(await reader.resource(ref.api_version, ref.kind), ref.namespace, ref.name, actor=actor)
        else:
            live = None
    except _UNREADABLE as problem:
        why = f"it could not be read: {problem}"
        return RbacObjects(rows=(unresolved(ANYBODY, why, namespace=ref.namespace, via=display_name(ref)),))
    if ref.group != RBAC:
        return RbacObjects(lent=indirect_grants(target, live))
    whole = laid_over(target, live)
    return RbacObjects(roles=(Role.of(whole),)) if ref.kind in ROLES else RbacObjects(bindings=(Binding.of(whole),))


# The RBAC objects that exist in the cluster.


@value_class
class _Existing:
    """The relevant bindings and ClusterRoles of the cluster, and unresolved rows for those that could not be read."""

    bindings: tuple[Binding, ...]
    roles: dict[RoleKey, Role]
    rows: tuple[Manifest, ...]


_UNREADABLE: Final = (Blocked, Invalid)
"""Errors that a retry does not fix."""


async def _read_existing(reader: ClusterReader, snapshot: RbacObjects) -> _Existing:
    places = ("",) if snapshot.everywhere else snapshot.places
    asked = [("RoleBinding", place) for place in places]
    asked += [("ClusterRoleBinding", "")] if snapshot.everywhere else []
    answers = await asyncio.gather(*(_list_or_problem(reader, kind, place) for kind, place in asked))
    roles = await _list_or_problem(reader, "ClusterRole", "") if snapshot.widens else []
    unread = [f"the existing bindings could not be read: {answer}" for answer in answers if isinstance(answer, Problem)]
    if isinstance(roles, Problem):
        unread.append(f"the existing ClusterRoles could not be read: {roles}")
        roles = []
    read = [_parse_role(manifest) for manifest in roles]
    return _Existing(
        tuple(Binding.of(each) for answer in answers if not isinstance(answer, Problem) for each in answer),
        {role.key: role for role in read},
        tuple(row for why in unread for row in _unresolved_rows(snapshot, why)),
    )


def _unresolved_rows(snapshot: RbacObjects, why: str) -> list[Manifest]:
    """Without the existing RBAC objects, the subjects of the roles and the permissions of the ServiceAccounts are unknown."""
    wider = [unresolved(ANYBODY, why, namespace=role.key.namespace, via=str(role.key)) for role in snapshot.roles]
    return [*wider, *(unresolved(one.subject, why, via=one.via) for one in snapshot.lent)]


async def _read_roles(reader: ClusterReader, keys: Sequence[RoleKey]) -> tuple[dict[RoleKey, Role], dict[RoleKey, str]]:
    """The roles that could be read, and why the others could not."""
    answers = dict(zip(keys, await asyncio.gather(*(_read_role(reader, key) for key in keys)), strict=True))
    read = {key: _parse_role(answer) for key, answer in answers.items() if isinstance(answer, dict)}
    return read, {key: answer for key, answer in answers.items() if isinstance(answer, str)}


async def _read_role(reader: ClusterReader, key: RoleKey) -> Manifest | str:
    """The role, or why its rules are not known."""
    if key.kind not in ROLES:
        return f"{key}: a binding refers to a Role or a ClusterRole"
    try:
        found = await reader.get(RBAC_RESOURCES[key.kind], key.namespace, key.name)
    except _UNREADABLE as problem:
        return f"{key} could not be read: {problem}"
    return found or f"{key} does not exist, so its permissions are unknown: create it first, or add it to the template"


async def _list_or_problem(reader: ClusterReader, kind: str, namespace: str) -> list[Manifest] | Problem:
    try:
        return (await reader.list(RBAC_RESOURCES[kind], namespace)).items
    except _UNREADABLE as problem:
        return problem


def _parse_role(manifest: Manifest) -> Role:
    return Role.of(manifest, uid=manifest["metadata"].get("uid") or "")
