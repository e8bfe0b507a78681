"""Refuses a new local permit template whose access a user can get without a permit, by impersonating its runner.

A namespace admin may not read ClusterRoles, so the API server evaluates the existing bindings.
"""

from collections.abc import Collection, Sequence
from contextlib import suppress

from copyhold.apis.copyhold import resourcepermittemplate
from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import GROUP, RBAC, Key, Manifest
from copyhold.apis.problems import Blocked, Forbidden
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.cli.apply.rules.grants import grants_of, role_of
from copyhold.manager.cli.apply.session import Session
from copyhold.manager.cli.rbac.roles import rbac
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.dryrun.object_names import key_of
from copyhold.manager.dryrun.user_reads import Unreadable
from copyhold.manager.kube.interfaces import Cluster, ClusterReader
from copyhold.manager.kube.permissions import is_allowed_in
from copyhold.manager.kube.resources import RBAC_RESOURCES
from copyhold.policy.account import AUTHENTICATED, account_of, groups_of, own_account
from copyhold.policy.rbac.permissions import Permission, permissions_of


@value_class
class _Subject:
    """A user or a group that a binding names."""

    kind: str
    name: str  # of a ServiceAccount, its user name
    pending: frozenset[Permission]  # from the bindings that the command has yet to write

    async def may(self, cluster: Cluster, permission: Permission) -> bool:
        """Whether it has a permission after the command."""
        if any(_covers(granted, permission) for granted in self.pending):
            return True
        is_group = self.kind == "Group"
        identity = {"groups": [self.name, AUTHENTICATED]} if is_group else {"user": self.name, "groups": groups_of(self.name)}
        resource, _, subresource = permission.resource.partition("/")
        return await is_allowed_in(cluster, identity, permission._asdict() | {"resource": resource, "subresource": subresource})


def _covers(granted: Permission, wanted: Permission) -> bool:
    pairs = ((granted.group, wanted.group), (granted.resource, wanted.resource), (granted.verb, wanted.verb))
    return granted.name in ("", wanted.name) and all(own in ("*", other) for own, other in pairs)


async def check_local_templates(
    session: Session, planner: Planner, parents: Sequence[Parent], changed: Collection[Key]
) -> list[str]:
    """Raise Blocked for such a template. `changed` has the objects that the command writes. Returns warnings."""
    warnings = []
    for template in parents:
        runner = own_account(template)
        if template.kind is resourcepermittemplate.KIND and runner is not None and await session.read(template) is None:
            try:
                await _check_template(session.cluster, planner, template, runner, changed)
            except Forbidden:
                lack = "you may not read the bindings and roles of its namespace, or create LocalSubjectAccessReviews"
                warnings.append(f"{template}: the command has not checked who can impersonate its ServiceAccount, because {lack}")
    return warnings


async def _check_template(
    cluster: Cluster, planner: Planner, template: Parent, runner: Identity, changed: Collection[Key]
) -> None:
    """Raise Blocked if a subject that is no admin of the namespace would gain a permission by impersonating the runner."""
    home = template.namespace
    impersonation = Permission(home, "", "serviceaccounts", runner.name, "impersonate")
    of_admins = (
        Permission(home, RBAC, "rolebindings", "", "create"),
        Permission(home, GROUP, template.kind.plural, "", "patch"),
    )
    needed: list[Permission] | None = None

    for subject in await _subjects(planner.reader, home, changed):
        account = account_of(subject.name)
        if account is not None and (account == runner or account.namespace == planner.accounts.manager_namespace):
            continue
        if not await subject.may(cluster, impersonation):
            continue
        is_admin = any([await subject.may(cluster, permission) for permission in of_admins])
        if is_admin:
            continue
        if needed is None:
            needed = await _runner_permissions(planner, template, runner)
        for permission in needed:
            if not await subject.may(cluster, permission):
                raise _bypass_error(template, runner, subject, permission)


async def _runner_permissions(planner: Planner, template: Parent, runner: Identity) -> list[Permission]:
    """The permissions that the runner gets for this template alone, although other parents may share it."""
    home = template.namespace
    output = await rbac(planner, [template.ref])
    granted = grants_of(output.objects).get(Key("", "ServiceAccount", home, runner.name), ())
    return sorted({permission._replace(namespace=home) for permission in granted})


async def _subjects(reader: ClusterReader, namespace: str, changed: Collection[Key]) -> list[_Subject]:
    """The subjects that are bound in a namespace. A ServiceAccount of a ClusterRoleBinding is a controller of the platform."""
    found: dict[tuple[str, str], _Subject] = {}
    for key, binding in (await _bindings(reader, namespace)).items():
        pending: set[Permission] = set()
        if key in changed:
            role = role_of(key, binding)
            pending = permissions_of(await reader.get(RBAC_RESOURCES[role.kind], role.namespace, role.name) or {})
        for subject in binding.get("subjects") or ():
            kind, name = subject["kind"], subject["name"]
            if kind == "ServiceAccount":
                if not key.namespace:
                    continue
                kind, name = "User", Identity(subject.get("namespace") or namespace, name).user
            known = found.get((kind, name))
            found[kind, name] = _Subject(kind, name, frozenset(pending.union(known.pending if known else ())))
    return list(found.values())


async def _bindings(reader: ClusterReader, namespace: str) -> dict[Key, Manifest]:
    local, wide = RBAC_RESOURCES["RoleBinding"], RBAC_RESOURCES["ClusterRoleBinding"]
    found = {key_of(local, binding): binding for binding in (await reader.list(local, namespace)).items}
    with suppress(Unreadable):  # a namespace admin answers only for the bindings of the namespace
        found |= {key_of(wide, binding): binding for binding in (await reader.list(wide)).items}
    return found


def _bypass_error(template: Parent, runner: Identity, subject: _Subject, permission: Permission) -> Blocked:
    return Blocked(
        Reason.ACCOUNT_REFUSED,
        f"{template}: spec.impersonation: {subject.kind} {subject.name} may impersonate ServiceAccount {runner.name}, "
        f"and would get {permission} without a permit: "
        "use a GlobalResourcePermitTemplate, whose ServiceAccount is outside the namespace, "
        "or add --allow-exposed-service-account",
    )
