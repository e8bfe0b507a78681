"""Checks that a rendered document is an object that server-side apply can use. Each message starts with its place in the spec."""

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy.ssa.large_contents import are_base64


def check_document(manifest: Manifest, source: str) -> Ref:
    """Return the reference to a document. Raises Invalid if server-side apply cannot use the document."""
    metadata = manifest.get("metadata")
    for field in ("apiVersion", "kind"):
        if not isinstance(manifest.get(field), str) or not manifest[field]:
            raise Invalid(Reason.INVALID, f"{source}: {field} is missing or not a string: every target needs one")
    what = f"{source}: {manifest['apiVersion']}/{manifest['kind']}"
    if not isinstance(metadata, dict):
        raise Invalid(Reason.INVALID, f"{what}: metadata is missing: set metadata.name")

    _check_metadata(metadata, what)
    _check_lists(metadata, what)
    if manifest["kind"] == "Secret":
        _check_secret_maps(manifest, what)
    _check_encoded(manifest, what)
    if not metadata.get("name"):
        raise Invalid(Reason.INVALID, f"{what}: metadata.name is missing")
    return Ref.of(manifest)


def _check_metadata(metadata: Manifest, what: str) -> None:
    if metadata.get("generateName"):
        raise Invalid(Reason.INVALID, f"{what}: metadata.generateName is not supported: set metadata.name")
    for field in ("name", "namespace"):
        if metadata.get(field) is not None and not isinstance(metadata[field], str):
            raise Invalid(Reason.INVALID, f"{what}: metadata.{field} is not a string: quote it")
    for field in ("labels", "annotations"):
        if not isinstance(metadata.get(field) or {}, dict):
            raise Invalid(Reason.INVALID, f"{what}: metadata.{field} is not a map")


def _check_lists(metadata: Manifest, what: str) -> None:
    """Check the metadata lists that Copyhold appends to."""
    for field, entry_type, noun in (("ownerReferences", dict, "maps"), ("finalizers", str, "strings")):
        if not (entries := metadata.get(field)):
            continue
        if not isinstance(entries, list) or not all(isinstance(entry, entry_type) for entry in entries):
            raise Invalid(Reason.INVALID, f"{what}: metadata.{field} is not a list of {noun}")


def _check_secret_maps(manifest: Manifest, what: str) -> None:
    for field in ("data", "stringData"):
        if not isinstance(manifest.get(field) or {}, dict):
            raise Invalid(Reason.INVALID, f"{what}: {field} is not a map")


_ENCODED = {"Secret": ("data", "stringData"), "ConfigMap": ("binaryData", "data")}
"""For each kind, the field with base64 values and the field with plain values."""


def _check_encoded(manifest: Manifest, what: str) -> None:
    """Reject invalid base64, for which the server would return a retryable 500. The message omits keys, which may be secret."""
    field, plain = _ENCODED.get(manifest["kind"], ("", "")) if manifest["apiVersion"] == "v1" else ("", "")
    values = manifest.get(field)
    if isinstance(values, dict) and not are_base64(tuple(value for value in values.values() if isinstance(value, str))):
        raise Invalid(Reason.INVALID, f"{what}: {field} has a value that is not base64: encode it, or move it to {plain}")
