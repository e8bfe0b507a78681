"""Every test belongs to one make target and one area, and does not depend on the tests that ran before it."""

import sys
from collections import Counter
from fnmatch import fnmatch
from types import ModuleType, SimpleNamespace

import pytest
import structlog
from hypothesis import given, settings
from hypothesis import strategies as st

from manager.telemetry.log import configure
from tests.docs.pages import table
from tests.support.required_programs import found
from tests.tiers import AREAS, E2E, FIRST_ONLY, SAMPLED, TESTS, area, tiers

FILES = [path.relative_to(TESTS).as_posix() for path in TESTS.rglob("test_*.py")]


@pytest.mark.parametrize("name", AREAS)
def test_every_pattern_of_an_area_selects_a_file(name: str) -> None:
    """A pattern that is left behind when files move would put their tests into another area unnoticed."""
    own = [path for path in FILES if area(path) == name]
    assert [pattern for pattern in AREAS[name] if not any(fnmatch(path, pattern) for path in own)] == []


def test_every_pattern_of_a_tier_selects_a_file():
    """A pattern that is left behind when files move would make `make test` slow unnoticed."""
    assert [pattern for pattern in (*E2E, *FIRST_ONLY, *SAMPLED) if not any(fnmatch(path, pattern) for path in FILES)] == []


class Collected:
    """A collected test, with fixtures and markers as words."""

    def __init__(self, nodeid, words=""):
        self.nodeid, self.name, self.fixturenames = f"tests/{nodeid}", nodeid.partition("::")[2], words.split()
        self.callspec = SimpleNamespace(params={"server": "realserver"} if "[real" in nodeid else {})

    def get_closest_marker(self, name):
        """Whether the test has the marker."""
        return name in self.fixturenames


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        ("", {"policy/test_a.py::test_a[1]": "test", "policy/test_a.py::test_a[2]": "test"}),
        ("stage", {"test_a.py::test_a[embedded]": "test", "test_a.py::test_a[real]": "soak"}),
        ("stage essential", {"test_a.py::test_a[embedded]": "test", "test_a.py::test_a[real]": "e2e"}),
        ("stage", {"test_a.py::test_a[1]": "test", "test_a.py::test_a[2]": "e2e", "test_a.py::test_b": "test"}),
        ("", {"scenario/stakater/test_a.py::test_a": "test", "scenario/stakater/test_a.py::test_b": "e2e"}),
        ("", {"contract/test_a.py::test_a[embedded]": "e2e", "contract/test_a.py::test_a[real]": "soak"}),
        *((word, {"test_a.py::test_a": "e2e"}) for word in ("e2e", "helm", "kubectl", "browser")),
        *((words, {"test_a.py::test_a": "soak"}) for words in ("soak", "soak helm", "go", "realserver")),
    ],
)
def test_markers_fixtures_and_files_decide_the_tier(words, expected):
    """The table in CONTRIBUTING.md has the same rules."""
    assert list(tiers([Collected(nodeid, words) for nodeid in expected]).values()) == list(expected.values())


@pytest.mark.parametrize(("rows", "sample"), [(2, 2), (10, 3), (200, 20)])
def test_the_sample_of_a_table_does_not_depend_on_its_order(rows, sample):
    table = [Collected(f"policy/cel/test_conformance.py::test_a[{row}]") for row in range(rows)]
    assert Counter(tiers(table).values()) == Counter(test=sample, soak=rows - sample)
    assert tiers(table) == tiers(table[::-1])


def test_make_test_neither_finds_nor_builds_a_program():
    with pytest.raises(pytest.fail.Exception, match="give this test the marker `e2e`"):
        found(SimpleNamespace(getoption={"tier": "test"}.get), lambda: TESTS)


def test_contributing_names_every_area() -> None:
    rows = table((TESTS.parent / "CONTRIBUTING.md").read_text(), "Area")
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
