"""Reads and watches the Secrets and ConfigMaps that a v1 Template refers to, once per reconcile and as the ServiceAccount."""

from copyhold.apis.meta import ACCOUNTS_NAMESPACE, Manifest
from copyhold.apis.problems import Blocked, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.read.sources import Inputs, Source
from copyhold.manager.stakater.errors import with_reason


@value_class
class SourceObjects:
    """Reads the sources of one instance. It never reads from `reserved` namespaces, even if the ServiceAccount may."""

    inputs: Inputs
    reserved: frozenset[str]

    async def find(self, kind: str, namespace: str, name: str, unit: str = "") -> Manifest:
        """Read and watch an object. A change triggers a reconcile of `unit`, or of all units if it is "". Raises Problem."""
        title = f"{kind} {namespace}/{name}"
        if namespace in self.reserved:
            place = "a reserved namespace" if namespace == ACCOUNTS_NAMESPACE else "the controller's namespace"
            message = f"{title} is in {place}, which Templates cannot read: move it to another namespace"
            raise Blocked(Reason.REFUSED, message)
        try:
            resource = await self.inputs.reader.resource("v1", kind)
            found = await self.inputs.read(Source(resource, namespace, name, ""), unit)
        except Problem as problem:
            raise with_reason(problem, problem.reason, f"{title}: {problem}") from problem
        if not found:
            raise Blocked(Reason.SOURCE_MISSING, f"{title} does not exist: create it")
        return found[0]
