"""Finds out from the policies of a parent whether a deletion needs a confirmation."""

from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

from apis.intent import Group
from apis.kind import Parent
from apis.problems import Invalid
from apis.record import Record
from policy.kube.contents import has_data
from policy.plan.mentions import Mention, Mentions
from policy.removal.expiry import has_ended

_OWN_GROUP = "its group has policy.confirmDeletion"
_DATA = "it may contain data, and was not applied with policy.disposable"


@dataclass(frozen=True)
class ConfirmSettings:
    """The settings for the targets of one parent."""

    parent: Parent

    @cached_property
    def _groups(self) -> list[tuple[Group, Mentions]]:
        try:
            return [(group, Mentions(group)) for group in self.parent.intent().groups]
        except Invalid:  # the status reports it, and the recorded policies still apply
            return []

    @cached_property
    def _has_confirming_group(self) -> bool:
        return any(group.policy.confirm_deletion for group, _ in self._groups)

    def why_needs_confirmation(self, record: Record, now: datetime) -> str:
        """Why the deletion of a target needs a confirmation, or "".

        A group that has ended is not in the spec. The record has its setting, and no other group may prolong the target.
        """
        if not self.parent.traits.has_groups:
            return ""
        if record.policy.confirm_deletion:
            return _OWN_GROUP
        if self.is_disposable(record):
            return ""
        if self.parent.traits.is_resource and has_data(record):
            return _DATA
        return self._why_in_spec(record) if self._has_confirming_group and not has_ended(record.policy, now) else ""

    def is_disposable(self, record: Record) -> bool:
        """`disposable` counts once it is recorded. Its removal from the group counts at once, as in a cordoned parent."""
        if not record.policy.disposable:
            return False
        groups = self._groups_of(record)
        return not groups or any(group.policy.disposable for group in groups)

    def _why_in_spec(self, record: Record) -> str:
        """The field counts before it is applied, as in a cordoned parent, or in the edit that also renames the target."""
        if groups := self._groups_of(record):
            return _OWN_GROUP if any(group.policy.confirm_deletion for group in groups) else ""
        return "it is data of an unknown group, and a group has policy.confirmDeletion" if has_data(record) else ""

    def _groups_of(self, record: Record) -> list[Group]:
        """The group with the recorded name, or else those that name the target most clearly."""
        if named := [group for group, _ in self._groups if record.group_id and group.name == record.group_id]:
            return named
        clearest = max((mentions(record.key) for _, mentions in self._groups), default=None)
        if clearest is None or clearest < Mention.PATTERN:
            return []
        return [group for group, mentions in self._groups if mentions(record.key) == clearest]
