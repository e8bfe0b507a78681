"""The lag of the watch of Templates, waited out where no later pass would make up for it (ADR 31)."""

import asyncio

from apis.meta import Manifest, Ref
from apis.problems import Invalid, Unavailable
from manager.controller.cache import Cache
from manager.kube.interfaces import ClusterReader

PAUSES = (0.0, 0.02, 0.05, 0.1, 0.25, 0.5, 1.0, 1.0, 2.0, 2.0, 3.0)
"""Seconds that a watch is given before each read, until one finds it up to date."""


async def catch_up(reader: ClusterReader, cache: Cache, template: Ref) -> None:
    """Return when the watch shows a Template with the text that the server has now, or when the server has none.

    Raises Unavailable when it does not within `PAUSES`, and the problems of reading.
    """
    resource = await reader.resource(template.api_version, template.kind)
    for pause in PAUSES:
        await asyncio.sleep(pause)
        try:
            stored = await reader.get(resource, template.namespace, template.name, metadata=True)
        except Invalid:
            stored = None  # no object can have this name: rendering says that the Template is missing
        shown = cache.template(template)
        if stored is None or (shown is not None and _edition(shown) == _edition(stored)):
            return
    raise Unavailable(f"{template}: the watch of Templates has not shown its latest change yet; it is tried again")


def _edition(template: Manifest) -> tuple[str, int]:
    return template["metadata"]["uid"], template["metadata"]["generation"]
