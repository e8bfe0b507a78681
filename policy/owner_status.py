"""Maps between the status of a library's owner and the status of a parent, so that the owner's own fields stay untouched.

| In the owner | For the reconciler |
| --- | --- |
| `processedItems` | the same |
| `targetRecords` | `records`, a name that an owner may well use itself |
| the condition of the type that the caller names | `Ready`, the only condition |
| nothing | `size` |
| `conditionType` in `targetRecords`, or else in each item | nothing |
"""

from collections.abc import Mapping
from typing import Any

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.record import Record
from copyhold.apis.seen import RemovalDigest
from copyhold.policy.state.items import status_items
from copyhold.policy.state.values import REASONS

ITEMS, INDEX, READY = "processedItems", "targetRecords", "Ready"
_NAMES = {ITEMS: ITEMS, INDEX: "records"}
_WRITER = "conditionType"

SCHEMA = f"""\
{ITEMS}:
  type: array
  items: {{type: object, x-kubernetes-preserve-unknown-fields: true}}
{INDEX}:
  type: object
  x-kubernetes-preserve-unknown-fields: true
conditions:
  type: array
  items: {{type: object, x-kubernetes-preserve-unknown-fields: true}}
"""
"""The properties that the status of an owner's CRD needs."""


def ready_in(status: Manifest, type_: str = READY) -> Manifest | None:
    """The condition of this type in a status."""
    return next((each for each in status.get("conditions") or () if isinstance(each, dict) and each.get("type") == type_), None)


def as_parent(owner: Manifest, generation: int, type_: str = READY) -> Manifest:
    """The owner as the reconciler sees it: without its spec, in the generation from which the caller built the targets."""
    stored, metadata = owner.get("status") or {}, owner["metadata"]
    status = {inner: _with_writer(stored[outer], None) for outer, inner in _NAMES.items() if stored.get(outer) is not None}
    if ITEMS in status:
        index, items = status.get("records"), status[ITEMS]
        status["size"] = index.get("count") if isinstance(index, dict) else len(items) if isinstance(items, list) else 0
    if (ready := ready_in(stored, type_)) is not None:
        status["conditions"] = [{"lastTransitionTime": metadata["creationTimestamp"]} | ready | {"type": READY}]
    identity = {"apiVersion": owner["apiVersion"], "kind": owner["kind"]}
    return identity | {"metadata": metadata | {"generation": generation}, "status": status}


def owner_patch(stored: Manifest, patch: Manifest, type_: str = READY) -> Manifest:
    """The merge patch for the owner's status, given the reconciler's. It is empty if the server would store nothing new."""
    result = {outer: patch[inner] for outer, inner in _NAMES.items() if inner in patch}
    wanted, known = ready_in(patch), ready_in(stored, type_)
    wanted = None if wanted is None else wanted | {"type": type_}
    # The owner's schema may prune fields of a condition, such as observedGeneration.
    same = wanted is None or (known is not None and all(known.get(name, value) == value for name, value in wanted.items()))
    if wanted is not None and (result or not same):
        others = stored.get("conditions") or []
        result["conditions"] = [wanted if each is known else each for each in others] if known else [*others, wanted]
    return result


def with_writer(stored: Manifest, patch: Manifest, type_: str) -> Manifest:
    """A patch from `owner_patch` that also stores the caller's condition type with the inventory."""
    after = stored | patch
    name = INDEX if after.get(INDEX) else ITEMS
    if not after.get(name) or _writer(after) == type_:
        return patch
    return patch | {name: _with_writer(after[name], type_)}


def other_writer(stored: Manifest, type_: str) -> str | None:
    """The type of another condition that reports on the inventory, unless the program has removed or overwritten it."""
    conditions = (each for each in stored.get("conditions") or () if isinstance(each, dict))
    reported = [str(each.get("type")) for each in conditions if str(each.get("reason")) in REASONS]
    writer = _writer(stored)
    if writer is None:  # an inventory that names no writer belongs to any caller that has a condition
        writer = type_ if ready_in(stored, type_) else next(iter(reported), None)
    return writer if writer != type_ and writer in reported else None


def _writer(status: Manifest) -> str | None:
    part = status.get(INDEX) or next(iter(status.get(ITEMS) or ()), None)
    return part.get(_WRITER) if isinstance(part, dict) else None


def _with_writer(part: Any, type_: str | None) -> Any:
    """The index or the items, with this condition type or without any. A damaged value stays as it is."""
    if isinstance(part, list):
        return [_with_writer(item, type_) for item in part]
    if not isinstance(part, dict):
        return part
    return part | {_WRITER: type_} if type_ else {name: value for name, value in part.items() if name != _WRITER}


def sample(now: str, *, sharded: bool) -> Manifest:
    """A status with every field that the reconciler writes, to test an owner's schema in a server-side dry run."""
    texts = dict.fromkeys(("resource", "account", "uid", "payload", "fields", "message"), "sample")
    values: Manifest = texts | dict.fromkeys(("cluster_scoped", "created", "pending"), True) | {"last_apply": now, "gone": now}
    record = Record(
        Ref("example.com", "v1", "Sample", "sample", "sample"), unit="", tenant="", seen=RemovalDigest("sample"), **values
    )
    ready = {"type": READY, "status": "Unknown", "reason": "Progressing", "message": "processing"}
    status: Manifest = {
        ITEMS: status_items([record]),
        "conditions": [ready | {"observedGeneration": 1, "lastTransitionTime": now}],
    }
    index = {"count": 1, "ready": 1, "shards": [{"name": "sample", "count": 1, "digest": "sample"}]}
    return status | ({"records": index} if sharded else {})


def pruned_fields(sent: Manifest, answered: Manifest, type_: str = READY) -> list[str]:
    """The fields of a patch from `owner_patch` that the server would prune, completely or in part."""
    lost = [name for name in _NAMES if name in sent and not _contains(answered.get(name), sent[name])]
    return [*lost, *([] if "status" in (ready_in(answered, type_) or {}) else ["conditions"])]


def _contains(found: Any, wanted: Any) -> bool:
    """Whether a value is stored. The schema may have added defaults."""
    if isinstance(wanted, Mapping):
        return isinstance(found, Mapping) and all(_contains(found.get(name), inner) for name, inner in wanted.items())
    if isinstance(wanted, list):
        return isinstance(found, list) and len(found) == len(wanted) and all(map(_contains, found, wanted, strict=True))
    return bool(found == wanted)
