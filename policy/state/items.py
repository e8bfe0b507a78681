"""Converts records to the items of `status.processedItems`, and back.

A small inventory is stored in this form, which users can read. Here, an *item* is one entry of that list.
"""

from collections.abc import Iterable
from sys import intern

from copyhold.apis.intent import Pace, Policy
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.reasons import CHECKS, Reason
from copyhold.apis.record import Record
from copyhold.policy.state.packing import (
    pack_digests,
    pack_fields,
    pack_people,
    pack_restart,
    pack_seen,
    pack_sharers,
    unpack_digests,
    unpack_fields,
    unpack_people,
    unpack_restart,
    unpack_seen,
    unpack_sharers,
)
from copyhold.policy.state.values import (
    cut,
    decode_change,
    encode_change,
    message_limit,
    non_empty,
    parse_reason,
    shared_policy,
    unreadable,
    with_until,
)


def status_items(records: Iterable[Record]) -> list[Manifest]:
    """The items of `status.processedItems`, sorted by key. Empty values are left out, and long messages are truncated."""
    ordered = sorted(records, key=lambda record: record.key)
    limit = message_limit(ordered)
    return [_item(record, limit) for record in ordered]


def records_of(items: Iterable[Manifest]) -> dict[Key, Record]:
    """Parse the output of `status_items`. Raises Blocked (Unresolved) for an invalid item."""
    try:
        return {record.key: record for record in map(_record_of, items)}
    except (KeyError, TypeError, ValueError, AttributeError) as error:
        raise unreadable(f"status.processedItems has an item that cannot be read ({type(error).__name__})") from error


def _item(record: Record, limit: int) -> Manifest:
    ref = record.ref
    item = non_empty(
        group=ref.group,
        version=ref.version,
        kind=ref.kind,
        namespace=ref.namespace,
        name=ref.name,
        tenant=record.tenant,
        uid=record.uid,
        resource=record.resource,
        unit=record.unit,
        resourceGroup=record.group_id,
        item=record.item,
        itemDigest=record.item_digest,
        sharers=pack_sharers(record.sharers) if record.sharers else "",
        restart=pack_restart(record.restart) if record.restart else "",
        exclusive=pack_digests(record.exclusive) if record.exclusive else "",
        scope=record.scope,
        basis=record.basis,
        generated=record.generated,
        original=record.original,
        templated=record.templated,
        selected=record.selected,
        delayed=record.delayed,
        note=record.note,
        stamp=record.stamp,
        people="" if record.people is None else pack_people(record.people),
        payload=record.payload,
        baseline=record.baseline,
        fields=pack_fields(record.fields),
        seen=pack_seen(record.seen),
    )
    item["status"] = {"type": "Ready", "status": ready_status(record), "reason": str(record.reason)} | non_empty(
        check=CHECKS.get(record.reason, ""),
        message=cut(record.message, limit),
        created=record.created,
        clusterScoped=record.cluster_scoped,
        lastApply=record.last_apply,
        pending=record.pending,
        gone=record.gone,
        account=record.account,
    )
    item["status"]["policy"] = _stored_policy(record.policy)
    if record.change:
        item["change"] = encode_change(record.change)
    return item


def _stored_policy(policy: Policy) -> Manifest:
    stored: Manifest = {
        "creation": str(policy.creation),
        "protect": policy.protect,
        "force": policy.force,
        "deletion": str(policy.deletion),
    }
    if policy.rollout is Pace.IMMEDIATE:
        stored["rollout"] = str(policy.rollout)
    if policy.confirm_deletion:
        stored["confirmDeletion"] = True
    if policy.disposable:
        stored["disposable"] = True
    if policy.until:
        stored["until"] = policy.until
    return stored


def _record_of(item: Manifest) -> Record:
    """Parse one item. Texts that many records share are interned, to save memory."""
    status = item["status"]
    get = item.get
    policy = status["policy"]
    immediate = policy.get("rollout") == Pace.IMMEDIATE
    choices = immediate, policy.get("confirmDeletion", False), policy.get("disposable", False)
    record = Record(
        ref=Ref(*map(intern, (get("group", ""), get("version", ""), item["kind"], get("namespace", ""), item["name"]))),
        resource=intern(get("resource", "")),
        cluster_scoped=status.get("clusterScoped", False),
        unit=intern(get("unit", "")),
        tenant=intern(get("tenant", "")),
        policy=shared_policy(policy["creation"], policy["protect"], policy["force"], policy["deletion"], *choices),
        account=intern(status.get("account", "")),
        uid=get("uid", ""),
        created=status.get("created", False),
        pending=status.get("pending", False),
        payload=get("payload", ""),
        item_digest=get("itemDigest", ""),
        sharers=unpack_sharers(item["sharers"]) if "sharers" in item else None,
        restart=unpack_restart(item["restart"]) if "restart" in item else None,
        exclusive=unpack_digests(item["exclusive"]) if "exclusive" in item else None,
        scope=intern(get("scope", "")),
        baseline=get("baseline", ""),
        fields=unpack_fields(get("fields", "")),
        seen=unpack_seen(get("seen", "")),
        last_apply=intern(status.get("lastApply", "")),
        ok=status["status"] == "True",
        reason=_reason_of(status),
        message=status.get("message", ""),
        gone=status.get("gone", ""),
        change=decode_change(item["change"]) if "change" in item else None,
        group_id=intern(get("resourceGroup", "")),
        item=get("item", ""),
        basis=intern(get("basis", "")),
        generated=get("generated", False),
        original=get("original", False),
        templated=get("templated", False),
        selected=get("selected", False),
        delayed=get("delayed", False),
        note=intern(get("note", "")),
        stamp=intern(get("stamp", "")),
        people=unpack_people(item["people"]) if "people" in item else None,
    )
    return with_until(record, policy["until"]) if "until" in policy else record


def _reason_of(status: Manifest) -> Reason:
    """The reason of a record. One that is stored as PruneBlocked may name a more exact reason in `check`."""
    reason = parse_reason(status["reason"])
    if reason is not Reason.PRUNE_BLOCKED:
        return reason
    return next((exact for exact, check in CHECKS.items() if check == status.get("check")), reason)


def ready_status(record: Record) -> str:
    """The status of a target's Ready condition."""
    if record.ok:
        return "True"
    return "Unknown" if record.reason in (Reason.WAITING, Reason.UNRESOLVED) else "False"
