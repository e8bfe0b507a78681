"""Ends the targets of a group of the Python library at its `until`. The records have that time, so nothing else is needed.

A program grants a RoleBinding until noon. Each record stores that time as its *end*, so a later call prunes the binding even if
it no longer passes the group. The reconciler does not see a group that has ended, so its last policy is copied to the records.
"""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime

from copyhold.apis.intent import Deletion, Group, Policy
from copyhold.apis.meta import Key
from copyhold.apis.problems import Invalid
from copyhold.apis.record import Record
from copyhold.policy.kube.contents import grants_access, has_data
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.render.documents import check_document


def has_ended(policy: Policy, now: datetime) -> bool:
    """Whether the `until` of a policy has passed."""
    return bool(policy.until) and parse_time(policy.until) <= now


def seconds_left(policies: Iterable[Policy], since: datetime, now: datetime) -> float | None:
    """Seconds until the first end after `since`. An end that has passed in the meantime gives 0."""
    times = {policy.until for policy in policies if policy.until}
    ends = (end for end in map(parse_time, times) if end > since)
    return min((max((end - now).total_seconds(), 0.0) for end in ends), default=None)


def stated_keys(groups: Iterable[Group]) -> set[Key]:
    """The identities that the rendered targets state. A cluster-scoped target may state a namespace."""
    keys: set[Key] = set()
    for group in groups:
        for manifest in group.rendered:
            with suppress(Invalid):  # the planner reports it
                keys.add(check_document(manifest, "").key)
    return keys


def with_ends(records: Mapping[Key, Record], groups: Sequence[Group], now: datetime) -> dict[Key, Record]:
    """The records, each with the `until` of its group. A group that has not ended takes precedence."""
    result = dict(records)
    # The last group wins: one that has not ended over one that has, and then one with Orphan over one with Remove.
    ordered = sorted(groups, key=lambda group: (not has_ended(group.policy, now), group.policy.deletion is Deletion.ORPHAN))
    for group in ordered:
        for stated in stated_keys([group]):
            if record := records.get(stated) or records.get(stated._replace(namespace="")):
                result[record.key] = _with_until(record, group.policy, now)
    result |= never_orphaned(result)
    return {key: _without_confirmation(record, now) for key, record in result.items()}


def never_orphaned(records: Mapping[Key, Record]) -> dict[Key, Record]:
    """The records of the roles and bindings that have an end, with `deletion: Remove`. Nothing would end an orphan."""
    return {key: _with_remove_policy(record) for key, record in records.items() if record.policy.until and grants_access(key)}


def revocable(records: Mapping[Key, Record], now: datetime) -> dict[Key, Record]:
    """The ended targets that are pruned even if the library's call fails. Data stays, because its checks cannot run then."""
    ended = (record for record in records.values() if has_ended(record.policy, now))
    return {record.key: record for record in ended if record.policy.deletion is Deletion.REMOVE and not has_data(record)}


def _with_remove_policy(record: Record) -> Record:
    return replace(record, policy=replace(record.policy, deletion=Deletion.REMOVE))


def _without_confirmation(record: Record, now: datetime) -> Record:
    """Drop `confirmDeletion` from a target that has ended, because it may grant access. Only data still waits."""
    if not has_ended(record.policy, now) or has_data(record):
        return record
    return replace(record, policy=replace(record.policy, confirm_deletion=False))


def _with_until(record: Record, policy: Policy, now: datetime) -> Record:
    """The record with the `until` of its group. If the group has ended, the record also gets its settings for the deletion."""
    if policy.deletion is Deletion.ORPHAN and has_ended(policy, now):
        record = record.orphaning()
    elif has_ended(policy, now) and not has_data(record):
        record = _with_remove_policy(record)
    if policy.confirm_deletion and has_ended(policy, now):
        record = replace(record, policy=replace(record.policy, confirm_deletion=True))
    if record.policy.until == policy.until:
        return record
    return replace(record, policy=replace(record.policy, until=policy.until))
