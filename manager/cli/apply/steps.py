"""The steps of `copyhold apply`: plan, ask, write, follow, and narrow the roles."""

from collections.abc import Awaitable, Callable, Sequence

from copyhold.apis.copyhold.tenantresource import KIND as TENANT_RESOURCE
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import KEPT
from copyhold.manager.cli.apply.change import Allowed, ChangeSet, check_change, only_widens, plan_change, write_change
from copyhold.manager.cli.apply.default_accounts import with_accounts
from copyhold.manager.cli.apply.inputs import in_namespaces, opened, read_files, repeatable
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
from copyhold.manager.cli.apply.rules.grants import Objects, gained, grants_of
from copyhold.manager.cli.apply.rules.progress import Outcome, State
from copyhold.manager.cli.apply.session import Forecast, Session
from copyhold.manager.cli.apply.wait import reconcile
from copyhold.manager.cli.apply.waiting_permits import waiting_permit_warnings
from copyhold.manager.cli.shared.signals import aborting_on_signals, ask
from copyhold.manager.cli.shared.terminal import Progress, say
from copyhold.manager.client.planner import plan_report
from copyhold.manager.dryrun.folder import Folder
from copyhold.manager.dryrun.manifests import Found
from copyhold.policy.rbac.needs import RoleScope

Review = Callable[[Forecast], Awaitable[Sequence[str]]]
"""Returns further warnings about a plan, or raises the Problem that refuses it."""


async def apply_files(paths: tuple[str, ...], options: Options) -> int:
    """Apply the objects of these files, and return the exit code."""
    found = read_files(paths, options)
    async with opened(options) as session:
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
    with Progress() as progress:
        progress("planning")
        scope = None if options.skip_rbac else RoleScope(options.scope)
        allowed = Allowed(
            externally_managed=options.allow_externally_managed,
            exposed_account=options.allow_exposed_service_account,
            unlisted_account=options.allow_unlisted_service_account,
            key_removal=options.allow_key_removal or not options.yes,  # the plan names the keys before the question
        )
        change = await plan_change(session, found, scope, allowed)
        waiting = await waiting_permit_warnings(session, change.parents)
        final = change.roles.wanted
        if change.roles.live:
            planner = session.planner_for(change.parents, Folder(found))
            final = await final_roles(planner, change.parents, RoleScope(options.scope), change.forecast)
        reviewed = await review(change.forecast) if review else ()
    _show_change(change, final, verbose=options.verbose)
    warn([*waiting, *reviewed])
    if accepted is None and change.roles.wanted:
        for parent in (report.parent for report in change.forecast.unknown if report.parent.namespace):
            users = f"every user who can run Pods in namespace {parent.namespace} can use them"
            say(f"copyhold: note: {parent} also gets its permissions in the other namespaces of its Tenant, and {users}")
    if options.dry_run:
        return 0
    is_covered = accepted is not None and only_widens(accepted, change)
    if not ask(f"Apply this to {session.server}?", yes=options.yes or is_covered):
        return 1

    await check_change(session, change, replans=not options.yes)
    writing = _write(session, found, options, change, review, is_second=accepted is not None)
    if finish is None:
        return await writing
    with aborting_on_signals():
        try:
            return await writing
        finally:
            await finish()


async def _write(
    session: Session, found: Sequence[Found], options: Options, change: ChangeSet, review: Review | None, *, is_second: bool
) -> int:
    with repeatable():
        unwritten: list[str] = []
        parents = await write_change(session, change, unwritten)
        warn(unwritten)
        outcomes = await reconcile(session, parents, options.timeout, show_outcome, _repaired(change))
    # A parent with an incomplete plan can be Ready through the other roles of its ServiceAccount.
    unplanned = {report.parent.ref.key for report in change.forecast.unknown if not is_second}
    states = zip(parents, (outcome.state for outcome in outcomes), strict=True)
    unsure = (each for each, state in states if state is State.FAILED or (state is State.READY and each.ref.key in unplanned))
    lacking = [parent for parent in unsure if await _lacks_roles(session, change, parent, options)]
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
    if not change.roles.wanted:
        return False
    try:
        output = await needed_roles(session, parent, RoleScope(options.scope))
        wanted = await wanted_roles(session.planner.reader, output, change.roles.interim)
        return bool(gained(change.roles.interim, wanted.writable(wanted.objects)))
    except Problem as problem:
        say(f"copyhold: warning: cannot check the permissions of {parent}: {problem}")
        return False


def _repaired(change: ChangeSet) -> set[Key]:
    """The parents that get other roles, or for which the plan predicts no failure."""
    failing = {report.parent.ref.key for report in change.forecast.reports if plan_report.exit_code([report]) == 1}
    return {parent.ref.key for parent in change.parents if change.roles.writes or parent.ref.key not in failing}


def _show_change(change: ChangeSet, final: Objects, *, verbose: bool) -> None:
    roles = change.roles
    show(forecast_lines(change.forecast, verbose=verbose))
    changed = (each for each in change.writes if each.changes and each.key not in roles.wanted)
    objects = [("apply" if each.live else "create", each.key) for each in changed]
    show(object_lines(objects, "apply", len(roles.writes), verbose=verbose))
    granted = gained(roles.live, roles.interim)
    existing = {holder for holder in granted if holder.namespace and ("create", holder) not in objects}
    own = grants_of(roles.live).keys() & final.keys()  # an earlier run has generated them for these parents
    show(grant_lines("grant", granted, existing - own, verbose=verbose))
    show(grant_lines("revoke", gained(final, roles.live), verbose=verbose))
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
    warnings: list[str] = []
    revoked = await narrow(
        session, parent, RoleScope(options.scope), change.roles.interim, warnings, allow_external=options.allow_externally_managed
    )
    show(grant_lines("revoked", revoked, verbose=options.verbose))
    warn(warnings)
    current = await session.read(parent) or parent
    if any(condition["type"] in KEPT for condition in current.status.get("conditions") or ()):
        say(f"copyhold: note: {parent} keeps the permissions for its old targets: run this command again after their removal")
