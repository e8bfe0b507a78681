"""A group with `engine: gotemplate`: its check, its data, its documents and its errors."""

from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import orjson
import pytest

from copyhold.apis.intent import Engine, Group, OnMissingKey, Policy, Query
from copyhold.apis.problems import Invalid
from copyhold.manager.render import wire
from copyhold.manager.render.documents import LAST_APPLIED, GoJob, Job
from copyhold.manager.render.godata import GoJobs
from copyhold.manager.render.pool import Renderer
from copyhold.manager.render.requests import gotemplates_request
from tests.support.rendering import Shared

NOW = datetime(2026, 1, 31, 8, tzinfo=UTC)
PLACE = "spec.resources[0]"
CONDITION = Policy(condition="object == null")
METADATA = {"name": "db", "uid": "1", "ownerReferences": [{}], "generation": 1, "annotations": {LAST_APPLIED: "{}"}}
ONCE = {
    "parent": {"metadata": {"name": "baseline"}, "spec": {}},
    "context": {"found": [{"metadata": METADATA, "data": {"key": "hunter2"}}], "empty": []},
}
VARIABLES = ONCE | {"tenant": {"metadata": METADATA | {"name": "solar"}}, "namespace": {"metadata": {"name": "dev"}}}


def go(template: str, **fields: Any) -> Group:
    """A group with this Go template."""
    return Group("go", template=template, engine=Engine.GOTEMPLATE, **fields)


def showing(text: str, **fields: Any) -> Group:
    """A group whose document has the text as `value`, in line 4 of the template."""
    return go(f"apiVersion: v1\nkind: A\nvalue: |-\n  {text}", **fields)


async def rendered(group: Group, variables: dict[str, Any] = VARIABLES) -> Any:
    """The manifests, or the message of the problem."""
    (answer,) = await Shared().render([Job(group, variables, place=PLACE)], NOW)
    return [document.manifest for document in answer] if isinstance(answer, list) else answer.message


@pytest.mark.parametrize(
    ("group", "message"),
    [
        (go("\n{{ if }}"), "template, line 2: missing value for if"),
        (go("kind: Secret {{ toYamll . }}"), "template, line 1: there is no function `toYamll`: did you mean `toYAML`?"),
        (go("{{ getResourceByNme 1 2 }}"), "did you mean `getResourceByName`?"),
        (go("{{tenant.name}}"), "write `.tenant.metadata.name`"),
        *((go(f"{{{{ {name} }}}}"), "templates may not") for name in ("env", "expandenv", "expandEnv", "getHostByName")),
        *(
            (go(f"{{{{ if false }}}}\n{{{{ {name} }}}}{{{{ end }}}}"), f"line 2: `{name}` is available only in a group with")
            for name in ("now", "randAlphaNum", "uuidv4", "genCA", "generateAgeKey", "htpasswd")
        ),
        (go("a", context=(Query("tenant", "v1", "ConfigMap"),)), "context.resources[0].index: `.tenant` is predefined"),
        (go("a", labels={"a": "{{ .tenant }}"}), "only in the field `template`"),
        (Group("jinja", template="{{ .tenant.metadata.name }}"), "`engine: gotemplate`"),
        (Group("jinja", template="{{ range .items }}"), "`engine: gotemplate`"),
    ],
)
async def test_the_check_names_the_field_and_the_fix(group: Group, message: str) -> None:
    (problem,) = await Shared().check([group])
    assert problem.message.startswith(f"{PLACE}.")
    assert message in problem.message


@pytest.mark.parametrize(
    ("group", "value"),
    [
        (showing("{{ keys . }}"), "[found namespace replications tenant]"),
        (showing("{{ .tenant.metadata.uid }} {{ .tenant.metadata.annotations }}"), "1 <no value>"),
        (showing("{{ .replications }}"), "map[metadata:map[name:baseline]]"),
        (showing("{{ (first .found).metadata }}"), "map[name:db]"),
        (showing("{{ .a.b }}", missing_key=OnMissingKey.INVALID), "<no value>"),
        (showing('now {{ "now" }} {{ .now }} {% x %}'), "now now <no value> {% x %}"),
        (showing('{{ date "2006" 0 }}'), "1970"),
        (showing('{{ now | date "2006" }} {{ len uuidv4 }}', policy=CONDITION), "2026 36"),
    ],
)
async def test_a_template_reads_the_root_names(group: Group, value: str) -> None:
    assert await Shared().check([group]) == []
    assert (await rendered(group))[0]["value"] == value


@pytest.mark.parametrize(
    ("group", "message"),
    [
        (showing("{{ .a.b }}"), "line 4: at <.a.b>: nil pointer"),
        (showing("{{ .empty }}", missing_key=OnMissingKey.ERROR), 'line 4: at <.empty>: map has no entry for key "empty"'),
        (showing('{{ fail "no plan" }}'), "error calling fail: no plan"),
        (showing('{{ date "2006" "" }}'), "policy.condition"),
        (go("a: 1\n b: 2"), "line 2 of the rendered text"),
        (go("kind: A"), "apiVersion and kind must be strings"),
        (showing('{{ repeat 2000000 "a" }}'), "too large"),
    ],
)
async def test_an_error_names_the_template_and_the_line(group: Group, message: str) -> None:
    problem = await rendered(group)
    assert problem.startswith(f"{PLACE}.template, line ")
    assert message in problem


@pytest.mark.parametrize(
    "group",
    [
        *(
            go(text.replace("KEY", "(first .found).data.key"), context=(Query("found", "v1", "Secret"),))
            for text in ("{{ fail KEY }}", "{{ range KEY }}{{ end }}", "a: *{{ KEY }}", "{{ KEY }}", "{{ fromYaml KEY }}")
        ),
        *(go(f"kind: Secret\n{{{{ {action} }}}}") for action in ('fail "hunter2"', "repeat `hunter2` 1", 'end "hunter2"')),
    ],
)
async def test_an_error_quotes_no_secret(group: Group) -> None:
    problem = await rendered(group)
    assert problem.startswith(PLACE)
    assert "hunter2" not in problem


async def test_only_a_unit_with_a_namespace_overwrites_the_rendered_one() -> None:
    item = "{apiVersion: v1, kind: A, metadata: {name: {{ .tenant.metadata.name }}, namespace: other}}"
    group = go(f"a: 1\n---\n---\nkind:\n---\n{item}\n---\n{{apiVersion: v1, kind: List, items: [{item}]}}")
    assert [one["metadata"] for one in await rendered(group)] == [{"name": "solar"}] * 2
    assert [one["metadata"] for one in await rendered(group, ONCE)] == [{"name": "None", "namespace": "other"}] * 2


async def test_jobs_share_their_context_but_not_their_changes() -> None:
    """A large context is sent once for all namespaces, and `set` modifies its argument."""
    group = showing('{{ $data := (first .found).data }}{{ $data.key }}{{ $_ := set $data "key" "changed" }}')
    jobs = [Job(group, VARIABLES), Job(go("{{ .a.b }}"), VARIABLES), Job(group, ONCE)]
    assert orjson.dumps(gotemplates_request(list(filter(None, map(GoJobs().of, jobs))), NOW)).count(b"hunter2") == 1
    answers = await Shared().render(jobs, NOW)
    assert [isinstance(one, list) and one[0].manifest["value"] for one in answers] == ["hunter2", False, "hunter2"]


async def test_parsed_templates_are_not_shared_with_template_operator_api_groups() -> None:
    group = go("{{ toYaml nil }}")
    assert await rendered(group) == []
    (answer,) = await Shared().gotemplates([GoJob("template", group.template, {})], NOW)
    assert 'function "toYaml" not defined' in str(answer)


async def test_a_long_render_has_the_step_limit() -> None:
    renderer = Renderer(limits=wire.WorkerLimits(wall=60.0, short_steps=1, template_steps=100_000))
    long = go("{{ range until 20000 }}{{ end }}{{ if .a }}{{ end }}")
    endless = go("{{ range until 1000 }}{{ range until 1000 }}{{ end }}{{ end }}")
    try:
        assert await renderer.render([Job(long, ONCE)], NOW) == [[]]
        assert renderer.long_seconds > 0
        groups = (replace(long, missing_key=OnMissingKey.ERROR), endless)
        strict, stopped = await renderer.render([Job(group, ONCE) for group in groups], NOW)
    finally:
        await renderer.close()
    assert isinstance(strict, Invalid)
    assert "--max-template-steps" in str(stopped)
