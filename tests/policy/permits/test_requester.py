"""The requester's permission to create permits must not come from a permit, or from the offer of another template."""

import pytest

from copyhold.apis.meta import ACCOUNT_PREFIX, ACTIVE_UNTIL_PREFIX, MANAGED, ORIGIN_PREFIX, PARENT_PREFIX, Manifest
from copyhold.policy.permits.request.requester import Standing, binders_of, bindings_of
from copyhold.policy.ssa.origin import PERMIT_MANAGER
from tests.policy.permits.build import ALICE, BOT, UID

CREATE = {"apiGroups": ["copyhold.dev"], "resources": ["resourcepermits"], "verbs": ["create"]}
AGGREGATION = {"clusterRoleSelectors": [{"matchLabels": {"to": "edit"}}]}


def rbac(kind: str, name: str, labels: Manifest | None = None, **fields: object) -> Manifest:
    """An RBAC object."""
    metadata = {"name": name, "labels": labels or {}} | ({} if kind.startswith("Cluster") else {"namespace": "ci"})
    return {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": kind, "metadata": metadata, **fields}


def binding(role: Manifest, kind: str = "User", name: str = "alice") -> Manifest:
    """A RoleBinding of the role."""
    reference = {"kind": role["kind"], "name": role["metadata"]["name"]}
    return rbac("RoleBinding", "b", roleRef=reference, subjects=[{"kind": kind, "name": name}])


def granted(manifest: Manifest) -> Manifest:
    """The object as a target of a permit."""
    metadata = manifest["metadata"]
    marks = {
        "labels": metadata["labels"] | {MANAGED: "true", f"{PARENT_PREFIX}{UID}": "created"},
        "annotations": {f"{ACCOUNT_PREFIX}{UID}": "runner", f"{ACTIVE_UNTIL_PREFIX}{UID}": "2026-08-31T11:00:00Z"},
        "managedFields": [{"manager": f"{PERMIT_MANAGER}{UID}", "operation": "Apply"}],
    }
    return manifest | {"metadata": metadata | marks}


def created_by(parent: str, manifest: Manifest) -> Manifest:
    """A RoleBinding as a target of a GlobalTenantResource."""
    metadata = manifest["metadata"]
    target = f"RoleBinding.rbac.authorization.k8s.io/{metadata['namespace']}/{metadata['name']}"
    origin = {f"{ORIGIN_PREFIX}{UID}": f"{target} created Object GlobalTenantResource//{parent}"}
    return manifest | {"metadata": metadata | {"labels": {MANAGED: "true"}, "annotations": origin}}


VIEW, ADMIN = ({"kind": "GlobalResourcePermitTemplate", "name": name} for name in ("view", "admin"))
BOTH = rbac("Role", "both", rules=[CREATE, CREATE | {"resources": ["resourcepermits/status"], "verbs": ["patch"]}])
ROLE = rbac("Role", "requester", rules=[CREATE])
PART = rbac("ClusterRole", "part", {"to": "edit"}, rules=[CREATE])
EDIT = rbac("ClusterRole", "edit", rules=[CREATE], aggregationRule=AGGREGATION)


@pytest.mark.parametrize(
    ("bindings", "roles", "allowed"),
    [
        ([binding(ROLE)], [ROLE], True),
        ([binding(ROLE, "Group", "dev")], [ROLE], True),
        ([binding(ROLE, "Group", "alice")], [ROLE], False),
        ([binding(ROLE)], [], False),
        ([granted(binding(ROLE))], [ROLE], False),
        ([granted(binding(ROLE, "Group", "dev"))], [ROLE], False),
        ([granted(binding(ROLE)), binding(ROLE)], [ROLE], True),
        ([binding(ROLE)], [granted(ROLE)], False),
        ([binding(EDIT)], [EDIT, PART], True),
        ([binding(EDIT)], [EDIT, granted(PART)], False),
        ([binding(ROLE)], [ROLE | {"rules": [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}]}], True),
        ([binding(ROLE)], [ROLE | {"rules": [CREATE | {"verbs": ["get"]}]}], False),
        ([binding(ROLE)], [ROLE | {"rules": [CREATE | {"resourceNames": ["incident"]}]}], True),
        ([binding(ROLE)], [ROLE | {"rules": [CREATE | {"resourceNames": ["another"]}]}], False),
    ],
)
def test_only_lasting_bindings_and_roles_count(bindings: list[Manifest], roles: list[Manifest], allowed: bool) -> None:
    assert Standing(bindings_of(ALICE, bindings), roles, {}).may_request(ADMIN, "incident") == allowed


@pytest.mark.parametrize(
    ("bindings", "template", "allowed"),
    [
        ([created_by("offer-view", binding(BOTH))], VIEW, True),
        ([created_by("offer-view", binding(BOTH))], ADMIN, False),
        ([created_by("offer-view", binding(BOTH))], VIEW | {"kind": "ResourcePermitTemplate"}, False),
        ([created_by("offer-view", binding(BOTH)), binding(BOTH)], ADMIN, True),
        ([created_by("offer-admin", binding(BOTH))], VIEW, True),  # only its name is that of an offer
    ],
)
def test_the_bindings_of_an_offer_count_only_for_its_template(bindings, template, allowed):
    standing = Standing(bindings, [BOTH], {"offer-view": "view"})
    assert standing.may_request(template, "") == standing.may_approve(template, "incident") == allowed
    assert bool(standing.requestable([{"kind": template["kind"], "metadata": {"name": template["name"]}}])) == allowed


def test_the_number_of_checks_does_not_grow_with_the_templates(monkeypatch):
    checked = []
    monkeypatch.setattr(Standing, "may_request", lambda _, template, name: checked.append(template) or True)
    templates = [{"kind": "ResourcePermitTemplate", "metadata": {"name": f"t{number}"}} for number in range(1000)]
    assert Standing([], [], {"offer-view": "view"}).requestable(templates) == templates
    assert len(checked) == 2


@pytest.mark.parametrize(
    ("resource", "verb", "allowed"),
    [("resourcepermits/status", "update", True), ("*/status", "patch", True), ("*", "*", True), ("resourcepermits", "*", False)],
)
def test_an_approval_needs_the_status(resource, verb, allowed):
    role = ROLE | {"rules": [CREATE | {"resources": [resource], "verbs": [verb]}]}
    assert Standing([binding(role)], [role], {}).may_approve(ADMIN, "incident") == allowed


def test_a_copied_origin_names_no_parent():
    original = created_by("offer-view", binding(ROLE))
    assert list(binders_of(original)) == ["offer-view"]
    assert not list(binders_of(original | {"metadata": original["metadata"] | {"name": "copy"}}))


def test_a_service_account_is_found_by_its_kind_and_by_its_user_name() -> None:
    bindings = [binding(ROLE, "ServiceAccount", "bot"), binding(ROLE, "User", BOT["name"])]
    assert bindings_of(BOT, [*bindings, binding(ROLE, "User", "bot")]) == bindings
