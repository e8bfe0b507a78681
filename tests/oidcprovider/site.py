"""A shared console with all that surrounds it: an OIDC provider, a TLS proxy, and a real API server that trusts the provider."""

import json
import ssl
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

import httpx

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.manager.transport.pki import authority, issue
from tests.oidcprovider.assets import MODULE
from tests.realserver.access import client
from tests.realserver.server import RealServer, free_ports
from tests.support.api import Manifest, eventually, ref
from tests.support.names import fresh
from tests.support.permits import LOCAL, role_binding
from tests.support.process import RUNNER, Place, place
from tests.support.rbac import bind
from tests.support.stage import RBAC, VERSION, group
from tests.support.tether import tethered
from tests.support.timeouts import scaled

CLIENT_ID, CLIENT_SECRET = "copyhold-console", "s3cr3t-of-the-client"
API_AUDIENCE, API_SCOPE = "api://kubernetes", "api://kubernetes/user.read"
PREFIX = "oidc:"
"""The API server puts this before the names of the provider's users and groups."""

REVIEWERS = "reviewers"
REQUESTER = f"{PREFIX}alice@example.com"


@dataclass(frozen=True)
class Site:
    """The servers. The group `REVIEWERS` reviews, and `REQUESTER` requests, only in the namespace `place.home`."""

    place: Place
    issuer: str
    url: str
    port: int

    @property
    def trust(self) -> ssl.SSLContext:
        """Verifies the provider and the TLS proxy."""
        return ssl.create_default_context(cafile=self.place.folder / "ca.crt")

    def tokens(self) -> list[dict[str, str]]:
        """The responses of the provider's token endpoint so far."""
        return [json.loads(line) for line in (self.place.folder / "tokens").read_text().splitlines()]

    def output(self) -> str:
        """All that the console has printed."""
        return (self.place.folder / "console.log").read_text()

    @contextmanager
    def console(self, *options: str) -> Iterator[subprocess.Popen[bytes]]:
        """A console that is ready, and must end with code 0."""
        folder = self.place.folder
        (folder / "client-secret").write_text(CLIENT_SECRET)
        command = tethered(
            *(sys.executable, "-m", "copyhold", "console", "--kubeconfig", str(self.place.kubeconfig(token="unused"))),
            *("--oidc-issuer", self.issuer, "--oidc-ca-file", str(folder / "ca.crt"), "--oidc-client-id", CLIENT_ID),
            *("--oidc-client-secret-file", str(folder / "client-secret"), "--external-url", self.url, "--port", str(self.port)),
            *options,
        )
        with (folder / "console.log").open("wb") as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
            try:
                eventually(lambda: process.poll() is not None or self._is_healthy())
                assert process.returncode is None, self.output()
                yield process
            finally:
                process.terminate()
                process.wait(scaled(20))
        assert process.returncode == 0, self.output()

    def _is_healthy(self) -> bool:
        with client(self.place.folder / "ca.crt") as http:
            try:
                return http.get(f"{self.url}/healthz").is_success
            except httpx.TransportError:
                return False  # the console does not listen yet

    def start_controller(self, *options: str) -> None:
        """Run `copyhold run`, and offer a template that grants the ClusterRole `edit`."""
        self.place.replica("--admission-url", "https://127.0.0.1:0", *options).ready()
        binding = role_binding("{{ request.name }}", self.place.home, "edit", "{{ request.username }}")
        spec = {"impersonation": {"name": RUNNER}, "defaultDuration": "1h", "keepFor": "24h", "resources": [group(binding)]}
        eventually(lambda: self.place.api.create(ref(VERSION, LOCAL, "edit", self.place.home) | {"spec": spec}).expect(201))

    def request(self, reason: str) -> Manifest:
        """A new permit of that template."""
        spec = {"template": {"kind": LOCAL, "name": "edit"}, "reason": reason}
        permit = ref(VERSION, KIND.kind, fresh("edit"), self.place.home) | {"spec": spec}
        return eventually(lambda: self.place.api.as_user(REQUESTER).create(permit).expect(201)).body

    def reaches(self, permit: Manifest, phase: str) -> Manifest:
        """Wait until a permit is in a phase, and return it."""

        def read() -> Manifest:
            live = self.place.api.get(permit).expect(200).body
            assert live["status"]["phase"] == phase
            return live

        return eventually(read)


@contextmanager
def site(
    programs: Path, modules: Path, folder: Path, reviewers: Sequence[str], *, audience: str = CLIENT_ID, flags: Sequence[str] = ()
) -> Iterator[Site]:
    """Start the servers. Every e-mail address can sign in. `audience` and `flags` configure the API server."""
    now, lifetime, (port,) = datetime.now(UTC), timedelta(days=1), free_ports(1)
    ca = authority("test", now, lifetime)
    pair = issue(ca, "loopback", ["localhost", "127.0.0.1"], now, lifetime)
    (folder / "ca.crt").write_text(ca.certificate)
    settings = {
        "cert": pair.certificate,
        "key": pair.key,
        "consolePort": port,
        "client": {"client_id": CLIENT_ID, "client_secret": CLIENT_SECRET},
        "api": {"audience": API_AUDIENCE, "scope": API_SCOPE},
        "groups": {email: [REVIEWERS] for email in reviewers},
        "tokenFile": str(folder / "tokens"),
    }
    with ExitStack() as stack:
        urls = stack.enter_context(_servers(modules, settings))
        config = folder / "authentication.json"
        config.write_text(json.dumps(_authentication(urls["issuer"], ca.certificate, audience)))
        server = stack.enter_context(RealServer(programs, apiserver=[f"--authentication-config={config}", *flags]))
        prepared = stack.enter_context(place(server, folder))
        bind(prepared.api, role_binding("requester", prepared.home, "copyhold-permit-requester", REQUESTER))
        subjects = [{"apiGroup": RBAC, "kind": "Group", "name": PREFIX + REVIEWERS}]
        bind(prepared.api, role_binding(REVIEWERS, prepared.home, "copyhold-permit-reviewer", "") | {"subjects": subjects})
        yield Site(prepared, urls["issuer"], urls["externalUrl"], port)


@contextmanager
def _servers(modules: Path, settings: Mapping[str, object]) -> Iterator[dict[str, str]]:
    # Node.js resolves the imports of a script on its standard input in the working directory.
    command = tethered("node", "--input-type=module", "-", json.dumps(settings))
    with (
        (MODULE / "servers.js").open() as script,
        subprocess.Popen(command, cwd=modules, stdin=script, stdout=subprocess.PIPE) as process,
    ):
        try:
            yield json.loads(process.stdout.readline())
        finally:
            process.kill()


def _authentication(issuer: str, ca: str, audience: str) -> Manifest:
    jwt = {
        "issuer": {"url": issuer, "certificateAuthority": ca, "audiences": [audience]},
        "claimMappings": {"username": {"claim": "email", "prefix": PREFIX}, "groups": {"claim": "groups", "prefix": PREFIX}},
    }
    return {"apiVersion": "apiserver.config.k8s.io/v1beta1", "kind": "AuthenticationConfiguration", "jwt": [jwt]}
