"""The arguments and the help text of `copyhold permit offer`."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import click

from copyhold.apis.problems import Unavailable
from copyhold.manager.cli.apply.options import Options, account_options, change_options, scope_option, split_commas
from copyhold.manager.cli.permit.options import Named, length
from copyhold.manager.cli.shared.connection import cluster_options, in_loop
from copyhold.manager.cli.shared.exit_codes import failing_plainly

if TYPE_CHECKING:
    from copyhold.policy.offer import Subject

_LONGEST_NAME = 40
"""The names of the permits and of their bindings add to it."""

_TEMPLATE_SYNTAX = re.compile(r"\{[{%#]")


def _literal(text: str) -> str:
    if _TEMPLATE_SYNTAX.search(text) or not text.isprintable():
        raise click.BadParameter(f"{text!r} has template syntax or a control character: write the template in a file instead")
    return text


def _subjects(context: click.Context, param: click.Parameter, values: tuple[str, ...]) -> tuple[Subject, ...]:
    from copyhold.apis.copyhold.subject import SubjectKind
    from copyhold.policy.offer import Subject

    found = []
    for word in split_commas(context, param, values):
        prefix, colon, rest = _literal(word).partition(":")
        kind = {"user": SubjectKind.USER, "group": SubjectKind.GROUP}.get(prefix.lower()) if colon else None
        if kind is not None and not rest:
            raise click.BadParameter(f"{word!r} lacks a name")
        found.append(Subject(SubjectKind.GROUP, word) if kind is None else Subject(kind, rest))
    return tuple(found)


def _subjects_option(flag: str, name: str, text: str) -> Callable[[Callable[..., None]], Callable[..., None]]:
    return click.option(flag, name, multiple=True, callback=_subjects, metavar="GROUP,user:NAME,...", help=text)


@click.command(cls=Named)
@click.argument("role", type=_literal, metavar="CLUSTERROLE")
@click.option(
    "-n",
    "--namespace",
    "namespaces",
    multiple=True,
    callback=split_commas,
    metavar="NAME,...",
    help="Offer the role in these namespaces. NAME- removes one. Default for a new offer: the namespace of the context.",
)
@click.option("-l", "--selector", metavar="SELECTOR", help="Offer it in the namespaces with these labels, also in later ones.")
@_subjects_option("--to", "requesters", "Who may request the role. A name without `user:` is a group. NAME- removes one.")
@_subjects_option("--approvers", "approvers", "Who may approve a request. No user can approve their own.")
@_subjects_option("--auto", "automatic", "Who gets the role without an approval, such as an on-call group.")
@click.option("--max-duration", type=length, metavar="DURATION", help="The longest access. Default for a new offer: 1h.")
@click.option(
    "--fail-safe/--no-fail-safe", default=None, help="Fail a permit whose timer is refused, instead of granting it without one."
)
@click.option(
    "--cluster-wide/--no-cluster-wide",
    default=None,
    help="Grant the role in the whole cluster, as a role for Nodes needs. -n then only says where users request it.",
)
@click.option(
    "--allow-lasting-access",
    is_flag=True,
    help="Offer a role that can create tokens, impersonate or write RBAC, such as edit. Its access can outlast a permit.",
)
@click.option("--name", default="", metavar="NAME", help="The name of the template. Default: the name of the role.")
@click.option("--replace", is_flag=True, help="Replace the options of an earlier run. Active permits continue.")
@click.option("--export", is_flag=True, help="Print the manifests for Git, and write nothing. They include the live offer.")
@click.option("--local", is_flag=True, help="With --export, read no cluster. That is the default without a kubeconfig.")
@scope_option
@account_options
@change_options
@cluster_options
@failing_plainly
def offer(
    role: str,
    namespaces: tuple[str, ...],
    selector: str | None,
    requesters: tuple[Subject, ...],
    approvers: tuple[Subject, ...],
    automatic: tuple[Subject, ...],
    max_duration: str | None,
    fail_safe: bool | None,
    cluster_wide: bool | None,
    allow_lasting_access: bool,
    name: str,
    replace: bool,
    export: bool,
    local: bool,
    **given: Any,
) -> int:
    """Let users request a ClusterRole in a namespace, for a limited time.

    The command writes a GlobalResourcePermitTemplate, its ServiceAccount, and a GlobalTenantResource that binds the requesters
    and the reviewers. It shows its plan and asks, as `copyhold apply` does. A request needs a reason, and its record is kept for
    at least 90 days. `copyhold delete grpt/NAME` removes all of it.

    In a second run, each flag changes only its own field. -n, --to, --approvers and --auto add names, and NAME- removes one.
    The plan lists the access that the run adds and removes.

    \b
    Examples:
      copyhold permit offer copyhold-incident -n shop --to devs --approvers sre --max-duration 4h
      copyhold permit offer admin -l stage=prod --auto oncall --allow-lasting-access
      copyhold permit offer view -n shop,billing --to user:ann --approvers user:bob --export
      copyhold permit offer node-reader -n ops --cluster-wide --to sre --approvers leads
      copyhold permit offer view --to qa,devs- --max-duration 2h

    \b
    Exit codes:
      0  success
      1  an error, a timeout, or no confirmation
      2  wrong usage
    """
    from copyhold.manager.cli.apply.export import has_kubeconfig
    from copyhold.manager.cli.apply.inputs import namespace_of, open_session
    from copyhold.manager.cli.copy.options import namespace_selector
    from copyhold.manager.cli.permit.offer.rules.offer_edit import Incomplete, OfferFlags, new_offer
    from copyhold.manager.cli.permit.offer.steps import export_offer, offer_role

    if namespaces and selector is not None:
        raise click.UsageError("choose the namespaces either with -n or with --selector")
    if local and not export:
        raise click.UsageError("--local writes nothing: add --export")
    name = name or re.sub(r"[^a-z0-9]+", "-", role.lower()).strip("-")
    if len(name) > _LONGEST_NAME or not re.fullmatch(r"[a-z0-9]+(-+[a-z0-9]+)*", name):
        raise click.UsageError(f"{name!r} cannot name the template: set --name to up to {_LONGEST_NAME} of a-z, 0-9 and -")
    options = Options(namespace="", **given)
    labels = None if selector is None else namespace_selector(selector, instead="-n")
    people = requesters, approvers, automatic
    flags = OfferFlags(name, role, namespaces, labels, *people, max_duration, fail_safe, cluster_wide, allow_lasting_access)
    has_cluster = not local and (options.kubeconfig is not None or options.context is not None or has_kubeconfig())

    async def work() -> int:
        try:
            if replace or not has_cluster:
                new_offer(flags, namespace_of(options))  # no live offer can complete the flags
            if export and not has_cluster:
                return await export_offer(flags, options)
            async with open_session(options) as session:
                return await offer_role(session, flags, options, replaces=replace, exports=export)
        except Incomplete as problem:
            raise click.UsageError(str(problem)) from None
        except Unavailable as problem:
            if export:
                problem.add_note("to print the manifests without the cluster, add --local")
            raise

    return in_loop(work())
