"""Rendering charts with helm, and the confinement of helm."""

import re
from collections.abc import Callable
from typing import Any

import pytest
import yaml

from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.render.helm.binary import HelmLimits
from copyhold.manager.render.helm.charts import Charts, Release
from copyhold.manager.render.helm.pull import job as pulling
from tests.manager.render.helm.conftest import MAJORS
from tests.support.charts import Answer, Host, Repository, chart, served
from tests.support.timeouts import scaled

pytestmark = pytest.mark.e2e

Hello = Callable[..., Release]

HOOK = """
apiVersion: v1
kind: ConfigMap
metadata: {{name: {event}, annotations: {{helm.sh/hook: {event}}}}}
"""
CRD = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.example.com}
"""


def manifests(text: str) -> list[dict[str, Any]]:
    """The objects of a YAML text."""
    return [each for each in yaml.safe_load_all(text) if each]


@pytest.mark.parametrize("major", [*MAJORS, None])
async def test_a_release_is_what_helm_template_prints(
    charts: Charts, repository: Repository, hello: Hello, major: int | None
) -> None:
    repository.add(chart(values={"greeting": "hello", "size": 1}))
    text = await charts.render(hello(values="greeting: good day", sets=(("size", "2", False),), major=major))
    (config_map,) = manifests(text)
    assert config_map["metadata"] == {"name": "web-settings", "namespace": "shop"}
    assert config_map["data"] == {"greeting": "good day"}


@pytest.mark.parametrize("as_string", [False, True])
async def test_set_value_is_a_string_only_with_set_string(
    charts: Charts, repository: Repository, hello: Hello, as_string: bool
) -> None:
    repository.add(chart(templates={"a.yaml": 'kind: A\nmetadata: {name: "{{ kindOf .Values.port }}"}\n'}))
    (found,) = manifests(await charts.render(hello(sets=(("port", "6379", as_string),))))
    assert found["metadata"]["name"] == ("string" if as_string else "int64")


@pytest.mark.parametrize("major", MAJORS)
async def test_crds_are_printed_and_tests_are_not(charts: Charts, repository: Repository, hello: Hello, major: int) -> None:
    templates = {f"{event}.yaml": HOOK.format(event=event) for event in ("test", "pre-install")}
    repository.add(chart(templates=templates, files={"crds/things.yaml": CRD}))
    found = manifests(await charts.render(hello(major=major)))
    assert sorted(each["metadata"]["name"] for each in found) == ["pre-install", "things.example.com"]


@pytest.mark.parametrize("major", MAJORS)
async def test_requested_helm_version_renders_the_chart(charts: Charts, repository: Repository, hello: Hello, major: int) -> None:
    repository.add(chart(templates={"a.yaml": "kind: A\nmetadata: {name: '{{ .Capabilities.HelmVersion.Version }}'}\n"}))
    (found,) = manifests(await charts.render(hello(major=major)))
    assert found["metadata"]["name"].startswith(f"v{major}.")


async def test_an_absent_version_of_helm_is_named_with_its_remedy(
    start: Callable[..., Charts], helm_programs: dict[int, str], hello: Hello
) -> None:
    with pytest.raises(Blocked, match=r"there is no helm 4 here \(.*helm is version 3\.\d+\): .*--helm PATH") as caught:
        await start(binaries=[helm_programs[3]]).render(hello(major=4))
    assert caught.value.reason == Reason.HELM_FAILED


@pytest.mark.parametrize(("version", "major"), [("v2.17.0", None), ("v3.9.4", None), ("v3.15.4", 3)])
async def test_a_helm_that_is_too_old_is_named_with_its_remedy(
    start: Callable[..., Charts], hello: Hello, tmp_path_factory: pytest.TempPathFactory, version: str, major: int | None
) -> None:
    program = tmp_path_factory.mktemp("old") / "helm"
    program.write_text(f"#!/bin/sh\necho {version}\n")
    program.chmod(0o700)
    short = re.escape(version[1:].rpartition(".")[0])
    with pytest.raises(Blocked, match=rf"no helm( 3)? \(3\.16 or newer\) here \(.*helm is version {short}\): .*--helm PATH"):
        await start(binaries=[str(program)]).render(hello(major=major))


@pytest.mark.parametrize(
    ("binary", "said"), [("/no/such/helm", "is not an executable file"), ("/bin/true", "does not report a helm version")]
)
async def test_program_that_is_not_helm_is_refused(start: Callable[..., Charts], hello: Hello, binary: str, said: str) -> None:
    with pytest.raises(Blocked, match=said):
        await start(binaries=[binary]).render(hello())


async def test_without_helm_on_path_the_remedy_is_named(
    start: Callable[..., Charts], hello: Hello, monkeypatch: pytest.MonkeyPatch, tmp_path: Any
) -> None:
    monkeypatch.setenv("PATH", "/no/such/folder")
    with pytest.raises(Blocked, match=r"no helm \(3\.16 or newer\) here: install it on the controller's PATH, or name it"):
        await start(binaries=[]).render(hello())


@pytest.mark.parametrize("major", MAJORS)
@pytest.mark.parametrize("values", ["- a list", "just text", "a: [unclosed"])
async def test_values_that_are_not_a_mapping_are_reported(
    charts: Charts, repository: Repository, hello: Hello, values: str, major: int
) -> None:
    repository.add(chart())
    with pytest.raises(Invalid, match="the values are not a YAML mapping") as caught:
        await charts.render(hello(values=values, major=major))
    assert "copyhold-helm-" not in caught.value.message


async def test_chart_error_is_reported_on_one_short_line(charts: Charts, repository: Repository, hello: Hello) -> None:
    repository.add(chart(templates={"a.yaml": '{{ fail (repeat 5000 "no ") }}'}))
    with pytest.raises(Invalid, match=r"chart hello 1\.0\.0 from http://127\.0\.0\.1:\d+: execution error at .*no no") as caught:
        await charts.render(hello())
    assert caught.value.reason == Reason.HELM_FAILED
    assert len(caught.value.message) < 1200
    assert "\n" not in caught.value.message


async def test_an_error_never_quotes_what_came_from_a_secret(charts: Charts, repository: Repository, hello: Hello) -> None:
    schema = '{"properties": {"greeting": {"pattern": "^[0-9]+$"}}}'
    repository.add(chart(files={"values.schema.json": schema}))
    with pytest.raises(Invalid, match=r"greeting.*\(withheld\).*does not match pattern"):
        await charts.render(hello(values="greeting: hunter-two", withheld=frozenset({"hunter-two"})))


RECURSION = '{{ define "again" }}{{ template "again" . }}{{ end }}{{ template "again" . }}'
MEMORY = '{{ range until 2000 }}{{ $_ := set $.Values (toString .) (repeat 4000000 "x") }}{{ end }}'
OUTPUT = '{{ range until 200 }}{{ repeat 10000 "x" }}\n  {{ end }}'
ENDLESS = "{{ range until 100000 }}{{ range until 100000 }}{{ range until 100000 }}{{ end }}{{ end }}{{ end }}"


@pytest.mark.parametrize("major", MAJORS)
@pytest.mark.parametrize(
    ("template", "said"),
    [
        pytest.param(RECURSION, "exceeded maximum template depth|memory", id="recursion"),
        pytest.param(MEMORY, "the chart may need more than 268435456 bytes of memory", id="memory"),
        pytest.param(OUTPUT, "helm prints more than 1048576 bytes", id="output"),
        pytest.param(ENDLESS, f"helm did not finish within {scaled(2)} s|memory|CPU", id="endless"),
    ],
)
@pytest.mark.soak
async def test_hostile_chart_stops_at_the_limits(
    start: Callable[..., Charts], repository: Repository, hello: Hello, template: str, said: str, major: int
) -> None:
    limits = HelmLimits(wall=scaled(2 if template == ENDLESS else 15), cpu=5, data=256 * 1024 * 1024, output=1024 * 1024)
    charts = start(limits=limits)
    repository.add(chart(templates={"a.yaml": f"a: |\n  {template}\n"}))
    repository.add(chart(version="2.0.0"), version="2.0.0")
    with pytest.raises(Invalid, match=said):
        await charts.render(hello(major=major))
    assert manifests(await charts.render(hello(version="2.0.0", major=major)))


@pytest.mark.parametrize("major", MAJORS)
async def test_a_schema_fetches_nothing(charts: Charts, repository: Repository, hello: Hello, major: int) -> None:
    """helm would fetch the references of a schema, so such a schema is omitted."""
    with served(lambda _: Answer(body=b"{}")) as inside:
        schema = f'{{"properties": {{"greeting": {{"\\u0024ref": "http://127.0.0.1:{inside.port}/credentials"}}}}}}'
        repository.add(chart(files={"values.schema.json": schema}))
        assert manifests(await charts.render(hello(major=major)))
    assert inside.asked == []


async def test_schema_without_external_references_is_enforced(charts: Charts, repository: Repository, hello: Hello) -> None:
    schema = (
        '{"$schema": "http://json-schema.org/draft-07/schema#", "definitions": {"n": {"type": "integer"}},'
        ' "properties": {"greeting": {"$ref": "#/definitions/n"}}}'
    )
    repository.add(chart(files={"values.schema.json": schema}))
    with pytest.raises(Invalid, match="greeting"):
        await charts.render(hello())


async def test_random_values_are_stable_while_the_result_is_cached(charts: Charts, repository: Repository, hello: Hello) -> None:
    repository.add(chart(templates={"a.yaml": "kind: A\nmetadata: {name: '{{ randAlphaNum 20 }}'}\n"}))
    first = await charts.render(hello())
    assert await charts.render(hello()) == first
    assert await charts.render(hello(namespace="other")) != first


async def test_helm_sees_no_environment_home_or_cluster_of_the_controller(
    charts: Charts, repository: Repository, hello: Hello, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HELM_NAMESPACE", "kube-system")
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
    monkeypatch.setenv("HELM_DEBUG", "true")
    template = 'kind: A\nmetadata: {name: \'{{ .Release.Namespace }}-{{ len (lookup "v1" "Secret" "" "") }}\'}\n'
    repository.add(chart(templates={"a.yaml": template}))
    (found,) = manifests(await charts.render(hello()))
    assert found["metadata"]["name"] == "shop-0"


@pytest.mark.parametrize("name", ["--post-renderer=/bin/sh", "-h", "UPPER"])
async def test_a_release_name_is_never_an_option(charts: Charts, repository: Repository, hello: Hello, name: str) -> None:
    repository.add(chart())
    release = hello()
    with pytest.raises(Invalid, match="release name"):
        await charts.render(Release(release.chart, name, "shop"))


@pytest.mark.parametrize(("value", "said"), [("a\0b", "NUL"), ("a" * 200_000, "longer than an argument can be")])
async def test_value_that_cannot_be_an_argument_is_a_spec_error(
    charts: Charts, repository: Repository, hello: Hello, value: str, said: str
) -> None:
    repository.add(chart())
    with pytest.raises(Invalid, match=said):
        await charts.render(hello(sets=(("greeting", value, True),)))


BOMB = chart(files={"big.txt": b"\0" * (3 * 1024 * 1024)})
NESTED = chart(files={"charts/bomb-1.0.0.tgz": BOMB})
MANY = chart(files={f"f/{number}": "" for number in range(60)})


@pytest.mark.parametrize(
    ("archive", "said"),
    [
        pytest.param(BOMB, "unpacks to more than 2097152 bytes", id="large"),
        pytest.param(NESTED, "unpacks to more than 2097152 bytes", id="large inside"),
        pytest.param(MANY, "more than 50 files", id="many"),
        pytest.param(b"<html>not found</html>", "not a chart archive", id="an HTML page"),
        pytest.param(chart()[:-20], "not a chart archive", id="truncated"),
    ],
)
async def test_archive_is_checked_before_helm_gets_it(
    start: Callable[..., Charts], repository: Repository, hello: Hello, archive: bytes, said: str
) -> None:
    repository.add(archive)
    charts = start(pulls=pulling.PullLimits(unpacked=2 * 1024 * 1024, entries=50))
    with pytest.raises(Invalid, match=said):
        await charts.render(hello())


async def test_archive_size_is_limited(start: Callable[..., Charts], repository: Repository, host: Host, hello: Hello) -> None:
    repository.add(chart(files={"noise": bytes(range(256)) * 16}))
    with pytest.raises(Invalid, match="sends more than 100 bytes"):
        await start(pulls=pulling.PullLimits(archive=100)).render(hello())
