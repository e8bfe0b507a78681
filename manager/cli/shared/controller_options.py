"""The options that describe the controller, and their collection in one `ControllerSettings`."""

import re
from collections.abc import Callable
from functools import wraps
from pathlib import Path
from typing import Any

import click
from click.core import ParameterSource

from copyhold.manager.cli.shared.options import account
from copyhold.policy.defaults import IMPERSONATION, MAX_TENANT_TARGETS

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
NAMESPACE = "copyhold-system"
EVERY = "*/*"


def with_settings[T](*, assumed: bool = False) -> Callable[[Callable[..., T]], Callable[..., T]]:
    """Pass the options that are named like a setting to the command as one argument, `controller`.

    `assumed` is for a command that predicts a controller instead of running one.
    """

    def decorate(command: Callable[..., T]) -> Callable[..., T]:
        @wraps(command)
        def collect(**given: Any) -> T:
            from copyhold.policy.settings import FLAGS, ControllerSettings, assumed_settings

            source = click.get_current_context().get_parameter_source
            flags = {name: given.pop(name) for name in FLAGS.intersection(given)}
            explicit = {name: value for name, value in flags.items() if source(name) is not ParameterSource.DEFAULT}
            base = assumed_settings() if assumed else ControllerSettings()
            return command(controller=base.with_flags(**explicit).with_defaults(**flags), **given)

        return collect

    return decorate


def console_url(text: str) -> str:
    """The address of a shared console, in the form in which a browser sends it as `Origin`."""
    from copyhold.manager.transport.proxy import PORTS, authority, is_loopback, parse_url

    url = parse_url(text)
    if url is None or not (url.scheme == "https" or (url.scheme == "http" and is_loopback(url.host))):
        raise click.BadParameter("the console's cookie needs HTTPS: write the URL as https://HOST")
    if url.path.strip("/") or url.query or any(each in text for each in "@#"):
        raise click.BadParameter("the console needs a host name of its own: write the URL as https://HOST, without a path")
    return f"{url.scheme}://{authority(url.host, url.port).removesuffix(f':{PORTS[url.scheme]}')}"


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
