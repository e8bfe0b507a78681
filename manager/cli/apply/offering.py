"""The steps of `copyhold permit offer`: check the role and the namespaces, build the objects, and apply or print them."""

from dataclasses import replace

from apis.copyhold.duration import extended_seconds
from apis.meta import Manifest
from apis.problems import Invalid
from apis.reasons import Reason
from manager.cli.apply.applying import apply_objects
from manager.cli.apply.exporting import as_files, export
from manager.cli.apply.options import Options
from manager.cli.apply.output import show, warn
from manager.cli.common import say
from manager.cli.plan_output import PlanLine
from manager.cli.plan_output.targets import row
from manager.client.apply.session import Forecast, Session
from manager.dryrun.user_reads import Unreadable
from manager.kube.resources import NAMESPACES, RBAC_RESOURCES
from policy.apply.offer import REQUESTER_ROLE, REVIEWER_ROLE, Offer, binder_of, offer_binder, offer_template, repeated
from policy.permits.permissions.risks import Risk, risks_of
from policy.plan.messages.failures import some
from policy.tenancy import reserved_namespaces, tenancy

INCIDENT_ROLE = "copyhold-incident"

_LASTING = (Risk.ESCALATE, Risk.GRANTS, Risk.SECRETS)


async def offer_role(session: Session, offer: Offer, options: Options, *, replaces: bool, exports: bool) -> int:
    """Apply or print the objects of an offer, and return the exit code."""
    default = session.planner.settings.permit_keep_for
    if default and extended_seconds(default) > extended_seconds(offer.keep_for):
        offer = replace(offer, keep_for=default)
    try:
        live = await session.read(offer_template(offer)), await session.read(binder_of(offer.name))
    except Unreadable as problem:
        remedy = "ask an administrator to run it, or write a ResourcePermitTemplate in your namespace and run `copyhold apply`"
        raise problem.reworded(f"{problem.denied}, a kind that this command writes: {remedy}") from None
    role = await _read_role(session, offer.role)
    await _check_namespaces(session, offer.namespaces)
    offer = repeated(offer, *live, replaces=replaces)

    parents = [offer_template(offer), offer_binder(offer)]
    for parent in parents:
        parent.kind.parse(parent.object)  # reports an invalid option
    warnings = _role_warnings(offer, role)
    if replaces and live[0] is not None:
        warnings.append("active permits continue, also for the people whom you remove: see `copyhold permit list -A`")
    if exports:
        warn(warnings)
        await export(session, parents, options)
        return 0

    async def review(_planned: Forecast) -> list[str]:
        return warnings

    show(_summary(offer))
    code = await apply_objects(session, as_files(parents), options, review=review)
    if code == 0 and not options.dry_run:
        namespace = min(offer.namespaces, default="NAMESPACE")
        say(f"To withdraw the offer, run `copyhold delete grpt/{offer.name}`. A requester runs:")
        say(f'  copyhold permit request {offer.name} -n {namespace} --reason "REASON"')
    return code


async def _read_role(session: Session, name: str) -> Manifest:
    role = await session.planner.reader.get(RBAC_RESOURCES["ClusterRole"], "", name)
    if role is None:
        raise Invalid(Reason.ABSENT, f"ClusterRole {name} does not exist: correct the name, or create it")
    return role


async def _check_namespaces(session: Session, names: tuple[str, ...]) -> None:
    found = [each for name in names if (each := await session.planner.reader.get(NAMESPACES, "", name, metadata=True))]
    world = tenancy((), found)
    if missing := sorted(set(names) - world.namespaces.keys()):
        raise Invalid(Reason.ABSENT, f"namespace {some(missing)} does not exist: correct -n, or create it")
    if reserved := sorted(reserved_namespaces(session.planner.accounts.manager_namespace, world).intersection(names)):
        raise Invalid(Reason.INVALID, f"namespace {some(reserved)} is reserved for Copyhold: remove it from -n")


def _role_warnings(offer: Offer, role: Manifest) -> list[str]:
    risks = [risk.label for risk in risks_of(role.get("rules") or ()) if risk in _LASTING]
    if not risks or offer.role == INCIDENT_ROLE:
        return []
    return [
        f"with the ClusterRole {offer.role}, a holder can keep access after the permit's end ({', '.join(risks)}): "
        f"for work on workloads, offer {INCIDENT_ROLE} instead"
    ]


def _summary(offer: Offer) -> list[PlanLine]:
    places = f"the namespaces with {offer.selector}" if offer.selector else some(sorted(set(offer.namespaces)), 10)
    people = {"request": offer.requesters, "approve": offer.approvers, "automatic": offer.automatic}
    roles = f"{REQUESTER_ROLE} and {REVIEWER_ROLE}" if offer.approvers else REQUESTER_ROLE
    return [
        PlanLine(f"Offer {offer.name}", "bold"),
        row("role", f"ClusterRole {offer.role} in {places}, for up to {offer.max_duration}", ""),
        *(row(verb, ", ".join(map(str, subjects)), "") for verb, subjects in people.items() if subjects),
        row("records", f"each request needs a reason, and is kept for {offer.keep_for}, unless its namespace is deleted", ""),
        row("note", f"the bindings of {roles} also apply to the other permit templates in these namespaces", "dim"),
        PlanLine(""),
    ]
