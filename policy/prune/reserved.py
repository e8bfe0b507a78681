"""Finds the removals that happen only because Copyhold has detected the cluster's platform. No user has asked for them.

A parent has the scope AllNamespaces, and Copyhold then detects a platform that *reserves* some namespaces for itself. They leave
the scope, so their targets would be pruned. Such a removal needs a confirmation. A `Preset` has the settings of a platform.
"""

from dataclasses import dataclass
from functools import cached_property

from copyhold.apis.intent import Intent, ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.platforms import NO_PRESET, Preset
from copyhold.policy.prune.confirmations import is_confirmed
from copyhold.policy.render.mentions import Mention, Mentions
from copyhold.policy.render.producers.recorded import producers_of
from copyhold.policy.tenancy import Tenancy, exact_names, matches


@dataclass(frozen=True)
class Reservations:
    """The rule for the targets of one parent."""

    parent: Parent
    world: Tenancy
    preset: Preset = NO_PRESET

    @cached_property
    def _intent(self) -> Intent | None:
        """The parent's intent, or None if the detection cannot cause one of its removals."""
        detection_reserves = self.preset.detected and self.world.reserved_patterns
        if not detection_reserves or not self.parent.traits.has_groups or self.parent.deleting:
            return None
        try:
            intent = self.parent.intent()
        except Invalid:  # the status reports it, and such a parent prunes nothing
            return None
        return intent if intent.scope.kind is ScopeKind.ALL_NAMESPACES else None

    @cached_property
    def _mentions(self) -> list[Mentions]:
        return [Mentions(group) for group in self._intent.groups] if self._intent else []

    def why_waiting(self, record: Record) -> str:
        """Why the removal of a target needs a confirmation, or "". It does if a group would otherwise still render the target."""
        intent = self._intent
        if intent is None or is_confirmed(record, Reason.PRUNE_BLOCKED):
            return ""

        names = sorted({producer.unit.namespace for producer in producers_of(record, intent) if producer.unit})
        reserved_names = (name for name in names if name in self.world.namespaces and self.world.preset_reserves(name))
        for name in reserved_names:
            for group, mentions in zip(intent.groups, self._mentions, strict=True):
                # A group gets a reserved namespace only by listing its exact name.
                is_left_out = matches(group, self.world.namespaces[name]) and name not in exact_names(group)
                if is_left_out and mentions(record.key) > Mention.NONE:  # the group's text may render this target
                    return f"the cluster's platform reserves namespace {name}, and namespaceNames.include does not list that name"
        return ""
