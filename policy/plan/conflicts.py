"""Keeps a conflict that only an attempted write reveals, so that the write is not repeated in a loop.

For example, an apply fails because another field manager owns `spec.replicas`. The record then stores the payload digest and
the object's resourceVersion. While these stay the same, each plan repeats the Conflict without a request.
"""

from copyhold.apis.reasons import Reason
from copyhold.apis.seen import ConflictBasis
from copyhold.policy.plan.decision import Decision, Item, Verb
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.ssa.payload import Desired, digest_of

TRIED = frozenset({Reason.FIELD_TAKEN, Reason.CONTROLLER_TAKEN})
"""Conflicts that only an attempted write reveals. The write is retried when the object, the payload or `force` changes."""


def repeated_conflict(item: Item, desired: Desired, live: Live, *, created: bool) -> Decision | None:
    """Repeat the recorded Conflict if nothing has changed since the last attempt."""
    record = item.record
    if record is None or record.reason not in TRIED:
        return None
    if item.overrides:  # a permit that overrides fields begins and ends without a new version of the object
        return None
    if record.conflict != conflict_basis(desired, live, item.transfer_from):
        return None
    return Decision(item, Verb.CONFLICT, record.reason, record.message, created=created)


def conflict_basis(desired: Desired, live: Live, transfer_from: tuple[str, ...] = ()) -> ConflictBasis:
    """The state on which a Conflict was decided.

    The Conflict remains until the object, the payload, `force`, a peer or a transfer changes.
    """
    # `forcing` stands for what the apply may overwrite: everything, the fields of certain parents, or nothing.
    if desired.policy.force and not transfer_from:
        forcing = "force"
    elif desired.peers or transfer_from:
        forcing = digest_of([*desired.peers, *transfer_from])
    else:
        forcing = ""
    return ConflictBasis(payload=desired.digest, version=live.version, forcing=forcing)
