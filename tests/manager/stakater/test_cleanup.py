"""Templates that nobody looks after any more are let go."""

from datetime import UTC, datetime
from typing import cast

from apis.intent import Family
from apis.kind import EVERY, kinds
from apis.problems import Blocked, Stale
from apis.reasons import Reason
from apis.stakater import V1
from manager.kube.interfaces import Cluster, Resource
from manager.kube.resources import DEPLOYMENTS
from manager.stakater.cleanup import unhold
from manager.stakater.coexistence import NAMES
from tests.support.instances import template
from tests.support.objects import Objects

KINDS = [kind for kind in kinds(EVERY) if kind.lower is None and kind.family is not Family.NATIVE]
RESOURCES = [Resource(kind.group, kind.version, kind.kind, kind.plural, kind.namespaced) for kind in KINDS]


def now() -> datetime:
    """The time now."""
    return datetime.now(UTC)


async def test_a_family_whose_original_lives_is_left_to_it() -> None:
    """It has the same finalizer, and needs it."""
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


async def test_our_finalizer_goes_and_others_stay() -> None:
    """The Template itself stays as well."""
    cluster = Objects(*RESOURCES)
    resource = next(one for one in RESOURCES if one.group == V1)
    found = template()
    found["metadata"]["finalizers"] = ["theirs", "templates.stakater.com/template"]
    cluster.put(resource, found)
    await unhold(cast(Cluster, cluster), now)
    assert [one["metadata"]["finalizers"] for one in cluster.objects(resource)] == [["theirs"]]


async def test_a_family_that_is_not_installed_has_no_templates() -> None:
    """Nothing to do, and no failure."""

    class Bare(Objects):
        async def resource(self, api_version: str, kind: str) -> Resource:
            raise Blocked(Reason.KIND_UNKNOWN, f"{api_version} {kind} is not served")

    assert await unhold(cast(Cluster, Bare()), now) == []


async def test_what_could_not_be_let_go_is_named() -> None:
    """Somebody changes it at the same moment: the uninstall is to be run again."""

    class Busy(Objects):
        async def merge_patch(self, *args: object, **options: object) -> dict[str, object]:
            raise Stale("it has another resourceVersion")

    cluster = Busy(*RESOURCES)
    found = template()
    found["metadata"]["finalizers"] = ["templates.stakater.com/template"]
    cluster.put(next(one for one in RESOURCES if one.group == V1), found)
    failures = await unhold(cast(Cluster, cluster), now)
    assert [(what, str(problem)) for what, problem in failures] == [("Template limits", "it has another resourceVersion")]
