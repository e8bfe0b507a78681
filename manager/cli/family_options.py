"""Command-line options for the Template Operator API groups."""

import ipaddress
from collections.abc import Iterable, Mapping

import click

from apis.intent import Family
from apis.kind import EVERY, NATIVE, Kind, parents
from manager.cli.common import account
from policy.chart_addresses import Network


def _families(_context: click.Context, _param: click.Parameter, words: tuple[str, ...]) -> frozenset[Family]:
    return NATIVE | {Family(word) for word in words}


def _networks(context: click.Context, param: click.Parameter, words: tuple[str, ...]) -> tuple[Network, ...]:
    try:
        return tuple(ipaddress.ip_network(word) for word in words)
    except ValueError as error:
        raise click.BadParameter(f"{error}: write an address, or a network as 10.0.0.0/8", context, param) from error


family_option = click.option(
    "--family",
    "families",
    type=click.Choice(sorted(family.value for family in EVERY - NATIVE)),
    multiple=True,
    callback=_families,
    help="Also serve this family of Template Operator's APIs. May be given several times.",
)
template_account_option = click.option(
    "--template-service-account",
    "template_account",
    type=account,
    metavar="NAMESPACE/NAME",
    help="Who acts for all instances of stakater-v1 and stakater-legacy.",
)
template_v2_account_option = click.option(
    "--template-v2-service-account",
    "template_v2_account",
    type=account,
    metavar="NAMESPACE/NAME",
    help="Who acts for all instances of stakater-v2.",
)
helm_option = click.option(
    "--helm",
    metavar="FILE",
    multiple=True,
    help="A helm program, version 3 or 4. May be given for each of them. Default: `helm` on the PATH.",
)
chart_addresses_option = click.option(
    "--chart-address",
    "chart_addresses",
    metavar="CIDR",
    multiple=True,
    callback=_networks,
    help="Charts may be pulled from these addresses although they are loopback, link-local or the API server's. May be given"
    " several times.",
)
take_over_option = click.option(
    "--take-over", is_flag=True, help="Serve these families although the original seems to run: both write the same objects."
)


def resolve_kinds(words: Iterable[str], families: frozenset[Family]) -> frozenset[Kind]:
    """The kinds of parents that are meant by kinds, plurals and short names, with or without `.GROUP`, and by groups.

    Raises BadParameter.
    """
    known = _known(families)
    unknown = [word for word in words if word.lower() not in known]
    if unknown:
        names = ", ".join(sorted({kind.kind for kind in parents(families)}))
        raise click.BadParameter(f"{unknown[0]!r} is no kind of parent: the kinds are {names}", param_hint="--kind")
    return frozenset(kind for word in words for kind in known[word.lower()])


def _known(families: frozenset[Family]) -> Mapping[str, list[Kind]]:
    known: dict[str, list[Kind]] = {}
    for kind in parents(families):
        known.setdefault(kind.group, []).append(kind)
        for name in {kind.kind.lower(), kind.plural, *kind.short_names}:
            known.setdefault(name, []).append(kind)
            known[f"{name}.{kind.group}"] = [kind]
    return known
