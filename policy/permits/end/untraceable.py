"""Notes the access that can outlive a permit, and that no search can find. It follows from the grants, and is no finding."""

from collections.abc import Mapping
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.permissions.grants import overlaps
from copyhold.policy.permits.permissions.risks import Risk, risks_of

_IDENTITIES = ("users", "groups", "serviceaccounts", "nodes")


def untraceable_note(status: Manifest) -> str:
    """What Copyhold cannot check for this permit, as a sentence without a full stop. Empty if it has never granted that."""
    if not (active := status.get("active")):
        return ""
    grants = [*(status.get("grants") or ()), *(active.get("addedGrants") or ())]
    risks = risks_of(grants)
    possible = {
        "created ServiceAccount tokens": any(overlaps(row, ("create",), ("",), ("serviceaccounts/token",)) for row in grants),
        "impersonated others": any(map(_impersonates, grants)),
        "used the credentials of Pods": Risk.WORKLOADS in risks or Risk.EXEC in risks,
        "used permissions that could not be determined": Risk.UNRESOLVED in risks,
    }
    if not (actions := [action for action, granted in possible.items() if granted]):
        return ""
    listed = " or ".join(filter(None, (", ".join(actions[:-1]), actions[-1])))
    return f"Copyhold cannot check whether the holder has {listed}"


def _impersonates(grant: Mapping[str, Any]) -> bool:
    plain = {**grant, "verbs": [verb.partition(":")[0] for verb in grant.get("verbs") or ()]}  # as in `impersonate:user-info`
    return overlaps(plain, ("impersonate",), ("", "authentication.k8s.io"), _IDENTITIES)
