"""Checks that a `paramSchema` uses only the keywords of structural schemas, each with a value of the right type.

Other JSON Schema 2020-12 keywords are rejected by name, because they would not be enforced. CRD validation checks the rest later.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from copyhold.manager.apimachinery.meta.causes import FORBIDDEN, REQUIRED, child, index, key
from copyhold.manager.apimachinery.meta.status import Cause
from copyhold.manager.permits.validation.forms import FORM, problem

DEEPEST = 24
"""The maximum nesting depth of a schema."""

PRESERVE = "x-kubernetes-preserve-unknown-fields"

_Check = Callable[[Any, str, int], Iterator[str]]


def wrong(raw: Any, path: str, depth: int = 0) -> Iterator[str]:
    """Yield `<path>: <remedy>` for each keyword of the schema at `path` that is unsupported or has an invalid value."""
    if not isinstance(raw, Mapping):
        yield f"{path}: must be a schema: a map with a type"
        return
    if depth > DEEPEST:
        yield f"{path}: has more than {DEEPEST} levels: make it flatter"
        return
    for word, value in raw.items():
        check = _WORDS.get(word)
        if check is None:
            yield f"{child(path, word)}: {_INSTEAD.get(word, 'unknown keyword: remove it, or correct its spelling')}"
        elif value is not None:
            yield from check(value, child(path, word), depth)
    if raw.get("additionalProperties") is False and raw.get(PRESERVE):
        yield f"{child(path, PRESERVE)}: contradicts additionalProperties: remove one of them"


def plain(raw: Mapping[str, Any], *, combined: bool = False, outer: Mapping[str, Any] | None = None) -> dict[str, Any]:
    """Return the schema with only the keywords of structural schemas.

    Form hints are removed. So is `additionalProperties: false`, because unknown parameters are always refused. `uniqueItems` is
    checked separately. Neither is true of a schema that is `combined` with others by `allOf`, `anyOf`, `oneOf` or `not`.
    `outer` then describes the same value outside these keywords.
    """
    dropped = (FORM, "$schema", "$comment", *(() if combined else ("uniqueItems",)))
    kept = {word: value for word, value in raw.items() if word not in dropped and value is not None}
    outer = (outer or {}) if combined else raw
    for word in ("items", "additionalProperties"):
        if isinstance(kept.get(word), Mapping):
            kept[word] = plain(kept[word], combined=combined, outer=outer.get(word) if word == "items" else None)
    if isinstance(kept.get("not"), Mapping):
        kept["not"] = plain(kept["not"], combined=True, outer=outer)
    for word in ("allOf", "anyOf", "oneOf"):
        if word in kept:
            kept[word] = [plain(each, combined=True, outer=outer) for each in kept[word]]
    if "properties" in kept:
        known = outer.get("properties") or {}
        kept["properties"] = {
            name: plain(each, combined=combined, outer=known.get(name)) for name, each in kept["properties"].items()
        }
    return _closed(kept, outer) if kept.get("additionalProperties") is False else kept


def _closed(schema: dict[str, Any], outer: Mapping[str, Any]) -> dict[str, Any]:
    """Replace `additionalProperties: false` by a ban of each other property. In a map it stays, and CRD validation refuses it."""
    if outer.get("additionalProperties") or outer.get(PRESERVE):
        return schema
    kept = {word: value for word, value in schema.items() if word != "additionalProperties"}
    bans = [{"not": {"required": [name]}} for name in outer.get("properties") or () if name not in schema.get("properties", ())]
    return kept | {"allOf": [*kept.get("allOf", ()), *bans]} if bans else kept


def remedy(cause: Cause) -> str:
    """The remedy for a keyword that CRD validation refuses, or "" if its message already has one."""
    *above, word = re.sub(r"\[[^\]]*\]", "", cause.field).split(".")
    if cause.reason == FORBIDDEN and {"allOf", "anyOf", "oneOf", "not"}.intersection(above):
        return f"move it out of {_COMBINING}"
    return _REMEDIES.get((word, cause.reason), "")


def _text(value: Any, path: str, _: int) -> Iterator[str]:
    if not isinstance(value, str):
        yield f"{path}: must be a string: put it in quotes"


def _one_of(*choices: str) -> _Check:
    def check(value: Any, path: str, _: int) -> Iterator[str]:
        if value not in choices:
            yield f"{path}: must be one of {', '.join(choices)}"

    return check


def _flag(value: Any, path: str, _: int) -> Iterator[str]:
    if not isinstance(value, bool):
        yield f"{path}: must be true or false, without quotes"


def _exclusive(value: Any, path: str, _: int) -> Iterator[str]:
    if not isinstance(value, bool):
        yield f"{path}: must be true or false: write the limit as minimum or maximum"


def _number(value: Any, path: str, _: int) -> Iterator[str]:
    if isinstance(value, bool) or not isinstance(value, int | float):
        yield f"{path}: must be a number, without quotes"


def _count(value: Any, path: str, _: int) -> Iterator[str]:
    if isinstance(value, bool) or not isinstance(value, int) or value < 0:
        yield f"{path}: must be an integer of 0 or more"


def _anything(_: Any, __: str, ___: int) -> Iterator[str]:
    return iter(())


def _type(value: Any, path: str, _: int) -> Iterator[str]:
    if not isinstance(value, str):
        yield f"{path}: must be one type: for null as well write nullable, for a number or a string x-kubernetes-int-or-string"


def _values(value: Any, path: str, _: int) -> Iterator[str]:
    if not isinstance(value, list):
        yield f"{path}: must be a list: begin each entry with `- `"


def _names(value: Any, path: str, _: int) -> Iterator[str]:
    if not isinstance(value, list) or not all(isinstance(each, str) for each in value):
        yield f"{path}: must be a list of names"


def _item(value: Any, path: str, depth: int) -> Iterator[str]:
    if isinstance(value, list):
        yield f"{path}: must be one schema, for all items"
    else:
        yield from wrong(value, path, depth + 1)


def _schema(value: Any, path: str, depth: int) -> Iterator[str]:
    yield from wrong(value, path, depth + 1)


def _schema_or_flag(value: Any, path: str, depth: int) -> Iterator[str]:
    if not isinstance(value, bool):
        yield from wrong(value, path, depth + 1)


def _schemas(value: Any, path: str, depth: int) -> Iterator[str]:
    if not isinstance(value, list):
        yield f"{path}: must be a list of schemas: begin each entry with `- `"
        return
    for place, each in enumerate(value):
        yield from wrong(each, index(path, place), depth + 1)


def _properties(value: Any, path: str, depth: int) -> Iterator[str]:
    if not isinstance(value, Mapping):
        yield f"{path}: must be a map of names and schemas"
        return
    for name, each in value.items():
        yield from wrong(each, key(path, name), depth + 1)


def _rules(value: Any, path: str, depth: int) -> Iterator[str]:
    if not isinstance(value, list):
        yield f"{path}: must be a list of rules: begin each entry with `- `"
        return
    for place, rule in enumerate(value):
        at = index(path, place)
        if not isinstance(rule, Mapping):
            yield f"{at}: must be a rule: a map with rule and message"
            continue
        for word, said in rule.items():
            check = _RULE_CHECKS.get(word)
            if check is None:
                yield f"{child(at, word)}: {_INSTEAD_IN_RULES.get(word, 'unknown keyword: remove it, or correct its spelling')}"
            elif said is not None:
                yield from check(said, child(at, word), depth)


def _form(value: Any, path: str, depth: int) -> Iterator[str]:
    if depth == 0:
        yield f"{path}: describes one parameter: move it to a property"
    elif said := problem(value, path):
        yield said


_RULE_CHECKS: dict[str, _Check] = {
    "rule": _text,
    "message": _text,
    "messageExpression": _text,
    "reason": _text,
    "fieldPath": _text,
}

_INSTEAD_IN_RULES = {"optionalOldSelf": "parameters are immutable, so there is no oldSelf: remove it"}

_WORDS: dict[str, _Check] = {
    "type": _type,
    **dict.fromkeys(("format", "title", "description", "pattern", "$schema", "$comment"), _text),
    "x-kubernetes-list-type": _one_of("atomic", "set", "map"),
    "x-kubernetes-map-type": _one_of("atomic", "granular"),
    **dict.fromkeys(("nullable", "uniqueItems", PRESERVE, "x-kubernetes-embedded-resource", "x-kubernetes-int-or-string"), _flag),
    **dict.fromkeys(("exclusiveMinimum", "exclusiveMaximum"), _exclusive),
    **dict.fromkeys(("minimum", "maximum", "multipleOf"), _number),
    **dict.fromkeys(("minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties"), _count),
    **dict.fromkeys(("default", "example"), _anything),
    "enum": _values,
    **dict.fromkeys(("required", "x-kubernetes-list-map-keys"), _names),
    "properties": _properties,
    "items": _item,
    "additionalProperties": _schema_or_flag,
    "not": _schema,
    **dict.fromkeys(("allOf", "anyOf", "oneOf"), _schemas),
    "x-kubernetes-validations": _rules,
    FORM: _form,
}

_COMBINING = "allOf, anyOf, oneOf and not"
_REMEDIES = {
    ("type", REQUIRED): f"add a type, or {PRESERVE}: true for any value",
    ("items", REQUIRED): "add the schema of the items, such as {type: string}",
    ("additionalProperties", FORBIDDEN): "remove additionalProperties or properties",
}

_USE_ADDITIONAL_PROPERTIES = (
    "not supported in structural schemas: write additionalProperties in place of properties, and a rule for the names"
)
_USE_RULE = f"not supported in structural schemas: write a rule in x-kubernetes-validations, outside {_COMBINING}"
_USE_INLINE_SCHEMA = "not supported in structural schemas: write the schema out where it is used"
_INSTEAD = {
    "const": "not supported in structural schemas: write enum with one value",
    **dict.fromkeys(("$ref", "$defs", "definitions", "$dynamicRef"), _USE_INLINE_SCHEMA),
    **dict.fromkeys(("$anchor", "$dynamicAnchor", "$id", "id"), "not supported in structural schemas: remove it"),
    **dict.fromkeys(("if", "then", "else", "dependentRequired", "dependentSchemas", "dependencies", "contains"), _USE_RULE),
    **dict.fromkeys(("minContains", "maxContains", "prefixItems", "additionalItems", "unevaluatedItems"), _USE_RULE),
    **dict.fromkeys(("patternProperties", "propertyNames"), _USE_ADDITIONAL_PROPERTIES),
    "unevaluatedProperties": "not supported in structural schemas: remove it; unknown parameters are always refused",
    "examples": "not supported in structural schemas: write example",
    "contentEncoding": "not supported in structural schemas: write format: byte for base64",
}
