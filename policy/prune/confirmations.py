"""Describes the deletions that the gates delay, and accepts a user's confirmation of them.

A condition of the parent shows a digest of the deletions that wait for one reason. A user confirms exactly these by setting the
annotation `copyhold.dev/confirm-prune` to that digest. Their records then store the reason, in `change.confirmed`.
"""

from collections.abc import Iterator
from dataclasses import replace

from copyhold.apis.kind import Parent
from copyhold.apis.meta import CONFIRM_PRUNE, Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange, Record
from copyhold.apis.seen import RemovalDigest
from copyhold.policy.kube.contents import is_stateless
from copyhold.policy.plan.changes import withdrawal
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.ssa.payload import digest_of
from copyhold.policy.wording.causes import target_causes
from copyhold.policy.wording.lists import counted, some

_CHECKS = (Reason.PRUNE_BLOCKED, Reason.REPLACEMENT_PENDING, Reason.CONFIRMATION_PENDING)
"""The checks that a removal passes, in order. A confirmation of one also covers those before it."""

HOW_TO_KEEP = "to keep an old target, render it with deletion: Orphan"


def is_confirmed(record: Record | None, check: Reason) -> bool:
    """Whether a user has confirmed the removal of a target for this check."""
    change = withdrawal(record)
    return change is not None and change.confirmed in _CHECKS[_CHECKS.index(check) :]


def confirm(record: Record, check: Reason) -> Record:
    """The record with a user's confirmation."""
    if check in _CHECKS and is_confirmed(record, check):
        return record
    change = withdrawal(record) if check in _CHECKS else record.change
    return replace(record, change=(change or PendingChange())._replace(confirmed=check))


def confirmed_records(parent: Parent, records: RecordIndex) -> dict[Key, Record]:
    """The records that the parent's annotation newly confirms."""
    given = parent.annotations.get(CONFIRM_PRUNE)
    if not given:
        return {}

    for reason in (Reason.REPLACEMENT_PENDING, Reason.CONFIRMATION_PENDING, Reason.RECREATE_BLOCKED):
        waiting = list(records.with_reason(reason))
        if given == waiting_digest(parent, waiting):
            return _confirm(waiting, reason, RemovalDigest(given))
    return {}


def _confirm(waiting: list[Record], reason: Reason, digest: RemovalDigest) -> dict[Key, Record]:
    """The records that this confirmation changes."""
    confirmed = {}
    for record in waiting:
        change = confirm(record, reason).change
        if change != record.change:
            confirmed[record.key] = replace(record, seen=digest, change=change)
    return confirmed


def confirm_command(parent: Parent) -> str:
    """The command that confirms removals, or "" for a kind that it does not know."""
    return f"copyhold confirm {parent.argument}" if parent.argument and parent.traits.has_groups else ""


def how_to_confirm(command: str) -> str:
    """The end of a remedy, which the digest follows."""
    annotate = f"annotate the parent with {CONFIRM_PRUNE}="
    return f"run `{command}`, or {annotate}" if command else annotate


def delays(parent: Parent, records: RecordIndex) -> Iterator[tuple[Reason, str]]:
    """The type and the message of a condition for each cause that delays a deletion."""
    annotate = how_to_confirm(confirm_command(parent))
    for reason in (Reason.HANDOVER_PENDING, Reason.SOURCE_PENDING, Reason.CONTENTS_PENDING):
        if kept := list(records.with_reason(reason)):
            yield reason, _keeping_message(kept)
    if kept := list(records.with_reason(Reason.CONFIRMATION_PENDING)):
        remedy = f"to confirm exactly these deletions, and lose any data in them, {annotate}{waiting_digest(parent, kept)}"
        yield Reason.PRUNE_BLOCKED, f"{_keeping_message(kept)}; {HOW_TO_KEEP}; {remedy}"
    if kept := list(records.with_reason(Reason.REPLACEMENT_PENDING)):
        remedy = f"if the old objects are in the way, {annotate}{waiting_digest(parent, kept)}"
        yield Reason.REPLACEMENT_PENDING, f"{_keeping_message(kept)}; {remedy}"
    if kept := list(records.with_reason(Reason.KEPT_SINCE_UPGRADE)):
        yield Reason.KEPT_SINCE_UPGRADE, f"kept until the next edit of spec: {some(target_causes(kept))}"

    if blocked := list(records.with_reason(Reason.RECREATE_BLOCKED)):
        has_data = any(record.generated or not is_stateless(record.key) for record in blocked)
        names = some(sorted(str(record.key) for record in blocked))
        what = f"{counted(len(blocked), 'target')}{' that may contain data' if has_data else ''} ({names})"
        remedy = f"revert the change, or to confirm exactly these deletions, {annotate}{waiting_digest(parent, blocked)}"
        yield Reason.PRUNE_BLOCKED, f"policy.recreate or a new roleRef would delete {what}: {remedy}"


def unmatched_confirmation(parent: Parent, records: RecordIndex) -> str:
    """A note if deletions wait for a confirmation, and the annotation has a new value that confirms nothing."""
    given = parent.annotations.get(CONFIRM_PRUNE)
    if not given or not parent.kind.prune_budget or given == parent.status.get("expiredConfirmation"):
        return ""
    waiting = [list(records.with_reason(reason)) for reason in (*_CHECKS, Reason.RECREATE_BLOCKED)]
    if not any(waiting) or any(given == waiting_digest(parent, same_reason) for same_reason in waiting):
        return ""
    if any(record.removal_digest == given for record in records.values()):
        return ""
    return f"the present value of {CONFIRM_PRUNE} is not the digest of the waiting deletions"


def _keeping_message(records: list[Record]) -> str:
    return f"keeping {counted(len(records), 'old target')}: {some(target_causes(records))}"


def waiting_digest(parent: Parent, records: list[Record]) -> str:
    """The digest that confirms these deletions. It changes over time, so that an old annotation cannot confirm a later mistake.

    For that, it covers `status.expiredConfirmation`: the value of the annotation when nothing was last left to remove. Only
    kinds with a delete budget store that value. The others use their generation.
    """
    epoch = parent.status.get("expiredConfirmation", "") if parent.kind.prune_budget else parent.generation
    return digest_of([epoch, *sorted((*record.key, record.uid, record.reason) for record in records)])
