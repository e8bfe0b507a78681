"""Finds the groups of a parent's present spec to which a recorded target may belong, without rendering them.

A *mention* is how clearly the text of a group names a target: EXACT, by a PATTERN that may match, or less.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import cache, cached_property

from copyhold.apis.intent import Group
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Invalid
from copyhold.apis.record import Record
from copyhold.policy.render.mentions import Mention, Mentions, may_name_subject


@dataclass(frozen=True)
class SpecGroups:
    """The groups of one parent."""

    parent: Parent

    @cached_property
    def all(self) -> tuple[Group, ...]:
        """The groups of the spec. There are none if it is invalid."""
        try:
            return tuple(self.parent.intent().groups)
        except Invalid:  # the status reports it, and the recorded policies still apply
            return ()

    @cached_property
    def _mentions(self) -> list[Mentions]:
        return list(map(Mentions, self.all))

    def of(self, record: Record) -> list[Group]:
        """The group with the recorded name, or else those that name the target most clearly."""
        if named := [group for group in self.all if record.group_id and group.name == record.group_id]:
            return named
        found = [mentions(record.key) for mentions in self._mentions]
        clearest = max([Mention.PATTERN, *found])  # a weaker mention does not count
        return [group for group, mention in zip(self.all, found, strict=True) if mention == clearest]

    @cached_property
    def may_name(self) -> Callable[[str], bool]:
        """A function that tests whether the name of a user or a group may still be in the spec."""
        return cache(lambda name: not self.all or any(may_name_subject(group, name) for group in self.all))

    def is_deselected(self, record: Record, has_left: Callable[[Record], bool]) -> bool:
        """Whether a target has only lost its namespace or Tenant, as after a mistake in a selector.

        A target whose group is removed has left the manifest, even if no other group selects its namespace.
        """
        return has_left(record) and (not self.all or bool(self.of(record)))
