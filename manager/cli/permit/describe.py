"""Formats a permit as lines of text, with Secret values shown as digests.

The content comes from users, so `plain` neutralizes terminal control characters when a line is printed.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from datetime import datetime
from typing import Any, NamedTuple

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Key, Manifest
from copyhold.manager.cli.permit import grants as grant_lines
from copyhold.manager.client.permits.terms import approvers, automatic_and_start
from copyhold.manager.common.yaml_writer import compact_yaml
from copyhold.manager.permits.status import count_approvals, digest_of, obstacle, phase_of, place_of, status_of, time_left, who
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.permits.activation.fail_safe import timer_note, without_timers
from copyhold.policy.permits.audit.ending import ending_of
from copyhold.policy.permits.audit.excess import excess_of
from copyhold.policy.permits.end.remains import titles
from copyhold.policy.permits.end.sessions import session_warning
from copyhold.policy.permits.end.untraceable import untraceable_note
from copyhold.policy.permits.exceptions.preview import NEEDS_CONTROLLER, lost_values, needs_controller
from copyhold.policy.permits.permissions.access import access_of, for_review, large_bindings, namespaces_of, plain_binding
from copyhold.policy.permits.permissions.grants import amounts_to_all
from copyhold.policy.permits.permissions.risks import risks_of
from copyhold.policy.permits.permissions.roles import RoleKey
from copyhold.policy.permits.status.fields import active_of, time_limit
from copyhold.policy.permits.status.period import period_of


class StyledLine(NamedTuple):
    """One line of text, and how it is coloured on a terminal."""

    text: str
    style: str = ""


STYLES: Mapping[str, str] = {
    Phase.REQUESTED: "yellow",
    Phase.PENDING: "yellow",
    Phase.APPROVED: "green",
    Phase.ACTIVE: "bold green",
    Phase.DENIED: "red",
    Phase.FAILED: "bold red",
    Phase.RETRYING: "yellow",
    Phase.EXPIRED: "dim",
}
_PREVIEW: Mapping[str, str] = {
    "Create": "green",
    "Adopt": "green",
    "Patch": "yellow",
    "Skip": "dim",
    "Conflict": "bold red",
    "Forbidden": "bold red",
}


def whole(permit: Manifest, now: datetime, *, verbose: bool = True) -> Iterator[StyledLine]:
    """The description of a permit for a reviewer, without the audit trail. Unless `verbose`, a large role takes one line."""
    folded = {} if verbose else large_bindings(status_of(permit))
    yield StyledLine(f"ResourcePermit {place_of(permit)}", "bold")
    yield from _access(permit)
    yield from _warnings(status_of(permit))
    yield from facts(permit, now)
    yield from _failure(status_of(permit))
    yield from _remains(status_of(permit))
    yield from _added_grants(status_of(permit))
    yield from _manifests(status_of(permit), folded)
    yield from _preview(status_of(permit))
    yield from _grants(status_of(permit), folded)
    yield from _approvals(permit)


def _access(permit: Manifest) -> Iterator[StyledLine]:
    status = for_review(status_of(permit))
    if not status.get("request"):
        return
    grants = [*(status.get("grants") or ()), *(active_of(status).get("addedGrants") or ())]
    roles = ", ".join(str(role) for role, _ in access_of(permit).roles)
    yield fact("role", roles or ("unknown: see the grants" if grants else "none"), "bold")
    yield from (fact("risk", f"{risk.label}: {risk.explanation}", "red") for risk in risks_of(grants))
    if grants:
        yield fact("where", ", ".join(namespaces_of(grants)) or "the whole cluster")


def _warnings(status: Manifest) -> Iterator[StyledLine]:
    yield from (fact("finding", f"{each.summary} {each.remedy}", "bold red") for each in excess_of(status))
    if warning := session_warning(status):
        yield fact("sessions", warning, "yellow")
    note = untraceable_note(status)
    if status.get("phase") == Phase.EXPIRED and note not in ready_of(status).get("message", ""):  # `facts` has that message
        yield fact("note", note, "yellow")


def facts(permit: Manifest, now: datetime) -> Iterator[StyledLine]:
    """The summary of a permit: its phase, its request and its times."""
    phase = phase_of(permit)
    ready = ready_of(status_of(permit))
    said = f": {ready['message']}" if ready.get("message") else ""
    yield fact("phase", f"{phase or 'not reconciled yet'}{said}", "bold red" if obstacle(permit) else STYLES.get(phase, ""))
    for word, text in (*_spec_facts(permit), *_status_facts(permit, now)):
        if text:
            yield fact(word, text)


def fact(word: str, text: str, style: str = "") -> StyledLine:
    """One indented line with a label."""
    return StyledLine(f"  {word:<10} {text}", style)


def _spec_facts(permit: Manifest) -> Iterator[tuple[str, str]]:
    spec, request = permit.get("spec") or {}, status_of(permit).get("request") or {}
    requester = spec.get("requester") or {}
    groups = f", in {', '.join(map(str, requester['groups']))}" if requester.get("groups") else ""
    yield "requester", f"{who(requester)}{groups}" if requester else ""
    yield "reason", str(spec.get("reason") or "")
    template = spec.get("template") or {}
    generation = (request.get("template") or {}).get("generation")
    taken = f", as of generation {generation}" if generation is not None else ""
    yield "template", f"{template.get('kind', '')} {template.get('name', '')}{taken}"
    yield "params", _flow_yaml(spec["params"]) if spec.get("params") else ""
    yield "extends", str(spec.get("extends") or "")


def _status_facts(permit: Manifest, now: datetime) -> Iterator[tuple[str, str]]:
    status = status_of(permit)
    request = status.get("request") or {}
    account = request.get("impersonation") or status.get("serviceAccount") or {}
    yield "runner", f"ServiceAccount {account.get('namespace', '')}/{account.get('name', '')}" if account else ""
    yield "duration", f"{time_limit(request) or 'until a user ends it'}{_max_duration_note(request)}" if request else ""
    yield "start", f"not before {request['startTime']}" if request.get("startTime") else ""
    yield "active", _describe_period(status) if active_of(status) else ""
    yield "ending", str(ending_of(permit))
    yield "left", time_left(permit, now)
    yield "kept", _describe_retention(status)
    yield "digest", digest_of(permit)


def _describe_period(status: Manifest) -> str:
    active = active_of(status)
    expected = "its targets are revoked" if status.get("phase") == Phase.EXPIRED else active.get("until") or "a user ends it"
    return f"from {active.get('from')} until {period_of(status).end or expected}"


def _max_duration_note(request: Manifest) -> str:
    return f" (at most {request['maxDuration']})" if request.get("maxDuration") else ""


def _describe_retention(status: Manifest) -> str:
    if status.get("keepUntil"):
        return f"as a record until {status['keepUntil']}"
    keep = (status.get("request") or {}).get("keepFor")
    return f"as a record for {keep} after its end" if keep else ""


def _flow_yaml(value: Any) -> str:
    return compact_yaml(value, flow=True, sort_keys=True).strip()


def _failure(status: Manifest) -> Iterator[StyledLine]:
    failure = status.get("failure")
    if failure and status.get("phase") in (Phase.FAILED, Phase.RETRYING):
        yield StyledLine("failure", "bold")
        yield StyledLine(f"  {failure.get('stage', '')}: {failure.get('reason', '')}: {failure.get('message', '')}", "bold red")
        yield StyledLine(f"  after a successful retry, the phase is {failure.get('retryPhase', '')}")


def _remains(status: Manifest) -> Iterator[StyledLine]:
    remains = active_of(status).get("remains")
    if not remains:
        return
    names = titles(remains.get("objects") or ())
    yield StyledLine("objects that can grant access, written by any user during the permit", "bold")
    yield from (StyledLine(f"  {name}", "bold red") for name in names)
    if not names:
        yield StyledLine("  none found", "dim")
    if more := remains["count"] - len(names):
        yield StyledLine(f"  and {more} more", "bold red")
    yield from (StyledLine(f"  not checked: {each}", "yellow") for each in remains.get("unchecked") or ())


def _added_grants(status: Manifest) -> Iterator[StyledLine]:
    if grants := active_of(status).get("addedGrants"):
        yield StyledLine("grants that were not approved, from a role that changed", "bold")
        yield from (StyledLine(f"  {grant_lines.line(grant)}", "bold red") for grant in grants)


def _manifests(status: Manifest, folded: Mapping[str, RoleKey]) -> Iterator[StyledLine]:
    groups = (without_timers(status).get("request") or {}).get("resources") or ()
    if groups:
        yield StyledLine("manifests", "bold")
    for group in groups:
        yield StyledLine(f"  # group {group.get('name', '')}{_policy(group.get('policy') or {})}", "dim")
        for target in group.get("targets") or ():
            if (name := plain_binding(target)) in folded:
                yield StyledLine(f"  {name}")
                continue
            yield StyledLine("  ---", "dim")
            yield from (StyledLine(f"  {line}") for line in compact_yaml(target).splitlines())


def _policy(policy: Manifest) -> str:
    words = [f"{key}: {_flow_yaml(policy[key]).removesuffix('...').strip()}" for key in sorted(policy)]
    return f" ({', '.join(words)})" if words else ""


def _preview(status: Manifest) -> Iterator[StyledLine]:
    rows = without_timers(status).get("preview") or ()
    if rows:
        yield StyledLine("preview", "bold")
    for row in rows:
        verb = str(row.get("verb") or "")
        key = Key(row.get("group") or "", row.get("kind") or "", row.get("namespace") or "", row.get("name") or "")
        message = f": {row['message']}" if row.get("message") else ""
        style = _PREVIEW.get(verb, "")
        yield StyledLine(f"  {verb.lower():<9} {key}{message}", style)
        yield from (StyledLine(f"            {path}", style) for path in row.get("paths") or ())
        taken = "is owned by another field manager" if verb == "Conflict" else "is taken from another field manager"
        yield from (StyledLine(f"            {field} {taken}", "bold red") for field in row.get("taken") or ())
        yield from (StyledLine(f"            {text}", "bold red") for text in (*lost_values(row), *row.get("blocks", ())))
        yield from (StyledLine(f"            {text}", "bold yellow") for text in row.get("overrides") or ())
    if any(map(needs_controller, rows)):
        yield StyledLine(f"  {NEEDS_CONTROLLER}", "dim")
    if note := timer_note(status):
        yield StyledLine(f"  {note}")


def _grants(status: Manifest, folded: Mapping[str, RoleKey]) -> Iterator[StyledLine]:
    grants = for_review(status).get("grants") or ()
    if not (status.get("request") or {}).get("resources"):
        return
    yield StyledLine("grants", "bold")
    if not grants:
        yield StyledLine("  no permissions", "dim")
    sizes = Counter((grant["subject"], grant["via"], grant.get("namespace")) for grant in grants if grant.get("via") in folded)
    for (subject, via, namespace), size in sizes.items():
        where = namespace or "the whole cluster"
        yield StyledLine(f"  {subject} gets {folded[via]} in {where}: {size} rules, which --verbose lists")
    for grant in (grant for grant in grants if grant.get("via") not in folded):
        yield StyledLine(f"  {grant_lines.line(grant)}", "bold red" if amounts_to_all(grant) else "")


def _approvals(permit: Manifest) -> Iterator[StyledLine]:
    status = status_of(permit)
    rules = (status.get("request") or {}).get("approvals")
    if rules is None:
        return
    given = (status.get("review") or {}).get("approvals") or ()
    yield StyledLine("approvals", "bold")
    if rules.get("auto"):
        yield StyledLine("  approved without a reviewer, if a condition is true")
    else:
        yield StyledLine(f"  {count_approvals(permit)}, by {approvers(rules)}")
    yield from (fact(label, text) for label, text in automatic_and_start(rules))
    for condition in rules.get("conditions") or ():
        yield StyledLine(f"  condition  {condition}")
    for approval in given:
        message = f": {approval['message']}" if approval.get("message") else ""
        stale = "" if approval.get("digest") == digest_of(permit) else " (for an earlier digest)"
        yield StyledLine(
            f"  {approval.get('time', '')} {who(approval.get('reviewer'))}{message}{stale}", "dim" if stale else "green"
        )
    review = status.get("review") or {}
    if review.get("verdict") == "Denied":
        yield StyledLine(f"  denied by {who(review.get('reviewer'))}: {review.get('message') or 'no message'}", "red")
