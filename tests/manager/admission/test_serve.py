"""The flags of the admission server, and how a replica registers, repairs and removes its webhooks."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.problems import Forbidden, Invalid, Problem
from copyhold.manager.admission import webhooks
from copyhold.manager.admission.policies import API_VERSION, MUTATING, VALIDATING
from copyhold.manager.admission.serve import Serving, serving
from copyhold.manager.admission.sync import remove
from copyhold.manager.admission.webhooks import NAME, Service, Url
from copyhold.manager.app.connect import endpoint
from copyhold.manager.client.installer import temporary_install
from copyhold.manager.embedded.cluster import Embedded
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.transport.client import Client
from tests.support.manager.admission_server import serve, until

PERMIT = Resource(GROUP, "v1alpha1", "ResourcePermit", "resourcepermits", True)
SPEC = {"template": {"kind": "ResourcePermitTemplate", "name": "reader"}}

# Flags


SETTINGS = [
    pytest.param("", "", "", "", None, id="nothing"),
    pytest.param("https://127.0.0.1:9443", "", "", "", Serving(Url("127.0.0.1", 9443), ("127.0.0.1", 9443)), id="a URL"),
    pytest.param("https://[::1]:9443", "", "", "", Serving(Url("::1", 9443), ("::1", 9443)), id="a URL of IPv6"),
    pytest.param(
        "https://host.example:443",
        "",
        "0.0.0.0:9443",
        "",
        Serving(Url("host.example", 443), ("0.0.0.0", 9443)),
        id="a URL and another listen address",
    ),
    pytest.param("", "sys/copyhold:443", "", "", Serving(Service("sys", "copyhold", 443), ("", 9443)), id="a Service"),
    pytest.param("", "sys/copyhold:443", ":10250", "", Serving(Service("sys", "copyhold", 443), ("", 10250)), id="only a port"),
    pytest.param(
        "",
        "sys/copyhold:443",
        "[::]:8443",
        "/certs",
        Serving(Service("sys", "copyhold", 443), ("::", 8443), Path("/certs")),
        id="all flags",
    ),
]


@pytest.mark.soak(but="nothing")
@pytest.mark.parametrize(("url", "service", "listen", "folder", "wanted"), SETTINGS)
def test_flags_set_the_address_of_the_admission_server(
    url: str, service: str, listen: str, folder: str, wanted: Serving | None
) -> None:
    assert serving(url, service, listen, folder) == wanted


WRONG = [
    pytest.param("http://127.0.0.1:1", "", "", "", "--admission-url: .* must be https://HOST:PORT", id="no TLS"),
    pytest.param("https://127.0.0.1", "", "", "", "--admission-url", id="no port"),
    pytest.param("https://127.0.0.1:1/permits", "", "", "", "--admission-url", id="a path"),
    pytest.param("https://u:p@127.0.0.1:1", "", "", "", "--admission-url", id="a user"),
    pytest.param("https://127.0.0.1:99999", "", "", "", "--admission-url", id="no such port"),
    pytest.param("https://[::1:1", "", "", "", "--admission-url", id="an unclosed IPv6 address"),
    pytest.param("", "copyhold:443", "", "", "--admission-service: .* must be NAMESPACE/NAME:PORT", id="no namespace"),
    pytest.param("", "Sys/copyhold:443", "", "", "--admission-service", id="an invalid namespace name"),
    pytest.param("", "sys/copyhold", "", "", "--admission-service", id="no port of the Service"),
    pytest.param("", "a/b:1", "9443", "", "--admission-listen: .* must be ADDRESS:PORT", id="no address"),
    pytest.param("https://h:1", "a/b:1", "", "", "must be omitted if --admission-url is set", id="both"),
    pytest.param(
        "", "", "0.0.0.0:1", "", "--admission-listen: .* must be used with", id="a listen address without a URL or Service"
    ),
    pytest.param(
        "", "", "", "/certs", "--admission-certificate: .* must be used with", id="a certificate without a URL or Service"
    ),
]


@pytest.mark.soak
@pytest.mark.parametrize(("url", "service", "listen", "folder", "says"), WRONG)
def test_error_names_the_invalid_flag(url: str, service: str, listen: str, folder: str, says: str) -> None:
    with pytest.raises(Invalid, match=says):
        serving(url, service, listen, folder)


# On a cluster


@pytest.fixture
async def cluster() -> AsyncIterator[ApiCluster]:
    """A separate cluster with Copyhold's CRDs and policies."""
    async with Embedded() as running:
        client = Client(endpoint(running.url, running.ca, running.token))
        cluster = ApiCluster(client)
        async with temporary_install(cluster, namespace="copyhold-system"):
            yield cluster
        await client.close(1.0)


async def live(cluster: ApiCluster, kind: str) -> Manifest | None:
    """Read Copyhold's webhook configuration of this kind."""
    return await cluster.get(await cluster.resource(API_VERSION, kind), "", NAME)


async def create_permit(cluster: ApiCluster) -> None:
    metadata = {"name": "x", "namespace": "default"}
    manifest = {"apiVersion": PERMIT.api_version, "kind": PERMIT.kind, "metadata": metadata, "spec": SPEC}
    await cluster.create(PERMIT, "default", manifest)


@pytest.mark.e2e
async def test_webhooks_with_a_url_are_called_and_then_removed_at_shutdown(cluster: ApiCluster) -> None:
    async with serve(cluster) as place:
        assert isinstance(place, Url)
        assert place.port
        with pytest.raises(Forbidden, match="not today"):
            await create_permit(cluster)
    assert await live(cluster, MUTATING) is None
    assert await live(cluster, VALIDATING) is None
    await create_permit(cluster)


@pytest.mark.soak
async def test_shutdown_keeps_the_webhooks_of_another_replica(cluster: ApiCluster) -> None:
    one, other = Url("127.0.0.1", 1), Url("127.0.0.1", 2)
    await webhooks.keep(cluster, one, "CA")
    await webhooks.withdraw(cluster, other)
    assert await live(cluster, MUTATING) is not None
    await webhooks.withdraw(cluster, one)
    assert await live(cluster, MUTATING) is None
    assert await live(cluster, VALIDATING) is None
    await webhooks.withdraw(cluster, one)


@pytest.mark.soak
async def test_leader_repairs_changed_and_deleted_webhook_configurations(cluster: ApiCluster) -> None:
    async with serve(cluster):
        before = await live(cluster, MUTATING)
        assert before is not None
        weak = before | {"webhooks": [before["webhooks"][0] | {"failurePolicy": "Ignore", "rules": []}]}
        await cluster.replace(await cluster.resource(API_VERSION, MUTATING), weak)
        await remove_one(cluster, VALIDATING)

        async def repaired() -> bool:
            mutating, validating = await live(cluster, MUTATING), await live(cluster, VALIDATING)
            return mutating is not None and mutating["webhooks"] == before["webhooks"] and validating is not None

        await until(repaired)


async def remove_one(cluster: ApiCluster, kind: str) -> None:
    """Delete Copyhold's webhook configuration of this kind."""
    found = await live(cluster, kind)
    assert found is not None
    await cluster.delete(await cluster.resource(API_VERSION, kind), "", NAME, uid=found["metadata"]["uid"], resource_version="")


@pytest.mark.soak
async def test_webhooks_with_a_service_stay_after_shutdown(cluster: ApiCluster) -> None:
    """The next replica has the same Service and CA. Until it starts, no permit can be created."""
    where = Serving(Service("default", "copyhold", 443), ("127.0.0.1", 0))
    async with serve(cluster, where, holds=False):
        pass
    first = await live(cluster, MUTATING)
    async with serve(cluster, where):
        assert await live(cluster, MUTATING) == first
    assert first is not None
    assert first["webhooks"][0]["clientConfig"]["service"] == {
        "namespace": "default",
        "name": "copyhold",
        "path": "/permits",
        "port": 443,
    }
    with pytest.raises(Problem):
        await create_permit(cluster)
    assert set(await remove(cluster)) >= {f"{MUTATING}/{NAME}", f"{VALIDATING}/{NAME}"}
    await create_permit(cluster)


@pytest.mark.soak
async def test_error_for_an_address_in_use_names_the_flag(cluster: ApiCluster) -> None:
    async with serve(cluster) as place:
        assert isinstance(place, Url)
        with pytest.raises(Invalid, match="--admission-listen"):
            async with serve(cluster, Serving(place, (place.host, place.port))):
                pass
