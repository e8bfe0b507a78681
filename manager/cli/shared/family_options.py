"""Command-line options for the Template Operator API groups, and for Capsule's Tenants."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING

import click

from copyhold.manager.cli.shared.options import FILE, account
from copyhold.policy.defaults import TEMPLATE_STEPS

if TYPE_CHECKING:
    from copyhold.apis.intent import Family
    from copyhold.apis.kind import Kind
    from copyhold.policy.chart_addresses import Network
    from copyhold.policy.tenancy import TenantSource

FAMILIES = ("stakater-legacy", "stakater-v1", "stakater-v2")
"""The values of `apis.intent.Family` that can be enabled. That module is too slow to import for `--help`."""


def _families(_context: click.Context, _param: click.Parameter, words: tuple[str, ...]) -> frozenset[Family]:
    from copyhold.apis.intent import Family
    from copyhold.apis.kind import NATIVE

    return NATIVE | {Family(word) for word in words}


def _networks(context: click.Context, param: click.Parameter, words: tuple[str, ...]) -> tuple[Network, ...]:
    try:
        return tuple(ipaddress.ip_network(word) for word in words)
    except ValueError as error:
        raise click.BadParameter(f"{error}: write an address, or a network such as 10.0.0.0/8", context, param) from error


def _tenants(_context: click.Context, _param: click.Parameter, word: str | None) -> TenantSource | None:
    """Return None without the flag, so that an example folder can choose the source of Tenants."""
    from copyhold.policy.tenancy import TenantSource

    return TenantSource(word) if word else None


tenants_option = click.option(
    "--tenants",
    type=click.Choice(["copyhold", "capsule"]),
    callback=_tenants,
    help="Use the Tenants of Copyhold or those of Capsule. Default: copyhold.",
)
family_option = click.option(
    "--family",
    "families",
    type=click.Choice(FAMILIES),
    multiple=True,
    callback=_families,
    help="Also serve this API group of Stakater's Template Operator. Can be repeated.",
)
template_account_option = click.option(
    "--template-service-account",
    "template_account",
    type=account,
    metavar="NAMESPACE/NAME",
    help="The ServiceAccount that applies all Template instances of stakater-v1 and stakater-legacy.",
)
template_v2_account_option = click.option(
    "--template-v2-service-account",
    "template_v2_account",
    type=account,
    metavar="NAMESPACE/NAME",
    help="The ServiceAccount that applies all Template instances of stakater-v2.",
)
helm_option = click.option(
    "--helm",
    type=FILE,
    metavar="FILE",
    multiple=True,
    help="The path of a helm binary, version 3 or 4. Can be repeated, once for each version. Default: `helm` on the PATH.",
)
chart_addresses_option = click.option(
    "--chart-address",
    "chart_addresses",
    metavar="CIDR",
    multiple=True,
    callback=_networks,
    help="Allow pulling charts from this network, even if it is loopback, link-local or the API server's. Can be repeated.",
)
digest_mismatch_option = click.option(
    "--allow-chart-digest-mismatch",
    is_flag=True,
    help="Accept a chart archive that does not match the digest in its repository's index, as helm does, and log a warning.",
)
template_steps_option = click.option(
    "--max-template-steps",
    type=click.IntRange(min=1, max=10**15),
    metavar="STEPS",
    default=TEMPLATE_STEPS,
    show_default=True,
    help="The number of steps after which a Go template fails. A step is about one action, function call or iteration.",
)
take_over_option = click.option(
    "--take-over",
    is_flag=True,
    help="Serve the --family API groups even if Template Operator seems to be running. Both then write the same objects.",
)


def resolve_kinds(words: Iterable[str], families: frozenset[Family]) -> frozenset[Kind]:
    """Resolve each word to kinds of parents. Raises BadParameter.

    A word is an API group, or a kind, plural or short name with an optional `.GROUP`.
    """
    from copyhold.apis.kind import parents

    known = _kinds_by_name(families)
    unknown = [word for word in words if word.lower() not in known]
    if unknown:
        names = ", ".join(sorted({kind.kind for kind in parents(families)}))
        raise click.BadParameter(f"{unknown[0]!r} is not a kind of parent: the kinds are {names}", param_hint="--kind")
    return frozenset(kind for word in words for kind in known[word.lower()])


def _kinds_by_name(families: frozenset[Family]) -> Mapping[str, list[Kind]]:
    from copyhold.apis.kind import parents

    known: dict[str, list[Kind]] = {}
    for kind in parents(families):
        known.setdefault(kind.group, []).append(kind)
        for name in {kind.kind.lower(), kind.plural, *kind.short_names}:
            known.setdefault(name, []).append(kind)
            known[f"{name}.{kind.group}"] = [kind]
    return known
