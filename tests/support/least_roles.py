"""Computes the rules of `copyhold rbac` without the command, which is too slow for each step of a history."""

from copyhold.apis.copyhold.group import ResourceGroup
from copyhold.manager.dryrun.builtin_kinds import plural
from copyhold.manager.dryrun.template_outline import outlined
from copyhold.policy.rbac.needs import Outline, ResourceName, RoleScope, needs, read_kinds, written_kinds
from copyhold.policy.rbac.permissions import rules


def least_rules(resources):
    """The rules of the ClusterRole for these groups of a GlobalTenantResource."""
    groups = tuple(outlined(ResourceGroup.model_validate(each).lower(at)) for at, each in enumerate(resources))
    names = {kind: ResourceName(plural(kind[1]), namespaced=True) for kind in read_kinds(groups) | written_kinds(groups)}
    return rules(needs(Outline(groups, scope=RoleScope.CLUSTER), names).permissions)
