"""The steps of `copyhold copy`: check the source, build the parent, and apply or print it."""

from collections.abc import Iterator, Sequence
from functools import partial

import click

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.apply.export import as_files, export
from copyhold.manager.cli.apply.inputs import namespace_of
from copyhold.manager.cli.apply.options import Options
from copyhold.manager.cli.apply.output import warn
from copyhold.manager.cli.apply.rules.progress import argument
from copyhold.manager.cli.apply.session import Forecast, Session
from copyhold.manager.cli.apply.steps import apply_objects
from copyhold.manager.cli.apply.writes import retry_if_stale
from copyhold.manager.cli.copy.helm_releases import check_not_released
from copyhold.manager.cli.copy.options import NO_NAMESPACES, _check_patterns
from copyhold.manager.cli.copy.rules.canary import without_canaries
from copyhold.manager.cli.copy.rules.namespaces import namespace_warnings
from copyhold.manager.cli.copy.rules.other_copies import Copiers, check_not_copied, copiers, same_source_notes
from copyhold.manager.cli.copy.rules.parent import (
    CopyRequest,
    can_take_over,
    copy_parent,
    describe,
    source_of,
    stated_spec,
    without_takeover,
)
from copyhold.manager.cli.copy.source_watch import polling_note
from copyhold.manager.cli.shared.terminal import say
from copyhold.manager.client.planner.plan_report import PlannedTarget
from copyhold.manager.common.pacing import gathered
from copyhold.manager.dryrun.object_names import named_kinds, named_object
from copyhold.manager.dryrun.user_reads import Unreadable
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.policy.account import resolve_account
from copyhold.policy.copies import copy_of, with_keys
from copyhold.policy.deploying_tools import FIELD_MANAGER
from copyhold.policy.plan.decision import Owner, Verb
from copyhold.policy.wording.lists import some

_STILL_TAKES_OVER = "also overwrites each object that gets the name of a copy later"


async def source_ref(session: Session, text: str, options: Options, *, is_kind: bool) -> Ref:
    """The existing object that the argument names, or a kind in a namespace. Raises Invalid."""
    if is_kind:
        kind, *others = await named_kinds(session.planner.reader, text)
        if others:
            raise Invalid(Reason.INVALID, f"{text}: several API groups have this kind: write KIND.GROUP")
        if not kind.namespaced:
            raise Invalid(Reason.CLUSTER_SCOPED, f"{kind.kind} is cluster-scoped: name a namespaced kind, such as secret")
        return Ref(kind.group, kind.version, kind.kind, namespace_of(options), "")
    try:
        key, _ = await named_object(session.planner.reader, text, namespace_of(options))
    except Invalid as problem:
        other = ", or name its namespace with -n" if problem.reason == Reason.ABSENT else ""
        raise problem.reworded(f"{text}: {problem}{other}") from None
    if not key.namespace:
        raise Invalid(Reason.CLUSTER_SCOPED, f"{key} is cluster-scoped: name an object in a namespace, such as secret/registry")
    resource = await session.cluster.any_version(key.group, key.kind)
    return Ref(key.group, resource.version, key.kind, key.namespace, key.name)


async def copy_object(session: Session, request: CopyRequest, options: Options, *, replaces: bool, exports: bool) -> int:
    """Apply or print the parent of a copy, and return the exit code."""
    live, others = await _read_parents(session, request.parent_name)
    parent = Parent(KIND, copy_parent(request, live, replaces=replaces))
    source = source_of(parent)  # reports an invalid option
    assert source is not None  # noqa: S101 - the command has written it
    warnings = list(same_source_notes(source, others))
    if not request.namespaces.has_choice and (live is None or replaces):
        warn(warnings)
        raise click.UsageError(NO_NAMESPACES)
    _check_patterns(request.namespaces.patterns, request.namespaces.excluded)
    sources = await _read_sources(session, request)
    _check_keys(request, source.keys, sources)
    resolve_account(parent.intent().identity, "", session.planner.accounts, "--service-account")
    warnings += [*_changes(live, parent), *_source_warnings(request, [with_keys(each, source.keys) for each in sources])]

    if exports:
        warn(warnings)
        if live is not None and not replaces:
            say(f"copyhold: note: the output also has the namespaces and the other options of the existing {live}")
        await export(session, [parent], options)
        return 0

    async def review(planned: Forecast) -> list[str]:
        return [*warnings, *await _review(session, parent, others, planned, allow_external=options.allow_externally_managed)]

    ending = partial(_end_takeover, session, parent, None if replaces else live) if request.takes_over else None
    code = await apply_objects(session, as_files([parent]), options, review=review, finish=ending)
    if code == 0 and not options.dry_run:
        if request.source_selector is not None:
            say("copyhold: note: if a source is deleted or loses its label, its copies are deleted")
        polled = await polling_note(session, request.source, argument(parent), has_roles=not options.skip_rbac)
        when = f" only at the resync, by default every ten minutes, because {polled}" if polled else ""
        say(f"The copies follow {request.sources}{when}. To delete them, run `copyhold delete {argument(parent)}`")
    return code


async def _read_parents(session: Session, name: str) -> tuple[Parent | None, Copiers]:
    """The parent with this name, and the others that only copy a source."""
    try:
        listing = await session.planner.reader.list(await session.cluster.resource(KIND.api_version, KIND.kind))
    except Unreadable as problem:
        remedy = "ask an administrator to run it; to copy within your Tenant, write a TenantResource and run `copyhold apply`"
        raise problem.reworded(f"{problem.denied}, the kind that this command writes: {remedy}") from None
    parents = [Parent(KIND, each) for each in listing.items]
    return next((each for each in parents if each.name == name), None), copiers(parents, name)


def _changes(live: Parent | None, parent: Parent) -> Iterator[str]:
    """The warnings about a later run."""
    if live is None:
        return
    groups = (
        without_canaries(each) or (each[0], ()) for each in (stated_spec(live)["resources"], stated_spec(parent)["resources"])
    )
    yield from namespace_warnings(*(group for group, _ in groups))
    old, new = (each.intent().groups[0].copies[0] for each in (live, parent))
    if describe(old) != describe(new):
        yield f"{live} has copied {describe(old)} until now, and will copy {describe(new)} instead"


def _source_warnings(request: CopyRequest, sources: list[Manifest]) -> Iterator[str]:
    if not sources:
        yield f"{request.sources} gets copies, but there is none now: check the label and -n"
    for place, given in (("labels", request.labels), ("annotations", request.annotations)):
        inherited = {key for source in sources for key in copy_of(source)["metadata"].get(place) or ()}
        if kept := sorted(key for key, value in given.items() if value is None and key in inherited):
            yield f"the copies still inherit the {place} {', '.join(kept)}: remove them from the source"


async def _end_takeover(session: Session, taking: Parent, earlier: Parent | None) -> None:
    """Remove the policy again, also after a failure. It would otherwise overwrite later objects, which no plan has shown."""

    async def attempt() -> bool:
        live = await session.read(taking)
        if live is None or live.deleting:
            return False
        groups = without_takeover(live, earlier)
        if groups == live.object["spec"]["resources"]:
            return False  # the policy was not written, or a colleague has removed it
        patch = {"metadata": {"resourceVersion": live.resource_version}, "spec": {"resources": groups}}
        resource = await session.cluster.resource(KIND.api_version, KIND.kind)
        await session.cluster.merge_patch(resource, "", live.name, patch, manager=FIELD_MANAGER)
        return True

    try:
        if await retry_if_stale(attempt):
            say("The takeover has ended: an object that gets the name of a copy later is not overwritten")
    except Problem as problem:
        problem.add_note(f"{taking} {_STILL_TAKES_OVER}: run this command again")
        raise


async def _review(session: Session, parent: Parent, others: Copiers, planned: Forecast, *, allow_external: bool) -> list[str]:
    """The warnings about the existing objects that have the name of a copy. Raises Blocked for those that must stay."""
    report = next((report for report in planned.reports if report.parent.ref.key == parent.ref.key), None)
    if report is None or report.owner is None:
        return []
    targets = [each.outcome for each in report.targets]
    check_not_copied((each.decision.item for each in targets), report.owner.manager, others)
    taken = [each for each in targets if each.succeeds and each.decision.reason == Reason.TAKE_OVER]
    if not allow_external:
        reader, decisions = session.planner.reader, [each.decision for each in taken]
        found = await gathered(
            reader.get(resource_for(each), each.key.namespace, each.key.name, metadata=True) for each in decisions
        )
        await check_not_released(reader, ((each.key, live or {}) for each, live in zip(decisions, found, strict=True)))
    return list(_existing(targets, taken, report.owner))


def _existing(targets: Sequence[PlannedTarget], taken: Sequence[PlannedTarget], owner: Owner) -> Iterator[str]:
    refused = [each.decision for each in targets if each.reason == Reason.FOREIGN and each.verb == Verb.CONFLICT]
    if unmanaged := [str(decision.key) for decision in refused if can_take_over(decision.item, owner)]:
        remedy = "add --take-over to overwrite such objects, or leave their namespaces out with --except"
        yield f"no copy replaces the unmanaged {some(unmanaged)}: {remedy}"
    for target in taken:
        if paths := [change.path for change in target.preview.changes if not change.path.startswith(".metadata")]:
            yield f"{target.decision.key} differs from its source, and loses its own values of {some(paths)}"
    if taken:
        yield "stop the tool that has written these objects first: it could still try to overwrite or delete them"


async def _read_sources(session: Session, request: CopyRequest) -> list[Manifest]:
    ref, reader = request.source, session.planner.reader
    resource = await session.cluster.resource(ref.api_version, ref.kind)
    if request.source_selector is not None:
        return list((await reader.list(resource, ref.namespace, labels=str(request.source_selector))).items)
    return list(filter(None, [await session.cluster.get(resource, ref.namespace, ref.name)]))


def _check_keys(request: CopyRequest, keys: Sequence[str], sources: list[Manifest]) -> None:
    """Each key must be in one of the sources."""
    present = {key for source in sources for field in ("data", "binaryData") for key in source.get(field) or ()}
    if sources and (missing := sorted(set(keys) - present)):
        ref = request.source
        which = ref.name or f"-l '{request.source_selector}'"
        remedy = f"correct --keys; `kubectl describe {ref.kind.lower()} {which} -n {ref.namespace}` lists the keys"
        raise Blocked(Reason.SOURCE_MISSING, f"{request.sources} has no key {', '.join(missing)}: {remedy}")
