"""The flags with which `permit report` and `permit activity` select permits."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Any

import click

if TYPE_CHECKING:
    from copyhold.policy.permits.audit.report import Filters

_OPTIONS = (
    click.option("--user", "holder", default="", metavar="USER", help="Only access that this user requested or received."),
    click.option("--approver", default="", metavar="USER", help="Only access that this user approved."),
    click.option("--template", default="", metavar="NAME", help="Only permits of this template."),
    click.option("--since", default="", metavar="TIME", help="The start of the period: a date, RFC 3339, or an age such as 30d."),
    click.option("--until", default="", metavar="TIME", help="The end of the period. A date includes its whole day, in UTC."),
)


def filter_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add the flags to a command."""
    for option in reversed(_OPTIONS):
        command = option(command)
    return command


def filters_of(flags: Mapping[str, str]) -> Filters:
    """The filters for all namespaces."""
    from copyhold.policy.permits.audit.report import Filters, parse_period

    try:
        since, until = parse_period(flags["since"], flags["until"], datetime.now(UTC))
    except ValueError as error:
        raise click.UsageError(f"--{error}") from None
    return Filters(user=flags["holder"], approver=flags["approver"], template=flags["template"], since=since, until=until)
