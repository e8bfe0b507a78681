"""Reads the permits that earlier releases have signed or denied."""

from collections.abc import Mapping

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.kube.conditions import ready_of


def is_kept_denial(permit: Manifest) -> bool:
    """Whether release 0.1.0 denied the permit. That release kept a denied permit until a user ended it.

    Its `spec.requester.seal` has no time. Only the wording of the Ready message shows that 0.1.0 also wrote the denial.
    """
    status, seal = permit.get("status") or {}, ((permit.get("spec") or {}).get("requester") or {}).get("seal")
    denied = status.get("phase") == Phase.DENIED and ready_of(status).get("message", "").startswith("request was denied")
    return denied and not status.get("keepUntil") and seal is not None and "time" not in seal


def signed_seal(seal: object) -> Manifest:
    """The field `seal` in the signed text of a requester. Release 0.1.0 stored only key and signature, and omitted it."""
    rest = {key: value for key, value in seal.items() if key not in ("key", "signature")} if isinstance(seal, Mapping) else {}
    return {"seal": rest} if rest else {}
