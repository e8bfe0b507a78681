"""Keeps the meaning that an earlier release gave to a stored instance, until a user edits it or its Template.

The first reconcile after the upgrade recognises the old status, and stores its finding for the current generations.
"""

from collections.abc import Mapping

from copyhold.apis.intent import Family
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.policy.kube.deep_json import encode_json
from copyhold.policy.substitution import EXPRESSION, is_null
from copyhold.policy.upgrade.parents import has_condition, is_unedited

KEPT_FOR = "keptFor"
"""The status field with the generations of the Template and the instance at the upgrade."""

OFFLINE_FOR = "offlineFor"
"""Like `KEPT_FOR`, for the upgrade from a release that rendered charts without `lookup` and the cluster's capabilities."""

REFERENCES_CHECKED = "referencesChecked"
"""The status field of a v1 or legacy instance whose kept targets have no owner reference."""

OLD_LISTS = (
    "parameters that list objects have the values of release 0.1.0, in which jsonPath .items is a list inside a list:"
    " the next edit of the Template or the instance ends that, so remove workarounds such as `index .parameters.x 0` with it"
)


def needs_reference_check(parent: Parent) -> bool:
    """Whether a release before 0.5.0 has applied the targets of a v1 or legacy instance."""
    return "records" in parent.status and not parent.status.get(REFERENCES_CHECKED)


def v1_kept_for(parent: Parent, template: Manifest | None) -> str | None:
    """The value of `KEPT_FOR` for a v1 or legacy instance: "" if it is new or edited, and None until its Template is rendered."""
    return _unedited_for(parent, template, KEPT_FOR)


def offline_for(parent: Parent, template: Manifest | None) -> str | None:
    """The value of `OFFLINE_FOR` for an instance of any API group, with the meanings of `v1_kept_for`."""
    if parent.kind.family is not Family.V2:
        return _unedited_for(parent, template, OFFLINE_FOR)
    rendered = parent.status.get("resolvedTemplateRef")
    first = generations(parent, rendered) if rendered and has_condition(parent, "Ready") else ""
    kept: str = parent.status.get(OFFLINE_FOR, first)
    return kept if template is None or kept == generations(parent, template["metadata"]) else ""


def _unedited_for(parent: Parent, template: Manifest | None, field: str) -> str | None:
    if "records" not in parent.status or not is_unedited(parent):
        return ""
    if template is None:
        return parent.status.get(field)
    current = generations(parent, template["metadata"])
    return current if parent.status.get(field, current) == current else ""


def v2_kept_for(parent: Parent, template: Manifest | None) -> str | None:
    """The value of `KEPT_FOR` while a v2 instance reads lists as 0.1.0 did, which wrote no condition ParameterWatchesActive."""
    status, kept = parent.status, parent.status.get(KEPT_FOR)
    sources = ((each.get("valueFrom") or {}).get("objectFieldRef") for each in status.get("resolvedParameters") or ())
    synced = any((each["type"], each["status"]) == ("Synced", "True") for each in status.get("conditions") or ())
    first = synced and "records" in status and is_unedited(parent) and not has_condition(parent, "ParameterWatchesActive")
    if first and any(source and not source.get("name") for source in sources):
        kept = generations(parent, status.get("resolvedTemplateRef") or {})
    return kept if template is None or kept == generations(parent, template["metadata"]) else None


def generations(parent: Parent, template: Manifest) -> str:
    """The generations of a Template, from its metadata, and of its instance."""
    return f"{template.get('generation', 0)}/{parent.generation}"


def former_texts(template: Manifest, values: Mapping[str, str]) -> frozenset[str]:
    """The strings that release 0.1.0 applied for the expressions `${{NAME}}` of a v1 Template that are null now."""
    found = EXPRESSION.finditer(encode_json(template.get("resources")).decode())
    return frozenset(values.get(one[1].strip(), one[0]) for one in found if is_null(values.get(one[1].strip(), "")))
