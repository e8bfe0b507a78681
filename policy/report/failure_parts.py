"""The entries of `status.failures`: what has failed, the cause and the remedy, as separate texts."""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.record import MESSAGE_LIMIT, Record
from copyhold.policy.kube.conditions import cut
from copyhold.policy.wording.causes import by_cause, own_message
from copyhold.policy.wording.lists import counted, some

FIELD = "failures"

NEED_CONFIRMATION = (Reason.PRUNE_BLOCKED, Reason.CONFIRMATION_PENDING, Reason.RECREATE_BLOCKED)
"""The reasons of the targets that wait for a confirmation. Their entries belong to the condition PruneBlocked."""


class Failure(NamedTuple):
    """One entry of `status.failures`. If Copyhold cannot tell the remedy from the cause, `cause` has the whole message."""

    what: str
    reason: str = ""
    cause: str = ""
    remedy: str = ""

    @classmethod
    def of(cls, what: str, reason: str, message: str, remedies: Iterable[str]) -> Failure:
        """Split a message into its cause and the longest of the `remedies` that ends it. A message that was cut has none."""
        remedy = max((text for text in remedies if text and message.endswith(text)), key=len, default="")
        return cls(what, reason, message.removesuffix(remedy).rstrip(":;, ") if remedy else message, remedy)

    @property
    def headline(self) -> str:
        """What has failed, with the reason by which the manual lists it."""
        return f"{self.what} ({self.reason})" if self.reason else self.what

    def stored(self) -> Manifest:
        """The entry in the status."""
        return {name: cut(str(text), MESSAGE_LIMIT) for name, text in self._asdict().items() if text}


class RenderingFailure(NamedTuple):
    """A problem of one unit, or of one item of `forEach`."""

    subject: str  # the item, or else the unit
    unit: str
    reason: str
    message: str
    remedy: str


def failures_in(status: Manifest, *, confirmations: bool = False) -> tuple[Failure, ...]:
    """The entries for the condition Ready, or those for PruneBlocked."""
    entries = (Failure(*(str(entry.get(name, "")) for name in Failure._fields)) for entry in status.get(FIELD) or ())
    return tuple(failure for failure in entries if (failure.reason in NEED_CONFIRMATION) == confirmations)


def of_targets(
    what: str, records: Iterable[Record], known: Collection[str], advise: Callable[[Record], str] = lambda _: ""
) -> Iterator[Failure]:
    """One failure for each cause, with the message of its first target. `what` has `{}` in place of the targets.

    The inventory stores no remedies, so after a restart they are the `known` ones of the last status.
    `advise` supplies the remedy for a message that has none.
    """
    ordered = sorted(records, key=lambda record: record.key)
    causes = [(f"{record.reason}: {own_message(record)}", record.ref.namespace) for record in ordered]
    for first, *others in by_cause(ordered, causes, "namespace").values():
        targets = f"{first.ref.key} and {counted(len(others), 'other target')}" if others else str(first.ref.key)
        failure = Failure.of(what.format(targets), first.reason, own_message(first), (first.remedy, *known))
        yield failure._replace(remedy=failure.remedy or advise(first))


def of_rendering(failures: Iterable[RenderingFailure], noun: str) -> Iterator[Failure]:
    """One failure for each cause, with the message of its first unit or item. `noun` is `namespace` or `tenant`."""
    ordered = sorted(failures)
    for found in by_cause(ordered, [(failure.message, failure.unit) for failure in ordered], noun).values():
        first = found[0]
        yield Failure.of(f"Failed to render{_subjects(found, noun)}", first.reason, first.message, (first.remedy,))


def _subjects(found: Sequence[RenderingFailure], noun: str) -> str:
    """The end of the headline, such as " for namespaces a, b". Items are listed without a noun."""
    names = sorted({failure.subject for failure in found} - {""})
    if not names:
        return ""
    are_items = found[0].subject != found[0].unit
    if are_items:
        return f" for {some(names)}"
    return f" for {noun}s {some(names)}" if len(names) > 1 else f" for {noun} {some(names)}"
