"""Resolves which subjects receive the rules of which roles when a snapshot is applied.

| In the snapshot | grants | to |
| --- | --- | --- |
| RoleBinding, ClusterRoleBinding | the rules of its role | its subjects |
| Role, ClusterRole | its rules | the subjects of existing bindings to it, or to a ClusterRole that aggregates it |
| a workload or token of a ServiceAccount | the rules of every role that is already bound to it | the ServiceAccount |
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.policy.permits.permissions.grants import grant_of, unresolved
from copyhold.policy.permits.permissions.indirect_grants import IndirectGrant
from copyhold.policy.permits.permissions.roles import Binding, Role, RoleKey, rules_of, takers


@value_class
class RbacObjects:
    """The targets of a permit that grant permissions. Roles and bindings are shown as they would be after the apply."""

    roles: tuple[Role, ...] = ()
    bindings: tuple[Binding, ...] = ()
    lent: tuple[IndirectGrant, ...] = ()
    rows: tuple[Manifest, ...] = ()  # the rows of targets that could not be analyzed

    @property
    def everywhere(self) -> bool:
        """Whether the existing bindings of the whole cluster are needed."""
        return bool(self.lent) or self.widens

    @property
    def widens(self) -> bool:
        """Whether the existing ClusterRoles are needed.

        They may aggregate a ClusterRole of the snapshot, or be aggregated by it.
        """
        return any(role.key.kind == "ClusterRole" for role in self.roles)

    @property
    def places(self) -> tuple[str, ...]:
        """The namespaces whose bindings are needed. Empty if `everywhere` is true."""
        return () if self.everywhere else tuple(sorted({role.key.namespace for role in self.roles}))


class BoundRole(NamedTuple):
    """A subject that gets the rules of a role, in one namespace or (if empty) cluster-wide. `via` names the granting object."""

    subject: str
    namespace: str
    role: RoleKey
    via: str


def resolve_bindings(snapshot: RbacObjects, bindings: Sequence[Binding], known: Mapping[RoleKey, Role]) -> list[BoundRole]:
    """All roles that the snapshot grants, sorted.

    `bindings` are the relevant existing bindings. `known` has the roles of these and of the snapshot. If a binding exists and is
    also in the snapshot, the snapshot's version is used, so that the result is the same after the apply.
    """
    own = {(binding.namespace, binding.name) for binding in snapshot.bindings}
    others = [binding for binding in bindings if (binding.namespace, binding.name) not in own]
    return sorted(
        {*_from_new_bindings(snapshot), *_from_changed_roles(snapshot, others, known), *_from_service_accounts(snapshot, others)}
    )


def rows(given: Sequence[BoundRole], known: Mapping[RoleKey, Role], why: Mapping[RoleKey, str]) -> Iterator[Manifest]:
    """Yield a grant for each rule. For a role in `why`, yield one row with the reason why its rules are unknown."""
    rules = {key: rules_of(key, known) for key in {one.role for one in given} if key not in why}
    for one in given:
        if one.role in why:
            yield unresolved(one.subject, why[one.role], namespace=one.namespace, via=one.via)
        for rule in rules.get(one.role, ()):
            row = grant_of(one.subject, rule, namespace=one.namespace, via=one.via)
            if row is not None:
                yield row


def _from_new_bindings(snapshot: RbacObjects) -> Iterator[BoundRole]:
    for binding in snapshot.bindings:
        for subject in binding.subjects:
            yield BoundRole(subject, binding.namespace, binding.role, str(binding))


def _from_changed_roles(snapshot: RbacObjects, bindings: Sequence[Binding], known: Mapping[RoleKey, Role]) -> Iterator[BoundRole]:
    for role in snapshot.roles:
        changed = {role.key, *takers(role.key, known)}
        for binding in bindings:
            if binding.role in changed:
                for subject in binding.subjects:
                    yield BoundRole(subject, binding.namespace, role.key, f"{role.key} through {binding}")


def _from_service_accounts(snapshot: RbacObjects, bindings: Sequence[Binding]) -> Iterator[BoundRole]:
    for one in snapshot.lent:
        for binding in bindings:
            if not one.names.isdisjoint(binding.subjects):
                yield BoundRole(one.subject, binding.namespace, binding.role, f"{one.via} through {binding}")
