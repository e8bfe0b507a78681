"""What changes while a pass runs: the newest state is what stays, and the status says of nothing that it is done before it is."""

from collections.abc import Callable

import pytest

from tests.support.api import Manifest, eventually
from tests.support.faults import Call
from tests.support.interleaving import Interleaved
from tests.support.lagging_watches import LaggingWatches
from tests.support.stage import GROUP, Stage, config_map, group

COLOUR = "{{ namespace.metadata.labels.colour }}"


def edition(number: int) -> Manifest:
    """A group whose target tells the edition of the parent and the colour of its namespace."""
    return group(config_map("x", {"edition": f"no. {number}", "colour": COLOUR}))


@pytest.fixture
def parent(stage: Stage) -> Manifest:
    """The first edition for the red namespaces a, b and c; d is not of their tenant yet, and no manager runs."""
    tenant = stage.tenant("solar", of=stage.mark)
    for word in "abcd":
        stage.namespace(word, tenant if word != "d" else "", colour="red")
    return stage.global_resource("editions", edition(1), tenantSelector={"matchLabels": {"of": stage.mark}})


def applies(number: int) -> Callable[[Call], bool]:
    """An apply of this edition."""
    return lambda call: call.verb == "apply" and call.body.get("data", {}).get("edition") == f"no. {number}"


def verdicts_too_early(meddling: Interleaved, generation: int) -> set[str]:
    """What Ready said of a generation, other than Unknown, before the last apply of that edition."""
    conditions = (each for status in meddling.statuses_before(applies(generation)) for each in status.get("conditions", ()))
    ready = (each for each in conditions if each["type"] == "Ready" and each["observedGeneration"] == generation)
    return {each["status"] for each in ready} - {"Unknown"}


def test_a_namespace_that_joins_is_served_at_once_and_the_parent_is_not_ready_by_that(stage: Stage, parent: Manifest) -> None:
    """Design 9: a full pass yields to a namespace that joins, and is still to be finished afterwards."""
    meddling = Interleaved(stage, applies(1), lambda: meddling.label(stage.name("d"), {f"{GROUP}/tenant": stage.name("solar")}))
    meddling.start()
    eventually(lambda: len(stage.items(parent)) == 4 and stage.condition(parent)["status"] == "True")
    meddling.manager.idle()
    assert [call.namespace for call in meddling.calls if applies(1)(call)] == [stage.name(word) for word in "adbc"]
    assert verdicts_too_early(meddling, 1) == set()


def test_what_was_decided_earlier_is_not_written_over_what_is_newer(stage: Stage, parent: Manifest) -> None:
    """A namespace changes before the pass has come to it: its target ends up with the new value."""
    meddling = Interleaved(stage, applies(2), lambda: meddling.label(stage.name("c"), {"colour": "green"}))
    meddling.start()
    stage.ready(parent)
    stage.edit(parent, resources=[edition(2)])
    stage.ready(parent)
    meddling.manager.idle()
    assert stage.read(config_map("x", namespace=stage.name("c")))["data"] == {"edition": "no. 2", "colour": "green"}


def test_a_namespace_that_comes_back_while_its_target_waits_for_removal_has_it_in_the_end(stage: Stage, parent: Manifest) -> None:
    """The removal that was decided before it came back is not the last word."""
    meddling = Interleaved(stage, lambda call: call.verb == "delete", lambda: meddling.label(stage.name("b"), {"stays": "yes"}))
    meddling.start()
    stage.ready(parent)
    stage.edit(parent, resources=[edition(1) | {"namespaceSelector": {"matchLabels": {"stays": "yes"}}}])
    stage.ready(parent)
    meddling.manager.idle()
    assert list(stage.items(parent)) == [f"ConfigMap {stage.name('b')}/x"]


@pytest.mark.parametrize("subresource", ["", "status"], ids=["before the finalizer", "before the status"])
def test_an_edit_in_the_middle_of_a_pass_is_of_the_next_pass(stage: Stage, parent: Manifest, subresource: str) -> None:
    """A status speaks of a generation when what that generation says was done, not before."""
    meddling = Interleaved(
        stage,
        lambda call: call.writes and (call.name, call.subresource) == (parent["metadata"]["name"], subresource),
        lambda: stage.edit(parent, resources=[edition(2)]),
    )
    meddling.start()
    stage.becomes(config_map("x", namespace=stage.name("c")), lambda live: live["data"]["edition"] == "no. 2")
    stage.ready(parent)
    assert verdicts_too_early(meddling, 2) == set()


def test_a_look_at_one_namespace_does_not_speak_for_an_edit_that_no_watch_has_shown(stage: Stage, parent: Manifest) -> None:
    """The answer to a status write may be the first to show an edit: the next pass is then over all namespaces."""
    meddling = Interleaved(stage, applies(1), lambda: stage.edit(parent, resources=[edition(2)]))
    meddling.start(lambda cluster: LaggingWatches(cluster, lambda resource, _event: resource.kind == parent["kind"]))
    stage.there(config_map("x", namespace=stage.name("c")))
    meddling.manager.idle()
    meddling.label(stage.name("a"), {"colour": "green"})
    stage.ready(parent)
    assert {stage.read(config_map("x", namespace=stage.name(word)))["data"]["edition"] for word in "abc"} == {"no. 2"}
