"""Finds the permits that grant the same access as one that is requested or ended. Ending only one of them would not revoke it."""

from collections.abc import Iterable, Mapping
from datetime import datetime
from itertools import product, starmap

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest, text_at
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.permissions.access import for_review
from copyhold.policy.permits.permissions.grants import ALL, ANYBODY, overlaps
from copyhold.policy.permits.request.extension import data_keys, ends_with, extended_name
from copyhold.policy.permits.request.parameters import strings_in_params
from copyhold.policy.permits.status.actors import same
from copyhold.policy.permits.status.fields import ENDED, GIVING, UNDECIDED
from copyhold.policy.wording.lists import some


def overlap_warnings(permit: Manifest, others: Iterable[Manifest], now: datetime) -> list[str]:
    """One warning for each permit of the namespace that grants the same access, is approved to, or is the same request.

    `permit` is the new version, and needs no name or status. Until it is rendered, only permits with its template and its
    parameters are found. `others` may contain an earlier version of it.
    """
    permits = {text_at(known, "metadata", "name"): known for known in (*others, permit)}
    granting = [
        _warning(other, shared)
        for _, other in sorted(permits.items())
        if other is not permit
        and _will_grant(other, permits, _start(permit, now), now)
        and (shared := _describe_shared_access(permit, other))
    ]
    return granting + [_waiting_warning(other) for _, other in sorted(permits.items()) if _repeats(permit, other)]


def _repeats(permit: Manifest, other: Manifest) -> bool:
    """Whether the same user has made the same request twice, and both are undecided."""
    undecided = all(text_at(request, "status", "phase") in ("", Phase.CREATED, *UNDECIDED) for request in (permit, other))
    if other is permit or not undecided or other["metadata"].get("deletionTimestamp"):
        return False
    mine, theirs = permit["spec"], other["spec"]
    equal = all((mine.get(field) or None) == (theirs.get(field) or None) for field in ("template", "params", "startTime"))
    return equal and same(mine.get("requester") or {}, theirs.get("requester") or {})


def _waiting_warning(other: Manifest) -> str:
    namespace, name = other["metadata"]["namespace"], other["metadata"]["name"]
    remedy = f"withdraw it with `copyhold permit expire {name} -n {namespace}`"
    return f"ResourcePermit {namespace}/{name} is the same request by the same user, and still waits for a decision: {remedy}"


def _start(permit: Manifest, now: datetime) -> datetime:
    """The time from which other permits matter. A request does not overlap with a permit that ends before it starts."""
    start = text_at(permit, "status", "request", "startTime") or text_at(permit, "spec", "startTime")
    return max(parse_time(start), now) if start and text_at(permit, "status", "phase") not in ENDED else now


def _will_grant(permit: Manifest, permits: Mapping[str, Manifest], after: datetime, now: datetime) -> bool:
    """Whether the permit grants access after that time, without another decision of a user."""
    phase = text_at(permit, "status", "phase")
    if phase == Phase.RETRYING:
        phase = text_at(permit, "status", "failure", "retryPhase")
    if phase not in GIVING or permit["metadata"].get("deletionTimestamp"):
        return False
    if ends_with(permit["status"], permits.get(extended_name(permit["status"])), now):
        return False
    until = text_at(permit, "status", "active", "until")
    return not until or after < parse_time(until)


def _describe_shared_access(permit: Manifest, other: Manifest) -> str:
    """Describe what both permits grant. Empty if they grant nothing in common."""
    if _grant_same_access(permit, other):
        return "the same access"
    pairs = product(_grants(permit), _grants(other))
    subjects = sorted({mine["subject"] for mine, theirs in pairs if _intersect(mine, theirs)})
    return f"some of the same permissions to {some(subjects)}" if subjects else ""


def _grant_same_access(permit: Manifest, other: Manifest) -> bool:
    """Whether both permits grant the same access to the same subject.

    The same template and parameters are not enough, because each requester may be the subject of their own permit.
    Unrelated permits share no data, so the access of a permit with data may be limited to its own objects.
    """
    mine, theirs = permit["spec"], other["spec"]
    if data_keys(other["status"]) and not _grant_common_access(permit, other):
        return False
    if any((mine.get(field) or {}) != (theirs.get(field) or {}) for field in ("template", "params")):
        return False
    return (
        same(mine.get("requester") or {}, theirs.get("requester") or {})
        or not _subject_names(other).isdisjoint(strings_in_params(permit))
        or bool(_groups(permit) and _groups(permit) == _groups(other))
    )


def _grant_common_access(permit: Manifest, other: Manifest) -> bool:
    return _groups(permit) == _groups(other) or any(starmap(_intersect, product(_grants(permit), _grants(other))))


def _subject_names(permit: Manifest) -> set[str]:
    return {row["subject"].partition("/")[2] for row in _grants(permit)} - {""}


def _grants(permit: Manifest) -> list[Manifest]:
    return for_review(permit.get("status") or {}).get("grants") or []


def _groups(permit: Manifest) -> list[Manifest]:
    return ((permit.get("status") or {}).get("request") or {}).get("resources") or []


def _intersect(one: Manifest, other: Manifest) -> bool:
    """Whether two rows of `status.grants` allow one subject the same request. An unresolved row may allow any."""
    if one["subject"] != other["subject"] or one["subject"] == ANYBODY:
        return False
    if one.get("namespace") and other.get("namespace") and one["namespace"] != other["namespace"]:
        return False
    if one.get("unresolved") or other.get("unresolved"):
        return True

    verbs = other.get("verbs") or ()
    names = [set(row.get("resourceNames") or ()) for row in (one, other)]
    if overlaps(one, verbs, other.get("apiGroups") or (), other.get("resources") or ()):
        return not all(names) or not names[0].isdisjoint(names[1])
    urls = product(one.get("nonResourceURLs") or (), other.get("nonResourceURLs") or ())
    return any(_match(*pair) for pair in urls) and any(_match(*pair) for pair in product(one.get("verbs") or (), verbs))


def _match(one: str, other: str) -> bool:
    """Whether two verbs or URLs are equal, or a final `*` in one covers the other."""
    return one == other or any(a.endswith(ALL) and b.startswith(a[:-1]) for a, b in ((one, other), (other, one)))


def _warning(other: Manifest, shared: str) -> str:
    namespace, name = other["metadata"]["namespace"], other["metadata"]["name"]
    if other["status"]["phase"] == Phase.ACTIVE:
        until = text_at(other, "status", "active", "until")
        state = f"is Active {f'until {until}' if until else 'without an end'} and grants"
    else:
        start = text_at(other, "status", "request", "startTime")
        state = f"is approved{f' to start at {start}' if start else ''} and will grant"
    remedy = f"end it with `copyhold permit expire {name} -n {namespace}`"
    if data := data_keys(other["status"]):
        remedy += f", but only if you no longer need the data in {some([str(key) for key in data])}, which its end can delete"
    return f"ResourcePermit {namespace}/{name} {state} {shared}: {remedy}"
