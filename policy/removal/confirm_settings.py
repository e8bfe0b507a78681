"""Finds the setting because of which a deletion needs a confirmation."""

from dataclasses import dataclass
from functools import cached_property

from apis.intent import Group
from apis.kind import Parent
from apis.problems import Invalid
from apis.record import Record
from policy.kube.contents import has_data
from policy.plan.mentions import Mention, Mentions
from policy.settings import ControllerSettings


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

    def why_confirmed(self, record: Record) -> str:
        """The setting because of which the deletion of a target needs a confirmation, or ""."""
        if not self.parent.traits.has_groups:
            return ""
        if record.policy.confirm_deletion or (self._has_confirming_group and self._may_be_in_confirming_group(record)):
            return "its group has policy.confirmDeletion"
        if self.controller.confirm_data_deletion and has_data(record):
            return "the controller runs with --confirm-data-deletion"
        return ""

    def _may_be_in_confirming_group(self, record: Record) -> bool:
        """The field counts before it is applied, as in a cordoned parent, or in the edit that also renames the target."""
        named = [group for group, _ in self._groups if record.group_id and group.name == record.group_id]
        clearest = max(mentions(record.key) for _, mentions in self._groups)
        likely = named or [group for group, mentions in self._groups if mentions(record.key) == clearest]
        confirming = [group for group in likely if group.policy.confirm_deletion]
        if named or clearest >= Mention.PATTERN:
            return bool(confirming)
        return has_data(record) and any(record.key.kind in repr(group) for group in confirming)
