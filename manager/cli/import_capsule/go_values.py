"""The data that a Go template of a Capsule permit can read, as Jinja2 expressions with their types.

Capsule fails on a missing key. An expression must fail there too, because an empty list or a skipped `if` can grant more.
"""

from collections.abc import Mapping
from dataclasses import field, replace
from enum import IntEnum
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.render import names
from copyhold.policy.capsule.permit_model import Reference, Spec
from copyhold.policy.capsule.permit_template import PRESERVE, Form

STRING: Manifest = {"type": "string"}
STRINGS: Manifest = {"type": "array", "items": STRING}
_STRING_MAP = {"type": "object", "additionalProperties": STRING}
_REQUEST = {"name": STRING, "username": STRING, "groups": STRINGS, "timestamp": STRING}


class Unconvertible(Exception):
    """An action has no Jinja2 form. The message has the remedy."""


class Binding(IntEnum):
    """How loosely an expression binds, which decides where it needs parentheses."""

    ATOM = 0
    FILTER = 1
    OPERATOR = 2


@value_class
class Value:
    """A Jinja2 expression. `schema` is the JSON Schema of its result, and is empty if the type is unknown."""

    code: str
    schema: Manifest = field(default_factory=dict)
    binding: Binding = Binding.ATOM
    defined: bool = True  # false if it can be undefined, which Jinja2 notices only when the value is used
    nil: bool = False  # where Jinja2 has an undefined value, Go has nil and no error
    members: Mapping[str, Value] | None = None  # for the maps that only Capsule has, such as the root
    rest: Value | None = None  # the map that has the other members
    found: str = ""  # for a list of the context: the expression that also accepts an empty list
    literal: Any = None
    before: str = ""  # the text that `nindent` writes before the value

    @property
    def type(self) -> str:
        """The type of the result, or "" if it is unknown."""
        return str(self.schema.get("type") or "")

    def within(self, binding: Binding) -> str:
        """The code as an operand."""
        if self.members is not None:
            raise Unconvertible("Jinja2 has no such map: read its fields one by one")
        return self.code if self.binding <= binding else f"({self.code})"

    def tested(self) -> Value:
        """The value for a place where Go accepts nil."""
        return Value(f"{self.within(Binding.FILTER)} | default(none)", self.schema, Binding.FILTER) if self.nil else self

    def member(self, name: str, *, nil: bool = False) -> Value:
        """The field `name`. With `nil`, as Go's `index` reads it."""
        if self.members is not None:
            if member := self.members.get(name):
                return replace(member, code=member.found, nil=not member.defined) if nil and member.found else member
            if self.rest is None:
                raise Unconvertible(f"`{name}` is not defined here: use one of {', '.join(self.members) or 'the indexes'}")
            return self.rest.member(name, nil=nil)
        schema, required = _member_schema(self.schema, name), self.defined and name in _listed(self.schema, "required")
        if schema.get("nullable"):
            raise Unconvertible(f"Go and Jinja2 write null differently: remove `nullable` from the parameter `{name}`")
        if hasattr(dict, name) and not required:
            raise Unconvertible(f"Jinja2 would read a method if `{name}` is missing: rename it, or list it under `required`")
        return Value(self.within(Binding.ATOM) + names.field(name), schema, defined=required, nil=nil and not required)

    def item(self, code: str, *, defined: bool = True) -> Value:
        """An item of this list or a value of this map, which `code` reads."""
        schema = self.schema.get("items" if self.type == "array" else "additionalProperties")
        if not isinstance(schema, dict) or self.schema.get("properties"):
            schema = {}
        if schema.get("nullable"):
            raise Unconvertible("Go and Jinja2 write null differently: remove `nullable` from the items")
        return Value(code, schema, defined=defined)


def _listed(schema: Manifest, word: str) -> Any:
    """A list or map of a schema that has not been validated yet."""
    value = schema.get(word)
    return value if isinstance(value, dict | list) else ()


def _member_schema(schema: Manifest, name: str) -> Manifest:
    properties = schema.get("properties")
    found = (properties if isinstance(properties, dict) else {}).get(name, schema.get("additionalProperties"))
    if isinstance(found, dict):
        return found
    if found or schema.get(PRESERVE) or not schema.get("type"):
        return {}
    if schema.get("properties") is _REQUEST:
        raise Unconvertible(f"the request has no field `{name}`: use one of {', '.join(_REQUEST)}")
    raise Unconvertible(f"`{name}` is not defined: correct its spelling, or add it to the properties in spec.paramSchema")


def root(spec: Spec, form: Form) -> Value:
    """Go's `$`. A target has the parameters and the indexes there, and a `template` has maps of them."""
    params = Value("params", spec.param_schema or {"type": "object"})
    context = {one.index: _context(one) for one in spec.context.resources}
    request = Value("request", {"type": "object", "properties": _REQUEST, "required": list(_REQUEST)})
    if form is Form.TEMPLATE:
        resources = Value("", members={"resources": Value("", members=context)})
        return Value("", members={"params": params, "request": request, "context": resources})
    return Value("", members={} if form is Form.QUERY else context | {"request": request}, rest=params)


def _context(reference: Reference) -> Value:
    """Capsule omits the index if it finds no object, so reading it fails. The first item of an empty list fails too."""
    metadata = {"name": STRING, "namespace": STRING, "labels": _STRING_MAP, "annotations": _STRING_MAP}
    fields = {"metadata": {"properties": metadata, "required": ["name"]}}
    data = {"data": _STRING_MAP} if reference.kind in ("ConfigMap", "Secret") else {}
    schema = {"type": "array", "items": {"properties": fields | data, "required": ["metadata"]}}
    code = f"context{names.field(reference.index)}"
    if reference.name and not reference.optional:
        return Value(code, schema, found=code)
    return Value(f"({code} or {code}[0])", schema, defined=False, found=code)
