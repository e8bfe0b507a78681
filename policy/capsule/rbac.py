"""Builds the ServiceAccount, ClusterRole and bindings that a converted replication needs.

Unlike those of `copyhold rbac`, its rules name no objects, because a hand-over must cover every object that Capsule created.
"""

from collections.abc import Iterator, Mapping

from copyhold.apis.intent import Group, Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import RBAC, Manifest, Ref, text_at
from copyhold.policy.capsule.convert import Conversion
from copyhold.policy.capsule.hand_over import status_account
from copyhold.policy.capsule.replications import listed_targets
from copyhold.policy.rbac.needs import read_kinds, written_kinds
from copyhold.policy.rbac.permissions import BINDINGS, READ, ROLES, WRITE, GroupKind, binding, rbac_object


def account_of(parent: Parent) -> Identity:
    """The ServiceAccount of a converted parent. A TenantResource that names none uses `default`."""
    return parent.intent().identity or Identity(parent.namespace, "default")


def needed_verbs(conversion: Conversion) -> dict[GroupKind, list[str]]:
    """The verbs for each kind that the parent reads or writes. The replication's status shows the kinds of its generators."""
    groups = conversion.parent.intent().groups
    read = read_kinds(groups)
    written = written_kinds(groups) | {(key.group, key.kind) for key in listed_targets(conversion.replication.object)}
    return {kind: list(dict.fromkeys(READ * (kind in read) + WRITE * (kind in written))) for kind in sorted(read | written)}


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
    if parent.kind.namespaced:
        namespaces = sorted({parent.namespace, *(key.namespace for key in listed if key.namespace)})
        bindings = [binding(name, "ClusterRole", account, namespace) for namespace in namespaces]
        remedy = "check that the tenant may have these permissions, and bind it in the Tenant's spec.additionalRoleBindings"
        warnings += [f"spec.serviceAccount: ClusterRole {name} is bound only in the namespaces that are known now: {remedy}"]
        about_roles = "the ServiceAccount also needs every permission that they grant"
    else:
        rules, bindings = rules + granting, [binding(name, "ClusterRole", account)]
        about_roles = f"ClusterRole {name} has the verb bind or escalate, which can grant further permissions: review it"
    if granting:
        warnings += [f"spec.resources: has roles or bindings, so {about_roles}"]
    accounts = [] if account.name == "default" else [rbac_object("ServiceAccount", account.name, account.namespace)]
    return [*accounts, rbac_object("ClusterRole", name) | {"rules": rules}, *bindings], warnings


def _granting_rules(groups: tuple[Group, ...], verbs: Mapping[GroupKind, list[str]]) -> Iterator[Manifest]:
    """The rules without which the API server refuses roles and bindings that exceed the ServiceAccount's own permissions."""
    written = {kind for kind, needed in verbs.items() if "patch" in needed}
    if roles := sorted(f"{kind.lower()}s" for _, kind in written & ROLES):
        yield {"apiGroups": [RBAC], "resources": roles, "verbs": ["escalate"]}
    if written & BINDINGS:
        bindings = (target for group in groups for target in group.targets if Ref.of(target).key[:2] in BINDINGS)
        names = sorted({text_at(target, "roleRef", "name") for target in bindings})
        rendered = any(group.template or any(one.kind == "RoleBinding" for one in group.copies) for group in groups)
        limit = {} if rendered or any("{{" in name for name in names) else {"resourceNames": names}
        yield {"apiGroups": [RBAC], "resources": ["clusterroles", "roles"], "verbs": ["bind"], **limit}
