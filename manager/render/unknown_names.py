"""Explains a variable, field, filter or test that a Jinja2 template uses and that does not exist.

A message quotes only the template's own text, and keys of objects that are known not to be Secrets.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from jinja2 import nodes

from copyhold.apis.advice import advised
from copyhold.apis.suggest import closest, did_you_mean
from copyhold.apis.values import value_class
from copyhold.manager.render import gosyntax
from copyhold.manager.render.functions import CLOCKED, FILTERS, GLOBALS
from copyhold.manager.render.names import REQUEST_FIELDS, Names, field

Step = str | int

VARIABLES = frozenset({"params", "request", "context", "namespace", "tenant", "parent", "item"})

LITERAL = "if the text is not meant for Jinja2, put it between {% raw %} and {% endraw %}, or set `engine: none` on the group"
"""The remedy for text that another program is meant to read, such as an alert rule or a dashboard."""

_OPTIONAL = "if it is optional, use `is defined` or `default`"
_ABSENT = {
    "tenant": "it exists only if the scope is Namespace or Tenant",
    "namespace": "it exists only if the scope is Namespace or AllNamespaces",
    "item": "it exists only in a group with forEach, and not in the query of forEach itself",
    "params": "it exists only in permit templates",
    "request": "it exists only in permit templates; for Kyverno's `request.object`, use `namespace`, or `item` with forEach",
}
_KUBERNETES = frozenset({"apiVersion", "kind", "metadata", "name", "namespace", "labels", "annotations", "uid", "spec", "data"})
"""Field names that reveal nothing about an object."""

_UNKNOWN = object()
_STRICT_FILTERS = frozenset({"lower", "upper", "trim", "replace", "tojson"})
"""Common filters that fail for an undefined value."""


@value_class
class Access:
    """A chain of constant fields and indexes after a variable, such as `context.secrets[0].data`."""

    steps: tuple[Step, ...]
    line: int


def accesses(tree: nodes.Template) -> tuple[Access, ...]:
    """Every chain in a template, with each of its prefixes."""
    found = ((_steps(node), node.lineno) for node in tree.find_all((nodes.Getattr, nodes.Getitem)))
    return tuple(Access(steps, line) for steps, line in found if steps)


def _steps(node: nodes.Node) -> tuple[Step, ...]:
    if isinstance(node, nodes.Name):
        return (node.name,)
    if isinstance(node, nodes.Getattr) and (before := _steps(node.node)):
        return (*before, node.attr)
    if isinstance(node, nodes.Getitem) and isinstance(node.arg, nodes.Const) and (before := _steps(node.node)):
        return (*before, node.arg.value)
    return ()


def always_printed(tree: nodes.Template) -> Iterator[Access]:
    """The chains that a template prints outside of any condition, loop or macro, and without a default."""
    for output in tree.body:
        for printed in output.nodes if isinstance(output, nodes.Output) else ():
            node: nodes.Node = printed
            while isinstance(node, nodes.Filter) and node.name in _STRICT_FILTERS and node.node is not None:
                node = node.node
            if steps := _steps(node):
                yield Access(steps, node.lineno)


def absent_in_permits(steps: tuple[Step, ...], names: Names) -> str:
    """The message for a chain from `request`, `params` or `tenant` that no permit of a template has, or ""."""
    variable, name = steps[0], steps[1] if len(steps) > 1 else None
    if variable == "tenant":
        return "`tenant` is not defined: a permit template has no Tenant, so use `namespace` or `request.namespace`"
    if not isinstance(name, str) or hasattr(dict, name) or (variable == "params" and not names.has_only_params):
        return ""
    known = REQUEST_FIELDS if variable == "request" else names.params or ()
    if name in known:
        return ""
    head = f"`{_format_path(steps[:2])}` is not defined"
    if meant := closest(name, known) or next((each for each in known if each.startswith(name)), ""):
        return advised(head, f"did you mean `{_format_path((variable, meant))}`?")
    return advised(head, f"its fields are {_format_names(known)}" if variable == "request" else "add it to spec.paramSchema")


def unknown_variable(name: str, source: str, names: Names) -> str:
    """The message for a name that is neither a variable nor a function."""
    head = f"`{name}` is not defined"
    if variable := names.variable_with(name):
        return advised(head, f"did you mean `{variable}{field(name)}`?")
    if name in _ABSENT:
        is_placeholder = re.search(rf"\{{\{{\s*(?={name})(?:tenant\.name|namespace)\s*\}}\}}", source)
        return advised(head, _ABSENT[name] + (f". {gosyntax.CONVERTER}" if is_placeholder else ""))
    if re.search(rf"\.\w+[-/](?:\w+[-/])*{re.escape(name)}\b", source):
        return advised(head, "put a key that contains `-`, `/` or `.` in brackets, as in `labels['example.com/team']`")
    if name in ("endif", "endfor"):
        return advised(head, f"did you mean `{{% {name} %}}`?")
    if name in gosyntax.OTHERWISE:
        return advised(head, f"use {gosyntax.OTHERWISE[name]}")
    if re.search(rf"\b{re.escape(name)}\s*\(", source) and (name in gosyntax.FILTERS or name in FILTERS):
        return advised(head, f"did you mean the filter, as in `value | {gosyntax.FILTERS.get(name, name)}`?")
    if (joined := re.fullmatch(r"(tenant|namespace|parent)_?name", name.lower())) and joined[1] in names.variables:
        return advised(head, f"did you mean `{joined[1]}.metadata.name`?")
    if suggestion := did_you_mean(name, {*names.variables, *CLOCKED, *GLOBALS}):
        return advised(head, f"{suggestion} Or, {LITERAL}")
    return advised(head, f"the variables are {_format_names(names.variables)}; {LITERAL}")


def unknown_function(what: str, name: str, known: Iterable[str]) -> str:
    """The message for a `filter` or a `test` that does not exist."""
    head = f"there is no {what} `{name}`"
    if name in gosyntax.OTHERWISE:
        return advised(head, f"use {gosyntax.OTHERWISE[name]}")
    meant = (gosyntax.FILTERS.get(name) if what == "filter" else None) or closest(name, filter(str.isidentifier, known))
    return advised(head, f"did you mean `{meant}`?" if meant else f"see the template reference; {LITERAL}")


def unknown_field(name: Step, owner: Any, used: Sequence[Access], variables: Mapping[str, Any], line: int) -> str:
    """The message for a field or index that `owner` does not have. `name` must be written in the template."""
    candidates = sorted((each for each in used if each.steps[-1] == name), key=lambda each: abs(each.line - line))
    walks = [(each.steps[:-1], _walk(variables, each.steps[:-1])) for each in candidates]
    known = next(((steps, values) for steps, values in walks if values[-1] is owner), None)
    local = next((steps for steps, values in walks if values[0] is _UNKNOWN), ())
    steps = known[0] if known else local
    head = f"`{_format_path((*steps, name))}` is not defined"
    if not steps:
        return advised(head, _OPTIONAL)
    if isinstance(owner, list):
        return advised(head, _about_list(steps, name, len(owner)))
    if not isinstance(owner, dict) or not isinstance(name, str):
        return advised(head, _OPTIONAL)
    public = known is not None and (len(steps) == 1 or steps[0] != "context" or _is_no_secret(known[1]))
    advice = _about_map(steps, name, owner, public=public)
    if any(each.steps[:-1] == (*steps, name) for each in used):  # `default` covers only the last step of a path
        advice = advice.replace(
            _OPTIONAL, f"if it is optional, use `is defined`, or write `{_format_path(steps)}.get({name!r}, {{}})`"
        )
    return advised(head, advice + (f" {gosyntax.CONVERTER}" if (*steps, name) == ("tenant", "name") else ""))


def _walk(variables: Mapping[str, Any], steps: tuple[Step, ...]) -> list[Any]:
    """The value after each step."""
    values: list[Any] = [variables]
    for step in steps:
        try:
            values.append(values[-1][step])
        except LookupError, TypeError:  # a variable of a loop, or a chain that the template never evaluates
            values.append(_UNKNOWN)
    return values[1:]


def _is_no_secret(values: list[Any]) -> bool:
    """Return True if the object in `context.INDEX[N]` is known not to be a Secret."""
    return len(values) > 2 and isinstance(values[2], dict) and values[2].get("kind", "Secret") != "Secret"


def _about_list(steps: tuple[Step, ...], name: Step, length: int) -> str:
    if isinstance(name, int):
        size = "is too short" if length else "is empty"
        return f"the list `{_format_path(steps)}` {size}: check its length with `{{% if %}}`, or loop over it"
    return f"`{_format_path(steps)}` is a list: did you mean `{_format_path((*steps, 0, name))}`, or a loop over it?"


def _about_map(steps: tuple[Step, ...], name: str, owner: dict[str, Any], *, public: bool) -> str:
    def keys(value: Any) -> list[str]:
        return [key for key in value if public or key in _KUBERNETES] if isinstance(value, dict) else []

    if name == "status" and "metadata" in owner:
        if steps[:1] in (("item",), ("context",)):
            return "set `status: true` in its query, and skip objects that have no status yet with `where: has(item.status)`"
        return "templates cannot read the status of an object"
    places = [(steps, keys(owner)), *(((*steps, part), keys(owner.get(part))) for part in ("metadata", "spec"))]
    exact = [(*place, key) for place, found in places for key in found if key.lower() == name.lower()]
    similar = [(*place, key) for place, found in places if (key := closest(name, found))]
    longer = [(*steps, key) for key in keys(owner) if steps == ("request",) and key.startswith(name)]
    if meant := exact or similar or longer:
        return f"did you mean `{_format_path(meant[0])}`?"
    if steps == ("context",):
        return f"the indexes in context.resources are {_format_names(owner)}" if owner else "add it to context.resources"
    if name in ("labels", "annotations") or steps[-1] in ("labels", "annotations"):
        remedy = f"set the {name[:-1] if steps[-1] == 'metadata' else str(steps[-1])[:-1]}; {_OPTIONAL}"
        return f"ask an administrator to {remedy}" if steps[0] in ("namespace", "tenant") else remedy
    return _OPTIONAL


def _format_path(steps: tuple[Step, ...]) -> str:
    return "".join(f".{step}" if str(step).isidentifier() else f"[{step!r}]" for step in steps).removeprefix(".")


def _format_names(names: Iterable[str]) -> str:
    return ", ".join(sorted(names))
