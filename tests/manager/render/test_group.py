"""Rendering one group in this process: sources, kinds of documents, and errors."""

from typing import Any

import orjson
import pytest

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.render.group import check_group
from tests.support.manager.render_group import NOW, config, group, render


def test_targets_are_rendered_with_types_and_the_paths_of_scalars() -> None:
    target = config(
        **{"{{ tenant.name }}-n": "{{ 1 + 1 }}", "t": "{{ true }}", "s": "{{ 'x' }}", "p": "v{{ 1 }}", "m": "{{ tenant.m }}"}
    )
    assert render(group(targets=[target]), tenant={"name": "solar", "m": {"a": [1, None, "b"]}}) == [
        (
            config(**{"solar-n": 2, "t": True, "s": "x", "p": "v1", "m": {"a": [1, None, "b"]}}),
            "targets[0]",
            [["data", "solar-n"], ["data", "t"], ["data", "m", "a", 0]],
        )
    ]


def test_text_becomes_documents_with_positions_and_skips_non_objects() -> None:
    text = (
        "# nothing\n---\n{% for i in range(2) %}\n"
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c{{ i }}}\n---\n{% endfor %}\nnote: x\n"
    )
    assert [(manifest["metadata"]["name"], source) for manifest, source, _ in render(group(template=text))] == [
        ("c0", "template, line 4 of the rendered text"),
        ("c1", "template, line 9 of the rendered text"),
    ]


def test_lists_are_split_into_their_items() -> None:
    inner = {"apiVersion": "v1", "kind": "ConfigMapList", "items": [{"metadata": {"name": "y"}}]}
    target = {"apiVersion": "v1", "kind": "List", "items": [config(a="{{ 1 }}"), inner]}
    assert render(group(targets=[target])) == [
        (config(a=1), "targets[0].items[0]", [["data", "a"]]),
        ({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "y"}}, "targets[0].items[1].items[0]", []),
    ]


@pytest.mark.parametrize(
    ("version", "kind", "fields", "kinds"),
    [
        ("v1", "List", {"metadata": {"name": "all"}, "items": [config()]}, ["ConfigMap"]),
        ("rbac.authorization.k8s.io/v1", "RoleList", {"metadata": {"name": "all"}, "items": [{}]}, ["Role"]),
        ("v1", "ConfigMapList", {"items": None}, []),
        ("example.com/v1", "WidgetList", {"metadata": {"resourceVersion": ""}, "items": [{}]}, ["Widget"]),
        ("example.com/v1", "AllowList", {"metadata": {"name": "a"}, "items": ["x"]}, ["AllowList"]),
        ("gateway.networking.k8s.io/v1", "AllowList", {"metadata": {"name": "a"}, "spec": {}}, ["AllowList"]),
    ],
)
def test_only_a_list_is_replaced_by_its_items(version: str, kind: str, fields: dict[str, Any], kinds: list[str]) -> None:
    """The name of a custom kind may end in List too."""
    manifest = {"apiVersion": version, "kind": kind, **fields}
    for source in (group(targets=[manifest]), group(template=orjson.dumps(manifest, option=orjson.OPT_INDENT_2).decode())):
        assert [found["kind"] for found, _, _ in render(source)] == kinds


def test_additional_metadata_is_rendered_and_wins_in_all_sources() -> None:
    made = group(
        targets=[{**config(), "metadata": {"name": "x", "labels": {"a": "old", "b": "kept"}}}],
        template="apiVersion: v1\nkind: Secret\nmetadata: {name: z}",
        labels={"a": "{{ tenant.name }}", "n": "{{ 5 }}"},
        annotations={"{{ tenant.name }}/x": "{{ true }}"},
    )
    documents = render(made, copies=[(config(), "namespacedItems[0]/x")], tenant={"name": "solar"})
    assert [manifest["metadata"] for manifest, _, _ in documents] == [
        {"name": "x", "labels": {"a": "solar", "b": "kept", "n": "5"}, "annotations": {"solar/x": "true"}},
        {"name": "z", "labels": {"a": "solar", "n": "5"}, "annotations": {"solar/x": "true"}},
        {"name": "x", "labels": {"a": "solar", "n": "5"}, "annotations": {"solar/x": "true"}},
    ]


@pytest.mark.parametrize("root", ["params", "request", "context", "namespace"])
def test_an_untrusted_value_is_one_string_in_a_text_and_in_targets(root: str) -> None:
    evil = "x\n---\nkind: Evil"
    value: Any = {"v": [evil]} if root == "context" else {"v": evil}
    expression = "{{ context.v[0] }}" if root == "context" else f"{{{{ {root}.v }}}}"
    source = f"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: x}}\ndata:\n  a: {expression}"
    assert [manifest for manifest, _, _ in render(group(template=source), **{root: value})] == [config(a=evil)]
    assert render(group(targets=[config(a=expression)]), **{root: value})[0][0] == config(a=evil)


def test_the_clock_and_random_values_need_a_condition() -> None:
    """Without a condition, the same input must give the same output."""
    source = config(
        a="{{ now }}", b="{{ random_string(4) | length }}", c="{{ age_key().recipient[:4] }}", d="{{ uuid4() | length }}"
    )
    assert render(group(targets=[source], clocked=True))[0][0] == config(a=NOW, b=4, c="age1", d=36)
    for name in "abcd":
        with pytest.raises(Invalid, match=r"targets\[0\].data.* is available only in a group with policy.condition"):
            render(group(targets=[config(**{name: source["data"][name]})]))
    with pytest.raises(Invalid, match="`now` is available only"):
        render(group(template="{% if false %}{{ now }}{% endif %}"))


@pytest.mark.parametrize(
    ("parts", "message"),
    [
        pytest.param(
            {"targets": [config(a="{{ nope }}")]},
            r"^spec.resources\[0\].targets\[0\].data.a, line 1: `nope` is not",
            id="undefined",
        ),
        pytest.param({"targets": [config(a="{{ dict }}")]}, "not data", id="a function"),
        pytest.param({"targets": [config(a="{{ 2 ** 70 }}")]}, "64 bits", id="a large number"),
        pytest.param({"targets": [config(a="{{ 1e308 * 10 }}")]}, "infinity", id="infinity"),
        pytest.param({"targets": [config(a="{{ {1: 2} }}")]}, "key of a map must be a string", id="a key that is a number"),
        pytest.param({"targets": [{"{{ 'a' }}": 1, "a": 2}]}, "two keys of this map", id="two equal keys"),
        pytest.param({"targets": [{"{{ [] }}": 1}]}, "must be a string, not a map or a list", id="a list as key"),
        pytest.param({"targets": [{"kind": "X"}]}, "apiVersion and kind must be strings", id="no apiVersion"),
        pytest.param({"targets": [{"apiVersion": "v1", "kind": "{{ 5 }}"}]}, "apiVersion and kind", id="a number as kind"),
        pytest.param({"targets": [config(a="{{ 'x' * 1500000 }}")]}, "more than 1048576 bytes", id="a large document"),
        pytest.param({"targets": [config(a="{{ 'x' * 1000000 }}")] * 5}, "4194304 bytes beyond", id="many large documents"),
        pytest.param(
            {"targets": [config(a="{{ [[['x' * 9999] * 9] * 9] * 9 }}")]}, "too large", id="a string repeated in nested lists"
        ),
        pytest.param(
            {"targets": [config(a="{{ [[[[1] * 99] * 99] * 99] * 99 }}")]},
            "more than 100000 values",
            id="a list repeated in nested lists",
        ),
        pytest.param({"template": "- 1"}, "template, line 1 of the rendered text: the document is not a map", id="a list"),
        pytest.param({"template": "{{ '\n' }}a: b: c"}, "template, line 2 of the rendered text: mapping values", id="bad YAML"),
        pytest.param(
            {"template": "kind: X"}, r"template, line 1 of the rendered text: apiVersion and kind", id="an incomplete manifest"
        ),
        pytest.param({"labels": {"a": "{{ [] }}"}, "targets": [config()]}, "additionalMetadata", id="a list as label"),
        pytest.param({"labels": {"a": "b"}, "targets": [{**config(), "metadata": "x"}]}, "metadata must be a map", id="metadata"),
        pytest.param(
            {"targets": [{"apiVersion": "v1", "kind": "List", "items": [1]}]},
            r"items\[0\]: not a map",
            id="a List with a number as item",
        ),
    ],
)
def test_error_names_the_group_the_source_and_the_remedy(parts: dict[str, Any], message: str) -> None:
    with pytest.raises(Invalid, match=message) as caught:
        render(group(**parts))
    assert caught.value.reason is Reason.RENDER_FAILED


def test_checking_finds_every_problem_with_its_field_path() -> None:
    made = group(
        targets=[config(**{"a": ["{{ x | nope }}"], "b.c": "{{ foo }}"})],
        template="\n{{ foo( }}",
        labels={"l": "{{ now }}"},
        queries=[
            ("spec.resources[0].context.resources[0].name", "{{ }}"),
            ("spec.resources[0].namespacedItems[0].name", "{{ uuid4() }}"),
        ],
        condition="object ==",
    )
    found = [problem.message.split(": ")[0] for problem in check_group(made)]
    assert found == [
        "spec.resources[0].targets[0].data.a[0], line 1",
        "spec.resources[0].template, line 2",
        "spec.resources[0].context.resources[0].name, line 1",
        "spec.resources[0].targets[0].data[b.c], line 1",
        "spec.resources[0].additionalMetadata.labels.l",
        "spec.resources[0].namespacedItems[0].name",
        "spec.resources[0].policy.condition",
    ]


def test_checking_passes_names_that_the_template_sets_itself() -> None:
    text = "{% if params.x %}{% set y = 1 %}{% endif %}{{ y }}{% macro m(a) %}{{ a }}{% endmacro %}"
    text += "{% for i in [1] %}{{ m(i) }}{% endfor %}"
    assert check_group(group(template=text)) == []
