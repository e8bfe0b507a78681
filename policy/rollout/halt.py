"""Records which change has halted a rollout, and distinguishes its fix from any other change.

A rollout *halts* when too many units fail, for example with a bad image. The other units then keep *waiting* for that change.
The halt stores digests of the manifests that the waiting units would receive. A fix changes these digests. A change in only the
failed units is not a fix, because the waiting units would still receive the failed manifests.
The digest of a target is `UNIT/HASH`, and that of a group has no slash. A *revision* is one version of the spec and its sources.
"""

from collections.abc import Container, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class

SAMPLE = 20
"""The maximum number of digests or names in each list of a halt."""


WITHDRAWN = ""
"""`Target.group` of a target that no group renders any more."""


class Target(NamedTuple):
    """The desired state of one target, in a group that follows the waves. Each digest starts with the unit and a slash."""

    name: str  # the kind and the name
    place: str  # the kind and its source in the spec, for a name that differs between units
    group: str  # its path in the spec, or `WITHDRAWN`
    content: str  # a digest without the metadata, which rarely affects health
    whole: str  # a digest of the payload and the policy
    is_new: bool  # it has not been applied or attempted yet


class Failure(NamedTuple):
    """The cause of a unit's failure: a target, or else a group that cannot be rendered."""

    target: Target | None
    group: str = ""
    refused: bool = False  # the target could not be applied


@value_class
class Rendered:
    """The digests of the groups and the targets that a revision renders.

    `digest in rendered` tells whether the revision still has a digest. In a unit with a render error, every digest counts as
    present, so that the error does not look like a fix.
    """

    groups: Container[str]
    targets: Mapping[str, Sequence[Target]]  # by unit
    unclear: Container[str] = ()  # the units with a render error

    def __contains__(self, digest: str) -> bool:
        unit = _unit_of(digest)
        if not unit:
            return digest in self.groups
        return unit in self.unclear or any(digest in (target.content, target.whole) for target in self.targets.get(unit, ()))

    def knows(self, digest: str) -> bool:
        """Whether a digest can still be compared: it is that of a group, or its unit is still served."""
        return _unit_of(digest) in self.targets or "/" not in digest


@value_class
class Halt:
    """What has failed. Each later change is compared with it, to tell a fix from an unrelated change."""

    lasting: bool = False  # units were waiting when the halt began, so it stays even if the failed units recover
    targets: frozenset[str] = frozenset()  # the kinds and names of the targets whose change has failed
    others: frozenset[str] = frozenset()  # the kinds and names of the other targets whose change waits
    failed: frozenset[str] = frozenset()  # digests of the failed change
    related: frozenset[str] = frozenset()  # digests of the targets that changed together with it, and of the failed targets
    groups: frozenset[str] = frozenset()  # digests of the groups that render the failed change

    @classmethod
    def of(cls, stored: Manifest) -> Halt:
        """Read it from the status."""
        return cls(bool(stored.get("lasting")), **{name: frozenset(stored.get(name) or ()) for name in _LISTS})

    def stored(self) -> Manifest:
        """The value for the status."""
        return {"lasting": self.lasting} | {name: sorted(values) for name in _LISTS if (values := getattr(self, name))}

    def within(self, rendered: Rendered) -> Halt:
        """The halt without the digests that are no longer rendered, although no fix has removed them.

        Otherwise the next unrelated change would look like the fix. The present digest of each failed target, with its policy and
        metadata, becomes `related`, because an edit of those can still be the fix.
        """
        failed = frozenset(digest for digest in self.failed if digest in rendered)
        related = {digest for digest in self.related if digest in rendered}
        for digest in failed:
            targets = rendered.targets.get(_unit_of(digest), ())
            related.update(target.whole for target in targets if target.content in failed)
        return replace(self, failed=failed, related=frozenset(related))

    @property
    def units(self) -> frozenset[str]:
        """The waiting units whose digests are stored."""
        return frozenset(filter(None, map(_unit_of, self.failed)))

    def with_other_changes(self, waiting: Iterable[str]) -> Halt:
        """The halt with the names of the waiting changes that are not among its failed targets."""
        return replace(self, others=_sample(sorted(set(waiting) - self.targets)))

    def is_fixed(self, rendered: Rendered, *, edited: bool, failing: bool) -> bool:
        """Whether a new revision is a fix. `edited` means that the spec has changed, and `failing` that no unit has recovered.

        A change of only some failed targets, or of a related target, counts only while the failure persists. Otherwise a crashing
        Pod that is up for a moment would make it look like a fix.
        """
        failed_group_changed = any(group not in rendered for group in self.groups)
        if not self.lasting:  # every unit has the failed change, so any change of its groups may be the fix
            return failed_group_changed or (edited and not self.groups)

        is_replaced = [digest not in rendered for digest in self.failed if rendered.knows(digest)]
        if not is_replaced:  # no sampled unit is left to compare with
            return edited and failed_group_changed
        replaces_failure = any(is_replaced) if failing else all(is_replaced)
        if replaces_failure:
            return edited or failed_group_changed

        related_changed = any(digest not in rendered for digest in self.related if rendered.knows(digest))
        return edited and failing and related_changed


_LISTS = ("targets", "others", "failed", "related", "groups")


@value_class
class HaltingTargets:
    """The targets that have halted a rollout, in a form that also matches those of a new unit."""

    names: frozenset[str] = frozenset()
    places: frozenset[str] = frozenset()
    other_names: frozenset[str] = frozenset()  # they do not match, although one place can render several targets

    @classmethod
    def among(cls, targets: Sequence[Target], names: frozenset[str]) -> HaltingTargets:
        """Find the places of these names among the targets of some units."""
        places = frozenset(target.place for target in targets if target.name in names)
        return cls(names, places, frozenset(target.name for target in targets) - names)

    def __contains__(self, target: Target) -> bool:
        return target.name in self.names or (target.place in self.places and target.name not in self.other_names)


def halt_of(failures: Sequence[Failure], waiting: Sequence[Target], groups: Mapping[str, str], changing: Iterable[str]) -> Halt:
    """The halt for these failures. `waiting` has the changes of some waiting units, and `groups` the digests by path.

    If no failing target has changed, the cause is unknown, and every waiting change counts as failed.
    """
    failed_changes, related = _waiting_counterparts(failures, waiting)
    unrendered = {groups[failure.group] for failure in failures if failure.target is None and failure.group in groups}
    if not failed_changes and not unrendered:
        failed_changes = {target.content: target for target in waiting}
    related += [target.whole for target in waiting]

    # The groups that render the failed change. Without a failed target, all changing groups are suspect.
    paths = {target.group for target in failed_changes.values()}
    paths |= {failure.target.group for failure in failures if failure.target}
    failed_groups = unrendered | {groups[path] for path in paths & groups.keys()}
    if not failed_changes:
        failed_groups.update(changing)

    return Halt(
        targets=_sample(target.name for target in failed_changes.values()),
        failed=_sample((*sorted(unrendered), *failed_changes)),
        related=_sample(related),
        groups=frozenset(failed_groups),
    )


def _waiting_counterparts(failures: Sequence[Failure], waiting: Sequence[Target]) -> tuple[dict[str, Target], list[str]]:
    """Find the *counterparts* of the failed targets: the same targets in the waiting units, by name or else by place.

    Returns them by digest, and the digests of the failed targets whose own edit may be a fix.
    """
    failed_changes: dict[str, Target] = {}
    related = []
    for failed, _, refused in failures:
        if failed is None:
            continue
        same_name = [target for target in waiting if target.name == failed.name]
        counterparts = same_name or [target for target in waiting if target.place == failed.place]
        # The metadata can cause a refusal, but rarely affects health.
        failed_changes |= {target.whole if refused else target.content: target for target in counterparts}
        if refused or not counterparts:
            related.append(failed.whole)
    return failed_changes, related


def _unit_of(digest: str) -> str:
    return digest.rpartition("/")[0]


def _sample(values: Iterable[str]) -> frozenset[str]:
    """The first `SAMPLE` distinct values."""
    return frozenset(list(dict.fromkeys(values))[:SAMPLE])
