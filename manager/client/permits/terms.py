"""Describes the roles, durations and approval rules of templates and permits."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.approval.approvals import required_approvals
from copyhold.policy.permits.approval.terms import AUTOMATIC_START_DELAY
from copyhold.policy.permits.templates.bound_roles import UNKNOWN_ROLE
from copyhold.policy.permits.templates.durations import default_duration, longest_duration


def terms(template: Manifest) -> Iterator[tuple[str, str]]:
    """The roles, durations and approval rules of an offered template, each with a label."""
    spec, roles = template.get("spec") or {}, template.get("roles", [UNKNOWN_ROLE])  # an older webhook lists no roles
    for role in roles:
        yield "binds", _role(role)
        yield from (("allows", text) for text in dict.fromkeys(map(_rule, role.get("rules") or ())))
    if not roles:
        yield "binds", "no role; its objects may grant access in other ways"
    rules, most = spec.get("approvals") or {}, longest_duration(spec)
    default = default_duration(spec) or "unlimited"
    yield "duration", f"{default} by default, {f'at most {most}' if most else 'no maximum'}"
    yield "approvals", "automatic" if rules.get("auto") else f"{required_approvals(rules)}, by {approvers(rules)}"
    yield from automatic_and_start(rules)
    for index, condition in enumerate(rules.get("conditionMessages") or rules.get("conditions") or ()):
        yield "or" if index else "condition", condition
    if rules.get("requireComment"):
        yield "comment", "required from each reviewer"
    if rules.get("reasonPattern"):
        yield "reason", f"required, must contain a match of {rules['reasonPattern']}"
    elif rules.get("requireReason"):
        yield "reason", "required"


def _role(role: Manifest) -> str:
    if role.get("unknown"):
        return "unknown roles, which the reviewer sees after rendering"
    kind, own = role.get("kind", "role"), role.get("ownRole")
    if "name" in role:
        text = f"{kind} {role['name']}{', which the template defines' if own else ''}"
    elif own:
        text = f"a {kind} that the template defines"
    elif "parameter" in role:
        choices = f": {', '.join(role['choices'])}" if "choices" in role else ""
        text = f"a {kind} chosen by the parameter {role['parameter']}{choices}"
    else:
        text = f"a {kind} whose name is known after rendering"
    return f"{text}, in the whole cluster" if role.get("clusterWide") else text


def _rule(rule: Manifest) -> str:
    if rule.get("unknown"):
        return "unknown permissions, which the reviewer sees after rendering"
    groups = rule.get("apiGroups") or [""]
    what = ", ".join([*rule.get("resources", ()), *rule.get("nonResourceURLs", ())])
    where = "" if groups == [""] else f" (API group {', '.join(group or 'core' for group in groups)})"
    return f"{', '.join(rule.get('verbs') or ())} on {what}{where}{', for named objects only' if rule.get('named') else ''}"


def automatic_and_start(rules: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Explain `autoIf` and `maxStartDelay`, each as a label and a text."""
    if rules.get("autoIf"):
        yield "automatic", f"approved at once if this is true, and otherwise reviewed: {rules['autoIf']}"
    if rules.get("maxStartDelay") or rules.get("auto"):
        yield "start", f"at most {rules.get('maxStartDelay') or AUTOMATIC_START_DELAY} after the request"
    elif rules.get("autoIf"):
        yield "start", f"at most {AUTOMATIC_START_DELAY} after the request, for an automatic approval"


def approvers(rules: Mapping[str, Any]) -> str:
    """Describe the approvers in these rules."""
    named: Sequence[Manifest] = rules.get("approvers") or ()
    if not named:
        return "any reviewer"
    return ", ".join(f"{each.get('kind', '')} {each.get('name', '')}" for each in named)
