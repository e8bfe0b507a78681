"""Validates a permit's parameters against its template's `paramSchema`, with the same code and messages as for CRDs.

The schema describes one field, `params`. Errors therefore name `params.user`, and `metadata` is an ordinary name at its root.
"""

import json
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.apimachinery.crd import definition_schema, rules, structural
from copyhold.manager.apimachinery.kinds.customs import whole_numbers
from copyhold.manager.apimachinery.meta.causes import NOWHERE, TYPE_INVALID, invalid
from copyhold.manager.apimachinery.meta.schema import Schema
from copyhold.manager.apimachinery.meta.status import Cause
from copyhold.manager.permits.validation import schema_keywords

FIELD = "params"
PATH = "spec.paramSchema"
LARGEST = 65536
"""The maximum length of a schema as JSON."""
MOST = 10
"""The maximum number of errors that one message lists. Further errors are only counted."""
LONGEST = 256
"""The maximum length of one error, because messages appear in conditions and terminals."""
DEEPEST = 64
"""The maximum nesting depth of maps and lists. Deeper values could not be validated completely."""

_ROOT = f"#.properties[{FIELD}]"
_UNCHECKED = invalid(NOWHERE, None, structural.UNCHECKED)


def check_schema(schema: Any) -> None:
    """Raise Invalid unless the value is a valid `paramSchema`. The message has the path and a remedy."""
    _compile_schema(_schema_json(schema))


def validate(schema: Mapping[str, Any] | None, params: Mapping[str, Any] | None) -> Manifest:
    """Return the parameters with the schema's defaults. Raises Invalid for an invalid schema, or with each invalid parameter.

    Without a schema, no parameters are allowed. Unknown parameters are refused, unless the schema preserves unknown fields.
    """
    if schema is None:
        if params:
            raise _invalid_error([f"{FIELD}: the template takes no parameters: remove spec.{FIELD}"])
        return {}
    structure = _compile_schema(_schema_json(schema))
    _check_depth(params, FIELD)
    known, unknown = structural.prune(structure, whole_numbers({} if params is None else {FIELD: params}))
    filled = structural.default(structure, structural.drop_nulls(structure, known))
    if FIELD not in filled:
        filled = structural.default(structure, {FIELD: {}})
    causes = structural.validate(structure, filled)
    problems = [*_unknown_parameter_errors(unknown, causes), *(_line(cause) for cause in causes if cause != _UNCHECKED)]
    problems += _duplicate_item_errors(schema, filled[FIELD], FIELD)
    if problems:
        raise _invalid_error(problems)
    given: Manifest = filled[FIELD]
    return given


def _schema_json(schema: Any) -> str:
    _check_depth(schema, PATH)
    return json.dumps(schema)


def _check_depth(value: Any, path: str) -> None:
    level = [value]
    for _ in range(DEEPEST):
        holders = [one.values() if isinstance(one, Mapping) else one for one in level if isinstance(one, Mapping | list)]
        level = [below for holder in holders for below in holder]
        if not level:
            return
    raise _invalid_error([f"{path}: has more than {DEEPEST} levels: make it flatter"])


@lru_cache(maxsize=256)
def _compile_schema(text: str) -> Schema:
    """Parse the schema of the field `params`. The result is cached, so that its rules are compiled only once."""
    if len(text) > LARGEST:
        raise _invalid_error([f"{PATH}: has more than {LARGEST} characters as JSON: make it shorter"])
    raw = whole_numbers({"": json.loads(text)})[""]
    problems = list(schema_keywords.wrong(raw, PATH))
    if problems:
        raise _invalid_error(problems)
    schema = schema_keywords.plain(raw)
    if schema.get("type") != "object":
        raise _invalid_error([f"{PATH}.type: must be object: parameters have names"])
    whole = {"type": "object", "properties": {FIELD: schema}}
    causes = definition_schema.problems(whole, "#", status=False)
    if causes:
        raise _invalid_error(
            ": ".join(filter(None, (_line(one).replace(_ROOT, PATH), schema_keywords.remedy(one)))) for one in causes
        )
    structure = structural.read(whole)
    about_change = list(_transition_rule_errors(structure.properties[FIELD], PATH))
    if about_change:
        raise _invalid_error(about_change)
    return structure


def _transition_rule_errors(node: Schema, path: str) -> Iterator[str]:
    """Report the rules that use `oldSelf`. They would never run, because parameters are immutable."""
    for place, rule in enumerate(node.rules):
        known = rules.variables(node, rule, resource=node.embedded_resource)
        if "oldSelf" in rules.compiled(rule["rule"], known).names:
            at = f"{path}.{definition_schema.RULES}[{place}].rule"
            yield f"{at}: parameters are immutable, so there is no oldSelf: write the rule over self"
    for name, below in node.properties.items():
        yield from _transition_rule_errors(below, f"{path}.properties[{name}]")
    for word, each in (("items", node.items), ("additionalProperties", node.additional)):
        if each is not None:
            yield from _transition_rule_errors(each, f"{path}.{word}")


def _duplicate_item_errors(schema: Any, value: Any, path: str) -> Iterator[str]:
    """The violations of `uniqueItems`. CRDs forbid that keyword, because the API server would compare each pair of items."""
    if not isinstance(schema, Mapping):
        return
    if isinstance(value, Mapping):
        for name, inner in value.items():
            below = (schema.get("properties") or {}).get(name, schema.get("additionalProperties"))
            yield from _duplicate_item_errors(below, inner, f"{path}.{name}")
    first: dict[str, int] = {}
    for place, item in enumerate(value if isinstance(value, list) else ()):
        if schema.get("uniqueItems") and first.setdefault(json.dumps(item, sort_keys=True), place) != place:
            yield _shorten(f"{path}[{place}]: repeats an earlier item: remove it")
        yield from _duplicate_item_errors(schema.get("items"), item, f"{path}[{place}]")


def _unknown_parameter_errors(paths: Iterable[str], causes: Iterable[Cause]) -> Iterator[str]:
    """Report unknown parameters, except inside a value of the wrong type, which already has an error."""
    mistyped = [cause.field for cause in causes if cause.reason == TYPE_INVALID]
    for path in paths:
        if not any(path.startswith((f"{field}.", f"{field}[")) for field in mistyped):
            yield _shorten(f"{path}: unknown parameter: remove it, or correct its spelling")


def _line(cause: Cause) -> str:
    return _shorten(f"{cause.field}: {cause.message}" if cause.field else cause.message)


def _shorten(text: str) -> str:
    """Remove the middle of a long message, because the field is at the beginning and the reason is at the end."""
    half = LONGEST // 2
    return text if len(text) <= LONGEST else f"{text[: half - 1]}…{text[-half:]}"


def _invalid_error(problems: Iterable[str]) -> Invalid:
    said = list(problems)
    more = [f"and {len(said) - MOST} more"] if len(said) > MOST else []
    return Invalid(Reason.INVALID, "; ".join(said[:MOST] + more))
