"""The arguments and help texts of `copyhold apply`, `copy`, `delete` and `reconcile`."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any

import click

from copyhold.manager.cli.apply.options import (
    Options,
    account_options,
    copy_options,
    files_option,
    key_removal_option,
    scope_option,
    shared_options,
    split_commas,
)
from copyhold.manager.cli.common import account, cluster_options, failing_plainly, in_loop, timeout_option

if TYPE_CHECKING:
    from copyhold.apis.intent import Identity


@click.command()
@files_option
@scope_option
@account_options
@key_removal_option
@shared_options
@failing_plainly
def apply(paths: tuple[str, ...], **given: Any) -> int:
    """Apply parents with their ServiceAccounts and roles, and wait until they are Ready.

    A parent is a resource that manages other objects, such as a GlobalTenantResource. The files can also contain permit
    templates, Namespaces, Tenants and sources. The command shows its plan and the permissions that it grants, and asks. When a
    parent is Ready, it revokes the generated permissions that are no longer needed. You can repeat an interrupted run.

    \b
    Examples:
      copyhold apply -f parent.yaml
      copyhold apply -k overlays/staging --yes

    \b
    Exit codes:
      0  all parents are Ready, or the dry run has ended
      1  an error, a failed parent, a timeout, or no confirmation
      2  wrong usage
      3  a parent waits for a user, for example for a promotion
    """
    from copyhold.manager.cli.apply.applying import apply_files

    if not paths:
        raise click.UsageError("name a file, as in `copyhold apply -f parent.yaml`")
    return in_loop(apply_files(paths, Options(**given)))


@click.command()
@click.argument("names", nargs=-1, metavar="[KIND/NAME ...]")
@files_option
@click.option("--orphan", is_flag=True, help="Delete no target. The targets keep their content, and are unlocked.")
@click.option("--ignore-not-found", is_flag=True, help="Exit with 0 if there is nothing to delete.")
@shared_options
@failing_plainly
def delete(names: tuple[str, ...], paths: tuple[str, ...], orphan: bool, ignore_not_found: bool = False, **given: Any) -> int:
    """Delete parents or permit templates, and then their generated roles.

    A parent is a resource that manages other objects, such as a GlobalTenantResource. The command shows which objects and data
    are deleted with it, and asks. It keeps the ServiceAccount, and all other objects of the files. For the template of
    `permit offer`, it deletes all that this command has written. You can repeat an interrupted run.

    \b
    Examples:
      copyhold delete gtr/baseline
      copyhold delete tr/settings -n shop --orphan
      copyhold delete -f parent.yaml --dry-run

    \b
    Exit codes:
      0  the parents are deleted, or the dry run has ended
      1  an error, nothing to delete, a timeout, or no confirmation
      2  wrong usage
      3  the deletion of a target waits for its confirmation
    """
    from copyhold.manager.cli.apply.deleting import delete_parents

    if bool(names) == bool(paths):
        raise click.UsageError("name either a parent, as in `copyhold delete gtr/baseline`, or a file with -f")
    return in_loop(delete_parents(names, paths, Options(**given), keeps=orphan, ignores_missing=ignore_not_found))


@click.command()
@click.argument("name", metavar="KIND/NAME")
@click.option(
    "-n", "--namespace", default="", metavar="NAME", help="The namespace of a TenantResource. Default: that of the context."
)
@timeout_option(300, "How long to wait for the controller.")
@cluster_options
@failing_plainly
def reconcile(name: str, **given: Any) -> int:
    """Reconcile a TenantResource or GlobalTenantResource now, and wait for the result.

    The controller reads the current sources, namespaces and Tenants, and retries what has failed. It rewrites no unchanged
    object, and does not promote or resume a rollout. A cordoned resource only reports its drift.
    You need the permissions to get and to patch the resource.

    \b
    Examples:
      copyhold reconcile gtr/baseline
      copyhold reconcile tr/settings -n shop

    \b
    Exit codes:
      0  the resource is Ready, or its deletion is complete
      1  an error, a failed resource, or a timeout
      2  wrong usage
      3  the resource waits for a user, for example because it is cordoned
    """
    from copyhold.manager.cli.apply.reconciling import reconcile_parent

    return in_loop(reconcile_parent(name, Options(yes=True, dry_run=False, skip_rbac=True, **given)))


@click.command()
@click.argument("source", metavar="KIND[/NAME]")
@click.option(
    "--from-selector",
    metavar="SELECTOR",
    help="Copy all objects of KIND with these labels, such as share=all. The copies of one that loses its label are deleted.",
)
@click.option(
    "--to",
    "patterns",
    multiple=True,
    callback=split_commas,
    metavar="NAMESPACE,...",
    help="Copy to these namespaces. A * matches any text. A later run adds to the list, and NAMESPACE- removes an entry.",
)
@click.option("--to-all", is_flag=True, help="Copy to all namespaces, except kube-* and Copyhold's own. Exclusions stay.")
@click.option(
    "--except",
    "excluded",
    multiple=True,
    callback=split_commas,
    metavar="NAMESPACE,...",
    help="Exclude these namespaces, and delete their copies. A * matches any text. An exclusion lasts until you give NAMESPACE-.",
)
@click.option(
    "-l",
    "--selector",
    metavar="SELECTOR",
    help="Copy only to namespaces with these labels, such as stage=prod. With --to, a namespace must match both."
    " With --to-all, it replaces the list of an earlier --to.",
)
@click.option("--as", "copy_name", default="", metavar="NAME", help="The name of the copies. Default: the name of the source.")
@click.option(
    "--keys",
    multiple=True,
    callback=split_commas,
    metavar="KEY,...",
    help="Copy only these keys of a Secret or ConfigMap, and no annotation. '*' copies all keys again.",
)
@click.option(
    "--label", "labels", multiple=True, metavar="KEY=VALUE", help="Set a label on the copies. KEY- removes it. Can be repeated."
)
@click.option(
    "--annotation",
    "annotations",
    multiple=True,
    metavar="KEY=VALUE",
    help="Set an annotation on the copies. KEY- removes it. Can be repeated.",
)
@click.option(
    "--name",
    default="",
    metavar="NAME",
    help="The name of the GlobalTenantResource. Default: copy-NAME-DIGEST. With it, a copy can get a new source or name.",
)
@click.option(
    "--restart/--no-restart",
    default=None,
    help="When the data changes, restart the workloads that use a copy and have the label copyhold.dev/restart=true.",
)
@click.option(
    "--canary",
    "canaries",
    multiple=True,
    callback=split_commas,
    metavar="NAMESPACE,...",
    help="Update these namespaces first, and the others only when their workloads are healthy. NAMESPACE- removes one.",
)
@click.option(
    "--service-account",
    type=account,
    metavar="NAMESPACE/NAME",
    help="The ServiceAccount that writes the copies. Default: a new one in copyhold-accounts.",
)
@click.option(
    "--take-over",
    is_flag=True,
    help="Overwrite and manage the objects that now have the name of a copy, such as those of Reflector.",
)
@click.option(
    "--replace",
    is_flag=True,
    help="Discard all earlier options, including the exclusions and the fields that were added by hand.",
)
@click.option("--export", is_flag=True, help="Print the manifests for Git, and write nothing. They do not contain the source.")
@scope_option
@account_options
@copy_options
@failing_plainly
def copy(
    source: str,
    from_selector: str | None,
    patterns: tuple[str, ...],
    to_all: bool,
    excluded: tuple[str, ...],
    selector: str | None,
    copy_name: str,
    keys: tuple[str, ...],
    labels: tuple[str, ...],
    annotations: tuple[str, ...],
    name: str,
    restart: bool | None,
    canaries: tuple[str, ...],
    service_account: Identity | None,
    take_over: bool,
    replace: bool,
    export: bool,
    **given: Any,
) -> int:
    """Copy a Secret or another object to namespaces, and keep the copies in sync.

    The command writes a GlobalTenantResource, and applies it as `copyhold apply` does. Namespaces that are created later get a
    copy too. In a later run, each flag changes only its own field, and --to adds namespaces.

    \b
    Examples:
      copyhold copy secret/registry -n platform --to-all
      copyhold copy secret/registry -n platform --to 'team-*' --except team-x
      copyhold copy secret/tls -n platform --to-all --take-over
      copyhold copy secret -n platform --from-selector share=all --to-all
      copyhold copy secret/tls -n platform -l stage=prod --as ca --keys ca.crt
      copyhold copy secret/tls -n platform --label tier=edge --annotation owner-
      copyhold copy secret/db -n platform --to 'team-*' --restart --canary team-staging
      copyhold copy configmap/proxy -n platform --to-all --export > proxy.yaml

    \b
    Exit codes:
      0  success
      1  an error, a failed copy, a timeout, or no confirmation
      2  wrong usage
      3  the deletion of copies waits for its confirmation
    """
    from copyhold.manager.cli.apply.copying import (
        NO_NAMESPACES,
        TAKEOVER_IN_GIT,
        check_canaries,
        copy_object,
        metadata_of,
        namespace_selector,
        source_ref,
        source_selector,
    )
    from copyhold.manager.cli.apply.inputs import opened
    from copyhold.policy.apply.copy_namespaces import NamespaceFlags
    from copyhold.policy.apply.copy_parent import CopyRequest

    if to_all and patterns:
        raise click.UsageError(NO_NAMESPACES)
    if take_over and export:
        raise click.UsageError(TAKEOVER_IN_GIT)
    check_canaries(canaries)
    sources = source_selector(source, from_selector, copy_name)
    if name and (len(name) > 253 or not re.fullmatch(r"[a-z0-9]+((-+|\.)[a-z0-9]+)*", name)):
        raise click.UsageError("--name is no valid name: use up to 253 lowercase letters, digits, dashes and dots")
    options = Options(**given)
    namespaces = NamespaceFlags(patterns, excluded, None if selector is None else namespace_selector(selector), to_all)
    metadata = metadata_of("--label", labels), metadata_of("--annotation", annotations)

    async def work() -> int:
        async with opened(options) as session:
            ref = await source_ref(session, source, options, is_kind=sources is not None)
            request = CopyRequest(
                ref, namespaces, copy_name, keys, name, service_account, sources, take_over, *metadata, restart, canaries
            )
            return await copy_object(session, request, options, replaces=replace, exports=export)

    return in_loop(work())
