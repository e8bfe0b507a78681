"""The subjects that a binding gains or loses, as they may be printed."""

from typing import NamedTuple

from copyhold.manager.client.planner.plan_report import Hidden, PlannedTarget


class Access(NamedTuple):
    """Subjects with their role."""

    subjects: tuple[str, ...]
    role: str
    is_hidden: bool

    @property
    def names(self) -> list[str]:
        """One text for each subject."""
        return ["(hidden)" if self.is_hidden else subject for subject in self.subjects]

    def __str__(self) -> str:
        return ", ".join(self.names) + (f" (role {self.role})" if self.role and not self.is_hidden else "")


def granted(target: PlannedTarget) -> Access:
    """The access that begins."""
    return Access(target.granted, target.new_role, target.hidden is Hidden.ALL)


def revoked(target: PlannedTarget) -> Access:
    """The access that ends."""
    return Access(target.revoked, target.old_role, target.hidden is not Hidden.NOTHING)
