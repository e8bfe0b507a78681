"""Waits until the cache has the current version of a Template (ADR 31)."""

import asyncio

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Invalid, Unavailable
from copyhold.manager.controller.cache import Cache
from copyhold.manager.kube.interfaces import ClusterReader

PAUSES = (0.0, 0.02, 0.05, 0.1, 0.25, 0.5, 1.0, 1.0, 2.0, 2.0, 3.0)
"""Seconds to wait before each comparison with the API server."""


async def catch_up(reader: ClusterReader, cache: Cache, template: Ref) -> None:
    """Return when the cached Template is current, or when it does not exist. Raises Unavailable after the last pause."""
    resource = await reader.resource(template.api_version, template.kind)
    for pause in PAUSES:
        await asyncio.sleep(pause)
        try:
            stored = await reader.get(resource, template.namespace, template.name, metadata=True)
        except Invalid:
            stored = None  # no object can have this name: rendering reports the Template as missing
        shown = cache.template(template)
        if stored is None or (shown is not None and _uid_and_generation(shown) == _uid_and_generation(stored)):
            return
    raise Unavailable(f"{template}: the controller has not received the latest version of the Template yet, and retries")


def _uid_and_generation(template: Manifest) -> tuple[str, int]:
    return template["metadata"]["uid"], template["metadata"]["generation"]
