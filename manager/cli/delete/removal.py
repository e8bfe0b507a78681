"""Plans and performs the deletion of parents and of their generated roles."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from copyhold.apis.kind import Parent
from copyhold.apis.meta import RBAC, Key, Manifest, text_at
from copyhold.apis.problems import Blocked, Gone, Invalid, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.cli.apply.accounts import check_unused, permit_templates
from copyhold.manager.cli.apply.change import skip_rbac_advice
from copyhold.manager.cli.apply.checks import check_role_tools, check_tools, check_verb
from copyhold.manager.cli.apply.plan_check import before_writing, check_forecast
from copyhold.manager.cli.apply.roles import FoundRoles, generated_roles
from copyhold.manager.cli.apply.rules.grants import Objects, is_elsewhere
from copyhold.manager.cli.apply.rules.planned_state import check_as_planned
from copyhold.manager.cli.apply.session import Forecast, Session, forecast
from copyhold.manager.cli.apply.write_order import refuse_risks
from copyhold.manager.cli.apply.writes import retry_if_stale
from copyhold.manager.cli.delete.offer_parts import unused_accounts
from copyhold.manager.cli.delete.rules.orphan import check_keepable, keeping_spec
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.dryrun.deletions import Deletions
from copyhold.manager.dryrun.partial_change import GivenObjects
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.resources import RBAC_RESOURCES, SERVICE_ACCOUNTS
from copyhold.policy.plan.decision import Verb
from copyhold.policy.rbac.generated import ENDS_WITH_PARENT, role_name
from copyhold.policy.tenancy import terminating


@value_class
class Removal:
    """The parents that still exist, and the generated roles and bindings of all named ones."""

    parents: Sequence[Parent]
    roles: FoundRoles
    forecast: Forecast
    planner: Planner  # it has made the forecast
    accounts: Objects  # the ServiceAccounts of offers


async def plan_removal(
    session: Session, named: Sequence[Parent], *, skip_rbac: bool, allow_external: bool, keeps: bool
) -> Removal:
    """Plan and check the deletions. With `keeps`, the targets stay. Writes nothing, and raises a Problem."""
    cluster = session.cluster
    parents = [live for parent in named if (live := await session.read(parent))]
    for parent in parents:
        await check_verb(cluster, "delete", await _resource(session, parent), parent.ref.key)
        if keeps:
            check_keepable(parent, allow_external=allow_external)
            await check_verb(cluster, "patch", await _resource(session, parent), parent.ref.key)
    roles = FoundRoles()
    if not skip_rbac:
        with skip_rbac_advice():
            roles = await _deletable_roles(session, named, parents)
    deleted = {parent.ref.key: parent.object for parent in parents if not parent.deleting}
    if not allow_external:
        check_tools(deleted)
        check_role_tools(roles.own)
    specs = {parent.ref.key: keeping_spec(parent) for parent in parents if keeps}
    deleted |= {parent.ref.key: parent.object for parent in parents if keeps}
    planner = session.planner_for(named)
    planner = replace(
        planner,
        reader=Deletions(planner.reader, deleted, planner.now, specs),
        given=GivenObjects(deleted, planner.reader),
    )
    planned = await forecast(planner, named, session.planner_for(named))
    refuse_risks(planned.risks)
    if keeps:
        _check_kept(planned, parents)
    accounts = {} if skip_rbac else await unused_accounts(session, parents)
    return Removal(parents, roles, planned, planner, accounts)


def _check_kept(planned: Forecast, parents: Sequence[Parent]) -> None:
    """Raise Blocked unless the deletion policy alone leaves each target as it is, and unlocked."""
    uids = {parent.uid for parent in parents}
    for report in (each for each in (*planned.reports, *planned.unknown) if each.parent.uid in uids):
        if report.problem is not None:
            raise report.problem.reworded(f"{report.parent}: the plan cannot show that its targets stay: {report.problem}")
        for target in report.targets:
            fault = f"{report.parent} cannot keep and unlock {target.decision.key}"
            if target.outcome.verb in (Verb.REMOVE, Verb.RELEASE) or target.reason == Reason.ORPHAN_UNMATCHED:
                remedy = "restore it in the spec, or let the parent remove it first"
                raise Blocked(Reason.PRUNE_BLOCKED, f"{fault}, which it may no longer render: {remedy}")
            if target.count == "failed":
                raise Blocked(target.reason, f"{fault}: {target.message}")


async def _deletable_roles(session: Session, named: Sequence[Parent], existing: Sequence[Parent]) -> FoundRoles:
    printed = {
        Key(RBAC, kind, key.namespace, role_name(parent))
        for parent in existing
        if parent.namespace
        for key in await session.records(parent)
        for kind in ("Role", "RoleBinding")
    }
    roles = await generated_roles(session, named, printed, labels=[""])  # a role whose label was removed still grants
    for key in (key for key in roles.own if not is_elsewhere(key)):
        await check_verb(session.cluster, "delete", RBAC_RESOURCES[key.kind], key)
    for template in permit_templates(named):
        try:
            await check_unused(session, template, "its roles")
        except Blocked as problem:
            problem.add_note("to delete the template now and leave its roles to these permits, add --skip-rbac")
            raise
    return roles


async def check_removal(session: Session, named: Sequence[Parent], removal: Removal, *, replans: bool) -> None:
    """Raise Blocked if the plan is outdated. A team's edit of a generated object stops nothing."""
    planned = {parent.ref.key: parent.object for parent in removal.parents}
    with before_writing():
        for parent in named:
            await _read_if_present(session, await _resource(session, parent), parent.ref.key, planned.get(parent.ref.key))
        for key in (key for key in removal.roles.own if not is_elsewhere(key)):
            await _read_if_present(session, RBAC_RESOURCES[key.kind], key, removal.roles.own[key])
        if removal.roles.own:
            for template in permit_templates(named):
                await check_unused(session, template, "its roles")
        if replans:
            await check_forecast(session, removal.planner, named, removal.forecast)


async def delete_parent(session: Session, parent: Parent) -> None:
    """Request the deletion. The controller then prunes the targets. Raises Blocked if the plan is outdated."""
    resource = await _resource(session, parent)

    async def attempt() -> None:
        if live := await _read_if_present(session, resource, parent.ref.key, parent.object):
            version = live["metadata"]["resourceVersion"]
            await session.cluster.delete(resource, parent.namespace, parent.name, uid=parent.uid, resource_version=version)

    with suppress(Gone):  # an earlier deletion has just ended
        await retry_if_stale(attempt)


async def orphan_parent(session: Session, parent: Parent) -> None:
    """Like `delete_parent`, but the controller keeps the targets. Raises Blocked if the plan is outdated."""
    resource = await _resource(session, parent)

    async def read(planned: Parent) -> Parent:
        found = await session.cluster.get(resource, parent.namespace, parent.name)
        if found is None:
            raise Blocked(Reason.STALE, f"{parent} has been deleted since the plan was made: check whether its targets exist")
        live = Parent(parent.kind, found)
        check_keepable(live, allow_external=True)
        if live.deleting and not parent.deleting and keeping_spec(live) != found["spec"]:
            fault = f"another client has deleted {parent} with its targets since the plan was made"
            raise Blocked(Reason.TERMINATING, f"{fault}: to keep the remaining ones, run this command again")
        if not live.deleting:
            check_as_planned(parent.ref.key, planned.object, found)
        return live

    async def prepare() -> Parent:
        live = await read(parent)
        patch = {"metadata": {"resourceVersion": live.resource_version}, "spec": keeping_spec(live)}
        return Parent(parent.kind, await session.cluster.merge_patch(resource, parent.namespace, parent.name, patch))

    async def delete() -> None:
        version = (await read(prepared)).resource_version
        await session.cluster.delete(
            resource, parent.namespace, parent.name, uid=parent.uid, resource_version=version, orphan=True
        )

    if parent.deleting and keeping_spec(parent) == parent.object["spec"]:
        return  # as after an earlier run
    prepared = await retry_if_stale(prepare)
    if not prepared.deleting:
        await retry_if_stale(delete)


async def _read_if_present(session: Session, resource: Resource, key: Key, planned: Manifest | None) -> Manifest | None:
    """The object, unless it is deleted already. Raises Blocked if a user has created or changed it since the plan."""
    live = await session.cluster.get(resource, key.namespace, key.name)
    if live is None or terminating(live):
        return None
    check_as_planned(key, planned, live)
    return live


async def delete_accounts(session: Session, removal: Removal) -> list[Key]:
    """Delete the ServiceAccounts of the plan that no parent has begun to use since, and return them."""
    unused = await unused_accounts(session, removal.parents)
    planned = {key: live["metadata"]["uid"] for key, live in removal.accounts.items() if key in unused}
    for key, uid in planned.items():
        with suppress(Gone):  # another client was faster
            await session.cluster.delete(SERVICE_ACCOUNTS, key.namespace, key.name, uid=uid, resource_version="")
    return list(planned)


async def _resource(session: Session, parent: Parent) -> Resource:
    return await session.cluster.resource(parent.kind.api_version, parent.kind.kind)


async def end_with_parent(session: Session, roles: Objects) -> bool:
    """Ask the controller to delete these roles after their parent. Returns whether the user may do that for all of them."""
    is_complete = True
    for key, manifest in roles.items():
        if text_at(manifest, "metadata", "annotations", ENDS_WITH_PARENT):
            continue
        patch = {"metadata": {"uid": manifest["metadata"]["uid"], "annotations": {ENDS_WITH_PARENT: "true"}}}
        try:
            await session.cluster.merge_patch(RBAC_RESOURCES[key.kind], key.namespace, key.name, patch)
        except Blocked, Gone, Invalid, Stale:  # a patch needs the permissions of the role, and a deletion does not
            is_complete = False
    return is_complete
