"""Explains why the API server refuses a role or a binding. Its own messages do not name the role of a binding.

RBAC lets a ServiceAccount write a role or a binding only if it has all permissions of that role, or the verb `escalate` or
`bind`. The remedy is the output of `copyhold rbac` only where that output would end the denial. Otherwise `Denial.argument`
stays empty, and the message has `Denial.grant`, the remedy by hand.
"""

from dataclasses import replace

from copyhold.apis.advice import advised
from copyhold.apis.kind import Parent
from copyhold.apis.meta import text_at
from copyhold.apis.problems import Blocked, Gone, Problem
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.read.denials import Denial, rbac_remedy
from copyhold.policy.render.bind_roles import BIND_ROLES, bind_roles
from copyhold.policy.ssa.fields import at
from copyhold.policy.ssa.payload import Desired


def literal_roles(parent: Parent) -> frozenset[str]:
    """The names in `BIND_ROLES`, and the text of each `roleRef.name` in the `targets` of the spec, which may be invalid."""
    groups = _entries(parent.object, "spec", "resources")
    names = (at(target, ("roleRef", "name")) for group in groups for target in _entries(group, "targets"))
    return frozenset(name for name in (*names, *bind_roles(parent)) if isinstance(name, str))


def _entries(value: object, *path: str) -> list[object]:
    found = at(value, path)
    return found if isinstance(found, list) else []


def for_target(denial: Denial, decision: Decision, owner: Owner) -> Denial:
    """The denial of a write, with the remedy that fits its target."""
    desired = decision.item.desired
    if not denial.escalates:
        is_revocation = owner.temporary and desired is None
        if is_revocation:  # `copyhold rbac` needs the permit's template, which may be deleted
            return replace(denial, grant=_revoking_grant(decision))
        return replace(denial, argument=owner.argument)
    if desired is None:
        return denial

    # `copyhold rbac` prints no `bind` or `escalate` for a tenant.
    argument = "" if owner.local else owner.argument
    if not is_binding(decision.key):
        return replace(denial, argument=argument)

    # It prints `bind` only for the roles that the parent names literally or lists in its annotation.
    grant = f"{'ask an administrator to ' if owner.local else ''}grant it the verb bind on that role"
    if argument and owner.traits.has_groups and not owner.temporary:
        grant = f"to allow that role, add its name to the parent's annotation {BIND_ROLES}, and {rbac_remedy(argument, grant)}"
    return replace(
        denial,
        cause=f"cannot grant permissions that it lacks by binding {_role_title(desired)}",
        grant=grant,
        argument=argument if _role_name(desired) in owner.literal_roles else "",
    )


def _revoking_grant(decision: Decision) -> str:
    """The remedy if a permit's ServiceAccount may not revoke a target."""
    key = decision.key
    verbs = "get, patch and delete" if decision.created else "get and patch"
    resource = f"{decision.source.resource}.{key.group}".rstrip(".")
    binding = f"a RoleBinding in namespace {key.namespace}" if key.namespace else "a ClusterRoleBinding"
    return f"grant it {verbs} on {resource} with {binding}"


def missing_role(problem: Problem, decision: Decision, owner: Owner) -> Blocked | None:
    """The problem of a binding whose role does not exist. The API server reports a missing binding with the role's name.

    A permit checks its roles before the review.
    """
    desired = decision.item.desired
    if not isinstance(problem, Gone) or owner.temporary:
        return None
    if desired is None or not is_binding(decision.key):
        return None

    name = _role_name(desired)
    names_role = problem.what == "object" and problem.message.endswith(f'"{name}" not found')
    may_name_binding = name == decision.key.name and decision.verb is not Verb.CREATE
    if not names_role or may_name_binding:
        return None

    create = "create it" if text_at(desired.manifest, "roleRef", "kind") == "Role" else "an administrator must create it"
    return Blocked(Reason.SOURCE_MISSING, advised(f"{_role_title(desired)} does not exist", f"correct roleRef.name, or {create}"))


def _role_name(binding: Desired) -> str:
    return text_at(binding.manifest, "roleRef", "name")


def _role_title(binding: Desired) -> str:
    if binding.write_options.secret:
        return "the role in roleRef"
    return f"{text_at(binding.manifest, 'roleRef', 'kind')} {_role_name(binding)}"
