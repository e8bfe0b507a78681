"""A permit that has ended, as a review of a period finds it."""

import json

from copyhold.apis.meta import Manifest
from tests.manager.permits.lifecycle import Life
from tests.support.permit.activity import BEGUN, EXPIRED, at
from tests.support.permits import role_binding


def ended_permit(name: str, namespace: str, start: int) -> Manifest:
    """A permit of ten minutes with the binding `own`."""
    made = json.loads(json.dumps(Life().active().permit).replace("solar", namespace))
    made["metadata"] |= {"name": name, "uid": name}
    status = made["status"]
    status["request"]["resources"][0]["targets"] = [role_binding("own", namespace, "admin", "alice")]
    changes = (BEGUN | {"timestamp": at(start), "until": at(start + 10)}, EXPIRED | {"timestamp": at(start + 10)})
    status["transitions"] = [status["transitions"][0] | each for each in changes]
    return made
