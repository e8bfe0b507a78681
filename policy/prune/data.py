"""The gates that check what a deletion would lose: whether it needs a confirmation, and what the target contains.

Each gate returns the removal unchanged, or a decision that waits or orphans instead (see `gates.py`). A `_why_` function returns
the cause for the message, or "" if it has no objection. A *reserved* namespace belongs to the cluster's platform (`--platform`).
"""

from collections.abc import Sequence
from dataclasses import replace

from copyhold.apis.intent import ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import text_at
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.policy.kube.contents import has_data
from copyhold.policy.plan.changes import with_record
from copyhold.policy.plan.decision import Decision, Item, Verb
from copyhold.policy.plan.ownership.takeovers import has_older_values, was_taken
from copyhold.policy.prune.confirmations import is_confirmed
from copyhold.policy.prune.containers import Content, Stay, is_container
from copyhold.policy.prune.evidence import Evidence
from copyhold.policy.prune.orphans import await_user, wait_or_orphan
from copyhold.policy.wording.lists import some


def await_confirmation(removal: Decision, record: Record, evidence: Evidence) -> Decision:
    """A deletion waits for a user if a setting or the past of the object requires it. For containers, see `await_contents`."""
    if removal.verb == Verb.ORPHAN or deletes_container(removal):
        return removal
    if removal.verb == Verb.REMOVE:
        why = _why_unconfirmed(removal.item, record, evidence)
    else:  # only the parent's fields are released
        why = evidence.reservations.why_waiting(record)
    return await_user(removal, evidence, Reason.CONFIRMATION_PENDING, why) if why else removal


def await_contents(removal: Decision, record: Record, evidence: Evidence) -> Decision:
    """A Namespace or CRD stays for its contents. They are checked first, so that a user knows what a confirmation deletes."""
    if not deletes_container(removal):
        return removal
    contents = evidence.contents[record.key]
    if orphans := _names(contents, Stay.ORPHAN):
        message = f"it is orphaned, because {orphans} must stay: delete it when you no longer need its contents"
        return replace(with_record(removal, record.orphaning()), verb=Verb.ORPHAN, reason=Reason.CONTAINS_ORPHAN, message=message)

    why = _why_unconfirmed(removal.item, record, evidence)
    rendered = _names(contents, Stay.RENDERED)
    if rendered and not is_confirmed(record, Reason.CONFIRMATION_PENDING):
        why = f"its deletion would also delete {rendered}: first remove its contents from their parents"
    if why:
        return await_user(removal, evidence, Reason.CONFIRMATION_PENDING, why)
    if waiting := _names(contents, Stay.WAITING):
        return wait_or_orphan(removal, evidence, Reason.CONTENTS_PENDING, f"it is kept while it contains {waiting}")
    return removal


def deletes_container(removal: Decision) -> bool:
    """Whether a decision deletes a Namespace or a CRD."""
    return removal.verb == Verb.REMOVE and is_container(removal.key)


def _why_unconfirmed(item: Item, record: Record, evidence: Evidence) -> str:
    """Why a deletion still needs a confirmation. One that a user has confirmed for the delete budget needs no second one."""
    if is_confirmed(record, Reason.PRUNE_BLOCKED):
        return ""
    return (
        evidence.reservations.why_waiting(record)
        or evidence.settings.why_needs_confirmation(record, evidence.now)
        or _why_inherited(item, evidence.parent, is_disposable=evidence.settings.is_disposable(record))
        or _why_reserved(record, evidence)
    )


def _why_reserved(record: Record, evidence: Evidence) -> str:
    """Why data in a reserved namespace needs a confirmation. This is the rule for an explicit `--platform`.

    A new `--platform` removes namespaces from a scope without any edit of the parent. That alone must not delete data.
    If Copyhold has detected the platform by itself, `Reservations` decides instead.
    """
    tenancy = evidence.tenancy
    if not (tenancy.reserved_patterns and has_data(record)) or evidence.preset.detected:
        return ""
    for name in (record.key.namespace, record.unit):
        if name in tenancy.namespaces and tenancy.preset_reserves(name):
            return f"--platform reserves the namespace {name}"
    is_for_all = text_at(evidence.parent.object, "spec", "scope") == ScopeKind.ALL_NAMESPACES
    if is_for_all and record.unit == SHARED:
        return "it may have been rendered for namespaces that --platform reserves"
    return ""


def _why_inherited(item: Item, parent: Parent, *, is_disposable: bool) -> str:
    """Why data that is older than this parent needs a confirmation: it was an orphan, or was taken over."""
    live = item.live
    if live is None or not (has_data(item.record) or has_older_values(item.key, live)):
        return ""
    if live.orphaned:
        return "an earlier parent has kept it, or needed a confirmation to delete it"
    if is_disposable:
        return ""
    is_collected = parent.deleting and live.controller == parent.uid  # Kubernetes deletes it with its owner
    return "it was taken over, so its data may be older than this parent" if was_taken(item) and not is_collected else ""


def _names(contents: Sequence[Content], stay: Stay) -> str:
    return some(sorted({content.name for content in contents if content.stay is stay})) if contents else ""
