"""The check and the evaluation of `where`, and `item` in templates."""

from datetime import UTC, datetime

import pytest

from copyhold.apis.copyhold.group import ResourceGroup
from copyhold.apis.intent import Query
from copyhold.manager.render.documents import Job
from tests.support.stage import config_map

SECRETS = {"apiVersion": "v1", "kind": "Secret"}
ITEM = {"metadata": {"name": "a"}, "data": {"v": "x\n  more: y"}}


def group(**fields):
    return ResourceGroup.model_validate({"targets": [config_map("x")], **fields}).lower(0)


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"forEach": SECRETS | {"where": "object.x"}}, "its variables are item, namespace, tenant, context"),
        ({"forEach": SECRETS | {"where": " "}}, "forEach.where: the CEL expression is blank"),
        ({"forEach": SECRETS | {"where": "has(item.status)"}}, "set status: true"),
        ({"forEach": SECRETS, "template": "{{ item.status }}"}, "set status: true"),
        ({"forEach": SECRETS | {"where": "size(context.a) > 0"}}, "context.a does not exist"),
        (
            {
                "forEach": SECRETS | {"where": "size(context.a) > 0"},
                "context": {"resources": [SECRETS | {"index": "a", "name": "{{ item.metadata.name }}"}]},
            },
            "context.a is read only for selected items",
        ),
        ({"namespacedItems": [SECRETS | {"where": "each != null"}]}, "namespacedItems[0].where"),
        ({"namespacedItems": [SECRETS | {"keys": ["b"], "renameKeys": {"a": "b"}}]}, "a is not copied"),
        ({"namespacedItems": [SECRETS | {"renameKeys": {"a": "c", "b": "c"}}]}, "a and b would both have the name c"),
        ({"template": "{{ item.metadata.name }}"}, "only in a group with forEach"),
    ],
)
async def test_a_mistake_is_found_without_any_object(renderer, fields, message):
    (problem,) = await renderer.check([group(**fields)])
    assert message in str(problem)


async def test_a_loop_variable_may_still_be_called_item(renderer):
    assert await renderer.check([group(template="{% for item in [] %}{{ item.status }}{% endfor %}")]) == []


@pytest.mark.parametrize(
    ("text", "result"),
    [
        ("'x' in item.metadata.annotations", "False"),
        ("item.metadata.labels[?'x'].orValue('n') == namespace.metadata.name", "True"),
        ("item.spec.replicas > 1", "test for it with has()"),
        ("tenant.metadata.name == 'a'", "`tenant` is null here"),
        ("item.metadata.name", "not a boolean"),
    ],
)
async def test_the_result_of_where(renderer, text, result):
    (verdict,) = await renderer.where(text, [{"item": ITEM, "namespace": {"metadata": {"name": "n"}}}])
    assert result in str(verdict)


@pytest.mark.parametrize("text", ["item.data[item.data.v] == ''", "int(item.data.v) > 0", "''.matches(item.data.v + '(')"])
async def test_a_failure_of_where_quotes_no_value(renderer, text):
    (verdict,) = await renderer.where(text, [{"item": ITEM}])
    assert "line 1" in str(verdict)
    assert "more" not in str(verdict)


@pytest.mark.parametrize(("engine", "expression"), [("jinja", "item.data.v"), ("gotemplate", ".item.data.v | toJson")])
async def test_a_value_of_an_item_adds_no_field(renderer, engine, expression):
    template = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: out, namespace: central}\ndata:\n  v: {{ " + expression + " }}"
    variables = {"item": ITEM, "parent": ITEM, "namespace": ITEM, "context": {}}
    job = Job(group(forEach=SECRETS, template=template, engine=engine), variables)
    (documents,) = await renderer.render([job], datetime(2026, 1, 1, tzinfo=UTC))
    assert documents[-1].manifest == config_map("out", ITEM["data"], "central")


async def test_an_item_cannot_widen_a_query_to_all_namespaces(renderer):
    (answer,) = await renderer.queries([(Query("a", "v1", "Secret", "{{ item.home }}"), {"item": {"home": ""}})])
    assert "could select all namespaces" in str(answer)
