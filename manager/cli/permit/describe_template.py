"""Formats permit templates for a requester: what they are for, what to provide, how long access lasts, and who approves."""

from collections.abc import Iterator, Sequence

from apis.copyhold.resourcepermit import TemplateKind
from apis.meta import Manifest
from manager.cli.permit.describe import StyledLine, approvers, automatic_and_start, fact
from manager.cli.permit.prompts import SchemaProperty, format_value, parameters
from policy.permits.approvals import required_approvals
from policy.permits.template_roles import UNKNOWN_ROLE


def describe_templates(templates: Sequence[Manifest]) -> Iterator[StyledLine]:
    """One block for each template, ordered by name. A local template precedes the global one that it hides."""
    local = {each["metadata"]["name"] for each in templates if each["kind"] == TemplateKind.LOCAL}
    for template in sorted(templates, key=lambda each: (each["metadata"]["name"], each["kind"] != TemplateKind.LOCAL)):
        name = template["metadata"]["name"]
        hint = "; request it with --global" if name in local else ""
        scope = "local" if template["kind"] == TemplateKind.LOCAL else f"global{hint}"
        yield StyledLine(f"{name} ({scope})", "bold")
        spec = template.get("spec") or {}
        description = filter(str.strip, (spec.get("description") or "").splitlines())
        yield from (fact("" if index else "purpose", line) for index, line in enumerate(description))
        yield from (fact(label, text) for label, text in terms(template))
        yield from (fact("param", _parameter(each)) for each in parameters(spec.get("paramSchema")))


def terms(template: Manifest) -> Iterator[tuple[str, str]]:
    """The roles, durations and approval rules of an offered template, each with a label."""
    spec, roles = template.get("spec") or {}, template.get("roles", [UNKNOWN_ROLE])  # an older webhook lists no roles
    for text in [*map(_role, roles)] or ["no role; its objects may grant access in other ways"]:
        yield "binds", text
    rules, most = spec.get("approvals") or {}, spec.get("maxDuration")
    default = spec.get("defaultDuration") or most or "unlimited"
    yield "duration", f"{default} by default, {f'at most {most}' if most else 'no maximum'}"
    yield "approvals", "automatic" if rules.get("auto") else f"{required_approvals(rules)}, by {approvers(rules)}"
    yield from automatic_and_start(rules)
    for index, condition in enumerate(rules.get("conditions") or ()):
        yield "or" if index else "condition", condition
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


def _parameter(parameter: SchemaProperty) -> str:
    if parameter.has_default:
        need = f"default {format_value(parameter.schema['default'])}"
    else:
        need = "required" if parameter.required else "optional"
    description = str(parameter.schema.get("description") or "").strip()
    return f"{parameter}, {need}{f': {description}' if description else ''}"
