"""The arguments and the help text of `copyhold apply`."""

from typing import Any

import click

from copyhold.manager.cli.apply.options import (
    Options,
    account_options,
    files_option,
    key_removal_option,
    scope_option,
    shared_options,
)
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.cli.shared.exit_codes import failing_plainly


@click.command()
@files_option
@scope_option
@account_options
@key_removal_option
@shared_options
@failing_plainly
def apply(paths: tuple[str, ...], **given: Any) -> int:
    """Apply parents with their ServiceAccounts and roles, and wait until they are Ready.

    A parent is a resource that manages other objects, such as a GlobalTenantResource. The files can also contain permit
    templates, Namespaces, Tenants and sources. The command shows its plan and the permissions that it grants, and asks. When a
    parent is Ready, it revokes the generated permissions that are no longer needed. You can repeat an interrupted run.

    \b
    Examples:
      copyhold apply -f parent.yaml
      copyhold apply -k overlays/staging --yes

    \b
    Exit codes:
      0  all parents are Ready, or the dry run has ended
      1  an error, a failed parent, a timeout, or no confirmation
      2  wrong usage
      3  a parent waits for a user, for example for a promotion
    """
    from copyhold.manager.cli.apply.steps import apply_files

    if not paths:
        raise click.UsageError("name a file, as in `copyhold apply -f parent.yaml`")
    return in_loop(apply_files(paths, Options(**given)))
