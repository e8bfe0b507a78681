"""Finds the values of a namespaced instance that could inject YAML, or send a chart's credentials to another server.

A Go template inserts values as text, even between quotes.
"""

import re
from collections.abc import Iterator

from copyhold.apis.intent import Family
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, text_at

PUNCTUATION = "._-/:@=+"

_PLAIN = re.compile(rf"[\w{re.escape(PUNCTUATION)}]*")
_FIELDS = ("value", "defaultValue")
_REFERENCE = re.compile(r"\$\{+\s*([^{}]*?)\s*\}")
_REPOSITORY = ("resources", "helm", "chart", "repository")


def _values(instance: Parent) -> Iterator[tuple[str, str, str]]:
    """The name, the field and the text of each string that the instance sets."""
    for parameter in (instance.object.get("spec") or {}).get("parameters") or ():
        for field in _FIELDS:
            if isinstance(value := parameter.get(field), str):
                yield text_at(parameter, "name"), field, value


def _addressing(template: Manifest | None) -> set[str]:
    """The parameters in the `repoUrl` of a v1 chart that has credentials."""
    if template is None or not any(text_at(template, *_REPOSITORY, field, "name") for field in ("username", "password")):
        return set()
    return set(_REFERENCE.findall(text_at(template, *_REPOSITORY, "repoUrl")))


def _inserts_text(family: Family, template: Manifest) -> bool:
    if family is Family.V2:
        return bool(text_at(template, "spec", "gotemplate") or text_at(template, "spec", "helm", "valuesTemplate"))
    return bool(text_at(template, "resources", "gotemplate"))


def _rule_field(family: Family) -> str:
    """The field with which a Template's author takes responsibility for the values of a parameter."""
    return "type" if family is Family.V2 else "validation"


def unchecked_parameters(instance: Parent, template: Manifest | None, before: Parent | None = None) -> list[str]:
    """The parameters whose values admission refuses. A missing `template` could become any Go template.

    The values that the instance had `before` are accepted, as long as it names the same Template.
    """
    family = instance.kind.family
    if not instance.kind.namespaced:
        return []
    declaring = (template or {}).get("spec") if family is Family.V2 else template
    checked = {each.get("name") for each in (declaring or {}).get("parameters") or () if each.get(_rule_field(family))}
    known = set(_values(before)) if before is not None and before.template == instance.template else set()
    new = set(_values(instance)) - known
    refused = {name for name, _, _ in new} & _addressing(template)
    if template is None or _inserts_text(family, template):
        refused.update(name for name, _, value in new if not _PLAIN.fullmatch(value))
    return sorted(refused - checked)


def refusal(instance: Parent, name: str, template: Manifest | None) -> str:
    """The message for one of these parameters. It does not quote the value, which may be a password."""
    if name in _addressing(template):
        fault = f"spec.parameters: {name} chooses the server that gets the credentials of the Template's chart"
        return f"{instance}: {fault}: remove the parameter, or ask the Template's author to give it a `validation`"
    cause = (
        f"spec.parameters: the value of {name} has other characters than letters, digits and {PUNCTUATION},"
        " which can inject YAML into a Go template"
    )
    rule = f"a `{_rule_field(instance.kind.family)}`"
    if template is None:
        return f"{instance}: {cause}: remove them, or first create the Template, and give the parameter {rule} there"
    return f"{instance}: {cause}: remove them, or ask the Template's author to quote the parameter and to give it {rule}"
