"""Prints the manifests of `copy` and `permit offer` for Git."""

from collections.abc import Sequence

import click

from apis.kind import Parent
from manager.cli.apply.options import Options
from manager.cli.apply.output import warn
from manager.client.apply.accounts import check_not_for_teams
from manager.client.apply.session import Session
from manager.client.inspect.rbac import rbac
from manager.common.yaml_writer import to_yaml
from manager.dryrun.folder import Folder
from manager.dryrun.manifests import Found
from policy.rbac.needs import RoleScope


def as_files(parents: Sequence[Parent]) -> list[Found]:
    """The parents, as if a file had them."""
    return [Found(parent.object, str(parent)) for parent in parents]


async def export(session: Session, parents: Sequence[Parent], options: Options) -> None:
    """Print the parents after their ServiceAccounts and roles."""
    if not options.force:
        check_not_for_teams(parents, session.planner.accounts)
    manifests = [parent.object for parent in parents]
    if not options.skip_rbac:
        planner = session.planner_for(parents, Folder(as_files(parents)))
        output = await rbac(planner, [parent.ref for parent in parents], RoleScope(options.scope))
        warn(output.warnings + output.notes)
        manifests = [*output.objects.values(), *manifests]
    click.echo("".join(f"---\n{to_yaml(manifest)}" for manifest in manifests), nl=False)
