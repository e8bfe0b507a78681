"""The admission policy that reserves the namespace `copyhold-accounts`."""

from collections.abc import Iterator
from functools import partial

import pytest

from copyhold.apis.meta import ACCOUNTS_LABEL, ACCOUNTS_NAMESPACE, RBAC, TENANT_LABEL
from copyhold.manager.admission.accounts_namespace import NAME, accounts_namespace
from copyhold.manager.admission.policies import NAMESPACE_NAME
from copyhold.policy.accounts_namespace import TENANT_LABELS, namespace_manifest
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.embedded import beside
from tests.support.manager.people import ANY, Person
from tests.support.manager.relabel import NAMESPACE, relabel
from tests.support.policies import refused

SUBRESOURCES = pytest.mark.parametrize("subresource", ["", "status", "finalize"], ids=["itself", "status", "finalize"])
NAMESPACES = {"apiGroups": [""], "resources": ["namespaces", "namespaces/status", "namespaces/finalize"], "verbs": ANY}
ASSIGN = {"apiGroups": ["copyhold.dev"], "resources": ["tenants"], "verbs": ["assign"]}
BIND = {"apiGroups": [RBAC], "resources": ["clusterrolebindings"], "verbs": ["create"]}


def pod(namespace: str = ACCOUNTS_NAMESPACE) -> Manifest:
    """A Pod that the Pod Security Standard `restricted` accepts."""
    security = {
        "runAsNonRoot": True,
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"},
    }
    container = {"name": "shell", "image": "registry.example.com/shell:1", "securityContext": security}
    return ref("v1", "Pod", "shell", namespace) | {"spec": {"containers": [container]}}


def person(admin: Api, *rules: Manifest) -> Api:
    """A user who may write namespaces, and assign them to all Tenants."""
    user = Person(admin)
    user.may(NAMESPACES, ASSIGN, *rules)
    return user.api


@pytest.fixture(scope="module")
def guarded(server: Access) -> Iterator[Api]:
    """The administrator of a separate server with the policy, because the tests relabel the namespace."""
    with beside(server) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        for manifest in accounts_namespace().manifests():
            api.create(manifest).expect(201)
        yield api


@pytest.fixture
def administrator(guarded: Api) -> Api:
    """The administrator, once the namespace is the platform's and the policy is enforced."""
    guarded.create(namespace_manifest()).expect(201, 409)
    relabel(guarded, {ACCOUNTS_LABEL: "true", **dict.fromkeys(TENANT_LABELS)}).expect(200)
    eventually(lambda: refused(guarded.create(pod(), dryRun="All"), NAME), timeout=30)
    return guarded


@pytest.fixture(scope="module")
def tenant(guarded: Api) -> Api:
    return person(guarded)


@pytest.mark.essential
def test_not_even_an_administrator_can_create_a_pod_in_the_namespace(administrator: Api) -> None:
    message = refused(administrator.create(pod()), NAME)
    assert "Pod shell: namespace copyhold-accounts is reserved for the platform's ServiceAccounts: create the Pod in" in message
    generated = pod() | {"metadata": {"generateName": "shell-", "namespace": ACCOUNTS_NAMESPACE}}
    assert "Pod shell-" in refused(administrator.create(generated), NAME)


@pytest.mark.parametrize("label", [None, "false"])
def test_the_namespace_of_a_team_keeps_its_pods(administrator: Api, label: str | None) -> None:
    relabel(administrator, {ACCOUNTS_LABEL: label}).expect(200)
    eventually(lambda: administrator.create(pod(), dryRun="All").expect(201))


def test_the_label_has_no_effect_on_another_namespace(administrator: Api, tenant: Api) -> None:
    other = {"metadata": {"name": "copyhold-accounts-2", "labels": {ACCOUNTS_LABEL: "true"}}}
    tenant.create(NAMESPACE | other).expect(201)
    eventually(lambda: administrator.create(pod("copyhold-accounts-2"), dryRun="All").expect(201))


@pytest.mark.essential
def test_creating_the_namespace_needs_the_permission_to_bind(administrator: Api, tenant: Api) -> None:
    administrator.delete(NAMESPACE).expect(200, 202)
    eventually(lambda: administrator.get(NAMESPACE).expect(404), timeout=60)
    for manifest in (NAMESPACE, namespace_manifest()):
        message = refused(tenant.create(manifest), NAME)
        assert f"creating it needs verb create on clusterrolebindings.{RBAC}: choose another name" in message
    person(administrator, BIND).create(namespace_manifest()).expect(201)


@pytest.mark.essential(only="itself")
@SUBRESOURCES
def test_changing_the_label_needs_the_permission_to_bind(administrator: Api, tenant: Api, subresource: str) -> None:
    platform = person(administrator, BIND)
    for value in ("false", None, "", "true"):
        assert "keep the labels, or ask" in refused(relabel(tenant, {ACCOUNTS_LABEL: value}, subresource), NAME)
        relabel(platform, {ACCOUNTS_LABEL: value}, subresource).expect(200)


@SUBRESOURCES
def test_other_labels_need_no_permission(administrator: Api, tenant: Api, subresource: str) -> None:
    relabel(tenant, {"example.com/owner": f"platform{subresource}"}, subresource).expect(200)


@pytest.mark.essential(only="copyhold.dev/tenant-itself")
@SUBRESOURCES
@pytest.mark.parametrize("label", TENANT_LABELS)
def test_the_namespace_cannot_get_a_tenant_label(administrator: Api, label: str, subresource: str) -> None:
    message = refused(relabel(administrator, {label: "solar"}, subresource), NAME)
    assert f"cannot have both the label {label} and the label {ACCOUNTS_LABEL}: use another namespace" in message


@pytest.mark.essential
def test_the_namespace_of_a_tenant_cannot_get_the_label(administrator: Api, tenant: Api) -> None:
    relabel(administrator, {ACCOUNTS_LABEL: None}).expect(200)
    relabel(tenant, {TENANT_LABEL: "solar"}).expect(200)
    assert "cannot have both" in refused(relabel(administrator, {ACCOUNTS_LABEL: "true"}), NAME)


def test_a_team_that_had_both_labels_keeps_its_pods_and_cannot_claim_the_namespace(server: Access) -> None:
    with beside(server) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        labels = {ACCOUNTS_LABEL: "true", TENANT_LABEL: "solar"}
        api.create(NAMESPACE | {"metadata": {"name": ACCOUNTS_NAMESPACE, "labels": labels}}).expect(201)
        for manifest in accounts_namespace().manifests():
            api.create(manifest).expect(201)
        team = person(api)
        leave = partial(relabel, team, {TENANT_LABEL: None}, dryRun="All")
        assert "keep the labels, or ask" in eventually(lambda: refused(leave(), NAME), timeout=30)
        api.create(pod()).expect(201)
        relabel(team, {"example.com/owner": "solar"}).expect(200)


def test_the_policy_selects_only_the_namespace() -> None:
    own = {"key": NAMESPACE_NAME, "operator": "In", "values": [ACCOUNTS_NAMESPACE]}
    assert accounts_namespace().manifests()[0]["spec"]["matchConstraints"]["namespaceSelector"] == {"matchExpressions": [own]}
