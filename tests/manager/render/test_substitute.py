"""Parameter references in manifests and chart values: substitution, escaping and limits."""

import json
import re
from typing import Any

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.common import yaml_reader
from copyhold.manager.render import wire
from copyhold.manager.render.documents import ChartJob, ChartTexts, Document, SubstitutionJob
from copyhold.manager.render.pool import Renderer
from copyhold.manager.render.substitute import Substitution, chart, manifests
from copyhold.policy.substitution import Values, is_null

LIMITS = wire.WorkerLimits()
GIVEN = {
    "CIDR": "10.0.0.0/8",
    "COUNT": "3",
    "MAP": "{a: [1, yes], b: x}",
    "EMPTY": "",
    "NULL": "null",
    "TILDE": "~",
    "COLOUR": "#fff",
    "LINES": "one\ntwo: [",
    "OTHER": "${COUNT} $${COUNT}",
    "BROKEN": "a: [",
    "TWO": "a\n---\nb",
    "LIST": "1,image=evil",
}
BUILD = Values(GIVEN, "build", "alpha", {"stakater.com/kind": "registry"})


def substituted(source: Any) -> Any:
    """The value with its references replaced."""
    return Substitution(BUILD, LIMITS.job).tree(source)


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        pytest.param("${CIDR}", "10.0.0.0/8", id="the whole text"),
        pytest.param("a ${CIDR}-${COUNT}.", "a 10.0.0.0/8-3.", id="parts of a text"),
        pytest.param("${COUNT}", "3", id="a plain reference stays a string"),
        pytest.param("${{COUNT}}", 3, id="an expression is parsed as YAML"),
        pytest.param("${{MAP}}", {"a": [1, True], "b": "x"}, id="a map"),
        pytest.param("${{CIDR}}", "10.0.0.0/8", id="an expression that YAML parses as a string"),
        pytest.param("${{EMPTY}}", None, id="an empty expression is null"),
        pytest.param("${{NULL}}", None, id="null"),
        pytest.param("${{TILDE}}", None, id="a tilde is null"),
        pytest.param("${{COLOUR}}", "#fff", id="a comment is not null"),
        pytest.param(["${NULL}", "${EMPTY}"], ["null", ""], id="a plain reference is never null"),
        pytest.param(["${{NULL}}", None, {"a": "${{NULL}}"}], [None, {"a": None}], id="a null entry is left out of a list"),
        pytest.param("x${{COUNT}}", "x${{COUNT}}", id="an expression inside a string is not replaced"),
        pytest.param("$${HOME}", "${HOME}", id="an escape"),
        pytest.param("$${COUNT}", "${COUNT}", id="an escaped declared parameter"),
        pytest.param("$${{COUNT}}", "${{COUNT}}", id="an escaped expression"),
        pytest.param("$$${COUNT}", "$${COUNT}", id="a dollar before an escape"),
        pytest.param("${HOME} ${{HOME}}", "${HOME} ${{HOME}}", id="an undeclared reference"),
        pytest.param("${{HOME}}", "${{HOME}}", id="an undeclared expression"),
        pytest.param("${VAR:-3} $(X) ${ $ $$ ${}", "${VAR:-3} $(X) ${ $ $$ ${}", id="shell syntax"),
        pytest.param("${OTHER}", "${COUNT} $${COUNT}", id="a value is not substituted again"),
        pytest.param("${NAMESPACE}/${tenant}", "build/alpha", id="predefined"),
        pytest.param("${namespace.metadata.labels.stakater.com/kind}", "registry", id="a label"),
        pytest.param({"${TENANT}-role": "x", "k": None}, {"alpha-role": "x", "k": None}, id="keys of maps, and nulls stay"),
        pytest.param({"${{COUNT}}": 1}, {"${{COUNT}}": 1}, id="an expression in a key is not replaced"),
        pytest.param([1, 2.5, True, "${COUNT}"], [1, 2.5, True, "3"], id="numbers and booleans stay"),
    ],
)
def test_a_reference_becomes_its_value(source: Any, expected: Any) -> None:
    assert substituted(source) == expected


@pytest.mark.parametrize(
    ("source", "reason", "said"),
    [
        pytest.param(
            {"a": [{"b.c": "${{BROKEN}}"}]}, Invalid, r"^a\[0\]\[b.c\]: YAML cannot read .* parameter BROKEN", id="YAML"
        ),
        pytest.param("${{TWO}}", Invalid, "more than one document", id="two documents"),
        pytest.param({"${COUNT}": 1, "3": 2}, Invalid, "two keys of this map become the same", id="keys"),
        pytest.param({"spec": {"x": "${namespace.metadata.labels.y}"}}, Blocked, "^spec.x: .* has no label y", id="no label"),
    ],
)
def test_substitution_error_names_the_field(source: Any, reason: type[Problem], said: str) -> None:
    with pytest.raises(reason, match=said) as caught:
        substituted(source)
    assert caught.value.reason == Reason.PARAMETERS_UNRESOLVED
    assert "a: [" not in str(caught.value)


TEXTS = st.text(st.characters(exclude_categories=["Cs"]))
NAMES = st.text(st.characters(exclude_characters="{}", exclude_categories=["Cs"]), max_size=6)
REFERENCES = st.builds("{}{{{}}}".format, st.sampled_from(["$", "$$"]), NAMES | NAMES.map("{{{}}}".format))
WRITTEN = st.lists(TEXTS | REFERENCES | st.just("$"), max_size=6).map("".join)


@given(TEXTS.filter(lambda found: "$" not in found), st.dictionaries(NAMES, TEXTS))
def test_a_text_without_a_dollar_is_never_touched(source: str, parameters: dict[str, str]) -> None:
    assert Substitution(Values(parameters, "build"), LIMITS.job).tree({"a": [source]}) == {"a": [source]}


@given(WRITTEN)
def test_an_escaped_text_comes_back_as_it_was(source: str) -> None:
    escaped = re.sub(r"\$\$?\{(?:\{[^{}]*\}|[^{}]*)\}", lambda match: "$" + match[0], source)
    everything = Values(dict.fromkeys(re.findall(r"\{([^{}]*)\}", source), "value"), "build", "alpha")
    assert Substitution(everything, LIMITS.job).tree(escaped) == source


@given(
    st.one_of(st.integers(-(2**31), 2**31).map(str), st.booleans().map(str), TEXTS, st.lists(st.integers(), max_size=3).map(str))
)
def test_expression_is_parsed_as_yaml(value: str) -> None:
    substitution = Substitution(Values({"X": value}, "build"), LIMITS.job)
    try:
        expected = yaml_reader.document(value, LIMITS.job)
    except yaml_reader.Unreadable:
        with pytest.raises(Invalid):
            substitution.value("${{X}}")
        return
    assert substitution.value("${{X}}") == (value if expected is None and not is_null(value) else expected)


@given(
    st.dictionaries(st.sampled_from(["A", "B", "C"]), TEXTS),
    st.lists(TEXTS | st.sampled_from(["${A}", "$${B}", "${C}"])).map("".join).filter(lambda found: "namespace." not in found),
)
def test_the_same_input_gives_the_same_output(parameters: dict[str, str], source: str) -> None:
    turned = dict(reversed(parameters.items()))
    first, second = (Substitution(Values(given, "build", "alpha"), LIMITS.job).text(source) for given in (parameters, turned))
    assert first == second


# Charts.


def values(source: str) -> Any:
    """The values of a chart after substitution, parsed as helm does."""
    return yaml.safe_load(Substitution(BUILD, LIMITS.job).yaml(source))


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        pytest.param("port: ${COUNT}", {"port": 3}, id="an unquoted reference is parsed as YAML"),
        pytest.param('port: "${COUNT}"', {"port": "3"}, id="a quoted reference is a string"),
        pytest.param("a: x-${COUNT}:${COUNT}", {"a": "x-3:3"}, id="parts of a text"),
        pytest.param("a: ${MAP}", {"a": "{a: [1, yes], b: x}"}, id="a plain reference is always a scalar"),
        pytest.param("a: ${{MAP}}", {"a": {"a": [1, True], "b": "x"}}, id="an expression can be a map"),
        pytest.param('a: "${{COUNT}}"', {"a": 3}, id="an expression in quotes"),
        pytest.param("${{MAP}}", {"a": [1, True], "b": "x"}, id="all values at once"),
        pytest.param("[${COUNT}, {a: ${COUNT}}]", [3, {"a": 3}], id="in flow style"),
        pytest.param("a: ${LINES}\nb: 1", {"a": "one\ntwo: [", "b": 1}, id="line breaks stay inside the value"),
        pytest.param(
            "a: |\n  x\n  ${LINES}\nb: 1", {"a": "x\none\ntwo: [\n", "b": 1}, id="line breaks stay inside a block scalar"
        ),
        pytest.param("# ${namespace.metadata.labels.none}\na: ${COUNT}", {"a": 3}, id="comments are not substituted"),
        pytest.param("${TENANT}: ${EMPTY}", {"alpha": ""}, id="keys, and an empty text"),
        pytest.param("a: ${NULL}", {"a": "null"}, id="never null"),
        pytest.param("a: ${{EMPTY}}", {"a": None}, id="an expression can remove a default of the chart"),
        pytest.param("a: ${HOME} $${COUNT}", {"a": "${HOME} ${COUNT}"}, id="undeclared and escaped"),
    ],
)
def test_parameter_in_chart_values_cannot_add_keys(source: str, expected: Any) -> None:
    assert values(source) == expected


def test_values_without_references_are_passed_on_as_they_are() -> None:
    assert Substitution(BUILD, LIMITS.job).yaml("a: 1 # $ {\n&: [") == "a: 1 # $ {\n&: ["


def test_invalid_yaml_in_values_is_reported_with_its_line() -> None:
    with pytest.raises(Invalid, match=r"^values: line 2: "):
        chart({"plain": {}, "guarded": {}, "values": "a: ${COUNT}\nb: ]\n", "sets": []}, BUILD, LIMITS)


def test_placeholder_characters_in_the_text_are_not_references() -> None:
    assert values("a: \ue0000\ue000\nb: ${COUNT}") == {"a": "\ue0000\ue000", "b": 3}


@given(st.text(st.characters(exclude_categories=["Cs", "Cc"]), min_size=1))
def test_no_value_changes_the_shape_of_the_values(value: str) -> None:
    found = json.loads(Substitution(Values({"X": value}, "build"), LIMITS.job).yaml('a: "${X}"\nb: [1, "-${X}-"]\n'))
    assert found == {"a": value, "b": [1, f"-{value}-"]}


def test_a_value_in_helm_set_is_one_value() -> None:
    """In `--set`, a comma starts another assignment, so a comma in a parameter is escaped."""
    texts = {"plain": {}, "guarded": {}, "values": "", "sets": [["a.${NAMESPACE}", "{${LIST},2}"]]}
    assert chart(texts, BUILD, LIMITS)["sets"] == [["a.build", r"{1\,image\=evil,2}"]]


def test_parameter_cannot_choose_the_secret_that_is_read() -> None:
    texts = {"plain": {"repo": "${COUNT}"}, "guarded": {"name": "${NAMESPACE}-${COUNT}"}, "values": "", "sets": []}
    found = chart(texts, BUILD, LIMITS)
    assert (found["plain"], found["guarded"]) == ({"repo": "3"}, {"name": "build-${COUNT}"})


# Limits.


@pytest.mark.parametrize("reference", ["${X}", "${{X}}"])
def test_large_value_in_many_places_is_refused_before_it_is_expanded(reference: str) -> None:
    substitution = Substitution(Values({"X": "x" * 1000}, "build"), 10_000)
    assert len(substitution.tree([reference] * 9)) == 9
    with pytest.raises(Invalid, match="more than 10000 characters together: refer to large ones less often"):
        substitution.tree([reference] * 9)


def test_documents_that_are_too_large_are_refused() -> None:
    source = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x"}, "data": {"a": "${X}"}}
    with pytest.raises(Invalid, match=r"^manifests\[0\]: more than 1000 bytes"):
        manifests([source], Values({"X": "x" * 1000}, "build"), wire.WorkerLimits(document=1000))


def test_a_tree_that_is_nested_too_deeply_is_refused() -> None:
    source: Manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x"}, "spec": "${{X}}"}
    for _ in range(200):
        source["spec"] = [source["spec"]]
    deep = "[" * 60 + "1" + "]" * 60
    assert manifests([source], Values({"X": "1"}, "build"), LIMITS)
    with pytest.raises(Invalid, match=r"^manifests\[0\]: nested too deeply"):
        manifests([source], Values({"X": deep}, "build"), LIMITS)


# Through the workers.


def config(**data: Any) -> Manifest:
    """A ConfigMap with these data."""
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x"}, "data": data}


async def test_each_namespace_has_its_documents_and_its_own_problem(renderer: Renderer) -> None:
    listed = {"apiVersion": "v1", "kind": "List", "items": [config(b="${{COUNT}}")]}
    sources = (config(a="${TENANT}", c=None), listed)
    jobs = [SubstitutionJob(sources, BUILD), SubstitutionJob(sources, Values(GIVEN, "dev"))]
    first, second = await renderer.substituted(jobs)
    assert first == [
        Document(config(a="alpha", c=None), "manifests[0]"),
        Document(config(b=3), "manifests[1].items[0]", (("data", "b"),)),
    ]
    assert isinstance(second, Blocked)
    assert str(second).startswith("[0].data.a: ${TENANT} has no value")


async def test_chart_texts_are_returned_by_name(renderer: Renderer) -> None:
    texts = ChartTexts({"releaseName": "r-${NAMESPACE}"}, {}, "a: ${COUNT}", (("b", "${COUNT}"),))
    found = await renderer.charts([ChartJob(texts, BUILD), ChartJob(texts, Values({}, "dev"))])
    assert found == [
        ChartTexts({"releaseName": "r-build"}, {}, '{"a":3}', (("b", "3"),)),
        ChartTexts({"releaseName": "r-dev"}, {}, '{"a":"${COUNT}"}', (("b", "${COUNT}"),)),
    ]
