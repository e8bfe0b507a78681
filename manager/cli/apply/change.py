"""Plans and writes the objects of some files, with the ServiceAccounts and roles of their parents."""

import asyncio
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import field, replace

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, RBAC, Key, Manifest, Ref
from copyhold.apis.problems import Blocked, Forbidden, Gone, Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.cli.apply.accounts import (
    check_impersonation,
    check_new_accounts,
    check_runners,
    check_users,
    namespace_writes,
)
from copyhold.manager.cli.apply.checks import (
    check_grants,
    check_role_tools,
    check_tools,
    check_writes,
    definition_of,
    may_write,
)
from copyhold.manager.cli.apply.local_templates import check_local_templates
from copyhold.manager.cli.apply.plan_check import before_writing, check_forecast
from copyhold.manager.cli.apply.readers import PendingDryRun, UserView
from copyhold.manager.cli.apply.roles import generated_roles, role_writes, wanted_roles, write_role
from copyhold.manager.cli.apply.rules.field_managers import kept_keys, removed_keys, replaces_created_keys
from copyhold.manager.cli.apply.rules.grants import (
    Objects,
    belongs_to,
    gained_permissions,
    grants_of,
    interim_roles,
    is_elsewhere,
)
from copyhold.manager.cli.apply.session import Forecast, Session, forecast
from copyhold.manager.cli.apply.write_order import await_controller, check_order
from copyhold.manager.cli.apply.writes import Write, apply, read_as_planned
from copyhold.manager.cli.rbac.roles import TENANT_CAN_USE, rbac, takes
from copyhold.manager.client.planner.inputs import copyhold_objects
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.dryrun.folder import Folder
from copyhold.manager.dryrun.manifests import Found
from copyhold.manager.dryrun.overlay import is_encrypted
from copyhold.manager.dryrun.partial_change import GivenObjects
from copyhold.manager.kube.resources import SERVICE_ACCOUNTS
from copyhold.policy.change_order import Order, in_order, predecessors
from copyhold.policy.kube.contents import CRD
from copyhold.policy.offer import binder_orders
from copyhold.policy.rbac.generated import is_generated
from copyhold.policy.rbac.needs import RoleScope
from copyhold.policy.tenancy import terminating
from copyhold.policy.wording.lists import some

_FIRST = ("CustomResourceDefinition", "Tenant", "Namespace", "ClusterRole", "Role")
"""The kinds that other objects need, in the order of their creation."""

_KIND_DELAYS = (0.2, 0.5, 1.0, 2.0, 4.0)
"""The seconds between the attempts to write an object whose CRD is new or has just changed."""


@value_class
class RoleChange:
    """The generated roles and bindings: as they are, until the parents are Ready, and as the files need them."""

    live: Objects = field(default_factory=dict)
    interim: Objects = field(default_factory=dict)
    wanted: Objects = field(default_factory=dict)
    writes: Sequence[Write] = ()
    accounts: Sequence[Write] = ()  # the new ServiceAccounts, after their namespace if that is missing
    warnings: Sequence[str] = ()


@value_class
class ChangeSet:
    """Everything that one run writes. `parents` includes permit templates, and `objects` has those of the files."""

    parents: Sequence[Parent]
    objects: Sequence[Write]
    roles: RoleChange
    forecast: Forecast
    planner: Planner  # it has made the forecast
    warnings: Sequence[str] = ()

    @property
    def writes(self) -> list[Write]:
        """The order of the applies. Edits directly precede the parents, so that the controller sees them together.

        Only the edit of a CRD comes first, because a new object may need its new fields.
        """
        parents = [write for write in self.objects if takes(write.manifest)]
        others = sorted((write for write in self.objects if not takes(write.manifest)), key=_position)
        prerequisites = [write for write in others if write.live is None or write.key[:2] == CRD]
        edits = [write for write in others if write.live is not None and write.key[:2] != CRD]
        new_parents_first = sorted(parents, key=lambda write: write.live is not None)

        usual = [*prerequisites, *self.roles.writes, *self.roles.accounts, *edits, *new_parents_first]
        by_key = {write.key: write for write in usual}
        return [by_key[key] for key in in_order(by_key, self.orders)]

    @property
    def orders(self) -> set[Order]:
        """The orders that keep data from being deleted between two writes, and those of offers."""
        written = {write.key for write in self.objects}
        offers = binder_orders([parent for parent in self.parents if parent.ref.key in written])
        return offers | {risk.order for _, risk in self.forecast.risks if risk.order}


def only_widens(first: ChangeSet, second: ChangeSet) -> bool:
    """Whether the second plan only grants the permissions of the first in further namespaces of a Tenant that was unknown."""
    announced = {report.parent.ref.key for report in first.forecast.unknown if report.parent.namespace}
    if any(parent.ref.key not in announced for parent in second.parents) or any(write.changes for write in second.objects):
        return False

    accepted = {
        (holder, permission._replace(namespace=""))
        for holder, permissions in grants_of(first.roles.interim).items()
        for permission in permissions
    }
    return all(
        permission.namespace and (holder, permission._replace(namespace="")) in accepted
        for holder, permissions in gained_permissions(second.roles.live, second.roles.interim).items()
        for permission in permissions
    )


def _position(write: Write) -> int:
    return _FIRST.index(write.key.kind) if write.key.kind in _FIRST else len(_FIRST)


def parents_in(found: Sequence[Found]) -> list[Parent]:
    """The parents and permit templates. Raises Invalid if there is none, and for a permit."""
    parents = []
    for item, kind in copyhold_objects(found):
        if kind.traits.temporary:
            remedy = "remove it from the files, and run `copyhold permit request` with the name of its template"
            raise Invalid(Reason.INVALID, f"{item.where}: {kind.title(item.manifest)} is a permit: {remedy}")
        if takes(item.manifest):
            metadata = {
                name: value for name, value in item.manifest["metadata"].items() if kind.namespaced or name != "namespace"
            }
            parents.append(Parent(kind, item.manifest | {"metadata": metadata}))
    if not parents:
        files = ", ".join(dict.fromkeys(item.file for item in found))
        raise Invalid(Reason.INVALID, f"{files}: contains no parent or permit template: add one with -f, or use kubectl")
    return parents


@contextmanager
def skip_rbac_advice() -> Iterator[None]:
    """Add the alternative to the error of a user who may not manage the roles."""
    try:
        yield
    except Forbidden as problem:
        problem.add_note("nothing was written: if an administrator manages the ServiceAccount's roles, add --skip-rbac")
        raise


@value_class
class Allowed:
    """The checks of `plan_change` that the user has waived."""

    externally_managed: bool
    exposed_account: bool
    unlisted_account: bool
    key_removal: bool


async def plan_change(session: Session, found: Sequence[Found], scope: RoleScope | None, allowed: Allowed) -> ChangeSet:
    """Plan and check all writes. Without a `scope`, no roles are generated. Writes nothing, and raises a Problem."""
    # 1. The objects of the files. The command generates the roles anew, so it ignores those of `copyhold rbac`.
    parents = parents_in(found)
    if scope is not None:
        found = [item for item in found if not _is_earlier_output(item.manifest, parents)]
    files = Folder(found)
    planner = session.planner_for(parents, files)
    planned = [await _file_write(session, planner, files, item) for item in found]
    objects = [write for write, _ in planned if write.changes or await may_write(session.cluster, write)]
    changed = [write for write in objects if write.changes]
    if not allowed.key_removal:
        _check_created_keys(planned)

    # 2. The ServiceAccounts and their roles.
    if not allowed.unlisted_account:
        await check_impersonation(session, parents)
    if not allowed.exposed_account:
        await check_new_accounts(session, planner, parents)
    with skip_rbac_advice():
        roles = RoleChange() if scope is None else await _role_change(session, planner, parents, scope)
        await check_grants(session.cluster, roles.writes, roles.interim)
    holders = gained_permissions(roles.live, roles.interim).keys()
    if not allowed.externally_managed:
        check_tools({write.key: write.live for write in changed if write.live})
        check_role_tools({write.key: write.live for write in roles.writes if write.live})
    if not allowed.exposed_account:
        platform_accounts = sorted(holder.name for holder in holders if holder.namespace == ACCOUNTS_NAMESPACE)
        unchecked = await check_users(session, platform_accounts)
        unchecked += await check_local_templates(session, planner, parents, {write.key for write in changed})
        roles = replace(roles, warnings=[*roles.warnings, *unchecked])

    # 3. What the controller will do. The user stands in for the ServiceAccounts that have yet to get their roles.
    pending = {Identity(holder.namespace, holder.name).user for holder in holders}
    planner = replace(planner, reader=UserView(planner.reader, pending=pending))
    planner = replace(planner, preview=PendingDryRun(session.cluster, planner, files, pending))
    before = UserView(session.planner_for(parents).reader, pending=pending)
    planner = replace(planner, given=GivenObjects([write.key for write in changed], before))
    shown = await forecast(planner, parents, session.planner_for(parents))
    for_administrators = {f"{report.parent}: {TENANT_CAN_USE}" for report in shown.unknown}  # the user is that tenant
    roles = replace(roles, warnings=[warning for warning in roles.warnings if warning not in for_administrators])

    # 4. The checks of the whole change.
    change = ChangeSet(parents, objects, roles, shown, planner, list(_key_warnings(planned)))
    _check_specs(change)
    check_order(change.forecast, changed)
    in_teams = {write.key for write in roles.writes if is_elsewhere(write.key)}  # their failure stops nothing
    refused = await check_writes(session.cluster, [write for write in change.writes if write.key not in in_teams])
    return replace(change, warnings=[*change.warnings, *refused])


def _is_earlier_output(manifest: Manifest, parents: Sequence[Parent]) -> bool:
    key = Ref.of(manifest).key
    return key.group == RBAC and is_generated(manifest) and any(belongs_to(key, parent) for parent in parents)


def _check_specs(change: ChangeSet) -> None:
    """Raise for a parent that cannot work at all. A failure in one namespace must not keep a change from the others."""
    keys = {parent.ref.key for parent in change.parents}
    for report in change.forecast.reports:
        problem = report.problem
        if problem is None or report.parent.ref.key not in keys:
            continue
        if isinstance(problem, Invalid) or problem.reason == Reason.ACCOUNT_MISSING:
            raise problem.reworded(f"{report.parent}: {str(problem).removeprefix(f'{report.parent}: ')}")


async def _file_write(session: Session, planner: Planner, files: Folder, item: Found) -> tuple[Write, Manifest]:
    """The apply of one object, and its predicted result."""
    ref = Ref.of(item.manifest)
    if is_encrypted(item.manifest):
        raise Invalid(Reason.INVALID, f"{item.where}: SOPS has encrypted {ref}: pipe the output of `sops decrypt` to -f -")
    # The planner knows Copyhold's kinds even if they are not installed.
    discovery = session.cluster if find(ref.group, ref.kind) else planner.reader
    resource = await discovery.resource(ref.api_version, ref.kind)
    namespace = ref.namespace if resource.namespaced else ""
    after = await planner.reader.get(resource, namespace, ref.name)
    try:
        live = await session.planner.reader.get(resource, namespace, ref.name)
    except Gone:
        if definition_of(resource) not in files.written:
            raise
        live = None
    if terminating(live):
        raise Blocked(Reason.TERMINATING, f"{ref} is being deleted: run the command again when the deletion is complete")
    return Write(resource, item.manifest, live, changes=live is None or after != live), after or {}


def _check_created_keys(planned: Sequence[tuple[Write, Manifest]]) -> None:
    """Raise if a Secret would lose keys that may never have been in a file."""
    for write, after in planned:
        if write.live and replaces_created_keys(write.live, write.manifest) and (keys := removed_keys(write.live, after)):
            raise Blocked(
                Reason.FOREIGN,
                f"{write.key} would lose {some(keys, 10)}, which `kubectl create` has written: "
                "to remove these keys, run the command without --yes, or add --allow-key-removal; "
                "to keep them, add them to the file, "
                "or apply this Secret once with `kubectl apply --server-side --force-conflicts`",
            )


def _key_warnings(planned: Sequence[tuple[Write, Manifest]]) -> Iterator[str]:
    for write, after in planned:
        if write.live and (keys := removed_keys(write.live, after)):
            yield f"{write.key} loses {some(keys, 10)}: to keep a key, add it to the file"
        if keys := kept_keys(after, write.manifest):
            command = f"kubectl edit secret {write.key.name} -n {write.key.namespace}"
            yield f"{write.key} keeps {some(keys)}, which another client has written: to remove a key, run `{command}`"


async def _role_change(session: Session, planner: Planner, parents: Sequence[Parent], scope: RoleScope) -> RoleChange:
    """Plan the roles of the parents, and their missing ServiceAccounts."""
    await check_runners(session, parents)
    output = await rbac(planner, [parent.ref for parent in parents], scope)
    found = await generated_roles(session, parents, output.objects.keys())
    live = found.own
    wanted = await wanted_roles(planner.reader, output, live)
    interim = wanted.writable(interim_roles(live, wanted.objects))

    accounts = [
        Write(SERVICE_ACCOUNTS, manifest, None)
        for key, manifest in output.objects.items()
        if key.group != RBAC and not await planner.reader.get(SERVICE_ACCOUNTS, key.namespace, key.name, metadata=True)
    ]
    for account in accounts:  # an existing one may have hand-written roles
        if gap := output.gaps.get(Identity(account.key.namespace, account.key.name)):
            raise Invalid(Reason.INVALID, gap)

    # The notes do not apply: the command deletes obsolete roles, and its plan names what is unknown.
    warnings = list(dict.fromkeys([*output.warnings, *found.warnings, *wanted.warnings]))
    accounts = [*await namespace_writes(planner, accounts), *accounts]
    return RoleChange(live, {**live, **interim}, wanted.objects, role_writes(live, interim), accounts, warnings)


async def check_change(session: Session, change: ChangeSet, *, replans: bool) -> None:
    """Raise Blocked if the plan is outdated. A team's edit of a generated object stops only that write."""
    with before_writing():
        for write in change.writes:
            if not (write.key in change.roles.wanted and is_elsewhere(write.key)):
                await read_as_planned(session.cluster, write)
        if replans:
            await check_forecast(session, change.planner, change.parents, change.forecast)


async def write_change(session: Session, change: ChangeSet) -> tuple[list[Parent], list[str]]:
    """Apply all objects. Returns the stored parents, and the warnings. Raises API errors."""
    orders = change.orders
    changed = {write.key for write in change.writes if write.changes}
    new_namespaces = {write.key.name for write in change.writes if write.key.kind == "Namespace" and write.live is None}

    stored: dict[Key, Manifest] = {}
    known_to_controller = set[Key]()
    warnings = []
    for write in change.writes:
        earlier = set(predecessors(write.key, orders))
        if takes(write.manifest):  # a parent that the controller sees before its Tenant is Ready without any target
            earlier |= {key for key in changed & stored.keys() if key.kind == "Tenant"}
        if awaited := earlier - known_to_controller:
            await await_controller(session, [parent for parent in change.parents if parent.ref.key in awaited], write.key)
            known_to_controller |= awaited

        if write.key in change.roles.wanted:
            warnings += await write_role(session, write)
        else:
            stored[write.key] = await _apply_when_served(session, write, changed, new_namespaces)
    return [await _stored_parent(session, parent, stored) for parent in change.parents], warnings


async def _stored_parent(session: Session, parent: Parent, stored: Objects) -> Parent:
    """The parent as the apply has returned it. A parent that needed no write is read."""
    if parent.ref.key in stored:
        return Parent(parent.kind, stored[parent.ref.key])
    live = await session.read(parent)
    if live is None:
        raise Gone(f"{parent} was deleted after the plan was made")
    return live


async def _apply_when_served(session: Session, write: Write, changed: set[Key], new_namespaces: set[str]) -> Manifest:
    """Apply an object, and retry while the API server does not yet serve its new or changed CRD."""
    has_new_schema = definition_of(write.resource) in changed
    # No plan can show how the run itself changes an object: controllers fill a new namespace, and a CRD prunes fields.
    is_bound = not has_new_schema and write.key.namespace not in new_namespaces
    for delay in _KIND_DELAYS:
        try:
            return await apply(session.cluster, write, is_bound=is_bound)
        except Gone as problem:
            if problem.what != "kind":
                raise
        except Invalid:
            if not has_new_schema:
                raise
        await asyncio.sleep(delay)
    return await apply(session.cluster, write, is_bound=is_bound)
