"""Predicts an object after the tool that has applied its manifest applies a new version of it.

The tool sets the fields of the manifest, and removes those that it set before and that the manifest no longer has.
"""

from collections.abc import Iterator
from functools import reduce
from typing import Any

import orjson

from copyhold.apis.meta import Manifest, text_at
from copyhold.apis.values import value_class
from copyhold.policy.kube.deep_json import is_too_deep
from copyhold.policy.ssa.entries import Entries, entries_of, part_of, union, with_owned
from copyhold.policy.ssa.field_sets import ANNOTATIONS, LABELS, Field, Fields, as_tree, fields_of, has_key, key_of, with_ancestors
from copyhold.policy.ssa.payload import LAST_APPLIED, SERVER_SET, is_mark
from copyhold.policy.ssa.writers import clients, is_helm

_CLIENT_SIDE = "kubectl-client-side-apply"
_FLUX = "kustomize-controller"
_HELM_KEYS = ("meta.helm.sh/release-*", "app.kubernetes.io/managed-by", "helm.toolkit.fluxcd.io/name*")
_ARGO_KEYS = ("app.kubernetes.io/instance", "argocd.argoproj.io/tracking-id", "argocd.argoproj.io/insta*")

_ADDED_KEYS: dict[str, tuple[str, ...]] = {
    **dict.fromkeys(("kubectl", _CLIENT_SIDE), ("applyset.kubernetes.io/part-of",)),
    **dict.fromkeys(("argocd-controller", "argocd-application-controller"), _ARGO_KEYS),
    _FLUX: ("kustomize.toolkit.fluxcd.io/name*",),
}
"""The field managers of the known tools, with the labels and annotations that they add to each manifest."""

_NO_TOOL = {"manager": _CLIENT_SIDE, "operation": "Update"}


@value_class
class _FieldSets:
    """The `fieldsV1` below one value."""

    previous: Manifest  # the tool has set them
    kept: Manifest  # they stay even if the tool removes them
    owned: Manifest  # those of all field managers, which show the keys of a list

    def below(self, key: str) -> _FieldSets:
        return _FieldSets(self.previous.get(key, {}), self.kept.get(key, {}), self.owned.get(key, {}))


def reapplied(live: Manifest, manifest: Manifest) -> Manifest:
    """The object after the apply, without new defaults. Its status and Copyhold's labels and annotations stay."""
    tool = _tool(live, manifest)
    owned = _union(entries_of(live))
    last = _last_applied(live, tool)
    if last is not None:
        sets = _FieldSets(_field_set(last, owned), {}, owned)
    else:
        own = [entry for entry in clients(live) if entry == tool or _undoes(tool, entry)]
        previous = as_tree(fields_of(*own)) if tool["manager"] == _FLUX else _union(own)  # Flux applies `stringData` as `data`
        sets = _FieldSets(previous, _union([entry for entry in entries_of(live) if entry not in own]), owned)
    result: Manifest = _merged(live, _as_sent(live, manifest, tool), sets, is_patch=tool["operation"] == "Update")
    return result


def entries_after(live: Manifest, result: Manifest) -> Entries:
    """The managedFields after a tool has changed `live` to `result`. A field with a new value passes to the tool."""
    entries = []
    taken: set[Field] = set()
    for entry in entries_of(live):
        fields = fields_of(entry)
        leaves = fields - with_ancestors(field[:-1] for field in fields)
        changed = {field for field in leaves if reduce(part_of, field, live) != reduce(part_of, field, result)}
        taken |= {field for field in changed if reduce(part_of, field, result) is not None}
        entries.append(entry | {"fieldsV1": as_tree(fields - changed)} if changed else entry)
    return with_owned(entries, _tool(live, result), as_tree(frozenset(taken)))


def _tool(live: Manifest, manifest: Manifest) -> Manifest:
    """The entry of the tool that has applied most of the manifest. Of equals, it is the latest."""
    owned = _union(entries_of(live))
    stated = _stated(manifest, owned)

    def overlap(entry: Manifest) -> int:
        last = _last_applied(live, entry)
        return len(stated & (fields_of(entry) if last is None else _stated(last, owned)))

    entries = clients(live)
    known = [entry for entry in entries if _added_keys(entry) or _last_applied(live, entry)]
    appliers = [entry for entry in entries if entry.get("operation") == "Apply" and (overlap(entry) or len(entries) == 1)]
    return max(known or appliers, key=lambda entry: (overlap(entry), entry.get("time", "")), default=_NO_TOOL)


def _added_keys(entry: Manifest) -> tuple[str, ...]:
    return _HELM_KEYS if is_helm(entry) else _ADDED_KEYS.get(entry.get("manager", ""), ())


def _stated(manifest: Manifest, owned: Manifest) -> Fields:
    fields = fields_of({"fieldsV1": _field_set(manifest, owned)})
    return frozenset(field for field in fields if key_of(field) or field[0] not in ("f:apiVersion", "f:kind", "f:metadata"))


def _undoes(tool: Manifest, entry: Manifest) -> bool:
    """Flux takes over the fields of every kubectl command, and so removes them."""
    return bool(tool["manager"] == _FLUX and entry.get("manager", "").startswith("kubectl"))


def _last_applied(live: Manifest, entry: Manifest) -> Manifest | None:
    """The previous manifest, if this client applies on the client side."""
    has_annotation = entry.get("manager") == _CLIENT_SIDE or (*ANNOTATIONS, f"f:{LAST_APPLIED}") in fields_of(entry)
    return last_applied(live) or None if entry.get("operation") == "Update" and has_annotation else None


def last_applied(live: Manifest) -> Manifest:
    """The manifest in kubectl's annotation. It is empty if the annotation is missing or unusable."""
    try:
        last = orjson.loads(text_at(live, "metadata", "annotations", LAST_APPLIED))
    except orjson.JSONDecodeError:  # managedFields then decide
        return {}
    return last if isinstance(last, dict) and not is_too_deep(last) else {}


def _as_sent(live: Manifest, manifest: Manifest, tool: Manifest) -> Manifest:
    """The manifest with the live values of the fields that a file does not determine."""
    fixed = {*SERVER_SET, "namespace"}
    metadata = {name: value for name, value in manifest["metadata"].items() if name not in fixed}
    metadata |= {name: value for name, value in live["metadata"].items() if name in fixed}
    added = (LAST_APPLIED, *_added_keys(tool))
    for place in ("labels", "annotations"):
        present = live["metadata"].get(place) or {}
        keys = {key: value for key, value in present.items() if is_mark(key) or has_key((*LABELS, f"f:{key}"), added)}
        stated = {key: value for key, value in (metadata.get(place) or {}).items() if not is_mark(key)}
        if keys or metadata.get(place):
            metadata[place] = keys | stated
    content = {name: value for name, value in manifest.items() if name != "status"}
    return content | {name: live[name] for name in ("apiVersion", "status") if name in live} | {"metadata": metadata}


def _merged(live: Any, wanted: Any, sets: _FieldSets, *, is_patch: bool) -> Any:
    if live == wanted or type(live) is not type(wanted) or not _has_parts(live, sets.owned):
        return wanted
    stated = dict(_parts(wanted, sets.owned, "new"))
    present = dict(_parts(live, sets.owned, "old"))
    result = {}
    for key in stated | present if isinstance(live, list) else present | stated:
        part: Any = present.get(key)
        if key in stated:
            is_atomic = not is_patch and sets.owned.get(key) == {}
            if stated[key] is not None:
                result[key] = stated[key] if is_atomic else _merged(part, stated[key], sets.below(key), is_patch=is_patch)
        elif key not in sets.previous:
            result[key] = part
        elif key in sets.kept:
            is_divided = key.startswith("f:") and _has_parts(part, sets.owned[key])
            result[key] = _merged(part, type(part)(), sets.below(key), is_patch=is_patch) if is_divided else part
    return list(result.values()) if isinstance(live, list) else {key[2:]: part for key, part in result.items()}


def _has_parts(value: Any, owned: Manifest) -> bool:
    return isinstance(value, dict) or (isinstance(value, list) and bool(owned.keys() - {"."}))


def _parts(value: Any, owned: Manifest, prefix: str = "") -> Iterator[tuple[str, Any]]:
    """The fields of a map or the entries of a list, by their keys in a field set. An unowned entry gets a unique key."""
    if isinstance(value, dict):
        yield from ((f"f:{name}", part) for name, part in value.items())
    elif _has_parts(value, owned):
        for position, item in enumerate(value):
            yield next((key for key in owned if part_of([item], key) is not None), f"{prefix}{position}"), item


def _field_set(value: Any, owned: Manifest) -> Manifest:
    return {key: _field_set(part, owned.get(key, {})) for key, part in _parts(value, owned)}


def _union(entries: Entries) -> Manifest:
    return reduce(union, (entry.get("fieldsV1") or {} for entry in entries), {})
