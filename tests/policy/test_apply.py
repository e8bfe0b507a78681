"""The decisions of `copyhold apply`."""

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import RBAC, Key
from copyhold.manager.cli.apply.rules.grants import belongs_to
from copyhold.manager.cli.apply.rules.progress import State, outcome_of
from copyhold.policy.deploying_tools import deploying_tool


@pytest.mark.parametrize(("name", "expected"), [("app", True), ("app:watch", True), ("app-2", False), ("ap", False)])
def test_a_role_belongs_only_to_its_own_parent(name, expected):
    key = Key(RBAC, "ClusterRole", "", f"copyhold:globaltenantresource:{name}")
    assert belongs_to(key, Parent(KIND, {"metadata": {"name": "app"}})) is expected


@pytest.mark.parametrize(("manager", "tool"), [("helm", "Helm"), ("argocd-controller", "Argo CD"), ("kubectl", "")])
def test_a_tool_is_recognised_by_its_field_manager(manager, tool):
    assert deploying_tool({"metadata": {"managedFields": [{"manager": manager, "operation": "Update"}]}}) == tool


@pytest.mark.parametrize(
    ("labels", "annotations", "tool"),
    [
        ({}, {"meta.helm.sh/release-name": "shop"}, "Helm"),
        ({"helm.toolkit.fluxcd.io/name": "shop"}, {"meta.helm.sh/release-name": "shop"}, "Flux"),
        ({"kustomize.toolkit.fluxcd.io/name": "shop"}, {}, "Flux"),
        ({"app.kubernetes.io/managed-by": "Helm"}, {"helm.sh/resource-policy": "keep"}, ""),
    ],
)
def test_a_tool_is_recognised_by_the_keys_that_it_sets(labels, annotations, tool):
    metadata = {"labels": labels, "annotations": annotations, "managedFields": [{"manager": "terraform", "operation": "Update"}]}
    assert deploying_tool({"metadata": metadata}) == tool


@pytest.mark.parametrize(("annotations", "tool"), [({}, ""), ({"meta.helm.sh/release-name": "shop"}, "Helm")])
def test_helm_manages_only_a_namespace_of_a_release(annotations, tool):
    metadata = {"annotations": annotations, "managedFields": [{"manager": "helm", "operation": "Update"}]}
    assert deploying_tool({"kind": "Namespace", "metadata": metadata}) == tool


@pytest.mark.parametrize(
    ("generation", "status", "reason", "state"),
    [
        (1, "True", "Succeeded", State.UNOBSERVED),
        (2, "True", "Succeeded", State.READY),
        (2, "False", "Unavailable", State.WORKING),
        (2, "False", "Cordoned", State.NEEDS_USER),
        (2, "False", "DependencyNotReady", State.DEPENDENT),
        (2, "False", "RolloutHalted", State.FAILED),
    ],
)
def test_only_the_status_of_the_current_generation_counts(generation, status, reason, state):
    ready = {"type": "Ready", "status": status, "reason": reason, "observedGeneration": generation}
    assert outcome_of(Parent(KIND, {"metadata": {"generation": 2}, "status": {"conditions": [ready]}})).state is state


@pytest.mark.parametrize(("reason", "state"), [("PruneBlocked", State.NEEDS_USER), ("Failed", State.FAILED)])
def test_a_waiting_confirmation_does_not_hide_a_failure(reason, state):
    ready = {"type": "Ready", "status": "False", "reason": reason, "message": "cause", "observedGeneration": 2}
    blocked = {"type": "PruneBlocked", "status": "True", "message": "confirm it"}
    outcome = outcome_of(Parent(KIND, {"metadata": {"generation": 2}, "status": {"conditions": [ready, blocked]}}))
    assert (outcome.state, outcome.message) == (state, "cause; confirm it")
