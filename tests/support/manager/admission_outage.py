"""The parts of an installation, and a user whom their removal must not affect."""

from copyhold.apis.kind import kinds
from tests.support.api import Api, ref
from tests.support.controller_rbac import NAMESPACE
from tests.support.rbac import bind
from tests.support.stage import RBAC

CRDS = [ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", kind.crd_name) for kind in kinds()]
ROLES = [ref(f"{RBAC}/v1", "ClusterRole", "copyhold-manager"), ref(f"{RBAC}/v1", "Role", "copyhold-leases", NAMESPACE)]
PARTS = {"CRDs": CRDS, "roles": ROLES, "namespace": [ref("v1", "Namespace", NAMESPACE)]}


def developer(api: Api) -> Api:
    """A user who may manage namespaces and ServiceAccounts, and has no permissions for Copyhold's kinds."""
    rules = [{"apiGroups": [""], "resources": ["namespaces", "serviceaccounts"], "verbs": ["create", "delete"]}]
    api.create(ref(f"{RBAC}/v1", "ClusterRole", "developer") | {"rules": rules}).expect(201)
    role, user = ({"apiGroup": RBAC, "kind": kind, "name": "developer"} for kind in ("ClusterRole", "User"))
    bind(api, ref(f"{RBAC}/v1", "ClusterRoleBinding", "developer") | {"roleRef": role, "subjects": [user]})
    return api.as_user("developer")
