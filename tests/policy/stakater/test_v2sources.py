"""The value that a v2 parameter gets from objects, and the failures that its default replaces."""

from dataclasses import replace
from typing import Any

import pytest

from apis.intent import KeyRef, ObjectRef
from apis.problems import Blocked, Forbidden, Gone, Invalid, Problem, Unavailable
from apis.reasons import Reason
from apis.selector import Selector
from policy.stakater.v2sources import (
    BadSelector,
    SourceNotFound,
    check_selector,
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
def test_value_of_a_list_is_a_list(path: str, items: list[Any], expected: Any) -> None:
    """Its depth does not depend on the number of objects."""
    assert value_of_list(ObjectRef("v1", "Service", path), items) == expected


@pytest.mark.parametrize(("path", "items"), [(".items[*]", []), (".items[*].spec.typo", [WEB]), (".items[?(@.status)]", [WEB])])
def test_path_without_a_match_is_a_failure(path: str, items: list[Any]) -> None:
    """An empty result would prune the objects, or freeze the instance without them."""
    with pytest.raises(Blocked, match=r"the path finds nothing: correct it, use \.items"):
        value_of_list(ObjectRef("v1", "Service", path), items)


@pytest.mark.parametrize(
    ("fields", "namespaced", "fault"),
    [({"name": "web"}, True, "name:"), ({"namespace": "a"}, True, "namespace:"), ({}, False, "a cluster-scoped kind")],
)
def test_selector_needs_a_list_of_a_namespaced_kind(fields: dict[str, str], namespaced: bool, fault: str) -> None:
    """The same fields are valid without a selector."""
    source = replace(SHARED, **fields)
    with pytest.raises(BadSelector, match=f"namespaceSelector cannot be used with {fault}"):
        check_selector(source, namespaced=namespaced)
    check_selector(replace(source, namespaces=None), namespaced=namespaced)


def test_terminating_namespace_is_not_selected() -> None:
    """It still has its labels."""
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
        (BadSelector(FAILED, "x"), FAILED, None),
        (Unavailable("x"), FAILED, None),
        (Gone("x"), FAILED, None),
        (Forbidden('User "c" cannot impersonate resource "serviceaccounts"'), Reason.IMPERSONATION_NOT_PERMITTED, None),
    ],
)
def test_failure_has_a_reason_and_may_allow_the_default(problem: Problem, reason: Reason, fallback: str | None) -> None:
    """The message names the parameter and its source."""
    failure = source_failure("password", KeyRef("Secret", "db", "key", "team-a"), problem)
    assert (failure.reason, fallback_reason(failure)) == (reason, fallback)
    assert failure.message.startswith(f'parameter "password": key key of Secret team-a/db: {problem}')
