"""The requests of a restart. All are sent as the ServiceAccount `copyhold-restarter`, and each problem gets its remedy."""

from collections.abc import Sequence

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import RESTART_MANAGER, Manifest
from copyhold.apis.problems import Forbidden, Gone, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.apimachinery.meta.label_selector import from_manifest
from copyhold.manager.common.source_budget import READING, SourceBudget
from copyhold.manager.kube.interfaces import Actor, Resource
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.policy.memory import MIB
from copyhold.policy.restart.workloads import KINDS, RESTARTER, SELECTOR, title

WORKLOADS = {kind: Resource("apps", "v1", kind, f"{kind.lower()}s", namespaced=True) for kind in KINDS}
_PODS = Resource("", "v1", "Pod", "pods", namespaced=True)

MOST_BYTES = 8 * MIB
"""The size of about 1,000 workloads or Pods. A team must not use up the controller's memory."""

_NOT_INSTALLED = "upgrade the Helm chart, or apply deploy/manager/restarter.yaml"


class Workloads:
    """The labelled workloads of one namespace."""

    def __init__(self, ctx: ReconcileContext, parent: Parent, namespace: str) -> None:
        self._cluster = ctx.cluster
        self._actor = Actor(Identity(ctx.settings.namespace, RESTARTER), parent.uid, restricted=parent.is_local)
        self._namespace = namespace

    async def read(self) -> list[Manifest]:
        """List them. Raises Problem."""
        too_large = f"those with the label exceed {MOST_BYTES // MIB} MiB: label fewer workloads"
        try:
            return await self._list(tuple(WORKLOADS.values()), SELECTOR, too_large)
        except Problem as problem:
            raise _with_remedy(problem, "its workloads cannot be listed") from problem

    async def pods(self, workload: Manifest) -> list[Manifest]:
        """List the Pods of one. Raises Problem."""
        too_large = f"they exceed {MOST_BYTES // MIB} MiB: choose a canary with smaller workloads"
        try:
            return await self._list((_PODS,), str(from_manifest(workload["spec"]["selector"])), too_large)
        except Problem as problem:
            raise _with_remedy(problem, f"the Pods of {title(workload)} cannot be listed") from problem

    async def _list(self, resources: Sequence[Resource], labels: str, too_large: str) -> list[Manifest]:
        """`READING` makes the client stop when the responses exceed `MOST_BYTES`."""
        with SourceBudget(MOST_BYTES).step() as step:
            token = READING.set(step)
            try:
                lists = [await self._cluster.list(each, self._namespace, labels=labels, actor=self._actor) for each in resources]
            except Invalid as problem:
                if not step.is_exceeded:
                    raise
                raise problem.reworded(too_large) from None
            finally:
                READING.reset(token)
        return [item for listing in lists for item in listing.items]

    async def patch(self, workload: Manifest, patch: Manifest) -> Manifest:
        """The workload after a patch. Raises Problem, and Stale if the patch has an outdated resourceVersion."""
        resource = WORKLOADS[workload["kind"]]
        name = workload["metadata"]["name"]
        try:
            return await self._cluster.merge_patch(
                resource, self._namespace, name, patch, manager=RESTART_MANAGER, actor=self._actor
            )
        except Gone:  # it was deleted after the list; without a spec, it uses no target
            return workload | {"spec": {}}
        except Problem as problem:
            raise _with_remedy(problem, f"{title(workload)} is not restarted") from problem


def _with_remedy(problem: Problem, what: str) -> Problem:
    if isinstance(problem, Forbidden) and problem.reason is not Reason.REFUSED:
        return problem.reworded(f"{what}, because ServiceAccount {RESTARTER} lacks its roles: {_NOT_INSTALLED}")
    if problem.reason is Reason.REFUSED:
        return problem.reworded(f"{what}: {problem}: allow the patch, or restart the workload yourself and remove its label")
    return problem.reworded(f"{what}: {problem}")
