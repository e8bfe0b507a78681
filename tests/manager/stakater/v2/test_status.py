"""The status of a v2 instance: its parameters, and the fields that survive a failed reconcile."""

from dataclasses import replace
from typing import Any, cast

import pytest

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.v2templateinstance import KIND
from copyhold.manager.kube.resources import CONFIG_MAPS, NAMESPACES
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance, ResolvedParameter
from copyhold.manager.reconcile.read.sources import Source
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.last_plan import LastPlan
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.stakater.v2.outputs import OutputValues, parameters_of
from copyhold.manager.stakater.v2.report import build_status, resolved_parameters
from copyhold.policy.stakater.v2status import Summary, failure_of
from tests.support.build import record

NOW = "2026-09-01T10:00:00Z"
GOOD = Summary(generation=4, now=NOW, clean=True, count=1)
BAD = replace(GOOD, clean=False, failure=failure_of(Blocked(Reason.TEMPLATE_NOT_FOUND, "it is not there")))
SOURCE = {"secretKeyRef": {"name": "db", "key": "password"}}


def template(*parameters: Manifest) -> Manifest:
    """A Template in its third generation."""
    metadata = {"name": "app", "namespace": "provider", "generation": 3}
    return {"metadata": metadata, "spec": {"parameters": list(parameters)}}


MADE = RenderedInstance(
    template({"name": "shown", "exposeInStatus": True}, {"name": "hidden"}, {"name": "read", "exposeInStatus": False}),
    parameters=[
        ResolvedParameter("shown", ["a", 1]),
        ResolvedParameter("hidden", "x"),
        ResolvedParameter("read", "s3cret", SOURCE),
    ],
)


def parent_state(**status: Any) -> ParentState:
    """An instance with this status, which has one object."""
    metadata = {"name": "mine", "namespace": "team", "uid": "u", "generation": 4}
    manifest = {"apiVersion": KIND.api_version, "kind": KIND.kind, "metadata": metadata, "spec": {}, "status": status}
    one = record()
    return ParentState(Parent(KIND, manifest), cast(Inventory, None), {one.key: one})


def test_parameter_shows_its_source_and_its_value_only_if_exposed() -> None:
    assert resolved_parameters(MADE) == [
        {"name": "shown", "value": '["a",1]'},
        {"name": "hidden"},
        {"name": "read", "valueFrom": SOURCE},
    ]


def test_successful_reconcile_reports_its_inputs_and_the_time_of_the_first_apply() -> None:
    status = build_status(parent_state(), GOOD, ["/v1/ConfigMap"], MADE, OutputValues({"ip": {"a": "1"}}, ()))
    assert status["observedGeneration"] == 4
    assert status["phase"] == "Ready"
    assert status["firstAppliedAt"] == NOW
    assert status["resolvedTemplateRef"] == {"name": "app", "namespace": "provider", "generation": 3}
    assert status["trackedGVKs"] == ["/v1/ConfigMap"]
    assert status["outputs"] == {"ip": {"a": "1"}}
    assert [entry["name"] for entry in status["renderedResources"]] == ["settings"]


@pytest.mark.parametrize(
    "field", ["observedGeneration", "firstAppliedAt", "resolvedParameters", "resolvedTemplateRef", "outputs"]
)
def test_failed_reconcile_keeps_the_fields_of_later_stages(field: str) -> None:
    before = build_status(parent_state(), GOOD, ["/v1/ConfigMap"], MADE, OutputValues({"ip": {"a": "1"}}, ()))
    after = build_status(parent_state(**before), replace(BAD, generation=5), ["/v1/ConfigMap"], None, None)
    assert after[field] == before[field]
    assert after["phase"] == "Failed"


def test_outputs_observed_at_changes_only_with_the_values() -> None:
    def after(before: Manifest, now: str, outputs: OutputValues) -> Manifest:
        return build_status(parent_state(**before), replace(GOOD, now=now, outputs=outputs.failures), [], MADE, outputs)

    assert "outputsObservedAt" not in after({}, NOW, OutputValues())
    first = after({}, NOW, OutputValues({"ip": {"a": "1"}}, ()))
    assert after(first, "later", OutputValues({"ip": {"a": "1"}}, ("port is missing",)))["outputsObservedAt"] == NOW
    assert after(first, "later", OutputValues({"ip": {"a": "2"}}, ()))["outputsObservedAt"] == "later"


def test_matched_namespaces_are_limited_and_stay_when_the_instance_is_frozen() -> None:
    state, names = parent_state(), [f"team-{number:03}" for number in range(101)]
    sources = {Source(NAMESPACES, "", "", "team"): frozenset({""}), Source(CONFIG_MAPS, "", "", ""): frozenset(names)}
    state.last_plan = LastPlan(sources=sources)
    status = build_status(state, GOOD, [], MADE, None)
    assert status["matchedNamespaces"] == names[:100]
    assert status["conditions"][2]["message"] == "101 namespaces match, and status.matchedNamespaces lists the first 100"
    assert build_status(parent_state(**status), GOOD, [], None, None)["matchedNamespaces"] == names[:100]


def test_generation_of_an_object_survives_a_restart() -> None:
    """The inventory does not store the generation."""
    state = parent_state()
    state.put_all({key: replace(one, generation=7) for key, one in state.records.items()})
    status = build_status(state, GOOD, [], MADE, None)
    restarted = build_status(parent_state(**status), GOOD, [], MADE, None)
    assert [each["renderedResources"][0]["observedGeneration"] for each in (status, restarted)] == [7, 7]


def test_an_instance_that_never_succeeded_has_observed_no_generation() -> None:
    status = build_status(parent_state(), BAD, [], None, None)
    assert "observedGeneration" not in status
    assert "firstAppliedAt" not in status


def test_reconcile_with_pending_cleanup_does_not_freeze_the_instance() -> None:
    assert "firstAppliedAt" not in build_status(parent_state(), replace(GOOD, clean=False), [], MADE, None)


def test_outputs_of_a_frozen_instance_use_only_the_parameters_in_the_status() -> None:
    """This already applies to the reconcile that freezes it, so that an output does not break later."""
    parent = parent_state(resolvedParameters=[{"name": "shown", "value": "old"}, {"name": "hidden"}]).parent
    assert parameters_of(MADE, parent, resolved_parameters(MADE), frozen=False) == {
        "shown": ["a", 1],
        "hidden": "x",
        "read": "s3cret",
    }
    assert parameters_of(MADE, parent, resolved_parameters(MADE), frozen=True) == {"shown": '["a",1]'}
    assert parameters_of(None, parent, (), frozen=True) == {"shown": "old"}


@pytest.mark.parametrize(
    ("source", "fallback", "shown"),
    [
        ({"secretKeyRef": {"name": "db", "key": "password"}}, "", False),
        ({"objectFieldRef": {"apiVersion": "v1", "kind": "Secret", "jsonPath": ".items"}}, "", False),
        ({"secretKeyRef": {"name": "db", "key": "password"}}, "SourceNotFound", True),
        ({"configMapKeyRef": {"name": "db", "key": "host"}}, "", True),
    ],
)
def test_a_value_from_a_secret_is_not_exposed(source: Manifest, fallback: str, shown: bool) -> None:
    made = RenderedInstance(
        template({"name": "a", "exposeInStatus": True}), parameters=[ResolvedParameter("a", "x", source, fallback)]
    )
    assert ("value" in resolved_parameters(made)[0]) is shown
