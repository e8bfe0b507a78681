"""The command `copyhold render`."""

import json
from typing import Any

import click

from copyhold.manager.cli.plan.command import plan_with_progress
from copyhold.manager.cli.plan.options import files_namespace_option, source_options, validate_option
from copyhold.manager.cli.plan.sources import PlanSources
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.terminal import say
from copyhold.manager.common.frontends import plain


@click.command()
@source_options
@files_namespace_option
@validate_option
@click.option("--show-secrets", is_flag=True, help="Print the values of Secrets, and of objects that are rendered from Secrets.")
@click.option("-o", "--output", type=click.Choice(["yaml", "json"]), default="yaml", show_default=True, help="The output format.")
@click.argument("names", nargs=-1, metavar="[KIND/NAME ...]")
@failing_plainly
def render(output: str, show_secrets: bool, names: tuple[str, ...], **given: Any) -> int:
    """Print the manifests that the parents would apply.

    A parent is a resource that manages other objects, such as a GlobalTenantResource. With only -f, no cluster is needed, and
    the files must also contain the Tenants and Namespaces to render for. Add --context or --kubeconfig to use those of a cluster.
    The command renders the parents named by KIND/NAME, or else those in the files, or else all parents in the cluster.

    The manifests do not have Copyhold's labels and annotations. Values from Secrets are replaced by <hidden>. Notes and errors
    are printed to standard error. After an error, no manifest is printed.

    \b
    Examples:
      copyhold render -f demo
      copyhold render -f parent.yaml --context staging
      copyhold render -f demo --show-secrets | kubectl diff -f -

    \b
    Exit codes:
      0  success
      1  an error, or there is nothing to render for
      2  wrong usage
    """
    from copyhold.manager.cli.render import manifests
    from copyhold.manager.common.yaml_writer import to_yaml

    sources = PlanSources(render_only=True, **given)
    reports = plan_with_progress(sources, names).reports
    errors = list(manifests.errors(reports))
    if reports and not errors and not any(report.targets for report in reports):
        where = "add the Tenants and Namespaces to the files, or use --context" if sources.offline else "check the selectors"
        errors.append(f"nothing was rendered: {where}")
    for line in (*(f"note: {note}" for note in manifests.notes(reports)), *errors):
        say(f"copyhold: {line}")
    if errors:
        return 1
    found = list(manifests.manifests(reports, show_secrets=show_secrets))
    if output == "json":
        click.echo(json.dumps({"apiVersion": "v1", "kind": "List", "items": [each.manifest for each in found]}, indent=2))
    else:
        click.echo("".join(f"---\n# Source: {plain(each.source)}\n{to_yaml(each.manifest)}" for each in found), nl=False)
    if any(each.hidden for each in found):
        say(
            f"copyhold: note: values from Secrets are shown as {manifests.HIDDEN}: add --show-secrets before you apply the output"
        )
    return 0
