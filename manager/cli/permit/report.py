"""`copyhold permit report`: list who had which access, and who approved it."""

from dataclasses import replace

import click

from copyhold.manager.cli.permit.filter_options import filter_options, filters_of
from copyhold.manager.cli.permit.options import (
    DONE,
    FAILED,
    Access,
    Named,
    everywhere_option,
    keys_namespace_option,
    permit_command,
    print_document,
)
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.cli.shared.options import FILE
from copyhold.manager.cli.shared.terminal import say


@click.command(cls=Named)
@click.argument("files", type=FILE, nargs=-1, metavar="[FILE]...")
@everywhere_option
@filter_options
@click.option(
    "--keys",
    type=FILE,
    multiple=True,
    metavar="FILE",
    help="A file with the public keys. Can be repeated. Default: the keys in the cluster.",
)
@click.option(
    "-o", "--output", type=click.Choice(["text", "csv", "json"]), default="text", show_default=True, help="The output format."
)
@keys_namespace_option
@permit_command
def report(
    access: Access,
    /,
    files: tuple[str, ...],
    *,
    everywhere: bool,
    keys: tuple[str, ...],
    output: str,
    keys_namespace: str,
    **flags: str,
) -> int:
    """List who had which access, why and when, and who approved it.

    The report for a namespace includes cluster-wide access, and access from the permits of other namespaces. The command verifies
    the audit trails, and fails if one is broken. Standard error says what the report lacks.

    FILE is the output of `export`, or - for standard input. With files, the default is all namespaces.

    \b
    Examples:
      copyhold permit report -n shop --since 2026-03-01 --until 2026-03-31
      copyhold permit report -A --user alice --since 90d -o csv
      copyhold permit report archive.jsonl --keys keys.yaml
    """
    from copyhold.manager.cli.permit.report_sources import read_sources
    from copyhold.manager.cli.permit.report_table import report_table, untraceable_notes
    from copyhold.manager.client.permits.report import Checker, build_report
    from copyhold.manager.client.permits.report_formats import as_csv, as_document

    filters = filters_of(flags)
    sources = in_loop(read_sources(access, files, keys, keys_namespace, everywhere=everywhere))
    namespace = sources.namespace
    filters = replace(filters, namespace=namespace)
    check = Checker(frozenset(sources.keys.items()))
    built = build_report(
        ((each, check(each)) for each in sources.permits), filters, sources.gaps, sources.unverified, sources.now
    )
    if output == "json":
        print_document(as_document(built), output)
    elif output == "csv":
        click.echo(as_csv(built), nl=False)
    elif built.rows:
        click.echo("\n".join(report_table(built)))
        for line in untraceable_notes(built):
            say(line)
    else:
        say(f"No matching permit has granted access in {f'namespace {namespace}' if namespace else 'any namespace'}.")
    for line in (*built.notes, *built.failures):
        say(line)
    return FAILED if built.failures else DONE
