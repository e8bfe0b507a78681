"""Keeps the finalizer on a v1 or legacy Template while instances refer to it.

A Template owns the cluster-scoped objects of its TemplateInstances. If admission was bypassed to delete a Template that is in
use, the finalizer keeps it and these objects until its last instance is deleted or changed. Until then it still renders.
"""

from collections.abc import Sequence

import structlog

from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import Key, Manifest
from copyhold.manager.stakater.finalizers import desired_finalizers, write
from copyhold.manager.stakater.library import TemplateLoop

log = structlog.get_logger("copyhold")

MAX_LISTED_USERS = 10
"""The maximum number of instances that a message names."""

_DELETE_INSTANCES = "first delete these instances, which can delete their objects and the data in them"


class V1TemplateLoop(TemplateLoop[str]):
    """Adds the finalizer to Templates, and removes it from a deleted Template that no instance uses."""

    async def _settle(self, key: Key, template: Manifest) -> None:
        kind = find(key.group, key.kind)
        assert kind is not None  # noqa: S101 - the cache has only Templates of known kinds
        finalizers = desired_finalizers(template, kind.finalizer, used=self._is_used(key, template))
        if finalizers is not None:
            await write(self._cluster, kind, template, finalizers)

    def _is_used(self, key: Key, template: Manifest) -> bool:
        users = list(self._cache.instances_of(key))
        message = blocked_message(key, users) if users and "deletionTimestamp" in template["metadata"] else ""
        if message != self._noted.get(key, ""):
            self._noted[key] = message
            if message:
                log.warning("template cannot be deleted", template=str(key), message=message)
        return bool(users)


def blocked_message(key: Key, users: Sequence[Parent | str], remedy: str = _DELETE_INSTANCES) -> str:
    """The message for a Template that cannot be deleted. It names the first instances that use it, and a remedy."""
    names = ", ".join(sorted(map(str, users))[:MAX_LISTED_USERS]) + (
        f" and {len(users) - MAX_LISTED_USERS} more" if len(users) > MAX_LISTED_USERS else ""
    )
    return f"{key} is still used by {names}: {remedy}"
