"""An index of the watched objects that name a permit in their metadata, whether or not that permit exists."""

from dataclasses import dataclass

from copyhold.apis.meta import Key
from copyhold.manager.kube.interfaces import Event, Resource
from copyhold.policy.ssa.permit_marks import PermitMarks, permit_marks


@dataclass(slots=True)
class TemporaryTarget:
    """One object, and the attempts to revoke it since its last change."""

    resource: Resource
    permits: tuple[PermitMarks, ...]
    retry_at: float = 0.0  # monotonic seconds
    problem: str = ""  # the last one that was logged


class TemporaryTargets(dict[Key, TemporaryTarget]):
    """The controller passes the watch events of all targets to `changed`."""

    def changed(self, resource: Resource, key: Key, event: Event) -> None:
        """Add, replace or remove the entry of an object."""
        permits = () if event.type == "DELETED" else tuple(permit_marks(key, event.object["metadata"]))
        if permits:
            self[key] = TemporaryTarget(resource, permits)
        else:
            self.pop(key, None)
