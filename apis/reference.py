"""Generates the Markdown API reference from the CRD schemas."""

from collections.abc import Iterable, Iterator
from typing import Any

from apis.crd import crd
from apis.intent import Family
from apis.kind import Kind

Schema = dict[str, Any]

INTRODUCTION = """# Reference

Every field of every kind, as `kubectl explain` shows it: the native kinds, and those of Template Operator, which `--family` adds.
Written from the models by `make docs`; edit those, not this page.
"""
_TOP = ("apiVersion", "kind", "metadata")


def reference(kinds: Iterable[Kind]) -> str:
    """Return the whole page, with one section per kind in the given order."""
    return "\n".join([INTRODUCTION, *(_chapter(kind) for kind in kinds)])


def _chapter(kind: Kind) -> str:
    definition = crd(kind)["spec"]
    names = definition["names"]
    schema = definition["versions"][0]["schema"]["openAPIV3Schema"]
    short = f", short {', '.join(f'`{name}`' for name in names['shortNames'])}" if names.get("shortNames") else ""
    scope = "namespaced" if kind.namespaced else "cluster-scoped"
    rows = [row for part in schema["properties"] if part not in _TOP for row in _field(schema, part, "")]
    rules = [f"- `{path or '.'}`: {message}" for path, message in _rules(schema, "")]
    return "\n".join(
        [
            f"## {_heading(kind)}",
            "",
            f"`{kind.api_version}`, {scope}{short}. {schema.get('description', '')}",
            "",
            "| field | type | default | |",
            "| --- | --- | --- | --- |",
            *rows,
            "",
            *(["Rules that the server checks:", "", *rules, ""] if rules else []),
        ]
    )


def _heading(kind: Kind) -> str:
    """Kinds outside copyhold.dev are qualified by their API group, because several share a name."""
    return kind.kind if kind.family is Family.NATIVE else str(kind)


def _field(parent: Schema, name: str, prefix: str) -> Iterator[str]:
    schema = parent["properties"][name]
    path = f"{prefix}{name}"
    needed = " (required)" if name in parent.get("required", ()) else ""
    default = f"`{_yaml(schema['default'])}`" if "default" in schema and schema["default"] != {} else ""
    yield f"| `{path}` | {_type(schema)}{needed} | {default} | {_cell(schema.get('description', ''))} |"
    inner, mark = _inner(schema)
    for child in inner.get("properties", {}):
        yield from _field(inner, child, f"{path}{mark}.")


def _inner(schema: Schema) -> tuple[Schema, str]:
    """Return the schema whose fields are listed under a field, and the path suffix for a list (`[]`) or a map (`.*`)."""
    if schema.get("type") == "array":
        inner, mark = _inner(schema["items"])
        return inner, f"[]{mark}"
    if isinstance(schema.get("additionalProperties"), dict):
        inner, mark = _inner(schema["additionalProperties"])
        return inner, f".*{mark}"
    return schema, ""


def _type(schema: Schema) -> str:
    if schema.get("type") == "array":
        return f"list of {_type(schema['items'])}"
    if isinstance(schema.get("additionalProperties"), dict):
        return f"map to {_type(schema['additionalProperties'])}"
    if "enum" in schema:
        return " or ".join(f"`{value}`" for value in schema["enum"])
    return str(schema.get("type") or "anything")


def _rules(schema: Schema, path: str) -> Iterator[tuple[str, str]]:
    for rule in schema.get("x-kubernetes-validations", ()):
        yield path, _cell(rule.get("message") or rule["rule"])
    for name, child in schema.get("properties", {}).items():
        yield from _rules(child, f"{path}.{name}")
    for key, mark in (("items", "[]"), ("additionalProperties", ".*")):
        if isinstance(schema.get(key), dict):
            yield from _rules(schema[key], f"{path}{mark}")


def _yaml(value: Any) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def _cell(text: str) -> str:
    return " ".join(text.split()).replace("|", "\\|")
