"""Keeps a target that has become a Helm hook, because v2 instances do not apply hooks."""

from collections.abc import Iterable

from copyhold.apis.meta import Ref
from copyhold.apis.record import Record


def orphaning_hooks(record: Record, hooks: Iterable[Ref]) -> Record:
    """The record of a target that is no longer applied, with the deletion policy Orphan if the chart has it as a hook."""
    return record.orphaning() if any(_is_target(hook, record) for hook in hooks) else record


def _is_target(hook: Ref, record: Record) -> bool:
    """Whether a hook is the recorded object. A hook without a namespace is in that of the unit."""
    key = record.key
    if (hook.group, hook.kind, hook.name) != (key.group, key.kind, key.name):
        return False
    return record.cluster_scoped or (hook.namespace or record.unit) == key.namespace
