"""Formats permit templates for a requester: what to provide, how long access lasts, and who approves."""

from collections.abc import Iterator, Sequence

from apis.copyhold.resourcepermit import TemplateKind
from apis.meta import Manifest
from manager.cli.permit.describe import StyledLine, approvers, fact
from manager.cli.permit.prompts import SchemaProperty, format_value, parameters
from policy.permits.approvals import required_approvals


def describe_templates(templates: Sequence[Manifest]) -> Iterator[StyledLine]:
    """One block for each template, ordered by name. A local template precedes the global one that it hides."""
    local = {each["metadata"]["name"] for each in templates if each["kind"] == TemplateKind.LOCAL}
    for template in sorted(templates, key=lambda each: (each["metadata"]["name"], each["kind"] != TemplateKind.LOCAL)):
        name = template["metadata"]["name"]
        hint = "; request it with --global" if name in local else ""
        scope = "local" if template["kind"] == TemplateKind.LOCAL else f"global{hint}"
        yield StyledLine(f"{name} ({scope})", "bold")
        spec = template.get("spec") or {}
        yield from (fact(label, text) for label, text in terms(spec))
        yield from (fact("param", _parameter(each)) for each in parameters(spec.get("paramSchema")))


def terms(spec: Manifest) -> Iterator[tuple[str, str]]:
    """The durations and approval rules of a template, each with a label."""
    rules, most = spec.get("approvals") or {}, spec.get("maxDuration")
    default = spec.get("defaultDuration") or most or "unlimited"
    yield "duration", f"{default} by default, {f'at most {most}' if most else 'no maximum'}"
    yield "approvals", "automatic" if rules.get("auto") else f"{required_approvals(rules)}, by {approvers(rules)}"
    for index, condition in enumerate(rules.get("conditions") or ()):
        yield "or" if index else "condition", condition
    if rules.get("reasonPattern"):
        yield "reason", f"required, must contain a match of {rules['reasonPattern']}"
    elif rules.get("requireReason"):
        yield "reason", "required"


def _parameter(parameter: SchemaProperty) -> str:
    if parameter.has_default:
        need = f"default {format_value(parameter.schema['default'])}"
    else:
        need = "required" if parameter.required else "optional"
    description = str(parameter.schema.get("description") or "").strip()
    return f"{parameter}, {need}{f': {description}' if description else ''}"
