"""The steps of `copyhold apply`: plan, ask, write, follow, and narrow the roles."""

from collections.abc import Awaitable, Callable, Sequence

from copyhold.apis.copyhold.resourcepermit import KIND as PERMIT
from copyhold.apis.copyhold.tenantresource import KIND as TENANT_RESOURCE
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import KEPT
from copyhold.manager.cli.apply.accounts import permit_templates
from copyhold.manager.cli.apply.change import Allowed, ChangeSet, check_change, only_widens, plan_change, write_change
from copyhold.manager.cli.apply.default_accounts import with_accounts
from copyhold.manager.cli.apply.inputs import in_namespaces, open_session, read_files, repeat_advice
from copyhold.manager.cli.apply.options import Options
from copyhold.manager.cli.apply.output import (
    exit_code,
    forecast_lines,
    grant_lines,
    object_lines,
    say_next_step,
    show,
    show_outcome,
    warn,
)
from copyhold.manager.cli.apply.roles import final_roles, narrow, needed_roles, wanted_roles
from copyhold.manager.cli.apply.rules.grants import Objects, gained_permissions, grants_of
from copyhold.manager.cli.apply.rules.progress import Outcome, State
from copyhold.manager.cli.apply.session import Forecast, Session
from copyhold.manager.cli.apply.wait import reconcile
from copyhold.manager.cli.shared.signals import aborting_on_signals, ask
from copyhold.manager.cli.shared.terminal import Progress, say
from copyhold.manager.client.planner import plan_report
from copyhold.manager.client.planner.cached_objects import objects_of
from copyhold.manager.dryrun.folder import Folder
from copyhold.manager.dryrun.manifests import Found
from copyhold.policy.permits.approval.template_edits import edit_warnings, template_digest
from copyhold.policy.rbac.needs import RoleScope

Review = Callable[[Forecast], Awaitable[Sequence[str]]]
"""Returns further warnings about a plan, or raises the Problem that refuses it."""


async def apply_files(paths: tuple[str, ...], options: Options) -> int:
    """Apply the objects of these files, and return the exit code."""
    found = read_files(paths, options)
    async with open_session(options) as session:
        found = await in_namespaces(session, found, options)
        if not options.skip_rbac:
            found, notes = await with_accounts(session, found)
            for note in notes:
                say(f"copyhold: note: {note}")
        return await apply_objects(session, found, options)


async def apply_objects(
    session: Session,
    found: Sequence[Found],
    options: Options,
    *,
    review: Review | None = None,
    accepted: ChangeSet | None = None,
    finish: Callable[[], Awaitable[None]] | None = None,
) -> int:
    """Apply these objects, and return the exit code. The warnings of `review` precede the question.

    `accepted` is the first plan of this run, if this is the second one. `finish` follows the writes, even if they fail.
    """
    # 1. Plan and check everything. Nothing is written.
    with Progress() as progress:
        progress("planning")
        scope = None if options.skip_rbac else RoleScope(options.scope)
        change = await plan_change(session, found, scope, _waived_checks(options))
        warnings = await _waiting_permit_warnings(session, change.parents)
        final = await _roles_after_prune(session, found, change, options)
        if review:
            warnings += await review(change.forecast)

    # 2. Show the plan, and ask.
    _show_change(change, final, verbose=options.verbose)
    warn(warnings)
    if accepted is None and change.roles.wanted:
        _note_unknown_tenants(change.forecast)
    if options.dry_run:
        return 0
    is_accepted = accepted is not None and only_widens(accepted, change)
    if not ask(f"Apply this to {session.server}?", yes=options.yes or is_accepted):
        return 1

    # 3. The cluster may have changed while the user was reading.
    await check_change(session, change, replans=not options.yes)

    # 4. Write, and wait for the controller.
    writing = _write_and_wait(session, found, options, change, review, is_second=accepted is not None)
    if finish is None:
        return await writing
    with aborting_on_signals():
        try:
            return await writing
        finally:
            await finish()


def _waived_checks(options: Options) -> Allowed:
    return Allowed(
        externally_managed=options.allow_externally_managed,
        exposed_account=options.allow_exposed_service_account,
        unlisted_account=options.allow_unlisted_service_account,
        key_removal=options.allow_key_removal or not options.yes,  # the plan names the keys before the question
    )


async def _roles_after_prune(session: Session, found: Sequence[Found], change: ChangeSet, options: Options) -> Objects:
    """The roles that the parents need in the end. The plan shows the difference from the live roles as revoked."""
    if not change.roles.live:
        return change.roles.wanted
    planner = session.planner_for(change.parents, Folder(found))
    return await final_roles(planner, change.parents, RoleScope(options.scope), change.forecast)


def _note_unknown_tenants(forecast: Forecast) -> None:
    """Announce the permissions that a second plan may grant without another question."""
    for report in forecast.unknown:
        parent = report.parent
        if parent.namespace:
            users = f"every user who can run Pods in namespace {parent.namespace} can use them"
            say(f"copyhold: note: {parent} also gets its permissions in the other namespaces of its Tenant, and {users}")


async def _write_and_wait(
    session: Session, found: Sequence[Found], options: Options, change: ChangeSet, review: Review | None, *, is_second: bool
) -> int:
    """Write an accepted change, wait for its parents, and narrow the roles of the Ready ones. Returns the exit code."""
    with repeat_advice():
        parents, warnings = await write_change(session, change)
        warn(warnings)
        outcomes = await reconcile(session, parents, options.timeout, show_outcome, _repaired_parents(change))

    lacking = []
    for parent, outcome in zip(parents, outcomes, strict=True):
        # A parent with an incomplete plan can be Ready through the other roles of its ServiceAccount.
        is_unplanned = not is_second and any(report.parent.ref.key == parent.ref.key for report in change.forecast.unknown)
        may_lack_roles = outcome.state is State.FAILED or (outcome.state is State.READY and is_unplanned)
        if may_lack_roles and await _lacks_roles(session, change, parent, options):
            lacking.append(parent)

    for parent in lacking:
        if not is_second and parent.kind is TENANT_RESOURCE:  # a tenant learns its other namespaces only from the status
            say(f"copyhold: {parent} needs further permissions, which its status has revealed: a second plan follows")
            return await apply_objects(session, found, options, review=review, accepted=change)

    code = exit_code(outcomes, State.READY)
    for parent, outcome in zip(parents, outcomes, strict=True):
        show_outcome(parent, outcome)
        if outcome.state is not State.READY:
            _advise(session, change, parent, outcome, lacks_roles=parent in lacking)
        elif not options.skip_rbac:
            try:
                await _narrow(session, change, parent, options)
            except Problem as problem:
                say(f"copyhold: {parent} may keep permissions that it no longer needs: {problem}")
                code = 1
    return code


async def _lacks_roles(session: Session, change: ChangeSet, parent: Parent, options: Options) -> bool:
    """Whether the parent, with its new status, needs permissions that this run has not granted."""
    if not change.roles.wanted:
        return False
    try:
        output = await needed_roles(session, parent, RoleScope(options.scope))
        wanted = await wanted_roles(session.planner.reader, output, change.roles.interim)
        return bool(gained_permissions(change.roles.interim, wanted.writable(wanted.objects)))
    except Problem as problem:
        say(f"copyhold: warning: cannot check the permissions of {parent}: {problem}")
        return False


def _repaired_parents(change: ChangeSet) -> set[Key]:
    """The parents that get other roles, or for which the plan predicts no failure."""
    failing = {report.parent.ref.key for report in change.forecast.reports if plan_report.exit_code([report]) == 1}
    return {parent.ref.key for parent in change.parents if change.roles.writes or parent.ref.key not in failing}


def _show_change(change: ChangeSet, final: Objects, *, verbose: bool) -> None:
    roles = change.roles
    show(forecast_lines(change.forecast, verbose=verbose))

    changed = (write for write in change.writes if write.changes and write.key not in roles.wanted)
    objects = [("apply" if write.live else "create", write.key) for write in changed]
    show(object_lines(objects, "apply", len(roles.writes), verbose=verbose))

    granted = gained_permissions(roles.live, roles.interim)
    existing = {holder for holder in granted if holder.namespace and ("create", holder) not in objects}
    own = grants_of(roles.live).keys() & final.keys()  # an earlier run has generated them for these parents
    show(grant_lines("grant", granted, existing - own, verbose=verbose))
    show(grant_lines("revoke", gained_permissions(final, roles.live), verbose=verbose))
    warn([*change.warnings, *roles.warnings])


def _advise(session: Session, change: ChangeSet, parent: Parent, outcome: Outcome, *, lacks_roles: bool) -> None:
    """Name the next step for a parent that is not Ready."""
    if outcome.needs_tenant:
        say(f"copyhold: ask an administrator to add namespace {parent.namespace} to a Tenant, and run this command again")
        return
    if lacks_roles:
        say(f"copyhold: {parent} needs further permissions, which its status has revealed: run this command again to grant them")
    else:
        say_next_step(parent, outcome, session.planner.accounts.manager_namespace)
    if change.roles.live:
        say(f"copyhold: note: {parent} keeps its earlier permissions until this command finds it Ready")


async def _narrow(session: Session, change: ChangeSet, parent: Parent, options: Options) -> None:
    """Revoke the permissions that a Ready parent no longer needs, and report those that it keeps."""
    revoked, warnings = await narrow(
        session, parent, RoleScope(options.scope), change.roles.interim, allow_external=options.allow_externally_managed
    )
    show(grant_lines("revoked", revoked, verbose=options.verbose))
    warn(warnings)

    current = await session.read(parent) or parent
    if any(condition["type"] in KEPT for condition in current.status.get("conditions") or ()):
        say(f"copyhold: note: {parent} keeps the permissions for its old targets: run this command again after their removal")


async def _waiting_permit_warnings(session: Session, parents: Sequence[Parent]) -> list[str]:
    """Warn of each request that the edit of a template ends, and of each booking that keeps its snapshot."""
    warnings: list[str] = []
    for template in permit_templates(parents):
        live = await session.read(template)
        if live is None or template_digest(live.object["spec"]) == template_digest(template.object["spec"]):
            continue
        try:
            permits = await objects_of(session.planner_for([template]).reader, PERMIT)
        except Problem as problem:
            warnings.append(f"{template}: cannot check which of its permits have not started: {problem}")
        else:
            warnings += edit_warnings(template, (Parent(PERMIT, manifest) for manifest in permits))
    return warnings
