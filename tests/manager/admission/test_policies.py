"""The manifests of Copyhold's admission policies, and how the API server stores them."""

from collections.abc import Callable

import pytest

from copyhold.apis.kind import EVERY, NATIVE
from copyhold.manager.admission.policies import (
    BINDING,
    IS_MANAGER,
    LABELS,
    NOT_SYSTEM,
    POLICY,
    AdmissionPolicy,
    ResourceRule,
    Validation,
)
from copyhold.manager.admission.sync import manifests, policies
from tests.support.api import Api, Manifest
from tests.support.policies import MANAGER_NAMESPACE

WANTED = manifests(manager_namespace=MANAGER_NAMESPACE)
POLICIES = [manifest for manifest in WANTED if manifest["kind"] == POLICY]


def _names(kept: list[Manifest]) -> list[str]:
    return [manifest["metadata"]["name"] for manifest in kept]


def test_every_policy_has_a_binding_that_denies() -> None:
    bindings = [manifest for manifest in WANTED if manifest["kind"] == BINDING]
    assert _names(bindings) == _names(POLICIES)
    for binding in bindings:
        assert binding["spec"]["policyName"] == binding["metadata"]["name"]
        assert binding["spec"]["validationActions"] == ["Deny"]


@pytest.mark.parametrize("manifest", WANTED, ids=lambda one: f"{one['kind']} {one['metadata']['name']}")
def test_policies_and_bindings_have_the_name_prefix_and_the_labels(manifest: Manifest) -> None:
    """An uninstall finds them by these labels."""
    assert manifest["metadata"]["name"].startswith("copyhold-")
    assert manifest["metadata"]["labels"] == LABELS


@pytest.mark.parametrize("policy", POLICIES, ids=lambda one: one["metadata"]["name"])
def test_a_policy_fails_closed_and_answers_403(policy: Manifest) -> None:
    assert policy["spec"]["failurePolicy"] == "Fail"
    assert {validation["reason"] for validation in policy["spec"]["validations"]} == {"Forbidden"}


@pytest.mark.parametrize("policy", POLICIES, ids=lambda one: one["metadata"]["name"])
def test_a_policy_has_at_most_one_match_condition(policy: Manifest) -> None:
    """The API server would evaluate a second one even if the first is false."""
    assert len(policy["spec"].get("matchConditions", ())) <= 1


def test_a_policy_for_targets_first_exempts_the_controller() -> None:
    """Each apply of a target evaluates the start of this condition."""
    selective = [policy["spec"] for policy in POLICIES if policy["spec"]["matchConstraints"]["objectSelector"]]
    assert [spec["matchConditions"][0]["expression"].startswith(f"(!{IS_MANAGER} ||") for spec in selective] == [True, True]


def test_only_three_policies_have_parameters() -> None:
    """A policy refuses every matching request while the kind of its parameters is missing."""
    found = [policy.name for policy in policies(manager_namespace="x") if policy.params]
    assert found == ["copyhold-tenants", "copyhold-permit-accounts", "copyhold-template-accounts"]


@pytest.mark.parametrize("manifest", WANTED, ids=lambda one: f"{one['kind']} {one['metadata']['name']}")
def test_stored_spec_equals_the_manifest(api: Api, crds: object, manifest: Manifest) -> None:
    """The manifests contain all defaults. Otherwise every restart would cause a write."""
    answer = api.apply(manifest, force=True, manager="test", dryRun="All").expect(200, 201)
    assert answer.body["spec"] == manifest["spec"]


def test_all_expressions_compile(
    api: Api, policies: tuple[Manifest, ...], unique: Callable[[str], str], temporary: Callable[[Manifest], Manifest]
) -> None:
    """The API server refuses a policy that does not compile, so every stored policy compiles."""
    broken = AdmissionPolicy(
        unique("broken"), (ResourceRule(("",), ("configmaps",), ("CREATE",)),), (Validation("nothing", "x", "'x'"),)
    )
    answer = api.create(broken.manifests()[0]).expect(422)
    assert "undeclared reference to 'nothing'" in answer.message
    stored = api.list("admissionregistration.k8s.io/v1", POLICY, labelSelector="app.kubernetes.io/managed-by=copyhold").body
    assert set(_names(stored["items"])) >= set(_names(POLICIES))


def test_empty_fields_are_omitted() -> None:
    """The API server does not store empty lists."""
    policy, binding = AdmissionPolicy(
        "x", (ResourceRule(("",), ("pods",), ("CREATE",)),), (Validation("true", "no", "'no'"),)
    ).manifests()
    assert set(policy["spec"]) == {"failurePolicy", "matchConstraints", "validations"}
    assert policy["spec"]["matchConstraints"]["objectSelector"] == {}
    assert set(binding["spec"]) == {"policyName", "validationActions"}


def test_policies_share_the_exemption_for_system_components() -> None:
    users = {policy.name for policy in policies(manager_namespace="x") if NOT_SYSTEM in " ".join(policy.conditions.values())}
    assert users == {
        "copyhold-protection",
        "copyhold-origin",
        "copyhold-records",
        "copyhold-permit-accounts",
        "copyhold-template-accounts",
    }


def test_each_api_group_has_its_own_status_policy() -> None:
    """If Stakater's Template Operator serves an API group, Copyhold must not block its status writes."""
    names = {policy.name for policy in policies(manager_namespace="x", families=EVERY)}
    assert names - {policy.name for policy in policies(manager_namespace="x")} == {
        "copyhold-accounts-v2",
        *(f"copyhold-records-{family}" for family in EVERY - NATIVE),
    }


def test_controller_without_the_native_api_group_writes_no_policy_that_depends_on_flags() -> None:
    """Two controllers with different flags would overwrite each other's policy forever."""
    one, other = (
        {policy.name: policy for policy in policies(manager_namespace=namespace, allowed=allowed, families=EVERY - NATIVE)}
        for namespace, allowed in (("x", ()), ("y", ("a/b",)))
    )
    assert one == other
    assert "copyhold-records" in one
    assert "copyhold-accounts" not in one
