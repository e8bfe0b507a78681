"""Jinja2 templates: the sandbox, the types of expressions, and the marking of untrusted strings."""

import re
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.manager.render.functions import RANDOM
from copyhold.manager.render.insertion import MARK, Draft
from copyhold.manager.render.jinja import GLOBALS, Failed, compile_template
from copyhold.manager.render.taint import CheckedText, Tainted, is_tainted, taint

EVIL = "x\n---\nkind: Evil"
PARAMS: dict[str, Any] = {
    "good": "ok",
    "evil": EVIL,
    "number": 5,
    "true": True,
    "null": None,
    "list": ["a", "b: c"],
    "map": {EVIL: "v", "k": EVIL},
    "pattern": "{0}",
}


def value(source: str, **variables: Any) -> Any:
    """The result of a string in a target."""
    return compile_template(source).value({**GLOBALS, **variables})


def written(source: str, **variables: Any) -> str:
    """The result of a text template, with untrusted `params`."""
    result = compile_template(source, text=True).value({**GLOBALS, "params": taint(PARAMS), **variables})
    assert isinstance(result, str)
    return result


@pytest.mark.parametrize(
    ("source", "result"),
    [
        ("{{ 10 * 2 }}", 20),
        ("{{- 5 -}}", 5),
        ("{{ 1.5 }}", 1.5),
        ("{{ true }}", True),
        ("{{ none }}", None),
        ("{{ [1, 'a', none] }}", [1, "a", None]),
        ("{{ {'a': {'b': 1}} }}", {"a": {"b": 1}}),
        ("{{ '5' }}", "5"),
        ("x{{ 1 }}", "x1"),
        (" {{ 1 }}", " 1"),
        ("{{ 1 }}\n", "1\n"),
        ("{{ 1 }}{{ 2 }}", "12"),
        ("{% set x = 1 %}{{ x }}", "1"),
        ("a {{ true }} {{ none }} {{ 'x' ~ none ~ true }}", "a true null xnulltrue"),
        ("{{ {'items': 1}['items'] }}", 1),
        ("{% set x | replace('a', b) | upper %}a{% endset %}{{ x }}", "C"),
        ("{% filter replace('a', b) %}a{% endfilter %}", "c"),
        ("{{ 'eyJhIjogMX0=' | b64decode | fromjson }}", {"a": 1}),
        ("{{ 'a: yes' | fromyaml }}", {"a": True}),
        ("{{ {'b': 1, 'a': '<'} | tojson }}", '{"b":1,"a":"<"}'),
        ("{{ {'b': 1, 'a': [2]} | toyaml }}", "b: 1\na:\n- 2"),
        ("{{ 'x' | sha256sum }}", "2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881"),
        ("{% set f = state(n=0) %}{% for i in range(3) %}{% set f.n = f.n + i %}{% endfor %}{{ f.n }}", "3"),
    ],
)
def test_a_whole_expression_keeps_its_type_and_anything_else_is_text(source: str, result: Any) -> None:
    found = value(source, b="c")
    assert (found, isinstance(found, bool)) == (result, isinstance(result, bool))


JSON = st.recursive(
    st.none() | st.booleans() | st.integers(-(2**63), 2**64 - 1) | st.floats(allow_nan=False, allow_infinity=False) | st.text(),
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.text(max_size=20), inner, max_size=4),
    max_leaves=12,
)


@given(JSON)
def test_any_json_value_as_a_whole_expression_is_unchanged(given: Any) -> None:
    assert value("{{ tenant.value }}", tenant={"value": given}) == given


def test_indent_refuses_a_list_and_leaves_it_unchanged() -> None:
    """The jobs of a batch share their inputs."""
    shared = ["a"]
    with pytest.raises(Failed, match=r"write `toyaml \| indent`"):
        value("{{ tenant | indent }}", tenant=shared)
    assert shared == ["a"]


def test_the_same_input_gives_the_same_text() -> None:
    source = "{% for k in m %}{{ k }}{% endfor %} {{ deterministic_uuid(m, 'a', 1) }}"
    first = value(source, m={"b": 1, "a": 2})
    assert first == value(source, m={"b": 1, "a": 2}) == "ba " + value("{{ deterministic_uuid({'b': 1, 'a': 2}, 'a', 1) }}")
    assert value("{{ deterministic_uuid('a') }}") != value("{{ deterministic_uuid('b') }}")


@pytest.mark.parametrize(
    "source",
    [
        "{{ ''.__class__.__mro__ }}",
        "{{ ''['__class__'] }}",
        "{{ cycler.__init__.__globals__ }}",
        "{{ deterministic_uuid.__globals__ }}",
        "{{ dict.__subclasses__() }}",
        "{{ joiner.__init__.__globals__.os.popen('id').read() }}",
        "{{ self.__init__ }}",
        "{{ [''] | map(attribute='__class__') | first }}",
        "{{ '{0.__class__}'.format('') }}",
        "{{ '{a.__class__}'.format_map({'a': ''}) }}",
        "{{ ['{0.__class__}'.format] | map('call') | list }}",
        "{{ tenant.update({'a': 1}) }}",
        "{{ tenant.list.append(1) }}",
        "{{ '' | attr('__class__') }}",
        "{{ lipsum.__globals__ }}",
        "{{ '' | random }}",
        "{{ '' | safe }}",
        "{% include '/etc/passwd' %}",
        "{% import 'os' as os %}",
        "{% extends 'x' %}",
        "{% autoescape true %}{% endautoescape %}",
        "{{ get_flashed_messages.__globals__ }}",
        "{{ range.__self__ }}",
        "{% for x in (1).__class__.__base__.__subclasses__() %}{% endfor %}",
    ],
)
@pytest.mark.parametrize("kind", ["value", "text"])
def test_sandbox_blocks_all_known_escapes(source: str, kind: str) -> None:
    with pytest.raises(Failed):
        (value if kind == "value" else written)(source, tenant={"list": []})


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ("{{ 'x' * 10**9 }}", r"`\*` would make more"),
        ("{{ [1] * 10**9 }}", r"`\*` would make more"),
        ("{{ 9 ** 99999 }}", r"`\*\*` would make"),
        ("{{ range(10001) }}", "range: more than 10000"),
        ("{% set x = 'x' * 4000000 %}{{ x + x }}", r"`\+` would make"),
        ("{% set x = 'x' * 4000000 %}{{ x ~ x }}", "`~` would make"),
        ("{% set x = 'x' * 4000000 %}{{ x }}{{ x }}", "the text has more"),
        ("{% macro m() %}{{ m() }}{% endmacro %}{{ m() }}", "calls itself too often"),
        ("{% for i in [1] recursive %}{{ loop([1]) }}{% endfor %}", "calls itself too often"),
        ("{{ " + "(" * 3000 + "1" + ")" * 3000 + " }}", "nested too deeply"),
        ("{% for i in [] %}" * 25 + "{% endfor %}" * 25, "nested too deeply"),
    ],
)
def test_single_operations_are_limited(source: str, message: str) -> None:
    with pytest.raises(Failed, match=message):
        value(source)


@pytest.mark.parametrize(
    ("source", "line", "message"),
    [
        ("\n\n{{ tenant.x.y }}", 3, "`tenant.x` is not defined: if it is optional, use `is defined`"),
        ("{{ nope }}", 1, "`nope` is not defined"),
        ("{{ tenant[tenant.secret] }}", 1, "^a value is not defined: if it is optional"),
        ("{{ tenant.secret | int + tenant.secret }}", 1, "TypeError"),
        ("{{ 'x'\n~ nope }}", 1, "`nope`"),
        ("a\n{{ tenant | fromjson }}", 2, "fromjson"),
        ("{{ tenant.secret | fromjson }}", 1, "fromjson: the value is not valid JSON"),
        ("x {{ tenant }}", 1, "use `tojson`"),
        ("\n{{ 1 | nope }}", 2, "there is no filter `nope`"),
        ("\n{% if %}", 2, "Expected an expression"),
    ],
)
def test_a_failure_has_its_line_and_no_value(source: str, line: int, message: str) -> None:
    with pytest.raises(Failed, match=message) as caught:
        value(source, tenant={"secret": "hunter2"})
    assert caught.value.line == line
    assert "hunter2" not in caught.value.message


ATTACKS = [
    "{{ params.evil }}",
    "{{ params['evil'] }}",
    "{{ params.evil | upper }}",
    "{{ params.evil | string }}",
    "{{ params.evil | trim }}",
    "{{ params.evil | indent }}",
    "{{ params.evil | wordwrap(2) }}",
    "{{ params.evil | truncate(12) }}",
    "{{ params.evil | center(80) }}",
    "{{ params.evil | replace('x', 'y') }}",
    "{{ 'a' | replace('a', params.evil) }}",
    "{{ params.evil | list | join }}",
    "{{ params.list | join('-') }}",
    "{{ ['a', 'b'] | join(params.evil) }}",
    "{{ params.list | map('upper') | join(',') }}",
    "{{ params.list | map('upper') | list | last }}",
    "{{ params.list | reverse | first }}",
    "{{ params.list | sort | last }}",
    "{{ params.list | select('string') | list | last }}",
    "{{ params.list | batch(1) | list | last | first }}",
    "{{ params.list | max }}",
    "{{ params.map | dictsort | first | last }}",
    "{{ params.map | items | list | first | first }}",
    "{{ params.map.keys() | first }}",
    "{{ params.map.items() | list | first | first }}",
    "{% for k, v in params.map.items() %}{{ k }}{% endfor %}",
    "{% for k in params.map %}{{ k }}{% endfor %}",
    "{% for c in params.evil %}{{ c }}{% endfor %}",
    "{% for c in params.evil | reverse %}{{ c }}{% endfor %}",
    "{{ params.evil[1:] }}",
    "{{ params.evil.split('x')[1] }}",
    "{{ params.evil.splitlines()[2] }}",
    "{{ params.evil.partition('-') | last }}",
    "{{ 'x' + params.evil }}",
    "{{ params.evil + 'x' }}",
    "{{ 'x' ~ params.evil }}",
    "{{ params.evil * 2 }}",
    "{{ '%s' % params.evil }}",
    "{{ '%(a)s' % {'a': params.evil} }}",
    "{{ '%s' | format(params.evil) }}",
    "{{ '{}'.format(params.evil) }}",
    "{{ '{a}'.format_map({'a': params.evil}) }}",
    "{{ params.pattern.format(params.evil) }}",
    "{{ ','.join(params.list) }}",
    "{{ dict(a=params.evil).a }}",
    "{{ {'a': params.evil}.a }}",
    "{{ {'a': params.evil} | tojson | fromjson }}",
    "{{ ({'a': params.evil} | tojson | fromjson).a }}",
    "{{ [params.evil] | first }}",
    "{{ (params.evil, 1) | first }}",
    "{{ state(a=params.evil).a }}",
    "{{ cycler(params.evil).next() }}",
    "{{ joiner(params.evil)() }}{% set j = joiner(params.evil) %}{{ j() }}{{ j() }}",
    "{{ params.evil if true }}",
    "{{ params.null or params.evil }}",
    "{{ nope | default(params.evil) }}",
    "{% set x = params.evil %}{{ x }}",
    "{% with x = params.evil %}{{ x }}{% endwith %}",
    "{% macro m(v) %}{{ v }}{% endmacro %}{{ m(params.evil) }}",
    "{% macro m() %}{{ varargs[0] }}{% endmacro %}{{ m(params.evil) }}",
    "{% macro m() %}{{ caller(params.evil) }}{% endmacro %}{% call(v) m() %}{{ v }}{% endcall %}",
    "{% call '{}'.format(params.evil) %}{% endcall %}",
    "{% call dict(a=params.evil) %}{% endcall %}",
    "{% set x %}{{ params.evil | tojson }}{% endset %}{{ x | fromjson | string }}",
    "{% set x %}{{ params.evil | tojson }}{% endset %}{{ (x ~ '') | replace('\\\\n', '\n') }}",
    "{% set x | replace('\\\\n', '\n') %}{{ params.evil | tojson }}{% endset %}{{ x }}",
    "{% filter replace('a', params.evil) %}a{% endfilter %}",
    "{% filter replace('\\\\n', '\n') %}{{ params.evil | tojson }}{% endfilter %}",
    "{{ (params.evil | tojson)[1:-1] }}",
    "{{ params.evil | tojson | replace('\\\\n', '\n') }}",
    "{{ (params.evil | tojson) ~ 'x' }}",
    "{{ ('{}' ~ (params.good | tojson)).format(params.evil) }}",
    "{{ ('{}' | tojson).format(params.evil) }}",
    "{{ params.evil | b64encode | b64decode }}",
    "{{ params.evil.encode().decode() }}",
    "{{ params.evil | toyaml }}",
    "{{ params.map | toyaml }}",
    "{{ params.map }}",
    "{{ params | string }}",
    "{{ params.list | pprint }}",
    "{{ params.list | groupby(0) | last | last | first }}",
    "{{ params.list | unique | last }}",
    "{{ [1] | map('replace', 1, params.evil) | first }}",
    "{{ [[params.evil]] | sum(start=[]) | first }}",
    "{{ loop.cycle(params.evil) }}{% for i in [1] %}{{ loop.cycle(params.evil) }}{% endfor %}",
    "{% for i in [[params.evil]] recursive %}{{ i if i is string else loop(i) }}{% endfor %}",
]


OTHER_REASONS = ("use `tojson`", "`call` needs a macro", "there is no filter `pprint`", "`loop` is not defined")


@pytest.mark.parametrize("source", ATTACKS)
def test_untrusted_string_stays_marked_after_any_operation(source: str) -> None:
    try:
        seen = Draft(written(source)).text
    except Failed as failure:
        seen = failure.message
        assert any(word in seen for word in OTHER_REASONS)
    else:
        assert re.fullmatch(rf"({MARK}\d+(v|m: 0))+", seen)
    assert "Evil" not in seen


@pytest.mark.parametrize(
    ("source", "result"),
    [
        ("{{ params.good }}", "ok"),
        ("{{ params.evil | tojson }}", '"x\\n---\\nkind: Evil"'),
        ("{{ params.map | tojson }}", '{"x\\n---\\nkind: Evil":"v","k":"x\\n---\\nkind: Evil"}'),
        ("{{ params.number }} {{ params.true }} {{ params.null }}", "5 true null"),
        ("{{ params.evil | length }} {{ params.evil == 'x' }} {{ 'Evil' in params.evil }}", "16 false true"),
        ("{% if params.evil %}a\nb{% endif %}", "a\nb"),
        ("{% macro m(v) %}a\nb: {{ v }}{% endmacro %}{{ m(params.good) }}", "a\nb: ok"),
        ("{% macro m(v) %}{{ v | tojson }}{% endmacro %}{{ m(params.good) | indent }}", '"ok"'),
        ("{% set x %}a\n{{ params.good }}{% endset %}{{ x }}", "a\nok"),
        ("{% filter indent(2) %}a\n{{ params.good }}{% endfilter %}", "a\n  ok"),
        ("{{ params.evil | sha256sum | truncate(3, true, '') }}", "7f6"),
        ("{{ 'a\nb' }}", "a\nb"),
        ("{% for i in params.list %}{{ loop.index }}{% endfor %}", "12"),
        ("{{ params.good ~ '-' ~ params.number }}", "ok-5"),
        ("{{ tenant.name }}", "a\nb"),
    ],
)
def test_values_that_cannot_add_structure_are_written_directly(source: str, result: str) -> None:
    assert written(source, tenant={"name": "a\nb"}) == result


@given(st.text(max_size=8), st.text(max_size=8), st.integers(0, 3))
def test_the_operations_of_marked_strings_are_those_of_strings_and_keep_the_mark(left: str, right: str, number: int) -> None:
    a, b = Tainted(left), Tainted(right)
    results = [a + right, left + b, a * number, number * a, a[:number], f"{a}", str(a), "".join(iter(a)), Tainted("%s") % right]
    expected = [left + right, left + right, left * number, left * number, left[:number], left, left, left, right]
    assert results == expected
    assert all(is_tainted(result) for result in results[:5] + results[6:7])
    assert type(CheckedText(left) + right) is Tainted


def test_random_values_differ_each_time_and_have_the_requested_form() -> None:
    assert value("{{ random_string(8, 'ab') | length }}", **RANDOM) == 8
    assert len({value("{{ random_string() }}", **RANDOM) for _ in range(20)}) == 20
    assert value("{{ uuid4() }}", **RANDOM)[14] == "4"
    with pytest.raises(Failed, match="random_string: takes a length"):
        value("{{ random_string(10**9) }}", **RANDOM)
