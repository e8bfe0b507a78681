"""Each policy gives a verdict for many requests, without a server."""

from collections.abc import Iterator
from itertools import product
from typing import Any

import pytest

from copyhold.apis.copyhold.tenant import KIND as TENANT
from copyhold.apis.meta import (
    ACCOUNT_PREFIX,
    ACCOUNTS_LABEL,
    ACCOUNTS_NAMESPACE,
    FINALIZER,
    GROUP,
    MANAGED,
    ORIGIN_PREFIX,
    PARENT_EXTRA,
    PROTECTED,
    RBAC,
    TARGET_PREFIX,
    TENANT_LABEL,
    Manifest,
)
from copyhold.manager.admission import guards, permits, sync
from copyhold.manager.admission.policies import NAMESPACE_NAME
from copyhold.manager.apimachinery.meta.attributes import User
from copyhold.manager.apimachinery.policies.request import VersionedKind
from copyhold.manager.embedded.policies import AdmissionRequest
from tests.manager.admission.evaluation import TENANTS, Evaluation, Stored, request

SPACE, TERMINATING = "space", "going"
ALL = (*sync.policies(manager_namespace="copyhold-system", allowed=["copyhold-system/distributor"]), guards.instance_accounts())
POLICIES = [policy for policy in ALL if policy not in permits.accounts()]
NAMESPACE_CONTROLLER = "system:serviceaccount:kube-system:namespace-controller"
DEPLOYER = f"system:serviceaccount:{SPACE}:deployer"
USERS = {
    "alice": User("alice"),
    "an administrator": User("root", groups=("system:masters",)),
    "the named ServiceAccount": User(DEPLOYER),
    "another ServiceAccount": User(f"system:serviceaccount:{SPACE}:other"),
    "the controller": User(DEPLOYER, extra={PARENT_EXTRA: ("f00d",)}),
    "the namespace controller": User(NAMESPACE_CONTROLLER),
    "the scheduler": User("system:kube-scheduler"),
}
PERMISSIONS = {
    "records": {"apiGroups": [GROUP], "resources": ["records"], "verbs": ["update", "delete"]},
    "assign": {"apiGroups": [GROUP], "resources": ["tenants"], "verbs": ["assign"]},
    "assign one": {"apiGroups": [GROUP], "resources": ["tenants"], "verbs": ["assign"], "resourceNames": ["gold"]},
    "impersonate": {"apiGroups": [""], "resources": ["serviceaccounts"], "verbs": ["impersonate"]},
    "bind": {"apiGroups": [RBAC], "resources": ["clusterrolebindings"], "verbs": ["create"]},
}
PEOPLE = {right: User(f"who may {right}") for right in PERMISSIONS}


def accounts_namespace(labels: Manifest) -> Manifest:
    """The namespace `copyhold-accounts` with these labels."""
    return {"metadata": {"name": ACCOUNTS_NAMESPACE, "labels": {NAMESPACE_NAME: ACCOUNTS_NAMESPACE, **labels}}}


@pytest.fixture
def stored() -> Stored:
    """Three namespaces, Tenants with and without a selector, and one user for each permission."""
    going = {"name": TERMINATING, "deletionTimestamp": "2030-01-01T00:00:00Z"}
    gold = {"metadata": {"name": "gold"}, "spec": {"namespaceSelector": {"matchLabels": {"metal": "gold"}}}}
    tenants = [{"apiVersion": TENANT.api_version, "kind": TENANT.kind, **each} for each in (gold, {"metadata": {"name": "tin"}})]
    namespaces = [{"metadata": {"name": SPACE}}, {"metadata": going}, accounts_namespace({ACCOUNTS_LABEL: "true"})]
    made = Stored({"namespaces": namespaces, TENANTS.resource: tenants})
    for right, rule in PERMISSIONS.items():
        made.grant(PEOPLE[right].name, rule)
    return made


# Requests

ANNOTATIONS = {f"{TARGET_PREFIX}f00d": "ConfigMap./x", f"{ACCOUNT_PREFIX}f00d": DEPLOYER}
ENTRY = {"manager": f"{GROUP}/tenantresource/f00d", "fieldsV1": {"f:data": {}}}
PROTECTED_METADATA: Manifest = {"labels": {PROTECTED: "true"}, "annotations": ANNOTATIONS, "managedFields": [ENTRY]}
STATES: dict[str, Manifest | None] = {
    "absent": None,
    "free": {},
    "labelled only": {"labels": {PROTECTED: "true"}},
    "annotated only": {"annotations": ANNOTATIONS},
    "a copy": {"labels": {PROTECTED: "true"}, "annotations": {f"{TARGET_PREFIX}f00d": "Service./x"}},
    "held": PROTECTED_METADATA,
    "protected, of another parent": PROTECTED_METADATA | {"annotations": ANNOTATIONS | {f"{TARGET_PREFIX}beef": "ConfigMap./x"}},
    "protected, with a finalizer": PROTECTED_METADATA | {"finalizers": ["example.com/wait"]},
    "protected, terminating": PROTECTED_METADATA
    | {"deletionTimestamp": "2030-01-01T00:00:00Z", "finalizers": ["example.com/wait"]},
    "protected, without Copyhold's entry": PROTECTED_METADATA | {"managedFields": []},
    "protected, relabelled": PROTECTED_METADATA | {"labels": {PROTECTED: "true", "hers": "yes"}},
}


def config_map(metadata: Manifest | None, namespace: str, data: str = "a") -> Manifest | None:
    """One state of the ConfigMap x."""
    return None if metadata is None else {"metadata": {"name": "x", "namespace": namespace, **metadata}, "data": {"a": data}}


def of_protection(user: User) -> Iterator[AdmissionRequest]:
    """Every change of a ConfigMap from one state to another."""
    kind = VersionedKind("", "v1", "ConfigMap")
    for old, new, namespace in product(STATES.values(), STATES.values(), (SPACE, TERMINATING)):
        if old is None and new is None:
            continue
        for data, subresource in (("a", ""), ("b", ""), ("a", "status"), ("b", "status")):
            if not subresource or (old is not None and new is not None):
                was, becomes = config_map(old, namespace), config_map(new, namespace, data)
                yield request(user, kind, "configmaps", was, becomes, subresource)


def of_namespaces(user: User) -> Iterator[AdmissionRequest]:
    """Every change of a namespace's labels."""
    kind = VersionedKind("", "v1", "Namespace")
    states: list[Manifest | None] = [None, {}, {"metal": "gold"}, {"metal": "tin"}, {TENANT_LABEL: "tin"}, {TENANT_LABEL: "none"}]
    for old, new in product(states, states):
        if new is not None or old is not None:
            was, becomes = (None if each is None else {"metadata": {"name": "n", "labels": each}} for each in (old, new))
            yield request(user, kind, "namespaces", was, becomes)
            if was and becomes:
                yield request(user, kind, "namespaces", was, becomes, "status")
                yield request(user, kind, "namespaces", was, becomes, "finalize")


def of_accounts_namespace(user: User) -> Iterator[AdmissionRequest]:
    """Every change of the labels of `copyhold-accounts`, and a new Pod there and elsewhere."""
    kind = VersionedKind("", "v1", "Namespace")
    claims, tenants = ({}, {ACCOUNTS_LABEL: "true"}, {ACCOUNTS_LABEL: ""}), ({}, {TENANT_LABEL: "tin"})
    states = [accounts_namespace(claim | tenant) for claim, tenant in product(claims, tenants)]
    for new in states:
        yield request(user, kind, "namespaces", None, new)
        for old, subresource in product(states, ("", "status", "finalize")):
            yield request(user, kind, "namespaces", old, new, subresource)
    for namespace in (ACCOUNTS_NAMESPACE, SPACE):
        yield request(user, VersionedKind("", "v1", "Pod"), "pods", None, {"metadata": {"name": "p", "namespace": namespace}})


def of_instances(user: User) -> Iterator[AdmissionRequest]:
    """Instances of version 2 with and without `serviceAccountRef`."""
    kind = VersionedKind("templates.v2.stakater.com", "v2alpha1", "TemplateInstance")
    specs = [{}, *({"serviceAccountRef": {"name": name}} for name in ("runner", "other"))]
    instances = [{"metadata": {"name": "p", "namespace": SPACE}, "spec": spec} for spec in specs]
    for old, new in product([None, *instances], instances):
        yield request(user, kind, "templateinstances", old, new)


def of_accounts(user: User) -> Iterator[AdmissionRequest]:
    """Parents with no ServiceAccount, an ordinary one, or one in a reserved namespace."""
    kind = VersionedKind(GROUP, "v1alpha1", "GlobalTenantResource")
    accounts = [
        None,
        {"namespace": SPACE, "name": "runner"},
        *({"namespace": "copyhold-system", "name": n} for n in ("x", "distributor")),
    ]
    for old, new in product(accounts, accounts):
        for fresh in (True, False):
            was, becomes = ({"metadata": {"name": "p"}, "spec": {"serviceAccount": each} if each else {}} for each in (old, new))
            yield request(user, kind, "globaltenantresources", None if fresh else was, becomes)


def of_records(user: User) -> Iterator[AdmissionRequest]:
    """Writes to the inventory: a TargetRecord and the status of a Tenant."""
    record = {"metadata": {"name": "r"}}
    for old, new in ((None, record), (record, record), (record, None)):
        yield request(user, VersionedKind(GROUP, "v1alpha1", "TargetRecord"), "targetrecords", old, new)
    tenant = {"metadata": {"name": "t"}}
    yield request(user, VersionedKind(GROUP, "v1alpha1", "Tenant"), "tenants", tenant, tenant, "status")


def of_permits(user: User) -> Iterator[AdmissionRequest]:
    """Creation, status changes, edits and deletion of permits in several phases."""
    kind = VersionedKind(GROUP, "v1alpha1", "ResourcePermit")
    step = {"index": 0, "type": "Requested", "actor": {"name": user.name, "type": "User"}, "hash": "a"}
    statuses: list[Manifest] = [
        {},
        {"phase": "Requested", "transitions": [step]},
        {"phase": "Active", "transitions": [step, {**step, "index": 1, "type": "Active", "previous": "a", "hash": "b"}]},
        {"phase": "Active", "transitions": [], "keepUntil": "2031-01-01T00:00:00Z"},
        {"phase": "Expired", "transitions": [step]},
        {"phase": "Expired", "transitions": [step], "keepUntil": "2031-01-01T00:00:00Z"},
    ]
    for namespace in (SPACE, TERMINATING):

        def permit(status: Manifest, namespace: str = namespace, **more: Any) -> Manifest:
            metadata = {"name": "p", "namespace": namespace, "uid": "f00d", "finalizers": [FINALIZER]}
            return {"metadata": metadata, "spec": {"template": "t"}, "status": status} | more

        for status in statuses:
            yield request(user, kind, PLURAL, permit(status), None)
            for other in statuses:
                yield request(user, kind, PLURAL, permit(status), permit(other), "status")
        for spec in ({"template": "t"}, {"template": "other"}, {"requester": {"name": user.name, "type": "User"}}):
            yield request(user, kind, PLURAL, None, permit({}, spec=spec))
            yield request(user, kind, PLURAL, permit({}), permit({}, spec=spec))
        yield request(user, kind, PLURAL, permit({}), permit({}, metadata={"name": "p", "namespace": namespace, "uid": "f00d"}))
        for requester in (user.name, "another"):
            old = permit({}, spec={"requester": {"name": requester, "type": "User"}})
            owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": "0"}
            yield request(user, kind, PLURAL, old, None)
            yield request(user, kind, PLURAL, old, old | {"metadata": old["metadata"] | {"ownerReferences": [owner]}})


def of_origin(user: User) -> Iterator[AdmissionRequest]:
    """A managed ConfigMap that gets, keeps or changes an origin annotation."""
    kind = VersionedKind("", "v1", "ConfigMap")
    values = (f"ConfigMap./{SPACE}/x one", f"ConfigMap./{SPACE}/x two", f"ConfigMap./{SPACE}/other one")
    annotations = [{}, *({f"{ORIGIN_PREFIX}{uid}": value} for uid in ("f00d", "beef") for value in values)]
    states = [{"labels": {MANAGED: "true"}, "annotations": each} for each in annotations]
    for old, new in product([None, {}, *states], states):
        yield request(user, kind, "configmaps", config_map(old, SPACE), config_map(new, SPACE))


def of_orphaning(user: User) -> Iterator[AdmissionRequest]:
    """A deleted parent, with and without an inventory, that loses some of its finalizers."""
    kind = VersionedKind(GROUP, "v1alpha1", "GlobalTenantResource")
    for size, kept in product((0, 1), ([], ["orphan"], [FINALIZER], [FINALIZER, "orphan"])):
        old, new = (
            {"metadata": {"name": "p", "deletionTimestamp": "2031-01-01T00:00:00Z", "finalizers": each}, "status": {"size": size}}
            for each in ([FINALIZER, "orphan"], kept)
        )
        yield request(user, kind, "globaltenantresources", old, new)


PLURAL = permits.PLURAL
ROWS = {
    "copyhold-protection": of_protection,
    "copyhold-origin": of_origin,
    "copyhold-accounts": of_accounts,
    "copyhold-accounts-namespace": of_accounts_namespace,
    "copyhold-accounts-v2": of_instances,
    "copyhold-tenants": of_namespaces,
    "copyhold-tenant-label": of_namespaces,
    "copyhold-records": of_records,
    "copyhold-orphaning": of_orphaning,
    "copyhold-permits": of_permits,
    "copyhold-permit-deletion": of_permits,
}


def test_every_policy_has_test_requests() -> None:
    assert set(ROWS) == {policy.name for policy in POLICIES}


def test_each_policy_denies_some_requests_and_allows_others(stored: Stored) -> None:
    for policy in POLICIES:
        evaluation = Evaluation(policy, stored)
        rows = [row for user in (*USERS.values(), *PEOPLE.values()) for row in ROWS[policy.name](user)]
        assert any(evaluation.policy(row).passed for row in rows), policy.name
        assert any(not evaluation.policy(row).passed for row in rows), policy.name


@pytest.mark.parametrize("user", [*USERS.values(), *PEOPLE.values()], ids=[*USERS, *PEOPLE])
def test_an_allowed_write_of_the_inventory_ends_at_the_match_condition(stored: Stored, user: User) -> None:
    """The API server then computes no validation and no message."""
    evaluation = Evaluation(guards.records(), stored)
    allowed = user in (PEOPLE["records"], USERS["an administrator"], USERS["the namespace controller"], USERS["the scheduler"])
    for row in of_records(user):
        assert (evaluation.policy(row).passed, evaluation.matches(row)) == (allowed, not allowed), row
