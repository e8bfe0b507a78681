"""The value that a v2 parameter gets from objects, and the failures that its default replaces."""

from dataclasses import replace
from typing import Any

import pytest

from copyhold.apis.intent import KeyRef, ObjectRef
from copyhold.apis.problems import Blocked, Forbidden, Gone, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.selector import Selector
from copyhold.policy.stakater.v2sources import (
    BadSource,
    SourceNotFound,
    check_scope,
    check_source,
    fallback_reason,
    selected,
    source_failure,
    value_of_list,
)

WEB = {"metadata": {"name": "web"}, "spec": {"ports": [80, 443]}}
DB = {"metadata": {"name": "db"}, "spec": {"ports": [5432]}}
SHARED = ObjectRef("v1", "Service", ".items", namespaces=Selector.of({"shared": "true"}))
FAILED = Reason.PARAMETER_RESOLUTION_FAILED


@pytest.mark.parametrize(
    ("path", "items", "expected"),
    [
        (".items", [WEB, DB], [WEB, DB]),
        (".items", [WEB], [WEB]),
        (".items", [], []),
        ("{.items}", [WEB], [WEB]),
        (".items[*]", [WEB], [WEB]),
        (".items[0]", [WEB, DB], [WEB]),
        (".items[0].metadata.name", [WEB], ["web"]),
        (".items[0].spec.ports", [WEB], [80, 443]),
        (".items[*].spec.ports", [WEB], [[80, 443]]),
        (".items[*].spec.ports", [WEB, DB], [[80, 443], [5432]]),
        (".items[*].spec.ports[*]", [WEB, DB], [80, 443, 5432]),
    ],
)
def test_value_from_a_list_of_objects_is_always_a_list(path: str, items: list[Any], expected: Any) -> None:
    assert value_of_list(ObjectRef("v1", "Service", path), items) == expected


@pytest.mark.parametrize(("path", "items"), [(".items[*]", []), (".items[*].spec.typo", [WEB]), (".items[?(@.status)]", [WEB])])
def test_path_without_a_match_is_a_failure(path: str, items: list[Any]) -> None:
    """An empty result would prune the objects, or freeze the instance without them."""
    with pytest.raises(Blocked, match=r"the path finds nothing: correct it, use \.items"):
        value_of_list(ObjectRef("v1", "Service", path), items)


@pytest.mark.parametrize(
    ("source", "fault"),
    [
        (replace(SHARED, name="web"), "namespaceSelector cannot be used with name:"),
        (replace(SHARED, namespace="a"), "namespaceSelector cannot be used with namespace:"),
        (replace(SHARED, json_path=".items["), "jsonPath: a bracket is not closed"),
    ],
)
def test_mistake_in_a_source_is_found_before_it_is_read(source: ObjectRef, fault: str) -> None:
    """A default would otherwise hide it while the object or the kind does not exist."""
    with pytest.raises(BadSource, match=fault):
        check_source(source)


@pytest.mark.parametrize(
    ("source", "namespaced", "fault"),
    [(SHARED, False, "cluster-scoped kind"), (ObjectRef("v1", "Service", ".spec", "web"), True, "namespace is missing")],
)
def test_source_must_fit_the_scope_of_its_kind(source: ObjectRef, namespaced: bool, fault: str) -> None:
    with pytest.raises(BadSource, match=fault):
        check_scope(source, namespaced=namespaced)
    check_scope(source, namespaced=not namespaced)


def test_terminating_namespace_is_not_selected() -> None:
    ending = {"metadata": {"name": "c", "deletionTimestamp": "2026-01-01T00:00:00Z"}}
    assert selected(SHARED, [{"metadata": {"name": "b"}}, ending, {"metadata": {"name": "a"}}]) == ["a", "b"]
    with pytest.raises(Blocked, match=r"no namespace matches namespaceSelector shared in \(true\)"):
        selected(SHARED, [ending])


@pytest.mark.parametrize(
    ("problem", "reason", "fallback"),
    [
        (SourceNotFound(FAILED, "x"), FAILED, "SourceNotFound"),
        (Forbidden("x"), Reason.PARAMETER_ACCESS_DENIED, "AccessDenied"),
        (Blocked(Reason.KIND_UNKNOWN, "x"), FAILED, "ResolutionFailed"),
        (Invalid(Reason.INVALID, "x"), FAILED, "ResolutionFailed"),
        (Blocked(Reason.SELECTOR_MATCHED_ZERO, "x"), Reason.SELECTOR_MATCHED_ZERO, "ResolutionFailed"),
        (BadSource(FAILED, "x"), FAILED, None),
        (Unavailable("x"), FAILED, None),
        (Gone("x"), FAILED, None),
        (Forbidden('User "c" cannot impersonate resource "serviceaccounts"'), Reason.IMPERSONATION_NOT_PERMITTED, None),
    ],
)
def test_failure_has_a_reason_and_may_allow_the_default(problem: Problem, reason: Reason, fallback: str | None) -> None:
    failure = source_failure("password", KeyRef("Secret", "db", "key", "team-a"), problem)
    assert (failure.reason, fallback_reason(failure)) == (reason, fallback)
    assert failure.message.startswith(f'parameter "password": key key of Secret team-a/db: {problem}')
