"""The request to reconcile, and the token that answers it."""

import asyncio

import pytest

from copyhold.apis.meta import REQUEST_RECONCILE
from copyhold.manager.controller import current_tenancy
from copyhold.manager.reconcile import reconciler
from copyhold.policy.agenda.requests import HANDLED
from tests.support.api import eventually, ref
from tests.support.edits import MISSING, OLD, Edits
from tests.support.lagging_watches import LaggingWatches
from tests.support.stage import VERSION, config_map, group


def send(stage, parent, token):
    stage.api.merge_patch(parent, {"metadata": {"annotations": {REQUEST_RECONCILE: token}}}).expect(200)


def answer(stage, parent, token):
    """The Ready condition of the status that repeats the token."""
    send(stage, parent, token)
    return stage.becomes(parent, lambda live: live["status"][HANDLED] == token)["status"]["conditions"][0]


@pytest.mark.essential
def test_a_request_reads_current_sources_and_rewrites_nothing_else(stage):
    it = Edits(stage, lambda inner: LaggingWatches(inner, lambda resource, _: resource.kind == "Secret"))
    source = stage.create(ref("v1", "Secret", "missing", it.space))
    shown = config_map("shown", {"parent": "x{{ parent.metadata | tojson }}"})
    parent = it.parent("a", group(shown, context=MISSING), rollout={})
    assert stage.read(parent)["status"][HANDLED] == ""
    answer(stage, parent, "1")  # the first rendering precedes the parent's finalizer, so the second one differs
    it.manager.idle()
    before, target = stage.read(parent), stage.read(it.at(shown))

    assert answer(stage, parent, "ü\n{{ 1 }}")["status"] == "True"
    assert stage.read(parent)["status"] | {HANDLED: "1"} == before["status"]
    assert stage.read(target) == target
    stage.api.delete(source)
    assert "does not exist" in answer(stage, parent, "2")["message"]


@pytest.mark.parametrize("kind", ["Namespace", "Tenant"])
def test_a_request_waits_for_a_lagging_watch(stage, monkeypatch, kind):
    monkeypatch.setattr(current_tenancy, "PAUSES", (0.0,))
    lagging = set()
    it = Edits(stage, lambda inner: LaggingWatches(inner, lambda _, event: event.object["metadata"].get("name") in lagging))
    changed = ref("v1", kind, it.space) if kind == "Namespace" else ref(VERSION, kind, it.tenant)
    target = config_map("a", {"v": "x{{ " + kind.lower() + ".metadata.labels.get('v', '') }}"})
    parent = it.parent("a", group(target))
    it.manager.idle()

    lagging.add(changed["metadata"]["name"])
    stage.namespace("unrelated")  # as the cleanup of an earlier test can, this causes an event that must not be lost
    stage.api.merge_patch(changed, {"metadata": {"labels": {"v": "1"}}}).expect(200)
    send(stage, parent, "1")
    eventually(lambda: it.manager.controller.states[parent["metadata"]["uid"]].request.failures)
    it.manager.idle()
    assert stage.read(parent)["status"][HANDLED] == ""

    lagging.clear()
    stage.api.merge_patch(changed, {"metadata": {"labels": {"v": "2"}}}).expect(200)
    stage.becomes(parent, lambda live: live["status"][HANDLED] == "1")
    assert stage.read(it.at(target))["data"] == {"v": "x2"}


@pytest.mark.parametrize("spec", [{"cordoned": True}, {"dependsOn": [{"name": "missing"}]}], ids=["cordoned", "dependent"])
def test_a_parent_that_applies_nothing_answers(stage, spec):
    parent = Edits(stage).parent("a", group(OLD), ready="False", **spec)
    assert answer(stage, parent, "1")["status"] == "False"


def test_a_request_outlasts_a_restart_and_an_answer_outlasts_its_annotation(stage):
    stage.use_generated_roles()
    stage.namespace("space", stage.tenant())
    parent = stage.global_resource("a", group(OLD))
    send(stage, parent, "1")
    with stage.stopped_manager():
        stage.becomes(parent, lambda live: live.get("status", {}).get(HANDLED) == "1")
    send(stage, parent, None)
    before = stage.read(parent)
    stage.manager().idle()
    assert stage.read(parent) == before


def test_a_deleted_parent_answers_while_it_waits(stage):
    it = Edits(stage)
    parent = it.parent("a", group(OLD))
    stage.api.merge_patch(it.at(OLD), {"metadata": {"finalizers": ["example.com/keep"]}}).expect(200)
    stage.api.delete(parent)
    assert answer(stage, parent, "1")["reason"] == "Deleting"
    stage.api.merge_patch(it.at(OLD), {"metadata": {"finalizers": None}}).expect(200)


@pytest.mark.e2e
def test_concurrent_requests_share_their_lists_of_namespaces(stage, monkeypatch):
    """The first list lasts until each worker has a request, as in a large cluster."""
    it = Edits(stage)
    parents = [it.parent(f"p{number}", group(config_map(f"p{number}"))) for number in range(4)]
    it.manager.idle()
    arrived, lists, all_wait = [], [], asyncio.Event()
    accept, read = reconciler.accept_request, current_tenancy.await_tenancy

    async def arriving(ctx, state):
        arrived.append(state.parent.uid)
        if len(set(arrived)) == len(parents):
            all_wait.set()
        return await accept(ctx, state)

    async def slow_list(*arguments):
        lists.append(arguments)
        await all_wait.wait()
        await read(*arguments)

    monkeypatch.setattr(reconciler, "accept_request", arriving)
    monkeypatch.setattr(current_tenancy, "await_tenancy", slow_list)
    for parent in parents:
        send(stage, parent, "1")
    for parent in parents:
        stage.becomes(parent, lambda live: live["status"][HANDLED] == "1")
    assert len(lists) == 2  # the first request is alone
