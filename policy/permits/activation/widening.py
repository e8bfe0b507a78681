"""Records the permissions that an Active permit has gained, because a role behind its grants was changed.

The approved snapshot stays as it is. The entry repeats the phase and the end, so earlier releases verify it.
"""

from collections.abc import Iterator, Sequence
from itertools import product
from math import prod

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.permits.permissions.access import Grant
from copyhold.policy.permits.permissions.grants import ALL, ANYBODY, LISTS, sort_grants
from copyhold.policy.permits.permissions.risks import risks_of, worst_first
from copyhold.policy.permits.status.actors import SYSTEM
from copyhold.policy.permits.status.fields import active_of, with_active
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.permits.status.transition import StatusChange, Transition
from copyhold.policy.permits.status.wording import join_within

MAX_ENTRIES = 10
"""After this many entries, only a new risk gets another one, so that a changing role cannot fill the audit trail."""

_MAX_COMPARISONS = 2_000_000
"""Beyond this, a changed rule counts as new as a whole. A tenant chooses the size of its rules."""


def widen(status: Manifest, current: Sequence[Manifest], roles: Sequence[str]) -> StatusChange:
    """Compare the `current` grants with the recorded ones. `roles` are the names of the changed roles."""
    before = list(active_of(status).get("addedGrants") or ())
    new = list(gained_grants([*(status.get("grants") or ()), *before], current))
    after = sort_grants([*before, *new])
    if all(grant in before for grant in after):
        return StatusChange(status)
    changed = with_active(status, {"addedGrants": after})
    entries = sum(entry["reason"] == TransitionReason.GRANTS_WIDENED for entry in status["transitions"])
    if entries >= MAX_ENTRIES and set(risks_of(after)) <= set(risks_of(before)):
        return StatusChange(changed)
    risks = ", ".join(risk.label for risk in risks_of(new)) or "none"
    grants = join_within([_describe(grant) for grant in worst_first(new)], 1200)
    message = f"{join_within(roles, 300)} changed, and the permit grants more than was approved (risks: {risks}): {grants}"
    if entries + 1 >= MAX_ENTRIES:
        message += "; further changes without a new risk are only in status.active.addedGrants"
    until = status["active"].get("until", "")
    return StatusChange(changed, Transition(Phase.ACTIVE, SYSTEM, TransitionReason.GRANTS_WIDENED, message, until))


def gained_grants(known: Sequence[Manifest], current: Sequence[Manifest]) -> Iterator[Manifest]:
    """The parts of the `current` grants that the `known` ones do not include."""
    budget = _MAX_COMPARISONS
    for grant in current:
        if grant in known:
            continue
        if grant.get("unresolved"):
            if grant["subject"] == ANYBODY:  # otherwise the role is deleted, and grants nothing
                yield grant
            continue
        peers = [peer for peer in known if peer["subject"] == grant["subject"]]
        peers = [peer for peer in peers if peer.get("namespace") in (None, grant.get("namespace"))]
        size = sum(len(peer.get(field) or ()) for peer in peers for field in LISTS)
        cost = prod(len(grant[field]) for field in LISTS if field in grant) * (size + 100)
        if cost > budget:
            yield grant
            continue
        budget -= cost
        yield from _beyond(peers, grant)


def _beyond(peers: Sequence[Grant], grant: Manifest) -> Iterator[Manifest]:
    fields = [field for field in LISTS if field in grant]
    requests = (dict(zip(fields, words, strict=True)) for words in product(*(grant[field] for field in fields)))
    if new := [request for request in requests if not any(_allows(peer, request) for peer in peers)]:
        yield grant | {field: sorted({request[field] for request in new}) for field in fields}


def _allows(grant: Grant, request: dict[str, str]) -> bool:
    if grant.get("resourceNames") and request.get("resourceNames") not in grant["resourceNames"]:
        return False
    return all(
        any(_includes(field, own, word) for own in grant.get(field) or ())
        for field, word in request.items()
        if field != "resourceNames"
    )


def _includes(field: str, own: str, word: str) -> bool:
    if field == "nonResourceURLs" and own.endswith(ALL):
        return word.startswith(own[:-1])
    return own in (ALL, word) or (field == "resources" and own == f"{ALL}/{word.partition('/')[2]}")


def _describe(grant: Grant) -> str:
    if grant.get("unresolved"):
        return f"unknown permissions ({grant['unresolved']})"
    text = f"{grant['subject']} may {','.join(grant['verbs'])} {','.join(grant.get('resources') or grant['nonResourceURLs'])}"
    if any(grant.get("apiGroups") or ()):
        text += f" of {','.join(group or 'core' for group in grant['apiGroups'])}"
    if grant.get("resourceNames"):
        text += f" named {','.join(grant['resourceNames'])}"
    return f"{text} in {grant.get('namespace') or 'the whole cluster'}"
