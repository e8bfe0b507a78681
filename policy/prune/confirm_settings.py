"""Finds out from the policies of a parent whether a deletion needs a confirmation.

`policy.confirmDeletion` asks for one, and so does data, unless it has `policy.disposable`. A record has the policy of the last
apply, and the spec may have changed since. If the two differ, the one that asks for a confirmation wins.
"""

from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

from copyhold.apis.kind import Parent
from copyhold.apis.record import Record
from copyhold.policy.kube.contents import has_data
from copyhold.policy.prune.expiry import has_ended
from copyhold.policy.prune.spec_groups import SpecGroups

_OWN_GROUP = "its group has policy.confirmDeletion"
_DATA = "it may contain data, and was not applied with policy.disposable"
_NO_LONGER_DISPOSABLE = "it may contain data, and its group no longer has policy.disposable"


@dataclass(frozen=True)
class ConfirmSettings:
    """The settings for the targets of one parent."""

    parent: Parent

    @cached_property
    def _groups(self) -> SpecGroups:
        return SpecGroups(self.parent)

    @cached_property
    def _has_confirming_group(self) -> bool:
        return any(group.policy.confirm_deletion for group in self._groups.all)

    def why_needs_confirmation(self, record: Record, now: datetime) -> str:
        """Why the deletion of a target needs a confirmation, or "".

        A group of the library whose `until` has passed is not in the spec.
        The record has its setting, and no other group may prolong the target.
        """
        if not self.parent.traits.has_groups:
            return ""
        if record.policy.confirm_deletion:
            return _OWN_GROUP
        if self.is_disposable(record):
            return ""
        if self.parent.traits.is_resource and has_data(record):
            return _NO_LONGER_DISPOSABLE if record.policy.disposable else _DATA
        if self._has_confirming_group and not has_ended(record.policy, now):
            return self._why_in_spec(record)
        return ""

    def is_disposable(self, record: Record) -> bool:
        """Whether the target was applied with `disposable`, and its group still has that field or is removed.

        The removal of the field counts before it is applied, as in a cordoned parent.
        """
        if not record.policy.disposable:
            return False
        groups = self._groups.of(record)
        return not groups or any(group.policy.disposable for group in groups)

    def _why_in_spec(self, record: Record) -> str:
        """Why the `confirmDeletion` of a group in the spec concerns this target, or "".

        The field counts before it is applied, as in a cordoned parent, or in the edit that also renames the target.
        """
        if groups := self._groups.of(record):
            return _OWN_GROUP if any(group.policy.confirm_deletion for group in groups) else ""
        return "it is data of an unknown group, and a group has policy.confirmDeletion" if has_data(record) else ""
