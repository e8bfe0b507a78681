"""Converts a `metav1.LabelSelector` (matchLabels and matchExpressions) to a `Selector`, and matches labels against it."""

from collections.abc import Mapping

from copyhold.apis.meta import Manifest
from copyhold.apis.selector import Requirement, Selector


def from_manifest(selector: Manifest) -> Selector:
    """Convert a `metav1.LabelSelector`. An empty one matches all labels."""
    expressions = selector.get("matchExpressions") or ()
    requirements = [Requirement(each["key"], each["operator"], tuple(each.get("values") or ())) for each in expressions]
    return Selector.of(selector.get("matchLabels") or {}, requirements)


def selects(selector: Manifest, labels: Mapping[str, str]) -> bool:
    """Return True if the selector matches the labels."""
    try:
        return from_manifest(selector).matches(labels)
    except ValueError:  # an unknown operator matches nothing
        return False
