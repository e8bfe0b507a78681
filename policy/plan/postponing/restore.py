"""Postpones creating targets while a restore from a backup may still bring them back.

A restore creates objects in any order. If Copyhold created a target first, the restore would skip it, and a generated password
would be lost.
"""

from collections.abc import Iterable, Mapping
from datetime import datetime

from copyhold.apis.kind import Kind, Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.kube.velero import RESTORE_LABEL, is_restored_by_velero
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.ssa.entries import PATCHER, below, entries_of, predates_object, with_entries
from copyhold.policy.ssa.ownership import applied_by, field_manager
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.ssa.writers import WIPED

CONDITIONAL_WAIT = 60.0
"""The wait in seconds for a target whose content may be generated only once: see `_is_conditional`."""

PLAIN_WAIT = 10.0
"""The wait in seconds for any other target of a restored parent."""

DATA_WAIT = 600.0
"""Replaces `CONDITIONAL_WAIT` for `DATA_KINDS` in a restored namespace. Velero creates all namespaces first, and then restores
one kind after the other. A tenant can make a namespace look restored, so a quota or a network policy must not wait that long."""

DATA_KINDS = frozenset({("", "Secret"), ("", "ConfigMap"), ("", "PersistentVolumeClaim")})


def origin_title(parent: Parent) -> str:
    """The parent's name in the origin annotation. Template instances write no origin."""
    kind = parent.kind
    if not kind.traits.native_status or not kind.origins:
        return ""
    return f"{kind.kind if kind.traits.in_controller else kind}/{parent.namespace}/{parent.name}"


def await_restore(
    decisions: Iterable[Decision], parent: Parent, namespaces: Mapping[str, Manifest], now: datetime
) -> tuple[list[Decision], float | None]:
    """Turn the creates that must wait into Skip AwaitingRestore. Also returns the seconds until the first wait ends."""
    if parent.traits.temporary or not parent.kind.origins:
        return list(decisions), None

    parent_age = age(parent.object, now) if is_restored(parent) else None
    result: list[Decision] = []
    waits: list[float] = []
    for decision in decisions:
        if decision.verb == Verb.CREATE and (left := _seconds_left(decision, parent, parent_age, namespaces, now)) > 0:
            limit = f"{DATA_WAIT / 60:.0f} minutes" if left > CONDITIONAL_WAIT else "a minute"
            message = f"a restore from a backup may still create it; if not, Copyhold creates it within {limit}"
            decision = Decision(decision.item, Verb.SKIP, Reason.AWAITING_RESTORE, message)
            waits.append(left)
        result.append(decision)
    return result, min(waits, default=None)


def is_restored(parent: Parent) -> bool:
    """Whether Velero has labelled the parent, or it was created with Copyhold's finalizer already on it."""
    metadata = parent.object["metadata"]
    if RESTORE_LABEL in (metadata.get("labels") or {}):
        return True
    if parent.kind.finalizer not in parent.finalizers:
        return False

    # Copyhold adds its finalizer with a patch. Without such a patch since the creation, the finalizer came with the object.
    path = ("f:metadata", "f:finalizers", f'v:"{parent.kind.finalizer}"')
    owners = [entry for entry in entries_of(parent.object) if below(entry, path) is not None and entry.get("manager") != WIPED]
    if not parent.traits.in_controller and not owners:
        return False  # without a spec, it was created with no managedFields, so no update is tracked
    added = (entry for entry in owners if entry.get("manager") == PATCHER)
    return not any(entry.get("time", "") >= metadata.get("creationTimestamp", "") for entry in added)


def arrives_restored(kind: Kind, sent: Manifest) -> bool:
    """`is_restored` for the manifest of a create, whose managedFields may be those of the backup."""
    return is_restored(Parent(kind, with_entries(sent, [])))


def was_restored(target: Manifest) -> bool:
    """Whether a target was created after a parent's managedFields entry, as in a restore. The parent may follow much later."""
    metadata = target["metadata"]
    managers = set(map(field_manager, applied_by(target)))
    applied = (entry for entry in entries_of(target) if entry.get("manager") in managers)
    if "deletionTimestamp" in metadata:  # the finalizer of a v2 target must not wait for an instance that is never restored
        return False
    return any(predates_object(entry, metadata) for entry in applied)


def _seconds_left(
    decision: Decision, parent: Parent, parent_age: float | None, namespaces: Mapping[str, Manifest], now: datetime
) -> float:
    """The seconds until a target may be created. `parent_age` is None unless the parent was restored."""
    desired = decision.item.desired
    record = decision.item.record
    conditional = desired is not None and _is_conditional(desired)

    # A restored parent waits for the targets that it has not applied yet.
    left = 0.0
    if parent_age is not None and (record is None or not record.uid):
        if conditional:
            left = CONDITIONAL_WAIT - parent_age
        elif origin_title(parent):  # an instance would overwrite such a target anyway
            left = PLAIN_WAIT - parent_age

    # Any parent waits for a conditional target in a restored namespace.
    namespace = namespaces.get(decision.key.namespace) if conditional else None
    if namespace is not None and is_restored_by_velero(namespace["metadata"]):
        left = max(left, _namespace_wait(decision.key, namespace, parent, now) - age(namespace, now))
    return left


def _is_conditional(desired: Desired) -> bool:
    """Whether the parent would keep the content of a restored object."""
    ignores_fields = desired.write_options.take and desired.write_options.ignore
    return bool(desired.policy.condition or desired.keeps_content or ignores_fields or desired.write_options.generated)


def _namespace_wait(key: Key, namespace: Manifest, parent: Parent, now: datetime) -> float:
    """The whole wait in seconds for a target in a restored namespace.

    Velero restores custom resources after `DATA_KINDS`. A parent that it has restored since then shows that they are done.
    """
    data_is_restored = RESTORE_LABEL in parent.labels and age(parent.object, now) <= age(namespace, now)
    return DATA_WAIT if (key.group, key.kind) in DATA_KINDS and not data_is_restored else CONDITIONAL_WAIT


def age(manifest: Manifest, now: datetime) -> float:
    """The seconds since an object was created."""
    created = manifest["metadata"].get("creationTimestamp")
    return (now - parse_time(created)).total_seconds() if created else float("inf")
