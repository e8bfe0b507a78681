"""Connects a command to a cluster: the options that choose it, the connection, and the event loop."""

from __future__ import annotations

import math
from collections.abc import Callable, Coroutine
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import replace
from typing import TYPE_CHECKING, Any

import click

from copyhold.manager.cli.shared.options import FILE, Duration
from copyhold.manager.cli.shared.terminal import say_warning

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

    from copyhold.manager.kube.client import ApiCluster, Heard
    from copyhold.manager.transport.endpoint import Endpoint

PATIENCE = 120.0
"""Seconds in which a command retries a request that the server has asked it to repeat."""


kubeconfig_option = click.option(
    "--kubeconfig",
    type=FILE,
    metavar="FILE",
    help="The kubeconfig file. Default: $KUBECONFIG, then the Pod's ServiceAccount, then ~/.kube/config.",
)
context_option = click.option("--context", metavar="NAME", help="The kubeconfig context. Default: the current context.")


_AS_USER = f"{__name__}.user"
_AS_GROUPS = f"{__name__}.groups"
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


def in_loop[T](work: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine in a new event loop."""
    import asyncio

    import uvloop

    return asyncio.run(work, loop_factory=uvloop.new_event_loop)
