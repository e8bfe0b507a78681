"""Scripts, dashboards and alert rules pass through the renderer unchanged, or fail with a message that says how to keep them."""

from typing import Any

import pytest

from copyhold.apis.problems import Invalid
from copyhold.manager.render.group import check_group
from tests.support.manager.render_group import config, group, render

SCRIPT = 'if [ ${#files[@]} -eq 0 ]; then exit 0; fi\necho "${#} arguments"\n'
RULE = "{{ $labels.pod }} is down {% for {# ever\r\n"


def rendered(text: str, **parts: Any) -> Any:
    """What a string becomes as a value of a target."""
    return render(group(targets=[config(a=text)], **parts))[0][0]["data"]["a"]


@pytest.mark.parametrize(
    "text",
    [
        pytest.param(SCRIPT, id="the length of an array, and the number of arguments"),
        pytest.param("echo ${#name}", id="the length of a string"),
        pytest.param("echo ${#@} ${#*} ${##} ${#-} ${name#} ${#}", id="special parameters"),
        pytest.param("echo $${#files[@]} \\${#files[@]} $${#}", id="escaped for make and for a here-document"),
        pytest.param("net.if.in[{#IFNAME}] {#SNMP.INDEX} ${#}", id="Zabbix macros"),
        pytest.param("## Setup {#setup-guide}\n", id="a Markdown heading ID"),
        pytest.param("@echo off\r\nexit 0\r\n", id="CRLF"),
        pytest.param("10%\r20%\n\x1c\r\n", id="mixed line endings"),
        pytest.param("  indented\t\n\n\n", id="whitespace and trailing newlines"),
        pytest.param("a\x85b\u2028c\x0cd \\n \\u00e4 ä", id="other line separators, and backslashes"),
        pytest.param("010", id="digits"),
    ],
)
@pytest.mark.parametrize(
    ("form", "result"),
    [("%s", "%s"), ("{{ 1 }}%s", "1%s"), ("%s{# note #}", "%s"), ("{%% raw %%}%s{%% endraw %%}", "%s")],
    ids=["alone", "after an expression", "before a comment", "in a raw block"],
)
def test_script_text_is_kept_unchanged(text: str, form: str, result: str) -> None:
    assert rendered(form % text) == result % text


def test_a_script_is_kept_in_keys_in_metadata_and_in_a_text_template() -> None:
    template = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: {{ 'x' }}}\ndata:\n  a: |\n    " + SCRIPT.replace(
        "\n", "\n    "
    )
    found = render(group(targets=[config(**{SCRIPT: "1"})], template=template, annotations={"a": SCRIPT}))
    assert [(manifest["data"], manifest["metadata"]["annotations"]) for manifest, _, _ in found] == [
        ({SCRIPT: "1"}, {"a": SCRIPT}),
        ({"a": SCRIPT}, {"a": SCRIPT}),
    ]


@pytest.mark.parametrize(
    ("text", "result"),
    [
        ("a{# note #}b{#note#}c {#- note -#} d", "abcd"),
        ("a{# counts ${#} arguments #}b", "ab"),
        ("${{ 5 }} ${% if true %}x{% endif %}", "$5 $x"),
        ("{{ '${#' }}x{{ 'a\r\nb' }}", "${#xa\r\nb"),
        ("{% if\r\ntrue -%}\r\n a\r\n{%- endif %}\r\n", "a\r\n"),
    ],
)
def test_jinja_syntax_keeps_its_meaning(text: str, result: str) -> None:
    assert rendered(text) == result


@pytest.mark.parametrize(
    "text",
    [
        pytest.param("{{ $labels.pod }}", id="a Prometheus alert"),
        pytest.param("{{ .Values.name }}", id="a Go template"),
        pytest.param("{{ value | humanize }}", id="an unknown filter"),
        pytest.param("{{instance}}", id="a Grafana legend"),
        pytest.param("${{ github.sha }}", id="a GitHub workflow"),
        pytest.param("printf '{%s}'", id="a format string"),
        pytest.param("{#if open} ${#}", id="a comment that only the shell's syntax would close"),
        pytest.param("{% include 'x' %}", id="a tag that is not available"),
        pytest.param("{{ " + "(" * 2000, id="deep nesting"),
    ],
)
@pytest.mark.parametrize("place", ["targets", "template", "annotations", "queries"])
def test_an_error_names_jinja_and_both_remedies(text: str, place: str) -> None:
    parts = {"targets": [config(a=text)], "template": text, "annotations": {"a": text}, "queries": [("name", text)]}
    (problem,) = check_group(group(**{place: parts[place]}))
    assert [word for word in ("Jinja2", "{% raw %}", "engine: none") if word not in problem.message] == []


def test_a_legend_that_names_a_template_variable_gets_the_remedies() -> None:
    """Grafana's `{{namespace}}` compiles, and fails only when it is rendered."""
    with pytest.raises(Invalid, match="engine: none"):
        render(group(targets=[config(a='{"legendFormat": "{{namespace}}"}')]), namespace={"metadata": {}})


def test_without_an_engine_every_string_is_applied_as_written() -> None:
    made = group(
        literal=True,
        targets=[config(**{"a": RULE, "{{ key }}": "{{ 1 }}"})],
        template="apiVersion: v1\nkind: ConfigMap\nmetadata: {name: x}\ndata: {a: '{{ now }} {# kept #}'}",
        annotations={"a": RULE},
    )
    assert check_group(made) == []
    assert [(manifest["data"], manifest["metadata"]["annotations"]) for manifest, _, _ in render(made)] == [
        ({"a": RULE, "{{ key }}": "{{ 1 }}"}, {"a": RULE}),
        ({"a": "{{ now }} {# kept #}"}, {"a": RULE}),
    ]


def test_without_an_engine_the_check_finds_bad_yaml_conditions_and_templates_in_queries() -> None:
    """A namespace or a label value with braces could never match, so its source would be missing without an error."""
    queries = [(f"spec.resources[0].namespacedItems[0].{field}", "{{ x }}") for field in ("name", "namespace", "selector")]
    problems = check_group(group(literal=True, template="a: b: c", queries=queries, condition="object =="))
    assert [problem.message.split(": ")[0] for problem in problems] == [
        "spec.resources[0].template, line 1 of the rendered text",
        "spec.resources[0].namespacedItems[0].namespace",
        "spec.resources[0].namespacedItems[0].selector",
        "spec.resources[0].policy.condition",
    ]
