"""Detects that the `resources` or `approvals` of a template have changed since a permit was rendered.

The digest is in `status.review`, and not in the signed snapshot, so that a permit still verifies with an earlier CRD.
"""

from collections.abc import Iterable, Iterator
from hashlib import sha256

from pydantic import ValidationError

from copyhold.apis.copyhold.group import ResourceGroup
from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.copyhold.permittemplate import Approvals
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, text_at
from copyhold.policy.kube.canonical import canonical, whole
from copyhold.policy.permits.status.fields import UNDECIDED, active_of

FIELD = "templateDigest"


def template_digest(spec: Manifest) -> str:
    """The digest of both fields. Defaults do not count, so that a new default in a later CRD is not an edit."""
    parts = [spec.get("approvals") or {}, *(spec.get("resources") or ())]
    try:
        models = [Approvals.model_validate(parts[0]), *map(ResourceGroup.model_validate, parts[1:])]
    except ValidationError:
        return "invalid"  # no permit is rendered from such a template
    written = [whole(model.model_dump(mode="json", by_alias=True, exclude_defaults=True)) for model in models]
    return f"sha256:{sha256(canonical(written)).hexdigest()}"


def with_template_digest(status: Manifest, spec: Manifest) -> Manifest:
    """The status with the digest, unless it has one. A permit of an earlier release so notices the edits after the upgrade."""
    return status | {"review": {"verdict": "Pending", FIELD: template_digest(spec)} | (status.get("review") or {})}


def with_review(status: Manifest, review: Manifest) -> Manifest:
    """The status with another `review`, which keeps the digest."""
    recorded = text_at(status, "review", FIELD)
    return status | {"review": review | {FIELD: recorded} if recorded else review}


def is_edited(status: Manifest, present: Manifest | str | None) -> bool:
    """Whether the template's spec differs from the one of the request. False without a template or a recorded digest."""
    recorded = text_at(status, "review", FIELD)
    return bool(recorded) and isinstance(present, dict) and recorded != template_digest(present)


def edit_warnings(template: Parent, permits: Iterable[Parent]) -> Iterator[str]:
    """What applying a template does to those of its permits that have not started."""
    for permit in permits:
        used = tuple(text_at(permit.object, "spec", "template", field) for field in ("kind", "name"))
        uses_it = used == (template.kind.kind, template.name) and template.namespace in ("", permit.namespace)
        if not uses_it or not is_edited(permit.status, template.object["spec"]):
            continue
        if permit.status.get("phase") in UNDECIDED:
            yield f"{template}: {permit} is not approved yet, so this change ends it: its requester must request a new permit"
        elif permit.status.get("phase") == Phase.APPROVED and not active_of(permit.status):
            command = f"copyhold permit expire {permit.name} -n {permit.namespace}"
            yield f"{template}: {permit} is approved, and keeps its earlier snapshot: to end it, run `{command}`"
