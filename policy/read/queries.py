"""Reads from the text of a group's queries what they depend on, and finds the errors that the CRD cannot express.

A query can have templates in its name, its namespace and its selector, and a CEL expression in `where`. In a template, `item`
is the item of `forEach`. In `where`, `item` is the object that is tested, and the item of `forEach` is called `each`.
"""

import re
from collections.abc import Iterator

from copyhold.apis.intent import Group, Query
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy.cel.conditions import identifiers

_STATUS = re.compile(r"(?<![\w.])item\.\??status\b")
_CONTEXT = re.compile(r"(?<![\w.])context\.(\w+)\b(?!\()")
_PLAIN_TEXT = re.compile(r"(?:^|[}%]\})[\w./-]*|//")  # `//` would start a comment in CEL


def templated_texts(query: Query) -> list[str]:
    """The strings of a query that have expressions."""
    texts = [query.name, query.namespace, query.copy_name]
    if query.selector:
        for requirement in query.selector.requirements:
            texts += [requirement.key, *requirement.values]
    return [text for text in texts if "{{" in text or "{%" in text]


def query_variables(query: Query) -> frozenset[str]:
    """The variables of `where` and of the templates, and some other words of these expressions."""
    return identifiers(query.where) | _template_variables(query)


def _template_variables(query: Query) -> set[str]:
    variables: set[str] = set()
    for text in templated_texts(query):
        variables.update(identifiers(_PLAIN_TEXT.sub(" ", text)))
    return variables


def depends_on_item(query: Query) -> bool:
    """Whether the result may differ between the items of the group's `forEach`."""
    return "each" in identifiers(query.where) or "item" in _template_variables(query)


def query_problems(group: Group, path: str) -> list[Invalid]:
    """The errors in the queries of the group at this field path."""
    errors: list[str] = []
    for place, query in group.queries.items():
        errors += [f"{place}.{error}" for error in _query_errors(query)]
    errors += _for_each_errors(group)
    return [Invalid(Reason.INVALID, f"{path}.{error}") for error in errors]


def _query_errors(query: Query) -> Iterator[str]:
    if not query.status and _STATUS.search(query.where):
        yield "where: it reads item.status: set status: true in this query"

    names = dict(query.rename_keys)
    for old in names:
        if query.keys and old not in query.keys:
            yield f"renameKeys: {old} is not copied: add it to keys"

    taken: dict[str, str] = {}  # the first key that gets each name
    for old in query.keys or names:
        new = names.get(old, old)
        if taken.setdefault(new, old) != old:
            yield f"renameKeys: {taken[new]} and {old} would both have the name {new}: give one of them another name"


def _for_each_errors(group: Group) -> Iterator[str]:
    if group.for_each is None:
        return
    if not group.for_each.status and _STATUS.search(repr((group.targets, group.template, group.labels, group.annotations))):
        yield "forEach: the templates read item.status: set status: true in this query"

    if "context" not in identifiers(group.for_each.where):
        return
    known = {query.index: query for query in group.context}
    for index in sorted(set(_CONTEXT.findall(group.for_each.where))):
        if index not in known:
            yield f"forEach.where: context.{index} does not exist: add a query with that index to context.resources"
        elif depends_on_item(known[index]):
            yield f"forEach.where: context.{index} is read only for selected items: remove `item` and `each` from its query"
