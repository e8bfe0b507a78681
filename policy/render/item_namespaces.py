"""Checks the namespace of a target that an item of `forEach` renders outside its unit.

A template can take `metadata.namespace` from the item, which a tenant may write. The target must not leave the Tenant of a
TenantResource that way, nor reach a reserved namespace such as `kube-system`.
"""

import re

from copyhold.apis.advice import advised
from copyhold.apis.intent import Group
from copyhold.apis.parts import item_key
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.tenancy import Tenancy, Unit, is_reserved


def check_namespace(
    target: Desired, group: Group, unit: Unit, tenancy: Tenancy, reserved: frozenset[str], *, confined: bool
) -> None:
    """Raise a Problem unless an item may have a target in its namespace. A TenantResource is `confined` to its Tenant."""
    namespace = target.ref.namespace
    if namespace in ("", unit.namespace):
        return
    what = f"{target.sources[0]}: {target.ref}"
    if confined and (tenancy.owner.get(namespace) != unit.tenant or is_reserved(namespace, reserved)):
        remedy = "set metadata.namespace to one of its namespaces, or ask an administrator to use a GlobalTenantResource"
        raise Blocked(Reason.FOREIGN_NAMESPACE, advised(f"{what}: a TenantResource stays inside Tenant {unit.tenant}", remedy))
    if tenancy.reserves(namespace, reserved) and _is_chosen_by_item(namespace, target, group):
        remedy = "correct the item, or write that name in metadata.namespace"
        raise Invalid(
            Reason.FOREIGN_NAMESPACE, advised(f"{what}: an item cannot choose the reserved namespace {namespace}", remedy)
        )


def _is_chosen_by_item(namespace: str, target: Desired, group: Group) -> bool:
    """Whether a namespace is neither the item's own, nor written in the group."""
    return namespace != item_key(target.item).namespace and not _names_literally(group, namespace)


def _names_literally(group: Group, namespace: str) -> bool:
    """Whether the text of a group has this namespace as a fixed value, so that no item has chosen it."""
    pattern = rf"""\bnamespace["']?: *["']?{re.escape(namespace)}(?![\w{{-])"""
    return re.search(pattern, f"{group.targets} {group.template}") is not None
