"""Maps between the status of a library's owner and the status of a parent, so that the owner's own fields stay untouched.

| In the owner | For the reconciler |
| --- | --- |
| `processedItems` | the same |
| `targetRecords` | `records`, a name that an owner may well use itself |
| the condition `Ready` | the only condition |
| nothing | `size` |
"""

from collections.abc import Mapping
from typing import Any

from apis.meta import Manifest, Ref
from apis.record import Record
from policy.inventory import status_items

ITEMS, INDEX = "processedItems", "targetRecords"
_NAMES = {ITEMS: ITEMS, INDEX: "records"}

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


def ready_in(status: Manifest) -> Manifest | None:
    """The Ready condition of a status."""
    return next(filter(_is_ready, status.get("conditions") or ()), None)


def _is_ready(condition: Any) -> bool:
    return isinstance(condition, dict) and condition.get("type") == "Ready"


def as_parent(owner: Manifest, generation: int) -> Manifest:
    """The owner as the reconciler sees it: without its spec, in the generation from which the caller built the targets."""
    stored, metadata = owner.get("status") or {}, owner["metadata"]
    status = {inner: stored[outer] for outer, inner in _NAMES.items() if stored.get(outer) is not None}
    if ITEMS in status:
        index, items = status.get("records"), status[ITEMS]
        status["size"] = index.get("count") if isinstance(index, dict) else len(items) if isinstance(items, list) else 0
    if (ready := ready_in(stored)) is not None:
        status["conditions"] = [{"lastTransitionTime": metadata["creationTimestamp"]} | ready]
    identity = {"apiVersion": owner["apiVersion"], "kind": owner["kind"]}
    return identity | {"metadata": metadata | {"generation": generation}, "status": status}


def owner_patch(stored: Manifest, patch: Manifest) -> Manifest:
    """The merge patch for the owner's status, given the reconciler's. It is empty if the server would store nothing new."""
    result = {outer: patch[inner] for outer, inner in _NAMES.items() if inner in patch}
    wanted, known = ready_in(patch), ready_in(stored)
    # The owner's schema may prune fields of a condition, such as observedGeneration.
    same = wanted is None or (known is not None and all(known.get(name, value) == value for name, value in wanted.items()))
    if wanted is not None and (result or not same):
        others = stored.get("conditions") or []
        result["conditions"] = [wanted if _is_ready(each) else each for each in others] if known else [*others, wanted]
    return result


def sample(now: str, *, sharded: bool) -> Manifest:
    """A status with every field that the reconciler writes, to test an owner's schema in a server-side dry run."""
    texts = dict.fromkeys(("resource", "account", "uid", "payload", "fields", "seen", "message"), "sample")
    values: Manifest = texts | dict.fromkeys(("cluster_scoped", "created", "pending"), True) | {"last_apply": now, "gone": now}
    record = Record(Ref("example.com", "v1", "Sample", "sample", "sample"), unit="", tenant="", **values)
    ready = {"type": "Ready", "status": "Unknown", "reason": "Progressing", "message": "processing"}
    status: Manifest = {
        ITEMS: status_items([record]),
        "conditions": [ready | {"observedGeneration": 1, "lastTransitionTime": now}],
    }
    index = {"count": 1, "ready": 1, "shards": [{"name": "sample", "count": 1, "digest": "sample"}]}
    return status | ({"records": index} if sharded else {})


def pruned_fields(sent: Manifest, answered: Manifest) -> list[str]:
    """The fields of a patch from `owner_patch` that the server would not store whole."""
    lost = [name for name in _NAMES if name in sent and not _contains(answered.get(name), sent[name])]
    return [*lost, *([] if "status" in (ready_in(answered) or {}) else ["conditions"])]


def _contains(found: Any, wanted: Any) -> bool:
    """Whether a value is stored. The schema may have added defaults."""
    if isinstance(wanted, Mapping):
        return isinstance(found, Mapping) and all(_contains(found.get(name), inner) for name, inner in wanted.items())
    if isinstance(wanted, list):
        return isinstance(found, list) and len(found) == len(wanted) and all(map(_contains, found, wanted))
    return bool(found == wanted)
