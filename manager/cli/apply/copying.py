"""The steps of `copyhold copy`: check the source, build the parent, and apply or print it."""

import click

from apis.copyhold.globaltenantresource import KIND
from apis.kind import Parent
from apis.meta import Ref
from apis.problems import Blocked, Invalid
from apis.reasons import Reason
from apis.selector import Selector
from manager.apply.session import Session
from manager.cli.apply.applying import apply_objects
from manager.cli.apply.exporting import as_files, export
from manager.cli.apply.inputs import namespace_of
from manager.cli.apply.options import Options
from manager.cli.common import say
from manager.dryrun.folder import selector_of
from manager.dryrun.object_names import named_object
from manager.dryrun.user_reads import Unreadable
from policy.account import resolve_account
from policy.apply.copy_parent import CopyRequest, copy_parent, repeated
from policy.apply.progress import argument


def namespace_selector(text: str, instead: str = "--to-all") -> Selector:
    """The value of --selector. An empty one, as from an unset shell variable, must not select all namespaces."""
    selector = selector_of(text)
    if not selector.requirements:
        raise click.UsageError(f"--selector is empty: write a label such as stage=prod, or use {instead}")
    return selector


async def source_ref(session: Session, text: str, options: Options) -> Ref:
    """The existing object that the argument names. Raises Invalid."""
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
    parent = Parent(KIND, copy_parent(request))
    parent.intent()  # reports an invalid option
    await _check_keys(session, request)
    try:
        live = await session.read(parent)
    except Unreadable as problem:
        remedy = "to copy within your Tenant, write a TenantResource and run `copyhold apply`"
        raise problem.reworded(f"{problem.denied}, the kind that this command writes: {remedy}") from None
    if live is not None:
        parent = Parent(KIND, copy_parent(repeated(request, live, replaces=replaces)))
    resolve_account(parent.intent().identity, "", session.planner.accounts, "--service-account")

    if exports:
        await export(session, [parent], options)
        return 0
    code = await apply_objects(session, as_files([parent]), options)
    if code == 0 and not options.dry_run:
        say(f"The copies follow {request.source}. To delete them, run `copyhold delete {argument(parent)}`")
    return code


async def _check_keys(session: Session, request: CopyRequest) -> None:
    if not request.keys:
        return
    ref = request.source
    source = await session.cluster.get(await session.cluster.resource(ref.api_version, ref.kind), ref.namespace, ref.name) or {}
    if missing := sorted(set(request.keys).difference(source.get("data") or (), source.get("binaryData") or ())):
        remedy = f"correct --keys; `kubectl describe {ref.kind.lower()} {ref.name} -n {ref.namespace}` lists the keys"
        raise Blocked(Reason.SOURCE_MISSING, f"{ref} has no key {', '.join(missing)}: {remedy}")
