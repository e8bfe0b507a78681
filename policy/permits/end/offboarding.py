"""Selects the permits of a user who leaves, the order in which to end them, and the bindings that may outlive them."""

from collections.abc import Iterable, Sequence

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest, text_at
from copyhold.policy.permits.end.remains import Query, needs_search, queries, remaining_entry
from copyhold.policy.permits.permissions.grantees import is_grantee
from copyhold.policy.permits.permissions.grants import ANYBODY
from copyhold.policy.permits.permissions.roles import BINDINGS, Binding, subject
from copyhold.policy.permits.request.parameters import strings_in_params
from copyhold.policy.permits.status.actors import same
from copyhold.policy.permits.status.fields import ENDED, active_of, with_active
from copyhold.policy.permits.status.iam import with_shared_uid
from copyhold.policy.platforms import NO_PRESET, Preset


def permits_of(user: str, permits: Sequence[Manifest], preset: Preset = NO_PRESET) -> list[Manifest]:
    """The permits in any phase that the user requested, also under another name with the same UID, or that name the user."""
    requesters = [with_shared_uid(permit["spec"].get("requester") or {}, preset) for permit in permits]
    identities = {requester.get("uid"): requester for requester in requesters if requester.get("name") == user}.values()
    return [
        permit
        for permit, requester in zip(permits, requesters, strict=True)
        if any(same(requester, identity) for identity in identities) or _names_user(permit, user)
    ]


def _names_user(permit: Manifest, user: str) -> bool:
    """Whether the user is a grantee. Until the permit is rendered, only its parameters can show that."""
    if _is_rendered(permit):
        return is_grantee(permit["status"], user)
    return user in strings_in_params(permit)


def in_ending_order(permits: Iterable[Manifest]) -> list[Manifest]:
    """The permits that have not ended. Those that could start in the meantime come first, and follow-ups before other permits."""
    unended = (permit for permit in permits if text_at(permit, "status", "phase") not in ENDED)
    return sorted(
        unended, key=lambda permit: (text_at(permit, "status", "phase") == Phase.ACTIVE, not permit["spec"].get("extends"))
    )


def other_grants(user: str, permit: Manifest) -> list[Manifest]:
    """The rows of `status.grants` for other subjects, who lose that access too."""
    own = subject({"kind": "User", "name": user}, "")
    return [row for row in (permit.get("status") or {}).get("grants") or () if row["subject"] != own]


def may_reach_anybody(permit: Manifest) -> bool:
    """Whether the permit may grant access to a user whom it does not name: to a group, or to subjects that are not known."""
    subjects = (row["subject"] for row in (permit.get("status") or {}).get("grants") or ())
    return not _is_rendered(permit) or any(name == ANYBODY or name.startswith("Group/") for name in subjects)


def approved_before_start(user: str, permit: Manifest) -> bool:
    """Whether the permit has an approval of the user, and can still start."""
    status = permit.get("status") or {}
    reviewers = (approval["reviewer"]["name"] for approval in (status.get("review") or {}).get("approvals") or ())
    return status.get("phase") not in (*ENDED, Phase.ACTIVE) and user in reviewers


def binding_queries(permit: Manifest) -> list[Query]:
    """The lists that may have a binding from the time of an ended permit. Empty if a complete search has found none."""
    status = permit.get("status") or {}
    remains = active_of(status).get("remains") or {}
    objects = remains.get("objects") or ()
    is_complete = remains.get("count") == len(objects) and not remains.get("unchecked")
    if not needs_search(status) or (is_complete and not any(entry["kind"] in BINDINGS for entry in objects)):
        return []
    return [query for query in queries(permit | {"status": _without_search(status)}) if query.kind in BINDINGS]


def outlives(user: str, status: Manifest, query: Query, live: Manifest) -> bool:
    """Whether a binding names the user now, and was written since the start of the permit."""
    binding = Binding.of(live | {"apiVersion": f"{query.group}/v1", "kind": query.kind})  # a list omits both
    found = (active_of(status).get("remains") or {}).get("objects") or ()
    is_listed = (query.kind, binding.namespace, binding.name) in (
        (entry["kind"], entry.get("namespace", ""), entry["name"]) for entry in found
    )
    return subject({"kind": "User", "name": user}, "") in binding.subjects and (
        is_listed or remaining_entry(_without_search(status), query, live["metadata"]) is not None
    )


def _without_search(status: Manifest) -> Manifest:
    """The status without the result of the controller's search.

    The controller repeats only its failed lists, and skips later objects. A user can have replaced a binding since then.
    """
    return with_active(status, {"remains": {}})


def _is_rendered(permit: Manifest) -> bool:
    return bool((permit.get("status") or {}).get("request"))
