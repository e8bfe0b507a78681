"""Changes during a reconcile: the newest state wins, and the status never reports success early."""

import asyncio
from collections.abc import Callable
from typing import Any

import pytest

from copyhold.apis.meta import Key
from tests.support.api import Manifest, eventually
from tests.support.faults import Call, Fault, Faulty, Send
from tests.support.interleaving import Interleaved
from tests.support.lagging_watches import LaggingWatches
from tests.support.stage import GROUP, Stage, config_map, group

COLOUR = "{{ namespace.metadata.labels.colour }}"


def edition(number: int) -> Manifest:
    """A group whose target contains the edition of the parent and the colour of its namespace."""
    return group(config_map("x", {"edition": f"no. {number}", "colour": COLOUR}))


@pytest.fixture
def parent(stage: Stage) -> Manifest:
    """The first edition for the red namespaces a, b and c. Namespace d is not in the Tenant yet, and no controller runs."""
    tenant = stage.tenant("solar", of=stage.mark)
    for word in "abcd":
        stage.namespace(word, tenant if word != "d" else "", colour="red")
    return stage.global_resource("editions", edition(1), tenantSelector={"matchLabels": {"of": stage.mark}})


def applies(number: int) -> Callable[[Call], bool]:
    """An apply of this edition."""
    return lambda call: call.verb == "apply" and call.body.get("data", {}).get("edition") == f"no. {number}"


def verdicts_too_early(meddling: Interleaved, generation: int) -> set[str]:
    """The Ready values other than Unknown that a generation had before its last apply."""
    conditions = (each for status in meddling.statuses_before(applies(generation)) for each in status.get("conditions", ()))
    ready = (each for each in conditions if each["type"] == "Ready" and each["observedGeneration"] == generation)
    return {each["status"] for each in ready} - {"Unknown"}


def test_joining_namespace_is_served_at_once_without_making_the_parent_ready(stage: Stage, parent: Manifest) -> None:
    meddling = Interleaved(stage, applies(1), lambda: meddling.label(stage.name("d"), {f"{GROUP}/tenant": stage.name("solar")}))
    joined = config_map("x", namespace=stage.name("d"))
    meddling.then(applies(1), lambda: stage.there(joined))
    meddling.start()
    eventually(lambda: len(stage.items(parent)) == 4 and stage.condition(parent)["status"] == "True")
    meddling.manager.idle()
    assert [call.namespace for call in meddling.calls if applies(1)(call)] == [stage.name(word) for word in "abdc"]
    assert verdicts_too_early(meddling, 1) == set()


def test_a_late_health_check_does_not_replace_that_of_an_urgent_batch(stage: Stage, parent: Manifest) -> None:
    """The check reads the healthy target. Before the response arrives, an urgent batch makes the target unhealthy."""
    key = Key("", "ConfigMap", stage.name("a"), "x")
    stage.edit(parent, resources=[edition(1) | {"policy": {"readyExpr": "object.data.colour == 'red'"}}])
    meddling = Interleaved(
        stage,
        lambda call: call.creates and call.namespace == stage.name("b"),
        lambda: meddling.label(key.namespace, {"colour": "green"}),
    )
    has_read = asyncio.Event()

    def is_checked() -> bool:
        return bool(meddling.manager.controller.states[parent["metadata"]["uid"]].health[key].version)

    async def answer_late(_faulty: Faulty, send: Send) -> Any:
        response = await send()
        if response and "data" in response and not has_read.is_set():
            has_read.set()
            await asyncio.to_thread(eventually, is_checked)
        return response

    async def send_after_read(_faulty: Faulty, send: Send) -> Any:
        await has_read.wait()
        return await send()

    def judge(call: Call) -> Fault | None:
        if (call.namespace, call.name) != (key.namespace, key.name) or call.creates:
            return None
        return send_after_read if call.writes else answer_late

    meddling.start(lambda cluster: Faulty(cluster, judge))
    stage.becomes(config_map("x", namespace=key.namespace), lambda live: live["data"]["colour"] == "green")
    meddling.manager.idle()
    assert "reconciled 3 targets" not in str([call.body for call in meddling.calls if call.subresource == "status"])
    assert stage.items(parent)[str(key)]["status"]["reason"] == "Progressing"


def test_namespace_changed_during_a_reconcile_gets_the_new_value(stage: Stage, parent: Manifest) -> None:
    meddling = Interleaved(stage, applies(2), lambda: meddling.label(stage.name("c"), {"colour": "green"}))
    meddling.start()
    stage.ready(parent)
    stage.edit(parent, resources=[edition(2)])
    stage.ready(parent)
    meddling.manager.idle()
    assert stage.read(config_map("x", namespace=stage.name("c")))["data"] == {"edition": "no. 2", "colour": "green"}


def test_namespace_that_rejoins_before_the_pruning_has_its_target_in_the_end(stage: Stage, parent: Manifest) -> None:
    meddling = Interleaved(stage, lambda call: call.verb == "delete", lambda: meddling.label(stage.name("b"), {"stays": "yes"}))
    meddling.start()
    stage.ready(parent)
    stage.edit(parent, resources=[edition(1) | {"namespaceSelector": {"matchLabels": {"stays": "yes"}}}])
    stage.ready(parent)
    meddling.manager.idle()
    assert list(stage.items(parent)) == [f"ConfigMap {stage.name('b')}/x"]


@pytest.mark.e2e(but="before the finalizer")
@pytest.mark.parametrize("subresource", ["", "status"], ids=["before the finalizer", "before the status"])
def test_edit_during_a_reconcile_is_reported_only_after_the_next_reconcile(
    stage: Stage, parent: Manifest, subresource: str
) -> None:
    meddling = Interleaved(
        stage,
        lambda call: call.writes and (call.name, call.subresource) == (parent["metadata"]["name"], subresource),
        lambda: stage.edit(parent, resources=[edition(2)]),
    )
    meddling.start()
    stage.becomes(config_map("x", namespace=stage.name("c")), lambda live: live["data"]["edition"] == "no. 2")
    stage.ready(parent)
    assert verdicts_too_early(meddling, 2) == set()


@pytest.mark.e2e
def test_partial_reconcile_does_not_report_an_edit_that_no_watch_has_delivered(stage: Stage, parent: Manifest) -> None:
    """The response to a status write can be the first sign of an edit. The next reconcile then covers all namespaces."""
    meddling = Interleaved(stage, applies(1), lambda: stage.edit(parent, resources=[edition(2)]))
    meddling.start(lambda cluster: LaggingWatches(cluster, lambda resource, _event: resource.kind == parent["kind"]))
    stage.there(config_map("x", namespace=stage.name("c")))
    meddling.manager.idle()
    meddling.label(stage.name("a"), {"colour": "green"})
    stage.ready(parent)
    assert {stage.read(config_map("x", namespace=stage.name(word)))["data"]["edition"] for word in "abc"} == {"no. 2"}
