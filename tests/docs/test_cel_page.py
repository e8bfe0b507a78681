"""The CEL reference agrees with the code: its rows evaluate as shown, and it lists every limit and function."""

import re
from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

import pytest
import yaml

from copyhold.manager.apimachinery.crd import rules
from copyhold.manager.apimachinery.policies import policy
from copyhold.policy import cel
from copyhold.policy.cel import conditions as apply_condition
from copyhold.policy.cel import regex, types
from copyhold.policy.cel.environment import LIMITS, default
from copyhold.policy.cel.ext.authorizer import AUTHORIZER, COST, Attributes, Authorizer
from copyhold.policy.cel.values import equal, name_of
from tests.support.docs.cel_rows import ROWS, TEXT, Row, blocks

VARIABLES = {"object": types.DYN, "now": types.TIMESTAMP, "authorizer": AUTHORIZER}


[(_, _OBJECT)] = blocks("yaml")
OBJECT = yaml.safe_load(_OBJECT)
NOW = datetime(2026, 3, 1, 12, tzinfo=UTC)


def allowed(asked: Attributes) -> tuple[bool, str]:
    """Any user may get Secrets in the namespace `shop`, as the page says."""
    right = (asked.verb, asked.group, asked.resource, asked.namespace) == ("get", "", "secrets", "shop")
    return (True, "") if right else (False, "nothing grants it")


BINDINGS = {"object": OBJECT, "now": NOW, "authorizer": Authorizer(allowed)}


def value(expression: str) -> Any:
    """Evaluate an expression."""
    return cel.compile(expression, VARIABLES).value(BINDINGS, cel.Budget())


@pytest.mark.parametrize("row", ROWS, ids=lambda row: f"line {row.line}: {row.expression}")
def test_expression_gives_the_documented_value_or_error(row: Row) -> None:
    kind, _, message = row.outcome.partition(": ")
    match kind:
        case "refused":
            with pytest.raises(cel.CelError, match=re.escape(message) or None):
                cel.compile(row.expression, VARIABLES)
        case "fails":
            program = cel.compile(row.expression, VARIABLES)
            with pytest.raises(cel.CelError, match=re.escape(message) or None):
                program.evaluate(BINDINGS)
        case _:
            found, wanted = value(row.expression), value(row.outcome)
            assert name_of(found) == name_of(wanted)
            assert equal(found, wanted, cel.Budget()), (found, wanted)


def _names() -> Iterator[str]:
    """All functions, methods and macros, as they appear in an expression."""
    vocabulary = default()
    yield from (f"{name}(" for name in vocabulary.functions if "@" not in name)
    yield from (f".{name}(" for name in vocabulary.methods if "@" not in name)
    yield from (f".{name}(" if member else f"{name}(" for name, member in vocabulary.macros)


@pytest.mark.parametrize("name", sorted(set(_names())))
def test_every_function_has_an_example(name: str) -> None:
    assert any(re.search(rf"(?<![\w.]){re.escape(name)}" if name[0] != "." else re.escape(name), row.expression) for row in ROWS)


@pytest.mark.parametrize("name", sorted(default().constants))
def test_every_type_is_documented(name: str) -> None:
    assert f"`{name}`" in TEXT


@pytest.mark.parametrize(
    ("what", "number"),
    [
        pytest.param("characters of a `condition`", apply_condition.LONGEST, id="condition"),
        pytest.param("characters of any expression", LIMITS.length, id="length"),
        pytest.param("levels of nesting", LIMITS.depth, id="depth"),
        pytest.param("tokens", LIMITS.words, id="tokens"),
        pytest.param("characters of a regular expression", regex.LONGEST, id="pattern"),
        pytest.param("Unicode classes (", regex.CLASSES, id="classes"),
        pytest.param("cost of one evaluation", cel.LIMIT, id="cost"),
        pytest.param("cost of all rules for one object", rules.TOTAL, id="rules"),
        pytest.param("of all validations of one admission policy", policy.BUDGET, id="validations"),
        pytest.param("cost of all match conditions", policy.CONDITIONS_BUDGET, id="match conditions"),
    ],
)
def test_documented_limit_matches_the_code(what: str, number: int) -> None:
    [line] = [line for line in TEXT.splitlines() if line.startswith("| ") and line.split(" | ")[0].find(what) > 0]
    assert f"{number:,}" in line


def test_documented_cost_of_a_permission_check_matches_the_code() -> None:
    assert f"check costs {COST:,} units" in TEXT


@pytest.mark.parametrize("name", sorted(apply_condition.VARIABLES))
def test_every_variable_of_a_condition_is_explained(name: str) -> None:
    assert f"| `{name}` |" in TEXT
