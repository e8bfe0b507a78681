"""The uninstall removes the finalizer from Templates that no controller serves any more."""

from datetime import UTC, datetime
from typing import cast

from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, kinds
from copyhold.apis.problems import Blocked, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater import V1
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.kube.resources import DEPLOYMENTS
from copyhold.manager.stakater.cleanup import unhold
from copyhold.manager.stakater.coexistence import NAMES
from tests.support.instances import template
from tests.support.objects import Objects

KINDS = [kind for kind in kinds(EVERY) if kind.lower is None and kind.family is not Family.NATIVE]
RESOURCES = [Resource(kind.group, kind.version, kind.kind, kind.plural, kind.namespaced) for kind in KINDS]


def now() -> datetime:
    return datetime.now(UTC)


async def test_finalizers_stay_while_template_operator_runs() -> None:
    """Template Operator uses the same finalizer."""
    cluster = Objects(*RESOURCES)
    resource = next(one for one in RESOURCES if one.group == V1)
    found = template()
    found["metadata"]["finalizers"] = ["templates.stakater.com/template"]
    cluster.put(resource, found)
    pod = {"spec": {"containers": [{"name": "template-controller", "command": ["/manager"]}]}}
    alive = {"metadata": {"name": NAMES[Family.V1], "namespace": "operators"}, "spec": {"replicas": 1, "template": pod}}
    cluster.put(DEPLOYMENTS, alive)
    assert await unhold(cast(Cluster, cluster), now) == []
    assert cluster.objects(resource)[0]["metadata"]["finalizers"]


async def test_only_the_template_finalizer_is_removed() -> None:
    cluster = Objects(*RESOURCES)
    resource = next(one for one in RESOURCES if one.group == V1)
    found = template()
    found["metadata"]["finalizers"] = ["theirs", "templates.stakater.com/template"]
    cluster.put(resource, found)
    await unhold(cast(Cluster, cluster), now)
    assert [one["metadata"]["finalizers"] for one in cluster.objects(resource)] == [["theirs"]]


async def test_api_group_that_is_not_installed_is_skipped() -> None:
    class Bare(Objects):
        async def resource(self, api_version: str, kind: str) -> Resource:
            raise Blocked(Reason.KIND_UNKNOWN, f"{api_version} {kind} is not served")

    assert await unhold(cast(Cluster, Bare()), now) == []


async def test_template_that_could_not_be_released_is_reported() -> None:
    class Busy(Objects):
        async def merge_patch(self, *args: object, **options: object) -> dict[str, object]:
            raise Stale("it has another resourceVersion")

    cluster = Busy(*RESOURCES)
    found = template()
    found["metadata"]["finalizers"] = ["templates.stakater.com/template"]
    cluster.put(next(one for one in RESOURCES if one.group == V1), found)
    failures = await unhold(cast(Cluster, cluster), now)
    assert [(what, str(problem)) for what, problem in failures] == [("Template limits", "it has another resourceVersion")]
