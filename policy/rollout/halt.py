"""Records which change has halted a rollout, and distinguishes its fix from any other change.

The halt stores digests of the manifests that the waiting units would receive. A fix changes these digests. A change in only the
failed units is not a fix, because the waiting units would still receive the failed manifests.
"""

from collections.abc import Container, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from apis.meta import Manifest

SAMPLE = 20
"""The maximum number of digests or names in each list of a halt."""


class Target(NamedTuple):
    """The desired state of one target, in a group that follows the waves. Each digest starts with the unit and a slash."""

    name: str  # the kind and the name
    place: str  # the kind and its source in the spec, for a name that differs between units
    group: str  # its path in the spec; "" if the target is withdrawn
    content: str  # a digest without the metadata, which rarely affects health
    whole: str  # a digest of the payload and the policy
    is_new: bool  # it has not been applied or attempted yet


class Failure(NamedTuple):
    """The cause of a unit's failure: a target, or else a group that cannot be rendered."""

    target: Target | None
    group: str = ""
    refused: bool = False  # the target could not be applied


@dataclass(frozen=True, slots=True)
class Rendered:
    """Contains the digests of the groups and the targets that a revision renders, or may render."""

    groups: Container[str]
    targets: Mapping[str, Sequence[Target]]  # by unit
    unclear: Container[str] = ()  # the units with a render error

    def __contains__(self, digest: str) -> bool:
        unit = digest.rpartition("/")[0]
        if not unit:
            return digest in self.groups
        return unit in self.unclear or any(digest in (one.content, one.whole) for one in self.targets.get(unit, ()))

    def knows(self, digest: str) -> bool:
        """Whether the unit of a digest is still served."""
        return digest.rpartition("/")[0] in self.targets or "/" not in digest


@dataclass(frozen=True, slots=True)
class Halt:
    """`status.rollout.halt`. `apis.copyhold.rollout.HaltStatus` describes the fields."""

    lasting: bool = False
    targets: frozenset[str] = frozenset()
    others: frozenset[str] = frozenset()
    failed: frozenset[str] = frozenset()
    related: frozenset[str] = frozenset()
    groups: frozenset[str] = frozenset()

    @classmethod
    def of(cls, stored: Manifest) -> "Halt":
        """Read it from the status."""
        return cls(bool(stored.get("lasting")), **{name: frozenset(stored.get(name) or ()) for name in _LISTS})

    def stored(self) -> Manifest:
        """The value for the status."""
        return {"lasting": self.lasting} | {name: sorted(values) for name in _LISTS if (values := getattr(self, name))}

    def within(self, rendered: Rendered) -> "Halt":
        """Drop the digests that have disappeared without a fix, so that a later change does not count as the fix.

        A further edit of a failed target's policy or metadata can still be the fix.
        """
        failed, related = (frozenset(one for one in digests if one in rendered) for digests in (self.failed, self.related))
        samples = (one for digest in failed for one in rendered.targets.get(digest.rpartition("/")[0], ()))
        return replace(self, failed=failed, related=related.union(one.whole for one in samples if one.content in failed))

    def naming(self, waiting: Iterable[str]) -> "Halt":
        """The halt with the names of the waiting changes that are not among its failed targets."""
        return replace(self, others=_sample(sorted(set(waiting) - self.targets)))

    def is_fixed(self, rendered: Rendered, *, edited: bool, failing: bool) -> bool:
        """Whether a new revision is a fix. `edited` means that the spec has changed, and `failing` that no unit has recovered.

        A change of only some failed targets, or of a related target, counts only while the failure persists. Otherwise a crashing
        Pod that is up for a moment would make it look like a fix.
        """
        new_inputs = any(group not in rendered for group in self.groups)
        if not self.lasting:  # every unit has the failed change, so any change of its groups may be the fix
            return new_inputs or (edited and not self.groups)
        gone, related = ([one not in rendered for one in each if rendered.knows(one)] for each in (self.failed, self.related))
        if (edited or new_inputs) and any(gone) and (failing or all(gone)):
            return True
        return edited and (failing and any(related) if gone else new_inputs)


_LISTS = ("targets", "others", "failed", "related", "groups")


def halt_of(failures: Sequence[Failure], waiting: Sequence[Target], groups: Mapping[str, str], changing: Iterable[str]) -> Halt:
    """The halt for these failures. `waiting` has the changes of some waiting units, and `groups` the digests by path.

    If no failing target has changed, the cause is unknown, and every waiting change counts as failed.
    """
    blamed: dict[str, Target] = {}
    related = []
    for own, _, refused in failures:
        if own is not None:
            same = [one for one in waiting if one.name == own.name] or [one for one in waiting if one.place == own.place]
            blamed |= {one.whole if refused else one.content: one for one in same}
            related += [own.whole] if refused or not same else []
    unrendered = {groups[each.group] for each in failures if each.target is None and each.group in groups}
    if not blamed and not unrendered:
        blamed = {one.content: one for one in waiting}
    paths = {one.group for one in (*blamed.values(), *(each.target for each in failures if each.target))}
    return Halt(
        targets=_sample(one.name for one in blamed.values()),
        failed=_sample((*sorted(unrendered), *blamed)),
        related=_sample((*related, *(one.whole for one in waiting))),
        groups=frozenset(unrendered).union((groups[path] for path in paths & groups.keys()), () if blamed else changing),
    )


def _sample(values: Iterable[str]) -> frozenset[str]:
    return frozenset(list(dict.fromkeys(values))[:SAMPLE])
