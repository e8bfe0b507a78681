"""Implements `resources.resourceMappings`: copies Secrets and ConfigMaps from other namespaces under the same names."""

import asyncio
from collections.abc import Iterator, Sequence

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Blocked, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.template import Mapping
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.read.rendered_instance import MappedObject
from copyhold.manager.render.documents import Document
from copyhold.manager.stakater.errors import with_reason
from copyhold.manager.stakater.v1.request import RenderRequest
from copyhold.manager.stakater.v1.sources import SourceObjects
from copyhold.policy.copies import copy_of
from copyhold.policy.plan.feedback import is_ancestor, screen
from copyhold.policy.ssa.lineage import Lineage, query_id
from copyhold.policy.stakater.tenants import check_mapping

PLACE = "resourceMappings"
"""The prefix of a copy's source, as in `resourceMappings.secrets[0]`."""


@value_class
class Copies:
    """The copies for one namespace. A failed mapping has its own problem, and does not affect the others."""

    documents: tuple[Document, ...]
    mapped: tuple[MappedObject, ...]

    @property
    def problems(self) -> tuple[Problem, ...]:
        """The problems of the failed mappings."""
        return tuple(one.problem for one in self.mapped if one.problem is not None)


async def copies(originals: SourceObjects, asks: Sequence[RenderRequest]) -> list[Copies]:
    """The copies for each render request."""
    return await asyncio.gather(*(_copies(originals, one) for one in asks))


async def _copies(originals: SourceObjects, one: RenderRequest) -> Copies:
    wanted = [found for found in _mappings(one) if found[2].namespace != one.unit.namespace]  # never a copy of itself
    answers = await asyncio.gather(*(_copy(originals, one, *mapping) for mapping in wanted))
    mapped = (
        MappedObject(kind, mapping.name, answer if isinstance(answer, Problem) else None)
        for (kind, _, mapping), answer in zip(wanted, answers, strict=True)
    )
    return Copies(tuple(answer for answer in answers if isinstance(answer, Document)), tuple(mapped))


def _mappings(one: RenderRequest) -> Iterator[tuple[str, str, Mapping]]:
    """Yield (kind, field path, mapping) for each mapping."""
    mappings = one.chosen.resources.resource_mappings
    if mappings is not None:
        for kind, field, found in (("Secret", "secrets", mappings.secrets), ("ConfigMap", "configMaps", mappings.config_maps)):
            yield from ((kind, f"{PLACE}.{field}[{index}]", mapping) for index, mapping in enumerate(found))


async def _copy(originals: SourceObjects, one: RenderRequest, kind: str, place: str, mapping: Mapping) -> Document | Problem:
    inputs = originals.inputs
    try:
        if inputs.parent.kind.namespaced:
            check_mapping(mapping.namespace, one.unit.namespace, inputs.tenancy)
        found = await originals.find(kind, mapping.namespace, mapping.name)
        lineage = _lineage(found, inputs.parent.uid, one.unit.namespace)
    except Problem as problem:
        return with_reason(problem, Reason.MAPPING_FAILED, f"{one.chosen.at(place)}: {problem}")
    # An immutable source is updated by recreating it. Its copies must follow that update, so they are not immutable.
    return Document({field: value for field, value in copy_of(found).items() if field != "immutable"}, place, lineage=lineage)


def _lineage(source: Manifest, parent: str, namespace: str) -> Lineage:
    """That of a copy in this namespace. Raises Blocked if the source descends from that copy."""
    key = Ref.of(source).key
    for _, lineage in screen([source], query_id(parent, *key), reads_own=False).copies:
        if not is_ancestor(source, lineage, namespace, ""):
            return lineage
    message = f"{key} descends from the object that it would replace: remove this mapping, or the copy in the other direction"
    raise Blocked(Reason.MAPPING_FAILED, message)
