"""The flag `--may-impersonate`, which describes the ServiceAccounts that the controller may impersonate."""

import re

import click

from copyhold.policy.defaults import IMPERSONATION

EVERY = "*/*"


def _entries(_context: click.Context, _param: click.Parameter, entries: tuple[str, ...]) -> tuple[str, ...]:
    """The value of `Accounts.impersonation`, which is empty without a limit."""
    from copyhold.policy.published_settings import IMPERSONATION_ENTRY

    for entry in entries:
        if entry != EVERY and not re.fullmatch(IMPERSONATION_ENTRY, entry):
            raise click.BadParameter(f"{entry!r} is not NAMESPACE/NAME, NAMESPACE/*, */NAME or {EVERY}")
    return () if EVERY in entries else entries


impersonation_option = click.option(
    "--may-impersonate",
    "impersonation",
    multiple=True,
    default=IMPERSONATION,
    callback=_entries,
    metavar="NAMESPACE/NAME",
    help="A ServiceAccount that the controller may impersonate, besides those of other flags. Either part can be *. On a real"
    " cluster, RBAC must allow it too. Can be repeated. Default: all of copyhold-accounts, and copyhold-runner in any namespace.",
)
