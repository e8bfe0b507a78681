"""Lets the permit commands and the console compare users as the controller does."""

from collections.abc import Iterable

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden, Gone, Invalid
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.kube.published_settings import controller_namespace, read_binding, read_settings
from copyhold.policy.permits.status.iam import is_session, with_shared_uid
from copyhold.policy.platforms import NO_PRESET, Preset
from copyhold.policy.published_settings import combine


async def preset_for(reader: ClusterReader, actors: Iterable[Manifest]) -> Preset:
    """The controller's preset. It is read only if it matters for one of these actors. Raises Unavailable."""
    if not any(map(is_session, actors)):
        return NO_PRESET
    try:
        controllers = await read_settings(reader, controller_namespace(await read_binding(reader)))
    except Forbidden, Gone, Invalid:
        return NO_PRESET  # a permit that was requested under a preset has `sharedUid` itself
    preset: Preset = combine(controllers).values.get("platform", NO_PRESET)
    return preset


async def comparable(reader: ClusterReader, actor: Manifest) -> Manifest:
    """The actor to compare with the requesters of permits. Raises Unavailable."""
    return with_shared_uid(actor, await preset_for(reader, [actor]))
