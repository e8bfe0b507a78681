"""The users that send requests for a protected object: a tenant user, an administrator, ServiceAccounts and the controller."""

from collections.abc import Mapping
from dataclasses import dataclass

from copyhold.apis.meta import ACCOUNT_PREFIX, MANAGED, PARENT_EXTRA, PARENT_PREFIX, PROTECTED, TARGET_PREFIX
from tests.support.api import Api, Manifest, Reply, ref
from tests.support.names import fresh
from tests.support.rbac import bind

RBAC = "rbac.authorization.k8s.io"


@dataclass(frozen=True, slots=True)
class Bench:
    """A namespace in which a user and two ServiceAccounts have the role cluster-admin.

    `user` is a person. The account annotation names the ServiceAccount `account`, but not `other`. `admin` is in
    `system:masters`. Only `manager` sends the user extra with the parent's UID.
    """

    namespace: str
    admin: Api

    @classmethod
    def build(cls, admin: Api) -> Bench:
        """Create the namespace and the role bindings."""
        bench = cls(fresh("bench"), admin)
        admin.create(ref("v1", "Namespace", bench.namespace)).expect(201)
        bind(admin, bench._binding("RoleBinding", bench.namespace))
        bind(admin, bench._binding("ClusterRoleBinding", None))
        return bench

    def clear(self) -> None:
        """Delete the objects of `build`, without waiting."""
        self.admin.delete(self._binding("ClusterRoleBinding", None)).expect(200, 404)
        self.admin.delete(ref("v1", "Namespace", self.namespace)).expect(200, 202)

    def _binding(self, kind: str, namespace: str | None) -> Manifest:
        return ref(f"{RBAC}/v1", kind, self.namespace, namespace) | {
            "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"},
            "subjects": [{"apiGroup": RBAC, "kind": "User", "name": name} for name in (self.person, self.named, self.unnamed)],
        }

    def grant(self, person: str, rules: list[Manifest]) -> None:
        """Grant a user these permissions in the namespace."""
        name = fresh("grant")
        self.admin.create(ref(f"{RBAC}/v1", "Role", name, self.namespace) | {"rules": rules}).expect(201)
        binding = ref(f"{RBAC}/v1", "RoleBinding", name, self.namespace) | {
            "roleRef": {"apiGroup": RBAC, "kind": "Role", "name": name},
            "subjects": [{"apiGroup": RBAC, "kind": "User", "name": person}],
        }
        bind(self.admin, binding)

    def owner(self) -> Api:
        """A new user with all permissions in the namespace, and none outside it."""
        name = fresh("owner")
        self.grant(name, [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}])
        return self.admin.as_user(name)

    @property
    def person(self) -> str:
        """The user's name, which is unique to this namespace."""
        return f"alice-{self.namespace}"

    @property
    def named(self) -> str:
        """The user name of the ServiceAccount in the account annotation."""
        return f"system:serviceaccount:{self.namespace}:deployer"

    @property
    def unnamed(self) -> str:
        """The user name of another ServiceAccount."""
        return f"system:serviceaccount:{self.namespace}:other"

    @property
    def user(self) -> Api:
        """A client for the user."""
        return self.admin.as_user(self.person)

    @property
    def account(self) -> Api:
        """A client for the annotated ServiceAccount, without the user extra."""
        return self.admin.as_user(self.named)

    @property
    def other(self) -> Api:
        """A client for the other ServiceAccount."""
        return self.admin.as_user(self.unnamed)

    def manager(self, parent: str, account: str = "") -> Api:
        """A client for the controller while it impersonates the ServiceAccount of a parent."""
        return self.admin.as_user(account or self.named, extra={PARENT_EXTRA: [parent]})

    def object(self, name: str = "", *, api_version: str = "v1", kind: str = "ConfigMap", **body: object) -> Manifest:
        """The manifest of an unprotected object in this namespace."""
        return ref(api_version, kind, name or fresh("thing"), self.namespace) | body

    def held(self, thing: Manifest, *, parent: str = "", account: str = "") -> Manifest:
        """Apply the object as a protected target, and return the stored object."""
        parent = parent or fresh("uid")
        body: Manifest = self.hold(thing, parent, account).expect(200, 201).body
        return body

    def hold(self, thing: Manifest, parent: str, account: str = "") -> Reply:
        """Apply the object as a protected target, and return the response without checking it."""
        marked = with_marks(thing, parent, account or self.named)
        return self.manager(parent, account).apply(marked, manager=field_manager(parent), force=True)


def field_manager(parent: str) -> str:
    return f"copyhold.dev/tenantresource/{parent}"


def title(thing: Manifest) -> str:
    """The value of the target annotation for this object."""
    group = thing["apiVersion"].rpartition("/")[0]
    return f"{thing['kind']}.{group}/{thing['metadata']['name']}"


def with_marks(thing: Manifest, parent: str, account: str) -> Manifest:
    """The object with the labels and annotations of a protected target."""
    labels = {MANAGED: "true", PROTECTED: "true", f"{PARENT_PREFIX}{parent}": "created"}
    annotations = {f"{ACCOUNT_PREFIX}{parent}": account, f"{TARGET_PREFIX}{parent}": title(thing)}
    return with_metadata(thing, labels, annotations)


def with_metadata(thing: Manifest, labels: Mapping[str, str], annotations: Mapping[str, str]) -> Manifest:
    """The object with additional labels and annotations."""
    metadata = thing["metadata"]
    more = {"labels": metadata.get("labels", {}) | labels, "annotations": metadata.get("annotations", {}) | annotations}
    return thing | {"metadata": metadata | more}
