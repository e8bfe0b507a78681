"""Builds a group that selects namespaces by name."""

from copyhold.apis.intent import Group, NameFilter
from copyhold.apis.selector import Selector


def named(*include: str, exclude: tuple[str, ...] = (), selector: Selector | None = None) -> Group:
    """A group with `namespaceNames`."""
    return Group("", namespace_names=NameFilter(include, exclude), namespace_selector=selector)
