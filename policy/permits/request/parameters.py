"""Reads the names that a permit's parameters may contain. Before the permit is rendered, they are the only sign of a grantee."""

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.strings import strings_in


def strings_in_params(permit: Manifest) -> set[str]:
    """The string values in `spec.params`, at any depth."""
    return set(strings_in(permit["spec"].get("params")))
