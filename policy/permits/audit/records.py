"""Decides which permits of a deleted namespace become PermitRecords, how long these stay, and how much of etcd they may take.

The metadata of a record has all that the controller reads later, so it never lists the permits themselves.
"""

from collections.abc import Collection
from datetime import datetime, timedelta
from typing import NamedTuple

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.copyhold.permitrecord import FINDING_LABEL, KIND, NAMESPACE_LABEL
from copyhold.apis.kind import Parent
from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.problems import Problem
from copyhold.policy.kube.canonical import canonical
from copyhold.policy.kube.conditions import condition
from copyhold.policy.kube.timestamps import format_time, later, parse_time
from copyhold.policy.permits.audit.excess import excess_of
from copyhold.policy.permits.status.period import period_of
from copyhold.policy.permits.status.schedule import kept_until

KEEP_UNTIL = f"{GROUP}/keep-until"
TENANT = f"{GROUP}/record-tenant"
SIZE = f"{GROUP}/record-size"

_MIB = 1024 * 1024
TENANT_LIMIT = 32 * _MIB
"""The bytes of one tenant's limited records. No ResourceQuota counts them, and a shared limit would let one tenant fill it."""

PATIENCE = timedelta(minutes=10)
"""How long a record that cannot be saved delays the deletion of its namespace."""

SAVED = "RecordSaved"
"""The condition that a permit has, with the status False, while its record cannot be saved."""

_METADATA = ("name", "namespace", "uid", "generation", "creationTimestamp", "deletionTimestamp")


class Usage(NamedTuple):
    """The bytes that one record counts against its tenant's limit."""

    tenant: str
    size: int


def record_of(permit: Parent, tenant: str, default_keep_for: str, now: datetime) -> Manifest | None:
    """The record of an ended permit, or None if its retention is over. A tenant chooses the `keepFor` of a local template."""
    until = kept_until(permit.status, deleting=True)
    if until is not None and permit.is_local:
        until = min(until, later(now, extended_seconds(default_keep_for or "0s")))
    if until is None or until <= now:
        return None
    conditions = [entry for entry in permit.status.get("conditions") or () if entry["type"] != SAVED]
    copy = permit.object | {
        "metadata": {field: value for field, value in permit.object["metadata"].items() if field in _METADATA},
        "status": permit.status | {"keepUntil": format_time(until), "conditions": conditions},
    }
    annotations = {KEEP_UNTIL: format_time(until)}
    # A tenant can make any number of requests and local permits. Access that the platform has granted is always recorded.
    if permit.is_local or not period_of(permit.status).start:
        annotations |= {TENANT: tenant, SIZE: str(len(canonical(copy)))}
    labels = {NAMESPACE_LABEL: permit.namespace} | ({FINDING_LABEL: "true"} if excess_of(permit.status) else {})
    metadata = {"name": permit.uid, "labels": labels, "annotations": annotations}
    return {"apiVersion": KIND.api_version, "kind": KIND.kind, "metadata": metadata, "permit": copy}


def usage_of(record: Manifest) -> Usage:
    """What a record counts for. Without the annotations, it counts for nothing."""
    annotations = record["metadata"].get("annotations") or {}
    size = annotations.get(SIZE, "")
    return Usage(annotations.get(TENANT, ""), int(size) if size.isdecimal() else 0)


def exceeded_limit(new: Usage, stored: Collection[Usage]) -> str:
    """Why a record does not fit. Empty if it does."""
    if new.size and sum(usage.size for usage in (new, *stored) if usage.tenant == new.tenant) > TENANT_LIMIT:
        return f"the PermitRecords of this tenant have reached their limit of {TENANT_LIMIT // _MIB} MiB"
    return ""


def is_due(record: Manifest, now: datetime) -> bool:
    """Whether the retention of a record is over. Without a valid time, the record stays."""
    try:
        return now >= parse_time((record["metadata"].get("annotations") or {}).get(KEEP_UNTIL, ""))
    except ValueError:
        return False


def with_failure(status: Manifest, problem: Problem, now: datetime) -> tuple[Manifest, datetime]:
    """The status of a permit whose record was not saved, and the time at which the permit is deleted without one."""
    conditions = {entry["type"]: entry for entry in status.get("conditions") or ()}
    before = conditions.get(SAVED)
    deadline = (parse_time(before["lastTransitionTime"]) if before else now) + PATIENCE
    message = f"the PermitRecord cannot be saved, so the audit trail is deleted at {format_time(deadline)}: {problem}"
    failed = condition(before, SAVED, "False", problem.reason, message, generation=1, now=format_time(now))
    return status | {"conditions": list((conditions | {SAVED: failed}).values())}, deadline
