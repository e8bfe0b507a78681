"""Blank lines count towards the output limit only if they are a part of a YAML value."""

import pytest
import yaml

from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.errors import TemplateError
from copyhold.manager.render.gotemplate.template import parse

LIMIT = 10_000


def rendered(before: str, indent: int, after: str, limit: int = LIMIT) -> str:
    """The output of a loop that writes 12,000 blank lines between two texts."""
    text = before + "{{ range 12000 }}\n" + " " * indent + "{{ end }}\n" + after
    return str(parse("t", text).execute(None, budget=ExecutionBudget(output=limit)))


@pytest.mark.parametrize(
    ("before", "indent", "after"),
    [
        pytest.param("a: 1", 4, "---\nb: 2", id="between documents"),
        pytest.param("a:\n- b", 6, "- c", id="between list items"),
        pytest.param("a: [b,", 2, "  c]", id="in a flow list"),
        pytest.param("a: |\n  b", 2, "c: d", id="after a block scalar"),
        pytest.param("a: |-\n  b", 0, "", id="at the end"),
    ],
)
def test_blank_lines_between_values_are_shortened(before: str, indent: int, after: str) -> None:
    short, full = rendered(before, indent, after), rendered(before, indent, after, limit=10**6)
    assert len(short) < LIMIT
    assert full == before + ("\n" + " " * indent) * 12_000 + "\n" + after
    assert list(yaml.load_all(short, yaml.CSafeLoader)) == list(yaml.load_all(full, yaml.CSafeLoader))


@pytest.mark.parametrize(
    ("before", "indent", "after"),
    [
        pytest.param("a: |\n  b", 0, "  c", id="inside a block scalar"),
        pytest.param("a: |\n  b", 4, "c: d", id="indented more than a block scalar"),
        pytest.param("a: |+\n  b", 0, "c: d", id="kept by a block scalar"),
        pytest.param('a: "b', 2, '  c"', id="inside quotes"),
        pytest.param("a: b", 2, "  c", id="inside a plain scalar"),
    ],
)
def test_blank_lines_in_a_string_are_never_dropped(before: str, indent: int, after: str) -> None:
    with pytest.raises(TemplateError, match=r"output is too long, and a YAML string contains blank lines: trim them with \{\{-"):
        rendered(before, indent, after)
