"""Code that the commands share: options, errors and exit codes, prompts, progress output and the event loop.

`--help` and shell completion import every module that defines a command. These modules therefore import the API models, asyncio,
rich and YAML only inside functions.
"""

from __future__ import annotations

import math
import os
import sys
from collections.abc import Callable, Coroutine, Iterable, Iterator
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager, nullcontext
from dataclasses import replace
from functools import wraps
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from copyhold.apis.problems import Problem
from copyhold.manager.cli.kubectl_syntax import command_first, in_click_syntax
from copyhold.manager.cli.outage import error_lines
from copyhold.manager.common.frontends import MANAGER as MANAGER
from copyhold.manager.common.frontends import plain as plain
from copyhold.policy.defaults import MAX_TENANT_TARGETS

if TYPE_CHECKING:
    from asyncio import TimerHandle
    from collections.abc import AsyncIterator

    from rich.status import Status
    from rich.text import Text

    from copyhold.apis.intent import Identity
    from copyhold.manager.kube.client import ApiCluster, Heard
    from copyhold.manager.transport.endpoint import Endpoint


ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
NAMESPACE = "copyhold-system"
NEEDS_USER = 3
"""The exit code of `apply`, `status` and `confirm` for a parent that waits for a user."""

PATIENCE = 120.0
"""Seconds in which a command retries a request that the server has asked it to repeat."""
PROGRESS_DELAY = 1.0
"""Seconds before a slow command shows its progress on a terminal."""


# Options that commands share.

FILE = click.Path(readable=False, allow_dash=True)
"""The type of a path: a shell completes it, and the command itself reports a file that cannot be read."""


def console_url(text: str) -> str:
    """The address of a shared console, in the form in which a browser sends it as `Origin`."""
    from copyhold.manager.transport.proxy import PORTS, authority, is_loopback, parse_url

    url = parse_url(text)
    if url is None or not (url.scheme == "https" or (url.scheme == "http" and is_loopback(url.host))):
        raise click.BadParameter("the console's cookie needs HTTPS: write the URL as https://HOST")
    if url.path.strip("/") or url.query or any(each in text for each in "@#"):
        raise click.BadParameter("the console needs a host name of its own: write the URL as https://HOST, without a path")
    return f"{url.scheme}://{authority(url.host, url.port).removesuffix(f':{PORTS[url.scheme]}')}"


def account(text: str) -> Identity:
    """A ServiceAccount as NAMESPACE/NAME."""
    from copyhold.apis.intent import Identity

    namespace, _, name = text.partition("/")
    if not (namespace and name) or "/" in name:
        raise click.BadParameter(f"{text!r} is not NAMESPACE/NAME")
    return Identity(namespace, name)


kubeconfig_option = click.option(
    "--kubeconfig",
    type=FILE,
    metavar="FILE",
    help="The kubeconfig file. Default: $KUBECONFIG, then the Pod's ServiceAccount, then ~/.kube/config.",
)
context_option = click.option("--context", metavar="NAME", help="The kubeconfig context. Default: the current context.")
default_account_option = click.option(
    "--default-service-account",
    "default_account",
    type=account,
    metavar="NAMESPACE/NAME",
    help="The ServiceAccount for cluster-scoped parents that do not set spec.serviceAccount.",
)
allowed_accounts_option = click.option(
    "--allow-service-account",
    "allowed_accounts",
    type=account,
    metavar="NAMESPACE/NAME",
    multiple=True,
    help="Allow parents to use this ServiceAccount of kube-system or of the controller's namespace. Can be repeated.",
)
tenant_targets_option = click.option(
    "--max-tenant-targets",
    type=click.IntRange(min=1),
    default=MAX_TENANT_TARGETS,
    show_default=True,
    help="The number of targets that the TenantResources of one Tenant may have. Further ones are not created.",
)
yes_option = click.option("--yes", is_flag=True, help="Do not ask for confirmation.")


_AS_USER, _AS_GROUPS = f"{__name__}.user", f"{__name__}.groups"
_REQUEST_TIMEOUT = f"{__name__}.request_timeout"


def _keep_user(context: click.Context, _param: click.Parameter, user: str | None) -> None:
    context.meta[_AS_USER] = user


def _keep_groups(context: click.Context, _param: click.Parameter, groups: tuple[str, ...]) -> None:
    if groups and context.meta[_AS_USER] is None:
        raise click.UsageError("--as-group needs a user: add --as")
    context.meta[_AS_GROUPS] = groups


def impersonation() -> tuple[str | None, tuple[str, ...]]:
    """The values of `--as` and `--as-group` in the running command."""
    context = click.get_current_context(silent=True)
    meta = context.meta if context else {}
    return meta.get(_AS_USER), meta.get(_AS_GROUPS, ())


def _keep_request_timeout(context: click.Context, _param: click.Parameter, seconds: float | None) -> None:
    context.meta[_REQUEST_TIMEOUT] = math.inf if seconds == 0 else seconds


def connection_options[**P, T](command: Callable[P, T]) -> Callable[P, T]:
    """The options of `cluster_options` without impersonation."""
    request_timeout = click.option(
        "--request-timeout",
        type=Duration(min=0),
        metavar="DURATION",
        expose_value=False,
        callback=_keep_request_timeout,
        help="How long to wait for one request to the API server, such as 5s. 0 means no limit. Default: 40s.",
    )
    return kubeconfig_option(context_option(request_timeout(command)))


def cluster_options[**P, T](command: Callable[P, T]) -> Callable[P, T]:
    """Add the options of a command that reaches a cluster. It gets `kubeconfig` and `context`; `connect` applies the rest."""
    user = click.option(
        "--as", metavar="USER", is_eager=True, expose_value=False, callback=_keep_user, help="Impersonate this user."
    )
    groups = click.option(
        "--as-group",
        multiple=True,
        metavar="GROUP",
        expose_value=False,
        callback=_keep_groups,
        help="With --as: impersonate this group. Can be repeated.",
    )
    return user(groups(connection_options(command)))


def file_options(more_help: str = "") -> Callable[[Callable[..., None]], Callable[..., None]]:
    """The options -f and -k. The command gets the argument `paths`. `more_help` continues the help text of -f."""
    text = "A file of manifests, a folder that is read recursively, or - for standard input. Can be repeated."
    files = click.option(
        "-f", "--filename", "paths", multiple=True, type=FILE, metavar="PATH", help=f"{text} {more_help}".strip()
    )
    folders = click.option(
        "-k",
        "--kustomize",
        multiple=True,
        type=FILE,
        metavar="DIR",
        help="A folder with a kustomization.yaml, which is read as with -f. Can be repeated.",
    )

    def decorate(command: Callable[..., None]) -> Callable[..., None]:
        @wraps(command)
        def with_paths(paths: tuple[str, ...], kustomize: tuple[str, ...], **given: Any) -> None:
            from copyhold.manager.dryrun.kustomize import kustomizations_in

            for folder in kustomize:
                if not (folder and kustomizations_in(Path(folder))):
                    raise Misused(f"-k {plain(folder)}: is not a folder with a kustomization.yaml: correct the path, or use -f")
            command(paths=paths + kustomize, **given)

        return files(folders(with_paths))

    return decorate


def dry_run_option[**P, T](what: str) -> Callable[[Callable[P, T]], Callable[P, T]]:
    """The flag `--dry-run`. `what` is its help text."""
    return click.option("--dry-run", is_flag=True, help=f"{what} --dry-run=server means the same.")


class Duration(click.FloatRange):
    """Seconds, from a number or from a Go duration such as `5m`."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        """The number of seconds."""
        try:
            number = float(value)
        except ValueError:
            from copyhold.apis.copyhold.duration import seconds

            try:
                number = seconds(f"{value}s" if value[-1:].isdigit() else value)
            except ValueError as error:
                self.fail(f"{value!r} {error}", param, ctx)
        return super().convert(number, param, ctx)


def timeout_option[**P, T](
    default: float | None, what: str, *, shortest: float = 1
) -> Callable[[Callable[P, T]], Callable[P, T]]:
    """The option `--timeout DURATION`, in seconds. `what` is its help text."""
    text = f"{what} Write seconds, or a duration such as 5m."
    return click.option(
        "--timeout", type=Duration(min=shortest), default=default, show_default=True, metavar="DURATION", help=text
    )


def in_pod() -> bool:
    """Whether this process runs in a Pod with a ServiceAccount token."""
    return (ACCOUNT / "token").exists()


def own_namespace() -> str:
    """The namespace of this Pod, or `copyhold-system` outside a cluster."""
    try:
        return (ACCOUNT / "namespace").read_text().strip() or NAMESPACE
    except OSError:
        return NAMESPACE


namespace_option = click.option(
    "--namespace",
    default=own_namespace,
    metavar="NAME",
    show_default="the Pod's namespace, or copyhold-system",
    help="The controller's namespace.",
)


# Problems and exit codes.


class Misused(click.UsageError):
    """A usage error that exits with 1, for commands in which 2 has another meaning."""

    exit_code = 1


@contextmanager
def usage_is_1() -> Iterator[None]:
    """Within the block, a usage error exits with 1 instead of 2."""
    try:
        yield
    except click.UsageError as error:
        raise Misused(error.format_message(), error.ctx) from error


class Strict(click.Command):
    """A command in which a usage error exits with 1, because 2 means something else."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments, and exit with 1 on a usage error."""
        with usage_is_1():
            return super().parse_args(ctx, args)


class Group(click.Group):
    """A group whose commands accept kubectl's forms of flags. It lists them with whole summaries, which click would cut off."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments, among which kubectl's global flags may precede the command."""
        return super().parse_args(ctx, args if ctx.resilient_parsing else command_first(self, args))

    def find_command(self, ctx: click.Context, args: list[str]) -> tuple[str | None, click.Command | None, list[str]]:
        """The name of the command, the command, and its arguments."""
        return super().resolve_command(ctx, args)

    def resolve_command(self, ctx: click.Context, args: list[str]) -> tuple[str | None, click.Command | None, list[str]]:
        """Find the command, and translate its arguments."""
        name, command, rest = self.find_command(ctx, args)
        if command is None or isinstance(command, click.Group) or ctx.resilient_parsing:
            return name, command, rest
        with usage_is_1() if isinstance(command, Strict) else nullcontext():
            return name, command, in_click_syntax(command, rest)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the list of commands."""
        with formatter.section("Commands"):
            formatter.write_dl([(name, self.commands[name].get_short_help_str(1000)) for name in self.list_commands(ctx)])


class Commands(Group):
    """The root group. The intended command may be `plan`, so a usage error exits with 1."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments, and exit with 1 on a usage error. Without a command, show the help."""
        if not args and not ctx.resilient_parsing:
            click.echo(ctx.get_help(), err=True)
            ctx.exit(1)
        with usage_is_1():
            return super().parse_args(ctx, args)

    def find_command(self, ctx: click.Context, args: list[str]) -> tuple[str | None, click.Command | None, list[str]]:
        """Find the command, and exit with 1 if it is unknown."""
        with usage_is_1():
            return super().find_command(ctx, args)


def failing_plainly[**P](command: Callable[P, int]) -> Callable[P, None]:
    """Exit with the command's return value. A Problem is printed as one line on stderr, and exits with 1."""

    @wraps(command)
    def wrapped(*args: P.args, **options: P.kwargs) -> None:
        debug = bool(click.get_current_context().find_root().params.get("debug"))
        try:
            code = command(*args, **options)
        except Problem as problem:
            if debug:
                raise
            for line in (*error_lines(problem), *getattr(problem, "__notes__", ())):
                say(f"copyhold: {line}")
            code = 1
        except click.ClickException, click.Abort, click.exceptions.Exit, BrokenPipeError:
            raise  # click handles these: usage errors, Ctrl-C, --help and a closed pipe
        except Exception as error:
            if debug:
                raise
            say(f"copyhold: internal error ({type(error).__name__}): run `copyhold --debug ...` for the traceback, and report it")
            code = 1
        sys.exit(code)

    return wrapped


def say(text: str) -> None:
    """Print one line on stderr."""
    click.echo(plain(text), err=True)


def put(lines: Iterable[tuple[str, str]]) -> None:
    """Print styled lines on stdout, with control characters replaced."""
    if not sys.stdout.isatty() and "FORCE_COLOR" not in os.environ:  # rich takes long to import, and to print many lines
        for text, _ in lines:
            click.echo(plain(text))
        return
    from rich.console import Console
    from rich.text import Text

    console = Console(highlight=False, soft_wrap=True)
    for text, style in lines:
        console.print(Text(plain(text), style=style))


def at_terminal() -> bool:
    """Whether standard input is a terminal, so that the user can be prompted."""
    return sys.stdin.isatty()


def confirm(question: str, *, yes: bool) -> bool:
    """Ask for confirmation, unless `yes` is set. Without a terminal, print an error and return False."""
    if yes:
        return True
    if not at_terminal():
        say("copyhold: not confirmed: standard input is not a terminal, so add --yes")
        return False
    return click.confirm(question, default=False, err=True)


# Working in an event loop.


class Progress:
    """Shows the current step on stderr if a command is slow. It prints nothing unless stderr is a terminal."""

    def __init__(self) -> None:
        self._text = ""
        self._timer: TimerHandle | None = None
        self._status: Status | None = None

    def __call__(self, text: str) -> None:
        """Set the text of the current step."""
        self._text = text

    def __rich__(self) -> Text:
        from rich.text import Text

        return Text(plain(self._text))

    def _show(self) -> None:
        from rich.console import Console

        self._status = Console(stderr=True, highlight=False).status(self)
        self._status.start()

    def __enter__(self) -> Progress:
        import asyncio

        if sys.stderr.isatty():
            self._timer = asyncio.get_running_loop().call_later(PROGRESS_DELAY, self._show)
        return self

    def __exit__(self, *_: object) -> None:
        if self._timer is not None:
            self._timer.cancel()
        if self._status is not None:
            self._status.stop()


async def load_endpoint(
    kubeconfig: str | None, context: str | None, *, user: str | None = None, groups: tuple[str, ...] = (), allow_as: bool = False
) -> Endpoint:
    """The server of a kubeconfig, with the impersonation of `user`, or else of `--as`. Raises Invalid and Unavailable."""
    from copyhold.manager.kube.config import load
    from copyhold.manager.transport.endpoint import As

    if user is None:
        user, groups = impersonation()
    endpoint = await load(kubeconfig, context, allow_as=allow_as, warn=say_warning)
    if running := click.get_current_context(silent=True):
        endpoint = replace(endpoint, request_timeout=running.meta.get(_REQUEST_TIMEOUT))
    if user is None:
        return endpoint
    own = endpoint.credentials.credentials if isinstance(endpoint.credentials, As) else endpoint.credentials
    return replace(endpoint, credentials=As(own, user, groups))


@asynccontextmanager
async def connect(
    kubeconfig: str | None,
    context: str | None,
    *,
    user: str | None = None,
    groups: tuple[str, ...] = (),
    heard: Heard | None = None,
    allow_as: bool = False,
    warn: Callable[[str], None] | None = None,
) -> AsyncIterator[ApiCluster]:
    """Connect to the cluster of `load_endpoint`. Raises Invalid and Unavailable, and Blocked if Kubernetes is too old.

    `allow_as` accepts a kubeconfig user with `as`; see `load`. `warn` replaces `say_warning` for the API server's warnings.
    """
    from copyhold.manager.kube.client import ApiCluster
    from copyhold.manager.kube.impersonated import ImpersonatedCluster
    from copyhold.manager.kube.version import check_version
    from copyhold.manager.transport.client import Client
    from copyhold.manager.transport.endpoint import As

    endpoint = await load_endpoint(kubeconfig, context, user=user, groups=groups, allow_as=allow_as)
    patience = min(PATIENCE, endpoint.request_timeout or PATIENCE)  # as in kubectl, the limit includes the retries
    options: dict[str, Any] = {"heard": heard, "patience": patience, "warn": warn or say_warning}
    async with AsyncExitStack() as stack:
        client = Client(endpoint)
        stack.push_async_callback(client.close, 1.0)
        if isinstance(who := endpoint.credentials, As):
            direct = Client(replace(endpoint, credentials=who.credentials))
            stack.push_async_callback(direct.close, 1.0)
            cluster: ApiCluster = ImpersonatedCluster(client, who.user, ApiCluster(direct, **options), **options)
        else:
            cluster = ApiCluster(client, **options)
        await check_version(cluster)
        yield cluster


def say_warning(text: str) -> None:
    """Show a warning about the kubeconfig or from the API server, as kubectl does."""
    say(f"Warning: {text}")


def in_loop[T](work: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine in a new event loop."""
    import asyncio

    import uvloop

    return asyncio.run(work, loop_factory=uvloop.new_event_loop)
