"""The version and the APIs of a cluster, as a Helm chart sees them in `.Capabilities`."""

from collections.abc import Collection
from dataclasses import replace
from typing import NamedTuple

from copyhold.apis.values import value_class


class ServedKind(NamedTuple):
    """One version of a kind in discovery."""

    group: str
    version: str
    kind: str
    plural: str
    namespaced: bool


@value_class
class Capabilities:
    """`version` is the server's `gitVersion`. `stale` has the API groups whose server does not answer."""

    version: str
    kinds: frozenset[ServedKind]
    stale: frozenset[str] = frozenset()

    def after(self, earlier: Capabilities | None, *, edited: bool) -> Capabilities:
        """The capabilities for a chart that has seen `earlier`.

        A chart drops its objects of a missing API, and discovery can be incomplete without saying so. An API therefore
        disappears only at an edit, and never while its group is stale.
        """
        known = earlier.kinds if earlier else frozenset()
        kept = {kind for kind in known if not edited or kind.group in self.stale}
        return Capabilities(self.version, self.kinds | kept)

    def without(self, crds: Collection[str]) -> Capabilities:
        """The capabilities before the CRDs with these names were installed."""
        return replace(self, kinds=frozenset(kind for kind in self.kinds if f"{kind.plural}.{kind.group}" not in crds))
