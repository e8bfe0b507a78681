"""Admission policies without a server: matching, messages, and Copyhold's own policies.

tests/contract/test_admission_policies.py compares the exact messages with the real server.
"""

from dataclasses import dataclass, replace
from typing import Any

import pytest

from copyhold.apis.meta import ACCOUNT_PREFIX, MANAGED, PARENT_EXTRA, PARENT_PREFIX, PROTECTED, TARGET_PREFIX, Manifest
from copyhold.manager.admission import sync
from copyhold.manager.apimachinery.meta.attributes import AUTHENTICATED, MASTERS, User
from copyhold.manager.apimachinery.meta.served import Served
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.apimachinery.policies.checks import check_binding, check_policy
from copyhold.manager.apimachinery.policies.request import Operation, VersionedKind, VersionedResource
from copyhold.manager.embedded.auth.rbac import RbacAuthorizer
from copyhold.manager.embedded.policies import AdmissionRequest, Policies
from copyhold.manager.embedded.storage.store import Store
from tests.manager.embedded.auth.stored import ALICE, binding, drop, named, put, role, rule

API = "admissionregistration.k8s.io/v1"
ADMIN = User("admin", groups=(MASTERS, AUTHENTICATED))
TENANT = Served("copyhold.dev", "v1alpha1", "Tenant", "tenants", namespaced=False)
DEPLOYER = User("system:serviceaccount:blue:deployer", groups=("system:serviceaccounts", AUTHENTICATED))
MANAGER = replace(DEPLOYER, extra={PARENT_EXTRA: ("f00d",)})
OTHER = replace(DEPLOYER, name="system:serviceaccount:blue:other")
CONTROLLER = User("system:serviceaccount:kube-system:endpointslice-controller")


@dataclass(frozen=True, slots=True)
class Stand:
    """A store with active policies."""

    store: Store
    engine: Policies

    @classmethod
    def build(cls, *manifests: Manifest) -> Stand:
        """Store the manifests, and a namespace `blue`."""
        store = Store()
        put(store, named("Namespace", "blue", status={"phase": "Active"}), *manifests)
        return cls(store, Policies(store, _served, RbacAuthorizer(store)))

    def verdict(self, request: AdmissionRequest) -> int:
        """200, or the code of the refusal."""
        try:
            self.engine.admit(request)
        except StatusError as error:
            return error.code
        return 200


def _served(group: str, version: str, kind: str) -> Served | None:
    return TENANT if (group, kind) == ("copyhold.dev", "Tenant") else None


def config_map(name: str = "c", **metadata: Any) -> Manifest:
    """A ConfigMap in the namespace blue."""
    made = named("ConfigMap", name, "blue", data={"a": "b"})
    return made | {"metadata": made["metadata"] | metadata}


def request(new: Manifest | None, old: Manifest | None = None, user: User = ALICE, **more: Any) -> AdmissionRequest:
    """The request that changes `old` into `new`."""
    operation = Operation.CREATE if old is None else Operation.DELETE if new is None else Operation.UPDATE
    metadata = (new or old or {})["metadata"]
    fields = {
        "operation": operation,
        "kind": VersionedKind("", "v1", "ConfigMap"),
        "resource": VersionedResource("", "v1", "configmaps"),
        "user": user,
        "object": new,
        "old": old,
        "name": metadata["name"],
        "namespace": metadata.get("namespace", ""),
    }
    return AdmissionRequest(**{**fields, **more})


def policy(name: str = "p", expression: str = "false", **spec: Any) -> tuple[Manifest, Manifest]:
    """A policy about ConfigMaps and its binding of the same name."""
    rules = [{"apiGroups": [""], "apiVersions": ["*"], "operations": ["*"], "resources": ["configmaps"]}]
    wanted = {"matchConstraints": {"resourceRules": rules}, "validations": [{"expression": expression}], **spec}
    bound = {"policyName": name, "validationActions": ["Deny"]}
    return (
        named("ValidatingAdmissionPolicy", name, "", API, spec=wanted),
        named("ValidatingAdmissionPolicyBinding", name, "", API, spec=bound),
    )


def test_a_denial_names_policy_and_binding() -> None:
    with pytest.raises(StatusError) as denied:
        Stand.build(*policy()).engine.admit(request(config_map()))
    said = "ValidatingAdmissionPolicy 'p' with binding 'p' denied request: failed expression: false"
    assert denied.value.manifest() == {
        "kind": "Status",
        "apiVersion": "v1",
        "metadata": {},
        "status": "Failure",
        "message": f'configmaps "c" is forbidden: {said}',
        "reason": "Invalid",
        "details": {"name": "c", "kind": "configmaps", "causes": [{"message": said}]},
        "code": 422,
    }


@pytest.mark.soak
def test_policy_without_a_binding_has_no_effect() -> None:
    written, _ = policy()
    assert Stand.build(written).verdict(request(config_map())) == 200


@pytest.mark.soak
def test_policy_is_active_from_its_creation_to_its_deletion() -> None:
    stand = Stand.build()
    asked = request(config_map())
    assert stand.verdict(asked) == 200
    put(stand.store, *policy())
    assert stand.verdict(asked) == 422
    put(stand.store, policy(expression="true")[0])
    assert stand.verdict(asked) == 200
    put(stand.store, policy()[0])
    drop(stand.store, "ValidatingAdmissionPolicyBinding", "p")
    assert stand.verdict(asked) == 200


@pytest.mark.e2e
def test_request_without_a_matching_policy_is_not_evaluated() -> None:
    nothing = replace(request(config_map()), resource=VersionedResource("", "v1", "secrets"), object={})
    assert Stand.build(*policy()).verdict(nothing) == 200


@pytest.mark.soak
def test_policies_do_not_apply_to_policies() -> None:
    """Otherwise a policy that refuses everything could not be repaired."""
    rules = [{"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": ["*"]}]
    stand = Stand.build(*policy(matchConstraints={"resourceRules": rules}))
    assert stand.verdict(request(config_map())) == 422
    kind = VersionedKind("admissionregistration.k8s.io", "v1", "ValidatingAdmissionPolicy")
    resource = VersionedResource("admissionregistration.k8s.io", "v1", "validatingadmissionpolicies")
    assert stand.verdict(request(config_map(), kind=kind, resource=resource)) == 200
    review = VersionedKind("authorization.k8s.io", "v1", "SubjectAccessReview")
    reviews = VersionedResource("authorization.k8s.io", "v1", "subjectaccessreviews")
    assert stand.verdict(request(config_map(), kind=review, resource=reviews)) == 200


@pytest.mark.e2e
def test_denial_names_the_first_policy_in_alphabetical_order() -> None:
    with pytest.raises(StatusError, match="ValidatingAdmissionPolicy 'a'"):
        Stand.build(*policy("b"), *policy("a")).engine.admit(request(config_map()))


@pytest.mark.e2e
def test_warnings_are_returned_with_the_response() -> None:
    written, bound = policy()
    bound["spec"]["validationActions"] = ["Warn", "Audit"]
    said = "Validation failed for ValidatingAdmissionPolicy 'p' with binding 'p': failed expression: false"
    assert Stand.build(written, bound).engine.admit(request(config_map())) == [said]


@pytest.mark.soak
def test_another_version_of_the_same_resource_matches() -> None:
    rules = [{"apiGroups": ["x.io"], "apiVersions": ["v1"], "operations": ["*"], "resources": ["things"]}]
    expression = "object.apiVersion != 'x.io/v1' || request.kind.version != 'v1' || request.requestKind.version != 'v2'"
    asked = request(
        config_map() | {"apiVersion": "x.io/v2", "kind": "Thing"},
        kind=VersionedKind("x.io", "v2", "Thing"),
        resource=VersionedResource("x.io", "v2", "things"),
        others={VersionedResource("x.io", "v1", "things"): VersionedKind("x.io", "v1", "Thing")},
    )
    for policy_of_match, verdict in (("Equivalent", 422), ("Exact", 200)):
        constraints = {"resourceRules": rules, "matchPolicy": policy_of_match}
        assert Stand.build(*policy(expression=expression, matchConstraints=constraints)).verdict(asked) == verdict


ASKS = "authorizer.group('').resource('pods').check('get').allowed()"
COSTLY = f"!{ASKS} && !{ASKS}"
"""Two authorizer checks cost 700,000 units. The limits are one million per expression and ten million in total."""


@pytest.mark.soak
def test_variables_are_computed_once_and_only_when_read() -> None:
    variables = [{"name": "costly", "expression": COSTLY}, {"name": "bad", "expression": "object.none"}]
    validations = [{"expression": "variables.costly"}] * 20
    assert Stand.build(*policy(variables=variables, validations=validations)).verdict(request(config_map())) == 200


@pytest.mark.soak
def test_all_expressions_together_have_a_budget() -> None:
    assert Stand.build(*policy(validations=[{"expression": COSTLY}] * 10)).verdict(request(config_map())) == 200
    with pytest.raises(StatusError, match="running out of cost budget"):
        Stand.build(*policy(validations=[{"expression": COSTLY}] * 20)).engine.admit(request(config_map()))


# Copyhold's policies


def ours() -> tuple[Manifest, ...]:
    """All policies and bindings that the controller writes."""
    return sync.manifests(manager_namespace="copyhold-system", allowed=("kube-system/chosen",))


@pytest.mark.soak
def test_copyhold_policies_compile() -> None:
    for manifest in ours():
        check = check_policy if manifest["kind"] == "ValidatingAdmissionPolicy" else check_binding
        assert check(manifest) == [], manifest["metadata"]["name"]


def held(name: str = "c", parent: str = "f00d", account: str = DEPLOYER.name, **body: Any) -> Manifest:
    """A ConfigMap that a parent protects."""
    labels = {MANAGED: "true", PROTECTED: "true", f"{PARENT_PREFIX}{parent}": "created"}
    annotations = {f"{ACCOUNT_PREFIX}{parent}": account, f"{TARGET_PREFIX}{parent}": "ConfigMap./c"}
    entries = [{"manager": f"copyhold.dev/tenantresource/{parent}", "operation": "Apply"}]
    return config_map(name, labels=labels, annotations=annotations, managedFields=entries) | body


def without(manifest: Manifest, *names: str) -> Manifest:
    """The object without some of its metadata."""
    return manifest | {"metadata": {key: value for key, value in manifest["metadata"].items() if key not in names}}


def joined(*objects: Manifest) -> Manifest:
    """A protected object with the metadata of several parents."""
    first = objects[0]
    marks = {key: {k: v for each in objects for k, v in each["metadata"][key].items()} for key in ("labels", "annotations")}
    return first | {"metadata": first["metadata"] | marks}


HELD = held()
FREE = config_map()
RED = {"data": {"a": "red"}}
LEAVING = {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": ["a/b"]}


@pytest.mark.soak
@pytest.mark.parametrize(
    ("new", "old", "user", "code"),
    [
        pytest.param(HELD, None, MANAGER, 200, id="the controller creates a protected object"),
        pytest.param(HELD, None, DEPLOYER, 403, id="the ServiceAccount creates one without the user extra"),
        pytest.param(held(account=ALICE.name), None, ALICE, 403, id="a user creates one with their own name in the annotation"),
        pytest.param(held("other"), None, ALICE, 200, id="copied metadata of another object"),
        pytest.param(None, held("other"), ALICE, 200, id="a copy is deleted"),
        pytest.param(HELD | RED, HELD, ALICE, 403, id="a user edits"),
        pytest.param(HELD | RED, HELD, ADMIN, 403, id="an administrator edits"),
        pytest.param(HELD | RED, HELD, DEPLOYER, 200, id="the annotated ServiceAccount edits"),
        pytest.param(HELD | RED, HELD, OTHER, 403, id="another ServiceAccount edits"),
        pytest.param(HELD | RED, HELD, MANAGER, 200, id="Copyhold edits"),
        pytest.param(HELD | RED, HELD, CONTROLLER, 200, id="a system controller edits"),
        pytest.param(without(HELD, "labels"), HELD, ALICE, 403, id="a user removes the labels"),
        pytest.param(without(HELD, "annotations"), HELD, ALICE, 403, id="a user removes the annotations"),
        pytest.param(without(HELD, "managedFields"), HELD, ALICE, 403, id="a user wipes managedFields"),
        pytest.param(config_map() | {"metadata": HELD["metadata"] | {"finalizers": ["a/b"]}}, HELD, ALICE, 200, id="a finalizer"),
        pytest.param(HELD | {"status": {"x": 1}}, HELD, ALICE, 200, id="a status"),
        pytest.param(None, HELD, ALICE, 403, id="a user deletes"),
        pytest.param(None, HELD, ADMIN, 403, id="an administrator deletes"),
        pytest.param(None, HELD, DEPLOYER, 200, id="the annotated ServiceAccount deletes"),
        pytest.param(
            None, HELD | {"metadata": HELD["metadata"] | LEAVING}, ALICE, 200, id="a terminating object is deleted again"
        ),
        pytest.param(HELD, FREE, MANAGER, 200, id="adoption by Copyhold"),
        pytest.param(HELD, FREE, ALICE, 403, id="adoption by a user"),
        pytest.param(joined(HELD, held(parent="beef")), HELD, MANAGER, 200, id="another parent joins"),
        pytest.param(
            joined(held(), held(parent="beef")), FREE, MANAGER, 403, id="an object with forged annotations is not adopted"
        ),
        pytest.param(FREE, HELD, MANAGER, 200, id="Copyhold releases the object"),
        pytest.param(FREE | RED, FREE, ALICE, 200, id="an unprotected object is edited"),
    ],
)
def test_managed_object_is_protected(new: Manifest | None, old: Manifest | None, user: User, code: int) -> None:
    assert Stand.build(*ours()).verdict(request(new, old, user)) == code


@pytest.mark.soak
def test_refusal_names_the_parent_and_the_remedy() -> None:
    with pytest.raises(StatusError) as denied:
        Stand.build(*ours()).engine.admit(request(HELD | RED, HELD))
    assert denied.value.message == (
        "configmaps \"c\" is forbidden: ValidatingAdmissionPolicy 'copyhold-protection' with binding 'copyhold-protection'"
        " denied request: ConfigMap c in namespace blue is protected by the tenantresource with UID f00d:"
        " to allow changes of other fields,"
        " set policy.protection: Fields in the spec of the parent."
        " If the parent is deleted, or for other options, run: copyhold explain ConfigMap/c -n blue"
    )


@pytest.mark.soak
def test_objects_in_a_terminating_namespace_can_be_deleted() -> None:
    stand = Stand.build(*ours())
    put(stand.store, named("Namespace", "blue") | {"metadata": {"name": "blue", **LEAVING}})
    assert stand.verdict(request(None, HELD)) == 200


@pytest.mark.soak
def test_ownership_metadata_cannot_be_changed_through_a_subresource() -> None:
    stand = Stand.build(*ours())
    assert stand.verdict(request(HELD | {"status": {}}, HELD, subresource="status")) == 200
    assert stand.verdict(request(without(HELD, "annotations"), HELD, subresource="status")) == 403


def parent(account: str = "") -> Manifest:
    """A TenantResource in the namespace blue."""
    spec = {"serviceAccount": {"name": account}} if account else {}
    return named("TenantResource", "p", "blue", "copyhold.dev/v1alpha1", spec=spec)


@pytest.mark.soak
@pytest.mark.parametrize(
    ("new", "old", "user", "code"),
    [
        pytest.param(parent(), None, ALICE, 200, id="no ServiceAccount"),
        pytest.param(parent("robot"), None, ALICE, 403, id="a ServiceAccount"),
        pytest.param(parent("robot"), None, ADMIN, 200, id="a ServiceAccount, by an administrator"),
        pytest.param(parent("own"), None, ALICE, 200, id="a ServiceAccount that the user may impersonate"),
        pytest.param(parent("robot"), parent("robot"), ALICE, 200, id="an unchanged ServiceAccount"),
        pytest.param(parent("robot"), parent("own"), ALICE, 403, id="a changed ServiceAccount"),
    ],
)
def test_naming_a_service_account_needs_the_permission_to_impersonate_it(
    new: Manifest, old: Manifest | None, user: User, code: int
) -> None:
    mine = role("r", rule("serviceaccounts", "impersonate", resourceNames=["own"]), namespace="blue")
    stand = Stand.build(*ours(), mine, binding("b", "Role/r", "User/alice", namespace="blue"))
    kind, resource = (
        VersionedKind("copyhold.dev", "v1alpha1", "TenantResource"),
        VersionedResource("copyhold.dev", "v1alpha1", "tenantresources"),
    )
    assert stand.verdict(request(new, old, user, kind=kind, resource=resource)) == code


@pytest.mark.soak
@pytest.mark.parametrize(
    ("labels", "user", "code"),
    [
        pytest.param({"a": "b"}, ALICE, 200, id="a label that no Tenant selects"),
        pytest.param({"team": "solar"}, ALICE, 403, id="a label that a Tenant selects"),
        pytest.param({"team": "wind"}, ALICE, 200, id="a label of a Tenant that the user may assign"),
        pytest.param({"team": "solar"}, ADMIN, 200, id="by an administrator"),
        pytest.param({"copyhold.dev/tenant": "later"}, ALICE, 403, id="the label of a Tenant that does not exist yet"),
    ],
)
def test_adding_a_namespace_to_a_tenant_needs_the_assign_permission(labels: Manifest, user: User, code: int) -> None:
    tenants = [
        named("Tenant", name, "", "copyhold.dev/v1alpha1", spec={"namespaceSelector": {"matchLabels": {"team": name}}})
        for name in ("solar", "wind")
    ]
    mine = role("r", rule("tenants", "assign", "copyhold.dev", resourceNames=["wind"]))
    stand = Stand.build(*ours(), *tenants, mine, binding("b", "ClusterRole/r", "User/alice"))
    new = named("Namespace", "red") | {"metadata": {"name": "red", "labels": labels}}
    asked = request(
        new,
        user=user,
        kind=VersionedKind("", "v1", "Namespace"),
        resource=VersionedResource("", "v1", "namespaces"),
        namespace="red",
    )
    assert stand.verdict(asked) == code


@pytest.mark.soak
def test_writing_the_inventory_needs_the_permission_to_update_records() -> None:
    kind, resource = (
        VersionedKind("copyhold.dev", "v1alpha1", "TargetRecord"),
        VersionedResource("copyhold.dev", "v1alpha1", "targetrecords"),
    )
    record = named("TargetRecord", "t", "", "copyhold.dev/v1alpha1")
    stand = Stand.build(*ours())
    assert stand.verdict(request(record, user=ALICE, kind=kind, resource=resource)) == 403
    assert stand.verdict(request(record, user=ADMIN, kind=kind, resource=resource)) == 200
