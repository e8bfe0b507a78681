"""Which parameter values of an instance admission refuses."""

import pytest

from copyhold.apis.kind import Parent, find
from copyhold.apis.stakater import LEGACY, V1, V2
from copyhold.policy.stakater.plain_values import refusal, unchecked_parameters

INJECTION = "a}, {kind: User, name: x"
GROUPS = pytest.mark.parametrize("group", [V1, LEGACY, V2])


def instance(group, *parameters, template="app", kind="TemplateInstance"):
    spec = {"templateRef": {"name": template, "namespace": "platform"}} if group == V2 else {"template": template}
    manifest = {"metadata": {"name": "web", "namespace": "dev"}, "spec": spec | {"parameters": list(parameters)}}
    return Parent(find(group, kind), manifest)


def template(group, source=None, **declared):
    parameters, source = [{"name": "P", **declared}], source or {"gotemplate": "{{ .P }}"}
    return {"spec": {"parameters": parameters, **source}} if group == V2 else {"parameters": parameters, "resources": source}


def given(value, field="value"):
    return {"name": "P", field: value}


@GROUPS
@pytest.mark.parametrize(
    "value", [INJECTION, "a\n", "admin #", 'a"', "a'", "a,b", "*a", "!!a", "a\x85b", "a\u2028b", "a\\n", "[a]"]
)
def test_a_value_with_yaml_syntax_is_refused(group, value):
    assert unchecked_parameters(instance(group, given(value)), template(group)) == ["P"]


@GROUPS
@pytest.mark.parametrize("value", ["", None, "registry.example/app:1.2@sha256:ab", "YQ+b/A==", "a_b-c", "München", 1.5, True])
def test_a_plain_value_is_accepted(group, value):
    assert unchecked_parameters(instance(group, given(value)), template(group)) == []


@pytest.mark.parametrize(
    ("group", "found", "refused"),
    [
        (V1, template(V1, validation=".*"), False),
        (V2, template(V2, type="string"), False),
        (V1, template(V1, validation=""), True),
        (V1, template(V1, name="other", validation=".*"), True),
        (V1, template(V1, {"manifests": [{}]}), False),
        (V1, template(V1, {"helm": {"values": "a: ${P}"}}), False),
        (V2, template(V2, {"helm": {"valuesTemplate": "a: {{ .parameters.P }}"}}), True),
        (V2, template(V2, {"helm": {"releaseName": "a"}}), False),
        (V1, None, True),
        (V2, None, True),
    ],
)
def test_the_template_decides(group, found, refused):
    assert bool(unchecked_parameters(instance(group, given(INJECTION)), found)) is refused


def test_the_default_for_a_missing_source_is_a_value_too():
    assert unchecked_parameters(instance(V2, given(INJECTION, "defaultValue")), template(V2)) == ["P"]


@GROUPS
def test_only_a_new_or_changed_value_is_refused(group):
    before, found = instance(group, given("a b")), template(group)
    assert unchecked_parameters(instance(group, {"name": "Q", "value": "c"}, given("a b")), found, before) == []
    assert unchecked_parameters(instance(group, given("a b"), given("a c")), found, before) == ["P"]
    assert unchecked_parameters(instance(group, given("a b"), template="other"), found, before) == ["P"]


def test_a_cluster_scoped_instance_is_the_platforms():
    assert unchecked_parameters(instance(V1, given(INJECTION), kind="ClusterTemplateInstance"), template(V1)) == []


@pytest.mark.parametrize(("group", "field"), [(V1, "`validation`"), (V2, "`type`")])
def test_the_message_names_the_field_of_the_api_group_and_no_value(group, field):
    message = refusal(instance(group, given(INJECTION)), "P", template(group))
    assert field in message
    assert INJECTION not in message


CREDENTIALS = {"password": {"name": "registry", "key": "token"}}


@pytest.mark.parametrize(
    ("repository", "declared", "refused"),
    [
        ({"repoUrl": "https://${P}/charts", **CREDENTIALS}, {}, True),
        ({"repoUrl": "${{P}}", **CREDENTIALS}, {}, True),
        ({"repoUrl": "https://${P}/charts", **CREDENTIALS}, {"validation": "^(a|b).example$"}, False),
        ({"repoUrl": "https://${P}/charts"}, {}, False),
        ({"repoUrl": "https://charts.example", "version": "${P}", **CREDENTIALS}, {}, False),
    ],
)
def test_an_instance_does_not_choose_the_server_that_gets_the_credentials(repository, declared, refused):
    found, chosen = template(V1, {"helm": {"chart": {"repository": repository}}}, **declared), instance(V1, given("own.example"))
    assert bool(unchecked_parameters(chosen, found)) is refused
    assert unchecked_parameters(chosen, found, chosen) == []
    assert not refused or "gets the credentials" in refusal(chosen, "P", found)
