"""Evaluates the validation rules of a CRD (`x-kubernetes-validations`), including transition rules that use old values."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import lru_cache
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.crd.correlation import Correlation, by_key, key_of
from copyhold.manager.apimachinery.crd.declared import declared
from copyhold.manager.apimachinery.crd.fieldpath import field_path
from copyhold.manager.apimachinery.crd.views import view
from copyhold.manager.apimachinery.meta import gocel
from copyhold.manager.apimachinery.meta.causes import NOWHERE, OMITTED, child, duplicate, forbidden, index, invalid, key, required
from copyhold.manager.apimachinery.meta.schema import ListType, Schema
from copyhold.manager.apimachinery.meta.status import Cause
from copyhold.policy import cel
from copyhold.policy.cel.budget import LIMIT, Budget
from copyhold.policy.cel.error import CelError, Exhausted
from copyhold.policy.cel.types import DYN, Type, optional_of
from copyhold.policy.cel.values import ABSENT, Optional

LONGEST_MESSAGE = 5120  # the maximum bytes of the result of a messageExpression
TOTAL = 10 * LIMIT  # the budget for all rules of one object, as in Kubernetes
SPENT = "validation failed due to running out of cost budget, no further validation rules will be run"
CANCELLED = "operation cancelled: actual cost limit exceeded"


@value_class
class _Rule:
    """A compiled rule, or its compile error."""

    raw: Mapping[str, Any]
    program: cel.Program | None = None
    message: cel.Program | None = None
    problem: str = ""

    @property
    def about_change(self) -> bool:
        return self.program is not None and "oldSelf" in self.program.names

    @property
    def said(self) -> str:
        """The rule's message, or its expression if it has none."""
        return str(self.raw.get("message") or self.raw["rule"]).strip()


@value_class
class _Node:
    """The rules of one schema node, and its children that have rules."""

    schema: Schema
    resource: bool
    rules: tuple[_Rule, ...]
    all_of: tuple[_Node, ...]
    properties: Mapping[str, _Node]
    additional: _Node | None
    items: _Node | None


@value_class
class _OldValue:
    """The correlation with the old value: the node's own, or else that of the nearest ancestor that has one."""

    own: Correlation | None = None
    above: Correlation | None = None

    def key(self, name: str) -> _OldValue:
        if self.own is None:
            return self
        if self.above is None and name in ("apiVersion", "kind"):
            return _OldValue()
        return _OldValue(self.own.key(name), self.own)

    def index(self, place: int) -> _OldValue:
        return self if self.own is None else _OldValue(self.own.index(place), self.own)

    @property
    def unchanged(self) -> bool:
        nearest = self.own or self.above
        return nearest is not None and nearest.unchanged()


class _ObjectBudget:
    """The remaining budget for the rules of one object. It stays empty after a rule is cancelled."""

    __slots__ = ("left",)

    def __init__(self) -> None:
        self.left = TOTAL

    def evaluate(self, program: cel.Program, bindings: Mapping[str, Any]) -> Any:
        """Run a program. Raises CelError, Exhausted."""
        budget = Budget(min(LIMIT, self.left))
        try:
            return program.evaluate(bindings, budget)
        except (TypeError, AttributeError, LookupError, ValueError) as error:
            # The program trusts the schema's types; a value that was stored under an older schema may have another.
            raise CelError("a value is not of the type that the schema declares") from error
        finally:
            self.left -= min(budget.spent, budget.limit)

    def emptied(self, rule: _Rule) -> str:
        """Empty the budget, so that no other rule runs, and return the message for the cancelled rule."""
        alone = self.left > 0
        self.left = -1
        return (
            f"'{CANCELLED}': no further validation rules will be run due to call cost exceeds limit for rule: {rule.said}"
            if alone
            else SPENT
        )


@value_class
class _Site:
    """A value with its rules, path, old value and remaining budget."""

    node: _Node
    value: Any
    old: Any
    path: str
    known: _OldValue
    purse: _ObjectBudget

    @property
    def field(self) -> str:
        return self.path or NOWHERE

    @property
    def kind(self) -> str:
        """The type name that replaces the value in the message of a rule that fails to run."""
        return "object" if self.node.resource else self.node.schema.type

    def under(self, name: str, path: str, node: _Node) -> _Site:
        """A field, or an entry of a map."""
        old = self.old.get(name) if isinstance(self.old, dict) else None
        return _Site(node, self.value[name], old, path, self.known.key(name), self.purse)


def present(schema: Schema) -> bool:
    """Return True if the schema has any validation rules."""
    return _compile_root(schema) is not None


def broken(schema: Schema, obj: Manifest, old: Manifest | None, root: Correlation | None) -> list[Cause]:
    """Return a cause for each rule that the object violates. Transition rules run only where there is an old value."""
    node = _compile_root(schema)
    return [] if node is None else _violations(_Site(node, obj, old, "", _OldValue(root), _ObjectBudget()))


def broken_by_default(schema: Schema, default: Any, path: str) -> list[Cause]:
    """Return a cause for each rule that a default violates. The defaults of nested fields are not applied first."""
    node = _compile(schema, schema, resource=False)
    return [] if node is None else _violations(_Site(node, default, None, path, _OldValue(), _ObjectBudget()))


@lru_cache(maxsize=256)
def _compile_root(schema: Schema) -> _Node | None:
    return _compile(schema, schema, resource=True)


def _compile(said: Schema, schema: Schema, *, resource: bool) -> _Node | None:
    """Compile the rules in `said` for values of `schema`. The two differ below `allOf`, which has no types."""
    properties = {
        name: node
        for name, each in said.properties.items()
        if name in schema.properties
        and (node := _compile(each, schema.properties[name], resource=schema.properties[name].embedded_resource))
    }
    both = said.additional is not None and schema.additional is not None
    additional = _compile(said.additional, schema.additional, resource=False) if both else None  # type: ignore[arg-type]
    both = said.items is not None and schema.items is not None
    items = _compile(said.items, schema.items, resource=False) if both else None  # type: ignore[arg-type]
    all_of = tuple(
        node for each in said.constraints.get("allOf", ()) if (node := _compile(each, schema, resource=resource)) is not None
    )
    rules = tuple(_rule(raw, variables(schema, raw, resource=resource)) for raw in said.rules)
    if not (rules or properties or additional or items or all_of):
        return None
    return _Node(schema, resource, rules, all_of, properties, additional, items)


def variables(schema: Schema, raw: Mapping[str, Any], *, resource: bool) -> dict[str, Type]:
    """Return the types of `self` and `oldSelf` for a rule of this node."""
    kind = declared(schema, resource=resource) or DYN
    return {"self": kind, "oldSelf": optional_of(kind) if raw.get("optionalOldSelf") else kind}


def compiled(text: str, known: Mapping[str, Type]) -> cel.Program:
    """Compile an expression of a rule. Raises CelError."""
    return cel.prepare(text, cel.Environment(known, cel.default()))


def _rule(raw: Mapping[str, Any], known: Mapping[str, Type]) -> _Rule:
    try:
        program = compiled(raw["rule"], known)
    except CelError as error:
        return _Rule(raw, problem=error.message)
    return _Rule(raw, program, _message_program(raw, known))


def _message_program(raw: Mapping[str, Any], known: Mapping[str, Type]) -> cel.Program | None:
    if not raw.get("messageExpression"):
        return None
    try:
        return compiled(raw["messageExpression"], known)
    except CelError:
        return None  # a new CRD is rejected for this; an existing one uses the plain message


def _violations(site: _Site) -> list[Cause]:
    """Evaluate the rules of a value and of its descendants."""
    if site.value is None or site.purse.left < 0:
        return []
    causes = _own_violations(site)
    for each in site.node.all_of:
        causes += _violations(replace(site, node=each, known=_OldValue(None, site.known.above)))
    for below in _children(site):
        causes += _violations(below)
    return causes


def _children(site: _Site) -> Iterator[_Site]:
    """Yield the children of a value that have rules."""
    node, value = site.node, site.value
    match value:
        case list() if node.items is not None:
            before = by_key(node.schema, site.old) if _is_map_list(node.schema) and isinstance(site.old, list) else {}
            for place, item in enumerate(value):
                old = before.get(key_of(node.schema, item))
                yield _Site(node.items, item, old, index(site.path, place), site.known.index(place), site.purse)
        case dict() if node.additional is not None:
            for name in value:
                yield site.under(name, key(site.path, name), node.additional)
        case dict():
            for name in value:
                if name in node.properties:
                    yield site.under(name, child(site.path, name), node.properties[name])


def _is_map_list(schema: Schema) -> bool:
    return schema.list_type == ListType.MAP and bool(schema.list_keys)


def _own_violations(site: _Site) -> list[Cause]:
    """Evaluate the rules of this node in order, until the budget is used up."""
    node, causes = site.node, list[Cause]()
    if not node.rules:
        return causes
    try:
        seen = view(node.schema, site.value, resource=node.resource)
        before = None if site.old is None else view(node.schema, site.old, resource=node.resource)
    except CelError as error:
        return [invalid(site.field, site.kind, _failure_message(error, node.rules[0]))]
    for rule in node.rules:
        cause = _evaluate_rule(rule, site, seen, before)
        if cause is not None:
            causes.append(cause)
        if site.purse.left < 0:
            break
    return causes


def _evaluate_rule(rule: _Rule, site: _Site, seen: Any, before: Any) -> Cause | None:
    if rule.program is None:
        return invalid(site.field, site.kind, f"rule compile error: {rule.problem}")
    if rule.about_change and before is None and not rule.raw.get("optionalOldSelf"):
        return None
    bindings = {"self": seen} | _old(rule, before)
    try:
        holds = site.purse.evaluate(rule.program, bindings)
    except Exhausted:
        return invalid(site.field, site.kind, site.purse.emptied(rule))
    except CelError as error:
        return invalid(site.field, site.kind, _failure_message(error, rule))
    if holds is True or (not rule.about_change and site.known.unchanged):
        return None
    return _violation(rule, site, bindings)


def _old(rule: _Rule, before: Any) -> dict[str, Any]:
    if rule.raw.get("optionalOldSelf"):
        return {"oldSelf": ABSENT if before is None else Optional(True, before)}
    return {} if before is None else {"oldSelf": before}


def _failure_message(error: CelError, rule: _Rule) -> str:
    said = gocel.failed(error)
    if said == "no such overload":
        return f"'{said}': call arguments did not match a supported operator, function or macro signature for rule: {rule.said}"
    return f"{said} evaluating rule: {rule.said}"


def _violation(rule: _Rule, site: _Site, bindings: Mapping[str, Any]) -> Cause:
    detail = _message(rule, site, bindings)
    below = field_path(rule.raw.get("fieldPath") or "")
    at = (child(site.path, below) if below else site.path) or NOWHERE
    shown = OMITTED if site.kind in ("object", "array") else site.value
    match rule.raw.get("reason"):
        case "FieldValueForbidden":
            return forbidden(at, detail)
        case "FieldValueRequired":
            return required(at, detail)
        case "FieldValueDuplicate":
            return duplicate(at, shown)
    return invalid(at, shown, detail)


def _message(rule: _Rule, site: _Site, bindings: Mapping[str, Any]) -> str:
    """Return the message of a violated rule. A messageExpression without a usable result is ignored."""
    otherwise = rule.said if rule.raw.get("message") else f"failed rule: {rule.said}"
    if rule.message is None:
        return otherwise
    try:
        said = site.purse.evaluate(rule.message, bindings)
    except CelError:
        return otherwise
    said = said.strip() if isinstance(said, str) else ""
    usable = said and "\n" not in said and len(said.encode()) <= LONGEST_MESSAGE
    return said if usable else otherwise
