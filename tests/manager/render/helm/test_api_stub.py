"""What helm 3 and 4 learn from the API stub."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import replace
from urllib.parse import urlsplit

import pytest
import yaml

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid, Unavailable
from copyhold.manager.render.helm.api_stub import ApiStub, Lookup
from copyhold.manager.render.helm.charts import Charts, Release
from copyhold.policy.kube.capabilities import Capabilities, ServedKind
from tests.manager.render.helm.conftest import MAJORS
from tests.support.charts import Repository, chart

KINDS = {
    ServedKind("", "v1", "Secret", "secrets", namespaced=True),
    ServedKind("example.com", "v2", "Zone", "zones", namespaced=False),
}
CLUSTER = Capabilities("v1.31.2-eks-7f9249a", frozenset(KINDS))
PASSWORD = '(lookup "v1" "Secret" "shop" "db").data.password'

Render = Callable[..., Awaitable[str]]


async def own(kind: ServedKind, namespace: str, name: str) -> list[Manifest]:
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db"}, "data": {"password": "aHVudGVyMg=="}}
    return [secret] if (kind.kind, namespace) == ("Secret", "shop") and name in ("", "db") else []


@pytest.fixture(params=MAJORS)
def render(request: pytest.FixtureRequest, charts: Charts, repository: Repository, hello: Callable[..., Release]) -> Render:
    def render(text: str, lookup: Lookup = own, **files: str) -> Awaitable[str]:
        repository.add(chart(templates={"main.yaml": text}, files=files))
        return charts.render_anew(replace(hello(major=request.param), capabilities=CLUSTER), lookup)

    return render


@pytest.mark.e2e
async def test_a_chart_sees_exactly_the_capabilities_and_the_objects(render: Render) -> None:
    expected = {
        ".Capabilities.KubeVersion.Version": "v1.31.2-eks-7f9249a",
        ".Capabilities.KubeVersion.Minor": "31",
        ".Capabilities.APIVersions | sortAlpha": "[example.com/v2 example.com/v2/Zone v1 v1/Secret]",
        f"{PASSWORD} | b64dec": "hunter2",
        '(lookup "v1" "Secret" "shop" "").items | len': "1",
        'lookup "v1" "Secret" "other" "db"': "map[]",
        'lookup "example.com/v2" "Zone" "" ""': "map[]",
        'lookup "unknown.io/v1" "Thing" "shop" "v1"': "map[]",
        'lookup "unknown.io/v1" "Thing" "" ""': "map[]",
    }
    lines = "".join(f"- {{{{ {expression} | quote }}}}\n" for expression in expected)
    output = await render("apiVersion: unknown.io/v1\nkind: Thing\nmetadata: {name: x}\nspec:\n" + lines)
    assert yaml.safe_load(output)["spec"] == list(expected.values())


@pytest.mark.e2e
async def test_the_output_equals_that_without_a_cluster(render: Render, charts: Charts, hello: Callable[..., Release]) -> None:
    hook = "{apiVersion: v1, kind: Secret, metadata: {name: hook, annotations: {helm.sh/hook: pre-install}}}"
    crd = "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: things.unknown.io}}"
    output = await render(hook + "\n---\n{apiVersion: v1, kind: Secret, metadata: {name: db}}", **{"crds/things.yaml": crd})
    assert list(yaml.safe_load_all(output)) == list(yaml.safe_load_all(await charts.render(hello())))


@pytest.mark.soak
@pytest.mark.parametrize(
    ("text", "end"),
    [
        (f'{{{{ fail (print "weak: " ({PASSWORD} | b64dec)) }}}}', "weak: (withheld)"),
        ('a: {{ repeat 17000000 "x" }}', "16777216 bytes, and was stopped"),
        ("kind: [", "did not find expected node content"),
    ],
)
async def test_a_failure_is_reported_without_looked_up_values(render: Render, text: str, end: str) -> None:
    with pytest.raises(Invalid) as raised:
        await render(text)
    assert str(raised.value).endswith(end)


@pytest.mark.e2e
async def test_a_failed_lookup_does_not_count_as_a_missing_object(render: Render) -> None:
    async def failing(*_: object) -> list[Manifest]:
        raise Unavailable("the API server does not answer")

    with pytest.raises(Unavailable, match="does not answer"):
        await render('# {{ lookup "v1" "Secret" "shop" "db" }}', failing)


async def test_the_stub_answers_only_reads_below_its_secret_path() -> None:
    async with ApiStub(CLUSTER, own).serving() as kubeconfig:
        url = urlsplit(yaml.safe_load(kubeconfig)["clusters"][0]["cluster"]["server"])

        async def status(method: str, prefix: str) -> int:
            reader, writer = await asyncio.open_connection(url.hostname, url.port)
            writer.write(f"{method} {prefix}api/v1/namespaces/shop/secrets/db HTTP/1.1\r\nHost: stub\r\n\r\n".encode())
            line = await reader.readline()
            writer.close()
            await writer.wait_closed()
            return int(line.split()[1])

        assert [await status("GET", url.path), await status("GET", "/"), await status("DELETE", url.path)] == [200, 404, 404]
