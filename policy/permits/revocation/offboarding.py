"""Selects the permits of a user who leaves, and the order in which to end them."""

from collections.abc import Iterable, Sequence

from apis.copyhold.permitstatus import Phase
from apis.meta import Manifest, text_at
from policy.permits.approval.actors import same
from policy.permits.approval.iam import with_shared_uid
from policy.permits.permissions.grantees import is_grantee
from policy.permits.permissions.grants import ANYBODY
from policy.permits.permissions.roles import subject
from policy.permits.phases.schedule import ENDED
from policy.permits.templates.parameters import strings_in_params
from policy.platforms import NO_PRESET, Preset


def permits_of(user: str, permits: Sequence[Manifest], preset: Preset = NO_PRESET) -> list[Manifest]:
    """The permits in any phase that the user requested, also under another name with the same UID, or that name the user."""
    requesters = [with_shared_uid(each["spec"].get("requester") or {}, preset) for each in permits]
    identities = {each.get("uid"): each for each in requesters if each.get("name") == user}.values()
    return [
        permit
        for permit, requester in zip(permits, requesters, strict=True)
        if any(same(requester, each) for each in identities)
        or (is_grantee(permit["status"], user) if _is_rendered(permit) else user in strings_in_params(permit))
    ]


def in_ending_order(permits: Iterable[Manifest]) -> list[Manifest]:
    """The permits that have not ended. Those that could start in the meantime come first, and follow-ups before other permits."""
    remaining = (each for each in permits if text_at(each, "status", "phase") not in ENDED)
    return sorted(remaining, key=lambda each: (text_at(each, "status", "phase") == Phase.ACTIVE, not each["spec"].get("extends")))


def other_grants(user: str, permit: Manifest) -> list[Manifest]:
    """The rows of `status.grants` for other subjects, who lose that access too."""
    own = subject({"kind": "User", "name": user}, "")
    return [row for row in (permit.get("status") or {}).get("grants") or () if row["subject"] != own]


def may_reach_anybody(permit: Manifest) -> bool:
    """Whether the permit may grant access to a user whom it does not name: to a group, or to subjects that are not known."""
    subjects = (row["subject"] for row in (permit.get("status") or {}).get("grants") or ())
    return not _is_rendered(permit) or any(each == ANYBODY or each.startswith("Group/") for each in subjects)


def _is_rendered(permit: Manifest) -> bool:
    return bool((permit.get("status") or {}).get("request"))
