"""Sets a new APIService to Available if this server serves it locally."""

from datetime import datetime

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.kinds import times


def make(service: Manifest, now: datetime) -> None:
    """Mark an APIService as Available if it has no Service, which means that it is local."""
    if service["spec"].get("service"):
        return
    condition = {
        "type": "Available",
        "status": "True",
        "lastTransitionTime": times.seconds(now),
        "reason": "Local",
        "message": "Local APIServices are always available",
    }
    service["status"] = {"conditions": [condition]}
