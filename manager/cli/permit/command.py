"""The `copyhold permit` and `kubectl permit` command group. The API server authorizes each request as the user (or `--as`)."""

import click

from copyhold.manager.cli.permit.activity.command import activity
from copyhold.manager.cli.permit.offer.command import offer
from copyhold.manager.cli.permit.options import EXIT_CODES, Named
from copyhold.manager.cli.permit.report import report
from copyhold.manager.cli.permit.request import extend, request
from copyhold.manager.cli.permit.review import approve, deny, expire, retry
from copyhold.manager.cli.permit.show import list_, show
from copyhold.manager.cli.permit.templates import templates
from copyhold.manager.cli.permit.verify import export, verify
from copyhold.manager.cli.shared.group import Group


class _Permits(Group, Named):
    pass


@click.group(
    cls=_Permits,
    context_settings={"help_option_names": ["-h", "--help"]},
    help=f"""Offer, request, review and revoke temporary access, and verify its audit trail.

\b
Examples:
  copyhold permit offer edit -n shop --to devs --approvers sre --max-duration 4h
  copyhold permit templates -n shop
  copyhold permit request pod-reader -n shop --duration 30m --reason "debug checkout"
  copyhold permit list -A --to-review

{EXIT_CODES}""",
)
def permit() -> None:
    """The commands about permits."""


for command in (offer, templates, request, extend, list_, show, approve, deny, expire, retry, verify, export, report, activity):
    permit.add_command(command)


def kubectl() -> None:
    """The program `kubectl-permit`, which kubectl runs as `kubectl permit ...`."""
    permit(prog_name="kubectl permit")
