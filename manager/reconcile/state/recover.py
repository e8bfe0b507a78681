"""Rebuilds a lost inventory from the labels and managedFields of live objects.

The inventory is lost if a parent is restored from a backup without its status. Each target still has a label with the UID
of its parent, and an entry in managedFields, which proves the ownership.
"""

from collections.abc import Iterable
from itertools import chain

from copyhold.apis.intent import Deletion, Policy
from copyhold.apis.kind import Parent
from copyhold.apis.meta import PARENT_PREFIX, PROTECTED, Key, Manifest, Ref
from copyhold.apis.problems import Forbidden, Gone
from copyhold.apis.record import Record
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.policy.ssa.ownership import entry_of, observe


async def recover(
    cluster: Cluster, parent: Parent, kinds: Iterable[Resource] | None = None, namespace: str = ""
) -> dict[Key, Record]:
    """Find the targets of a parent among `kinds`, or among all kinds that the client may list. `namespace` limits the search.

    The policy is unknown until the next apply. Until then, pruning deletes a created target and releases an adopted one.
    """
    selectors = [f"{PARENT_PREFIX}{parent.uid}"]
    if label := parent.traits.uid_label:
        selectors.append(f"{label}={parent.uid}")
    if kinds is None:
        kinds = await cluster.served()

    records: dict[Key, Record] = {}
    for resource in kinds:
        if not {"list", "patch", "delete"} <= resource.verbs:
            continue
        try:
            listings = [await cluster.list(resource, namespace, labels=selector, metadata=True) for selector in selectors]
        except Forbidden, Gone:
            continue
        for manifest in chain.from_iterable(listing.items for listing in listings):
            record = _recover_record(manifest, resource, parent)
            if record is not None:
                records[record.key] = record
    return records


def _recover_record(manifest: Manifest, resource: Resource, parent: Parent) -> Record | None:
    """The record for a labelled object, or None if its managedFields do not prove that it is the parent's."""
    live = observe(manifest)
    holding = live.held_by(parent.manager)
    if holding is None and not _has_uid_label(manifest, parent):
        return None

    protected = PROTECTED in (manifest["metadata"].get("labels") or {})
    ref = Ref.of(manifest)
    return Record(
        ref=ref,
        resource=resource.plural,
        cluster_scoped=not resource.namespaced,
        unit=ref.namespace,
        tenant="",
        policy=Policy(protect=protected, deletion=Deletion.ORPHAN if holding and holding.orphans else Deletion.REMOVE),
        uid=live.uid,
        created=holding is None or holding.mark == "created",
        fields=holding.fields if holding else "",
    )


def _has_uid_label(manifest: Manifest, parent: Parent) -> bool:
    """Whether another controller has applied the object for this parent, and has labelled it with the parent's UID.

    That controller has used the same field manager, so the label counts only if that manager owns it.
    """
    label = parent.traits.uid_label
    owned = (entry_of(manifest, parent.manager) or {}).get("f:metadata", {}).get("f:labels", {})
    return f"f:{label}" in owned and (manifest["metadata"].get("labels") or {}).get(label) == parent.uid
