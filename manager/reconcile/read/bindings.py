"""Reads the live subjects of RoleBindings and ClusterRoleBindings, to find the access that a parent has withdrawn."""

from collections.abc import Iterable
from contextlib import suppress
from functools import partial

from copyhold.apis.meta import PARENT_PREFIX, Key, Manifest, Ref
from copyhold.apis.problems import Forbidden
from copyhold.manager.common.pacing import gathered
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.objects import list_objects
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.plan.subjects import Subjects, subjects_of

FEW_BINDINGS = 20
"""Up to this number of bindings are read by name."""


async def read_subjects(reader: ClusterReader, owner: Owner, bindings: Iterable[Decision]) -> dict[Key, Subjects]:
    """The subjects of those bindings that exist. Raises the problems of reading."""
    decisions = {decision.key: decision for decision in bindings}
    subjects = {}

    def add_subjects(found: Manifest | None) -> None:
        if found is None:
            return
        decision = decisions.get(Ref.of(found).key)
        if decision is None:
            return
        # With another UID, the binding has been replaced since the plan.
        known = decision.item.live or decision.item.record
        if known is not None and known.uid == found["metadata"]["uid"]:
            subjects[decision.key] = subjects_of(found, decision, owner)

    if len(decisions) > FEW_BINDINGS:  # one list is cheaper than many gets
        selector = f"{PARENT_PREFIX}{owner.parent}"
        for resource in set(map(resource_for, decisions.values())):
            with suppress(Forbidden):  # they are read by name then
                async for item in list_objects(reader, resource, "", selector, actor_for(owner), metadata=False):
                    add_subjects(item)

    unread = decisions.keys() - subjects.keys()
    for found in await gathered(read_binding(reader, owner, decisions[key]) for key in unread):
        add_subjects(found)
    return subjects


async def read_binding(reader: ClusterReader, owner: Owner, decision: Decision) -> Manifest | None:
    """Read a whole binding with Copyhold's own permissions, and as the ServiceAccount if that is forbidden.

    Only a caller of the library may lack the permission.
    """
    read = partial(reader.get, resource_for(decision), decision.key.namespace, decision.key.name)
    try:
        return await read()
    except Forbidden:
        return await read(actor=actor_for(owner))
