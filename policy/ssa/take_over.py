"""Ends the claims of other tools on an object with `creation: TakeOver`. Other parents keep theirs.

| Claim | Why it must end |
| --- | --- |
| shared ownership of an applied field | The field would stay when the parent no longer renders it. |
| tracking labels and annotations | The tool would update the object, or delete it with its own resource. |
| owner references | The garbage collector would delete the object with its former owner. |
| the other keys of a replicated ConfigMap or Secret | They are from the source, which no longer shares them. |
"""

from fnmatch import fnmatchcase

from apis.meta import MANAGED, Manifest
from policy.ssa.dropped import data_fields
from policy.ssa.entries import Entries, below, entries_of, pinned, replacing
from policy.ssa.ownership import MANAGER_PREFIX, entry_of, pointer

REPLICATED = (
    *(f"reflector.v1.k8s.emberstack.com/{name}" for name in ("reflects", "auto-reflects", "reflected-*")),
    *(f"replicator.v1.mittwald.de/{name}" for name in ("replicate-from", "replicated-*")),
    *(f"generate.kyverno.io/{name}" for name in ("policy-*", "rule-name", "source-*", "trigger-*")),
    "kubed.appscode.com/origin*",
)
"""The keys on a copy that a replication tool has made. The keys by which it selects a source are not among them."""

TRACKING = (
    *REPLICATED,
    *("kubectl.kubernetes.io/last-applied-configuration", "applyset.kubernetes.io/part-of"),
    *("meta.helm.sh/release-*", "app.kubernetes.io/managed-by"),
    *(f"argocd.argoproj.io/{name}" for name in ("tracking-id", "installation-id", "instance")),
    *(f"{tool}.toolkit.fluxcd.io/{name}" for tool in ("kustomize", "helm") for name in ("name", "namespace")),
)

Path = tuple[str, ...]


def remnants(found: Manifest, manifest: Manifest) -> list[Path]:
    """The paths of the values that a takeover removes. `found` needs only its metadata."""
    metadata, wanted = found["metadata"], manifest["metadata"]
    paths: list[Path] = [
        ("metadata", place, key)
        for place in ("labels", "annotations")
        for key in metadata.get(place) or ()
        if key not in (wanted.get(place) or ()) and _matches(key, TRACKING)
    ]
    maps = data_fields(manifest)
    tools = [entry for entry in entries_of(found) if any(_owns(entry, one) for one in paths if _matches(one[2], REPLICATED))]
    for name in maps if any(manifest.get(name) for name in maps) else ():
        keys = {key[2:] for entry in tools for key in below(entry, (f"f:{name}",)) or () if key != "."}
        paths += [(name, key) for key in sorted(keys.difference(manifest.get(name) or ()))]
    # Capsule assigns a Namespace to its Tenant with an owner reference.
    if metadata.get("ownerReferences") and not wanted.get("ownerReferences") and manifest["kind"] != "Namespace":
        paths.append(("metadata", "ownerReferences"))
    return [path for path in paths if not any(_owns(entry, path) for entry in entries_of(found) if _is_parent(entry))]


def ending_claims(found: Manifest, holder: str, manifest: Manifest | None) -> list[Manifest]:
    """The JSON patch for an object that the parent has applied, or [] without claims. Without a manifest, no value is removed."""
    removals = [{"op": "remove", "path": pointer(path)} for path in (remnants(found, manifest) if manifest else ())]
    return pinned(found, [*replacing(found, _unshared(entries_of(found), entry_of(found, holder) or {})), *removals])


def _unshared(entries: Entries, applied: Manifest) -> Entries:
    left = (
        entry if _is_parent(entry) or entry.get("subresource") else entry | {"fieldsV1": _minus(entry["fieldsV1"], applied)}
        for entry in entries
    )
    return [entry for entry in left if entry["fieldsV1"]]


def _minus(fields: Manifest, applied: Manifest) -> Manifest:
    """The difference of two field sets. The key `.`, or an empty set, means the node itself."""
    rest: Manifest = {}
    for key, inner in fields.items():
        if key not in applied:
            rest[key] = inner
        elif key != "." and (left := _minus(inner or {".": {}}, applied[key] or {".": {}})):
            rest[key] = {} if left.keys() == {"."} else left
    return rest


def _matches(key: str, patterns: tuple[str, ...]) -> bool:
    return any(fnmatchcase(key, pattern) for pattern in patterns)


def _owns(entry: Manifest, path: Path) -> bool:
    return below(entry, [f"f:{name}" for name in path]) is not None


def _is_parent(entry: Manifest) -> bool:
    """Whether an entry is a parent's. Template instances share a field manager, so Copyhold's label identifies their entries."""
    labels = below(entry, ("f:metadata", "f:labels")) or ()
    return entry.get("operation") == "Apply" and (entry["manager"].startswith(MANAGER_PREFIX) or f"f:{MANAGED}" in labels)
