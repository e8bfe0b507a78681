"""Where nothing protects a field, the new value of another client wins over that of a permit."""

import pytest

from tests.scenario.permits.actions import expire, given, pass_time, said
from tests.support.api import eventually, ref
from tests.support.permit.earlier_values import limits, offer
from tests.support.permit.exceptions import Baseline, quota
from tests.support.permit.follow_ups import ends, follow_up


def reports(permits, permit, reason):
    return said(permits.stage.becomes(permit, lambda live: said(live)[0] == reason))[1]


def web(permits, **spec):
    return ref("apps/v1", "Deployment", "web", permits.home) | {"spec": spec}


def whole(permits, *env, **spec):
    container = {"name": "web", "image": "web"} | ({"env": list(env)} if env else {})
    pod = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}}
    return web(permits, selector={"matchLabels": {"app": "web"}}, template=pod, **spec)


def scale(permits, replicas):
    permits.stage.api.merge_patch(web(permits), {"spec": {"replicas": replicas}}, subresource="scale").expect(200)


def replicas(permits):
    return permits.stage.read(web(permits))["spec"]["replicas"]


@pytest.mark.essential
def test_a_new_value_wins_until_the_permit_is_requested_again(permits):
    stage = permits.stage
    stage.api.apply(quota(permits.home, pods="10", services="3"), manager="helm").expect(201)
    manager = stage.manager(permits=True, patience=0)
    template = offer(permits, quota(pods="50", services="30"), protect=False)
    first = given(permits, template)
    stage.api.apply(quota(permits.home, pods="4"), manager="team", force=True).expect(200)
    assert "field manager 'team' has changed .spec.hard.pods" in reports(permits, first, "Superseded")
    stage.api.apply(quota(permits.home, pods="10"), manager="team", force=True).expect(200)
    pass_time(manager, minutes=1)
    manager.idle()
    assert (limits(permits), said(stage.read(first))[0]) == ({"pods": "10", "services": "30"}, "Superseded")
    assert [each["reason"] for each in stage.read(first)["status"]["transitions"]].count("Superseded") == 1

    expire(permits, first)
    assert limits(permits) == {"pods": "10", "services": "3"}
    given(permits, template)
    assert limits(permits) == {"pods": "50", "services": "30"}


@pytest.mark.e2e
@pytest.mark.parametrize("is_running", [True, False], ids=["running", "stopped"])
def test_a_new_value_wins_without_managed_fields(permits, is_running):
    stage = permits.stage
    stage.api.apply(quota(permits.home, pods="10", services="3"), manager="helm").expect(201)
    manager = stage.manager(permits=True, patience=0)
    permit = given(permits, offer(permits, quota(pods="50", services="30", secrets="7"), protect=False))
    manager.stop()
    stage.api.merge_patch(quota(permits.home), {"spec": {"hard": {"pods": "4"}}}).expect(200)
    stage.api.merge_patch(quota(permits.home), {"metadata": {"managedFields": [{}]}}).expect(200)
    if is_running:
        manager.start()
        reports(permits, permit, "Superseded")
        manager.stop()
    manager.clock.forward(hours=2)
    manager.start()
    ends(permits, permit)
    assert limits(permits) == {"pods": "4", "services": "3"}


@pytest.mark.e2e
def test_the_earlier_value_is_replaced_again_three_times_even_across_restarts(permits):
    stage, chart = permits.stage, quota(permits.home, pods="10")
    stage.api.apply(chart, manager="helm").expect(201)
    manager = stage.manager(permits=True, patience=0)
    permit = given(permits, offer(permits, quota(pods="50"), protect=False))
    for _ in range(3):
        stage.api.apply(chart, manager="helm", force=True).expect(200)
        eventually(lambda: limits(permits) == {"pods": "50"})
        manager.restart()
    stage.api.apply(chart, manager="helm", force=True).expect(200)
    assert "field manager 'helm' has changed .spec.hard.pods" in reports(permits, permit, "Superseded")
    assert limits(permits) == {"pods": "10"}
    expire(permits, permit)
    assert limits(permits) == {"pods": "10"}


@pytest.mark.e2e
@pytest.mark.parametrize("outage", ["", "after the scale", "before the scale"])
def test_a_follow_up_leaves_a_superseded_field_alone(permits, outage):
    stage = permits.stage
    stage.api.apply(whole(permits, replicas=3), manager="team").expect(201)
    manager = stage.manager(permits=True, patience=0)
    template = offer(permits, web(permits, replicas=10, minReadySeconds=7))
    first = given(permits, template)
    second = follow_up(permits, template, first)
    if outage == "before the scale":
        manager.stop()
    scale(permits, 0)
    if outage != "before the scale":
        reports(permits, first, "Superseded")
        manager.stop()
    manager.clock.forward(minutes=70 if outage else 56)
    manager.start()
    assert ".spec.replicas" in reports(permits, second, "Superseded")
    pass_time(manager, minutes=5)
    ends(permits, first)
    assert "RevocationIncomplete" not in [each["reason"] for each in stage.read(first)["status"]["transitions"]]
    assert (replicas(permits), stage.read(web(permits))["spec"]["minReadySeconds"]) == (0, 7)
    expire(permits, second)
    assert (replicas(permits), stage.read(web(permits))["spec"].get("minReadySeconds")) == (0, None)


@pytest.mark.e2e
def test_a_follow_up_without_force_leaves_a_superseded_field_alone(permits):
    permits.stage.api.apply(quota(permits.home, pods="10"), manager="helm").expect(201)
    manager = permits.stage.manager(permits=True, patience=0)
    template = offer(permits, quota(services="30"), protect=False, force=False)
    second = follow_up(permits, template, given(permits, template))
    permits.stage.api.merge_patch(quota(permits.home), {"spec": {"hard": {"services": "4"}}}).expect(200)
    pass_time(manager, minutes=56)
    reports(permits, second, "Superseded")
    assert limits(permits) == {"pods": "10", "services": "4"}


@pytest.mark.e2e
@pytest.mark.essential(only="0")
@pytest.mark.parametrize("scaled", [0, 5])
def test_a_scale_wins_over_a_protected_permit(permits, scaled):
    permits.stage.api.apply(whole(permits, replicas=3), manager="team").expect(201)
    permits.stage.manager(permits=True, patience=0)
    permit = given(permits, offer(permits, web(permits, replicas=10)))
    scale(permits, scaled)
    reports(permits, permit, "Superseded")
    assert replicas(permits) == scaled
    scale(permits, 2)
    expire(permits, permit)
    assert replicas(permits) == 2


@pytest.mark.e2e
@pytest.mark.essential
def test_a_scale_does_not_win_over_a_parent_that_protects_the_replicas(permits):
    it = Baseline(permits)
    it.render(whole(permits, replicas=1))
    it.stage.ready(it.parent)
    permit = given(permits, offer(permits, web(permits, replicas=2)))
    scale(permits, 9)
    eventually(lambda: replicas(permits) == 2)
    expire(permits, permit)
    assert replicas(permits) == 1


@pytest.mark.e2e
def test_a_parent_with_force_takes_a_superseded_field_back(permits):
    it = Baseline(permits, protect=False, force=True)
    permit = given(permits, offer(permits, quota(pods="50"), protect=False))
    it.reports("Overridden")
    it.stage.api.merge_patch(it.quota, {"spec": {"hard": {"pods": "999"}}}).expect(200)
    it.has(pods="10")
    expire(permits, permit)
    it.reports("Succeeded")


@pytest.mark.e2e
@pytest.mark.essential
def test_an_edited_list_entry_stays_and_a_removed_one_does_not_return(permits):
    def env(**values):
        return [{"name": name, "value": value} for name, value in values.items()]

    stage = permits.stage
    stage.create(whole(permits, *env(LOG="info", KEPT="1"), replicas=0))
    stage.manager(permits=True, patience=0)
    container = {"name": "web", "env": env(LOG="debug", EDITED="1", ADDED="1")}
    permit = given(permits, offer(permits, web(permits, template={"spec": {"containers": [container]}}), protect=False))
    edited = whole(permits, *env(KEPT="1", EDITED="2", ADDED="1"))["spec"]["template"]
    stage.api.merge_patch(web(permits), {"spec": {"template": edited}}).expect(200)
    reports(permits, permit, "Superseded")
    expire(permits, permit)
    assert stage.read(web(permits))["spec"]["template"]["spec"]["containers"][0]["env"] == env(KEPT="1", EDITED="2")


@pytest.mark.e2e
@pytest.mark.essential
@pytest.mark.parametrize("has_parent", [False, True], ids=["unmanaged", "managed"])
def test_the_annotations_of_an_ended_permit_block_nothing(permits, has_parent):
    stage = permits.stage
    it = Baseline(permits, protect=False, creation="Merge")
    stage.api.apply(whole(permits, replicas=0), manager="team").expect(201)
    if has_parent:
        it.render(web(permits, minReadySeconds=1))
        stage.ready(it.parent)
    template = offer(permits, web(permits, replicas=1))
    first = given(permits, template)
    annotations = stage.read(web(permits))["metadata"]["annotations"]
    expire(permits, first)

    stage.grant_user("editor", [{"apiGroups": ["apps"], "resources": ["deployments"], "verbs": ["patch"]}], permits.home)
    editor, uid = stage.api.as_user("editor"), first["metadata"]["uid"]
    for undone in (annotations, {key: None for key in annotations if uid in key}, annotations):
        editor.merge_patch(web(permits), {"metadata": {"annotations": undone}}).expect(200)
    label = {f"parent.copyhold.dev/{uid}": "created", "copyhold.dev/managed": "true"}
    editor.merge_patch(web(permits), {"metadata": {"labels": label}}).expect(403, 422)
    second = given(permits, template)
    assert (replicas(permits), uid in str(stage.read(web(permits))["metadata"]["annotations"])) == (1, False)
    expire(permits, second)
    assert replicas(permits) == 0
