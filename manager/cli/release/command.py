"""The command `copyhold release`."""

from __future__ import annotations

from contextlib import contextmanager
from typing import TYPE_CHECKING
from uuid import UUID

import click

from copyhold.manager.cli.shared.connection import cluster_options, connect, in_loop
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.options import yes_option
from copyhold.manager.cli.shared.terminal import confirm, say
from copyhold.manager.common.frontends import plain

if TYPE_CHECKING:
    from collections.abc import Iterator

    from copyhold.manager.kube.client import ApiCluster


@click.command()
@click.argument("kind", default="")
@click.argument("name", default="")
@click.option(
    "-n", "--namespace", default="", metavar="NAMESPACE", help="The namespace of the object. It also limits --all and --parent."
)
@click.option("--all", "everything", is_flag=True, help="Unlock the targets of all deleted parents.")
@click.option("--parent", type=click.UUID, metavar="UID", help="Unlock all targets of the deleted parent with this UID.")
@click.option(
    "--delete",
    is_flag=True,
    help="With --parent: delete the objects that it created and no other parent manages. It keeps those that were applied"
    " with deletion: Orphan or confirmDeletion, and all that may contain data: volumes, StatefulSets, Namespaces, CRDs, custom"
    " resources, and Secrets and ConfigMaps with values of another client.",
)
@click.option(
    "--force", is_flag=True, help="Also remove the labels and annotations of existing parents. They may apply them again."
)
@cluster_options
@yes_option
@failing_plainly
def release(
    kind: str,
    name: str,
    namespace: str,
    force: bool,
    kubeconfig: str | None,
    context: str | None,
    yes: bool,
    everything: bool = False,
    parent: UUID | None = None,
    delete: bool = False,
) -> int:
    """Unlock an object whose parent no longer exists.

    The command removes that parent's labels and annotations, and keeps the content of the object. Only what a permit has changed
    in an existing object is undone. KIND is a kind, a plural or a short name, as in kubectl. Add .GROUP if it is ambiguous. The
    request uses your credentials, so the audit log shows your name.

    An administrator can unlock any object. A namespace admin can unlock a target of a TenantResource, with KIND NAME.

    \b
    Examples:
      copyhold release configmap settings -n solar-dev
      copyhold release configmap/settings -n solar-dev
      copyhold release --all

    \b
    Exit codes:
      0  success, or there is nothing to do
      1  an error
      2  wrong usage, or not confirmed
    """
    if sum(map(bool, (kind, everything, parent))) != 1:
        raise click.UsageError("choose the objects with exactly one of KIND NAME, --all and --parent")
    if delete and not parent:
        raise click.UsageError("--delete works only with --parent: `copyhold release --all` lists the UIDs before it asks")
    if force and not kind:
        raise click.UsageError("--force works only with KIND NAME: leave it out")
    if kind and not name:
        kind, _, name = kind.partition("/")
    if not (everything or parent or name):
        raise click.UsageError("Missing argument 'NAME': write KIND NAME or KIND/NAME")

    async def work() -> int:
        async with connect(kubeconfig, context) as cluster:
            if everything or parent:
                return await _release_many(cluster, namespace, str(parent or ""), delete=delete, yes=yes)
            return await _release_one(cluster, kind, namespace, name, force=force, yes=yes)

    return in_loop(work())


@contextmanager
def _needing_administrator() -> Iterator[None]:
    from copyhold.apis.problems import Forbidden

    try:
        yield
    except Forbidden as problem:
        if problem.unauthenticated:
            raise
        remedy = "ask an administrator, or run `copyhold status -n NAMESPACE` for the commands that you may run"
        raise problem.reworded(f"{problem}: {remedy}") from None


async def _release_one(cluster: ApiCluster, kind: str, namespace: str, name: str, *, force: bool, yes: bool) -> int:
    from copyhold.apis.meta import Ref
    from copyhold.apis.reasons import Reason
    from copyhold.manager.cli.uninstall.permits import end_exceptions
    from copyhold.manager.client.leftovers.unlock import (
        check_parents,
        free,
        is_endangered,
        library_owners,
        living_for,
        releasing_user,
    )
    from copyhold.manager.kube.restmapper import resolve_kind
    from copyhold.policy.ssa.origin import display_title
    from copyhold.policy.ssa.permit_marks import permit_marks

    resource = await resolve_kind(cluster, kind)
    if resource.namespaced and not namespace:
        raise click.UsageError(f"{resource.kind} is namespaced: add -n NAMESPACE")
    place = namespace if resource.namespaced else ""
    found = await cluster.get(resource, place, name, metadata=True)
    title = f"{resource.kind} {place}/{name}" if place else f"{resource.kind} {name}"
    if found is None:
        say(f"copyhold: {title} does not exist: correct the name or the namespace")
        return 1
    owners, unsure = await library_owners(cluster, found)
    with _needing_administrator():
        held = check_parents(found, await living_for(cluster, found) | owners)
    for uid in held.dead:
        click.echo(f"{title}: removing the labels and annotations of the deleted parent {plain(uid)}")
    for uid, parent in held.living.items():
        what, hint = ("removing", "") if force else ("keeping", " (--force removes them too)")
        state = "may exist: its kind cannot be listed" if uid in unsure else "exists"
        click.echo(plain(f"{title}: {what} the labels and annotations of {parent} ({uid}), which {state}{hint}"))
    uids = (*held.dead, *(held.living if force else ()))
    if not uids:
        click.echo(f"{title}: nothing to remove")
        return 0
    key = Ref.of(found).key
    for permit in (each for each in permit_marks(key, found["metadata"]) if each.uid in uids and each.has_record):
        click.echo(plain(f"{title}: removing the fields of {display_title(permit.title)}, and putting back the earlier values"))
    if not confirm("Remove them?", yes=yes):
        return 2
    for failure in await end_exceptions(cluster, resource, found, uids):
        if failure.problem.reason != Reason.UNRESOLVED:  # a second run needs the record
            raise failure.problem
        say(f"copyhold: warning: {title} keeps the permit's values, which cannot be undone: edit or recreate the object")
    endangered = await is_endangered(cluster, resource, key, held.dead)
    user = await releasing_user(cluster, found)
    await free(cluster, user, resource, place, name, uids, lambda uid: uid not in uids, labels_orphan=endangered)
    click.echo(f"{title}: released")
    return 0


async def _release_many(cluster: ApiCluster, namespace: str, parent: str, *, delete: bool, yes: bool) -> int:
    from copyhold.apis.meta import MANAGED, PARENT_PREFIX
    from copyhold.manager.cli.release.deleted_parents import clean_up, remedies, select
    from copyhold.manager.client.leftovers.search import search
    from copyhold.policy.prune.cleanup import Cleanup
    from copyhold.policy.wording.lists import counted

    found = await search(cluster, f"{PARENT_PREFIX}{parent}" if parent else MANAGED, namespace)
    with _needing_administrator():
        left = await select(cluster, found, parent, delete=delete)
    if parent and found.objects and not left:
        remedy = "delete the parent first" + ("" if delete else ", with --cascade=orphan to keep its targets")
        say(f"copyhold: the parent with UID {parent} still exists, or its kind cannot be listed: {remedy}")
        return 1
    advice = await remedies(cluster, left)
    for target in left:
        click.echo(plain(f"{target.ref.key} of the deleted parent {', '.join(target.owned.dead)}: {target.cleanup}"))
        if remedy := advice.get(target.ref.key, ""):
            click.echo(plain(f"  {remedy}"))
    unlocked = [target for target in left if target.cleanup.unlocks]
    deleted = [target for target in left if target.cleanup is Cleanup.DELETE]
    chosen = unlocked + deleted
    if deleted:
        say("copyhold: warning: the objects show only their last applied policy: omit --delete if you set Orphan after that")
    if chosen and not confirm(f"Unlock {counted(len(unlocked), 'object')}, and delete {len(deleted)}?", yes=yes):
        return 2
    failures = found.failures + await clean_up(cluster, chosen)
    for what, problem in failures:
        say(f"copyhold: {what}: {problem}")
    if failures:
        say("copyhold: some objects may be left: fix the cause, and run this command again")
        return 1
    click.echo(f"unlocked: {len(unlocked)}, deleted: {len(deleted)}, skipped: {len(left) - len(chosen)}")
    return 0
