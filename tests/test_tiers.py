"""Every test belongs to one make target and one area, and does not depend on the tests that ran before it."""

import sys
from collections import Counter
from fnmatch import fnmatch
from itertools import islice
from types import ModuleType, SimpleNamespace

import pytest
import structlog
from hypothesis import given, settings
from hypothesis import strategies as st

from copyhold.manager.telemetry.log import configure
from tests.docs.pages import table
from tests.support.required_programs import found
from tests.support.seed import every
from tests.tiers import AREAS, REPEATS, TESTS, area, contradiction, soaked, tier, unknown_rows

FILES = [path.relative_to(TESTS).as_posix() for path in TESTS.rglob("test_*.py")]


@pytest.mark.parametrize("name", AREAS)
def test_every_pattern_of_an_area_selects_a_file(name: str) -> None:
    """A pattern that is left behind when files move would put their tests into another area unnoticed."""
    own = [path for path in FILES if area(path) == name]
    assert [pattern for pattern in AREAS[name] if not any(fnmatch(path, pattern) for path in own)] == []


class Collected:
    """A collected test."""

    obj = None

    def __init__(self, name, *marks, fixtures=()):
        self.nodeid = f"tests/test_a.py::{name}"
        self.name = name
        self.marks = marks
        self.fixturenames = fixtures

    def iter_markers(self, name=None):
        """Its markers of this name, or all."""
        return (mark for mark in self.marks if name in (None, mark.name))

    def get_closest_marker(self, name):
        """Its first marker of this name."""
        return next(self.iter_markers(name), None)


@pytest.mark.parametrize(
    ("marks", "on_embedded", "on_real"),
    [
        ([], "test", "soak"),
        ([pytest.mark.essential], "test", "e2e"),
        ([pytest.mark.essential(only="a-1")], "test", "e2e"),
        ([pytest.mark.essential(only="a")], "test", "soak"),
        ([pytest.mark.e2e], "e2e", "soak"),
        ([pytest.mark.e2e(but="a-1")], "test", "soak"),
        ([pytest.mark.e2e(but="a")], "e2e", "soak"),
        ([pytest.mark.e2e, pytest.mark.soak(but="a-1")], "e2e", "soak"),
        ([pytest.mark.e2e, pytest.mark.essential], "e2e", "e2e"),
        ([pytest.mark.e2e, pytest.mark.essential, pytest.mark.soak], "soak", "soak"),
    ],
)
def test_markers_decide_the_tier(marks, on_embedded, on_real):
    """The table in README.md has the same rules."""
    assert tier(Collected("test_a[embedded-a-1]", *marks)) == on_embedded
    assert tier(Collected("test_a[real-a-1]", pytest.mark.real, *marks)) == on_real


@pytest.mark.parametrize(("fixture", "marker"), [("helm", "e2e"), ("go", "soak")])
def test_a_fixture_that_needs_a_program_needs_a_marker(fixture, marker):
    assert f"give it the marker `{marker}`" in contradiction(Collected("test_a", fixtures=[fixture]))
    assert contradiction(Collected("test_a", getattr(pytest.mark, marker), fixtures=[fixture])) is None


def test_a_marker_that_names_a_missing_row_is_found():
    table = [Collected(f"test_a[{row}]", pytest.mark.e2e(but="x")) for row in "xy"]
    assert unknown_rows(table) == set()
    assert unknown_rows(table[1:]) == {("tests/test_a.py::test_a", "x")}


@pytest.mark.parametrize("rows", [1, 5, 40])
def test_consecutive_seeds_and_the_full_soak_each_reach_every_test(rows):
    sampled = [Collected(f"test_a[embedded-{row}]", pytest.mark.soak, pytest.mark.sampled(4)) for row in range(rows)]
    repeated = [Collected(f"test_a[real-{row}]", pytest.mark.real) for row in range(rows)]
    only_real = Collected("test_b[real]", pytest.mark.real)
    items = [*sampled, *repeated, only_real]
    runs = Counter(name for seed in range(REPEATS) for name in soaked(items, seed, full=False))
    assert [runs[item.nodeid] for item in items] == [REPEATS // 4] * rows + [1] * rows + [REPEATS]
    assert soaked(items, 1, full=True) == set(runs)


def test_consecutive_seeds_reach_every_request_of_a_sweep():
    assert sorted(number for seed in range(5) for number in islice(every(5, 3, seed), 4)) == list(range(1, 21))


def test_make_test_neither_finds_nor_builds_a_program():
    with pytest.raises(pytest.fail.Exception, match="give this test the marker `e2e`"):
        found(SimpleNamespace(getoption={"tier": "test"}.get), lambda: TESTS)


def test_contributing_names_every_area() -> None:
    rows = table((TESTS / "README.md").read_text(), "Area")
    assert sorted(row[0].strip("`") for row in rows) == sorted(AREAS)


def test_property_tests_draw_the_same_examples_whatever_was_imported_before(monkeypatch: pytest.MonkeyPatch) -> None:
    """Hypothesis would add the literals of a newly imported module to the values that it draws."""

    def drawn() -> list[str]:
        texts = []

        @settings(max_examples=200)
        @given(st.text())
        def draw(text: str) -> None:
            texts.append(text)

        draw()
        return texts

    before = drawn()
    module = ModuleType("imported_later")
    module.__file__ = str(TESTS.parent / "bench" / "stand.py")
    monkeypatch.setitem(sys.modules, module.__name__, module)
    assert drawn() == before


@pytest.mark.parametrize("turn", ["first", "second"])
def test_no_test_inherits_the_log_level_of_another(turn: str, capsys: pytest.CaptureFixture[str]) -> None:
    """Each case ends by setting the log level that `copyhold test` sets for its process."""
    structlog.get_logger().debug(turn)
    assert turn in capsys.readouterr().err
    configure("error")
