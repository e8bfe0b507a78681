"""Finds the values of a namespaced instance that could inject YAML. A Go template inserts them as text, even between quotes."""

import re
from collections.abc import Iterator

from apis.intent import Family
from apis.kind import Parent
from apis.meta import Manifest, text_at

PUNCTUATION = "._-/:@=+"

_PLAIN = re.compile(rf"[\w{re.escape(PUNCTUATION)}]*")
_FIELDS = ("value", "defaultValue")


def _special_values(instance: Parent) -> Iterator[tuple[str, str, str]]:
    """The name, the field and the text of each value that has other characters than letters, digits and `PUNCTUATION`."""
    for parameter in (instance.object.get("spec") or {}).get("parameters") or ():
        for field in _FIELDS:
            if not _PLAIN.fullmatch(value := text_at(parameter, field)):
                yield text_at(parameter, "name"), field, value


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
    if not instance.kind.namespaced or (template is not None and not _inserts_text(family, template)):
        return []
    declaring = (template or {}).get("spec") if family is Family.V2 else template
    checked = {each.get("name") for each in (declaring or {}).get("parameters") or () if each.get(_rule_field(family))}
    known = set(_special_values(before)) if before is not None and before.template == instance.template else set()
    return sorted({name for name, _, _ in set(_special_values(instance)) - known} - checked)


def refusal(instance: Parent, name: str, *, has_template: bool) -> str:
    """The message for one of these parameters. It does not quote the value, which may be a password."""
    cause = (
        f"spec.parameters: the value of {name} has other characters than letters, digits and {PUNCTUATION},"
        " which can inject YAML into a Go template"
    )
    rule = f"a `{_rule_field(instance.kind.family)}`"
    if not has_template:
        return f"{instance}: {cause}: remove them, or first create the Template, and give the parameter {rule} there"
    return f"{instance}: {cause}: remove them, or ask the Template's author to quote the parameter and to give it {rule}"
