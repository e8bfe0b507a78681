"""Recognises a permit that is a copy of an earlier one, such as one that was restored from a backup. It grants nothing."""

from datetime import timedelta

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.plan.postponing.restore import arrives_restored, is_restored

ADMISSION_TIME = timedelta(minutes=2)
"""The longest time between the signature of a request and its creation. The API server ends a request after one minute."""

MESSAGE = (
    "this is a copy of an earlier permit, so it grants nothing: to request access again, run `copyhold permit request`, "
    "or create a manifest without spec.requester, finalizers, restore labels and status"
)


def arrives_as_copy(sent: Manifest) -> bool:
    """Whether the manifest of a create was saved from a stored permit. Its fields are not validated yet."""
    signatures = _field(_field(sent.get("spec"), "requester"), "seal"), _field(sent.get("status"), "transitions")
    return any(signatures) or arrives_restored(KIND, sent)


def is_copy(permit: Manifest) -> bool:
    """Whether a stored permit is a copy. If it was created while the webhook was not registered, it has the old signature."""
    seal = (permit["spec"].get("requester") or {}).get("seal") or {}
    late = "time" in seal and parse_time(permit["metadata"]["creationTimestamp"]) - parse_time(seal["time"]) > ADMISSION_TIME
    return bool(seal.get("restored")) or late or is_restored(Parent(KIND, permit))


def _field(holder: object, name: str) -> object:
    return holder.get(name) if isinstance(holder, dict) else None
