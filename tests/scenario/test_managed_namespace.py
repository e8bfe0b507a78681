"""An authorizer that denies writes before RBAC is asked, as that of GKE Autopilot does."""

import pytest

from copyhold.apis.problems import Forbidden
from copyhold.manager.kube.permissions import REVIEWS
from tests.scenario.removal.manifests import reports
from tests.support.stage import config_map, group


class Denying:
    def __init__(self, cluster, status):
        self._cluster, self._status = cluster, status

    def __getattr__(self, name):
        return getattr(self._cluster, name)

    async def apply(self, resource, namespace, name, *args, **options):
        if resource.kind != "ConfigMap":
            return await self._cluster.apply(resource, namespace, name, *args, **options)
        raise Forbidden(
            f'configmaps "{name}" is forbidden: User "{options["actor"].identity.user}" cannot patch resource "configmaps" '
            f'in API group "" in the namespace "{namespace}": the reason of another authorizer'
        )

    async def create(self, resource, *args):
        return {"status": self._status} if resource == REVIEWS else await self._cluster.create(resource, *args)


@pytest.mark.parametrize("denied", [True, False])
def test_rbac_is_advised_only_if_it_can_help(stage, denied):
    manager = stage.stopped_manager()
    manager.wrap = lambda cluster: Denying(cluster, {"allowed": False, "denied": denied})
    stage.stack.enter_context(manager)
    parent = stage.global_resource("one", group(config_map("a", namespace=stage.home)), scope="None")
    message = reports(stage, parent, "Ready", "another authorizer")
    assert ("namespaceNames.exclude" in message) == denied
    assert ("copyhold rbac" in message) != denied
