"""Restricts the controller of an example to the objects of that example, whatever else is in the cluster."""

from collections.abc import Iterable

from copyhold.apis.meta import Ref
from copyhold.manager.controller.cache import Cache
from copyhold.manager.election.elector import NoElection


class ExampleElector(NoElection):
    """Elects the controller only for the objects that an example creates, and for the parents in its namespaces."""

    def __init__(self, makes: Iterable[Ref]) -> None:
        refs = tuple(makes)
        self._keys = {ref.key for ref in refs}
        self._namespaces = {ref.name for ref in refs if (ref.group, ref.kind) == ("", "Namespace")}
        self.cache: Cache | None = None

    def holds(self, uid: str) -> bool:
        """True for a parent, Tenant or template of the example. False for everything else, including garbage collection."""
        if self.cache is None:
            return False
        parent = self.cache.parents.get(uid)
        if parent is not None:
            return parent.ref.key in self._keys or parent.namespace in self._namespaces
        others = (*self.cache.tenants.values(), *self.cache.permit_templates.values(), *self.cache.operator_templates.values())
        return any(other["metadata"]["uid"] == uid and Ref.of(other).key in self._keys for other in others)
