"""The admission policies that block the deletion of a ServiceAccount that a permit uses."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import pytest

from copyhold.apis.meta import GROUP, PARENT_EXTRA
from copyhold.manager.admission.permits import accounts
from tests.support.api import Api, Manifest, Reply, eventually, ref
from tests.support.names import fresh
from tests.support.policies import refused
from tests.support.rbac import bind

OURS = f"{GROUP}/v1alpha1"
RBAC = "rbac.authorization.k8s.io"
BY_PERMIT, BY_TEMPLATE = (policy.name for policy in accounts())
MASTERS = ["system:masters"]
TIME = "2030-01-01T00:00:00Z"


@dataclass(frozen=True, slots=True)
class Place:
    """A namespace, and a user with the role admin in it."""

    admin: Api
    namespace: str
    person: str

    @property
    def user(self) -> Api:
        return self.admin.as_user(self.person)

    def account(self) -> Manifest:
        """Create a ServiceAccount."""
        made: Manifest = self.admin.create(ref("v1", "ServiceAccount", fresh("runner"), self.namespace)).expect(201).body
        return made

    def permit(self, account: Manifest, phase: str, *, namespace: str = "") -> Manifest:
        """Create a permit in this phase that uses the ServiceAccount."""
        spec = {"template": {"kind": "ResourcePermitTemplate", "name": "reader"}}
        permit = ref(OURS, "ResourcePermit", fresh("permit"), self.namespace) | {"spec": spec}
        made: Manifest = self.admin.create(permit).expect(201).body
        request = {
            "template": {"kind": "ResourcePermitTemplate", "name": "reader", "uid": "t", "generation": 1},
            "impersonation": {"name": account["metadata"]["name"], "namespace": namespace or self.namespace},
            "approvals": {},
            "resources": [],
            "digest": "sha256:0",
        }
        step = {"index": 0, "type": phase, "timestamp": TIME, "actor": {"name": "copyhold", "type": "System"}, "reason": "R"}
        status = {"phase": phase, "request": request, "transitions": [step | {"hash": "sha256:0"}]}
        extra = {PARENT_EXTRA: [made["metadata"]["uid"]]}
        manager = self.admin.as_user("system:serviceaccount:copyhold-system:copyhold", groups=MASTERS, extra=extra)
        manager.merge_patch(made, {"status": status}, subresource="status").expect(200)
        return made

    def deletes(self, account: Manifest, by: Api | None = None) -> Reply:
        """Delete the ServiceAccount in a dry run, and return the response."""
        return (by or self.user).delete(account, dryRun="All")

    def caught_up(self) -> None:
        """Wait until the policy sees all existing permits. The API server's cache receives them in order, after a short delay."""
        last = self.account()
        self.permit(last, "Active")
        eventually(lambda: refused(self.deletes(last), BY_PERMIT))


@pytest.fixture(scope="module")
def place(admin: Api, policies: tuple[Manifest, ...]) -> Iterator[Place]:
    """A namespace for this module, in which the policies are enforced."""
    place = Place(admin, fresh("accounts"), fresh("carol"))
    admin.create(ref("v1", "Namespace", place.namespace)).expect(201)
    binding = ref(f"{RBAC}/v1", "RoleBinding", "admin", place.namespace) | {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "admin"},
        "subjects": [{"apiGroup": RBAC, "kind": "User", "name": place.person}],
    }
    bind(admin, binding)
    place.caught_up()
    yield place
    admin.delete(ref("v1", "Namespace", place.namespace)).expect(200, 202)


@pytest.mark.parametrize("phase", ["Requested", "Pending", "Approved", "Active", "Failed", "Retrying"])
def test_service_account_cannot_be_deleted_while_a_permit_needs_it(place: Place, phase: str) -> None:
    account = place.account()
    permit = place.permit(account, phase)
    message = eventually(lambda: refused(place.deletes(account), BY_PERMIT))
    assert f"is used by ResourcePermit {permit['metadata']['name']} (phase {phase}): expire it first" in message


@pytest.mark.parametrize("phase", ["Created", "Denied", "Expired"])
def test_service_account_of_a_created_denied_or_expired_permit_can_be_deleted(place: Place, phase: str) -> None:
    account = place.account()
    place.permit(account, phase)
    place.caught_up()
    place.deletes(account).expect(200)


def test_permit_does_not_block_a_service_account_of_the_same_name_in_another_namespace(place: Place) -> None:
    account = place.account()
    place.permit(account, "Active", namespace="elsewhere")
    place.caught_up()
    place.deletes(account).expect(200)


def test_administrator_can_delete_a_service_account_that_a_permit_needs(place: Place) -> None:
    """This needs the verb `delete` on records.copyhold.dev. The controller then revokes the access with its own permissions."""
    account = place.account()
    place.permit(account, "Active")
    eventually(lambda: refused(place.deletes(account), BY_PERMIT))
    place.deletes(account, place.admin).expect(200)


def test_service_account_of_a_global_template_cannot_be_deleted(place: Place) -> None:
    """The template's permits can be in any namespace, and a policy cannot see them all."""
    account = place.account()
    named: dict[str, Any] = {"name": account["metadata"]["name"], "namespace": place.namespace}
    target = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}
    template = ref(OURS, "GlobalResourcePermitTemplate", fresh("wide")) | {
        "spec": {"impersonation": named, "resources": [{"targets": [target]}]}
    }
    place.admin.create(template).expect(201)
    try:
        message = eventually(lambda: refused(place.deletes(account), BY_TEMPLATE))
        assert f"is used by GlobalResourcePermitTemplate {template['metadata']['name']}" in message
    finally:
        place.admin.delete(template).expect(200)
    eventually(lambda: place.deletes(account).expect(200))


@pytest.mark.e2e
def test_namespace_with_a_service_account_in_use_can_be_deleted(admin: Api, policies: tuple[Manifest, ...]) -> None:
    place = Place(admin, fresh("leaving"), "nobody")
    admin.create(ref("v1", "Namespace", place.namespace)).expect(201)
    place.permit(place.account(), "Active")
    space = ref("v1", "Namespace", place.namespace)
    admin.delete(space).expect(200, 202)
    eventually(lambda: admin.get(space).expect(404), timeout=60)
