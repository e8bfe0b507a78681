"""Renders a Go template or a chart several times, to learn which fields are generated and which of them `lookup` keeps."""

from contextlib import suppress

from copyhold.apis.meta import Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.values import value_class
from copyhold.manager.kube.resources import CRDS
from copyhold.manager.render.helm.lookup import Lookup
from copyhold.manager.stakater.generated.objects import OwnLookup, OwnObjects
from copyhold.manager.stakater.generated.sources import ChartSource, GoSource, Output
from copyhold.manager.stakater.generated.threads import Lane
from copyhold.policy.kube.capabilities import Capabilities
from copyhold.policy.rbac.permissions import BINDINGS
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.stakater.generated.fields import (
    Objects,
    RenderedObject,
    are_equivalent,
    as_stored,
    find_generated,
    key_of,
    settled,
    with_fields_of,
)
from copyhold.policy.stakater.generated.preserved import altered_secrets, rendered_once, with_fixed_keys, with_preserved_keys
from copyhold.policy.stakater.generated.status import has_volatile_secret

SETTLING_RUNS = 2
"""A chart may generate one password twice, until `lookup` finds the first. Only a second run shows that both then stay."""


def _objects(output: Output) -> Objects:
    return tuple(RenderedObject(each.manifest, each.source, crd_file=each.write_options.crd_file) for each in output[0])


async def probe_template(source: GoSource, namespace: str, lane: Lane) -> Objects:
    """The objects of a Go template, with their generated fields."""
    return await lane.run(find_generated, _objects(source.first), _objects(await source.render()), namespace)


@value_class
class ChartProbe:
    """Renders one chart for one namespace. The methods raise the problems of rendering and reading."""

    source: ChartSource
    own: OwnObjects
    capabilities: Capabilities | None
    lane: Lane

    async def probe(self, capabilities: Capabilities, *, looks_up: bool) -> tuple[Objects, tuple[Ref, ...]]:
        """The objects with their generated fields, and the hooks. `capabilities` are for the runs that try out `lookup`."""
        namespace = self.own.namespace
        lookup = OwnLookup(self.own)
        output = await self.source.render(self.capabilities, lookup if looks_up else None)
        first = _objects(output)
        installed = await self._render_installation(lookup)
        kept = None
        if lookup.found and installed is not None:
            kept = await self.lane.run(as_stored, first, installed, self.own.stored, dict(self.own.found), namespace)

        if kept is not None:
            objects = kept
        elif lookup.found:
            objects = await self._compare_with_installation(first, installed)
        else:
            objects = await self.lane.run(find_generated, first, installed or (), namespace)

        omitted = await self._omitted_with_crds(objects)
        if looks_up:
            omitted = await self._with_live_values(omitted)
        objects = omitted + objects

        may_ask_more = not looks_up or self.capabilities is None or bool(omitted)
        if may_ask_more or (kept is None and (lookup.found or lookup.has_asked_for(objects))):
            objects = await self._settle(objects, capabilities)
        elif not lookup.has_asked_for(await self.lane.run(with_fixed_keys, objects)):
            return objects, output[1]  # `lookup` would give the same answers in a further run
        return await self._find_preserved(objects, capabilities), output[1]

    async def _render_installation(self, lookup: OwnLookup) -> Objects | None:
        """A rendering without `lookup`. None if the chart requires a value that `lookup` has found."""
        try:
            return await self._render(self.capabilities)
        except Invalid:
            if not lookup.found:
                raise
            return None

    async def _settle(self, objects: Objects, capabilities: Capabilities) -> Objects:
        """Render as if the objects were applied. That shows the volatile fields, and gives a checksum its final value."""
        namespace = self.own.namespace
        for _ in range(SETTLING_RUNS if any(item.fields for item in objects) else 0):
            lookup = OwnLookup(self.own, tuple(item for item in objects if item.fields))
            try:
                again = await self._render(capabilities, lookup)
            except Invalid:  # the chart needs fields that only the API server sets, so its values count as volatile
                break
            objects = await self.lane.run(settled, objects, again, namespace)
            if not lookup.found or not has_volatile_secret(objects):
                break
        return objects

    async def _find_preserved(self, objects: Objects, capabilities: Capabilities) -> Objects:
        """Add the keys of Secrets as generated fields that follow `lookup` instead of the values."""
        altered = await self.lane.run(altered_secrets, objects)
        if not altered:
            return objects
        try:
            again = await self._render(capabilities, OwnLookup(self.own, altered))
        except Invalid:  # the chart rejects the altered values, which must not fail the instance
            return objects
        return await self.lane.run(with_preserved_keys, objects, again, self.own.namespace)

    async def renders_as_with(self, earlier: Capabilities | None, stored: Objects) -> bool:
        """Whether the chart is unaffected by the change of the capabilities, as most charts are by a new CRD."""
        namespace = self.own.namespace
        before = await self._render(earlier, OwnLookup(self.own))
        after = await self._render(self.capabilities, OwnLookup(self.own))
        return await self.lane.run(are_equivalent, before, after, stored, namespace)

    async def _render(self, capabilities: Capabilities | None, lookup: Lookup | None = None) -> Objects:
        return _objects(await self.source.render(capabilities, lookup))

    async def _render_twice(self, capabilities: Capabilities | None, lookup: Lookup | None = None) -> Objects:
        first = await self._render(capabilities, lookup)
        second = await self._render(capabilities, lookup)
        return await self.lane.run(find_generated, first, second, self.own.namespace)

    async def _compare_with_installation(self, objects: Objects, first: Objects | None) -> Objects:
        """Add what `lookup` has hidden: which fields were generated, and the targets that are rendered only while missing."""
        namespace = self.own.namespace
        installed = None
        if first is not None:
            with suppress(Invalid):  # the stored fields stand in, as if the first rendering had failed
                installed = await self.lane.run(find_generated, first, await self._render(self.capabilities), namespace)
        if installed is None:
            installed = with_fields_of(objects, self.own.stored, namespace) + self._looked_up_only(objects)
        omitted = tuple(item for item in self._omitted(objects, installed) if not self._serves_installation(item))
        return with_fields_of(objects + await self._with_live_values(omitted), installed, namespace)

    def _serves_installation(self, omitted: RenderedObject) -> bool:
        """Whether it is a binding that the chart drops because `lookup` finds another object."""
        key = key_of(omitted.manifest, self.own.namespace)
        return (key.group, key.kind) in BINDINGS and key not in self.own.found

    async def _with_live_values(self, omitted: Objects) -> Objects:
        found = await self.own.among(tuple(item for item in omitted if not is_secret(item.manifest)))
        secrets = await self.own.secrets_among(omitted)
        return await self.lane.run(rendered_once, omitted, found + secrets, self.own.namespace)

    def _looked_up_only(self, objects: Objects) -> Objects:
        """The stored targets that the chart has looked up, and has not rendered."""
        omitted = self._omitted(objects, self.own.stored)
        return tuple(item for item in omitted if key_of(item.manifest, self.own.namespace) in self.own.found)

    async def _omitted_with_crds(self, objects: Objects) -> Objects:
        """The targets that the chart renders only while the cluster lacks its CRDs. Pruning a CRD would delete its objects."""
        rendered = {key_of(item.manifest, self.own.namespace) for item in objects}
        crds = {key.name for key in self.own.records.keys() - rendered if key[:2] == (CRDS.group, CRDS.kind)}
        if not crds or self.capabilities is None:
            return ()
        return self._omitted(objects, await self._render_twice(self.capabilities.without(crds), OwnLookup(self.own)))

    def _omitted(self, objects: Objects, others: Objects) -> Objects:
        rendered = {key_of(item.manifest, self.own.namespace) for item in objects}
        return tuple(item for item in others if self.own.has(item) and key_of(item.manifest, self.own.namespace) not in rendered)
