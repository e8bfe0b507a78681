"""The command `copyhold crds`."""

import click

from copyhold.manager.cli.shared.exit_codes import failing_plainly


@click.command()
@click.argument("groups", nargs=-1, metavar="[GROUP ...]")
@failing_plainly
def crds(groups: tuple[str, ...]) -> int:
    """Print Copyhold's CustomResourceDefinitions as YAML.

    The default GROUP is copyhold.dev. The API groups of Stakater's Template Operator are templates.stakater.com,
    tenantoperator.stakater.com and templates.v2.stakater.com.

    \b
    Examples:
      copyhold crds | kubectl apply --server-side -f -
      copyhold crds templates.stakater.com
    """
    from copyhold.apis.crd import crd
    from copyhold.apis.kind import EVERY, kinds
    from copyhold.manager.common.yaml_writer import compact_yaml

    known = {kind.group for kind in kinds(EVERY)}
    unknown = sorted(set(groups) - known)
    if unknown:
        raise click.UsageError(f"Copyhold has no kinds in {', '.join(unknown)}: its API groups are {', '.join(sorted(known))}")
    wanted = set(groups) or {kind.group for kind in kinds()}
    for kind in kinds(EVERY):
        if kind.group in wanted:
            click.echo("---")
            click.echo(compact_yaml(crd(kind), width=120), nl=False)
    return 0
