"""A template is invalid if every request would fail, and valid if only some would."""

from datetime import UTC, datetime

import pytest

from copyhold.apis.intent import Group
from copyhold.apis.problems import Invalid
from copyhold.manager.permits.validation.template import judge
from copyhold.manager.render.documents import Job
from tests.manager.permits.templates import SCHEMA, TARGET, everywhere, local
from tests.support.rendering import Shared

TEXT = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  a: b\n"
TENANT = {"apiVersion": "copyhold.dev/v1alpha1", "kind": "Tenant", "metadata": {"name": "a"}}
POLICY = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicy", "metadata": {"name": "a"}}
NAMESPACE = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "{{ request.name }}"}}


def targets(*manifests):
    return {"resources": [{"targets": list(manifests)}]}


def value(text):
    return targets(TARGET | {"data": {"a": text}})


def text(rest):
    return {"resources": [{"template": TEXT + rest}]}


async def error_of(template):
    renderer = Shared()
    try:
        await judge(template, renderer.check)
    except Invalid as problem:
        return str(problem)
    finally:
        await renderer.close()
    return ""


@pytest.mark.parametrize(
    ("template", "message"),
    [
        (everywhere(**targets(TARGET, TENANT)), "spec.resources[0].targets[1]: a permit cannot apply objects of copyhold.dev"),
        (everywhere(**targets(POLICY)), "a permit cannot change admission configurations: remove it from the template"),
        (local(**targets(NAMESPACE)), "spec.resources[0].targets[0]: Namespace is cluster-scoped"),
        (local(**value("{{ request.user }}")), "targets[0].data.a, line 1: `request.user` is not defined: did you mean"),
        (local(**value("for {{ request['ticket'].id | lower }}")), "`request.ticket` is not defined"),
        (local(**value("{{ params.usr }}")), "`params.usr` is not defined: did you mean `params.user`?"),
        (local(paramSchema=None), "`params.user` is not defined: add it to spec.paramSchema"),
        (local(**value("{{ tenant.metadata.name }}")), "`tenant` is not defined"),
        (local(**text("  b: {{ request.ticket }}")), "template, line 6: `request.ticket` is not defined"),
    ],
)
async def test_an_error_of_every_request_makes_the_template_invalid(template, message):
    assert message in await error_of(template)


@pytest.mark.parametrize(
    "template",
    [
        everywhere(**targets(NAMESPACE)),
        local(**targets(NAMESPACE | {"apiVersion": "example.com/v1"})),
        local(**targets(TENANT | {"apiVersion": "{{ params.user }}.copyhold.dev/v1"})),
        local(**text("{% if params.user == 'x' %}\n---\napiVersion: copyhold.dev/v1alpha1\nkind: Tenant\n{% endif %}")),
        local(**value("{{ request.reason }} {{ request.groups[0] }} {{ request.get('ticket') }} {{ request.items }}")),
        local(**value("{{ request.ticket | default('none') | lower }} {{ tenant is defined }}")),
        local(**value("{{ request.ticket if false else 'none' }}")),
        local(**text("{% if request.ticket is defined %}  b: {{ request.ticket }}{% endif %}")),
        local(**text("{% set request = {'ticket': 'a'} %}  b: {{ request.ticket }}")),
        local(**value("{{ params.more }}"), paramSchema=SCHEMA | {"x-kubernetes-preserve-unknown-fields": True}),
        local(**value("{{ params.more }}"), paramSchema={"type": "object", "additionalProperties": {"type": "string"}}),
    ],
)
async def test_a_template_that_can_work_stays_valid(template):
    assert await error_of(template) == ""


@pytest.mark.parametrize("filters", ["", "| lower", "| upper", "| trim", "| replace('a', 'b')", "| tojson"])
async def test_a_refused_expression_could_not_be_rendered(filters):
    expression = f"{{{{ request.ticket {filters} }}}}"
    assert "`request.ticket` is not defined" in await error_of(local(**value(expression)))
    groups = Group("a", targets=({"data": {"a": expression}},)), Group("a", template=f"{TEXT}  b: {expression}")
    renderer = Shared()
    try:
        answers = await renderer.render([Job(group, {"request": {}}) for group in groups], datetime(2026, 1, 1, tzinfo=UTC))
    finally:
        await renderer.close()
    assert ["`request.ticket` is not defined" in str(answer) for answer in answers] == [True, True]
