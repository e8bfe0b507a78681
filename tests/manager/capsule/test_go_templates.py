"""A translated template renders the manifests that Go renders, and fails where Go fails."""

from typing import Any

import pytest
import yaml

from copyhold.apis.problems import Invalid
from copyhold.manager.cli.import_capsule.go_templates import translate
from copyhold.manager.render import gogroup
from copyhold.manager.render.gotemplate.errors import TemplateError
from copyhold.manager.render.gotemplate.template import parse
from copyhold.manager.render.gotemplate.value import decoded
from copyhold.policy.capsule.permit_model import Spec
from copyhold.policy.capsule.permit_template import Form, GoText
from tests.support.capsule_permits import closed
from tests.support.manager.render_group import config, group, render

TEXT = {"type": "string"}
SCHEMA = closed(
    "user",
    "values",
    **dict.fromkeys(("user", "values", "empty", "absent", "namespace", "my-key", "keys"), TEXT),
    **{name: {"type": "array", "items": TEXT} for name in ("roles", "nothing", "unset")},
    count={"type": "integer"},
    on={"type": "boolean"},
    maybe=TEXT | {"nullable": True},
    labels={"type": "object", "additionalProperties": TEXT},
    people={"type": "array", "items": closed("name", name=TEXT, team=TEXT)},
)
PARAMS = {
    **{"user": "Al.ice", "values": "v", "empty": "", "namespace": "dev", "my-key": "k", "count": 3, "on": True},
    **{"roles": ["view", "edit"], "nothing": [], "labels": {"b": "2", "C": "3", "a": "1"}},
    "people": [{"name": "a", "team": "t"}, {"name": "b"}],
}
REQUEST = {"name": "p", "username": "alice", "groups": ["dev", "sre"], "timestamp": "2030-01-01T00:00:00Z"}
FOUND = {"maps": [config(k="dg==") | {"spec": {"size": 2, "list": ["*"]}}]}
SPEC = Spec.model_validate(
    {
        "paramSchema": SCHEMA,
        "context": {"resources": [{"index": index, "kind": "ConfigMap"} for index in ("maps", "none")]},
        "resources": [],
    }
)
HEAD = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: x}\ndata:\n  a: "


def in_capsule(text: str, form: Form) -> Any:
    """What Capsule renders for `data.a`. It omits an index without objects."""
    root = {"params": PARAMS, "context": {"resources": FOUND}} if form is Form.TEMPLATE else PARAMS | FOUND
    rendered = str(parse("t", text, gogroup.FUNCTIONS).execute(decoded(root | {"request": REQUEST}), missingkey="error"))
    return yaml.safe_load(HEAD + rendered)["data"]["a"] if form is Form.TEMPLATE else rendered


def in_copyhold(text: str, form: Form, params: dict[str, Any] = PARAMS) -> Any:
    """What the translation renders for `data.a`."""
    jinja, _, errors = translate(GoText(HEAD + text if form is Form.TEMPLATE else text, "f", form, SPEC))
    assert errors == []
    source = group(template=jinja) if form is Form.TEMPLATE else group(targets=[config(a=jinja)])
    return render(source, params=params, request=REQUEST, context=FOUND | {"none": []})[0][0]["data"]["a"]


IN_TARGETS = [
    "{{ .user }}-{{ $.namespace }}-{{ .values }}",
    "{{ .count }}",
    "{{ $root := $ }}{{ $root.on }}",
    "{{ (index .maps 0).spec.size }}",
    '{{ .request.name }} {{ .request.username }} {{ .request.timestamp }} {{ join "," .request.groups }}',
    '{{ .user | lower | replace "." "-" | toUpper | trimSuffix "CE" | trimPrefix "A" | trim }}',
    '{{ (index .maps 0).data.k | b64dec | b64enc | sha256sum }}{{ index (index .maps 0).data "k" }}',
    '{{ .empty | default "d" }}{{ default "d" .user | upper }}{{ .count | default "many" }}',
    '{{ index . "absent" | default "d" }}{{ index $ "my-key" }}{{ or (index .labels "x") (index .labels "y") "z" }}',
    '{{ printf "%s-%s" .user (upper .values) | lower }}{{ printf "x" }}{{ printf "%s" .user }}',
    '{{ index (splitList "." .user) 1 }}{{ len .roles }}{{ toString .count }}',
    '{{ if eq .user "bob" }}1{{ else if and .on (ne .user "") }}2{{ else }}3{{ end }}',
    '{{ if not (or .empty .nothing (index .labels "x")) }}1{{ end }}{{ if eq (index .labels "x") "" }}2{{ end }}',
    '{{ if and (has "sre" .request.groups) (hasKey .labels "a") (contains "l" .user) (hasPrefix "A" .user) }}1{{ end }}',
    '{{ if hasSuffix "x" .user }}1{{ end }}{{ if index . "none" }}2{{ end }}{{ range index . "unset" }}3{{ end }}',
    "{{ range $i, $r := .roles }}{{ range $.people }}{{ $i }}{{ $r }}{{ .name }}{{ end }}{{ end }}",
    "{{ range $k, $v := .labels }}{{ $k }}{{ $v }}{{ end }}{{ range .labels }}{{ . }}{{ end }}",
    "{{ range .nothing }}1{{ else }}{{ .user }}{{ end }}{{ range .maps }}{{ .metadata.name }}{{ end }}",
    '{{ range .people }}{{ with index . "team" }}{{ . }}{{ else }}{{ .name }}{{ end }}{{ end }}',
    '{{ $params := "a" }}{{ if $loop := .user }}{{ $params := $loop }}{{ $params }}{{ end }}{{ $params }}{{ .user }}',
    '{{ $x := "a" }}{{ if .on }}{{ $x := "b" }}{{ end }}{{ $x }}{{ $y := index .labels "x" }}{{ if $y }}1{{ end }}',
    '{{ (mustGetResourceByName "x" .maps).data.k }}',
    'a {{- /* b */ -}} c {% d %} {# e #} ${#f} { {{- .user }} {{ `{{ .g "h" }}` }} {{ "\\té\\\\" }}{',
]
IN_TEMPLATES = [
    "{{ $.params.user }}",
    "'{{ .request.username }}'",
    "[{{ .params.count }}, {{ .params.on }}, {{ .params.count | quote }}, {{ quote .params.user }}]",
    "{{ (index $.context.resources.maps 0).spec.size }}",
    "{{ toJson .params.people }}",
    "{{- toYaml .params.labels | nindent 4 }}",
    "\n{{ .params.people | toYAML | indent 2 }}",
    "\n  {{- range .params.roles }}\n  - {{ . }}\n  {{- end }}",
]


@pytest.mark.parametrize(
    ("text", "form"), [(text, Form.TARGET) for text in IN_TARGETS] + [(text, Form.TEMPLATE) for text in IN_TEMPLATES]
)
def test_the_translation_renders_what_go_renders(text: str, form: Form) -> None:
    assert in_copyhold(text, form) == in_capsule(text, form)


@pytest.mark.parametrize(
    "text",
    [
        "{{ .absent }}",
        '{{ .absent | default "admin" }}',
        "{{ if .absent }}view{{ else }}admin{{ end }}",
        "{{ with .absent }}view{{ else }}admin{{ end }}",
        "{{ range .unset }}{{ . }}{{ end }}",
        "{{ range .none }}{{ .metadata.name }}{{ end }}",
        "{{ if not .none }}admin{{ end }}",
        "{{ $unused := (index .maps 0).data.allowed }}admin",
        '{{ $unused := mustGetResourceByName "y" .maps }}admin',
        "{{ index .roles 2 }}",
        "{{ if has .absent .nothing }}view{{ else }}admin{{ end }}",
    ],
)
def test_the_translation_fails_where_go_fails(text: str) -> None:
    """An empty list of resourceNames, or the other branch, could grant more permissions."""
    with pytest.raises(TemplateError):
        in_capsule(text, Form.TARGET)
    with pytest.raises(Invalid):
        in_copyhold(text, Form.TARGET)


def test_no_value_becomes_a_list_or_adds_yaml() -> None:
    """Capsule would write `[*]` as one string, and would read the line break as YAML."""
    with pytest.raises(Invalid):
        in_copyhold("{{ (index .maps 0).spec.list }}", Form.TARGET)
    assert in_copyhold("{{ .params.user }}", Form.TEMPLATE, {"user": "x\n  b: y"}) == "x\n  b: y"


@pytest.mark.parametrize(
    ("text", "form", "edit"),
    [
        ("{{ .owner }}", Form.TARGET, "`owner` is not defined: correct its spelling, or add it to the properties"),
        ("{{ .user }}", Form.TEMPLATE, "`user` is not defined here: use one of params, request, context"),
        ("{{ .request.uid }}", Form.TARGET, "use one of name, username, groups, timestamp"),
        ("{{ .user | trunc 5 | lower }}", Form.TARGET, "write `{{ params.user[:5] | lower }}` there in the output"),
        ("{{ if gt .count 2 }}x{{ end }}", Form.TARGET, "write `{% if params.count > 2 %}`"),
        ("{{ if eq .count 2 }}x{{ end }}", Form.TARGET, "write `{% if params.count == 2 %}`"),
        ("{{ len .user }}", Form.TARGET, "params.user | length"),
        ("{{ index .labels .user }}", Form.TARGET, "params.labels[params.user]"),
        ("{{ range (index .maps 0).spec.list }}{{ end }}", Form.TARGET, "`{% for item in context.maps[0].spec.list %}`"),
        ("{{ .user | default .absent }}", Form.TARGET, "Go fails if the default value is missing"),
        ('{{ if eq (or .on .user) "a" }}x{{ end }}', Form.TARGET, "only for two strings or two booleans"),
        ('{{ join "," (or .roles .maps) }}', Form.TARGET, "only for a list of strings"),
        ('{{ len (index . "none") }}', Form.TARGET, "`len` may give another result"),
        ('{{ "\\xff" }}', Form.TARGET, "write a string in UTF-8 or an integer"),
        ("{{ 1e6 }}", Form.TARGET, "write a string in UTF-8 or an integer"),
        ("{{ .roles }}", Form.TARGET, "use `join`, `range`, or `toJson`"),
        ("{{ .user | quote }}", Form.TARGET, "needs no `quote`"),
        ("{{ .params.user | quote | upper }}", Form.TEMPLATE, "`upper` may give another result"),
        ("{{ .params.user | nindent 2 }}", Form.TEMPLATE, "Capsule reads a string as YAML"),
        ('a: [{{ join ", " .params.roles }}]', Form.TEMPLATE, "replace the brackets and `join` with `toJson`"),
        ("{{ .maybe }}", Form.TARGET, "remove `nullable`"),
        ("{{ if .keys }}x{{ end }}", Form.TARGET, "list it under `required`"),
        ('{{ fail "no" }}', Form.TARGET, "x-kubernetes-validations in spec.paramSchema"),
        ("{{ now }}", Form.TARGET, "use .request.timestamp"),
        ('{{ printf "%d" .count }}', Form.TARGET, "use `'%s-%s' | format(a, b)` in the output"),
        ("{{ $x := 1 }}{{ $x = 2 }}", Form.TARGET, "set the variable once with `:=`"),
        ("{{ range .roles }}{{ break }}{{ end }}", Form.TARGET, "use `if`"),
        ("{{ toJson . }}", Form.TEMPLATE, "read its fields one by one"),
        ("{{ if .on }}", Form.TARGET, "unexpected EOF"),
    ],
)
def test_ambiguous_action_is_refused_with_a_suggested_edit(text: str, form: Form, edit: str) -> None:
    (error,) = translate(GoText(f"\n{text}", "f", form, SPEC))[2]
    assert (error.startswith("f, line 2: "), edit in error) == (True, True), error


def test_no_message_quotes_a_string_of_a_secret() -> None:
    """A default value may be a password."""
    (error,) = translate(GoText("{{ .user | default `hunter2` | trunc 9 }}", "f", Form.TARGET, SPEC, secret=True))[2]
    assert "hunter2" not in error


def test_values_without_quotes_and_other_uuids_are_reported() -> None:
    """Both render differently than in Capsule."""
    text = "a: {{ .params.user }}\nb: '{{ deterministicUUID .params.user }}'\nc: {{ .params.count }}\nd:\n- {{ .request.name }}"
    unquoted, uuid = translate(GoText(text, "f", Form.TEMPLATE, SPEC))[1]
    assert (unquoted.startswith("f, line 1, 5: Capsule reads a value without quotes"), "other UUIDs" in uuid) == (True, True)
