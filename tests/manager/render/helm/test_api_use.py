"""The API groups that a chart can see."""

import pytest

from copyhold.manager.render.helm.pull.api_use import MAX_FILE, MAX_GROUPS, MAX_TOTAL
from copyhold.manager.render.helm.pull.archive import inspect
from copyhold.manager.render.helm.pull.job import PullLimits
from tests.support.charts import chart

HAS = '{{ .Capabilities.APIVersions.Has "a.io/v1/Thing" }}'


def groups_of(text="", **files):
    return inspect(chart(templates={"a.yaml": text}, files=files), PullLimits()).apis.groups


@pytest.mark.parametrize(
    "text",
    [
        "Capabilities {{/* .Capabilities */}}",
        "{{ .Values.a | toYaml }} {{ $.Release.Name }} {{ index .Values .Chart.Name }} {{ (.Values.a).b }}",
        '{{ semverCompare ">=1.30" .Capabilities.KubeVersion.Version }}',
        '{{ define "a" }}{{ .Chart.Name }}{{ .name }}{{ end }}{{ include "a" . | quote }}{{ template "a" $ }}',
        '{{ include (print .Template.BasePath "/b.yaml") . | sha256sum }}',
        "{{ with .Values.a }}{{ toYaml . }}{{ end }}{{ range .Values.b }}{{ . }}{{ .Port }}{{ end }}",
        '{{ $root := . }}{{ range .Values.b }}{{ include "a" $root }}{{ $root.Values.a }}{{ end }}',
        "{{ tpl .Values.text .Values }}",
        '{{ lookup "v1" "Secret" .Release.Namespace "db" }}',
    ],
)
def test_a_template_that_cannot_reach_the_apis_sees_none(text):
    assert groups_of(text) == []


def test_a_template_sees_the_groups_that_it_names():
    assert groups_of(HAS + '{{ if and 1 ($.Capabilities.APIVersions.Has "v1/Pod") }}{{ end }}') == ["", "a.io"]


@pytest.mark.parametrize(
    "text",
    [
        "{{ . }}",
        "{{ toYaml . }}",
        "{{ $ | toJson }}",
        "{{ (.) | toJson }}",
        "{{ tpl .Values.text . }}",
        "{{ range .Values.a }}{{ tpl . $ }}{{ end }}",
        '{{ index . (print "Capa" "bilities") }}',
        "{{ get $ .Values.key }}",
        "{{ pluck .Values.key . }}",
        '{{ include "a" (dict "context" $) }}',
        '{{ $_ := set .Values "root" . }}',
        '{{ include (toYaml .) "" }}',
        '{{ template "a" list . }}',
        "{{ .Capabilities }}",
        "{{ .Capabilities.APIVersions | len }}",
        "{{ .Capabilities.APIVersions.Has .Values.api }}",
        '{{ "a.io/v1" | .Capabilities.APIVersions.Has }}',
        "{{ with .Capabilities }}{{ .APIVersions }}{{ end }}",
        "{{ (.).Capabilities }}",
        "{{ .Subcharts.db.Capabilities }}",
        "{{ .AsMap }}",
        '{{ .PathValue "Capabilities" }}',
        "{{ range . }}{{ end }}",
        "{{ with $ }}{{ . }}{{ end }}",
        "{{ if .Values.a }}{{ . }}{{ end }}",
        "{{ with .Values.a }}{{ else }}{{ . }}{{ end }}",
        "{{ $a := . }}{{ $b := $a }}{{ $b }}",
        "{{ $a := 1 }}{{ range .Values.a }}{{ $a }}{{ $a = $ }}{{ end }}",
        '{{ define "a" }}{{ toYaml . }}{{ end }}',
        '{{ block "a" . }}{{ $.Capabilities }}{{ end }}',
        "{{ unclosed",
        pytest.param("{{ " + "(" * 5000 + " }}", id="deep"),
        pytest.param("x" * (MAX_FILE + 1), id="large"),
        pytest.param("".join(HAS.replace("a.io", f"a{at}.io") for at in range(MAX_GROUPS + 1)), id="many"),
    ],
)
def test_any_other_use_of_the_root_context_may_see_all(text):
    assert groups_of(text) is None


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({"templates/_helpers.tpl": HAS}, ["a.io"]),
        ({"templates/NOTES.txt": HAS}, ["a.io"]),
        ({"charts/common/templates/_a.tpl": HAS}, ["a.io"]),
        ({"charts/db-1.0.0.tgz": chart(files={"charts/common-1.0.0.tgz": chart(templates={"_a.tpl": HAS})})}, ["a.io"]),
        ({"README.md": "{{ . }}"}, []),
        ({"templates/binary": b"\xff"}, None),
        ({f"templates/{at}": "x" * MAX_FILE for at in range(MAX_TOTAL // MAX_FILE + 1)}, None),
    ],
    ids=["helper", "notes", "library", "nested", "no-template", "binary", "large"],
)
def test_the_templates_of_all_subcharts_count(files, expected):
    assert groups_of(**files) == expected
