"""Renders other parents to find out whether they want a target. Their inventories may lag, or be on another replica.

For example, a ConfigMap moves from the spec of parent A to that of parent B. Before A prunes it, `claims` renders B, and finds
that B wants it. `compare` finds out whether the parents of a shared object want the same values, and `without_granted` which
people another parent still names in a shared binding.
Two parents are *related* if they may share an object without `creation: Merge`.
To *sample* a parent is to render only those of its groups and units that may have certain targets. A `Mention` says how clearly
the text of a group refers to a target: POSSIBLE for any template, PATTERN if the kind and a name or a selector may match, or
EXACT.
"""

import asyncio
from collections.abc import Iterator, Mapping, Set
from dataclasses import replace
from datetime import datetime
from itertools import chain, compress

from copyhold.apis.copyhold.globaltenantresource import KIND as GLOBAL_RESOURCE
from copyhold.apis.copyhold.tenantresource import KIND as TENANT_RESOURCE
from copyhold.apis.intent import Creation, Group, Intent
from copyhold.apis.kind import Kind, Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Blocked, Invalid, QuotaExceeded, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.common.pacing import gathered, paced
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.objects import read_metadata
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.resources import current_resource, resource_of
from copyhold.manager.reconcile.read.sources import Source
from copyhold.manager.reconcile.render.sample import Sample, sample
from copyhold.policy.account import account
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.kube.contents import has_data
from copyhold.policy.plan.decision import Decision, Item, Owner, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.subjects import Subjects, names_in
from copyhold.policy.prune.evidence import Claim
from copyhold.policy.render.mentions import Mention, Mentions, unit_for
from copyhold.policy.ssa.agreement import differences
from copyhold.policy.ssa.hand_over import needs_fields
from copyhold.policy.ssa.payload import Desired, identity_only, normalise

TENANT_SECONDS = 10.0
"""How long one reconcile spends on rendering the parents of tenants."""

FEW_NAMESPACES = 4
"""Up to this number of namespaces, TenantResources are listed by namespace. A list of all would grow with the cluster."""


class Peers:
    """Queries about the other parents, for one plan of this parent. A `Claim` means that one of them wants a target."""

    def __init__(self, plan_ctx: PlanContext, parent: Parent, now: datetime) -> None:
        self._plan_ctx = plan_ctx
        self._parent = parent
        self._now = now
        self._tenant_seconds_left = TENANT_SECONDS
        self._unanswered: set[tuple[str, ...]] = set()  # the kinds and namespaces in which a dry run has failed
        self.sources: set[Source] = set()  # the sources that the claims depend on

    async def compare(self, items: list[Item]) -> list[Item]:
        """Find the fields in which the other parents of a shared target want other values, and store them in `Desired.peers`.

        Only the targets that have changed or are in conflict are compared.
        """
        compared: dict[Key, Desired] = {}
        for uid, targets in sorted(_targets_to_compare(items).items()):
            other = self._plan_ctx.parent_of(uid)
            if other is None or not _is_comparable(other):
                continue
            rendered, _ = await self._sample(other, targets.keys())
            async for key, of_other in paced(rendered.desired.items()):
                mine = compared.get(key, targets[key])
                if of_other.policy.condition not in (None, mine.policy.condition):
                    continue  # its own condition may keep the other parent from writing the value
                peer = other.manager, tuple(differences(mine.manifest, of_other.manifest))
                compared[key] = replace(mine, peers=(*mine.peers, peer))

        if not compared:
            return items
        return [replace(item, desired=compared[item.key]) if item.key in compared else item for item in items]

    async def without_granted(self, subjects: Mapping[Key, Subjects], items: Mapping[Key, Item]) -> dict[Key, Subjects]:
        """Return the subjects of shared bindings without the people whom an equal or superior parent may still name.

        The caller may revoke only the access of the people that remain. If it is unknown what such a parent wants, no subject of
        its binding remains.
        """
        by_parent: dict[str, set[Key]] = {}
        for key in subjects:
            for hold in set(items[key].managed_by).difference(items[key].lower):
                by_parent.setdefault(hold.parent, set()).add(key)

        result = dict(subjects)
        for uid, keys in sorted(by_parent.items()):
            other = self._plan_ctx.parent_of(uid)
            if other is not None and other.deleting:
                continue
            found = None
            if other is not None and other.traits.has_groups:
                found, _ = await self._sample(other, keys, are_managed=True)
            for key in keys:
                if found is None or key in found.unknown:
                    result[key] = Subjects()
                    continue
                named = names_in(found.desired.get(key))
                unnamed = frozenset(person for person in result[key].people if person.name not in named)
                result[key] = replace(result[key], people=unnamed)
        return result

    async def claims(self, plan: Plan) -> dict[Key, list[Claim]]:
        """The claims on the objects that a plan would delete or release. Raises the problems of reading."""
        removals = {removal.key: removal for removal in plan.removals if removal.verb in (Verb.REMOVE, Verb.RELEASE)}

        # A shared object is left to its other parents only if one of them could create it. Otherwise it counts as deleted.
        shared = [removal for removal in plan.removals if removal.reason == Reason.HELD_BY_ANOTHER]
        claims = {}
        unpermitted = await gathered(self._unpermitted_claims(plan.owner, removal) for removal in shared)
        for removal, unable in zip(shared, unpermitted, strict=True):
            if unable:
                claims[removal.key] = unable
                removals[removal.key] = replace(removal, verb=Verb.REMOVE)
        if not removals:
            return claims

        # Ask each parent that may have targets in these namespaces.
        namespaces = {key.namespace for key in removals}
        home = self._parent.namespace
        if not plan.owner.traits.has_groups and home:  # the other instances of its team can render objects elsewhere too
            tenancy = self._plan_ctx.tenancy
            namespaces.update((home, *tenancy.members(tenancy.owner.get(home, ""))))
        risks_data = any(has_data(removal.item.record) for removal in removals.values())
        for other in await self.reaching(namespaces):
            if not _may_take_over(other, risks_data=risks_data):
                continue
            for key, claim in (await self._claims_of(other, plan.owner, removals)).items():
                claims.setdefault(key, []).append(claim)
        return claims

    async def _unpermitted_claims(self, owner: Owner, decision: Decision) -> list[Claim]:
        """Check whether any other parent of a shared object could create that object.

        Returns no claim if one of them could, or if one of them is unknown. Otherwise it returns a claim for each of them, whose
        `permitted` is False, or None if the dry run had no answer.
        """
        unable = []
        for hold in decision.item.managed_by:
            other = self._plan_ctx.parent_of(hold.parent)
            if other is None:
                return []
            permitted = await self._may_create(other, owner, decision)
            if permitted:
                return []
            unable.append(Claim(other.uid, self._title_of(other), tenant=True, permitted=permitted, shares=True))
        return unable

    async def reaching(self, namespaces: set[str]) -> list[Parent]:
        """The parents that may have targets in these namespaces. The cache is compared with a list, because a watch may lag."""
        plan_ctx = self._plan_ctx
        tenancy = plan_ctx.tenancy
        tenants = {tenancy.owner[name] for name in namespaces if name in tenancy.owner}
        tenant_namespaces = list(chain.from_iterable(map(tenancy.members, tenants)))
        places = sorted(tenant_namespaces) if len(tenant_namespaces) <= FEW_NAMESPACES else [""]  # "" means all

        newer = await self._newer_than_cache(GLOBAL_RESOURCE, [""])
        newer |= await self._newer_than_cache(TENANT_RESOURCE, places)
        cached = {other.uid: plan_ctx.parent_of(other.uid) or other for other in plan_ctx.reaching(namespaces)}

        others = (other for other in (cached | newer).values() if other.uid != self._parent.uid)
        return sorted(others, key=str)

    async def _newer_than_cache(self, kind: Kind, namespaces: list[str]) -> dict[str, Parent]:
        """The parents whose current generation is not cached yet, by UID."""
        reader = self._plan_ctx.reader
        try:
            resource = await reader.resource(kind.api_version, kind.kind)
        except Blocked as problem:
            if problem.reason == Reason.KIND_UNKNOWN and self._parent.deleting:
                return {}  # the CRDs are being deleted, and this one had no objects left
            raise

        found = {}
        listings = await gathered(reader.list(resource, namespace, metadata=True) for namespace in namespaces)
        for item in chain.from_iterable(listing.items for listing in listings):
            listed = Parent(kind, item)
            known = self._plan_ctx.parent_of(listed.uid)
            outdated = known is None or known.generation < listed.generation
            if outdated and (live := await reader.get(resource, listed.namespace, listed.name)):
                found[listed.uid] = Parent(kind, live)
        return found

    async def _claims_of(self, other: Parent, owner: Owner, removals: Mapping[Key, Decision]) -> dict[Key, Claim]:
        """The claims of one other parent on these removals."""
        found, named = await self._sample(other, removals.keys())
        related = other.kind.sharing_group == self._parent.kind.sharing_group or other.traits.has_groups
        title = self._title_of(other)
        false_conditions = await self._false_conditions(found)

        # Find the removed targets that the other parent wants. Keep only those whose removal would take something from it.
        keys = [
            *_rendered_and_wanted(found, other, removals, false_conditions, related=related),
            *_possibly_wanted(found, other, removals, named, related=related),
        ]
        needed = await gathered(self._needs_target(other, owner, removals[key], found.desired.get(key)) for key in keys)
        keys = list(compress(keys, needed))
        if keys:
            self.sources.update(found.sources)

        # Each claim says how certain it is, and whether the other parent could create the object.
        claims = {}
        permissions = await gathered(self._may_create(other, owner, removals[key]) for key in keys)
        for key, permitted in zip(keys, permissions, strict=True):
            rendered = key in found.desired
            via = found.desired[key].lineage.via if rendered else None
            claims[key] = Claim(
                other.uid,
                title,
                tenant=other.kind.namespaced,
                rendered=rendered,
                named=rendered or key in named,
                permitted=permitted,
                via=via,
                by_failed_item=key in found.of_items,
            )
        return claims

    async def _needs_target(self, other: Parent, owner: Owner, removal: Decision, desired: Desired | None) -> bool:
        """Whether a removal would take something that the other parent renders."""
        if removal.verb == Verb.REMOVE:
            return True
        if not (owner.traits.native_status and other.traits.has_groups):
            return False  # an instance neither transfers nor inherits fields
        reader = self._plan_ctx.reader
        resource = await current_resource(reader, resource_of(removal.source))
        found = await read_metadata(reader, resource, removal.key, actor_for(owner))
        return found is not None and needs_fields(found, owner.manager, other.manager, desired)

    async def _false_conditions(self, found: Sample) -> set[str]:
        """The conditions that are false for an absent object, and therefore create nothing."""
        conditions = sorted({desired.policy.condition for desired in found.desired.values() if desired.policy.condition})
        if not conditions:
            return set()
        verdicts = await self._plan_ctx.renderer.conditions([(text, None) for text in conditions], self._now)
        return {text for text, verdict in zip(conditions, verdicts, strict=True) if verdict is False}

    def _title_of(self, other: Parent) -> str:
        """The name of another parent in this parent's status. It hides the parents of other tenants."""
        owners = self._plan_ctx.tenancy.owner
        both_namespaced = other.namespace and self._parent.namespace
        if both_namespaced and owners.get(other.namespace) != owners.get(self._parent.namespace):
            return f"a {other.kind.kind} of another tenant"
        return str(other)

    async def _sample(self, other: Parent, keys: Set[Key], *, are_managed: bool = False) -> tuple[Sample, set[Key]]:
        """Render these targets for another parent. Also returns the targets that its spec names."""
        try:
            intent = other.intent()
        except Invalid:
            return Sample(), set()  # it renders nothing, and its own status reports the error

        groups, asked, named = await self._mentions_in(other, intent, keys, are_managed=are_managed)

        # The parents of tenants share one time limit. After it, their targets count as unknown.
        loop = asyncio.get_running_loop()
        started = loop.time()
        try:
            async with asyncio.timeout(self._tenant_seconds_left if other.kind.namespaced else None):
                return await sample(self._plan_ctx, other, intent, groups, asked, self._now), named
        except TimeoutError:
            return Sample(unknown=dict.fromkeys(asked, Unavailable(f"{other} takes too long to render"))), named
        finally:
            if other.kind.namespaced:
                self._tenant_seconds_left -= loop.time() - started

    async def _mentions_in(
        self, other: Parent, intent: Intent, keys: Set[Key], *, are_managed: bool
    ) -> tuple[list[Group], set[Key], set[Key]]:
        """Search the text of another parent's groups for these targets.

        Returns the groups that are worth rendering, the targets that they may have, and those among them that they name.
        """
        # Rendering all units of a parent is costly. If it is Ready, that is done only for the targets that it names or manages.
        weakest_mention = Mention.PATTERN if _ready_status(other) == "True" and not are_managed else Mention.POSSIBLE
        # A new instance of the same Template, which has no targets yet, may be this instance under another name.
        has_same_template = other.template is not None and other.template == self._parent.template
        is_renamed = has_same_template and not other.status.get("size")

        groups = []
        asked = set[Key]()
        named = set[Key]()
        for group in intent.groups:
            mentions = Mentions(self._plan_ctx.instances.with_texts(group) if self._plan_ctx.instances else group)
            found = {}
            async for key in paced(keys):
                mention = mentions(key)
                if not mention:
                    continue
                if mention >= weakest_mention or unit_for(intent, key):  # a single unit is cheap to render
                    found[key] = mention
            if found:
                groups.append(group)
            asked.update(found)
            named.update(key for key, mention in found.items() if mention >= Mention.PATTERN or is_renamed)
        return groups, asked, named

    async def _may_create(self, other: Parent, owner: Owner, decision: Decision) -> bool | None:
        """Whether another parent could create the object as it is now, according to a dry run as its ServiceAccount.

        Returns None if the dry run gets no answer. A TenantResource is always checked, and another local parent only if the owner
        belongs to the platform. For all other parents, the answer is True.
        """
        plan_ctx = self._plan_ctx
        key = decision.key
        is_checked = other.kind is TENANT_RESOURCE or (other.is_local and not owner.local)
        if not is_checked or plan_ctx.check_create is None:
            return True
        group_kind_namespace = key[:3]
        if group_kind_namespace in self._unanswered:
            return None

        resource = await current_resource(plan_ctx.reader, resource_of(decision.source))
        ref = replace(decision.source.ref, version=resource.version)
        try:
            live = await plan_ctx.reader.get(resource, key.namespace, key.name, actor=actor_for(owner))
        except Blocked:
            live = None  # only the verb create can be checked then

        try:
            actor = Actor(account(other.intent(), other.namespace, plan_ctx.accounts), other.uid)
            await plan_ctx.check_create(resource, normalise(live or identity_only(ref, "", "")), actor=actor, sensitive=True)
        except QuotaExceeded, Invalid, Stale:
            return True  # the request was authorized, and failed only because the object exists
        except Blocked:
            return False
        except Unavailable:
            self._unanswered.add(group_kind_namespace)
            return None  # the status reports it; one tenant's webhook must not delay the removals of the others
        return True


def _targets_to_compare(items: list[Item]) -> dict[str, dict[Key, Desired]]:
    """The shared targets that have changed or are in conflict, by the UID of each other parent."""
    shared: dict[str, dict[Key, Desired]] = {}
    for item in items:
        desired = item.desired
        record = item.record
        if not (item.managed_by and desired and record):
            continue
        if item.condition is not True or desired.policy.force:
            continue
        is_in_conflict = record.reason == Reason.FIELD_TAKEN
        for hold in item.managed_by:
            is_changing = record.payload != desired.digest and hold not in item.lower
            if is_in_conflict or is_changing:
                shared.setdefault(hold.parent, {})[item.key] = desired
    return shared


def _is_comparable(other: Parent) -> bool:
    """Whether the values that another parent renders count: it is no permit, and it is neither cordoned nor deleted."""
    return not (other.traits.temporary or other.cordoned or other.deleting)


def _ready_status(parent: Parent) -> str:
    """The status of the Ready condition for the current generation."""
    ready = ready_of(parent.status)
    return str(ready["status"]) if ready.get("observedGeneration") == parent.generation else "Unknown"


def _rendered_and_wanted(
    found: Sample, other: Parent, removals: Mapping[Key, Decision], false_conditions: Set[str], *, related: bool
) -> Iterator[Key]:
    """The removed targets that another parent renders, and would manage."""
    for key, desired in found.desired.items():
        item = removals[key].item
        if desired.lineage.via in removals and not has_data(item.record):
            continue  # the other parent copies it from a target that is removed too
        if desired.policy.condition in false_conditions:
            continue
        shares_freely = related and not desired.policy.condition
        has_joined = shares_freely and any(hold.parent == other.uid for hold in item.managed_by)
        if has_joined or _can_join(desired, removals[key], related=related):
            yield key


def _possibly_wanted(
    found: Sample, other: Parent, removals: Mapping[Key, Decision], named: Set[Key], *, related: bool
) -> Iterator[Key]:
    """The removed targets that another parent may want, although it fails to render. Its spec names those in `named`."""
    for key, problem in found.unknown.items():
        risks_data = has_data(removals[key].item.record)
        if key in found.of_items and not risks_data:
            continue  # one odd item of the other parent must not keep all targets of that kind
        if other.traits.has_groups:
            may_want = (related and key in named) or isinstance(problem, Unavailable)
        else:  # a chart can render anything, but an instance that fails must not delay every removal
            may_want = key in named or risks_data
        if may_want:
            yield key


def _may_take_over(other: Parent, *, risks_data: bool) -> bool:
    """Whether another parent may still adopt a target, so that it is worth rendering."""
    if other.deleting or other.traits.temporary:
        return False
    if other.traits.has_groups:
        return True
    # It is an instance. If it is Ready, it has adopted all that it wants, unless its Template was just edited.
    return risks_data or _ready_status(other) != "True"


def _can_join(desired: Desired, decision: Decision, *, related: bool) -> bool:
    """Whether a parent can take over the existing object. If not, it can only create the object after its deletion."""
    if related and decision.created:
        return True
    adopts = desired.policy.creation is Creation.MERGE or (related and desired.policy.creation is Creation.TAKE_OVER)
    return adopts and not desired.policy.condition
