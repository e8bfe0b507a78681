"""Messages about a template lead to the fix."""

from typing import Any

import pytest

from copyhold.apis.problems import Invalid
from copyhold.manager.render.group import check_group
from tests.support.manager.render_group import config, group, render

VARIABLES: dict[str, Any] = {
    "tenant": {"metadata": {"name": "solar"}, "spec": {"owners": []}},
    "namespace": {"metadata": {"name": "dev", "labels": {"cost-centre": "7"}}},
    "context": {
        "secrets": [{"kind": "Secret", "metadata": {"name": "db"}, "data": {"hunter2": "eyJodW50ZXIyIjogMX0="}}],
        "settings": [{"kind": "ConfigMap", "data": {"region": "eu"}}],
        "nothing": [],
    },
}


def checked(text: str, kind: str = "ConfigMap") -> str:
    """The first problem that admission finds in a string of a target."""
    return check_group(group(targets=[config(a=text) | {"kind": kind}], indexes=["secrets", "a", "b", "m", "x"]))[0].message


def failure(**parts: Any) -> str:
    """The problem of rendering a group."""
    with pytest.raises(Invalid) as caught:
        render(group(**parts), **VARIABLES)
    return caught.value.message


@pytest.mark.parametrize(
    ("text", "jinja"),
    [
        ("{{ .tenant.metadata.name }}", "{{ tenant.metadata.name }}"),
        ("x-{{$.namespace.metadata.name}}", "{{ namespace.metadata.name }}"),
        ("{{ .tenant.name }}", "{{ tenant.metadata.name }}"),
        ("{{- if .x }}a{{ end }}", "{% if context.x %}"),
        ('{{ if eq .tenant.kind "a" }}', '{% if tenant.kind == "a" %}'),
        ("{{ if not (or .a .b) }}", "{% if not (context.a or context.b) %}"),
        ("{{ range .tenant.spec.owners }}", "{% for item in tenant.spec.owners %}"),
        ("{{ range $k, $v := .m }}", "{% for k, v in context.m.items() %}"),
        ("{{ $n := .a | upper }}", "{% set n = context.a | upper %}"),
        ('{{ .a | default "x" | quote }}', '{{ context.a | default("x") | tojson }}'),
        ('{{ tenant.x | default "x" }}', '{{ tenant.x | default("x") }}'),
        ('{{ index .namespace.metadata.labels "a/b" }}', "{{ namespace.metadata.labels['a/b'] }}"),
        ("{{ (index .secrets 0).data.key | b64dec }}", "{{ context.secrets[0].data.key | b64decode }}"),
        ("{{- toYaml .tenant.spec | nindent 4 }}", "{{ tenant.spec | tojson }}"),
        ('{{ printf "%s-x" .a }}', '{{ "%s-x" | format(context.a) }}'),
        ("{{/* note */}}", "{# comment #}"),
        ("{{ end }}", "{% endif %}"),
        ("{{ range }}", "{% for item in items %}"),
        ("{{ toYaml .tenant.spec }}", "{{ tenant.spec | toyaml }}"),
    ],
)
def test_a_go_template_is_translated(text: str, jinja: str) -> None:
    assert f"templates are Jinja2, not Go templates: write `{jinja}`" in checked(text)


@pytest.mark.parametrize(
    ("text", "advice"),
    [
        ("{{ $labels.pod }}", "Prometheus or Alertmanager: if the text is not meant for Jinja2"),
        ("{{ .Values.x }}", "Helm's values and includes do not exist here"),
        ('{{ include "x" . }}', "Helm's values and includes do not exist here"),
        ("{{ .a | trunc 63 }}", "in place of `trunc`, use a slice"),
        ("{{ request.object.metadata.name || 'x' }}", "templates are Jinja2, not JMESPath"),
        ("{{ . }}", "templates are Jinja2"),
        ("{{ .a | }}", "templates are Jinja2"),
        ("{{ 'a .b' c }}", "Jinja2 syntax error"),
        ("{{ tenant.metadata.name }", "close each `{{` with `}}`"),
        ("{{ tenant.metadata.name", "close each `{{` with `}}`"),
        ("a\n{{ tenat.metadata.name }}", "data.a, line 2: `tenat` is not defined: did you mean `tenant`?"),
        ("{{ secrets[0] }}", "did you mean `context.secrets`?"),
        ("{{ tenantName }}", "did you mean `tenant.metadata.name`?"),
        ("{{ namespace.metadata.labels.cost-centre }}", "in brackets"),
        ("{{ tenant | toYaml }}", "there is no filter `toYaml`: did you mean `toyaml`?"),
        ("{{ 'a' | b64enc }}", "did you mean `b64encode`?"),
        ("{{ 'a' | uper }}", "did you mean `upper`?"),
        ("{{ 'a' | nindent(4) }}", "use `indent(N, true)`"),
        ("{{ toYaml(tenant) }}", "did you mean the filter, as in `value | toyaml`?"),
        ("{{ rnage(3) }}", "did you mean `range`?"),
        ("{{ tenant is defnied }}", "there is no test `defnied`: did you mean `defined`?"),
    ],
)
def test_admission_suggests_the_fix(text: str, advice: str) -> None:
    assert advice in checked(text)


@pytest.mark.parametrize(
    ("text", "advice"),
    [
        ("{{tenant.name}}", "`tenant.name` is not defined: did you mean `tenant.metadata.name`?"),
        ("{{ tenant.metadata.name }}-{{ namespace.name }}", "did you mean `namespace.metadata.name`?"),
        ("{{ tenant.owners | length }}", "did you mean `tenant.spec.owners`?"),
        ("{{ tenant.metdata.name }}", "did you mean `tenant.metadata`?"),
        ("{{ tenant.status.size }}", "cannot read the status"),
        ("{{ context.secrets[0].status.a }}", "set `status: true` in its query"),
        ("a-{{namespace}}", "did you mean `namespace.metadata.name`?"),
        ("{{ namespace.metadata.labels.team }}", "labels.team` is not defined: ask an administrator to set the label;"),
        ("{{ namespace.metadata.labels.cost_centre }}", "did you mean `namespace.metadata.labels['cost-centre']`?"),
        ("{{ namespace.metadata.annotations.a | default('x') }}", "write `namespace.metadata.get('annotations', {})`"),
        ("{{ context.secret[0] }}", "did you mean `context.secrets`?"),
        ("{{ context.other }}", "the indexes in context.resources are nothing, secrets, settings"),
        ("{{ context.secrets.data }}", "is a list: did you mean `context.secrets[0].data`"),
        ("{{ context.nothing[0].data }}", "the list `context.nothing` is empty"),
        ("{{ context.settings[0].data.regoin }}", "did you mean `context.settings[0].data.region`?"),
        ("{% for s in context.secrets %}{{ s.name }}{% endfor %}", "did you mean `s.metadata.name`?"),
        ("{{ request.object.metadata.name }}", "for Kyverno's `request.object`, use `namespace`"),
        ("{% if true %}{{ 1 | toJson }}{% endif %}", "did you mean `tojson`?"),
        ("{{ [1] | map('toString') | list }}", "did you mean `string`?"),
    ],
)
def test_rendering_suggests_the_fix(text: str, advice: str) -> None:
    assert advice in failure(targets=[config(a=text)])


@pytest.mark.parametrize("variables", [VARIABLES, {}], ids=["scope Namespace", "scope None"])
@pytest.mark.parametrize("text", ["{{tenant.name}}", "a-{{ tenant.name }}", "{{namespace}}", "a-{{ namespace }}"])
def test_a_placeholder_of_capsule_names_the_converter(text: str, variables: dict[str, Any]) -> None:
    """The rest of such a manifest needs to be converted too."""
    with pytest.raises(Invalid, match="`copyhold import capsule`"):
        render(group(targets=[config() | {"metadata": {"name": text}}]), **variables)


def test_a_loop_without_a_document_separator_is_explained() -> None:
    """YAML reads the manifests as one map with duplicate keys."""
    assert "start each manifest with a line `---`" in failure(template="{% for _ in [1, 2] %}\nkind: A\n{% endfor %}")


def test_a_short_name_of_a_request_field_gets_the_whole_name() -> None:
    """`user` is not similar enough to `username` to count as a typo."""
    with pytest.raises(Invalid, match=r"did you mean `request\.username`"):
        render(group(targets=[config(a="{{ request.user }}")]), request={"username": "alice"})


def test_an_object_in_place_of_a_name_is_explained() -> None:
    """In Capsule, `{{namespace}}` is the name."""
    message = failure(targets=[config() | {"metadata": {"name": "{{namespace}}"}}])
    assert message.startswith("spec.resources[0].targets[0].metadata.name: `namespace` is a whole object")


@pytest.mark.parametrize(
    "text",
    [
        "{{ context.secrets[0].data.hunter3 }}",
        "{% for s in context.secrets %}{{ s.data.hunter3 }}{% endfor %}",
        "{% set tenant = context.secrets[0].data %}{{ tenant.hunter3 }}",
        "{{ (context.secrets[0].data.values() | first | b64decode | fromjson).hunter3 }}",
        "{{ [1] | map(context.secrets[0].data | first) | list }}",
    ],
)
def test_no_suggestion_reveals_a_secret(text: str) -> None:
    assert "hunter2" not in failure(template=text)


def test_a_literal_in_a_secret_is_not_quoted() -> None:
    """A default value may be a password."""
    assert 'write `{{ context.a | default("...") }}`' in checked('{{ .a | default "hunter2" }}', kind="Secret")
