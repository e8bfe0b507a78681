"""Every test belongs to `make test` or to one area of `make soak`, and does not depend on the tests that ran before it."""

import sys
from fnmatch import fnmatch
from types import ModuleType

import pytest
import structlog
from hypothesis import given, settings
from hypothesis import strategies as st

from manager.telemetry.log import configure
from tests.docs.pages import table
from tests.tiers import AREAS, TESTS, area

FILES = [path.relative_to(TESTS).as_posix() for path in TESTS.rglob("test_*.py")]


@pytest.mark.parametrize("name", AREAS)
def test_every_pattern_of_an_area_selects_a_file(name: str) -> None:
    """A pattern that is left behind when files move would put their tests into another area unnoticed."""
    own = [path for path in FILES if area(path) == name]
    assert [pattern for pattern in AREAS[name] if not any(fnmatch(path, pattern) for path in own)] == []


def test_contributing_names_every_area() -> None:
    """The page says which area to run for which change."""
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
    """Each turn ends with the level that `copyhold test` sets for its process."""
    structlog.get_logger().debug(turn)
    assert turn in capsys.readouterr().err
    configure("error")
