"""Lets a parent inherit the previous writer's fields before its apply, if a dry run accepts the result.

A server-side apply removes only the fields that its own manager had. So when a parent takes an object over, a patch first
moves the previous writer's fields into the parent's managedFields entry. The apply then removes those that it does not name.
"""

from dataclasses import replace

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Invalid, Rejected
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.manager.reconcile.write.ssa import (
    check_unchanged,
    dry_run,
    patch,
    prepare,
    read_unchanged_metadata,
    send_apply,
    try_read,
)
from copyhold.policy.kube.deep_json import encode_json
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.ssa.entries import UNKNOWN, entries_of, with_entries
from copyhold.policy.ssa.field_sets import Fields, fields_of
from copyhold.policy.ssa.ownership import entry_of
from copyhold.policy.ssa.payload import normalise, payload
from copyhold.policy.ssa.simulate import replacement_patch, simulate_apply
from copyhold.policy.ssa.transfer import transfer_patch
from copyhold.policy.write.rejections import lacks_required
from copyhold.policy.write.transfers import after_transfer, may_inherit, needs_unowned


async def inherit(cluster: Cluster, owner: Owner, decision: Decision) -> Decision:
    """Transfer the previous writer's fields to the parent, and return the decision for the patched object.

    A dry run comes first, so that an apply that would fail leaves the object unchanged.
    """
    if not may_inherit(decision, owner):
        return decision
    found = await _read(cluster, owner, decision)
    planned = await PlannedTransfer.of(cluster, owner, decision, found)
    operations = transfer_patch(found, planned.after)
    if not operations:
        return decision

    check_unchanged(decision, found)
    if not decision.metadata_only:
        await planned.dry_run()
    return await patch(cluster, owner, replace(decision, has_inherited=True), operations) or decision


async def planned_dry_run(cluster: Cluster, owner: Owner, decision: Decision) -> None:
    """Try the write of a decision in dry runs, including its transfer if it has one. Raises the problem that it would have."""
    if not may_inherit(decision, owner):
        await dry_run(cluster, owner, decision)
        return
    planned = await PlannedTransfer.of(cluster, owner, decision, await _read(cluster, owner, decision))
    await planned.dry_run()


async def _read(cluster: Cluster, owner: Owner, decision: Decision) -> Manifest:
    """The whole target, or only its metadata if the ServiceAccount may not get it."""
    return await try_read(cluster, owner, decision, required=False) or await read_unchanged_metadata(cluster, owner, decision)


@value_class
class PlannedTransfer:
    """A transfer that has not been written."""

    cluster: Cluster
    owner: Owner
    decision: Decision
    after: Manifest  # the object after the transfer, and before the apply
    previous: frozenset[str]  # the field managers whose values the apply may overwrite

    @classmethod
    async def of(cls, cluster: Cluster, owner: Owner, decision: Decision, found: Manifest) -> PlannedTransfer:
        """Choose the fields that pass. Raises the problems of a dry run."""
        unowned = await _unowned(cluster, owner, decision, found) if needs_unowned(decision, owner, found) else frozenset()
        return cls(cluster, owner, decision, *after_transfer(decision, owner, found, unowned))

    async def dry_run(self) -> Manifest:
        """The object after the transfer and the apply. Raises the problem that the apply would have.

        No request can combine both steps. The server merges the manifest, the inherited fields are removed from that
        result, and the server then checks the rest and adds its defaults.
        """
        # 1. Let the server merge the manifest. The old fields are still there, so they may cause a rejection.
        request = await prepare(self.cluster, self.owner, self.decision)
        request = replace(request, previous=request.previous | self.previous)
        unexplained = None  # a rejection that the manifest may have caused
        try:
            merged = (await send_apply(self.cluster, self.owner, request, dry_run=True)).object
        except Rejected as problem:
            if not await self._old_fields_explain(problem):
                unexplained = problem
            merged = self.after

        # 2. Remove the inherited fields that the manifest does not have.
        merged = with_entries(merged, entries_of(self.after))
        result = simulate_apply(merged, request.body, self.owner.manager)
        if result == merged:
            return result

        # 3. Let the server check the result. The result is only simulated, so a rejection counts only if it repeats the
        # unexplained one from step 1, or if it is about an immutable or a missing required field.
        try:
            return await self._check_result(result)
        except Rejected as problem:
            if unexplained is not None and unexplained.fields & problem.fields:
                raise unexplained from None
            if problem.immutable or lacks_required(problem, request.body, result):
                raise
            return result

    async def _check_result(self, result: Manifest) -> Manifest:
        """Replace the object with `result` in a server-side dry run, and return the response."""
        key = self.decision.key
        desired = self.decision.item.desired
        return await self.cluster.check_patch(
            resource_for(self.decision),
            key.namespace,
            key.name,
            replacement_patch(self.after, result),
            actor=actor_for(self.owner, self.decision),
            sensitive=desired is not None and desired.write_options.secret,
        )

    async def _old_fields_explain(self, problem: Rejected) -> bool:
        """Find out whether the previous writer's fields alone cause a rejection, such as a second handler in a probe.

        A dry run creates an object from the manifest alone, which has none of those fields. There are three outcomes:

        - True: the server does not reject the same fields in that create, so the old fields are the cause.
        - False: the create is refused for another reason, so the cause is unknown.
        - The rejection is raised: the manifest causes it, it is about an immutable field, or no create can test it.
        """
        desired = self.decision.item.desired
        # Unless the parent counts as the object's creator (`created`), its manifest may be only a part of an object, which a
        # create cannot test.
        if problem.immutable or desired is None or not self.decision.created:
            raise problem
        owner = self.owner
        body = payload(desired, owner.parent, owner.account, created=True, title=owner.title)
        try:
            await self.cluster.check_create(resource_for(self.decision), body, actor=actor_for(owner), sensitive=True)
        except Blocked:  # a quota counts the object twice, and the verb create may be limited to names
            return False
        except Rejected as as_create:
            if as_create.fields & problem.fields:  # otherwise it only collides with the live object, as a node port does
                raise problem from None
        return True


async def _unowned(cluster: Cluster, owner: Owner, decision: Decision, found: Manifest) -> Fields:
    """The fields without an owner. Only the server knows the keys of lists, so it lists all fields in a dry run."""
    key = decision.key
    body = encode_json(normalise(found))
    resource = resource_for(decision)
    try:
        applied = await cluster.apply(
            resource,
            key.namespace,
            key.name,
            body,
            manager=UNKNOWN,
            force=True,
            actor=actor_for(owner),
            dry_run=True,
            sensitive=True,
        )
    except Invalid:  # the stored object cannot be applied, as with a duplicate list entry, so these fields stay
        return frozenset()
    return fields_of({"fieldsV1": entry_of(applied.object, UNKNOWN)}) - fields_of(*entries_of(found))
