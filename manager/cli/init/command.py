"""The command `copyhold init`."""

from pathlib import Path

import click

from copyhold.manager.cli.init import catalog
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.common.frontends import plain


def _complete(_context: click.Context, _param: click.Parameter, start: str) -> list[str]:
    return [name for name in catalog.names() if name.startswith(start)]


@click.command()
@click.argument("folder", metavar="DIR", required=False, type=click.Path(path_type=Path))
@click.option(
    "--example",
    default=catalog.DEFAULT,
    show_default=True,
    metavar="NAME",
    shell_complete=_complete,
    help="The example to write.",
)
@click.option("--list", "listing", is_flag=True, help="List the examples, and write nothing.")
@failing_plainly
def init(folder: Path | None, example: str, listing: bool) -> int:
    """Write a working example into a folder.

    The example has manifests, a README, a kustomization.yaml and the steps for `copyhold test`. DIR is created if it does not
    exist. If one of the files exists already, nothing is written.

    \b
    Examples:
      copyhold init demo
      copyhold init --list
      copyhold init secrets --example pull-secret

    \b
    Exit codes:
      0  success
      1  a file exists already, or cannot be written
      2  wrong usage
    """
    names = catalog.names()
    if listing:
        for name in names:
            click.echo(f"{name:{max(map(len, names))}}  {catalog.title(name)}")
        return 0
    if example not in names:
        raise click.UsageError(f"there is no example {example!r}: choose one of {', '.join(names)}")
    if folder is None:
        raise click.UsageError("DIR is missing: name the folder to write, as in `copyhold init demo`")
    files = catalog.copy(example, folder)
    path = catalog.as_argument(folder)
    steps = {f"render -f {path}": "print the manifests", f"plan -f {path}": "show what would change"}
    steps = {} if example.startswith("permit-") else steps  # a permit is rendered when it is requested
    steps |= {f"test {path}": "run the steps in expect.yaml", f"up --load {path}": "start a local cluster for kubectl"}
    lines = [f"Wrote the example {example}: {catalog.title(example)}", *(f"  {file}" for file in files), "", "Next steps:"]
    lines += [f"  copyhold {command:{max(map(len, steps))}}  # {purpose}" for command, purpose in steps.items()]
    click.echo("\n".join(map(plain, lines)))
    return 0
