"""The admission checks for a new permit, in this order. Pure.

1. The template's current generation is Ready, and the template may be used in the permit's namespace.
2. The parameters match the template's schema.
3. The duration is within the template's limit, and the start time is in the future and not too late.
4. The permit has the reason that the template demands.
5. An approval is possible. Whatever depends on the snapshot is checked later, after rendering.
"""

from datetime import datetime
from typing import Any

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.copyhold.resourcepermit import KIND, ResourcePermitSpec
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.permits.validation.params import validate
from copyhold.manager.permits.validation.template import EVERYWHERE, GLOBAL
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.kube.timestamps import format_time, parse_time
from copyhold.policy.permits.approval.approvable import check_new, check_reason
from copyhold.policy.permits.approval.terms import check_start
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.templates.durations import certain_data, data_refusal, longest_duration


def spec_of(permit: Manifest) -> ResourcePermitSpec:
    """Parse the spec. Raises Refused (422) with every invalid field, because the API server has not validated it yet."""
    try:
        spec: ResourcePermitSpec = KIND.parse(permit).spec
    except Invalid as problem:
        raise Refused(422, str(problem)) from problem
    return spec


def check_creation(permit: Manifest, template: Manifest, now: datetime) -> None:
    """Raise Refused unless the permit, with its requester, can be created from the template. `now` is the API server's time."""
    spec, offer = spec_of(permit), template.get("spec") or {}
    check_offered(template, permit["metadata"]["namespace"])
    _check_params(template, permit["spec"].get("params"))
    _check_duration(spec.duration, offer)
    _check_start(spec.start_time, now)
    approvals, name = offer.get("approvals") or {}, template["metadata"]["name"]
    check_start(approvals, permit["spec"], now, automatic=bool(approvals.get("auto")))
    check_reason(approvals, spec.reason, name)
    # The API server sets the creation time after admission.
    check_new(approvals, permit | {"metadata": permit["metadata"] | {"creationTimestamp": format_time(now)}}, name, now)


def check_offered(template: Manifest, namespace: str) -> None:
    """Raise Refused unless the template's current generation is Ready, and the template may be used in the namespace."""
    metadata, status = template["metadata"], template.get("status") or {}
    name, everywhere = metadata["name"], template["kind"] == GLOBAL
    ready = ready_of(status)
    selecting = everywhere and ready.get("reason") != Reason.IMPERSONATION_FAILED
    what = f"template {name} namespace selection" if selecting else f"template {name}"
    if metadata.get("deletionTimestamp"):
        raise Refused(409, f"template {name} is being deleted: name another in spec.template")
    if status.get("observedGeneration") != metadata.get("generation"):
        raise Refused(409, f"{what} is not ready: the template has just been written, try again in a moment")
    if ready.get("status") != "True":
        raise Refused(409, f"{what} is not ready: {ready.get('message') or 'it has no Ready condition'}")
    selected = status.get("namespaces") or ()
    if everywhere and EVERYWHERE not in selected and namespace not in selected:
        raise Refused(
            403,
            f"template {name} is not available in namespace {namespace}: spec.namespaceSelectors of the template must select it",
        )


def _check_params(template: Manifest, params: Any) -> None:
    try:
        validate((template.get("spec") or {}).get("paramSchema"), params)
    except Invalid as problem:
        raise Refused(422, f"parameters for template {template['metadata']['name']} are invalid: {problem}") from problem


def _check_duration(wanted: str | None, offer: Manifest) -> None:
    most = longest_duration(offer)
    if wanted is not None and most is not None and not 0 < extended_seconds(wanted) <= extended_seconds(most):  # 0 has no end
        limit = most if offer.get("maxDuration") else f"{most}, which is the default"
        remedy = f"request at most {most}" + ("" if extended_seconds(wanted) else "; a duration of 0 means no end")
        raise Refused(422, f"spec.duration: requested duration {wanted} exceeds template maxDuration {limit}: {remedy}")
    if refusal := data_refusal(offer, wanted, certain_data(offer)):
        raise Refused(422, refusal)


def _check_start(start: str | None, now: datetime) -> None:
    if start is None:
        return
    try:
        at = parse_time(start)
    except ValueError as error:
        raise Refused(422, f"spec.startTime: {error}") from error
    if at <= now:
        raise Refused(422, f"spec.startTime: start time {start} must be in the future: omit it to start on approval")
