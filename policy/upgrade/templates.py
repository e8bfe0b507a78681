"""Keeps the meaning that release 0.1.0 gave to a stored v2 Template, until a user edits it."""

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.v2template import KIND as TEMPLATE
from copyhold.policy.upgrade.parents import has_condition


def has_empty_explicit(template: Manifest) -> bool:
    """Whether `targetNamespaces.explicit` of a v2 Template is empty. Release 0.1.0 stored that in place of a `deny` list."""
    return ((template.get("spec") or {}).get("targetNamespaces") or {}).get("explicit") == {}


def stays_closed(template: Manifest) -> bool:
    """Whether an empty `explicit` still allows no namespace. Release 0.1.0 wrote no condition ParametersValid."""
    stored = Parent(TEMPLATE, template)
    first = has_condition(stored, "Valid") and not has_condition(stored, "ParametersValid")
    return has_empty_explicit(template) and (first or has_condition(stored, Reason.CLOSED_SINCE_UPGRADE))
