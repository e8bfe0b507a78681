"""The command `copyhold plan`."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

import click

from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.plan.options import files_namespace_option, source_options, validate_option
from copyhold.manager.cli.plan.sources import PlanSources, open_planner
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.cli.shared.exit_codes import Strict, failing_plainly
from copyhold.manager.cli.shared.options import verbose_option
from copyhold.manager.cli.shared.terminal import Progress, put, say
from copyhold.policy.kube.deep_json import expanded

if TYPE_CHECKING:
    from copyhold.manager.client.planner.plan_report import Claims, Omission, PlanReport


class Planned(NamedTuple):
    """The plans of the parents, and the claims in the other namespaces that --delete names."""

    reports: Sequence[PlanReport]
    claims: Sequence[Claims] = ()


@click.command(cls=Strict)
@source_options
@files_namespace_option
@validate_option
@click.option(
    "--delete",
    "deleted",
    multiple=True,
    metavar="KIND/[NAMESPACE/]NAME",
    help="Plan as if this parent, Tenant, namespace, source or item were deleted. Can be repeated, and combined with -f.",
)
@click.option(
    "-o",
    "--output",
    type=click.Choice(["text", "json", "yaml", "markdown"]),
    default="text",
    show_default=True,
    help="The output format. Use markdown for a comment on a pull request.",
)
@verbose_option
@click.argument("names", nargs=-1, metavar="[KIND/NAME ...]")
@failing_plainly
def plan(output: str, verbose: bool, names: tuple[str, ...], **given: Any) -> int:
    """Show which objects Copyhold would create, change or delete.

    The command writes nothing. It plans all parents (the resources that manage other objects, such as a GlobalTenantResource),
    or only those named by KIND/NAME. Deletions of data and changes of access come first.

    With only -f, no cluster is needed: the files are treated as the content of the cluster. Without -f, or with --context or
    --kubeconfig, each change is sent to the cluster as a server-side dry run, with the parent's ServiceAccount. Use -f together
    with --context to see what a pull request would change: the pending work of other parents is then left out.

    \b
    Examples:
      copyhold plan -f demo
      copyhold plan -k overlays/staging --context staging
      copyhold plan GlobalTenantResource/baseline -o json

    \b
    Exit codes:
      0  there are no changes
      1  an error in the files, a parent or an object; a conflict; data at risk; an incomplete plan; wrong usage
      2  there are changes
    """
    omissions: list[Omission] = []
    view = PlanSources(**given)
    if view.offline and output == "text":
        from copyhold.manager.cli.plan.output.text import OFFLINE

        put([(OFFLINE, "yellow")])  # before the notes about the files
    try:
        planned = plan_with_progress(view, names, omissions.append)
    except Problem as problem:
        from copyhold.manager.cli.plan.output import markdown, structured

        for omission in omissions:  # they may be the cause
            say(f"copyhold: note: {omission.message}")
        if output == "markdown":
            click.echo(markdown.failure_comment(problem), nl=False)
        elif output != "text":
            _print(structured.failure(problem), output)
        raise
    return _report(planned, list(dict.fromkeys(omissions)), output, offline=view.offline, verbose=verbose)


def _report(planned: Planned, omissions: Sequence[Omission], output: str, *, offline: bool, verbose: bool) -> int:
    from copyhold.manager.cli.plan.output import markdown, structured, text
    from copyhold.manager.client.planner.plan_report import exit_code

    reports, claims = planned
    if output == "text":
        put((line.text, line.style) for line in text.lines(reports, omissions, claims, offline=offline, verbose=verbose))
    elif output == "markdown":
        click.echo(markdown.comment(reports, omissions, claims, offline=offline), nl=False)
    else:
        _print(structured.document(reports, omissions, claims, offline=offline), output)
    return exit_code(reports, omissions)


def _print(document: dict[str, Any], output: str) -> None:
    from copyhold.manager.common.yaml_writer import to_yaml

    if output == "json":
        click.echo(json.dumps(document, indent=2, ensure_ascii=False, default=expanded))
    else:
        click.echo(to_yaml(document), nl=False)


def plan_with_progress(view: PlanSources, names: Sequence[str], omit: Callable[[Omission], None] | None = None) -> Planned:
    """Run `run_plan` in a new event loop, and show the progress on a terminal."""
    if path := next((name for name in names if not view.paths and Path(name).exists()), None):
        raise Invalid(Reason.INVALID, f"{path} is a file or a folder: pass it with -f")

    async def work() -> Planned:
        with Progress() as progress:
            return await run_plan(view, names, progress, omit)

    return in_loop(work())


async def run_plan(
    view: PlanSources, names: Sequence[str], progress: Callable[[str], None], omit: Callable[[Omission], None] | None = None
) -> Planned:
    """The plan of each parent in the files, in the cluster, or in both. Raises problems."""
    async with open_planner(view, progress, needs_parent=True) as planner:
        from copyhold.manager.cli.plan.claims import claims_deleted_by_user, with_claims
        from copyhold.manager.cli.plan.effects import only_effects
        from copyhold.manager.cli.plan.order_risks import with_order_risks
        from copyhold.manager.cli.plan.restarts import with_restarts
        from copyhold.manager.client.planner.plan import plan as plan_all

        planner = replace(planner, omit=omit)
        reports = await with_order_risks(planner, await plan_all(planner, names))
        if planner.only_renders:
            return Planned(reports)

        # With files on a cluster, the pending work of other parents is left out.
        given = planner.given
        if given is not None and given.keys and not names:
            own = {*given.keys, *(key._replace(namespace="") for key in given.keys)}  # the server ignores a needless namespace
            reports = await only_effects(reports, own, replace(planner, reader=given.before))

        completed = await with_restarts(planner, await with_claims(planner, reports))
        return Planned(completed, await claims_deleted_by_user(planner, reports))
