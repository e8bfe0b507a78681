"""Prints the manifests of `copy` and `permit offer` for Git."""

from collections.abc import Sequence
from contextlib import AbstractAsyncContextManager
from dataclasses import replace

import click

from copyhold.apis.kind import Parent
from copyhold.apis.problems import Invalid
from copyhold.manager.cli.apply.accounts import check_not_for_teams
from copyhold.manager.cli.apply.options import Options
from copyhold.manager.cli.apply.output import warn
from copyhold.manager.cli.apply.session import Session
from copyhold.manager.cli.plan.sources import PlanSources, open_planner
from copyhold.manager.cli.rbac.roles import rbac
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.common.yaml_writer import to_yaml
from copyhold.manager.dryrun.folder import Folder
from copyhold.manager.dryrun.manifests import Found
from copyhold.manager.kube.config import load_server
from copyhold.policy.rbac.needs import RoleScope


def as_files(parents: Sequence[Parent]) -> list[Found]:
    """The parents, as if a file had them."""
    return [Found(parent.object, str(parent)) for parent in parents]


async def export(session: Session, parents: Sequence[Parent], options: Options) -> None:
    """Print the parents after their ServiceAccounts and roles."""
    await _print(session.planner_for(parents, Folder(as_files(parents))), parents, options)


class _NoCluster(PlanSources):
    @property
    def offline(self) -> bool:
        return True


def without_cluster() -> AbstractAsyncContextManager[Planner]:
    """A planner with the default settings, which knows the built-in kinds and no objects."""
    return open_planner(_NoCluster(), lambda _text: None)


def has_kubeconfig() -> bool:
    """Whether a command without --kubeconfig and --context finds an API server to connect to."""
    try:
        load_server(None, None)
    except Invalid:  # the caller reports that it reads no cluster
        return False
    return True


async def export_from(planner: Planner, parents: Sequence[Parent], options: Options) -> None:
    """Like `export`, with the planner of `without_cluster`."""
    await _print(replace(planner, reader=Folder(as_files(parents))), parents, options)


async def _print(planner: Planner, parents: Sequence[Parent], options: Options) -> None:
    if not options.allow_exposed_service_account:
        check_not_for_teams(parents, planner.accounts)
    manifests = [parent.object for parent in parents]
    if not options.skip_rbac:
        output = await rbac(planner, [parent.ref for parent in parents], RoleScope(options.scope))
        warn(output.warnings + output.notes)
        manifests = [*output.objects.values(), *manifests]
    click.echo("".join(f"---\n{to_yaml(manifest)}" for manifest in manifests), nl=False)
