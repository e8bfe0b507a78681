"""Explains where an object or one of its fields comes from. For a parent, it lists the targets in its inventory.

For a target, it reports its parents and their inventory records, the place in the Template or spec that renders it, the
parameters that affect it (`manager.cli.explain.influence`), its field managers, and what would remove it.
Secret values are shown as digests.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any

from copyhold.apis.copyhold.globaltenantresource import KIND as GLOBAL
from copyhold.apis.kind import Parent
from copyhold.apis.meta import FAIL_SAFE_PREFIX, Key, Manifest
from copyhold.apis.problems import Forbidden, Gone, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.cli.explain.influence import Effect, Influence, Probe, influences, render_target
from copyhold.manager.cli.explain.removals import Removal, removal, removal_notes
from copyhold.manager.cli.explain.rules.absence import absence
from copyhold.manager.cli.explain.rules.unlock_options import unlocking_options
from copyhold.manager.cli.explain.source_map import SourceLocation, locate
from copyhold.manager.client.planner.cached_objects import gather
from copyhold.manager.client.planner.plan import Planner, acting, plan_context, select_parents
from copyhold.manager.client.planner.plan_report import Omission
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.inventories import Inventories
from copyhold.manager.dryrun.folder import Folder
from copyhold.manager.dryrun.user_reads import Unreadable
from copyhold.manager.kube.interfaces import ClusterReader, Resource
from copyhold.manager.kube.restmapper import the_one
from copyhold.manager.reconcile.read.plan_context import PlanRequest, frozen_units
from copyhold.policy.findings.coverage import Coverage, Service, coverage
from copyhold.policy.findings.exclusions import selected_sources, source_exclusion
from copyhold.policy.render.producers.withdrawal_causes import PARENT_DELETION, Cause, causes, withdrawn
from copyhold.policy.ssa.fields import Holder, Path, at, holders, steps
from copyhold.policy.ssa.masking import mask_targets
from copyhold.policy.ssa.origin import display_title, origins
from copyhold.policy.ssa.ownership import Holding, field_manager, is_library, library_title, observe
from copyhold.policy.tenancy import reserved_namespaces

PERMIT_END = "the permit removes the target when it ends or is deleted, without a wait or a confirmation"
PERMIT_RELEASE = "the permit releases its fields when it ends or is deleted, and the object stays"
UNREADABLE_PARENT = "you may not read this parent, or it is deleted: to change the object, ask an administrator"


@value_class
class ParentClaim:
    """The relation of one parent to an object. `problem` is the reason why the parent cannot be rendered now."""

    parent: str
    mark: str = ""  # "created" or "adopted" if managedFields confirm it, otherwise ""
    record: Record | None = None
    sources: tuple[str, ...] = ()
    written: SourceLocation | None = None  # the field in the Template
    renders: bool = True  # whether the parent renders the field
    influences: tuple[Influence, ...] = ()
    problem: Problem | None = None
    frozen: bool = False  # the target is no longer updated; the other fields show the current rendering
    deleting: bool = False
    is_unchecked: bool = False  # the user lacks the permissions to render it
    removals: tuple[Removal, ...] = ()  # only for a whole object that the parent manages
    notes: tuple[str, ...] = ()


@value_class
class Owned:
    """A field manager that owns the field. `parent` names its parent, if it is one of Copyhold's field managers."""

    holder: Holder
    parent: str = ""


@value_class
class Explanation:
    """The explanation of one object. `value` is the value of the field, or None if the field is absent."""

    key: Key
    there: bool
    field: str = ""
    value: Any = None
    owned: tuple[Owned, ...] = ()
    tracked: bool = False  # whether the object has managedFields; one from a file usually has none
    claims: tuple[ParentClaim, ...] = ()
    targets: tuple[Record, ...] = ()  # if the object is a parent
    parent: Parent | None = None
    omissions: tuple[Omission, ...] = ()
    options: tuple[str, ...] = ()  # the ways to change a protected object

    @property
    def only_namespace(self) -> bool:
        """Whether the user may list neither the namespaces nor the platform's parents."""
        return {"Namespace", str(GLOBAL)} <= {omission.kind for omission in self.omissions}


async def explain(planner: Planner, word: str, namespace: str = "", field: str = "") -> Explanation:
    """Explain `KIND/NAME` or `KIND/NAMESPACE/NAME`, or one field of it.

    Raises Invalid if the kind, the object or the field does not exist, and a Problem if a read fails.
    """
    resource, key = await _parse_argument(planner.reader, word, namespace)
    planner.progress("reading parents, Templates and namespaces")
    omissions: list[Omission] = []
    planner = replace(planner, omit=omissions.append)
    cache = await gather(planner.reader, planner.settings, planner.omit, key.namespace)
    asker = _Explainer(planner, cache, Inventories(planner.reader, cache), key, steps(field), is_partial=bool(omissions))
    live = await planner.reader.get(resource, key.namespace, key.name)
    claims = await asker.claims(live)
    if not claims and (live is None or isinstance(planner.reader, Folder)):
        attempts = await asker.attempts()
        claims = [claim for _, claim in attempts if claim.sources]
        if live is None and not claims:
            raise await asker.absent(attempts)
    parent = next((one for one in cache.parents.values() if one.ref.key == key), None)
    value = at(mask_targets([live])[0], asker.path) if live is not None and field else None
    if field and value is None and not any(map(_may_render, claims)):
        remedy = "correct the name; a key with dots needs brackets, as in .metadata.annotations[example.com/team]"
        raise Invalid(Reason.ABSENT, f"{key}: there is no field {field}, and no parent of the object renders it: {remedy}")
    records = await asker.inventory.of(parent) if parent is not None else {}
    return Explanation(
        key,
        live is not None,
        field,
        value,
        tuple(asker.owned(live)) if live is not None else (),
        live is not None and bool(live["metadata"].get("managedFields")),
        tuple(claims),
        tuple(records[one] for one in sorted(records)),
        parent,
        tuple(omissions),
        tuple(unlocking_options(key, live, cache.parents, has_all=not omissions)) if live is not None and not field else (),
    )


def cordon_note(parent: Parent) -> str:
    """The warning that the recorded states of a cordoned parent are outdated."""
    command = f"copyhold status {parent.argument}"
    return f"the parent is cordoned, so it repairs nothing, and the state is from before the cordon: `{command}` shows the drift"


def _unlisted_claim(live: Manifest, hold: Holding, *, is_partial: bool) -> ParentClaim:
    """The claim of a parent that is not among the listed ones."""
    if is_library(hold.manager):
        return ParentClaim(f"{library_title(live, hold.manager)}, through the Python library", hold.mark)
    if is_partial and (stated := next((each.title for each in origins(live["metadata"]) if each.parent == hold.parent), "")):
        return ParentClaim(display_title(stated), hold.mark, notes=(UNREADABLE_PARENT,))
    title = "a parent that is deleted, or that you may not read" if is_partial else "a deleted parent"
    return ParentClaim(f"{title} ({hold.manager})", hold.mark)


def _may_render(claim: ParentClaim) -> bool:
    """Whether the parent renders the field, or may render it with another value of a parameter."""
    return claim.renders or any(one.reach in (Effect.REACHES, Effect.UNCLEAR) for one in claim.influences)


async def _parse_argument(reader: ClusterReader, word: str, namespace: str) -> tuple[Resource, Key]:
    """Parse `KIND/NAME` or `KIND/NAMESPACE/NAME`. Raises Invalid."""
    kind, _, rest = word.partition("/")
    before, _, name = rest.rpartition("/")
    if not kind or not name:
        raise Invalid(Reason.INVALID, f"{word}: write KIND/NAME or KIND/NAMESPACE/NAME, as in ConfigMap/settings")
    resource = the_one(kind, await reader.served())
    place = (before or namespace) if resource.namespaced else ""
    if resource.namespaced and not place:
        raise Invalid(Reason.INVALID, f"{word}: {resource.kind} is namespaced: add -n, or write KIND/NAMESPACE/NAME")
    return resource, Key(resource.group, resource.kind, place, name)


@value_class
class _Explainer:
    """Explains one field of a target, or the whole target if `path` is empty."""

    planner: Planner
    cache: Cache
    inventory: Inventories
    key: Key
    path: Path
    is_partial: bool  # the user may not read some kinds

    async def claims(self, live: Manifest | None) -> list[ParentClaim]:
        """The claims of the parents that own or have recorded the target."""
        held = {hold.parent: hold for hold in observe(live).holdings} if live is not None else {}
        parents = sorted(self.cache.parents.values(), key=lambda one: (str(one.kind), one.namespace, one.name))
        found = []
        for parent in parents:
            try:
                record = (await self.inventory.of(parent)).get(self.key)
            except Gone:  # it was deleted after the list
                continue
            except Problem as problem:  # without its inventory, it is unknown whether this parent is involved
                found.append(ParentClaim(str(parent), problem=problem))
                continue
            if parent.uid in held or record is not None:
                claim = await self._claim(parent, held.get(parent.uid), record)
                is_outdated = record is not None and parent.is_paused
                found.append(replace(claim, notes=(cordon_note(parent), *claim.notes)) if is_outdated else claim)
        if live is not None:
            found += [
                _unlisted_claim(live, held[uid], is_partial=self.is_partial)
                for uid in sorted(held.keys() - self.cache.parents.keys())
            ]
        return found

    async def attempts(self) -> list[tuple[Parent, ParentClaim]]:
        """Render the target with each parent."""
        return [(parent, await self._claim(parent, None, None)) for parent in select_parents(self.cache.parents.values(), ())]

    async def absent(self, attempts: Sequence[tuple[Parent, ParentClaim]]) -> Invalid:
        """The error for an object that does not exist and is not rendered, with a note for each parent that may concern it."""
        key = self.key
        if key.namespace and key.namespace not in self.cache.namespaces and not self.is_partial:
            return Invalid(Reason.ABSENT, f"{key}: the namespace does not exist: create it, or correct -n")

        notes = [note for parent, claim in attempts if (note := await self._absence(parent, claim))]
        no_parent = "no parent that you may read" if self.is_partial else "no parent"
        remedy = "" if self.is_partial else ": correct the name, or the namespace (-n)"
        unrelated = "" if notes else f", and {no_parent} renders it{remedy}"
        problem = Invalid(Reason.ABSENT, f"{key}: does not exist{unrelated}")
        for note in notes:
            problem.add_note(note)
        if self.is_partial:
            problem.add_note("not checked: the parents that you may not list; an administrator can run this command for you")
        return problem

    async def _absence(self, parent: Parent, claim: ParentClaim) -> str:
        found = await self._coverage(parent)
        is_selected = found is None or found.service is not Service.NOT_SELECTED
        if is_selected and claim.problem is not None:
            return f"{parent} cannot be rendered, so it may have the object: {claim.problem}"
        if is_selected and claim.is_unchecked:
            return f"{parent}: {claim.notes[0]}"
        if is_selected and (cause := await self._unselected_source(parent)):
            return f"{parent} does not select the source: {cause}"
        return absence(self.key, found, (await self.inventory.of(parent)).values()) if found else ""

    async def _unselected_source(self, parent: Parent) -> str:
        """Why a selector leaves out the object that would be the source. Empty if the user cannot read such an object."""
        for field, query in selected_sources(parent.intent(), self.key):
            namespace = query.namespace or parent.namespace
            if namespace not in self.cache.namespaces:  # a template chooses it
                continue
            with suppress(Forbidden):  # the labels of a source are not for this user
                resource = await self.planner.reader.resource(query.api_version, query.kind)
                source = await self.planner.reader.get(resource, namespace, self.key.name, metadata=True)
                if source is not None and (cause := source_exclusion(field, query, source)):
                    return cause
        return ""

    async def _coverage(self, parent: Parent) -> Coverage | None:
        """None if the object has no namespace, or that is unknown."""
        world = self.cache.tenancy
        if self.key.namespace not in world.namespaces:
            return None
        reserved = reserved_namespaces(self.planner.accounts.manager_namespace, world)
        return coverage(parent, self.key.namespace, world, reserved, (await self.inventory.of(parent)).values())

    async def _claim(self, parent: Parent, hold: Holding | None, record: Record | None) -> ParentClaim:
        self.planner.progress(f"planning {parent}")
        claim = ParentClaim(str(parent), hold.mark if hold is not None else "", record, deleting=parent.deleting)
        if parent.traits.temporary:
            end = PERMIT_RELEASE if claim.mark == "adopted" else PERMIT_END
            is_timer = record is None and self.key.name.startswith(FAIL_SAFE_PREFIX)
            source = "the timer of its RoleBindings" if is_timer else "status.request.resources"
            return replace(claim, sources=(source,), notes=() if self.path else (end,))
        unit = record.unit if record is not None else self.key.namespace
        records = await self.inventory.of(parent)
        plan_ctx = plan_context(acting(self.planner, parent, records), self.cache, self.inventory, lambda _text: None)
        probe = Probe(plan_ctx, parent, self.key, unit, records, PlanRequest(self.planner.now))
        if parent.deleting:
            return await self._with_removals(claim, probe, ())
        try:
            desired, rendering = await render_target(probe)
        except Problem as problem:
            if isinstance(problem, Unreadable) or (problem.reason == Reason.TENANTS_UNKNOWN and self.is_partial):
                return replace(claim, is_unchecked=True, notes=(f"what it renders was not checked: {problem}",))
            return await self._with_removals(replace(claim, problem=problem), probe, ())
        frozen = unit in frozen_units(plan_ctx, parent, parent.intent())
        if desired is None:
            return await self._with_removals(
                claim, probe, [withdrawn(record, rendering.desired)] if record and not frozen else ()
            )
        claim = replace(
            claim,
            sources=desired.places,
            written=locate(rendering, desired, self.path),
            renders=not self.path or at(desired.manifest, self.path) is not None,
            influences=tuple(await influences(probe, desired, rendering, self.path)),
            frozen=frozen,
        )
        if record is None and parent.status and (found := await self._coverage(parent)) and found.service is Service.HELD_BACK:
            claim = replace(claim, notes=(f"held back: {found.cause}",))
        return await self._with_removals(claim, probe, causes(parent.intent(), desired, plan_ctx.tenancy, frozen=frozen))

    async def _with_removals(self, claim: ParentClaim, probe: Probe, found: Sequence[Cause]) -> ParentClaim:
        if self.path or claim.record is None or not (claim.mark or claim.record.uid):
            return claim
        removals = [await removal(probe, cause) for cause in (*found, PARENT_DELETION)]
        return replace(claim, removals=tuple(removals), notes=tuple(removal_notes(probe)))

    def owned(self, live: Manifest) -> Iterator[Owned]:
        """The field managers that own the field, or all field managers if `path` is empty."""
        names = {parent.manager: str(parent) for parent in self.cache.parents.values()}
        for holder in holders(live, self.path):
            # Instances that share a field manager are distinguished by their labels.
            holds = [hold.manager for hold in observe(live).holdings if field_manager(hold.manager) == holder.manager]
            yield Owned(holder, names.get(holder.manager) or (names.get(holds[0], "") if len(holds) == 1 else ""))
