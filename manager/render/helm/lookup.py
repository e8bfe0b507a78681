"""The type of the function that answers a chart's `lookup`."""

from collections.abc import Awaitable, Callable

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.capabilities import ServedKind

Lookup = Callable[[ServedKind, str, str], Awaitable[list[Manifest]]]
"""Finds the objects of a kind by namespace and name. An empty namespace or name matches all."""
