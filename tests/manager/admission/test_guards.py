"""The admission policies for the ServiceAccount of a parent, for Tenant membership and for the inventory."""

from collections.abc import Callable, Iterator

import pytest

from copyhold.apis.meta import FINALIZER, GROUP, TENANT_LABEL
from copyhold.apis.selector import Requirement, Selector
from copyhold.manager.admission.guards import accounts
from tests.manager.admission.actors import RBAC
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.manager.people import BASIC, Person, new_namespace, rule
from tests.support.names import fresh
from tests.support.policies import MANAGER_NAMESPACE, refused
from tests.support.rbac import in_force

OURS = f"{GROUP}/v1alpha1"


@pytest.fixture
def alice(admin: Api, policies: tuple[Manifest, ...]) -> Iterator[Person]:
    """A user with the permissions in `BASIC`."""
    person = Person(admin)
    person.may(*BASIC)
    yield person
    for manifest in reversed(person.made):
        admin.delete(manifest).expect(200, 202, 404)


def _labels(**labels: str | None) -> Manifest:
    return {"metadata": {"labels": labels}}


# ServiceAccounts

RESOURCES = [{"targets": [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x"}}]}]


def _local(namespace: str, account: str = "") -> Manifest:
    named = {"serviceAccount": {"name": account}} if account else {}
    return ref(OURS, "TenantResource", fresh("local"), namespace) | {"spec": {"resources": RESOURCES} | named}


def _global(account: str = "") -> Manifest:
    namespace, _, name = account.partition("/")
    named = {"serviceAccount": {"name": name, "namespace": namespace}} if account else {}
    return ref(OURS, "GlobalTenantResource", fresh("global")) | {"spec": {"resources": RESOURCES} | named}


def _impersonate(*accounts: str) -> Manifest:
    return rule("", ["serviceaccounts"], ["impersonate"], accounts)


def test_service_account_that_the_author_may_not_impersonate_is_refused(alice: Person) -> None:
    home = alice.namespace()["metadata"]["name"]
    message = refused(alice.api.create(_local(home, "deployer")), "copyhold-accounts")
    assert message.endswith(
        f"spec.serviceAccount names ServiceAccount {home}/deployer, which you may not impersonate: "
        f"ask for verb impersonate on serviceaccounts/deployer in namespace {home}, or name another ServiceAccount"
    )
    message = refused(alice.api.create(_global(f"{home}/deployer")), "copyhold-accounts")
    assert f"ServiceAccount {home}/deployer, which you may not impersonate" in message


@pytest.mark.e2e
def test_service_account_that_the_author_may_impersonate_is_accepted(alice: Person) -> None:
    home = alice.namespace()["metadata"]["name"]
    alice.may(_impersonate("deployer"))
    for parent in (_local(home, "deployer"), _global(f"{home}/deployer")):
        alice.api.create(parent).expect(201)
        alice.made.append(parent)
    refused(alice.api.create(_local(home, "other")), "copyhold-accounts")


@pytest.mark.e2e
def test_parent_without_a_service_account_needs_no_permission(alice: Person) -> None:
    home = alice.namespace()["metadata"]["name"]
    alice.api.create(_local(home), dryRun="All").expect(201)
    alice.api.create(_global(), dryRun="All").expect(201)


@pytest.mark.e2e
def test_changing_a_spec_needs_permission_to_impersonate_its_service_account(alice: Person) -> None:
    home = alice.namespace()["metadata"]["name"]
    parent = alice.make(_local(home, "deployer"))
    refused(alice.api.merge_patch(parent, {"spec": {"cordoned": True}}), "copyhold-accounts")
    refused(alice.api.merge_patch(parent, {"spec": {"serviceAccount": {"name": "other"}}}), "copyhold-accounts")
    alice.api.merge_patch(parent, {"spec": {"serviceAccount": None}}, dryRun="All").expect(200)
    alice.may(_impersonate("deployer"))
    alice.api.merge_patch(parent, {"spec": {"cordoned": True}}).expect(200)


@pytest.mark.e2e
def test_changing_metadata_or_deleting_a_parent_needs_no_impersonate_permission(alice: Person) -> None:
    home = alice.namespace()["metadata"]["name"]
    parent = alice.make(_local(home, "deployer"))
    metadata = {"labels": {"a": "b"}, "annotations": {f"{GROUP}/confirm-prune": "x"}, "finalizers": [FINALIZER]}
    alice.api.merge_patch(parent, {"metadata": metadata}).expect(200)
    alice.api.delete(parent).expect(200)
    alice.api.merge_patch(parent, {"metadata": {"finalizers": None}}).expect(200)


@pytest.mark.e2e
@pytest.mark.parametrize("account", ["kube-system/deployment-controller", f"{MANAGER_NAMESPACE}/manager"])
def test_service_accounts_of_reserved_namespaces_are_refused(admin: Api, policies: tuple[Manifest, ...], account: str) -> None:
    """Even an administrator must first allow them with a flag."""
    message = refused(admin.create(_global(account)), "copyhold-accounts")
    assert f"ServiceAccount {account} is in a reserved namespace" in message


@pytest.mark.e2e
def test_allowed_service_account_of_a_reserved_namespace_still_needs_impersonate(alice: Person) -> None:
    parent = _global(f"{MANAGER_NAMESPACE}/distributor")
    alice.admin.create(parent, dryRun="All").expect(201)
    refused(alice.api.create(parent), "copyhold-accounts")


@pytest.mark.e2e
def test_default_service_account_of_a_reserved_namespace_is_refused(alice: Person) -> None:
    message = refused(alice.api.create(_local("kube-system")), "copyhold-accounts")
    assert "ServiceAccount kube-system/default is in a reserved namespace" in message
    refused(alice.api.create(_local("kube-system", "x")), "copyhold-accounts")


# Tenants


def _tenant(selector: Manifest | None = None) -> Manifest:
    spec = {"namespaceSelector": selector} if selector else {}
    return ref(OURS, "Tenant", fresh("solar")) | {"spec": spec}


def _assign(*tenants: str) -> Manifest:
    return rule(GROUP, ["tenants"], ["assign"], tenants)


LABEL = ("copyhold-tenant-label", "copyhold-tenants")
"""Both policies guard the default label of an existing Tenant, with the same message."""


@pytest.mark.e2e
def test_setting_the_tenant_label_needs_assign(alice: Person) -> None:
    tenant = alice.make(_tenant())["metadata"]["name"]
    home = alice.namespace()
    for name in (tenant, fresh("later")):
        labels = {TENANT_LABEL: name}
        message = refused(alice.api.create(new_namespace(labels)), *LABEL)
        assert f"into Tenant {name}: ask for verb assign on tenants.{GROUP}/{name}, or remove the labels" in message
        refused(alice.api.merge_patch(home, _labels(**labels)), *LABEL)
        refused(alice.api.apply(new_namespace(labels, home["metadata"]["name"])), *LABEL)


@pytest.mark.e2e
@pytest.mark.parametrize("subresource", ["status", "finalize"])
def test_tenant_label_cannot_be_set_through_a_subresource(alice: Person, subresource: str) -> None:
    """The API server accepts label changes through the subresources of a namespace."""
    home = alice.namespace()
    labelled = home | {"metadata": home["metadata"] | {"labels": {TENANT_LABEL: "solar"}}}
    refused(alice.api.replace(labelled, subresource=subresource), *LABEL)


@pytest.mark.e2e
def test_assign_on_one_tenant_allows_only_its_label(alice: Person) -> None:
    tenant, other = alice.make(_tenant())["metadata"]["name"], alice.make(_tenant())["metadata"]["name"]
    alice.may(_assign(tenant))
    home = alice.namespace()
    alice.api.merge_patch(home, _labels(**{TENANT_LABEL: tenant})).expect(200)
    refused(alice.api.merge_patch(home, _labels(**{TENANT_LABEL: other})), *LABEL)
    alice.api.merge_patch(home, _labels(mine="yes")).expect(200)
    alice.api.merge_patch(home, _labels(**{TENANT_LABEL: None})).expect(200)


@pytest.mark.e2e
def test_other_metadata_of_a_member_namespace_can_be_changed_without_assign(alice: Person) -> None:
    tenant = alice.make(_tenant())["metadata"]["name"]
    member = alice.namespace({TENANT_LABEL: tenant})
    alice.api.merge_patch(member, _labels(mine="yes")).expect(200)
    alice.api.merge_patch(member, {"metadata": {"annotations": {"mine": "yes"}}}).expect(200)


@pytest.mark.e2e
@pytest.mark.parametrize("exists", [True, False], ids=["existing Tenant", "absent Tenant"])
def test_leaving_a_tenant_needs_assign(alice: Person, exists: bool) -> None:
    """Leaving prunes protected targets. `assign` on the user's own Tenant is not enough to move the namespace there."""
    tenant, own = alice.make(_tenant())["metadata"]["name"] if exists else fresh("absent"), fresh("own")
    alice.may(_assign(own))
    member = alice.namespace({TENANT_LABEL: tenant})
    for value in (None, "", own):
        message = refused(alice.api.merge_patch(member, _labels(**{TENANT_LABEL: value})), *LABEL)
        assert f"from Tenant {tenant}: ask for verb assign on tenants.{GROUP}/{tenant}, or keep the labels" in message
    for subresource in (None, "status", "finalize"):
        bare = alice.admin.get(member).expect(200).body
        refused(alice.api.replace(bare | {"metadata": bare["metadata"] | {"labels": {}}}, subresource=subresource), *LABEL)
    alice.may(_assign(tenant))
    alice.api.merge_patch(member, _labels(**{TENANT_LABEL: own})).expect(200)


@pytest.mark.e2e
@pytest.mark.parametrize("subresource", ["status", "finalize"])
def test_label_of_a_custom_selector_cannot_be_removed_through_a_subresource(alice: Person, subresource: str) -> None:
    key = fresh("plan")
    alice.make(_tenant({"matchLabels": {key: "gold"}}))
    member = alice.namespace({key: "gold"})
    eventually(lambda: alice.api.merge_patch(member, _labels(**{key: None}), dryRun="All").status == 403)
    refused(alice.api.replace(member | {"metadata": member["metadata"] | {"labels": {}}}, subresource=subresource), *LABEL)


STAGE = fresh("stage")
"""A label key that no other test uses in a selector."""


def _expression(operator: str, *values: str) -> Manifest:
    return {"key": STAGE, "operator": operator} | ({"values": list(values)} if values else {})


EXPRESSIONS = [
    pytest.param({"matchLabels": {STAGE: "dev"}}, id="equal"),
    pytest.param({"matchExpressions": [_expression("In", "dev", "test")]}, id="In"),
    pytest.param({"matchExpressions": [_expression("NotIn", "dev", "test"), _expression("Exists")]}, id="NotIn"),
    pytest.param({"matchExpressions": [_expression("Exists")]}, id="Exists"),
    pytest.param({"matchLabels": {f"{STAGE}-x": "on"}, "matchExpressions": [_expression("DoesNotExist")]}, id="DoesNotExist"),
    pytest.param({"matchLabels": {f"{STAGE}-x": "on"}, "matchExpressions": [_expression("NotIn", "dev")]}, id="NotIn, absent"),
    pytest.param({"matchLabels": {f"{STAGE}-x": "on"}, "matchExpressions": [_expression("In", "dev")]}, id="both"),
]

LABELS: list[dict[str, str]] = [
    stage | extra for extra in ({}, {f"{STAGE}-x": "on"}) for stage in ({}, {STAGE: "dev"}, {STAGE: "prod"})
]


@pytest.mark.e2e
@pytest.mark.parametrize("selector", EXPRESSIONS)
def test_policy_evaluates_a_tenant_selector_like_the_controller(alice: Person, selector: Manifest) -> None:
    tenant = alice.make(_tenant(selector))
    probe = next(labels for labels in LABELS if _matches(selector, labels))
    eventually(lambda: alice.api.create(new_namespace(probe), dryRun="All").status == 403)
    for labels in LABELS:
        answer = alice.api.create(new_namespace(labels), dryRun="All")
        assert answer.status == (403 if _matches(selector, labels) else 201), labels
    homes = [(labels, alice.namespace(labels)) for labels in LABELS[:3]]
    for old, home in homes:
        for new in LABELS:
            patch = _labels(**{key: new.get(key) for key in (STAGE, f"{STAGE}-x")})
            moves = _matches(selector, new) != _matches(selector, old)
            answer = alice.api.merge_patch(home, patch, dryRun="All")
            assert answer.status == (403 if moves else 200), (old, new)
    alice.may(_assign(tenant["metadata"]["name"]))
    alice.api.create(new_namespace(probe), dryRun="All").expect(201)


def _matches(selector: Manifest, labels: dict[str, str]) -> bool:
    expressions = [
        Requirement(one["key"], one["operator"], tuple(one.get("values", ()))) for one in selector.get("matchExpressions", [])
    ]
    return Selector.of(selector.get("matchLabels", {}), expressions).matches(labels)


@pytest.mark.e2e
def test_label_of_a_custom_selector_cannot_be_set_through_the_status(alice: Person) -> None:
    key = fresh("plan")
    alice.make(_tenant({"matchLabels": {key: "gold"}}))
    home = alice.namespace()
    eventually(lambda: alice.api.merge_patch(home, _labels(**{key: "gold"}), dryRun="All").status == 403)
    labelled = home | {"metadata": home["metadata"] | {"labels": {key: "gold"}}}
    refused(alice.api.replace(labelled, subresource="status"), "copyhold-tenants")


@pytest.mark.e2e
def test_deletion_of_a_member_namespace_is_not_blocked(alice: Person) -> None:
    """The namespace controller does not have the permission `assign`."""
    tenant = alice.make(_tenant())["metadata"]["name"]
    member = alice.namespace({TENANT_LABEL: tenant})
    alice.api.delete(member).expect(200)
    eventually(lambda: alice.admin.get(member).status == 404)


# Inventory


def _record() -> Manifest:
    body = {"parent": {"kind": "Tenant", "name": "x", "uid": "x"}, "shard": 0, "count": 0, "digest": "", "data": ""}
    return ref(OURS, "TargetRecord", fresh("record")) | body


def _parent_factories() -> list[object]:
    makers: dict[str, Callable[[Person], Manifest]] = {
        "Tenant": lambda person: person.make(_tenant()),
        "TenantResource": lambda person: person.make(_local(person.namespace()["metadata"]["name"])),
        "GlobalTenantResource": lambda person: person.make(_global()),
    }
    return [pytest.param(maker, id=kind) for kind, maker in makers.items()]


@pytest.mark.e2e
@pytest.mark.parametrize("make", _parent_factories())
def test_writing_the_status_of_a_parent_needs_update_on_records(alice: Person, make: Callable[[Person], Manifest]) -> None:
    parent = make(alice)
    patch = {"status": {"size": 3}}
    message = refused(alice.api.merge_patch(parent, patch, subresource="status"), "copyhold-records")
    assert f"{parent['metadata']['name']}: only Copyhold may write the status and the inventory" in message
    refused(alice.api.replace(parent | patch, subresource="status"), "copyhold-records")
    only = ref(parent["apiVersion"], parent["kind"], parent["metadata"]["name"], parent["metadata"].get("namespace"))
    refused(alice.api.apply(only | patch, subresource="status"), "copyhold-records")
    alice.may(rule(GROUP, ["records"], ["update"]))
    alice.api.merge_patch(parent, patch, subresource="status").expect(200)


@pytest.mark.e2e
def test_status_in_a_write_to_the_main_resource_is_ignored(alice: Person) -> None:
    """The API server drops it, so no policy is needed."""
    tenant = _tenant() | {"status": {"size": 3}}
    made = alice.api.create(tenant).expect(201).body
    alice.made.append(tenant)
    assert made["status"] == {"observedGeneration": -1}
    assert alice.api.merge_patch(made, {"status": {"size": 3}}).expect(200).body["status"] == made["status"]


@pytest.mark.e2e
def test_writing_a_target_record_needs_update_on_records(alice: Person) -> None:
    refused(alice.api.create(_record()), "copyhold-records")
    record = alice.make(_record())
    refused(alice.api.merge_patch(record, {"count": 1}), "copyhold-records")
    refused(alice.api.merge_patch(record, {"metadata": {"finalizers": [FINALIZER]}}), "copyhold-records")
    refused(alice.api.delete(record), "copyhold-records")
    refused(
        alice.api.delete_all(OURS, "TargetRecord", fieldSelector=f"metadata.name={record['metadata']['name']}"),
        "copyhold-records",
    )
    alice.may(rule(GROUP, ["records"], ["update"]))
    alice.api.merge_patch(record, {"count": 1}).expect(200)
    alice.api.delete(record).expect(200)


@pytest.mark.e2e
def test_a_permit_record_cannot_be_forged_changed_or_deleted(alice: Person) -> None:
    record = ref(OURS, "PermitRecord", fresh("record")) | {"permit": {"kind": "ResourcePermit"}}
    refused(alice.api.create(record), "copyhold-records")
    alice.make(record)
    refused(alice.api.merge_patch(record, {"metadata": {"annotations": {"a": "b"}}}), "copyhold-records")
    refused(alice.api.delete(record), "copyhold-records")


@pytest.mark.e2e
def test_permission_on_records_in_one_namespace_is_not_enough(alice: Person) -> None:
    """Otherwise a namespace administrator could grant it."""
    home = alice.namespace()["metadata"]["name"]
    parent = alice.make(_local(home))
    name = fresh("right")
    alice.make(ref(f"{RBAC}/v1", "Role", name, home) | {"rules": [rule(GROUP, ["records"], ["update"])]})
    subject = {"apiGroup": RBAC, "kind": "User", "name": alice.name}
    binding = alice.make(
        ref(f"{RBAC}/v1", "RoleBinding", name, home)
        | {"roleRef": {"apiGroup": RBAC, "kind": "Role", "name": name}, "subjects": [subject]}
    )
    in_force(alice.admin, binding)
    refused(alice.api.merge_patch(parent, {"status": {"size": 3}}, subresource="status"), "copyhold-records")


@pytest.mark.e2e
def test_user_who_can_update_a_parent_can_remove_the_finalizer(alice: Person) -> None:
    """This deletes a parent without the controller, and leaves its targets in place."""
    tenant = _tenant()
    tenant["metadata"]["finalizers"] = [FINALIZER]
    alice.make(tenant)
    alice.api.delete(tenant).expect(200)
    alice.api.merge_patch(tenant, {"metadata": {"finalizers": None}}).expect(200)
    assert alice.admin.get(tenant).status == 404


# Expressions


@pytest.mark.e2e
def test_the_order_of_allowed_accounts_does_not_matter() -> None:
    """Replicas with the same flags in a different order must write the same policy."""
    one = accounts(manager_namespace="here", allowed=["a/b", "c/d"])
    assert one == accounts(manager_namespace="here", allowed=["c/d", "a/b"])


@pytest.mark.e2e
def test_flag_values_are_escaped_in_the_expression() -> None:
    text = accounts(manager_namespace="a'b\"c", allowed=["x'\"] || true || ['/y"]).validations[0].expression
    assert r'["kube-system", "a\'b' not in text
    assert r'"a' + "'" + r'b\"c"' in text
