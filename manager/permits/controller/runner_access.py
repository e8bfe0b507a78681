"""Asks the API server whether the runner of a permit template may still write its targets."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import product

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked
from copyhold.manager.dryrun.template_outline import outlined
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.permissions import is_allowed_for
from copyhold.manager.permits.validation.template import KINDS
from copyhold.policy.permits.templates.runner_writes import Write, needed_writes, write_denial
from copyhold.policy.rbac.outlines import of_permit_template


@dataclass(slots=True)
class RunnerAccess:
    """The checks of one version of a template. One namespace is enough, so that no tenant can stop the template for others."""

    template: Manifest
    likely: str = ""  # the namespace to try first

    async def denial(self, cluster: Cluster, runner: Identity, namespaces: Sequence[str]) -> str:
        """The message if a permit would fail in each of these namespaces, or "". Raises a Problem if a request fails."""
        for writes in await asyncio.to_thread(self._needed) if namespaces else ():  # a tenant chooses the size of the text
            for write in writes:
                if await self._is_allowed(cluster, runner, write, namespaces):
                    break
            else:
                return write_denial(runner, writes[0], KINDS[self.template["kind"]].argument(self.template))
        return ""

    def ordered(self, namespaces: Sequence[str]) -> list[str]:
        """The namespaces, with the likely one first."""
        return sorted(namespaces, key=lambda name: name != self.likely)

    def _needed(self) -> list[tuple[Write, ...]]:
        spec = KINDS[self.template["kind"]].parse(self.template).spec
        written, _ = of_permit_template(spec, self.template["metadata"].get("namespace", ""))
        return needed_writes(written, replace(written, groups=tuple(map(outlined, written.groups))))

    async def _is_allowed(self, cluster: Cluster, runner: Identity, write: Write, namespaces: Sequence[str]) -> bool:
        try:
            resource = await cluster.resource(write.api_version, write.kind)
        except Blocked:  # its CRD is not installed yet, and the permit may add it
            return True
        places = self.ordered(write.namespaces or namespaces) if resource.namespaced else [""]
        for namespace, name in product(places, write.names):
            target = {"group": resource.group, "resource": resource.plural, "namespace": namespace, "name": name}
            for verb in write.verbs:
                if not await is_allowed_for(cluster, runner, target | {"verb": verb}):
                    break
            else:
                if resource.namespaced and not write.namespaces:
                    self.likely = namespace
                return True
        return False
