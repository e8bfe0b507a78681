"""The arguments and the help text of `copyhold delete`."""

from typing import Any

import click

from copyhold.manager.cli.apply.options import Options, files_option, shared_options
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.cli.shared.exit_codes import failing_plainly


@click.command()
@click.argument("names", nargs=-1, metavar="[KIND/NAME ...]")
@files_option
@click.option("--orphan", is_flag=True, help="Delete no target. The targets keep their content, and are unlocked.")
@click.option("--ignore-not-found", is_flag=True, help="Exit with 0 if there is nothing to delete.")
@shared_options
@failing_plainly
def delete(names: tuple[str, ...], paths: tuple[str, ...], orphan: bool, ignore_not_found: bool = False, **given: Any) -> int:
    """Delete parents or permit templates, and then their generated roles.

    A parent is a resource that manages other objects, such as a GlobalTenantResource. The command shows which objects and data
    are deleted with it, and asks. It keeps the ServiceAccount, and all other objects of the files. For the template of
    `permit offer`, it deletes all that this command has written. You can repeat an interrupted run.

    \b
    Examples:
      copyhold delete gtr/baseline
      copyhold delete tr/settings -n shop --orphan
      copyhold delete -f parent.yaml --dry-run

    \b
    Exit codes:
      0  the parents are deleted, or the dry run has ended
      1  an error, nothing to delete, a timeout, or no confirmation
      2  wrong usage
      3  the deletion of a target waits for its confirmation
    """
    from copyhold.manager.cli.delete.steps import delete_parents

    if bool(names) == bool(paths):
        raise click.UsageError("name either a parent, as in `copyhold delete gtr/baseline`, or a file with -f")
    return in_loop(delete_parents(names, paths, Options(**given), keeps=orphan, ignores_missing=ignore_not_found))
