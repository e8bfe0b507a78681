"""A family that is handed back: what keeps others from serving it goes, and nothing else."""

from typing import cast

from apis.intent import Family
from apis.kind import EVERY, parents
from apis.meta import FINALIZER
from apis.problems import Stale
from manager.admission import guards
from manager.admission.policies import API_VERSION, BINDING, POLICY, VALIDATING
from manager.kube.interfaces import Cluster, Resource
from manager.stakater.admission.hooks import name_of
from manager.stakater.handover import hand_over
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
    """All families are installed, with their admission and an instance of each kind that is held."""
    made = Objects(*ADMISSION.values(), *INSTANCES.values())
    for family in (Family.V1, Family.LEGACY, Family.V2):
        made.put(ADMISSION[VALIDATING], {"metadata": {"name": name_of(family)}})
        for manifest in guards.statuses(family).manifests():
            made.put(ADMISSION[manifest["kind"]], manifest)
    for kind in parents(EVERY - {Family.NATIVE}):
        metadata = {"name": "app", "uid": kind.crd_name, "finalizers": ["theirs", kind.finalizer]}
        made.put(INSTANCES[kind.family, kind.kind], {"kind": kind.kind, "metadata": metadata})
    return made


def finalizers(found: Objects, resource: Resource) -> list[str]:
    """Those of the one instance of a kind."""
    held: list[str] = found.objects(resource)[0]["metadata"]["finalizers"]
    return held


async def test_only_what_belongs_to_the_family_goes() -> None:
    """Webhooks, policy, binding; and of finalizers the one that the original does not know."""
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


async def test_it_is_run_again_without_harm() -> None:
    """What is gone is gone, and a cluster without the kinds has nothing to hand over."""
    found = cluster()
    await hand_over(cast(Cluster, found), frozenset({Family.V1}))
    before = list(found.log)
    assert await hand_over(cast(Cluster, found), frozenset({Family.V1})) == []
    assert found.log == before
    assert await hand_over(cast(Cluster, Objects()), EVERY - {Family.NATIVE}) == []


async def test_what_could_not_be_let_go_is_named() -> None:
    """The rest is done."""

    class Contested(Objects):
        async def merge_patch(self, *_: object, **__: object) -> dict[str, object]:
            raise Stale("somebody was first")

    found = Contested(*ADMISSION.values(), *INSTANCES.values())
    found.stored = cluster().stored
    failures = await hand_over(cast(Cluster, found), frozenset({Family.V1}))
    assert [(what, str(problem)) for what, problem in failures] == [("ClusterTemplateInstance app", "somebody was first")]
    assert found.objects(ADMISSION[POLICY])[0]["metadata"]["name"] != "copyhold-records-stakater-v1"
