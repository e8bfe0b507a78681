"""The steps of `copyhold delete`: plan, ask, delete the parents, follow, and delete the roles."""

from copyhold.apis.kind import Parent
from copyhold.apis.problems import Gone
from copyhold.manager.cli.apply.change import parents_in
from copyhold.manager.cli.apply.inputs import named_parent, open_session, read_files, repeat_advice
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
from copyhold.manager.cli.apply.roles import delete_roles
from copyhold.manager.cli.apply.rules.grants import Objects, belongs_to, grants_of
from copyhold.manager.cli.apply.rules.progress import State
from copyhold.manager.cli.apply.session import Session
from copyhold.manager.cli.apply.wait import follow
from copyhold.manager.cli.delete.offer_parts import with_binders
from copyhold.manager.cli.delete.removal import (
    Removal,
    check_removal,
    delete_accounts,
    delete_parent,
    end_with_parent,
    orphan_parent,
    plan_removal,
)
from copyhold.manager.cli.shared.signals import ask
from copyhold.manager.cli.shared.terminal import Progress, say
from copyhold.manager.kube.resources import SERVICE_ACCOUNTS
from copyhold.policy.rbac.generated import is_generated
from copyhold.policy.rbac.permissions import BINDINGS
from copyhold.policy.wording.lists import counted, some


async def delete_parents(
    names: tuple[str, ...], paths: tuple[str, ...], options: Options, *, keeps: bool, ignores_missing: bool = False
) -> int:
    """Delete the named parents or those of the files, and return the exit code. With `keeps`, their targets stay."""
    in_files = parents_in(read_files(paths, options)) if paths else []
    async with open_session(options) as session:
        named = in_files or [await named_parent(session, name, options) for name in dict.fromkeys(names)]
        named = await with_binders(session, named)
        with Progress() as progress:
            progress("planning")
            removal = await plan_removal(
                session, named, skip_rbac=options.skip_rbac, allow_external=options.allow_externally_managed, keeps=keeps
            )
        if not ignores_missing:
            _report_missing(named, removal)
        elif not removal.parents and not removal.roles.own:
            return 0
        show(forecast_lines(removal.forecast, verbose=options.verbose))
        deleted = [*(parent.ref.key for parent in removal.parents), *removal.accounts]
        show(object_lines([("delete", key) for key in deleted], "delete", len(removal.roles.own)))
        show(grant_lines("revoke", grants_of(removal.roles.own), verbose=options.verbose))
        warn(removal.roles.warnings)
        if keeps:
            _show_kept(removal)
        if options.dry_run:
            return 0
        if not ask(f"Delete this from {session.server}?", yes=options.yes):
            return 1
        await check_removal(session, named, removal, replans=not options.yes)
        with repeat_advice():
            return await _delete(session, named, removal, options, keeps=keeps)


def _show_kept(removal: Removal) -> None:
    say("copyhold: note: no target is deleted: each keeps its content, is unlocked, and is no longer updated")
    keys = (target.decision.key for report in removal.forecast.reports if report.parent.deleting for target in report.targets)
    if bindings := sorted(str(key) for key in keys if key[:2] in BINDINGS):
        warn([f"the access that {some(bindings)} grants stays, until a user deletes the binding"])


def _report_missing(named: list[Parent], removal: Removal) -> None:
    existing = {parent.ref.key for parent in removal.parents}
    for parent in named:
        if parent.ref.key not in existing and not any(belongs_to(key, parent) for key in removal.roles.own):
            if not existing and not removal.roles.own:
                raise Gone(f"{parent} does not exist: check the name with `kubectl get {parent.kind.crd_name} -A`")
            say(f"copyhold: note: {parent} does not exist")


async def _delete(session: Session, named: list[Parent], removal: Removal, options: Options, *, keeps: bool) -> int:
    is_left_to_controller = await end_with_parent(session, removal.roles.own)
    for parent in removal.parents:
        await (orphan_parent if keeps else delete_parent)(session, parent)
    outcomes = await follow(session, removal.parents, options.timeout, show_outcome)
    for parent, outcome in zip(removal.parents, outcomes, strict=True):
        show_outcome(parent, outcome)
        if outcome.state is not State.DELETED:
            say_next_step(parent, outcome, session.planner.accounts.manager_namespace, must_repeat=not is_left_to_controller)

    code = exit_code(outcomes, State.DELETED)
    for parent in named:
        own = {key: manifest for key, manifest in removal.roles.own.items() if belongs_to(key, parent)}
        if not own:
            continue
        if await session.read(parent) is None:
            code = await _delete_roles(session, parent, own, removal) or code
        elif is_left_to_controller:
            say(f"copyhold: note: the controller deletes the generated roles of {parent} later; a second run verifies that")
        else:
            say(f"copyhold: note: {parent} keeps its generated roles until this command finds it deleted")
    if code == 0:
        for key in await delete_accounts(session, removal):
            say(f"{key} is deleted")
    return code


async def _delete_roles(session: Session, parent: Parent, own: Objects, removal: Removal) -> int:
    """Delete the roles of a deleted parent, and return the exit code."""
    left, warnings = await delete_roles(session, own)
    warn(warnings)
    if left:
        say(f"copyhold: {some([str(key) for key in left])} may still grant permissions of {parent}: run this command again")
    elif any(belongs_to(key, parent) for key in removal.roles.similar):
        say(f"{counted(len(own), 'generated RBAC object')} of {parent} deleted; those in the warnings above stay")
    elif searched := removal.roles.searched:
        say(f"The generated roles of {parent} in namespace {some(searched, 10)} are deleted; you may not list all namespaces")
    else:
        say(f"The generated roles of {parent} are deleted")
    await _name_accounts(session, own, removal)
    return int(bool(left))


async def _name_accounts(session: Session, deleted: Objects, removal: Removal) -> None:
    """A ServiceAccount stays, because Pods and other parents may use it."""
    for key in (holder for holder in grants_of(deleted).keys() - removal.accounts.keys() if holder.kind == SERVICE_ACCOUNTS.kind):
        live = await session.cluster.get(SERVICE_ACCOUNTS, key.namespace, key.name)
        if live is not None and is_generated(live):
            say(f"{key} stays: if nothing else uses it, run `kubectl delete serviceaccount {key.name} -n {key.namespace}`")
