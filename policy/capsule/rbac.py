"""Builds the ServiceAccount, ClusterRole and bindings that a converted replication needs."""

from collections.abc import Iterator, Mapping

from apis.intent import Group, Identity
from apis.kind import Parent
from apis.meta import Manifest, Ref, split_api_version, text_at
from policy.capsule.convert import Conversion
from policy.capsule.hand_over import status_account
from policy.ssa.predecessor import listed_targets

RBAC = "rbac.authorization.k8s.io"
READ = ("get", "list")
WRITE = ("get", "create", "patch", "delete")

GroupKind = tuple[str, str]

_ROLES = {(RBAC, "Role"), (RBAC, "ClusterRole")}
_BINDINGS = {(RBAC, "RoleBinding"), (RBAC, "ClusterRoleBinding")}


def account_of(parent: Parent) -> Identity:
    """The ServiceAccount of a converted parent. Only a TenantResource can name none."""
    return parent.intent().identity or Identity(parent.namespace, "default")


def needed_verbs(conversion: Conversion) -> dict[GroupKind, list[str]]:
    """The verbs for each kind that the parent reads or writes. The replication's status shows the kinds of its generators."""
    groups = conversion.parent.intent().groups
    read = {_kind(query.api_version, query.kind) for group in groups for query in (*group.context, *group.copies)}
    written = {_kind(target["apiVersion"], target["kind"]) for group in groups for target in group.targets}
    written |= {_kind(query.api_version, query.kind) for group in groups for query in group.copies}
    written |= {(key.group, key.kind) for key in listed_targets(conversion.replication.object)}
    return {kind: list(dict.fromkeys(READ * (kind in read) + WRITE * (kind in written))) for kind in sorted(read | written)}


def _kind(api_version: str, kind: str) -> GroupKind:
    return split_api_version(api_version)[0], kind


def permissions(conversion: Conversion, plurals: Mapping[GroupKind, str]) -> tuple[list[Manifest], list[str]]:
    """The RBAC objects, and the warnings about them.

    A tenant controls a TenantResource and its ServiceAccount, so it gets no ClusterRoleBinding, and neither bind nor escalate.
    """
    parent, verbs, listed = conversion.parent, needed_verbs(conversion), listed_targets(conversion.replication.object)
    account, name = account_of(parent), ":".join(filter(None, ("copyhold", "imported", parent.namespace, parent.name)))
    if parent.kind.namespaced and status_account(conversion.replication) == account:
        return [], ["spec.serviceAccount: gets no further permissions, because Capsule already uses it for the tenant"]
    rules = [{"apiGroups": [kind[0]], "resources": [plurals[kind]], "verbs": needed} for kind, needed in verbs.items()]
    granting = list(_granting_rules(parent.intent().groups, verbs))
    unknown = "the kinds that it renders are unknown: add them to the ClusterRole, or import from the cluster"
    warnings = [f"{block}{generator}: {unknown}" for block, generator in conversion.origins if generator and not listed]
    binding = {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": name},
        "subjects": [{"kind": "ServiceAccount", "name": account.name, "namespace": account.namespace}],
    }
    if parent.kind.namespaced:
        namespaces = sorted({parent.namespace, *(key.namespace for key in listed if key.namespace)})
        bindings = [_object("RoleBinding", name, namespace) | binding for namespace in namespaces]
        remedy = "check that the tenant may have these permissions, and bind it in the Tenant's spec.additionalRoleBindings"
        warnings += [f"spec.serviceAccount: ClusterRole {name} is bound only in the namespaces that are known now: {remedy}"]
        about_roles = "the ServiceAccount also needs every permission that they grant"
    else:
        rules, bindings = rules + granting, [_object("ClusterRoleBinding", name) | binding]
        about_roles = f"ClusterRole {name} has the verb bind or escalate, which can grant further permissions: review it"
    if granting:
        warnings += [f"spec.resources: has roles or bindings, so {about_roles}"]
    accounts = [] if account.name == "default" else [_object("ServiceAccount", account.name, account.namespace)]
    return [*accounts, _object("ClusterRole", name) | {"rules": rules}, *bindings], warnings


def _granting_rules(groups: tuple[Group, ...], verbs: Mapping[GroupKind, list[str]]) -> Iterator[Manifest]:
    """The rules without which the API server refuses roles and bindings that exceed the ServiceAccount's own permissions."""
    written = {kind for kind, needed in verbs.items() if "patch" in needed}
    if roles := sorted(f"{kind.lower()}s" for _, kind in written & _ROLES):
        yield {"apiGroups": [RBAC], "resources": roles, "verbs": ["escalate"]}
    if written & _BINDINGS:
        bindings = (target for group in groups for target in group.targets if Ref.of(target).key[:2] in _BINDINGS)
        names = sorted({text_at(target, "roleRef", "name") for target in bindings})
        rendered = any(group.template or any(one.kind == "RoleBinding" for one in group.copies) for group in groups)
        limit = {} if rendered or any("{{" in name for name in names) else {"resourceNames": names}
        yield {"apiGroups": [RBAC], "resources": ["clusterroles", "roles"], "verbs": ["bind"], **limit}


def _object(kind: str, name: str, namespace: str = "") -> Manifest:
    metadata = {"name": name} | ({"namespace": namespace} if namespace else {})
    return {"apiVersion": "v1" if kind == "ServiceAccount" else f"{RBAC}/v1", "kind": kind, "metadata": metadata}
