"""Every supported Sprig function, compared with Go for the same arguments."""

import re

import pytest

from copyhold.manager.render.gotemplate.sprig import ABSENT, FUNCTIONS
from tests.support.gotemplate import Go
from tests.support.sprigrows import DRAWN, calls, case, executed, template, written

KNOWN = 211  # functions of sprig 3.3.0
LEAST = 3  # rows of a function
CALLS = 100  # random calls of each function

# In Go, a copied version becomes 0.0.0, and a map that contains itself crashes the process.
_APART = re.compile(r"semver.*eepCopy|eepCopy.*semver|\bset\b.*\.m\b")


def test_exactly_the_supported_functions_have_rows() -> None:
    assert set(written()) == set(FUNCTIONS)
    assert {name for name, rows in written().items() if len(rows) < LEAST} == set()


@pytest.mark.soak
def test_each_sprig_function_is_either_supported_or_omitted(go: Go) -> None:
    assert set(ABSENT) == {"env", "expandenv", "getHostByName"}
    assert len(set(FUNCTIONS) | set(ABSENT)) == len(FUNCTIONS) + len(ABSENT) == KNOWN
    assert [name for name in sorted(FUNCTIONS) if "not defined" in go.outcome(case(f"{{{{ {name} nil nil nil }}}}")).error] == []


@pytest.mark.soak
@pytest.mark.parametrize("name", sorted(FUNCTIONS))
def test_function_has_the_same_result_as_in_go(go: Go, name: str) -> None:
    for row in written()[name]:
        assert executed(case(template(row))) == go.outcome(case(template(row))), row


@pytest.mark.soak
@pytest.mark.parametrize("name", sorted(set(FUNCTIONS) - DRAWN))
def test_function_has_the_same_result_as_in_go_for_random_arguments(go: Go, name: str) -> None:
    for text in calls(FUNCTIONS[name], CALLS):
        if not _APART.search(text):
            assert executed(case(text)) == go.outcome(case(text)), text
