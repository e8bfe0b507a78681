"""Code that the permit commands share: connection options, exit codes and option types."""

from __future__ import annotations

import json
import re
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from functools import wraps
from inspect import getdoc
from typing import TYPE_CHECKING, Any, Concatenate

import click

from copyhold.apis.problems import Gone
from copyhold.apis.values import value_class
from copyhold.manager.cli.shared.connection import cluster_options, connect, impersonation
from copyhold.manager.cli.shared.controller_options import NAMESPACE
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.outage import server_time, warn_of_outage
from copyhold.manager.cli.shared.terminal import say, say_warning
from copyhold.manager.client.permits.session import HOME, PROGRAM, Session
from copyhold.manager.common.frontends import report_retry
from copyhold.policy.kube.deep_json import expanded
from copyhold.policy.kube.timestamps import format_time, parse_time

if TYPE_CHECKING:
    from copyhold.apis.meta import Manifest


DONE, FAILED, USAGE, ABSENT, OVER = range(5)
"""The exit codes."""

EXIT_CODES = """\b
Exit codes:
  0  success
  1  the request was refused or failed, or the verification failed
  2  wrong usage, or not confirmed
  3  the permit, template or file does not exist
  4  with --wait: the permit was denied or has expired"""


class Named(click.Command):
    """A command whose examples start with `kubectl permit` when it runs as the kubectl plugin."""

    def get_help(self, ctx: click.Context) -> str:
        """The help text for the program that was called."""
        text = super().get_help(ctx)
        return text.replace("copyhold permit", "kubectl permit") if ctx.command_path.startswith("kubectl") else text


@value_class
class Access:
    """The connection options: the server, the user to impersonate, and the namespace."""

    kubeconfig: str | None
    context: str | None
    user: str | None
    groups: tuple[str, ...]
    namespace: str
    quiet: bool = False  # drops the warnings of the API server

    @asynccontextmanager
    async def connect(self, *, needs_controller: bool = True) -> AsyncIterator[Session]:
        """Connect to the server for the duration of the block. Raises Invalid and Unavailable."""
        now = server_time()
        warn = (lambda _: None) if self.quiet else warn_once
        server = connect(
            self.kubeconfig, self.context, user=self.user, groups=self.groups, heard=now.heard, allow_as=True, warn=warn
        )
        async with server as cluster:
            if needs_controller:
                await warn_of_outage(cluster, now)
            yield Session(cluster, self.namespace or cluster.client.endpoint.namespace or HOME, now, program(), report_retry)


def permit_command[**P](command: Callable[Concatenate[Access, P], int]) -> Callable[..., None]:
    """Add the shared options and error handling to a permit command. A missing object exits with `ABSENT`."""

    @click.option("-n", "--namespace", default="", metavar="NAME", help="The namespace. Default: the namespace of the context.")
    @cluster_options
    @failing_plainly
    @wraps(command)
    def wrapped(*args: Any, **options: Any) -> int:
        access = Access(options.pop("kubeconfig"), options.pop("context"), *impersonation(), options.pop("namespace"))
        try:
            return command(access, *args, **options)
        except Gone as gone:
            say(f"copyhold: {gone}")
            return ABSENT

    wrapped.__doc__ = f"{getdoc(command)}\n\n{EXIT_CODES}"
    return wrapped


keys_namespace_option = click.option(
    "--keys-namespace",
    default=NAMESPACE,
    show_default=True,
    metavar="NAME",
    help="The controller's namespace, which contains the public keys.",
)


# Types of options.


def length(text: str) -> str:
    """Validate a permit duration, such as `30m`, `8h` or `30d`."""
    from copyhold.apis.copyhold.duration import extended_seconds

    try:
        extended_seconds(text)
    except ValueError as error:
        raise click.BadParameter(f"{text!r} {error}") from None
    return text


def point_in_time(text: str) -> str:
    """Convert an RFC 3339 time to UTC with whole seconds."""
    try:
        return format_time(parse_time(text))
    except ValueError as error:
        raise click.BadParameter(f"{text!r} {error}") from None


duration_option = click.option(
    "--duration", type=length, metavar="DURATION", help="How long the access lasts, such as 30m, 8h or 7d."
)
start_option = click.option("--start", type=point_in_time, metavar="TIME", help="The earliest start of the access, in RFC 3339.")
wait_option = click.option(
    "--wait",
    is_flag=True,
    help="Wait until the permit is Active, Denied, Failed or Expired. For a follow-up permit, wait until it is Approved.",
)
verbose_option = click.option(
    "--verbose", is_flag=True, help="Also show all rules of large roles, and the manifests of their bindings."
)
everywhere_option = click.option("-A", "--all-namespaces", "everywhere", is_flag=True, help="Use the permits of all namespaces.")
output_option = click.option(
    "-o", "--output", type=click.Choice(["text", "json", "yaml"]), default="text", show_default=True, help="The output format."
)


# Output.


def program() -> str:
    """The command that the user ran: `copyhold permit` or `kubectl permit`."""
    context = click.get_current_context(silent=True)
    if context is None or context.parent is None or not isinstance(context.command, Named):
        return PROGRAM
    return context.parent.command_path


def warn_once(text: str) -> None:
    """Print a warning, unless this command has printed it. The admission webhook may send one that the command finds too."""
    context = click.get_current_context(silent=True)
    printed = context.meta.setdefault(f"{__name__}.warnings", set()) if context else set()
    if text not in printed:
        printed.add(text)
        say_warning(text.replace("`copyhold permit ", f"`{program()} "))


def as_json(document: Manifest, indent: int | None = None) -> str:
    """Format JSON with all non-printable characters escaped, so that they cannot control a terminal or break a line."""
    text = json.dumps(document, indent=indent, ensure_ascii=False, default=expanded)
    return re.sub(r"[^\n -~]", lambda found: found[0] if found[0].isprintable() else json.dumps(found[0])[1:-1], text)


def print_document(document: Manifest, output: str) -> None:
    """Print an object as `yaml` or `json`."""
    from copyhold.manager.common.yaml_writer import to_yaml

    if output == "json":
        click.echo(as_json(document, indent=2))
    else:  # `to_yaml` puts non-printable characters in double quotes, where they can be escaped
        escaped = (each if each.isprintable() or each == "\n" else f"\\U{ord(each):08X}" for each in to_yaml(document))
        click.echo("".join(escaped), nl=False)
