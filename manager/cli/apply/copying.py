"""The steps of `copyhold copy`: check the source, build the parent, and apply or print it."""

from collections.abc import Iterator
from functools import partial

import click

from apis.copyhold.globaltenantresource import KIND
from apis.kind import Parent
from apis.meta import Manifest, Ref
from apis.problems import Blocked, Invalid, Problem
from apis.reasons import Reason
from apis.selector import Selector
from manager.cli.apply.applying import apply_objects
from manager.cli.apply.exporting import as_files, export
from manager.cli.apply.inputs import namespace_of
from manager.cli.apply.options import Options
from manager.cli.apply.output import warn
from manager.cli.common import say
from manager.client.apply.session import Forecast, Session
from manager.client.apply.writes import retried
from manager.dryrun.folder import selector_of
from manager.dryrun.object_names import named_kinds, named_object
from manager.dryrun.user_reads import Unreadable
from policy.account import resolve_account
from policy.apply.copy_parent import CopyRequest, can_take_over, copy_parent, is_pattern, ordered, repeated, without_takeover
from policy.apply.field_managers import FIELD_MANAGER
from policy.apply.progress import argument
from policy.plan.decide import Verb
from policy.plan.messages.failures import some

NO_NAMESPACES = "choose the namespaces either with --to-all, or with --to and --selector"

TAKEOVER_IN_GIT = (
    "--take-over cannot be exported, because the manifest would also overwrite later objects:"
    " run the command once with --take-over, and then with --export in its place"
)

_STILL_TAKES_OVER = "also overwrites each object that gets the name of a copy later"


def _check_patterns(patterns: tuple[str, ...], excluded: tuple[str, ...]) -> None:
    """Refuse the values of --to and --except that can match no namespace."""
    for flag, values in (("--to", patterns), ("--except", excluded)):
        if wrong := [value for value in values if not is_pattern(value)]:
            remedy = "write names or wildcards; to leave namespaces out, use --except, as in --to 'team-*' --except team-x"
            raise click.UsageError(f"{flag}: {wrong[0]!r} is no namespace or pattern: {remedy}")


def source_selector(source: str, text: str | None, copy_name: str) -> Selector | None:
    """The value of --from-selector. An empty one must not select all objects of the kind."""
    if text is None:
        return None
    selector = selector_of(text)
    if not selector.requirements:
        raise click.UsageError("--from-selector is empty: write a label such as share=all")
    if "/" in source or copy_name:
        raise click.UsageError("--from-selector chooses several sources: write only their kind, such as secret, and omit --as")
    return ordered(selector)


def namespace_selector(text: str, instead: str = "--to-all") -> Selector:
    """The value of --selector. An empty one, as from an unset shell variable, must not select all namespaces."""
    selector = selector_of(text)
    if not selector.requirements:
        raise click.UsageError(f"--selector is empty: write a label such as stage=prod, or use {instead}")
    return selector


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


async def copy_object(
    session: Session, request: CopyRequest, options: Options, *, replaces: bool, only_excludes: bool, exports: bool
) -> int:
    """Apply or print the parent of a copy, and return the exit code."""
    parent = Parent(KIND, copy_parent(request))
    parent.intent()  # reports an invalid option
    _check_patterns(request.patterns, request.excluded)
    sources = await _read_sources(session, request)
    _check_keys(request, sources)
    try:
        live = await session.read(parent)
    except Unreadable as problem:
        remedy = "ask an administrator to run it; to copy within your Tenant, write a TenantResource and run `copyhold apply`"
        raise problem.reworded(f"{problem.denied}, the kind that this command writes: {remedy}") from None
    if live is not None:
        request = repeated(request, live, replaces=replaces, only_excludes=only_excludes)
        parent = Parent(KIND, copy_parent(request))
    elif only_excludes:
        raise click.UsageError(NO_NAMESPACES)
    resolve_account(parent.intent().identity, "", session.planner.accounts, "--service-account")

    if not sources:
        warn([f"{request.sources} gets copies, but there is none now: check the label and -n"])
    if exports:
        await export(session, [parent], options)
        return 0
    ending = partial(_end_takeover, session, request) if request.takes_over else None
    code = await apply_objects(session, as_files([parent]), options, review=partial(_review, parent), finish=ending)
    if code == 0 and not options.dry_run:
        if request.source_selector is not None:
            say("copyhold: note: if a source is deleted or loses its label, its copies are deleted")
        say(f"The copies follow {request.sources}. To delete them, run `copyhold delete {argument(parent)}`")
    return code


async def _end_takeover(session: Session, request: CopyRequest) -> None:
    """Remove the policy again, also after a failure. It would otherwise overwrite later objects, which no plan has shown."""
    taking = Parent(KIND, copy_parent(request))

    async def attempt() -> bool:
        live = await session.read(taking)
        if live is None or live.deleting:
            return False
        groups = without_takeover(live)
        if groups == live.object["spec"]["resources"]:
            return False  # the policy was not written, or a colleague has removed it
        patch = {"metadata": {"resourceVersion": live.resource_version}, "spec": {"resources": groups}}
        resource = await session.cluster.resource(KIND.api_version, KIND.kind)
        await session.cluster.merge_patch(resource, "", live.name, patch, manager=FIELD_MANAGER)
        return True

    try:
        if await retried(attempt):
            say("The takeover has ended: an object that gets the name of a copy later is not overwritten")
    except Problem as problem:
        problem.add_note(f"{taking} {_STILL_TAKES_OVER}: run this command again")
        raise


async def _review(parent: Parent, planned: Forecast) -> list[str]:
    return list(_existing(parent, planned))


def _existing(parent: Parent, planned: Forecast) -> Iterator[str]:
    """The warnings about the existing objects that have the name of a copy."""
    reports = [report for report in planned.reports if report.parent.ref.key == parent.ref.key]
    targets = [each.outcome for report in reports for each in report.targets]
    owner = next((report.owner for report in reports), None)
    refused = [each.decision for each in targets if each.reason == Reason.FOREIGN and each.verb == Verb.CONFLICT]
    if unmanaged := [str(decision.key) for decision in refused if owner and can_take_over(decision.item, owner)]:
        remedy = "add --take-over to overwrite such objects, or leave their namespaces out with --except"
        yield f"no copy replaces the unmanaged {some(unmanaged)}: {remedy}"
    taken = [each for each in targets if each.succeeds and each.reason == Reason.TAKE_OVER]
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
    return [await session.cluster.get(resource, ref.namespace, ref.name) or {}]


def _check_keys(request: CopyRequest, sources: list[Manifest]) -> None:
    """Each key must be in one of the sources."""
    present = {key for source in sources for field in ("data", "binaryData") for key in source.get(field) or ()}
    if sources and (missing := sorted(set(request.keys) - present)):
        ref = request.source
        which = ref.name or f"-l '{request.source_selector}'"
        remedy = f"correct --keys; `kubectl describe {ref.kind.lower()} {which} -n {ref.namespace}` lists the keys"
        raise Blocked(Reason.SOURCE_MISSING, f"{request.sources} has no key {', '.join(missing)}: {remedy}")
