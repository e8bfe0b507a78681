"""What follows a rejected apply: the ownership of leftover fields, and the guards and quotas of `recreate`."""

from dataclasses import replace

import pytest

from copyhold.apis.problems import Invalid, QuotaExceeded, Rejected
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.resources import QUOTAS
from copyhold.manager.reconcile.write.attempts import RecreateGuard, _resolve_rejection
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.ssa.ownership import observe
from tests.support.build import ME, OWNER, item, parent, record, want
from tests.support.pruning import ACCOUNT, CONTROLLER, MAP
from tests.support.removals import RemovalScene

TITLED = replace(OWNER, title="GlobalTenantResource//baseline")
IMMUTABLE = Rejected("immutable", frozenset({"spec"}), immutable=True)


@pytest.fixture
def scene(monkeypatch):
    return RemovalScene(monkeypatch)


async def resolve(scene, old, new, problem=IMMUTABLE, owner=TITLED, **guard):
    target = item(new, observe(scene.add_target(old, parent())), record(old))
    decision = Decision(target, Verb.APPLY, Reason.CHANGED, created=True)
    return await _resolve_rejection(scene.cluster, owner, decision, problem, RecreateGuard(**guard))


async def test_the_parent_takes_a_rejected_default_so_that_its_next_apply_removes_it(scene):
    old = want(kind="Deployment", api="apps/v1", body={"spec": {"strategy": {"rollingUpdate": {"maxSurge": 1}}}})
    new = want(kind="Deployment", api="apps/v1", body={"spec": {"strategy": {"type": "Recreate"}}}, recreate=True)
    again = await resolve(scene, old, new, Rejected("forbidden", frozenset({"spec.strategy.rollingUpdate"})))
    metadata = scene.read(old)["metadata"]
    [entry] = metadata["managedFields"]
    assert (entry["manager"], entry["fieldsV1"]["f:spec"]) == (OWNER.manager, {"f:strategy": {"f:rollingUpdate": {}}})
    assert (again.verb, again.item.live.version) == (Verb.APPLY, metadata["resourceVersion"])
    assert scene.cluster.sent == [("patch", ACCOUNT, ME)]


async def test_a_target_that_its_guard_protects_is_not_recreated(scene):
    async def refuse(owner, decision):
        raise Invalid(Reason.RECREATE_BLOCKED, f"{decision.key} of {owner.parent} owns data")

    with pytest.raises(Invalid, match=f"settings of {ME} owns data"):
        await resolve(scene, MAP, want(recreate=True), check=refuse)
    assert scene.cluster.sent == []


@pytest.mark.parametrize(("was_disposable", "is_disposable"), [(False, False), (False, True), (True, False)])
async def test_a_stateful_set_is_recreated_only_after_a_confirmation(scene, was_disposable, is_disposable):
    old, new = (
        want(kind="StatefulSet", api="apps/v1", recreate=True, disposable=each) for each in (was_disposable, is_disposable)
    )
    with pytest.raises(Invalid, match="needs a confirmation"):
        await resolve(scene, old, new)
    assert scene.read(old)


async def test_the_library_recreates_a_stateful_set_that_keeps_its_claims_without_a_confirmation(scene):
    target = want(kind="StatefulSet", api="apps/v1", recreate=True)
    assert (
        await resolve(scene, target, target, owner=replace(TITLED, manager="copyhold.dev/example.com/store/" + ME))
    ).verb == Verb.CREATE


async def test_disposable_data_is_recreated_without_a_confirmation(scene):
    target = want(kind="PersistentVolumeClaim", recreate=True, disposable=True)
    assert (await resolve(scene, target, target)).verb == Verb.CREATE
    assert scene.read(target) is None


def add_quota(scene, namespace, used):
    """Add a quota of one ConfigMap. The dry run reports only another quota, which the old object fills."""
    status = {"hard": {"count/configmaps": "1"}, "used": {"count/configmaps": used}}
    scene.cluster.put(QUOTAS, {"metadata": {"name": "second", "namespace": namespace}, "status": status})
    scene.cluster.problems["dry run"] = QuotaExceeded("first", {"configmaps": ("1", "1", "1")})
    scene.cluster.forbid(CONTROLLER)


async def test_a_target_is_not_recreated_if_a_second_quota_would_refuse_the_new_object(scene):
    add_quota(scene, "solar-dev", used="2")
    with pytest.raises(QuotaExceeded, match="count/configmaps of ResourceQuota second"):
        await resolve(scene, MAP, want(recreate=True))
    assert scene.read(MAP)


@pytest.mark.parametrize(("namespace", "used"), [("solar-dev", "1"), ("lunar-dev", "2")])
async def test_a_target_is_recreated_if_the_new_object_fits_the_quotas_of_its_namespace(scene, namespace, used):
    add_quota(scene, namespace, used)
    assert (await resolve(scene, MAP, want(recreate=True))).verb == Verb.CREATE
    assert scene.read(MAP) is None
