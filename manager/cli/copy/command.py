"""The arguments and the help text of `copyhold copy`."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any

import click

from copyhold.manager.cli.apply.options import Options, account_options, copy_options, scope_option, split_commas
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.options import account

if TYPE_CHECKING:
    from copyhold.apis.intent import Identity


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
    help="Update these namespaces first, and the others a minute after their workloads are healthy. NAMESPACE- removes one.",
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
    from copyhold.manager.cli.apply.inputs import open_session
    from copyhold.manager.cli.copy.options import (
        NO_NAMESPACES,
        TAKEOVER_IN_GIT,
        check_canaries,
        metadata_of,
        namespace_selector,
        source_selector,
    )
    from copyhold.manager.cli.copy.rules.namespaces import NamespaceFlags
    from copyhold.manager.cli.copy.rules.parent import CopyRequest
    from copyhold.manager.cli.copy.steps import copy_object, source_ref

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
        async with open_session(options) as session:
            ref = await source_ref(session, source, options, is_kind=sources is not None)
            request = CopyRequest(
                ref, namespaces, copy_name, keys, name, service_account, sources, take_over, *metadata, restart, canaries
            )
            return await copy_object(session, request, options, replaces=replace, exports=export)

    return in_loop(work())
