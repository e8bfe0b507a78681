"""The arguments and the help text of `copyhold permit offer`."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import click

from manager.cli.apply.options import Options, change_options, scope_option, split_commas
from manager.cli.common import cluster_options, failing_plainly, in_loop
from manager.cli.permit.options import Named, length

if TYPE_CHECKING:
    from policy.apply.offer import Subject

_LONGEST_NAME = 40
"""The names of the permits and of their bindings add to it."""

_TEMPLATE_SYNTAX = re.compile(r"\{[{%#]")


def _literal(text: str) -> str:
    if _TEMPLATE_SYNTAX.search(text) or not text.isprintable():
        raise click.BadParameter(f"{text!r} has template syntax or a control character: write the template in a file instead")
    return text


def _subjects(context: click.Context, param: click.Parameter, values: tuple[str, ...]) -> tuple[Subject, ...]:
    from apis.copyhold.subject import SubjectKind
    from policy.apply.offer import Subject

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
    help="Offer the role in these namespaces. Default: the namespace of the context.",
)
@click.option("-l", "--selector", metavar="SELECTOR", help="Offer it in the namespaces with these labels, also in later ones.")
@_subjects_option("--to", "requesters", "Who may request the role. A name without `user:` is a group.")
@_subjects_option("--approvers", "approvers", "Who may approve a request. No user can approve their own.")
@_subjects_option("--auto", "automatic", "Who gets the role without an approval, such as an on-call group.")
@click.option("--max-duration", type=length, default="1h", show_default=True, metavar="DURATION", help="The longest access.")
@click.option("--fail-safe", is_flag=True, help="Let Kubernetes end the access even if Copyhold does not run.")
@click.option("--name", default="", metavar="NAME", help="The name of the template. Default: the name of the role.")
@click.option("--replace", is_flag=True, help="Replace the options of an earlier run. Active permits continue.")
@click.option("--export", is_flag=True, help="Print the manifests for Git, and write nothing.")
@scope_option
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
    max_duration: str,
    fail_safe: bool,
    name: str,
    replace: bool,
    export: bool,
    **given: Any,
) -> int:
    """Let users request a ClusterRole in a namespace, for a limited time.

    The command writes a GlobalResourcePermitTemplate, its ServiceAccount, and a GlobalTenantResource that binds the requesters
    and the reviewers. It shows its plan and asks, as `copyhold apply` does. A request needs a reason, and its record is kept for
    at least 90 days. A second run with another -n adds these namespaces. `copyhold delete grpt/NAME` removes all of it.

    \b
    Examples:
      copyhold permit offer edit -n shop --to devs --approvers sre --max-duration 4h
      copyhold permit offer copyhold-incident -l stage=prod --auto oncall --fail-safe
      copyhold permit offer view -n shop,billing --to user:ann --approvers user:bob --export

    \b
    Exit codes:
      0  success
      1  an error, a timeout, or no confirmation
      2  wrong usage
    """
    from manager.cli.apply.copying import namespace_selector
    from manager.cli.apply.inputs import namespace_of, opened
    from manager.cli.apply.offering import offer_role
    from policy.apply.offer import Offer

    if namespaces and selector is not None:
        raise click.UsageError("choose the namespaces either with -n or with --selector")
    if not requesters and not automatic:
        raise click.UsageError("name who may request the role with --to, or with --auto if they need no approval")
    if requesters and not approvers:
        raise click.UsageError("--to needs --approvers: name who may approve, or use --auto for access without an approval")
    name = name or re.sub(r"[^a-z0-9]+", "-", role.lower()).strip("-")
    if len(name) > _LONGEST_NAME or not re.fullmatch(r"[a-z0-9]+(-+[a-z0-9]+)*", name):
        raise click.UsageError(f"{name!r} cannot name the template: set --name to up to {_LONGEST_NAME} of a-z, 0-9 and -")
    options = Options(namespace="", **given)
    labels = None if selector is None else namespace_selector(selector, instead="-n")
    if labels is None and not namespaces:
        namespaces = (namespace_of(options),)
    request = Offer(name, role, namespaces, labels, requesters, approvers, automatic, max_duration, fail_safe=fail_safe)

    async def work() -> int:
        async with opened(options) as session:
            return await offer_role(session, request, options, replaces=replace, exports=export)

    return in_loop(work())
