"""The arguments and the help text of `copyhold cel`."""

import sys
from datetime import UTC, datetime

import click

from copyhold.manager.cli.shared.exit_codes import failing_plainly


@click.command()
@click.argument("expression")
@click.option(
    "--var",
    "assignments",
    multiple=True,
    metavar="NAME=VALUE",
    help="Set a variable to a YAML value. NAME=@FILE reads a file, and NAME=@- reads standard input. Can be repeated.",
)
@click.option(
    "--type",
    "declarations",
    multiple=True,
    metavar="NAME=TYPE",
    help="Declare the type of a variable, such as int, timestamp or list(string). Default: dyn. Can be repeated.",
)
@click.option("-o", "--output", type=click.Choice(["yaml", "json"]), default="yaml", show_default=True, help="The output format.")
@failing_plainly
def cel(expression: str, assignments: tuple[str, ...], declarations: tuple[str, ...], output: str) -> int:
    """Evaluate a CEL expression, and show its type, its value and its cost.

    Use it to try a policy.condition. The variable `now` is predefined, and you set `object` with --var. Write `--` before an
    expression that starts with a minus sign.

    \b
    Example:
      copyhold cel 'object.spec.replicas == 3' --var object=@deployment.yaml

    \b
    Exit codes:
      0  success
      1  the evaluation failed, or exceeded the cost limit
      2  the expression does not compile, or wrong usage
    """
    from copyhold.manager.cli.cel.evaluation import answer, complaint, failure, parse_variables, serialize, to_document
    from copyhold.policy import cel as language

    def failed(error: language.CelError, code: int) -> int:
        for line in complaint(error, expression):
            click.echo(line, err=True)
        if output == "json":
            click.echo(serialize(failure(error), output))
        return code

    variables = parse_variables(assignments, declarations, datetime.now(UTC), sys.stdin.buffer.read)
    try:
        program = language.compile(expression, variables.kinds)
    except language.CelError as error:
        return failed(error, 2)
    try:
        found = answer(program, variables.values)
    except language.CelError as error:
        return failed(error, 1)
    click.echo(serialize(to_document(found), output))
    return 0
