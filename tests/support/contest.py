"""A client that keeps deleting a target."""

from copyhold.policy.write.backoff import FIGHT_LIMIT
from tests.support.api import Manifest, eventually
from tests.support.stage import Stage


def delete_until_contested(stage: Stage, parent: Manifest, target: Manifest) -> int:
    """Delete the target whenever it exists, until the parent is not Ready because of it. Returns the number of deletions."""
    deleted: set[str] = set()

    def contested() -> bool:
        conditions = stage.read(parent)["status"]["conditions"]
        ready = next(each for each in conditions if each["type"] == "Ready")
        if ready["status"] == "False" and "another client keeps deleting" in ready["message"]:
            return "Contested" in ready["reason"] + ready["message"]
        found = stage.api.get(target)
        if found.status == 200 and len(deleted) < 3 * FIGHT_LIMIT:
            deleted.add(found.body["metadata"]["uid"])
            stage.api.delete(target).expect(200, 202, 404)
        return False

    eventually(contested, timeout=10)
    return len(deleted)
