"""The advice works if the authorizer of a provider denies a write before RBAC is asked, as that of GKE Autopilot does."""

from typing import Any

import pytest

from copyhold.apis.problems import Forbidden
from copyhold.manager.kube.permissions import REVIEWS
from copyhold.policy.platforms import PRESETS
from tests.scenario.remedies.rows import X, in_a
from tests.scenario.remedies.scene import Scene
from tests.support.stage import Stage, config_map, group

pytestmark = pytest.mark.soak


class Provider:
    """A cluster in which no ServiceAccount may write to one namespace."""

    def __init__(self, cluster: Any, namespace: str) -> None:
        self._cluster, self._namespace = cluster, namespace

    def __getattr__(self, name: str) -> Any:
        return getattr(self._cluster, name)

    async def apply(self, resource: Any, namespace: str, name: str, *arguments: Any, **options: Any) -> Any:
        """Deny with a reason of the authorizer."""
        if namespace != self._namespace:
            return await self._cluster.apply(resource, namespace, name, *arguments, **options)
        raise Forbidden(
            f'configmaps "{name}" is forbidden: User "{options["actor"].identity.user}" cannot patch resource "configmaps" '
            f'in API group "" in the namespace "{namespace}": the provider manages this namespace'
        )

    async def create(self, resource: Any, *arguments: Any, **options: Any) -> Any:
        """A SubjectAccessReview reports an explicit denial."""
        if resource == REVIEWS:
            return {"status": {"allowed": False, "denied": True}}
        return await self._cluster.create(resource, *arguments, **options)


@pytest.mark.parametrize("advice", ["remove the target", "namespaceNames.exclude", "the chart value platform"])
def test_the_parent_is_ready_without_the_denied_target(stage: Stage, advice: str) -> None:
    scene = Scene(stage)
    provided = stage.namespace("gke-managed")
    pattern = stage.name("gke-*")  # the preset does not affect an exact name
    stage.managers[0].wrap = lambda cluster: Provider(cluster, provided)
    scene.restart()
    allowed, denied = (group(X, namespaceNames={"include": [each]}) for each in (scene.a, pattern))
    scene.create(allowed, denied, scope="AllNamespaces")
    scene.says("no role can allow this", advice)
    before = stage.there(in_a(scene, X))

    if advice == "remove the target":
        scene.edit(resources=[allowed])
    elif advice == "namespaceNames.exclude":
        scene.edit(resources=[allowed, denied | {"namespaceNames": {"include": [pattern], "exclude": [provided]}}])
    else:
        scene.restart(platform=PRESETS["gke"])
    stage.ready(scene.parent)
    assert list(stage.items(scene.parent)) == [f"ConfigMap {scene.a}/x"]
    assert stage.read(before)["metadata"]["uid"] == before["metadata"]["uid"]
    stage.api.get(config_map("x", namespace=provided)).expect(404)
