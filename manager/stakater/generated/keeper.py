"""Returns the stored rendering while its inputs are unchanged, and otherwise renders again and stores the result.

A rendering is stored before any of its objects is applied, so a crash cannot leave objects with different values.
"""

import asyncio
from dataclasses import dataclass, field, replace
from datetime import datetime
from time import monotonic

import orjson

from copyhold.apis.intent import WriteOptions
from copyhold.apis.meta import ROTATE_GENERATED, Key, Manifest, text_at
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED
from copyhold.apis.status_format import OldBehaviour, keeps
from copyhold.manager.common.pacing import gathered
from copyhold.manager.common.plan_memory import check_kept, keep
from copyhold.manager.kube.capabilities import CapabilityReader
from copyhold.manager.reconcile.plan.succession import transferring_holders
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.rendered_instance import GeneratedValues
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.render.documents import Document
from copyhold.manager.render.helm.archives import RETRY, RepositoryUnreachable
from copyhold.manager.stakater.generated.objects import OwnObjects
from copyhold.manager.stakater.generated.probing import ChartProbe, probe_template
from copyhold.manager.stakater.generated.sources import ChartSource, GoSource, Output
from copyhold.manager.stakater.generated.store import RenderingStore, Slot
from copyhold.manager.stakater.generated.threads import Lane
from copyhold.policy.kube.capabilities import Capabilities
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.ssa.ownership import may_exist, observe
from copyhold.policy.stakater.generated.added_keys import AddedKeys
from copyhold.policy.stakater.generated.changes import (
    BasisChange,
    KeptFields,
    after_context_change,
    after_rotation,
    can_notice,
    change_of,
    is_edited,
    without_stored,
)
from copyhold.policy.stakater.generated.existing import LiveValues, restore_of
from copyhold.policy.stakater.generated.fields import RenderedObject, manifests_of
from copyhold.policy.stakater.generated.status import field_warnings, may_have_generated
from copyhold.policy.stakater.generated.stored import Basis, StoredRendering
from copyhold.policy.stakater.generated.waiting import WaitingEdit, edit_or_wait, while_waiting
from copyhold.policy.tenancy import Unit

CONCURRENT_UNITS = 4
"""The namespaces of one instance that are rendered at once. More would queue before the charts of other instances."""


@dataclass(slots=True)
class Keeper:
    """Keeps the generated values of one instance during one plan. `results` has the findings for each unit."""

    plan_ctx: PlanContext
    inputs: Inputs
    records: RecordIndex
    store: RenderingStore
    capabilities: CapabilityReader
    template: Manifest
    now: datetime
    frozen: bool
    kept: KeptFields
    results: dict[str, GeneratedValues] = field(default_factory=dict)
    _started: float = field(default_factory=monotonic)
    _turns: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(CONCURRENT_UNITS))

    @property
    def _lane(self) -> Lane:
        return self.store.threads.lane(self.inputs.parent)

    async def render(self, unit: Unit, source: GoSource | ChartSource) -> Output:
        """The documents of a source, with the values that must stay. Raises the problems of rendering, reading and storing."""
        namespace_uid = text_at(self.inputs.tenancy.namespaces.get(unit.namespace) or {}, "metadata", "uid")
        slot = Slot(self.inputs.parent, unit.namespace, namespace_uid, "gotemplate" if isinstance(source, GoSource) else "helm")
        async with self._turns:
            stored, secret = await self.store.load(slot)
            if stored is not None:
                keep(sum(len(orjson.dumps(each.manifest)) for each in stored.objects))
                check_kept()
            records = [self.records[key] for key in self.records.of((unit.key, SHARED))]
            own = OwnObjects(self.inputs, unit.namespace, records, stored.objects if stored else ())
            if isinstance(source, GoSource):
                updated = await self._update(source, stored, own)
            else:
                updated = await self._update_chart(source, stored, own)
            rendering, live = await self._take_live_values(updated.stored if isinstance(updated, WaitingEdit) else updated, own)
            if rendering != stored:
                await self.store.save(slot, rendering, secret)

        earlier = self.results.get(unit.key, GeneratedValues())
        observed = {key: observe(manifest) if manifest else None for key, manifest in live.items()}
        warnings = [] if self.frozen else field_warnings(rendering.objects)
        retry_after = earlier.retry_after
        if isinstance(source, ChartSource) and source.outage and not self.frozen:
            warnings.append((Reason.REPOSITORY_UNREACHABLE, source.outage))
            retry_after = RETRY
        objects, waiting = rendering.objects, earlier.waiting
        if isinstance(updated, WaitingEdit):
            objects, waiting = while_waiting(objects, updated, own.records, own.namespace), updated.problem
        observed = {**earlier.observed, **observed}
        self.results[unit.key] = GeneratedValues(observed, (*earlier.warnings, *warnings), retry_after, waiting)
        return list(map(_document, objects)), rendering.hooks

    async def _update_chart(
        self, source: ChartSource, stored: StoredRendering | None, own: OwnObjects
    ) -> StoredRendering | WaitingEdit:
        """Without an archive, as after a restart during an outage, the stored rendering is used while its inputs are the same."""
        if source.archive:
            updated = await self._update(source, stored, own)
            return updated if isinstance(updated, WaitingEdit) else replace(updated, chart=source.chart, archive=source.archive)
        if stored is not None and stored.chart == source.chart:
            basis = await self._basis(replace(source, archive=stored.archive), stored.basis)
            if change_of(stored.basis, basis) in (BasisChange.NONE, BasisChange.CAPABILITIES):
                return stored
        raise RepositoryUnreachable(source.outage)

    async def _update(
        self, source: GoSource | ChartSource, stored: StoredRendering | None, own: OwnObjects
    ) -> StoredRendering | WaitingEdit:
        """The rendering for the current inputs."""
        basis = await self._basis(source, stored.basis if stored else None)
        if stored is None:
            new = await self._render(source, basis, own)
            is_kept = self.kept.everything or may_have_generated(self.inputs.parent)
            return await self._lane.run(without_stored, new, await own.among(new.objects), own.namespace) if is_kept else new

        match change_of(stored.basis, basis):
            case BasisChange.NONE:
                return stored
            case BasisChange.CAPABILITIES if isinstance(source, ChartSource) and not can_notice(
                source.api_groups, stored, basis, own.records
            ):
                return stored
            case BasisChange.CAPABILITIES if await _ignores_capabilities(source, stored, basis, own, self._lane):
                return replace(stored, basis=basis)
            case BasisChange.ROTATION:
                new = await self._render(source, basis, own, looks_up=False)
                return await self._lane.run(after_rotation, stored, new, await own.among(new.objects), self.kept, own.namespace)
            case BasisChange.EDIT:
                new = await self._render(source, basis, own)
                live = await own.among(new.objects + stored.objects) + own.released_secrets()
                return await self._lane.run(edit_or_wait, stored, new, live, self.kept, own.namespace)
            case _:
                return await self._lane.run(after_context_change, stored, await self._render(source, basis, own), own.namespace)

    async def _basis(self, source: GoSource | ChartSource, stored: Basis | None) -> Basis:
        parent = self.inputs.parent
        requested = parent.annotations.get(ROTATE_GENERATED)
        rotation = requested or (stored.rotation if stored else "")
        basis = replace(
            source.basis,
            revision=f"{self.template['metadata'].get('generation', 0)}/{parent.generation}",
            rotation=rotation,
            requests_rotation=bool(requested),
            frozen=self.frozen,
        )
        return basis if isinstance(source, GoSource) else replace(basis, capabilities=await self._capabilities(stored, basis))

    async def _capabilities(self, stored: Basis | None, basis: Basis) -> Capabilities | None:
        """None for a chart that was rendered without the cluster, until its next edit."""
        is_offline = keeps(self.inputs.parent.object, OldBehaviour.RENDERS_OFFLINE, self.template)
        edited = is_edited(stored, basis) if stored else not is_offline
        earlier = stored.capabilities if stored else None
        if earlier is None and not edited:
            return None
        discovered = await self.capabilities.read(self._started if edited else None)
        return discovered.after(earlier, edited=edited)

    async def _render(
        self, source: GoSource | ChartSource, basis: Basis, own: OwnObjects, *, looks_up: bool = True
    ) -> StoredRendering:
        if isinstance(source, GoSource):
            return StoredRendering(basis, await probe_template(source, own.namespace, self._lane))
        capabilities = basis.capabilities or await self.capabilities.read()
        objects, hooks = await ChartProbe(source, own, basis.capabilities, self._lane).probe(capabilities, looks_up=looks_up)
        return StoredRendering(basis, objects, hooks)

    async def _take_live_values(
        self, rendering: StoredRendering, own: OwnObjects
    ) -> tuple[StoredRendering, dict[Key, Manifest | None]]:
        """Take the values of restored and adopted objects. Also returns the live state of all generated objects."""
        states = await gathered(own.read(item) for item in rendering.objects)
        live = dict(state for state in states if state is not None)
        if not any(live.values()):
            return replace(rendering, restores={}), live

        transferred = frozenset([key for key, manifest in live.items() if manifest and await self._is_transferred(key, manifest)])
        rule = LiveValues(self.inputs.parent, self.records, self.plan_ctx.exists, rendering, own.namespace, self.now, transferred)
        if rendering.objects != own.stored:
            added_keys = AddedKeys(rule, own.stored, live, self.kept)
            rendering = replace(rendering, objects=await self._lane.run(added_keys.keep))
            rule = replace(rule, rendering=rendering)
        objects = await self._lane.run(rule.take, states)

        restores = {str(key): restore for key, manifest in live.items() if manifest and (restore := restore_of(manifest))}
        if manifests_of(objects) != manifests_of(rendering.objects):  # reverting an earlier edit must not undo the restore
            rendering = replace(rendering, previous_inputs="", previous_objects=())
        return replace(rendering, objects=objects, restores=restores), live

    async def _is_transferred(self, key: Key, live: Manifest) -> bool:
        """Whether the object has other parents, and all of them hand it over to this instance."""
        parent = self.inputs.parent
        others = [hold for hold in observe(live).others(parent.manager) if may_exist(hold.manager, self.plan_ctx.exists)]
        return bool(others) and len(await transferring_holders(self.plan_ctx, parent, key, others)) == len(others)


def _document(item: RenderedObject) -> Document:
    options = WriteOptions(generated=bool(item.fields), secret=item.quotes_value, crd_file=item.crd_file)
    return Document(item.manifest, item.source, write_options=options)


async def _ignores_capabilities(
    source: GoSource | ChartSource, stored: StoredRendering, basis: Basis, own: OwnObjects, lane: Lane
) -> bool:
    if isinstance(source, GoSource):
        return True
    return await ChartProbe(source, own, basis.capabilities, lane).renders_as_with(stored.basis.capabilities, stored.objects)
