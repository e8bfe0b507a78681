"""Users with given permissions, for the tests of admission."""

from collections.abc import Sequence
from dataclasses import dataclass, field

from copyhold.apis.meta import GROUP
from tests.manager.admission.actors import RBAC
from tests.support.api import Api, Manifest, ref
from tests.support.names import fresh
from tests.support.rbac import in_force

ANY = ["create", "update", "patch", "delete", "deletecollection", "get", "list"]


def rule(group: str, resources: Sequence[str], verbs: Sequence[str], names: Sequence[str] = ()) -> Manifest:
    named = {"resourceNames": list(names)} if names else {}
    return {"apiGroups": [group], "resources": list(resources), "verbs": list(verbs)} | named


BASIC = (
    rule("", ["namespaces", "namespaces/status", "namespaces/finalize"], ANY),
    rule(GROUP, ["tenants", "tenantresources", "globaltenantresources", "targetrecords", "permitrecords"], ANY),
    rule(GROUP, ["tenants/status", "tenantresources/status", "globaltenantresources/status"], ANY),
)
"""The test user's permissions: all on namespaces and Copyhold's kinds, but none that the policies check."""


@dataclass(slots=True)
class Person:
    """A user with RBAC permissions, and the objects to delete after the test."""

    admin: Api
    name: str = field(default_factory=lambda: fresh("alice"))
    made: list[Manifest] = field(default_factory=list)

    @property
    def api(self) -> Api:
        """A client for this user."""
        return self.admin.as_user(self.name)

    def may(self, *rules: Manifest) -> None:
        """Grant cluster-wide permissions, and wait until they are effective."""
        name = fresh("right")
        self.make(ref(f"{RBAC}/v1", "ClusterRole", name) | {"rules": list(rules)})
        subject = {"apiGroup": RBAC, "kind": "User", "name": self.name}
        binding = self.make(
            ref(f"{RBAC}/v1", "ClusterRoleBinding", name)
            | {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": name}, "subjects": [subject]}
        )
        in_force(self.admin, binding)

    def make(self, manifest: Manifest) -> Manifest:
        """Create an object as the administrator."""
        body: Manifest = self.admin.create(manifest).expect(201).body
        self.made.append(manifest)
        return body

    def namespace(self, labels: dict[str, str] | None = None) -> Manifest:
        """Create a namespace as the administrator."""
        return self.make(new_namespace(labels))


def new_namespace(labels: dict[str, str] | None = None, name: str = "") -> Manifest:
    manifest = ref("v1", "Namespace", name or fresh("guarded"))
    manifest["metadata"]["labels"] = labels or {}
    return manifest
