"""`copyhold permit report`: list who had which access, and who approved it."""

from datetime import UTC, datetime

import click

from manager.cli.common import FILE, in_loop, say
from manager.cli.permit.options import (
    DONE,
    FAILED,
    Access,
    Named,
    everywhere_option,
    keys_namespace_option,
    permit_command,
    print_document,
)


@click.command(cls=Named)
@click.argument("files", type=FILE, nargs=-1, metavar="[FILE]...")
@everywhere_option
@click.option("--user", "holder", default="", metavar="USER", help="Only access that this user requested or received.")
@click.option("--approver", default="", metavar="USER", help="Only access that this user approved.")
@click.option("--template", default="", metavar="NAME", help="Only permits of this template.")
@click.option("--since", default="", metavar="TIME", help="The start of the period: a date, RFC 3339, or an age such as 30d.")
@click.option("--until", default="", metavar="TIME", help="The end of the period. A date includes its whole day, in UTC.")
@click.option("--keys", type=FILE, metavar="FILE", help="A file with the public keys. Default: the keys in the cluster.")
@click.option(
    "-o", "--output", type=click.Choice(["text", "csv", "json"]), default="text", show_default=True, help="The output format."
)
@keys_namespace_option
@permit_command
def report(
    access: Access,
    files: tuple[str, ...],
    *,
    everywhere: bool,
    holder: str,
    approver: str,
    template: str,
    since: str,
    until: str,
    keys: str | None,
    output: str,
    keys_namespace: str,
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
    from manager.cli.permit.report_sources import read_sources
    from manager.cli.permit.report_table import report_table
    from manager.permit_client.report import Checker, build_report
    from manager.permit_client.report_formats import as_csv, as_document
    from policy.permits.report import Filters, parse_period

    try:
        first, last = parse_period(since, until, datetime.now(UTC))
    except ValueError as error:
        raise click.UsageError(f"--{error}") from None
    sources = in_loop(read_sources(access, files, keys, keys_namespace, everywhere=everywhere))
    namespace = "" if everywhere else sources.namespace
    filters = Filters(namespace=namespace, user=holder, approver=approver, template=template, since=first, until=last)
    check = Checker(frozenset(sources.keys.items()))
    built = build_report(((each, check(each)) for each in sources.permits), filters, sources.gaps)
    if output == "json":
        print_document(as_document(built), output)
    elif output == "csv":
        click.echo(as_csv(built), nl=False)
    elif built.rows:
        click.echo("\n".join(report_table(built)))
    else:
        say(f"No matching permit has granted access in {f'namespace {namespace}' if namespace else 'any namespace'}.")
    for line in (*built.notes, *built.failures):
        say(line)
    return FAILED if built.failures else DONE
