"""Formats permit templates for a requester: what they are for, what to provide, how long access lasts, and who approves."""

from collections.abc import Iterator, Sequence

from copyhold.apis.copyhold.resourcepermit import TemplateKind
from copyhold.apis.meta import Manifest
from copyhold.manager.cli.permit.describe import StyledLine, fact
from copyhold.manager.client.permits.parameters import SchemaProperty, format_value, parameters
from copyhold.manager.client.permits.terms import terms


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


def _parameter(parameter: SchemaProperty) -> str:
    if parameter.has_default:
        need = f"default {format_value(parameter.schema['default'])}"
    else:
        need = "required" if parameter.required else "optional"
    description = str(parameter.schema.get("description") or "").strip()
    return f"{parameter}, {need}{f': {description}' if description else ''}"
