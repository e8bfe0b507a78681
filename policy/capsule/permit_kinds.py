"""Recognises Capsule's permit kinds under all their names, and names the edit for those that cannot be converted."""

from copyhold.apis import capsule
from copyhold.apis.copyhold import globalresourcepermittemplate, resourcepermittemplate
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.suggest import closest

GROUPS = (capsule.GROUP, "addons.projectcapsule.dev")
"""Permits were a part of Capsule before they moved to an add-on."""

LOCAL, GLOBAL = resourcepermittemplate.KIND, globalresourcepermittemplate.KIND
TEMPLATES = {kind.kind: kind for kind in (LOCAL, GLOBAL)}
"""Capsule's templates have the same names and scopes as Copyhold's."""

_NAMES = ("ResourcePermit", "ResourceLease", "BreakRequest")
_KINDS = tuple(form.format(name) for name in _NAMES for form in ("{}", "{}Template", "Global{}Template"))
_EARLIER_FIELDS = {
    "autoApprove": "spec.approvals.auto",
    "approvalCondition": "the list spec.approvals.conditions",
    "items": "spec.resources[].targets and spec.paramSchema",
}


def is_capsules(ref: Ref) -> bool:
    """Whether the API group belongs to Capsule, or resembles one that does."""
    return "capsule" in ref.api_version.lower() or closest(ref.group, GROUPS) is not None


def permit_kind(ref: Ref) -> str | None:
    """The permit kind of Capsule that an object is or resembles. A misspelt kind must not be copied as an unrelated document."""
    if not is_capsules(ref):
        return None
    return ref.kind if ref.kind in _KINDS else closest(ref.kind, _KINDS)


def refusal(manifest: Manifest) -> str:
    """The reason why an object of a permit kind cannot be converted, or "" for a template of Capsule's current API."""
    ref = Ref.of(manifest)
    kind = permit_kind(ref) or ""
    if kind in _NAMES:
        remedy = "remove it from the input, let it end in Capsule, and request a new one with `copyhold permit request`"
        return f"kind: a permit cannot be converted, because Copyhold signs its own requests and approvals: {remedy}"
    # The first BreakRequestTemplates were cluster-scoped.
    is_global = kind.startswith("Global") or (kind == "BreakRequestTemplate" and not ref.namespace)
    meant, spec = (GLOBAL if is_global else LOCAL).kind, manifest.get("spec")
    versions = [f"{group}/{capsule.VERSION}" for group in GROUPS]
    edits = [] if ref.api_version in versions else [f"apiVersion: write {versions[-1]}"]
    edits += [] if ref.kind == meant else [f"kind: write {meant}"]
    edits += [f"spec.{old}: move it to {new}" for old, new in _EARLIER_FIELDS.items() if isinstance(spec, dict) and old in spec]
    return "; ".join(edits) + ". Only Capsule's current permit templates can be converted" if edits else ""
