"""The command `copyhold run`."""

from __future__ import annotations

import os
import re
import socket
import sys
from importlib import import_module
from typing import TYPE_CHECKING, Any

import click

from copyhold.apis.problems import Invalid
from copyhold.manager.cli.run.platform_options import chosen_preset, platform_option, trusted_roles_option
from copyhold.manager.cli.shared.connection import context_option, in_loop, kubeconfig_option
from copyhold.manager.cli.shared.controller_options import (
    allowed_accounts_option,
    console_url,
    default_account_option,
    impersonation_option,
    in_pod,
    namespace_option,
    tenant_targets_option,
    with_settings,
)
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.family_options import (
    chart_addresses_option,
    digest_mismatch_option,
    family_option,
    helm_option,
    resolve_kinds,
    take_over_option,
    template_account_option,
    template_steps_option,
    template_v2_account_option,
    tenants_option,
)
from copyhold.policy.defaults import ACCOUNT_GRACE, PERMIT_KEEP_FOR, WIDTH, WORKERS

if TYPE_CHECKING:
    from collections.abc import Callable

    from copyhold.policy.settings import ControllerSettings


def _listen(context: click.Context, param: click.Parameter, text: str) -> str:
    """Accept ADDRESS:PORT, :PORT for all IPv4 and IPv6 addresses, or an empty string for no server."""
    _, colon, port = text.rpartition(":")
    if text and not (colon and port.isdigit() and int(port) < 1 << 16):
        raise click.BadParameter(f"{text!r} is not ADDRESS:PORT", context, param)
    return text


def _secret_names(context: click.Context, param: click.Parameter, names: tuple[str, ...]) -> tuple[str, ...]:
    """Each name is also the value of a label. The error does not repeat it, because it may be a URL with a token."""
    if not all(len(name) <= 63 and re.fullmatch(r"[a-z0-9]+((-+|\.)[a-z0-9]+)*", name) for name in names):
        raise click.BadParameter("give the name of a Secret, without a namespace and with at most 63 characters", context, param)
    return names


def _seconds(context: click.Context, param: click.Parameter, text: str) -> float:
    """A Go duration as in other controllers' flags, or seconds as in Copyhold's other flags."""
    from copyhold.apis.copyhold.duration import seconds

    try:
        return seconds(f"{text}s" if text.replace(".", "", 1).isdigit() else text)
    except ValueError as error:
        raise click.BadParameter(f"{text!r} is not a duration such as 35s, 500ms or 2m", context, param) from error


def _retention(context: click.Context, param: click.Parameter, text: str) -> str:
    """Accept a value of `keepFor`, or an empty string for the default. Zero gives "": a permit that ends early is not kept."""
    from copyhold.apis.copyhold.duration import extended_seconds, validate_extended

    if len(text) > 32:
        raise click.BadParameter("write a duration of at most 32 characters, such as 90d", context, param)
    try:
        keep_for = validate_extended(text or PERMIT_KEEP_FOR)
    except ValueError as error:
        raise click.BadParameter(f"{text!r} is not a duration such as 90d, 12w or 48h", context, param) from error
    return keep_for if extended_seconds(keep_for) else ""


def _lease_option(name: str, default: str, text: str) -> Callable[[Callable[..., Any]], Callable[..., Any]]:
    flag, parameter = f"--leader-election-{name}", name.replace("-", "_")
    return click.option(flag, parameter, default=default, callback=_seconds, show_default=True, metavar="DURATION", help=text)


def _address() -> str:
    """The kubelet probes a Pod from outside. Elsewhere, only local clients are served."""
    return ":8080" if in_pod() else "127.0.0.1:8080"


@click.command()
@kubeconfig_option
@context_option
@click.option(
    "--kind",
    "wanted",
    multiple=True,
    metavar="KIND",
    help="Reconcile only the parents of this KIND, KIND.GROUP or API group. Can be repeated. Controllers with different kinds can"
    " run side by side, but two of them must not share a kind. Default: all kinds.",
)
@tenants_option
@platform_option
@trusted_roles_option
@family_option
@take_over_option
@template_account_option
@template_v2_account_option
@helm_option
@chart_addresses_option
@digest_mismatch_option
@template_steps_option
@default_account_option
@allowed_accounts_option
@impersonation_option
@namespace_option
@click.option(
    "--listen",
    default=_address,
    callback=_listen,
    metavar="ADDRESS:PORT",
    show_default="127.0.0.1:8080, in a Pod :8080",
    help="The address for /healthz, /readyz and /metrics. :PORT means all IPv4 and IPv6 addresses. An empty value disables them.",
)
@click.option(
    "--identity",
    default=socket.gethostname,
    show_default="the host name",
    metavar="NAME",
    help="The name of this replica in Leases and Events.",
)
@click.option(
    "--admission-service",
    default="",
    metavar="NAMESPACE/NAME:PORT",
    help="Serve the admission webhooks, and register them with this Service. All replicas share one certificate.",
)
@click.option(
    "--admission-url",
    default="",
    metavar="https://HOST:PORT",
    help="For development: serve the admission webhooks, and register them with this URL while the process runs.",
)
@click.option(
    "--admission-listen",
    default="",
    metavar="ADDRESS:PORT",
    help="The address for the admission webhooks. Default: :9443 (IPv4 and IPv6), or the address in --admission-url.",
)
@click.option(
    "--admission-certificate",
    default="",
    metavar="DIR",
    help="A folder with tls.crt, tls.key and ca.crt for the webhooks, reloaded on change. Default: generated certificates.",
)
@click.option(
    "--admission-missing-template",
    type=click.Choice(["refuse", "warn"]),
    default="refuse",
    show_default=True,
    help="What admission does with a v1 or legacy instance whose Template does not exist. Flux needs warn to apply both at once.",
)
@click.option(
    "--notification-secret",
    "notification_secrets",
    multiple=True,
    callback=_secret_names,
    metavar="NAME",
    help="Send notifications about permits to the webhook that this Secret in the controller's namespace describes."
    " Repeat the flag for more receivers.",
)
@click.option(
    "--cluster-name",
    default="",
    metavar="NAME",
    help="The name of this cluster in notifications. Default: the UID of the namespace kube-system.",
)
@click.option(
    "--console-url",
    default="",
    type=lambda text: text and console_url(text),
    metavar="URL",
    help="The --external-url of the shared console. Notifications then link to the permit.",
)
@click.option(
    "--permit-keep-for",
    default=PERMIT_KEEP_FOR,
    show_default=True,
    callback=_retention,
    metavar="DURATION",
    help="How long an ended permit is kept if its template has no keepFor. With 0s, it is deleted at its end.",
)
@click.option("--single-replica", is_flag=True, help="Do not use Leases. No other Copyhold controller may run on the cluster.")
@_lease_option("lease-duration", "35s", "How long the other replicas wait before they take over from a failed replica.")
@_lease_option("renew-deadline", "30s", "How long a replica keeps writing while it cannot renew its Leases.")
@_lease_option("retry-period", "5s", "The time between two attempts to write a Lease. A Lease is renewed every 1.5 periods.")
@tenant_targets_option
@click.option(
    "--workers",
    type=click.IntRange(min=1),
    default=WORKERS,
    show_default=True,
    help="The number of concurrent reconciles. TenantResources and permits each have four times as many of their own.",
)
@click.option(
    "--width",
    type=click.IntRange(min=1),
    default=WIDTH,
    show_default=True,
    help="The number of concurrent requests for the targets of one parent.",
)
@click.option(
    "--render-workers",
    type=click.IntRange(min=1),
    default=1,
    show_default=True,
    help="The number of processes that render templates.",
)
@click.option(
    "--service-account-grace-period",
    "account_grace",
    type=click.FloatRange(min=0, max=365 * 86400),
    default=ACCOUNT_GRACE,
    show_default=True,
    metavar="SECONDS",
    help="How long a deleted parent waits for its ServiceAccount if that is deleted too. Then its targets are left behind.",
)
@click.option(
    "--log-level",
    type=click.Choice(["debug", "info", "warning", "error"]),
    default="info",
    show_default=True,
    help="The lowest level to log.",
)
@click.option(
    "--log-json/--log-text", "log_json", default=None, help="The log format. Default: text on a terminal, otherwise JSON."
)
@failing_plainly
@with_settings()
def run(
    controller: ControllerSettings,
    wanted: tuple[str, ...],
    trusted_roles: tuple[str, ...],
    single_replica: bool,
    log_level: str,
    log_json: bool | None,
    **given: Any,
) -> int:
    """Run the controller on a cluster.

    This is the command that the Helm chart runs. It also reads the environment variables of Template Operator's Deployments, such
    as TEMPLATE_CONTROLLER. If one of them is enabled, only the controllers that they name are started.

    \b
    Examples:
      copyhold run --context staging --single-replica
      copyhold run --admission-service copyhold-system/copyhold-admission:443

    \b
    Exit codes:
      0  stopped by SIGINT or SIGTERM
      1  an error
      2  wrong usage
    """
    _import_structlog()
    from copyhold.apis.kind import NATIVE
    from copyhold.manager.app.environment import switches
    from copyhold.manager.app.replica import run as work
    from copyhold.manager.app.settings import Settings
    from copyhold.manager.telemetry.log import configure
    from copyhold.policy.election.leases import Terms

    platform = chosen_preset(controller.platform, trusted_roles)
    try:
        given["terms"] = Terms.of(given.pop("lease_duration"), given.pop("renew_deadline"), given.pop("retry_period"))
    except ValueError as error:
        raise click.UsageError(f"{error}: change the flags --leader-election-*") from error
    kinds = resolve_kinds(wanted, controller.families) if wanted else None
    settings = Settings(controller.with_flags(platform=platform, kinds=kinds), leases=not single_replica, **given)
    try:
        switched = switches(os.environ)
        if switched is not None:
            if wanted or controller.families != NATIVE:
                raise click.UsageError("--family and --kind conflict with variables such as TEMPLATE_CONTROLLER: leave one out")
            settings = settings.switched(switched)
        admission = settings.admission
    except Invalid as problem:
        raise click.UsageError(str(problem)) from problem
    if switched is not None and switched.webhooks and admission is None:
        raise click.UsageError("ENABLE_WEBHOOKS needs the Service of the webhooks: add --admission-service")
    configure(log_level, log_json)
    return in_loop(work(settings))


def _import_structlog() -> None:
    """Import structlog without rich, which costs 3 MB and is only needed for tracebacks that the controller never prints."""
    if "rich" not in sys.modules:
        sys.modules["rich"] = None  # type: ignore[assignment]
        try:
            import_module("structlog")
        finally:
            del sys.modules["rich"]
