"""Encodes requests to a worker as JSON. An object that several jobs share is sent only once."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Any

from copyhold.apis.intent import Engine, Group, Query
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.apis.selector import Requirement, Selector
from copyhold.apis.values import value_class
from copyhold.manager.render.copies import copy_document
from copyhold.manager.render.documents import GoJob, Job
from copyhold.manager.render.names import NO_NAMES, Names


@value_class
class PermitGroup(Group):
    """A group to check, with the names that its permit template defines for all groups."""

    shared: Names = NO_NAMES


class Numbers:
    """Values that are sent once and referred to by number. Two are the same when they are one Python object."""

    def __init__(self, encode: Callable[[Any], Any] = lambda value: value) -> None:
        self.values: list[Any] = []
        self._encode = encode
        self._known: dict[int, int] = {}
        self._keep_alive: list[Any] = []  # an id is unique only while its object exists

    def number(self, value: Any) -> int:
        """Return the index of this value in `values`, adding it if necessary."""
        known = self._known.get(id(value))
        if known is None:
            known = self._known[id(value)] = len(self.values)
            self._keep_alive.append(value)
            self.values.append(self._encode(value))
        return known


class BatchObjects(Numbers):
    """The objects of a batch. A list is sent as the numbers of its members, because the lists of jobs often overlap."""

    def __init__(self) -> None:
        super().__init__()
        self._lists: set[int] = set()

    def number(self, value: Any) -> int:
        """Return the index of this value in `values`, adding it and the members of a list if necessary."""
        number = super().number(value)
        if isinstance(value, list) and number not in self._lists:
            self._lists.add(number)
            self.values[number] = list(map(self.number, value))
        return number

    def as_sent(self) -> Manifest:
        """The fields of the request."""
        return {"objects": self.values, "lists": list(self._lists)}

    def variables(self, variables: Manifest) -> Manifest:
        """Map each variable to its number. Each list in `context` gets its own number."""
        return {
            name: {index: self.number(objects) for index, objects in value.items()} if name == "context" else self.number(value)
            for name, value in variables.items()
        }


def rfc3339(now: datetime) -> str:
    """The time as templates see it."""
    return now.strftime("%Y-%m-%dT%H:%M:%SZ")


def group_as_sent(group: Group) -> Manifest:
    """Encode a group for a worker."""
    return {
        "name": group.name,
        "targets": group.targets,
        "template": "" if group.engine is Engine.GOTEMPLATE else group.template,  # a Go template is a job of its own
        "labels": dict(group.labels),
        "annotations": dict(group.annotations),
        "clocked": group.policy.condition is not None,
        "literal": group.engine is Engine.NONE,
    }


def group_to_check(index: int, group: Group) -> Manifest:
    """Encode a group for a check, with its queries, its conditions and its field path in the spec."""
    root = f"spec.resources[{index}]"
    texts = [text for place, query in group.queries.items() for text in query_texts(query, f"{root}.{place}")]
    filters = [
        (f"{root}.{place}.where", query.where, _extra_variables(group, query))
        for place, query in group.queries.items()
        if query.where
    ]
    shared = group.shared if isinstance(group, PermitGroup) else NO_NAMES
    names: Manifest = {"indexes": [*(query.index for query in group.context), *shared.indexes], "params": shared.params}
    names["hasOnlyParams"] = shared.has_only_params
    expressions = {"condition": group.policy.condition, "readyExpr": group.policy.ready_expr}
    gotemplate = group.template if group.engine is Engine.GOTEMPLATE else ""
    queries = {"queries": texts, "filters": filters, "hasItem": group.for_each is not None}
    return {**group_as_sent(group), "path": root, "gotemplate": gotemplate, **queries, **names, **expressions}


def _extra_variables(group: Group, query: Query) -> list[str]:
    """The variables that `where` has only in a group with `forEach`."""
    if group.for_each is None:
        return []
    return ["context"] if query is group.for_each else ["each"]


def gojob_as_sent(job: GoJob) -> Manifest:
    """Encode a Go job for a worker."""
    options = {"missing_error": job.missing_error, "secret": job.secret, "group": job.group}
    return {"name": job.name, "text": job.text, "data": job.data, **options}


def gotemplates_request(jobs: Sequence[GoJob], now: datetime) -> Manifest:
    """The request for Go templates. The job of a group refers to its text and its root values by number."""
    shared = BatchObjects()

    def numbered(job: GoJob) -> Manifest:
        return {"text": shared.number(job.text), "data": {name: shared.number(value) for name, value in job.data.items()}}

    entries = [gojob_as_sent(job) | (numbered(job) if job.group else {}) for job in jobs]
    return {"op": "gotemplates", "now": now.isoformat(), **shared.as_sent(), "jobs": entries}


def copies_of(job: Job) -> list[tuple[Manifest, str]]:
    """Return (manifest, source) for each copy of the job."""
    documents = (copy_document(job.group, copy) for copy in job.copies)
    return [(document.manifest, document.source) for document in documents]


def query_texts(query: Query, place: str) -> list[tuple[str, str]]:
    """Return (field path, text) for each string of a query that may be a template, in the order that `with_texts` expects."""
    values = [value for requirement in _requirements(query) for value in requirement.values]
    names = [(f"{place}.name", query.name), (f"{place}.namespace", query.namespace)]
    renamed = [(f"{place}.as", query.copy_name)] if query.copy_name else []
    return names + [(f"{place}.selector", value) for value in values] + renamed


def query_problem(place: str, problem: Problem) -> Problem:
    """The problem of rendering a query, at the query's place in the spec. A message about one field starts with `.field`."""
    return problem.reworded(f"{place}{'' if problem.message.startswith('.') else ': '}{problem}")


def with_texts(query: Query, texts: list[str]) -> Query:
    """Return the query with its strings replaced by `texts`, in the order of `query_texts`."""
    name, namespace, *values = texts
    rest = iter(values)
    requirements = tuple(
        Requirement(requirement.key, requirement.operator, tuple(next(rest) for _ in requirement.values))
        for requirement in _requirements(query)
    )
    selector = query.selector and Selector(requirements)
    return replace(query, name=name, namespace=namespace, selector=selector, copy_name=next(rest, ""))


def _requirements(query: Query) -> tuple[Requirement, ...]:
    return query.selector.requirements if query.selector else ()
