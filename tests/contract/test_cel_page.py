"""The examples in docs/reference/cel.md have the same results as validation rules on the real API server."""

import re
from collections.abc import Iterator

import pytest

from tests.realserver.access import Access
from tests.support.api import Api
from tests.support.docs.cel_rows import ROWS, Row
from tests.support.scenario.cel_verdicts import Verdict, evaluated, rules_definition

pytestmark = pytest.mark.soak

QUOTED = re.compile(r'"(?:\\.|[^"\\])*"')
OURS = re.compile(r"\b(?:object|now|authorizer)\b")
"""The variables that a validation rule does not have."""

DIFFERENT = {
    "math.": "not there",
    "regex.": "not there",
    "base64.": "not there",
    "jsonpatch.": "not there",
    '"abc".reverse()': "not there",
    ".includes(": "not there",
    "%e": "an older form",
    "lists.range(200)": "costs less there",
}
"""Rows that contain one of these texts are skipped. The page lists each as a difference."""


def _rules() -> Iterator[tuple[Row, str, Verdict]]:
    """The rows as rules, each with its documented outcome."""
    for row in ROWS:
        if OURS.search(QUOTED.sub("", row.expression)) or any(text in row.expression for text in DIFFERENT):
            continue
        match row.outcome.partition(":")[0]:
            case "refused":
                yield row, f"dyn({row.expression}) == dyn(1)", Verdict.REFUSED
            case "fails":
                yield row, f"dyn({row.expression}) == dyn(1)", Verdict.FAILED
            case _:
                yield row, f"({row.expression}) == ({row.outcome})", Verdict.TRUE


RULES = list(_rules())


@pytest.fixture(scope="module")
def verdicts(realserver: Access) -> dict[str, Verdict]:
    """The API server's outcome for each rule, except those that it refuses for their estimated cost."""
    with Api(realserver.url, realserver.ca, realserver.token) as api:
        rules = [rule for _, rule, _ in RULES]
        causes = api.create(rules_definition(rules), dryRun="All").expect(422).causes
        found: dict[str, Verdict] = {}
        dear: set[str] = set()
        for cause in causes:
            for place in re.findall(r"validations\[(\d+)\]\.rule$", cause["field"]):
                if "estimated" in cause["message"]:
                    dear.add(rules[int(place)])
                else:
                    found[rules[int(place)]] = Verdict.REFUSED
        rest = [rule for rule in rules if rule not in found and rule not in dear]
        definition = rules_definition(rest)
        api.create(definition).expect(201)
        try:
            return found | evaluated(api, definition, rest)
        finally:
            api.delete(definition).expect(200)


@pytest.mark.parametrize(("row", "rule", "verdict"), RULES, ids=[f"line {row.line}: {row.expression}" for row, _, _ in RULES])
def test_row_of_the_page_has_the_same_result_in_kubernetes(
    verdicts: dict[str, Verdict], row: Row, rule: str, verdict: Verdict
) -> None:
    if rule not in verdicts:
        pytest.skip("the API server estimates that this rule costs too much")
    assert verdicts[rule] is verdict
