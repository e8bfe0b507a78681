"""Single RBAC permissions, and the roles and bindings that grant them."""

from collections.abc import Collection, Iterable, Iterator, Mapping
from itertools import product
from typing import NamedTuple

from copyhold.apis.intent import Identity
from copyhold.apis.meta import GROUP, RBAC, Manifest, text_at

READ = ("get", "list")
WRITE = ("get", "create", "patch", "delete")
PRUNING = ("get", "patch", "delete")

GroupKind = tuple[str, str]

ROLES = frozenset({(RBAC, "Role"), (RBAC, "ClusterRole")})
BINDINGS = frozenset({(RBAC, "RoleBinding"), (RBAC, "ClusterRoleBinding")})

WATCH_LABEL = f"rbac.{GROUP}/aggregate-to-watch"

WATCHED = {
    "": "configmaps limitranges namespaces persistentvolumeclaims resourcequotas secrets serviceaccounts services",
    "apps": "daemonsets deployments statefulsets",
    "autoscaling": "horizontalpodautoscalers",
    "batch": "cronjobs jobs",
    "networking.k8s.io": "ingresses networkpolicies",
    "policy": "poddisruptionbudgets",
    RBAC: "clusterrolebindings clusterroles rolebindings roles",
    "scheduling.k8s.io": "priorityclasses",
}
"""The resources that the shipped roles let the controller watch, by API group."""

_ORDER = {verb: position for position, verb in enumerate(("get", "list", "watch", "create", "update", "patch", "delete"))}


class Permission(NamedTuple):
    """One verb on one resource. An empty `namespace` or `name` means all. A `resource` that starts with `/` is a URL."""

    namespace: str
    group: str
    resource: str
    name: str
    verb: str

    def __str__(self) -> str:
        resource = f"{self.resource}.{self.group}".rstrip(".")
        return f"{self.verb} on {resource} {f'in namespace {self.namespace}' if self.namespace else 'in the whole cluster'}"

    def broader(self) -> set[Permission]:
        """The other permissions that include this one."""
        places = product((self.namespace, ""), (self.name, ""))
        return {self._replace(namespace=namespace, name=name) for namespace, name in places} - {self}

    def is_among(self, granted: Collection[Permission]) -> bool:
        """Whether one of the granted permissions includes this one."""
        return self in granted or any(other in granted for other in self.broader())


def rules(permissions: Iterable[Permission]) -> list[Manifest]:
    """The rules of one role. Names of a resource share a rule if they have the same verbs."""
    verbs: dict[tuple[str, str, str], list[str]] = {}
    for each in sorted(permissions, key=lambda each: (each[1:4], _ORDER.get(each.verb, len(_ORDER)), each.verb)):
        verbs.setdefault(each[1:4], []).append(each.verb)
    names: dict[tuple[str, str, tuple[str, ...], bool], list[str]] = {}
    for (group, resource, name), found in verbs.items():
        names.setdefault((group, resource, tuple(found), bool(name)), []).append(name)
    return [
        ({"nonResourceURLs": [resource]} if resource.startswith("/") else {"apiGroups": [group], "resources": [resource]})
        | ({"resourceNames": listed} if named else {})
        | {"verbs": list(found)}
        for (group, resource, found, named), listed in names.items()
    ]


def permissions_of(role: Manifest, bound_in: str = "") -> set[Permission]:
    """The single permissions of a role. A RoleBinding limits those of a ClusterRole to the namespace `bound_in`."""
    namespace = text_at(role, "metadata", "namespace") or bound_in
    found = set[Permission]()
    for rule in role.get("rules") or ():
        groups, names = (rule.get(field) or [""] for field in ("apiGroups", "resourceNames"))
        resources = rule.get("resources") or rule.get("nonResourceURLs") or ()
        found.update(map(Permission._make, product([namespace], set(groups), set(resources), set(names), set(rule["verbs"]))))
    return found


def by_namespace(permissions: Collection[Permission]) -> dict[str, list[Permission]]:
    """The permissions in each namespace, and under "" in the whole cluster. None repeats what another one grants."""
    found: dict[str, list[Permission]] = {}
    for each in sorted(permissions):
        if not any(other in permissions for other in each.broader()):
            found.setdefault(each.namespace, []).append(each)
    return found


def roles_and_bindings(name: str, account: Identity, permissions: Collection[Permission]) -> Iterator[Manifest]:
    """A Role for each namespace, a ClusterRole for the rest, and their bindings."""
    for namespace, granted in by_namespace(permissions).items():
        kind = "Role" if namespace else "ClusterRole"
        yield rbac_object(kind, name, namespace) | {"rules": rules(granted)}
        yield binding(name, kind, account, namespace)


def binding(name: str, role_kind: str, account: Identity, namespace: str = "") -> Manifest:
    """Binds the role of the same name to a ServiceAccount: in one namespace, or in the whole cluster."""
    return rbac_object("RoleBinding" if namespace else "ClusterRoleBinding", name, namespace) | {
        "roleRef": {"apiGroup": RBAC, "kind": role_kind, "name": name},
        "subjects": [{"kind": "ServiceAccount", "name": account.name, "namespace": account.namespace}],
    }


def annotated(manifest: Manifest, annotations: Mapping[str, str]) -> Manifest:
    """The object with these annotations too."""
    merged = {**manifest["metadata"].get("annotations", {}), **annotations}
    return manifest | {"metadata": manifest["metadata"] | {"annotations": merged}}


def rbac_object(kind: str, name: str, namespace: str = "") -> Manifest:
    """The identity of a ServiceAccount, a role or a binding."""
    metadata = {"name": name} | ({"namespace": namespace} if namespace else {})
    return {"apiVersion": "v1" if kind == "ServiceAccount" else f"{RBAC}/v1", "kind": kind, "metadata": metadata}
