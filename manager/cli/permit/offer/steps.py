"""The steps of `copyhold permit offer`: read the live offer, build and check the objects, and apply or print them."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.kind import Parent
from copyhold.apis.values import value_class
from copyhold.manager.cli.apply.export import as_files, export, export_from, without_cluster
from copyhold.manager.cli.apply.inputs import namespace_of
from copyhold.manager.cli.apply.options import Options
from copyhold.manager.cli.apply.output import show, warn
from copyhold.manager.cli.apply.rules.field_managers import after_apply
from copyhold.manager.cli.apply.session import Forecast, Session
from copyhold.manager.cli.apply.steps import apply_objects
from copyhold.manager.cli.permit.offer.checks import check_offer
from copyhold.manager.cli.permit.offer.rules.live_offer import (
    check_from_offer,
    edited_fields,
    offer_in,
    with_edits,
    without_old_automation,
)
from copyhold.manager.cli.permit.offer.rules.offer_edit import REMOVE, OfferFlags, edited_offer, gains, listed, new_offer
from copyhold.manager.cli.plan.output.targets import PlanLine, row
from copyhold.manager.cli.shared.terminal import say
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.common.frontends import plain
from copyhold.manager.dryrun.user_reads import Unreadable
from copyhold.policy.offer import TEMPLATE, Offer, binder_of, offer_binder, offer_template


@value_class
class _Draft:
    """An offer with its template and its binder. `kept` and `reset` name the fields that a user has set by hand."""

    offer: Offer
    parents: Sequence[Parent]
    before: Offer | None = None
    kept: Sequence[str] = ()
    reset: Sequence[str] = ()


async def offer_role(session: Session, flags: OfferFlags, options: Options, *, replaces: bool, exports: bool) -> int:
    """Apply or print the objects of an offer, and return the exit code."""
    draft = await _draft(session, flags, options, replaces=replaces)
    offer = draft.offer
    warnings = await _check(session.planner, draft, flags, offline=False)
    if exports:
        if draft.before is not None and not replaces:
            say(f"copyhold: note: the output includes the live offer {offer.name} of {session.server}, with {offer.places}")
            say("copyhold: note: to print only the flags of this command, add --local")
        for line in _changes(draft):
            say(line.text)
        warn(warnings)
        await export(session, draft.parents, options)
        return 0

    async def review(_planned: Forecast) -> list[str]:
        return warnings

    show(_summary(draft))
    code = await apply_objects(session, as_files(draft.parents), options, review=review)
    if code == 0 and not options.dry_run:
        namespace = min(offer.namespaces, default="NAMESPACE")
        say(f"To withdraw the offer, run `copyhold delete grpt/{offer.name}`. A requester runs:")
        say(f'  copyhold permit request {offer.name} -n {namespace} --reason "REASON"')
    return code


async def export_offer(flags: OfferFlags, options: Options) -> int:
    """Print the objects of an offer without reading a cluster, and return the exit code."""
    async with without_cluster() as planner:
        draft = _new_draft(planner, flags, options)
        warn(await _check(planner, draft, flags, offline=True))
        say("copyhold: note: no cluster is read: the role and the namespaces are not checked, and a live offer is not included")
        await export_from(planner, draft.parents, options)
    return 0


def _new_draft(planner: Planner, flags: OfferFlags, options: Options) -> _Draft:
    offer, default = new_offer(flags, namespace_of(options)), planner.settings.permit_keep_for
    if default and extended_seconds(default) > extended_seconds(offer.keep_for):
        offer = replace(offer, keep_for=default)
    return _Draft(offer, [offer_template(offer), offer_binder(offer)])


async def _draft(session: Session, flags: OfferFlags, options: Options, *, replaces: bool) -> _Draft:
    try:
        template, binder = await session.read(Parent.named(TEMPLATE, "", flags.name)), await session.read(binder_of(flags.name))
    except Unreadable as problem:
        remedy = (
            "ask an administrator to run it, or write a ResourcePermitTemplate in your namespace, "
            "with a Role and a RoleBinding as its targets, and run `copyhold apply`"
        )
        raise problem.reworded(f"{problem.denied}, a kind that this command writes: {remedy}") from None
    for each in filter(None, (template, binder)):
        check_from_offer(each, flags.name)
    if template is None:
        return _new_draft(session.planner, flags, options)

    before = offer_in(template, binder)
    offer = _new_draft(session.planner, flags, options).offer if replaces else edited_offer(before, flags)
    parents: list[Parent] = []
    kept, reset = list[str](), list[str]()
    for wanted, live in ((offer_template(offer), template), (offer_binder(offer), binder)):
        parent = wanted if replaces or live is None else with_edits(wanted, live, before)
        parents.append(without_old_automation(parent, template) if live is template else parent)
        if live is not None:
            result = Parent(live.kind, after_apply(live.object, parents[-1].object))
            staying = edited_fields(result, offer)
            kept += [f"{path} of {live}" for path in staying]
            reset += [f"{path} of {live}" for path in edited_fields(live, before) if path not in staying]
    return _Draft(offer, parents, before, kept, reset)


async def _check(planner: Planner, draft: _Draft, flags: OfferFlags, *, offline: bool) -> list[str]:
    offer, before = draft.offer, draft.before
    for parent in draft.parents:
        parent.kind.parse(parent.object)  # reports an invalid option
    warnings = await check_offer(planner, offer, before, draft.parents[0], offline=offline, allows_lasting=flags.allows_lasting)
    added = {*offer.eligible, *offer.approvers} - ({*before.eligible, *before.approvers} if before else set())
    if literal := sorted(each for each in added if each.name.endswith(REMOVE)):
        warnings.append(plain(f"this run defines the whole offer, so the hyphen is part of the name in {listed(literal)}"))
    if before is not None and any(gains(offer, before)):
        warnings.append("active permits continue, also for the people whom you remove: see `copyhold permit list -A`")
    return warnings


def _summary(draft: _Draft) -> Iterator[PlanLine]:
    offer = draft.offer
    people = {"request": offer.requesters, "approve": offer.approvers, "automatic": offer.automatic}
    yield PlanLine(f"Offer {offer.name}", "bold")
    yield row("role", f"ClusterRole {offer.role} in {offer.reach}, for up to {offer.limit}", "")
    if offer.cluster_wide:
        yield row("where", f"users request and review it in {offer.places}, which does not limit the access", "yellow")
    yield from (row(verb, listed(subjects), "") for verb, subjects in people.items() if subjects)
    if offer.keep_for:
        yield row("records", f"each request needs a reason, and is kept for {offer.keep_for}", "")
    yield from _changes(draft)
    yield PlanLine("")


def _changes(draft: _Draft) -> Iterator[PlanLine]:
    if draft.before is not None:
        yield from (row("adds", text, "bold yellow") for text in gains(draft.before, draft.offer))
        yield from (row("removes", text, "green") for text in gains(draft.offer, draft.before))
    yield from (row("resets", f"{field}, which was set by hand", "bold yellow") for field in draft.reset)
    yield from (row("keeps", f"{field}, which was set by hand", "") for field in draft.kept)
