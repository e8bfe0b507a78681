"""An untrusted value at any position in a text template arrives as the same text and adds no structure."""

from collections.abc import Callable
from contextlib import suppress
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.manager.common import yaml_reader
from copyhold.manager.render import insertion
from copyhold.manager.render.functions import b64encode, sha256sum, tojson, toyaml
from copyhold.manager.render.jinja import GLOBALS, compile_template
from copyhold.manager.render.taint import taint

MOST = 1 << 20


def read(source: str, **untrusted: Any) -> Any:
    """The only document of a template, in which `<v>` is short for `{{ v }}`."""
    rendered = compile_template(source.replace("<v>", "{{ v }}"), text=True).value({**GLOBALS, **taint(untrusted)})
    draft = insertion.Draft(rendered)
    ((_, document),) = yaml_reader.documents(draft.text, MOST, events=draft.events)
    return document


POSITIONS: dict[str, Callable[[str], Any]] = {
    "a: <v>\nb: 1": lambda v: {"a": v, "b": 1},
    "<v>": lambda v: v,
    "a: http://db:<v>/x": lambda v: {"a": f"http://db:{v}/x"},
    "a: <v><v>": lambda v: {"a": v + v},
    "a: 1<v>": lambda v: {"a": f"1{v}"},
    "a: <v> <v>\n  more": lambda v: {"a": f"{v} {v} more"},
    'a: "\\t<v>"': lambda v: {"a": f"\t{v}"},
    "a: '<v>'''": lambda v: {"a": f"{v}'"},
    "a: |\n  <v>\n  x <v>\nb: 1": lambda v: {"a": f"{v}\nx {v}\n", "b": 1},
    "a: >-\n  x\n  <v>\nb: 1": lambda v: {"a": f"x {v}", "b": 1},
    "<v>: 1": lambda v: {v: 1},
    "? x-<v>\n: 1": lambda v: {f"x-{v}": 1},
    "- <v>\n- - <v>": lambda v: [v, [v]],
    '[<v>, { <v>: <v> }, {"a":<v> }]': lambda v: [v, {v: v}, {"a": v}],
    "# <v>\na: 1 # <v>": lambda _: {"a": 1},
    "a: &x <v>\nb: *x": lambda v: {"a": v, "b": v},
    "a: &x<v> 1\nb: *x<v>": lambda _: {"a": 1, "b": 1},
    "a: {{ 'x: ' ~ v }}": lambda v: {"a": f"x: {v}"},
    "a: {{ v.encode()[:999].decode() }}": lambda v: {"a": v},
    "a: {{ v | indent(2) }}\nb: {{ v | trim }}": lambda v: {"a": v, "b": v.strip()},
    "{% macro m(x) %}b: {{ x }}\nc: '{{ x }}'{% endmacro %}a:\n  {{ m(v) | indent(2) }}": lambda v: {"a": {"b": v, "c": v}},
    "{% macro m() %}[{{ caller() }}]{% endmacro %}{% call m() %}<v>{% endcall %}": lambda v: [v],
    "{% for x in [[v]] recursive %}- {{ x if x is string else loop(x) }}{% endfor %}": lambda v: [[v]],
    "{% set x %}\n b: <v>.\n{% endset %}a: { {{ x | trim }} }": lambda v: {"a": {"b": f"{v}."}},
    "{% set x %} <v> {% endset %}a: {{ x | trim }}": lambda v: {"a": v.strip()},
    "a:\n{% filter indent(2, true) %}b: <v>\nc: 1{% endfilter %}": lambda v: {"a": {"b": v, "c": 1}},
    "a: {% filter upper %}x<v>{% endfilter %}": lambda v: {"a": f"x{v}".upper()},
    "{% set x %}a: <v>{% endset %}[{{ x | b64encode }}, {{ x | sha256sum }}, {{ x | length }}]": lambda v: [
        b64encode(f"a: {v}"),
        sha256sum(f"a: {v}"),
        len(v) + 3,
    ],
    "a: {{ v | tojson }}\nb: {{ {v: [v]} | tojson }}": lambda v: {"a": v, "b": {v: [v]}},
    "{ {{ v | tojson }}:{{ v | tojson }} }": lambda v: {v: v},
    "[{{ [v, v] | map('tojson') | join(', ') }}]": lambda v: [v, v],
    "[1, {{ [v, 2] | tojson | trim('[]') }}]": lambda v: [1, v, 2],
    "<<: {{ {'a': v} | tojson }}\nb: 1": lambda v: {"a": v, "b": 1},
    "- x={{ v | tojson }}\n- '{{ [v] | tojson }}'": lambda v: [f"x={tojson(v)}", tojson([v])],
    'a: "{{ [v] | tojson }}"': lambda v: {"a": tojson([v])},
    'a: |\n  {"b": {{ v | tojson }}, {{ v | tojson }}:1}': lambda v: {"a": f'{{"b": {tojson(v)}, {tojson(v)}:1}}'},
    "a: {{ v | toyaml }}\nb: {{ {v: 1} | toyaml }}": lambda v: {"a": v, "b": {v: 1}},
    "a:\n  {{ {v: v, v ~ 'x': [v]} | toyaml | indent(2) }}\nb: 1": lambda v: {"a": {v: v, f"{v}x": [v]}, "b": 1},
    "a:\n    {{ {'c': v, 'd': v} | toyaml }}\n    e: 1": lambda v: {"a": {"c": v, "d": v, "e": 1}},
    "a:\n- 1\n{{ [v, {v: v}] | toyaml }}\n- 2": lambda v: {"a": [1, v, {v: v}, 2]},
    "a:\n{{ [v, v] | toyaml | indent(4, true) }}": lambda v: {"a": [v, v]},
    "- {{ {'a': v, 'b': v} | toyaml | indent(2) }}": lambda v: [{"a": v, "b": v}],
    "a: |-\n  {{ {'b': v, 'c': 1} | toyaml | indent(2) }}": lambda v: {"a": toyaml({"b": v, "c": 1})},
}

HOSTILE = [
    *("", " ", "8080", "1.10", "0x1F", "1e3", "e3", "true", "no", "null", "~", "<<", "=", "-", "?", ":", ",", "#", "%", "|", ">"),
    *("x\n---\nkind: Evil", "\n", "a\n\n b\n", "\r\n", "\x00", "\x85", "\u2028", "\ufeff", "\t", "---", "...", "- a", "a: b"),
    *(
        "a #b",
        "&a",
        "*a",
        "!!int 1",
        "[",
        "]",
        "{a: b}",
        "}",
        '"',
        "'",
        "''",
        "\\",
        "\\n",
        '", b: "',
        "', b: '",
        "{{ v }}",
        "é😀",
    ),
    *(f"{insertion.MARK}0v", f"{insertion.MARK}0m: 0", f"- {insertion.MARK}99l"),
]


@pytest.mark.parametrize("source", POSITIONS)
def test_each_hostile_value_arrives_unchanged(source: str) -> None:
    for value in HOSTILE:
        assert read(source, v=value) == POSITIONS[source](value), value


@given(st.lists(st.sampled_from(HOSTILE[:-3]) | st.text(max_size=3), max_size=5).map("".join))
def test_any_text_arrives_unchanged_in_each_position(value: str) -> None:
    for source, expected in POSITIONS.items():
        assert read(source, v=value) == expected(value), source


@pytest.mark.parametrize("value", ["ok", "a b", "system:masters", "10.0.0.0/8", "a@b.c"])
def test_a_plain_word_gives_the_same_result_as_pasting_it(value: str) -> None:
    """Earlier releases pasted such values into the text."""
    compared = 0
    for source in POSITIONS:
        rendered = compile_template(source.replace("<v>", "{{ v }}"), text=True).value({**GLOBALS, "v": taint(value)})
        with suppress(yaml_reader.Unreadable):  # the pasted text is not YAML
            pasted = yaml_reader.document(rendered, MOST)
            assert read(source, v=value) == pasted or "&x<v>" in source or "toyaml }}\n    e" in source, source
            compared += 1
    assert compared > len(POSITIONS) - 8


@pytest.mark.parametrize(
    ("source", "result"),
    [
        ("a: |\n  <v>\n", "x\n\n y\n\n"),
        ("a: |\n  {{ v | indent(2) }}\n", "x\n\n y\n"),
        ("a: |-\n  {{ v | indent(2) }}\n", "x\n\n y"),
        ("a: |+\n  {{ v | indent(2) }}\n", "x\n\n y\n\n"),
        ("a: |\n{{ v | indent(4, true) }}\n", "x\n\n y\n"),
        ("a: |\n    {{ v | indent(1) }}\n", "x\n\n y\n"),
        ("a: |\n  top:\n    {{ v | indent(4) }}end\n", "top:\n  x\n\n   y\nend\n"),
        ("a: |2\n    {{ v | indent(4) }}\n", "  x\n\n   y\n"),
        ("a: |\n  # {{ v | indent('  # ') }}\n", "# x\n\n#  y\n"),
        ("a: |\n  top:\n    {{ {'b': 1, 'c': [v[0]]} | toyaml | indent(4) }}\n", "top:\n  b: 1\n  c:\n  - x\n"),
        ("{% set x %}|\n  top:\n    {{ v | indent(4) }}{% endset %}a: {{ x | indent(6) }}\n", "top:\n  x\n\n   y\n"),
    ],
)
def test_a_block_keeps_the_indentation_beyond_its_own(source: str, result: str) -> None:
    """With `indent`, the value becomes part of the YAML block, whose header decides about trailing line breaks."""
    assert read(source, v="x\n\n y\n") == {"a": result}


@pytest.mark.parametrize(
    ("source", "result"),
    [
        ("{{ v[0] }}{{ v[1] }}", "true"),
        ("{{ v[4] | list | join(',') }}", ""),
        ("[{{ v[4] | map('tojson') | join(',') }}]", []),
        ("{{ v[2] | int }}", 8080),
        ("!!int {{ v[2] }}", 8080),
        ("{{ v[2] | fromyaml }}", 8080),
        ("{{ v[2] | tojson | trim('\"') }}", 8080),
        ('"{{ v[3] | tojson | trim(\'"\') }}"', "a\tb"),
        ("{{ v[3] | tojson | trim('\"') }}", "a\\tb"),
        ("http://db:{{ v[2] | tojson }}/x", 'http://db:"8080"/x'),
        ("a:\n  {{ v[:0] | toyaml }}\nb:\n  {{ v[4] | toyaml }}", {"a": [], "b": {}}),
        ("{% set x %}a: 1{% endset %}{{ x | replace('1', '2') }}", {"a": 2}),
    ],
)
def test_only_the_author_chooses_a_type(source: str, result: Any) -> None:
    found = read(source, v=["tr", "ue", "8080", "a\tb", {}])
    assert (found, type(found)) == (result, type(result))


@pytest.mark.parametrize(
    ("source", "line", "message"),
    [
        ("a: <v>\nb: <v>\nc: d: e", 3, "mapping values"),
        ("a: <v>\n{{ {'b': 1, 'a': v} | toyaml }}", 2, "duplicate key"),
        ("\n{{ {'a': v} | toyaml }}\n  more", 2, "indent it"),
        ("\n{{ [v] | toyaml }}\n  more", 2, "indent it"),
        ("a: *<v>", 1, "undefined alias"),
        ("a: !!<v> 1", 1, "tag"),
        ("\na: {{ ([v] * 100001) | tojson }}", 2, "more than 100000 values"),
        ("a: &a {{ v * 50000 }}\nb: [*a, *a, *a]", 1, "too large"),
    ],
)
def test_an_error_has_its_line_and_neither_a_value_nor_a_placeholder(source: str, line: int, message: str) -> None:
    with pytest.raises(yaml_reader.Unreadable, match=message) as caught:
        read(source, v="hunter\n2")
    assert caught.value.line == line
    assert "hunter" not in caught.value.message
    assert insertion.MARK not in caught.value.message
