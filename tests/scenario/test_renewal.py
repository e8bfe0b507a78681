"""`copyhold run` keeps its Leases and its watches while all certificates of a real API server are rotated."""

import subprocess
from pathlib import Path
from urllib.parse import urlsplit

import httpx
import pytest

from copyhold.manager.transport.pki import Pair, authority, issue
from copyhold.manager.transport.tls import client_context, present
from tests.manager.kube.auth.setting import DAY, NOW, Setting, client_pair, encoded
from tests.realserver.server import RealServer
from tests.support.api import Api, eventually, ref
from tests.support.process import ACCOUNT, ROOT, Place, command, environment, install
from tests.support.proxy import LEASES, NAMESPACE
from tests.support.stage import group

pytestmark = pytest.mark.soak

USER = f"system:serviceaccount:{NAMESPACE}:{ACCOUNT}"
NAME = "api.example.test"
"""The server presents the rotated certificate only for this name, so the test's own client is not affected."""


def wait_for_renewals(api: Api) -> None:
    """Wait until every Lease has been written again."""

    def versions() -> set[str]:
        return {lease["metadata"]["resourceVersion"] for lease in api.request("GET", LEASES).body["items"]}

    before = versions()
    eventually(lambda: before.isdisjoint(versions()))


def accepts(url: str, ca: Pair) -> bool:
    """Whether the server has switched to this CA, for its own certificate and for those of clients."""
    context, pair = client_context(ca.certificate), client_pair("alice", ca)
    present(context, pair.certificate, pair.key)
    with httpx.Client(verify=context, trust_env=False) as http:
        try:
            return http.get(f"{url}/api", extensions={"sni_hostname": NAME}).is_success
        except httpx.TransportError:
            return False


@pytest.mark.parametrize("source", ["files", "plugin"])
def test_a_rotation_causes_no_outage(kubectl: Path, tmp_path: Path, source: str) -> None:
    """The server does not restart, so it refuses the old client certificate on connections that stay open."""
    old, new = authority("old", NOW, DAY), authority("new", NOW, DAY)
    clients, serving, log = tmp_path / "clients.crt", tmp_path / "serving.pem", tmp_path / "log"

    def serve(ca: Pair) -> None:
        clients.write_text(ca.certificate)
        serving.write_bytes(issue(ca, "server", [NAME], NOW, DAY).dump())

    serve(old)
    server = RealServer(kubectl.parent, apiserver=[f"--client-ca-file={clients}", f"--tls-sni-cert-key={serving},{serving}"])
    with server, Api(server.access.url, server.access.ca, server.access.token) as api, log.open("w") as output:
        install(api)
        place, setting = Place(server, api, tmp_path, ""), Setting(tmp_path, urlsplit(server.access.url).port)

        def configure(ca: Pair) -> Path:
            cluster = {"tls-server-name": NAME, "certificate-authority-data": encoded(old.certificate + ca.certificate)}
            return Path(setting.certified(client_pair(USER, ca), source, cluster))

        def assert_works(name: str) -> None:
            parent = place.parent(tenant, group({"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": name}}))
            place.ready(parent)
            api.get(ref("v1", "LimitRange", name, namespace)).expect(200)
            wait_for_renewals(api)

        namespace = place.namespace(tenant := place.tenant())
        run = command(configure(old), "--listen=", f"--default-service-account={NAMESPACE}/distributor")
        with subprocess.Popen(run, cwd=ROOT, env=environment(), stdin=subprocess.DEVNULL, stderr=output) as process:
            try:
                assert_works("before")
                configure(new)
                serve(new)
                eventually(lambda: accepts(server.access.url, new))
                assert_works("after")
            finally:
                process.kill()
    bad = ("Unauthorized", "not trusted", "lease lost", "watch interrupted", '"error"')
    assert [line for line in log.read_text().splitlines() if any(word in line for word in bad)] == []
