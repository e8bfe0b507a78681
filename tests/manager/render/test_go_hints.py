"""Following the hints for Go syntax gives a template that the kind of parent accepts and renders."""

import re
from typing import Any

import pytest

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.manager.permits.validation import template as permit_templates
from copyhold.manager.render.pool import Renderer
from copyhold.policy.capsule.model import NATIVE_KINDS
from tests.support.api import ref
from tests.support.manager.render_group import config, group, render
from tests.support.rendering import Shared
from tests.support.stage import VERSION

PERMITS, REPLICATIONS = tuple(permit_templates.KINDS), tuple(NATIVE_KINDS)
CONTEXT = {"resources": [{"index": "found", "apiVersion": "v1", "kind": "ConfigMap"}]}
PARAMS = {"owner": "alice", "namespace": "chosen", "values": "v"}
SCHEMA = {"type": "object", "properties": {name: {"type": "string"} for name in PARAMS}}
SHARED = {
    "namespace": {"metadata": {"name": "dev"}},
    "parent": {"metadata": {"name": "p"}},
    "context": {"found": [config(k="v")]},
}
VARIABLES: dict[str, Any] = {
    **dict.fromkeys(PERMITS, SHARED | {"params": PARAMS, "request": {"username": "bob", "groups": ["a", "b"]}}),
    **dict.fromkeys(REPLICATIONS, SHARED | {"tenant": {"metadata": {"name": "solar"}}}),
}


@pytest.fixture
def renderer() -> Renderer:
    """The renderer that admission uses."""
    return Shared()


async def refusal(renderer: Renderer, kind: str, text: str) -> str:
    """Admission's first problem with this text in a target, or ""."""
    source: Manifest = {"targets": [config(a=text)]}
    manifest = ref(VERSION, kind, "a", None if kind.startswith("Global") else "dev")
    if kind in REPLICATIONS:
        parent = Parent(NATIVE_KINDS[kind], manifest | {"spec": {"resources": [source | {"context": CONTEXT}]}})
        return next(map(str, await renderer.check(parent.intent().groups)), "")
    try:
        spec = {"paramSchema": SCHEMA, "context": CONTEXT, "resources": [source]}
        await permit_templates.judge(manifest | {"spec": spec}, renderer.check)
    except Invalid as problem:
        return str(problem)
    return ""


ROWS = [
    (PERMITS, "{{ .owner }}", "alice"),
    (PERMITS, "{{ $.params.owner | toUpper }}", "ALICE"),
    (PERMITS, "{{ .namespace }}-{{ .values }}", "chosen-v"),
    (PERMITS, "{{ .request.username }}", "bob"),
    (PERMITS, "{{ (index $.context.resources.found 0).data.k }}", "v"),
    (PERMITS, "{{ range .request.groups }}{{ . }}{{ $.owner }}{{ end }}", "aalicebalice"),
    (REPLICATIONS, "{{ .tenant.name }}-{{ $.namespace.metadata.name }}", "solar-dev"),
    (REPLICATIONS, "{{ .replications.metadata.name }}", "p"),
    (PERMITS + REPLICATIONS, "{{ (index .found 0).data.k }}", "v"),
    (PERMITS + REPLICATIONS, "{{ range $one := .found }}\n{{ .kind }}{{ $one.data.k }}\n{{ end }}\nx", "\nConfigMapv\n\nx"),
    (PERMITS + REPLICATIONS, "{{ range .found }}\n{{ if .data }}{{ .data.k }}{{ else }}-{{ end }}{{ end }}", "\nv"),
    (PERMITS + REPLICATIONS, "{{ with (index .found 0).data }}{{ .k }}{{ else }}-{{ end }}", "v"),
]


@pytest.mark.e2e
@pytest.mark.parametrize(("kind", "text", "result"), [(kind, *row) for kinds, *row in ROWS for kind in kinds])
async def test_following_the_hints_gives_a_template_that_renders(renderer: Renderer, kind: str, text: str, result: str) -> None:
    for _ in range(text.count("{{")):
        hint = re.search(r"write `(.*?)` in place of `(.*?)`", message := await refusal(renderer, kind, text))
        assert hint is not None, message
        text = text.replace(hint[2], hint[1], 1)
    assert await refusal(renderer, kind, text) == ""
    assert render(group(targets=[config(a=text)]), **VARIABLES[kind])[0][0] == config(a=result)


@pytest.mark.parametrize(
    ("kinds", "text", "advice"),
    [
        (PERMITS, "{{ owner }}", "did you mean `params.owner`?"),
        (PERMITS, "{{ found }}", "did you mean `context.found`?"),
        (PERMITS, "{{ .team }}", "write `{{ params.team }}` in place of `{{ .team }}`, and add `team` to the properties"),
        (PERMITS, "{{ tenantName }}", "the variables are context, namespace, params, parent, request;"),
        (REPLICATIONS, "{{ .owner }}", "`.owner` does not exist here: the variables are context, namespace, parent, tenant;"),
        (REPLICATIONS, "{{ .params.owner }}", "`.params` does not exist here"),
    ],
)
async def test_only_variables_of_the_kind_are_suggested(renderer: Renderer, kinds: list[str], text: str, advice: str) -> None:
    for kind in kinds:
        assert advice in await refusal(renderer, kind, text)
