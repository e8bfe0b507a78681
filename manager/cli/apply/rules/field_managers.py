"""How `copyhold apply` shares an object with kubectl and with other field managers."""

import orjson

from copyhold.apis.meta import Manifest
from copyhold.policy.deploying_tools import FIELD_MANAGER, is_entry_of_command
from copyhold.policy.ssa.entries import Entries, entries_of, with_owned
from copyhold.policy.ssa.field_sets import ANNOTATIONS, Field, Fields, as_tree, fields_of, with_ancestors
from copyhold.policy.ssa.field_values import value_at, without_fields
from copyhold.policy.ssa.payload import LAST_APPLIED, SERVER_SET, normalise
from copyhold.policy.ssa.reapply import last_applied, reapplied
from copyhold.policy.ssa.transfer import rendered
from copyhold.policy.ssa.writers import clients, without_marks

LAST_APPLIED_MANAGER = "kubectl-last-applied"
"""As in kubectl's own migration, another field manager keeps the annotation for a later client-side apply."""

_CREATOR = "kubectl-create"
CLIENT_SIDE = "kubectl-client-side-apply"
_ANNOTATION = frozenset({(*ANNOTATIONS, f"f:{LAST_APPLIED}")})


def as_applied(manifest: Manifest) -> Manifest:
    """The manifest without the fields that `kubectl get` adds."""
    metadata = {name: value for name, value in manifest["metadata"].items() if name not in SERVER_SET}
    return {name: value for name, value in manifest.items() if name != "status"} | {"metadata": metadata}


def after_apply(live: Manifest, manifest: Manifest) -> Manifest:
    """The object after the command has applied a manifest. Unlike kubectl, it also removes the keys that leave `stringData`."""
    return without_fields(reapplied(live, manifest), _dropped_fields(live, manifest))


def _dropped_fields(live: Manifest, manifest: Manifest) -> Fields:
    """The values and list entries of the previous file that the manifest lacks, unless another client applies them too.

    The client that has created the object may still own them. That would keep them in a server-side apply.
    """
    appliers = (entry for entry in entries_of(live) if entry.get("operation") == "Apply" and not is_entry_of_command(entry))
    left = without_marks(_previous_fields(live, manifest)) - with_ancestors(fields_of(*appliers)) - _ANNOTATION
    left -= rendered(left, normalise(manifest))
    return frozenset(field for field in left if field[-1].startswith("k:") or not isinstance(value_at(live, field), dict))


def _previous_fields(live: Manifest, manifest: Manifest) -> Fields:
    """The fields of the previous file. Before the first apply of a `stringData`, that is the one of `kubectl create`."""
    if replaces_created_keys(live, manifest):
        return _data_of(live, _CREATOR)
    applied = fields_of(*filter(is_entry_of_command, entries_of(live)))
    if _is_secret(manifest):  # a client-side apply still owns the keys that have left its `stringData`
        applied |= _data_of(live, CLIENT_SIDE)
    return applied.union(("f:data", f"f:{key}") for key in last_applied(live).get("stringData") or ())


def _data_of(live: Manifest, manager: str) -> Fields:
    owned = fields_of(*(entry for entry in entries_of(live) if entry.get("manager") == manager))
    return frozenset(field for field in owned if field[0] == "f:data")


def replaces_created_keys(live: Manifest, manifest: Manifest) -> bool:
    """Whether this is the first apply of a Secret's `stringData`. The server does not record if its keys came from a file."""
    was_applied = any(map(is_entry_of_command, entries_of(live))) or bool(last_applied(live))
    return _is_secret(manifest) and bool(manifest.get("stringData")) and not was_applied


def entries_before_apply(live: Manifest, manifest: Manifest) -> Entries | None:
    """The managedFields with which a server-side apply gives the result of `after_apply`. None if it does so already."""
    result = after_apply(live, manifest)
    own = {"manager": FIELD_MANAGER, "operation": "Apply", "apiVersion": manifest["apiVersion"]}
    entries = []
    taken = frozenset[Field]()
    for entry in entries_of(live):
        fields = fields_of(entry)
        if entry not in clients(live):
            moved = frozenset[Field]()
        elif entry.get("manager") == CLIENT_SIDE:
            moved = fields
        else:
            moved = rendered(fields, live) - rendered(fields, result)
        taken |= moved
        if moved != fields:  # this also turns `stringData` into `data`, where the API server looks for owners
            entries.append(entry | {"fieldsV1": as_tree(fields - moved)})
    entries = with_owned(entries, own | {"manager": LAST_APPLIED_MANAGER}, as_tree(taken & _ANNOTATION))
    return with_owned(entries, own, as_tree(taken - _ANNOTATION)) if taken else None


def needs_migration(live: Manifest, manifest: Manifest) -> bool:
    """Whether the apply takes fields from an earlier kubectl command first. Its dry run would keep them."""
    before = fields_of(*filter(is_entry_of_command, entries_of(live)))
    after = fields_of(*filter(is_entry_of_command, entries_before_apply(live, manifest) or ()))
    return bool(after - before)


def last_applied_patch(applied: Manifest) -> Manifest | None:
    """The patch that removes the preconditions of an apply from kubectl's annotation. A client-side apply would fail on them."""
    last = last_applied(applied)
    if "resourceVersion" not in last.get("metadata", ()):
        return None
    return {"metadata": {"uid": applied["metadata"]["uid"], "annotations": _annotation_for(last)}}


def client_side_patch(applied: Manifest, manifest: Manifest) -> Manifest:
    """The patch after which an object looks as if a client-side `kubectl apply` had written the manifest.

    Argo CD takes over only the fields of such an apply. It would share the others, so that a commit could not remove them.
    """
    own = [entry for entry in entries_of(applied) if is_entry_of_command(entry) or entry.get("manager") == LAST_APPLIED_MANAGER]
    others = [entry for entry in entries_of(applied) if entry not in own]
    client_side = {"manager": CLIENT_SIDE, "operation": "Update", "apiVersion": manifest["apiVersion"]}
    entries = with_owned(others, client_side, as_tree(fields_of(*own) | _ANNOTATION))
    version = applied["metadata"]["resourceVersion"]
    return {"metadata": {"resourceVersion": version, "managedFields": entries, "annotations": _annotation_for(manifest)}}


def _annotation_for(manifest: Manifest) -> dict[str, str]:
    return {LAST_APPLIED: orjson.dumps(as_applied(manifest), option=orjson.OPT_SORT_KEYS | orjson.OPT_APPEND_NEWLINE).decode()}


def removed_keys(live: Manifest, after: Manifest) -> list[str]:
    """The keys that a Secret loses."""
    return sorted((live.get("data") or {}).keys() - (after.get("data") or {}).keys()) if _is_secret(live) else []


def kept_keys(after: Manifest, manifest: Manifest) -> list[str]:
    """The keys of a Secret that its file lacks, and that stay. A file without keys leaves all of them to other clients."""
    stated = normalise(manifest).get("data") if _is_secret(manifest) else None
    return sorted((after.get("data") or {}).keys() - stated.keys()) if stated else []


def _is_secret(manifest: Manifest) -> bool:
    return (manifest["apiVersion"], manifest["kind"]) == ("v1", "Secret")
