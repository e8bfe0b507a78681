"""Checks that the permits of an offer can work: its role, its namespaces, its approvers and one rendered request."""

from collections.abc import Iterator

from copyhold.apis.copyhold.subject import SubjectKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.permit.offer.sample_request import render_sample
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.kube.resources import NAMESPACES, RBAC_RESOURCES
from copyhold.policy.offer import Offer
from copyhold.policy.permits.approval.approvable import count_eligible
from copyhold.policy.permits.approval.approvals import required_approvals
from copyhold.policy.permits.permissions.risks import Risk, risks_of
from copyhold.policy.permits.permissions.role_scope import reach_of
from copyhold.policy.tenancy import NAME_LABEL, is_reserved, labels_of, reserved_namespaces, tenancy
from copyhold.policy.wording.lists import some

INCIDENT_ROLE = "copyhold-incident"

_LASTING = {
    Risk.ESCALATE: "create ServiceAccount tokens, impersonate or escalate",
    Risk.GRANTS: "write roles, bindings or permit templates, or review permits",
}


async def check_offer(
    planner: Planner, offer: Offer, before: Offer | None, template: Parent, *, offline: bool, allows_lasting: bool
) -> list[str]:
    """Return warnings, or raise Invalid. A fault that `before` has too is a warning, so that a run can always remove people."""
    warnings: list[str] = []
    if not offline:
        is_new = before is None or (before.role, before.cluster_wide) != (offer.role, offer.cluster_wide)
        try:
            warnings += await _check_role(planner, offer, allows_lasting=allows_lasting or not is_new)
        except Invalid as problem:
            if is_new:
                raise
            warnings.append(str(problem))
    added = set(offer.namespaces) - set(before.namespaces if before else ())
    namespaces = _assumed_namespaces(offer) if offline else await _namespaces(planner, offer, added)
    reserved = reserved_namespaces(planner.accounts.manager_namespace, tenancy((), list(namespaces.values())))
    if own := sorted(reserved & added):
        raise Invalid(Reason.INVALID, f"namespace {some(own)} is reserved for Copyhold: remove it from -n")
    if not namespaces and not offline:
        warnings.append(f"no request was checked, because the cluster has none of {offer.places} now")

    special = {name for name in namespaces if is_reserved(name, reserved)}  # all others render alike
    for name in sorted(special) + sorted(namespaces.keys() - special)[:1]:
        try:
            await render_sample(planner, template, namespaces[name])
        except (Invalid, Blocked) as problem:
            if name in added and name in special:
                raise Invalid(
                    problem.reason, f"no request in namespace {name} can work, so remove it from -n: {problem}"
                ) from None
            warnings.append(f"a sample request in namespace {name} fails: {problem}")
    return [*warnings, *_check_approvers(offer, template, is_new=before is None)]


async def _check_role(planner: Planner, offer: Offer, *, allows_lasting: bool) -> list[str]:
    role = await planner.reader.get(RBAC_RESOURCES["ClusterRole"], "", offer.role)
    if role is None:
        raise Invalid(Reason.ABSENT, f"ClusterRole {offer.role} does not exist: correct the name, or create it")
    rules, warnings = role.get("rules") or (), []
    reach = reach_of(rules, {(each.group, each.plural): each.namespaced for each in await planner.reader.served()})
    if not rules:
        warnings.append(f"ClusterRole {offer.role} has no rules now, so a permit grants nothing")
    if reach.cluster_scoped and not offer.cluster_wide:
        fault = f"its rules for {some(reach.cluster_scoped)} apply only in the whole cluster"
        remedy = "to grant the whole role in all namespaces and for these, add --cluster-wide"
        if not reach.works_in_namespace:
            raise Invalid(
                Reason.CLUSTER_SCOPED, f"ClusterRole {offer.role} grants nothing in a namespace, because {fault}: {remedy}"
            )
        warnings.append(f"a permit grants only a part of ClusterRole {offer.role}, because {fault}")
    risks = risks_of(rules)
    if (ways := [way for risk, way in _LASTING.items() if risk in risks]) and not allows_lasting:
        fault = (
            f"a holder of the ClusterRole {offer.role} can {', and can '.join(ways)}, and so keep access after the permit's end"
        )
        other = "" if offer.cluster_wide else f"for work on workloads, offer {INCIDENT_ROLE} instead; "
        raise Invalid(Reason.INVALID, f"{fault}: {other}to offer this role, add --allow-lasting-access")
    if Risk.SECRETS in risks and not ways and (offer.role != INCIDENT_ROLE or offer.cluster_wide):
        warnings.append(f"with the ClusterRole {offer.role}, a holder can copy Secrets, which stay valid after the permit's end")
    if offer.cluster_wide and Risk.WORKLOADS in risks:
        warnings.append(f"with the ClusterRole {offer.role}, a holder can run Pods in kube-system, and so control the cluster")
    return warnings


def _assumed_namespaces(offer: Offer) -> dict[str, Manifest]:
    return {name: {"metadata": {"name": name, "labels": {NAME_LABEL: name}}} for name in offer.namespaces}


async def _namespaces(planner: Planner, offer: Offer, added: set[str]) -> dict[str, Manifest]:
    """The namespaces of the offer that exist. Raises Invalid unless the `added` ones do."""
    listing = await planner.reader.list(NAMESPACES, metadata=True)
    present = {each["metadata"]["name"]: each for each in listing.items}
    if missing := sorted(added - present.keys()):
        raise Invalid(Reason.ABSENT, f"namespace {some(missing)} does not exist: correct -n, or create it")
    if offer.selector:
        return {name: each for name, each in present.items() if offer.selector.matches(labels_of(each))}
    return {name: each for name, each in present.items() if name in offer.namespaces}


def _check_approvers(offer: Offer, template: Parent, *, is_new: bool) -> Iterator[str]:
    """The members of a group are unknown."""
    approvals = template.object["spec"]["approvals"]
    for requester in (each for each in offer.requesters if each.kind is SubjectKind.USER and each not in offer.automatic):
        eligible = count_eligible([approvals], {"spec": {"requester": {"name": requester.name, "type": "User"}}})
        if eligible is not None and eligible < required_approvals(approvals):
            fault = f"no request of {requester} can be approved, because users cannot approve their own: name a further approver"
            if is_new and offer.eligible == [requester]:
                raise Invalid(Reason.INVALID, fault)
            yield fault
