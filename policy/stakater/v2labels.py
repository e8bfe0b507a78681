"""The labels, annotation and finalizer that tie a v2 target to its instance, and its write options."""

from hashlib import sha256

from apis.intent import WriteOptions
from apis.meta import GROUP, Manifest
from apis.stakater import V2
from apis.stakater.marks import OUTPUT_FINALIZER, STRICT
from apis.stakater.v2template import Mode, Sync
from policy.plan.write_options import restore_identity
from policy.ssa.paths import parse

INSTANCE_UID = f"{V2}/instance-uid"
INSTANCE_NAME = f"{V2}/instance-name"
INSTANCE_NAMESPACE = f"{V2}/instance-namespace"
INSTANCE = f"{V2}/instance"
INSTANCE_REF = f"{V2}/instance-ref"

KEEP = (f"{V2}/", OUTPUT_FINALIZER)

LONGEST = 63
"""Characters of a label value."""


def add_labels(manifest: Manifest, instance: Manifest, mode: Mode) -> Manifest:
    """The manifest with the marks of the instance that renders it; they win over what it says itself."""
    metadata = manifest["metadata"]
    owner = instance["metadata"]
    name, namespace = owner["name"], owner.get("namespace") or ""
    labels = {
        INSTANCE_UID: owner.get("uid") or "",
        INSTANCE_NAME: label_value(name),
        INSTANCE_NAMESPACE: label_value(namespace),
        INSTANCE: label_value(name),
    }
    own = {key: value for key, value in (metadata.get("labels") or {}).items() if key != STRICT}
    strict = {STRICT: "true"} if mode is Mode.STRICT else {}
    finalizers = [one for one in metadata.get("finalizers") or () if one != OUTPUT_FINALIZER]
    marked = {
        **metadata,
        "labels": {**own, **labels, **strict},
        "annotations": {**(metadata.get("annotations") or {}), INSTANCE_REF: f"{namespace}/{name}"},
        "finalizers": [*finalizers, OUTPUT_FINALIZER],
    }
    return {**manifest, "metadata": marked}


def is_stamp(key: str) -> bool:
    """Is it a label or annotation that says whose a target of v2 is, or how it is guarded? Nobody else has a say in these."""
    return f"{GROUP}/" in key or key.startswith(f"{V2}/")


def restamped(manifest: Manifest, wanted: Manifest) -> Manifest:
    """Restore the name, the instance's labels and the finalizer after `sync.ignoreFields` were applied."""
    return restore_identity(manifest, wanted, KEEP)


def label_value(name: str) -> str:
    """The name, or where it is too long for a label its beginning and a hash of the whole."""
    if len(name) <= LONGEST:
        return name
    digest = sha256(name.encode()).hexdigest()[:8]
    return f"{name[: LONGEST - 1 - len(digest)]}-{digest}"


def write_options(sync: Sync | None, *, secret: bool = False) -> WriteOptions:
    """How the targets are written: what is there is taken, and fields that others may change keep what they hold.

    `secret`: a parameter may come from a Secret. Raises Invalid for an entry of `sync.ignoreFields` that is no path.
    """
    ignored = sync.ignore_fields if sync else ()
    for path in ignored:
        parse(path)
    return WriteOptions(take=True, ignore=ignored, secret=secret, keep=KEEP)
