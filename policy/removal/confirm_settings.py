"""Finds the setting because of which a deletion needs a confirmation."""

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
from policy.settings import ControllerSettings

_OWN_GROUP = "its group has policy.confirmDeletion"


@dataclass(frozen=True)
class ConfirmSettings:
    """The settings for the targets of one parent."""

    parent: Parent
    controller: ControllerSettings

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
        """The setting because of which the deletion of a target needs a confirmation, or "".

        A group that has ended is not in the spec. The record has its setting, and no other group may prolong the target.
        """
        if not self.parent.traits.has_groups:
            return ""
        if record.policy.confirm_deletion:
            return _OWN_GROUP
        if self._has_confirming_group and not has_ended(record.policy, now) and (why := self._why_in_spec(record)):
            return why
        if self.controller.confirm_data_deletion and has_data(record):
            return "the controller runs with --confirm-data-deletion"
        return ""

    def _why_in_spec(self, record: Record) -> str:
        """The field counts before it is applied, as in a cordoned parent, or in the edit that also renames the target."""
        if groups := self._groups_of(record):
            return _OWN_GROUP if any(group.policy.confirm_deletion for group in groups) else ""
        return "it is data of an unknown group, and a group has policy.confirmDeletion" if has_data(record) else ""

    def _groups_of(self, record: Record) -> list[Group]:
        """The group with the recorded name, or else those that name the target most clearly."""
        if named := [group for group, _ in self._groups if record.group_id and group.name == record.group_id]:
            return named
        clearest = max(mentions(record.key) for _, mentions in self._groups)
        if clearest < Mention.PATTERN:
            return []
        return [group for group, mentions in self._groups if mentions(record.key) == clearest]
