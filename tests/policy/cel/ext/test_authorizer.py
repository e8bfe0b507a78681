"""The CEL authorizer library."""

from collections.abc import Callable
from typing import Any

import pytest

from copyhold.policy.cel import Budget, CelError, Environment, Exhausted, default
from copyhold.policy.cel.ext.authorizer import (
    AUTHORIZER,
    COST,
    RESOURCE_CHECK,
    Attributes,
    Authorizer,
    NoDecision,
    request_resource,
)
from copyhold.policy.cel.program import program


def asked(text: str, check: Callable[[Attributes], tuple[bool, str]], budget: Budget | None = None) -> Any:
    """Evaluate with an authorizer that calls `check`."""
    environment = Environment({"authorizer": AUTHORIZER, "requested": RESOURCE_CHECK}, default())
    requested = request_resource(check, group="apps", resource="deployments", namespace="solar", name="web")
    return program(text, environment).evaluate({"authorizer": Authorizer(check), "requested": requested}, budget)


@pytest.mark.parametrize(
    ("text", "attributes"),
    [
        ("authorizer.path('/healthz').check('get')", Attributes("get", path="/healthz")),
        ("authorizer.group('').resource('pods').check('list')", Attributes("list", resource="pods")),
        (
            "authorizer.group('apps').resource('deployments').subresource('scale').namespace('solar').name('web').check('get')",
            Attributes("get", group="apps", resource="deployments", subresource="scale", namespace="solar", name="web"),
        ),
        (
            "authorizer.group('').resource('pods').fieldSelector('a=b').labelSelector('c').check('list')",
            Attributes("list", resource="pods", field_selector="a=b", label_selector="c"),
        ),
        (
            "authorizer.serviceAccount('solar', 'robot').group('').resource('pods').check('get')",
            Attributes("get", account=("solar", "robot"), resource="pods"),
        ),
        (
            "authorizer.serviceAccount('solar', 'robot').path('/x').check('get')",
            Attributes("get", account=("solar", "robot"), path="/x"),
        ),
        ("requested.check('patch')", Attributes("patch", None, "", "apps", "deployments", "", "solar", "web")),
        ("requested.name('').check('patch')", Attributes("patch", None, "", "apps", "deployments", "", "solar", "")),
    ],
)
def test_check_passes_its_attributes_to_the_authorizer(text: str, attributes: Attributes) -> None:
    questions: list[Attributes] = []

    def check(question: Attributes) -> tuple[bool, str]:
        questions.append(question)
        return True, "because"

    assert asked(f"{text}.allowed()", check) is True
    assert asked(f"{text}.reason()", check) == "because"
    assert questions == [attributes, attributes]


def test_failed_check_denies_and_returns_its_error_as_a_value() -> None:
    def check(question: Attributes) -> tuple[bool, str]:
        raise NoDecision("the webhook is away")

    question = "authorizer.path('/x').check('get')"
    assert asked(f"{question}.allowed()", check) is False
    assert asked(f"{question}.errored()", check) is True
    assert asked(f"{question}.error()", check) == "the webhook is away"
    assert asked(f"{question}.error()", lambda question: (True, "")) == ""


@pytest.mark.parametrize(
    "text",
    [
        "authorizer.path(' ').check('get').allowed()",
        "authorizer.group('').resource('').check('get').allowed()",
        "authorizer.serviceAccount('Not A Namespace', 'robot').path('/x').check('get').allowed()",
        "authorizer.serviceAccount('solar', 'not a name').path('/x').check('get').allowed()",
        "authorizer.resource('pods')",
        "authorizer.group('').check('get')",
    ],
)
def test_check_with_invalid_attributes_is_an_error(text: str) -> None:
    with pytest.raises(CelError):
        asked(text, lambda question: pytest.fail("was asked"))


def test_check_has_a_high_cost() -> None:
    """A check may call a webhook."""
    budget = Budget()
    asked("authorizer.path('/x').check('get').allowed()", lambda question: (True, ""), budget)
    assert budget.spent >= COST
    with pytest.raises(Exhausted):
        asked("[1, 2, 3].all(x, authorizer.path('/x').check('get').allowed())", lambda question: (True, ""))
