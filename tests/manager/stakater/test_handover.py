"""Handing over an API group removes only what would block another controller."""

from typing import cast

from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, parents
from copyhold.apis.meta import FINALIZER
from copyhold.apis.problems import Stale
from copyhold.manager.admission import guards
from copyhold.manager.admission.policies import API_VERSION, BINDING, POLICY, VALIDATING
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.stakater.handover import hand_over
from copyhold.manager.stakater.webhook_configurations import collection_name, name_of
from tests.support.objects import Objects

ADMISSION = {
    kind: Resource("admissionregistration.k8s.io", API_VERSION.partition("/")[2], kind, f"{kind.lower()}s", False)
    for kind in (VALIDATING, POLICY, BINDING)
}
INSTANCES = {
    (kind.family, kind.kind): Resource(kind.group, kind.version, kind.kind, kind.crd_name, kind.namespaced)
    for kind in parents(EVERY)
    if kind.family is not Family.NATIVE
}
MANY = INSTANCES[Family.V1, "ClusterTemplateInstance"]
ONE = INSTANCES[Family.V1, "TemplateInstance"]


def cluster() -> Objects:
    """All API groups with their admission objects, and an instance of each kind with its finalizers."""
    made = Objects(*ADMISSION.values(), *INSTANCES.values())
    made.put(ADMISSION[VALIDATING], {"metadata": {"name": collection_name(Family.V1)}})
    for family in (Family.V1, Family.LEGACY, Family.V2):
        made.put(ADMISSION[VALIDATING], {"metadata": {"name": name_of(family)}})
        for manifest in guards.statuses(family).manifests():
            made.put(ADMISSION[manifest["kind"]], manifest)
    for kind in parents(EVERY - {Family.NATIVE}):
        metadata = {"name": "app", "uid": kind.crd_name, "finalizers": ["theirs", kind.finalizer]}
        made.put(INSTANCES[kind.family, kind.kind], {"kind": kind.kind, "metadata": metadata})
    return made


def finalizers(found: Objects, resource: Resource) -> list[str]:
    """The finalizers of the only instance of a kind."""
    held: list[str] = found.objects(resource)[0]["metadata"]["finalizers"]
    return held


async def test_only_the_admission_objects_and_finalizer_of_the_api_group_are_removed() -> None:
    found = cluster()
    assert await hand_over(cast(Cluster, found), frozenset({Family.V1})) == []
    left = {manifest["metadata"]["name"] for resource in ADMISSION.values() for manifest in found.objects(resource)}
    others = (
        "copyhold-stakater-legacy",
        "copyhold-stakater-v2",
        "copyhold-records-stakater-legacy",
        "copyhold-records-stakater-v2",
    )
    assert left == set(others)
    assert finalizers(found, MANY) == ["theirs"]
    assert finalizers(found, ONE) == ["theirs", "templates.stakater.com/ti"]
    assert finalizers(found, INSTANCES[Family.LEGACY, "TemplateGroupInstance"]) == ["theirs", FINALIZER]


async def test_handover_can_be_repeated() -> None:
    found = cluster()
    await hand_over(cast(Cluster, found), frozenset({Family.V1}))
    before = list(found.log)
    assert await hand_over(cast(Cluster, found), frozenset({Family.V1})) == []
    assert found.log == before
    assert await hand_over(cast(Cluster, Objects(*ADMISSION.values())), EVERY - {Family.NATIVE}) == []


async def test_instance_that_could_not_be_released_is_reported() -> None:
    class Contested(Objects):
        async def merge_patch(self, *_: object, **__: object) -> dict[str, object]:
            raise Stale("somebody was first")

    found = Contested(*ADMISSION.values(), *INSTANCES.values())
    found.stored = cluster().stored
    failures = await hand_over(cast(Cluster, found), frozenset({Family.V1}))
    assert [(what, str(problem)) for what, problem in failures] == [("ClusterTemplateInstance app", "somebody was first")]
    assert found.objects(ADMISSION[POLICY])[0]["metadata"]["name"] != "copyhold-records-stakater-v1"
