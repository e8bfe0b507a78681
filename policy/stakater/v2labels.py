"""The labels, annotation and finalizer that tie a v2 target to its instance, and its write options."""

from hashlib import sha256

from copyhold.apis.instance_keys import DELETION_POLICY, HELM_RESOURCE_POLICY, INSTANCE_KEYS, OUTPUT_FINALIZER, STRICT
from copyhold.apis.instance_keys import INSTANCE as INSTANCE
from copyhold.apis.instance_keys import INSTANCE_NAME as INSTANCE_NAME
from copyhold.apis.instance_keys import INSTANCE_NAMESPACE as INSTANCE_NAMESPACE
from copyhold.apis.instance_keys import INSTANCE_REF as INSTANCE_REF
from copyhold.apis.instance_keys import INSTANCE_UID as INSTANCE_UID
from copyhold.apis.intent import WriteOptions
from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.v2template import Mode, Sync
from copyhold.policy.ssa.paths import parse
from copyhold.policy.ssa.retention import Retention, retention_of
from copyhold.policy.write.manifest_edits import restore_identity

KEEP = (*INSTANCE_KEYS, OUTPUT_FINALIZER)
"""The labels, annotations and finalizer that `sync.ignoreFields` does not affect."""

LONGEST = 63
"""The maximum length of a label value."""


def add_labels(manifest: Manifest, instance: Manifest, mode: Mode) -> Manifest:
    """Add the instance's labels, annotation and finalizer to a manifest. They override the manifest's own values."""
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
    """Whether only Copyhold may change this label or annotation of a v2 target. The deletion policy is not one of them."""
    return f"{GROUP}/" in key or key in INSTANCE_KEYS


def check_deletion_policy(manifest: Manifest, source: str) -> None:
    """Raise Invalid if a rendered object has an unknown deletion policy. The message omits the value, which may be secret."""
    if retention_of(manifest["metadata"]) is Retention.INVALID:
        what = f"{source}: {manifest['kind']} {manifest['metadata']['name']}"
        message = f"{what}: the annotation {DELETION_POLICY} has an unknown value: set it to Delete or Orphan in the Template"
        raise Invalid(Reason.INVALID_DELETION_POLICY, message)


def restamped(manifest: Manifest, wanted: Manifest) -> Manifest:
    """Restore the name, the instance's labels and the finalizer after `sync.ignoreFields` were applied."""
    return restore_identity(manifest, wanted, KEEP)


def label_value(name: str) -> str:
    """The name as a label value. A name that is too long is shortened, and gets a hash of the whole name."""
    if len(name) <= LONGEST:
        return name
    digest = sha256(name.encode()).hexdigest()[:8]
    return f"{name[: LONGEST - 1 - len(digest)]}-{digest}"


def write_options(sync: Sync | None, *, secret: bool = False, manifest: Manifest | None = None) -> WriteOptions:
    """The write options for v2 targets: existing objects are taken over, and ignored fields keep their live values.

    `secret` is true if a parameter may come from a Secret. Raises Invalid for an invalid path in `sync.ignoreFields`. If the
    `manifest` asks to keep its object, that annotation is applied even if an ignored path covers it.
    """
    ignored = sync.ignore_fields if sync else ()
    for path in ignored:
        parse(path)
    annotations = (manifest["metadata"].get("annotations") if manifest else None) or {}
    keeping = (
        key
        for key in (DELETION_POLICY, HELM_RESOURCE_POLICY)
        if retention_of({"annotations": {key: annotations.get(key)}}) is Retention.KEEP
    )
    return WriteOptions(
        take=True, ignore=ignored, secret=secret, keep=(*KEEP, *keeping), once=sync is None or sync.mode is Mode.OFF
    )
