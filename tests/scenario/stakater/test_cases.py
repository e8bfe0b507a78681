"""Every case from the examples in Template Operator's documentation has a test."""

import re
from collections import Counter
from pathlib import Path

LAST = {"a": 29, "l": 4}
"""Version 1 and its legacy group. The tests of version 2 are named after its guides."""

NAMED = re.compile(r"^(?:async )?def test_case_([al])(\d+)_", re.MULTILINE)


def test_each_case_has_exactly_one_test() -> None:
    sources = (path.read_text() for path in Path(__file__).parent.rglob("test_*.py"))
    found = Counter((letter, int(number)) for source in sources for letter, number in NAMED.findall(source))
    assert found == {(letter, number): 1 for letter, last in LAST.items() for number in range(1, last + 1)}
