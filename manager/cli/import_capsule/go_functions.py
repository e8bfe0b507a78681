"""The functions of Capsule's Go templates as Jinja2 expressions."""

import re
from collections.abc import Callable, Sequence
from dataclasses import replace
from json import dumps

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.cli.import_capsule.go_values import STRING, STRINGS, Binding, Unconvertible, Value
from copyhold.manager.render.gosyntax import OTHERWISE
from copyhold.manager.render.gotemplate.capsule import ALIASES

YAML: Manifest = {"type": "yaml"}
"""The result of `quote`, `toJson` and `toYaml`. It keeps its meaning only if it is written without a further change."""

UUID = "deterministic_uuid"
SCALARS = ("string", "integer", "number", "boolean", "scalar", "")
_ONLY_TESTED: Manifest = {"type": "mixed"}
_BOOLEAN: Manifest = {"type": "boolean"}
_TEXT = ("string", "")
_DATA = (*SCALARS, "array", "object")

Doubt = Callable[[str], None]
"""Reports why an expression may give a different result than in Go.

The action is then refused, with the expression as the remedy.
"""


@value_class
class _Function:
    """A format string over the arguments, and their allowed types. If `types` is None, the result may differ from Go's."""

    form: str
    types: Sequence[Sequence[str]] | None
    result: Manifest
    binding: Binding = Binding.FILTER


_FUNCTIONS = {
    **{name: _Function(f"{{0}} | {name}", [_TEXT], STRING) for name in ("lower", "upper", "trim", "sha256sum")},
    "b64enc": _Function("{0} | b64encode", [_TEXT], STRING),
    "b64dec": _Function("{0} | b64decode", [_TEXT], STRING),
    "replace": _Function("{2} | replace({0}, {1})", [_TEXT] * 3, STRING),
    "trimPrefix": _Function("{1}.removeprefix({0})", [_TEXT] * 2, STRING, Binding.ATOM),
    "trimSuffix": _Function("{1}.removesuffix({0})", [_TEXT] * 2, STRING, Binding.ATOM),
    "hasPrefix": _Function("{1}.startswith({0})", [_TEXT] * 2, _BOOLEAN, Binding.ATOM),
    "hasSuffix": _Function("{1}.endswith({0})", [_TEXT] * 2, _BOOLEAN, Binding.ATOM),
    "contains": _Function("{0} in {1}", [_TEXT, ["string"]], _BOOLEAN, Binding.OPERATOR),
    "has": _Function('{0} ~ "" in {1}', [["string"], ["array"]], _BOOLEAN, Binding.OPERATOR),  # `~` fails for a missing value
    "hasKey": _Function("{1} in {0}", [["object"], ["string"]], _BOOLEAN, Binding.OPERATOR),
    "splitList": _Function("{1}.split({0})", [_TEXT] * 2, STRINGS, Binding.ATOM),
    "len": _Function("{0} | length", [["array", "object"]], {"type": "integer"}),
    "toString": _Function('{0} ~ ""', [SCALARS], STRING, Binding.OPERATOR),
    "toJson": _Function("{0} | tojson", [_DATA], YAML),
    **dict.fromkeys(("toYaml", "toYAML"), _Function("{0} | toyaml", [_DATA], YAML)),
    "trunc": _Function("{1}[:{0}]", None, STRING, Binding.ATOM),
    "title": _Function("{0} | title", None, STRING),
    "squote": _Function("{0} | tojson", None, YAML),
    "ternary": _Function("{0} if {2} else {1}", None, {}, Binding.OPERATOR),
    **{name: _Function(f"{{0}} | {name}", None, {}) for name in ("first", "last", "int")},
    **{
        name: _Function(f"{{0}} {sign} {{1}}", None, {}, Binding.OPERATOR)
        for name, sign in {"lt": "<", "le": "<=", "gt": ">", "ge": ">=", "add": "+", "sub": "-", "mul": "*"}.items()
    },
}

_REMEDIES = {
    "fail": "remove it, and refuse such parameters with x-kubernetes-validations in spec.paramSchema",
    "now": "use .request.timestamp",
}


def literal(value: str | int | bool) -> Value:
    """A constant."""
    kind = {str: "string", int: "integer", bool: "boolean"}[type(value)]
    return Value(dumps(value, ensure_ascii=False), {"type": kind}, literal=value)


def call(written: str, arguments: Sequence[Value], doubt: Doubt) -> Value:
    """The result of a function. Raises Unconvertible."""
    name = ALIASES.get(written, written)
    if (special := _SPECIAL.get(name)) and (result := special(name, arguments, doubt)):
        return result
    function = _FUNCTIONS.get(name)
    if function is None or len(set(re.findall(r"\{\d\}", function.form))) != len(arguments):
        instead = OTHERWISE.get(name, "the filters in the template reference")
        remedy = _REMEDIES.get(name, f"take the action out for the import, and use {instead} in the output")
        raise Unconvertible(f"this call of `{written}` cannot be converted: {remedy}")
    absent = any(one.nil and one.found for one in arguments)  # nil in Go, but an empty list in Jinja2
    if (
        absent
        or function.types is None
        or any(one.type not in types for one, types in zip(arguments, function.types, strict=True))
    ):
        doubt(f"`{written}` may give another result in Jinja2")
    codes = [
        one.within(Binding.FILTER if function.form.startswith(f"{{{at}}} |") else Binding.ATOM)
        for at, one in enumerate(arguments)
    ]
    return Value(function.form.format(*codes), function.result, function.binding)


def _index(name: str, arguments: Sequence[Value], doubt: Doubt) -> Value | None:
    """Convert `index` for constant keys only. For a computed key that is missing, Jinja2 could find a method of the map."""
    if len(arguments) < 2:
        return None
    value, *keys = arguments
    for key in keys:
        if type(key.literal) is int and key.literal >= 0 and value.type in ("array", ""):
            value = value.item(f"{value.found or value.within(Binding.ATOM)}[{key.code}]", defined=False)
        elif isinstance(key.literal, str):
            value = value.member(key.literal, nil=True)
        else:
            written = f"{value.within(Binding.ATOM)}[{key.code}]"
            doubt(f"`{name}` with this key may give another result in Jinja2")
            value = Value(written)
    return value


def _common(values: Sequence[Value]) -> Manifest:
    """The schema of a result that can be any of these values."""
    types = {one.type for one in values}
    if all(one.schema == values[0].schema for one in values) or types in ({"string"}, {"boolean"}):
        return values[0].schema
    return {} if types <= {*_TEXT} else {"type": "scalar"} if types <= {*SCALARS} else _ONLY_TESTED


def _logical(name: str, arguments: Sequence[Value], doubt: Doubt) -> Value | None:
    """`or` and `and` return one of their operands in both languages. So does `default`, which is `or` in the other order."""
    if len(arguments) < 2 or (name == "default" and len(arguments) > 2) or YAML in (one.schema for one in arguments):
        return None
    *first, last = reversed(arguments) if name == "default" else arguments
    if name == "default" and last.literal is None and not (last.defined and re.fullmatch(r"[\w.]+", last.code)):
        doubt("Go fails if the default value is missing, even where it is not needed")
    schema = _common(arguments)
    if name == "and" and any(one.nil for one in first):  # the result can be Go's nil
        schema = _ONLY_TESTED
    operands = [one.within(Binding.FILTER) for one in (*map(Value.tested, first), last)]
    code = (" and " if name == "and" else " or ").join(operands)
    return Value(code, schema, Binding.OPERATOR, defined=last.defined, nil=last.nil)


def _not(_: str, arguments: Sequence[Value], __: Doubt) -> Value | None:
    if len(arguments) != 1:
        return None
    return Value(f"not {arguments[0].tested().within(Binding.FILTER)}", _BOOLEAN, Binding.OPERATOR)


def _equal(name: str, arguments: Sequence[Value], doubt: Doubt) -> Value | None:
    """Go fails for values of different types, and Capsule reads every number of a parameter as a float."""
    if len(arguments) != 2:
        return None
    if {one.type for one in arguments} - {""} not in ({"string"}, {"boolean"}):
        doubt(f"`{name}` is converted only for two strings or two booleans")
    code = (" == " if name == "eq" else " != ").join(one.tested().within(Binding.FILTER) for one in arguments)
    return Value(code, _BOOLEAN, Binding.OPERATOR)


def _join(name: str, arguments: Sequence[Value], doubt: Doubt) -> Value | None:
    if len(arguments) != 2:
        return None
    separator, values = arguments
    if separator.type != "string" or values.type != "array" or values.item("").type != "string":
        doubt(f"`{name}` is converted only for a list of strings")
    return Value(f"{values.within(Binding.FILTER)} | join({separator.code})", STRING, Binding.FILTER)


def _quote(_: str, arguments: Sequence[Value], __: Doubt) -> Value | None:
    if len(arguments) != 1 or arguments[0].type not in SCALARS:
        return None
    (value,) = arguments
    text = value.within(Binding.FILTER) if value.type == "string" else f'({value.within(Binding.FILTER)} ~ "")'
    return Value(f"{text} | tojson", YAML, Binding.FILTER)


def _indent(name: str, arguments: Sequence[Value], doubt: Doubt) -> Value | None:
    if len(arguments) != 2 or type(width := arguments[0].literal) is not int or not 0 <= width < 256 or arguments[1].before:
        return None
    if arguments[1].schema is not YAML:
        doubt(f"after `{name}`, Capsule reads a string as YAML, but Copyhold keeps it a string")
    code = f"{arguments[1].within(Binding.FILTER)} | indent({width})"
    return Value(code, YAML, Binding.FILTER, before="\n" * (name == "nindent") + " " * width)


def _printf(_: str, arguments: Sequence[Value], __: Doubt) -> Value | None:
    """Convert `printf`, but only `%s` with strings."""
    if not arguments or not isinstance(form := arguments[0].literal, str):
        return None
    values = arguments[1:]
    if not form.count("%") == form.count("%s") == len(values) or any(one.type not in _TEXT for one in values):
        return None
    texts = [text and literal(text).code for text in form.split("%s")]
    parts = [part for text, one in zip(texts, values, strict=False) for part in (text, one.within(Binding.FILTER))]
    kept = [*filter(None, (*parts, texts[-1]))]
    return Value(" ~ ".join(kept + ['""'] * (2 - len(kept))), STRING, Binding.OPERATOR)


def _by_name(_: str, arguments: Sequence[Value], __: Doubt) -> Value | None:
    """A list of the context has one kind in one namespace, so at most one object has the name."""
    if len(arguments) != 2 or not arguments[1].found or arguments[0].type not in _TEXT:
        return None
    name, objects = arguments
    code = f'{objects.found} | selectattr("metadata.name", "eq", {name.code}) | first'
    return replace(objects.item(code, defined=False), binding=Binding.FILTER)


def _uuid(_: str, arguments: Sequence[Value], __: Doubt) -> Value | None:
    if any(one.type not in _TEXT for one in arguments):
        return None
    return Value(f"{UUID}({', '.join(one.code for one in arguments)}) | upper", STRING, Binding.FILTER)


_SPECIAL: dict[str, Callable[[str, Sequence[Value], Doubt], Value | None]] = {
    "index": _index,
    **dict.fromkeys(("and", "or", "default"), _logical),
    "not": _not,
    **dict.fromkeys(("eq", "ne"), _equal),
    "join": _join,
    "quote": _quote,
    **dict.fromkeys(("indent", "nindent"), _indent),
    "printf": _printf,
    "mustGetResourceByName": _by_name,
    "deterministicUUID": _uuid,
}
"""The functions that need more than a format string. Each returns None for arguments that it does not support."""
