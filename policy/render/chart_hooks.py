"""Keeps a target that has become a Helm hook, because v2 instances do not apply hooks."""

from collections.abc import Iterable

from copyhold.apis.meta import Ref
from copyhold.apis.record import Record


def orphaning_hooks(record: Record, hooks: Iterable[Ref]) -> Record:
    """The record of a target that is no longer applied, with the deletion policy Orphan if the chart has it as a hook."""
    key = record.key
    named = any(
        (hook.group, hook.kind, hook.name) == (key.group, key.kind, key.name)
        and (record.cluster_scoped or (hook.namespace or record.unit) == key.namespace)
        for hook in hooks
    )
    return record.orphaning() if named else record
