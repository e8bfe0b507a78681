"""The mapping from output lines to the lines of a Go template, and the line of a field in a text."""

from datetime import UTC, datetime

import pytest

from copyhold.manager.render.documents import GoJob
from copyhold.manager.render.gotemplate.template import parse
from copyhold.manager.render.lines import line_of
from copyhold.manager.render.output import MOST
from copyhold.manager.render.pool import Renderer

NOW = datetime(2026, 1, 31, 8, tzinfo=UTC)

FAN_OUT = """\
a: 1
{{- range .items }}
---
{{/* a comment */ -}}
name: {{ . }}
{{- end }}
{{ define "part" -}}
x: y
{{- end -}}
---
{{ template "part" }}
{{ .text }}
end: 1
"""


def test_each_output_line_maps_to_its_template_line() -> None:
    made = parse("t", FAN_OUT).execute({"items": ["p", "q"], "text": "b:\n  c: 1"})
    assert list(zip(made.splitlines(), made.lines, strict=True)) == [
        ("a: 1", 1),
        ("---", 3),
        ("name: p", 5),
        ("---", 3),
        ("name: q", 5),
        ("---", 10),
        ("x: y", 8),
        ("b:", 12),
        ("  c: 1", 12),
        ("end: 1", 13),
    ]


@pytest.mark.parametrize(("text", "lines"), [("", []), ("\n\n", [1, 2]), ("a", [1]), ("a\n{{/* x */}}b\n", [1, 2])])
def test_text_without_actions_maps_each_line_to_itself(text: str, lines: list[int]) -> None:
    assert list(parse("t", text).execute({}).lines) == lines


def test_very_long_output_has_no_line_map() -> None:
    template = parse("t", "{{ range . }}\n{{ end }}")
    assert len(template.execute([1] * MOST).lines) == MOST
    assert len(template.execute([1] * (MOST + 1)).lines) == 0


async def test_a_document_names_the_line_of_its_template(renderer: Renderer) -> None:
    template = "{{ range .items }}\n---\napiVersion: v1\nkind: A\nmetadata: {name: {{ . }}}\n{{ end }}"
    (text,) = await renderer.gotemplates([GoJob("t", template, {"items": ["a", "b"]})], NOW)
    assert isinstance(text, str)
    (found,) = await renderer.manifests([text], "gotemplate")
    assert isinstance(found, list)
    assert [one.source for one in found] == ["gotemplate, line 3", "gotemplate, line 3"]


TEXT = """\
kind: A
---
metadata:
  labels: {a.b/c: x}
list:
- name: one
- name: two
  port: 80
"""


@pytest.mark.parametrize(
    ("path", "line"),
    [
        ((), 3),
        (("metadata",), 3),
        (("metadata", "labels", "a.b/c"), 4),
        (("list",), 5),
        (("list", "1"), 7),
        (("list", "1", "port"), 8),
        (("list", "name=two", "port"), 8),
        (("list", "2"), None),
        (("list", "name=three"), None),
        (("metadata", "name"), None),
        (("metadata", "labels", "a.b/c", "d"), None),
    ],
)
def test_line_of_a_field_is_that_of_its_key_or_item(path: tuple[str, ...], line: int | None) -> None:
    assert line_of(TEXT, 1, path) == line
