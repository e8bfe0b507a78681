"""Go templates and YAML texts in the worker processes have limits, and jobs do not affect each other."""

import os
import signal
from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import pytest

from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.render import gotexts, wire
from copyhold.manager.render.documents import Document, GoJob
from copyhold.manager.render.pool import Renderer
from tests.support.rendering import Shared

NOW = datetime(2026, 1, 31, 8, tzinfo=UTC)
LIMITS = wire.WorkerLimits(wall=60.0, template_steps=1_000_000)  # the step limit ends a template much earlier
GOOD = GoJob("good", "{{ .name | upper }}", {"name": "solar"})
DEEP = '{{ define "again" }}{{ template "again" . }}{{ end }}{{ template "again" . }}'


@pytest.fixture
def renderer() -> Renderer:
    """The workers that all tests share. Starting one takes longer than most of these tests."""
    return Shared()


@pytest.fixture
async def private() -> AsyncIterator[Renderer]:
    """One worker that no other test uses."""
    renderer = Renderer(limits=LIMITS)
    yield renderer
    await renderer.close()


async def text(renderer: Renderer, template: str, data: Any = None, **options: Any) -> str | Problem:
    """The result of one template."""
    (answer,) = await renderer.gotemplates([GoJob("t", template, data or {}, **options)], NOW)
    return answer


async def test_each_job_has_its_text_in_order(renderer: Renderer) -> None:
    jobs = [
        GOOD,
        GoJob("bad", "{{ .a.b.c }}", {"a": {}}, missing_error=True),
        GoJob("clock", '{{ now | date "2006-01-02" }}', {}),
    ]
    answers = await renderer.gotemplates([*jobs, GoJob("random", "{{ randAlphaNum 12 | len }}", {})], NOW)
    assert [answers[0], *answers[2:]] == ["SOLAR", "2026-01-31", "12"]
    assert isinstance(answers[1], Invalid)
    assert answers[1].reason is Reason.RENDER_FAILED


@pytest.mark.parametrize(
    ("template", "made"),
    [
        ('genPrivateKey "ecdsa" | splitList "\\n" | first', "-----BEGIN EC PRIVATE KEY-----"),
        ('genPrivateKey "ed25519" | splitList "\\n" | first', "-----BEGIN PRIVATE KEY-----"),
        ('(genSignedCert "x" nil (list "a.b") 30 (genCA "ca" 60)).Cert | splitList "\\n" | first', "-----BEGIN CERTIFICATE-----"),
        ('htpasswd "user" "secret" | trunc 12', "user:$2a$10$"),
        pytest.param('genPrivateKey "rsa" | splitList "\\n" | first', "-----BEGIN RSA PRIVATE KEY-----", marks=pytest.mark.soak),
        pytest.param('genPrivateKey "dsa" | splitList "\\n" | first', "-----BEGIN DSA PRIVATE KEY-----", marks=pytest.mark.soak),
    ],
)
async def test_a_worker_makes_keys_certificates_and_hashes(renderer: Renderer, template: str, made: str) -> None:
    assert await text(renderer, f"{{{{ {template} }}}}") == made


@pytest.mark.parametrize("name", ["env", "expandenv", "getHostByName"])
async def test_functions_for_the_environment_and_the_network_are_not_defined(renderer: Renderer, name: str) -> None:
    answer = await text(renderer, f'{{{{ {name} "HOME" }}}}')
    assert str(answer) == f'template: t:1: function "{name}" not defined'


async def test_missing_key_is_an_error_only_on_request(renderer: Renderer) -> None:
    assert await text(renderer, "{{ .nope }}") == "<no value>"
    assert 'map has no entry for key "nope"' in str(await text(renderer, "{{ .nope }}", missing_error=True))


async def test_an_error_quotes_data_only_when_it_is_not_secret(renderer: Renderer) -> None:
    secret, told = [
        await text(renderer, "{{ fail .password }}", {"password": "swordfish"}, secret=each) for each in (True, False)
    ]
    assert "swordfish" not in str(secret)
    assert "error calling fail: swordfish" in str(told)


@pytest.mark.parametrize(
    ("hostile", "message"),
    [
        pytest.param(DEEP, "exceeded maximum template depth", id="endless recursion"),
        pytest.param("{{ range until 100000000 }}x{{ end }}", "100000000 bytes or elements", id="a giant list"),
        pytest.param("{{ range 1000000000 }}x{{ end }}", "too many steps", id="an endless range"),
        pytest.param('{{ repeat 1000000000 "x" }}', "1000000000 bytes or elements", id="a giant text"),
        pytest.param(
            '{{ $x := "y" }}{{ range 64 }}{{ $x = print $x $x }}{{ end }}', "bytes or elements", id="a text that doubles"
        ),
        pytest.param('{{ range 5000 }}{{ repeat 1000 "x" }}{{ end }}', "output is too long", id="giant output"),
        pytest.param('{{ "ff" | printf "%s\\xff" }}', "not valid UTF-8", id="output that is not UTF-8"),
        pytest.param("{{ " + "(" * 5000 + "1" + ")" * 5000 + " }}", "nested|depth", id="a deep expression"),
        pytest.param("{{ if true }}" * 5000 + "{{ end }}" * 5000, "nested|depth", id="deep blocks"),
        pytest.param("{{ regexMatch `(a*)*b` (repeat 100000 `a`) | not | printf `%v` | fail }}", "fail", id="a slow pattern"),
        pytest.param('{{ range 100 }}{{ bcrypt "x" }}{{ end }}', "too many steps", id="many hashes"),
        pytest.param('{{ range 100 }}{{ genCA "x" 1 }}{{ end }}', "too many steps", id="many keys"),
        pytest.param("x" * (wire.MIB + 1), "more than 1048576 bytes", id="a giant template"),
    ],
)
@pytest.mark.soak
async def test_hostile_template_stops_at_its_limits_and_the_others_render(private: Renderer, hostile: str, message: str) -> None:
    await private.warm()
    process = private._dispatcher._idle[0]
    before, bad, after = await private.gotemplates([GOOD, GoJob("hostile", hostile, {}), GOOD], NOW)
    assert (before, after) == ("SOLAR", "SOLAR")
    assert isinstance(bad, Invalid)
    with pytest.raises(Invalid, match=message):
        raise bad
    assert process.alive


@pytest.mark.e2e
async def test_hanging_worker_is_replaced_and_its_templates_get_a_result() -> None:
    restarts: list[str] = []
    renderer = Renderer(limits=replace(LIMITS, wall=2.0), restarted=restarts.append)
    try:
        await renderer.warm()
        await renderer.gotemplates([GOOD], NOW)
        os.kill(renderer._dispatcher._idle[0]._process.pid, signal.SIGSTOP)
        assert await renderer.gotemplates([GOOD, GOOD], NOW) == ["SOLAR", "SOLAR"]
    finally:
        await renderer.close()
    assert restarts == ["time"]


async def test_set_and_unset_affect_only_their_own_execution(renderer: Renderer) -> None:
    data = {"a": {"b": "1"}}
    jobs = [
        GoJob("t", '{{ $_ := set .a "b" "2" }}{{ $_ := set . "c" "3" }}{{ .a.b }}{{ .c }}', data),
        GoJob("t", "{{ .a.b }}{{ .c }}", data),
    ]
    assert await renderer.gotemplates(jobs, NOW) == ["23", "1<no value>"]


async def test_defined_templates_are_not_visible_to_other_templates(renderer: Renderer) -> None:
    defining = GoJob("t", '{{ define "x" }}mine{{ end }}{{ template "x" }}', {})
    answers = await renderer.gotemplates([defining, GoJob("t", '{{ template "x" }}', {}), defining], NOW)
    assert [answers[0], answers[2]] == ["mine", "mine"]
    assert 'template "x" not defined' in str(answers[1])


def test_cache_of_parsed_templates_is_limited() -> None:
    parsed = gotexts.Parsed(most=30)
    first = parsed.template("t", "{{ 1 }}123")
    assert parsed.template("t", "{{ 1 }}123") is first
    parsed.template("t", "{{ 2 }}123")
    parsed.template("t", "{{ 3 }}123")
    parsed.template("t", "x" * 31)
    assert [text for _, text in parsed._known.entries] == ["{{ 1 }}123", "{{ 2 }}123", "{{ 3 }}123"]
    parsed.template("t", "{{ 4 }}")
    assert parsed.template("t", "{{ 1 }}123") is not first


async def test_template_syntax_is_checked_without_data(renderer: Renderer) -> None:
    good, bad = await renderer.goparse([("gotemplate", "{{ .a }}"), ("gotemplate", "ok\n{{ if }}")])
    assert good is None
    assert str(bad) == "template: gotemplate:2: missing value for if"


async def test_texts_become_documents_with_their_lines(renderer: Renderer) -> None:
    two = "apiVersion: v1\nkind: A\nspec: null\n---\napiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: B}\n"
    source = f"---\n# nothing\n---\n{two}"
    (found,) = await renderer.manifests([source], "gotemplate")
    assert found == [
        Document({"apiVersion": "v1", "kind": "A", "spec": None}, "gotemplate, line 4"),
        Document({"apiVersion": "v1", "kind": "B"}, "gotemplate, line 8, items[0]"),
    ]


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ("a: {", "gotemplate, line 2 of the rendered text: "),
        ("just words", r"gotemplate, line 1: not a map: a manifest starts with apiVersion and kind"),
        ("a: 1", r"gotemplate, line 1: apiVersion and kind must be strings that are not empty"),
        ("apiVersion: v1\nkind: A\na: &a [x]\nb: &b [*a,*a]\nc: .inf", "line 5 .* infinity"),
        ("apiVersion: v1\nkind: A\na: " + "x" * wire.MIB, "too large"),
        (
            "apiVersion: v1\nkind: A\na: &a\n" + "- &b [[[[x,x,x,x,x,x,x,x,x,x]]]]\n" + "- *b\n" * 20_000,
            "more than 100000 values",
        ),
    ],
)
async def test_invalid_manifest_text_is_reported_with_its_position(renderer: Renderer, source: str, message: str) -> None:
    bad, good = await renderer.manifests([source, "{apiVersion: v1, kind: A}"], "gotemplate")
    assert good == [Document({"apiVersion": "v1", "kind": "A"}, "gotemplate, line 1")]
    assert isinstance(bad, Invalid)
    with pytest.raises(Invalid, match=message):
        raise bad


async def test_chart_values_must_be_a_map_or_empty(renderer: Renderer) -> None:
    answers = await renderer.mappings(["a: 1", "", "# nothing", "- a", "3", "a: {"], "values")
    assert answers[:3] == [None, None, None]
    assert [str(answer) for answer in answers[3:5]] == [
        "values: must be a YAML mapping, but is a list: write `name: value` pairs",
        "values: must be a YAML mapping, but is a single value: write `name: value` pairs",
    ]
    assert "values, line 2 of the rendered text" in str(answers[5])


@pytest.mark.soak
async def test_time_limit_for_parsing_grows_with_the_text() -> None:
    """A chart with its CRDs can have several megabytes."""
    renderer = Renderer(limits=replace(LIMITS, wall=0.001, reading=600.0), restarted=lambda cause: pytest.fail(cause))
    source = "---\n".join(
        f"apiVersion: v1\nkind: A\nmetadata: {{name: a{number}}}\nspec: {list(range(2000))}\n" for number in range(50)
    )
    try:
        (found,) = await renderer.manifests([source], "helm")
    finally:
        await renderer.close()
    assert not isinstance(found, Problem)
    assert len(found) == 50


async def test_too_deeply_nested_data_fails_only_its_own_job(renderer: Renderer) -> None:
    deep: Any = {}
    for _ in range(300):
        deep = {"a": deep}
    answers = await renderer.gotemplates([GOOD, GoJob("deep", "{{ .a }}", deep), GOOD], NOW)
    assert [answers[0], answers[2]] == ["SOLAR", "SOLAR"]
    assert str(answers[1]) == "the inputs are nested deeper than 254 levels: make them flatter"
