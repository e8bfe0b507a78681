"""What is sent to a live object where that is not the manifest alone: its manner (`apis.intent.WriteOptions`) over what is there.

| manner | what is sent |
| --- | --- |
| `retain` | what our entry owns, merge-patched by the manifest (RFC 7386): a dropped line stays, null removes |
| `ignore` | at these paths what our entry still owns: what somebody else has set since is theirs, but for identity and marks |
| `owner` | with the owner reference, if we created the object; if another controller owns it, nothing |
| `yields` | before that, the controller named here becomes a plain owner |

Pure. All of it holds for the object as it was read: uid and resourceVersion go along.
"""

from dataclasses import dataclass, replace
from typing import Any

from apis.intent import WriteOptions
from apis.meta import GROUP, Manifest
from apis.problems import Blocked
from apis.reasons import Reason
from policy.plan.decide import Decision, Owner, Verb
from policy.ssa.ignore_fields import ignoring
from policy.ssa.ownership import controller_of, entry_of, extract, field_manager, pointer
from policy.ssa.paths import parse
from policy.ssa.payload import SERVER_SET, Desired, is_mark, payload


@dataclass(frozen=True, slots=True)
class PreparedApply:
    """One write: `before` is a JSON patch that clears the way (empty: none), `body` the apply after it.

    `decision` is the one that was asked for, with what looking at the object showed: does it count as created?
    """

    decision: Decision
    body: Manifest
    before: tuple[Manifest, ...] = ()


def looks(decision: Decision) -> bool:
    """Must the object be read to know what to send?"""
    desired = decision.item.desired
    if desired is None or decision.item.live is None:
        return False
    write_options = desired.write_options
    return write_options.retain or write_options.owner is not None or (bool(write_options.ignore) and decision.verb == Verb.APPLY)


def prepare_apply(decision: Decision, owner: Owner, found: Manifest) -> PreparedApply:
    """What is sent for an Adopt or Apply to the object as it was found. Raises Blocked (ControllerTaken)."""
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - the table applies only what is desired
    created, before = _owned(decision, desired, found)
    fields = entry_of(found, owner.manager) or {}
    manifest = desired.manifest
    if desired.write_options.retain:
        manifest = retain_fields(_ours(extract(found, fields), desired), manifest, desired.nulls)
        before += _removals(found, owner.manager, desired.nulls)
    if decision.verb == Verb.APPLY and desired.write_options.ignore:
        for path in desired.write_options.ignore:
            manifest = ignoring(manifest, found, fields, parse(path))
        manifest = restore_identity(_ours(manifest, desired), desired.manifest, desired.write_options.keep)
    uid, version = found["metadata"]["uid"], found["metadata"]["resourceVersion"]
    body = payload(replace(desired, manifest=manifest), owner.parent, owner.account, created=created, uid=uid, version=version)
    if before:
        before = [{"op": "test", "path": "/metadata/resourceVersion", "value": version}, *before]
    return PreparedApply(replace(decision, created=created), body, tuple(before))


def restore_identity(manifest: Manifest, wanted: Manifest, keep: tuple[str, ...]) -> Manifest:
    """Copy from `wanted` what an ignored path must not change: the identity, Copyhold's keys, and the keys in `keep`."""
    metadata, of = manifest.get("metadata") or {}, wanted["metadata"]
    fixed: dict[str, Any] = {field: of[field] for field in ("name", "namespace") if field in of}

    def kept(key: str) -> bool:
        return f"{GROUP}/" in key or key.startswith(keep)

    for place in ("labels", "annotations"):
        values = {key: value for key, value in (metadata.get(place) or {}).items() if not kept(key)}
        values |= {key: value for key, value in (of.get(place) or {}).items() if kept(key)}
        fixed |= {place: values} if values or place in metadata else {}
    if finalizers := [one for one in of.get("finalizers") or () if one in keep]:
        fixed["finalizers"] = [*(one for one in metadata.get("finalizers") or () if one not in finalizers), *finalizers]
    return {**manifest, "apiVersion": wanted["apiVersion"], "kind": wanted["kind"], "metadata": {**metadata, **fixed}}


def _owned(decision: Decision, desired: Desired, found: Manifest) -> tuple[bool, list[Manifest]]:
    """Does it count as created, and what makes room for our owner reference?"""
    write_options, controller = desired.write_options, controller_of(found)
    if write_options.owner is None or controller is None:
        return decision.created, []
    if controller["uid"] == write_options.owner["uid"]:
        return True, []
    if _yields(write_options, controller):
        at = found["metadata"]["ownerReferences"].index(controller)
        return True, [{"op": "replace", "path": f"/metadata/ownerReferences/{at}/controller", "value": False}]
    if not decision.created:
        return False, []
    message = (
        f"{decision.key}: metadata.ownerReferences: {controller['kind']} {controller['name']} controls it already: "
        "render it under another name, or have that one let go of it"
    )
    raise Blocked(Reason.CONTROLLER_TAKEN, message)


def _yields(write_options: WriteOptions, controller: Manifest) -> bool:
    return (controller.get("apiVersion"), controller.get("kind"), controller.get("name")) == write_options.yields


# What stays of what was.


def retain_fields(owned: Any, manifest: Any, nulls: tuple[tuple[str, ...], ...]) -> Any:
    """RFC 7386: maps are merged, everything else is replaced, and null removes. The nulls of the manifest are given apart.

    A null takes away what was there, and nothing that the manifest gives in another spelling: `data: null` beside `stringData`.
    """
    return _merged(without(owned, nulls), manifest)


def without(value: Any, paths: tuple[tuple[str, ...], ...]) -> Any:
    """The same without what stands at these places."""
    for path in paths:
        value = _removed(value, path)
    return value


def _merged(owned: Any, manifest: Any) -> Any:
    if not (isinstance(owned, dict) and isinstance(manifest, dict)):
        return manifest
    return owned | {key: _merged(owned.get(key), value) for key, value in manifest.items()}


def _removed(value: Any, path: tuple[str, ...]) -> Any:
    if not isinstance(value, dict) or path[0] not in value:
        return value
    if len(path) == 1:
        return {key: inner for key, inner in value.items() if key != path[0]}
    return value | {path[0]: _removed(value[path[0]], path[1:])}


def _ours(owned: Manifest, desired: Desired) -> Manifest:
    """What our entry owns, without what is put on anew: identity, marks, the owner reference."""
    metadata = {key: value for key, value in (owned.get("metadata") or {}).items() if key not in SERVER_SET}
    for place in ("labels", "annotations"):
        if place in metadata:
            metadata[place] = {key: value for key, value in metadata[place].items() if not is_mark(key)}
    if desired.write_options.owner is not None and "ownerReferences" in metadata:
        uid = desired.write_options.owner["uid"]
        metadata["ownerReferences"] = [owner for owner in metadata["ownerReferences"] if owner["uid"] != uid]
    return owned | {"metadata": metadata}


def _removals(found: Manifest, holder: str, nulls: tuple[tuple[str, ...], ...]) -> list[Manifest]:
    """What a null takes away from others: what only we own goes by not being sent. A server makes an empty map of nothing."""
    there = [path for null in nulls for path in _spared(_at(found, null), null)]
    entries = found["metadata"].get("managedFields") or ()
    ours, sent = entry_of(found, holder) or {}, field_manager(holder)
    theirs = [entry.get("fieldsV1") or {} for entry in entries if entry.get("manager") != sent]
    shared = (path for path in there if not _owns(ours, path) or any(_owns(fields, path) for fields in theirs))
    return [{"op": "remove", "path": pointer(path)} for path in shared]


def _spared(value: Any, path: tuple[str, ...]) -> list[tuple[str, ...]]:
    """What a null takes away where it finds this value. Marks stay: they say who holds the object."""
    if value in (None, {}):
        return []
    if path[0] == "metadata" and isinstance(value, dict) and any(map(is_mark, value)):
        return [(*path, key) for key in value if not is_mark(key)]
    return [path]


def _owns(fields: Manifest, path: tuple[str, ...]) -> bool:
    """Does a field set own this place, something below it, or the whole of which it is a part?"""
    for key in path:
        inner = fields.get(f"f:{key}")
        if inner is None:
            return False
        if not any(name != "." for name in inner):
            return True
        fields = inner
    return True


def _at(value: Any, path: tuple[str, ...]) -> Any:
    for key in path:
        value = value.get(key) if isinstance(value, dict) else None
    return value
