"""Validates a permit's parameters against its template's `paramSchema`, with the same code and messages as for CRDs.

The schema describes one field, `params`. Errors therefore name `params.user`, and `metadata` is an ordinary name at its root.
"""

import json
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from typing import Any

from apis.meta import Manifest
from apis.problems import Invalid
from apis.reasons import Reason
from manager.apimachinery.crd import definition_schema, rules, structural
from manager.apimachinery.kinds.customs import whole_numbers
from manager.apimachinery.meta.causes import NOWHERE, TYPE_INVALID, invalid
from manager.apimachinery.meta.schema import Schema
from manager.apimachinery.meta.status import Cause
from manager.permits.validation import schema_keywords

FIELD = "params"
PATH = "spec.paramSchema"
LARGEST = 65536
"""Characters of a schema as JSON."""
MOST = 10
"""Problems that one message lists; more are counted."""
LONGEST = 256
"""Characters of one problem: a message goes into conditions and to terminals."""
DEEPEST = 64
"""Levels of maps and lists within each other: what is deeper could not be looked at to its end."""

_ROOT = f"#.properties[{FIELD}]"
_UNCHECKED = invalid(NOWHERE, None, structural.UNCHECKED)


def check_schema(schema: Any) -> None:
    """Raise Invalid unless the value is a schema that parameters can be checked against; the message names path and remedy."""
    _structure(_written(schema))


def validate(schema: Mapping[str, Any] | None, params: Mapping[str, Any] | None) -> Manifest:
    """The parameters with the defaults of the schema. Raises Invalid, naming each wrong parameter, and for a wrong schema.

    Without a schema there are no parameters. What the schema does not describe is refused, unless it preserves unknown fields.
    """
    if schema is None:
        if params:
            raise _refused([f"{FIELD}: the template takes no parameters: remove spec.{FIELD}"])
        return {}
    structure = _structure(_written(schema))
    _check_depth(params, FIELD)
    known, unknown = structural.prune(structure, whole_numbers({} if params is None else {FIELD: params}))
    filled = structural.default(structure, structural.drop_nulls(structure, known))
    if FIELD not in filled:
        filled = structural.default(structure, {FIELD: {}})
    causes = structural.validate(structure, filled)
    problems = [*_unknown(unknown, causes), *(_line(cause) for cause in causes if cause != _UNCHECKED)]
    problems += _repeated(schema, filled[FIELD], FIELD)
    if problems:
        raise _refused(problems)
    given: Manifest = filled[FIELD]
    return given


def _written(schema: Any) -> str:
    _check_depth(schema, PATH)
    return json.dumps(schema)


def _check_depth(value: Any, path: str) -> None:
    level = [value]
    for _ in range(DEEPEST):
        holders = [one.values() if isinstance(one, Mapping) else one for one in level if isinstance(one, Mapping | list)]
        level = [below for holder in holders for below in holder]
        if not level:
            return
    raise _refused([f"{path}: has more than {DEEPEST} levels: make it flatter"])


@lru_cache(maxsize=256)
def _structure(text: str) -> Schema:
    """The schema of the one field, read; kept, so that its rules are compiled once."""
    if len(text) > LARGEST:
        raise _refused([f"{PATH}: has more than {LARGEST} characters as JSON: make it shorter"])
    raw = whole_numbers({"": json.loads(text)})[""]
    problems = list(schema_keywords.wrong(raw, PATH))
    if problems:
        raise _refused(problems)
    schema = schema_keywords.plain(raw)
    if schema.get("type") != "object":
        raise _refused([f"{PATH}.type: must be object: parameters have names"])
    whole = {"type": "object", "properties": {FIELD: schema}}
    causes = definition_schema.problems(whole, "#", status=False)
    if causes:
        raise _refused(": ".join(filter(None, (_line(one).replace(_ROOT, PATH), schema_keywords.remedy(one)))) for one in causes)
    structure = structural.read(whole)
    about_change = list(_about_change(structure.properties[FIELD], PATH))
    if about_change:
        raise _refused(about_change)
    return structure


def _about_change(node: Schema, path: str) -> Iterator[str]:
    """Rules that would never run."""
    for place, rule in enumerate(node.rules):
        known = rules.variables(node, rule, resource=node.embedded_resource)
        if "oldSelf" in rules.compiled(rule["rule"], known).names:
            at = f"{path}.{definition_schema.RULES}[{place}].rule"
            yield f"{at}: parameters are immutable, so there is no oldSelf: write the rule over self"
    for name, below in node.properties.items():
        yield from _about_change(below, f"{path}.properties[{name}]")
    for word, each in (("items", node.items), ("additionalProperties", node.additional)):
        if each is not None:
            yield from _about_change(each, f"{path}.{word}")


def _repeated(schema: Any, value: Any, path: str) -> Iterator[str]:
    """The violations of `uniqueItems`. CRDs forbid that keyword, because the API server would compare each pair of items."""
    if not isinstance(schema, Mapping):
        return
    if isinstance(value, Mapping):
        for name, inner in value.items():
            below = (schema.get("properties") or {}).get(name, schema.get("additionalProperties"))
            yield from _repeated(below, inner, f"{path}.{name}")
    first: dict[str, int] = {}
    for place, item in enumerate(value if isinstance(value, list) else ()):
        if schema.get("uniqueItems") and first.setdefault(json.dumps(item, sort_keys=True), place) != place:
            yield _cut(f"{path}[{place}]: repeats an earlier item: remove it")
        yield from _repeated(schema.get("items"), item, f"{path}[{place}]")


def _unknown(paths: Iterable[str], causes: Iterable[Cause]) -> Iterator[str]:
    """What the schema does not describe, but for what stands within a value of a wrong type, which is said already."""
    mistyped = [cause.field for cause in causes if cause.reason == TYPE_INVALID]
    for path in paths:
        if not any(path.startswith((f"{field}.", f"{field}[")) for field in mistyped):
            yield _cut(f"{path}: unknown parameter: remove it, or correct its spelling")


def _line(cause: Cause) -> str:
    return _cut(f"{cause.field}: {cause.message}" if cause.field else cause.message)


def _cut(text: str) -> str:
    """A long value is cut out of the middle: what is wrong stands at the beginning, and why at the end."""
    half = LONGEST // 2
    return text if len(text) <= LONGEST else f"{text[: half - 1]}…{text[-half:]}"


def _refused(problems: Iterable[str]) -> Invalid:
    said = list(problems)
    more = [f"and {len(said) - MOST} more"] if len(said) > MOST else []
    return Invalid(Reason.INVALID, "; ".join(said[:MOST] + more))
