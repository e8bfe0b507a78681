"""Lists exactly the removals that a value of the annotation `copyhold.dev/confirm-prune` would confirm."""

from collections.abc import Iterator, Sequence

from copyhold.apis.intent import Deletion
from copyhold.apis.kind import Parent
from copyhold.apis.meta import CONFIRM_PRUNE, Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.policy.kube.contents import Stake, has_data, has_values, is_stateless, stake_of
from copyhold.policy.prune.confirmations import waiting_digest
from copyhold.policy.prune.containers import is_container
from copyhold.policy.prune.left_data import LeftObject, left_digest
from copyhold.policy.record_index import RecordIndex

_CAUSES = {
    Reason.PRUNE_BLOCKED: "These removals exceed the delete budget.",
    Reason.CONFIRMATION_PENDING: "These deletions need a confirmation.",
    Reason.RECREATE_BLOCKED: "These targets must be deleted and created again.",
    Reason.REPLACEMENT_PENDING: "The replacements of these targets are not Ready. Confirm only if the old ones are in the way.",
    Reason.TARGETS_LEFT_BEHIND: "The deletion of the parent has left these targets behind.",
}


@value_class
class Removal:
    """`verb` is delete, recreate, release or orphan. `loss` describes the data that is deleted, if any."""

    key: Key
    verb: str
    loss: str


@value_class
class Confirmation:
    """The removals of one digest, with the data first. The digest confirms nothing once they have changed."""

    reason: Reason
    digest: str
    removals: tuple[Removal, ...]

    @property
    def cause(self) -> str:
        """Why these removals wait."""
        return _CAUSES[self.reason]

    @property
    def is_required(self) -> bool:
        """False if the wait can also end without a user."""
        return self.reason != Reason.REPLACEMENT_PENDING


def open_confirmations(parent: Parent, records: RecordIndex) -> list[Confirmation]:
    """The confirmations that a parent accepts now, from its whole inventory. The annotation takes one at a time."""
    if not parent.traits.has_groups:
        return []
    found = (Confirmation(reason, digest, _removals(waiting)) for reason, digest, waiting in _waiting(parent, records))
    return [confirmation for confirmation in found if confirmation.digest != parent.annotations.get(CONFIRM_PRUNE)]


def left_confirmation(objects: Sequence[LeftObject]) -> Confirmation:
    """The deletion of the data that a deleted parent has left behind. The user's own request deletes it."""
    keys = (each.key for each in objects)
    removals = (Removal(key, "delete", _loss_of(key) if has_values(key) or not is_stateless(key) else "") for key in keys)
    return Confirmation(Reason.TARGETS_LEFT_BEHIND, left_digest(objects), tuple(removals))


def _waiting(parent: Parent, records: RecordIndex) -> Iterator[tuple[Reason, str, list[Record]]]:
    for reason in (each for each in _CAUSES if each != Reason.TARGETS_LEFT_BEHIND):
        waiting = list(records.with_reason(reason))
        if reason == Reason.PRUNE_BLOCKED:  # the delete budget stores its digest in each record
            by_digest: dict[str, list[Record]] = {}
            for record in waiting:
                by_digest.setdefault(record.removal_digest or "", []).append(record)
            for digest in sorted(by_digest):
                yield reason, digest, by_digest[digest]
        elif waiting:
            yield reason, waiting_digest(parent, waiting), waiting


def _removals(records: list[Record]) -> tuple[Removal, ...]:
    ordered = sorted(records, key=lambda record: (not _loss(record), stake_of(record) is not Stake.ACCESS, record.key))
    return tuple(Removal(record.key, _verb(record), _loss(record)) for record in ordered)


def _verb(record: Record) -> str:
    if record.reason == Reason.RECREATE_BLOCKED:
        return "recreate"
    if record.policy.deletion is Deletion.ORPHAN:
        return "orphan"
    is_adopted = not record.created and not record.pending
    return "release" if is_adopted and record.reason != Reason.CONFIRMATION_PENDING else "delete"


def _loss(record: Record) -> str:
    if _verb(record) in ("orphan", "release") or not has_data(record):
        return ""
    return _loss_of(record.key)


def _loss_of(key: Key) -> str:
    return "with all objects in it" if is_container(key) else "with its data"
