"""A server that reports the credentials that it receives, its certificates, and kubeconfigs for it."""

import asyncio
import json
import traceback
from base64 import b64encode
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import yaml
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from copyhold.manager.transport.pki import Pair, authority, issue
from tests.support.charts import Answer, Request

NOW, DAY = datetime.now(UTC), timedelta(days=1)
CANARY = "s3cr3t"
EXEC_V1 = "client.authentication.k8s.io/v1"

Ask = Callable[[str], Awaitable[dict[str, Any]]]
"""Sends one request with the given KUBECONFIG, and returns what `echo` reports."""


def _signed(pair: Pair, signer: Pair, *, ca: bool) -> Pair:
    """The subject and key of `pair`, signed by `signer`. It has no key identifiers, like the CAs of older clusters."""
    subject, issuer = (x509.load_pem_x509_certificate(each.certificate.encode()) for each in (pair, signer))
    key: Any = serialization.load_pem_private_key(signer.key.encode(), None)
    builder = x509.CertificateBuilder(issuer.subject, subject.subject, subject.public_key(), 1, None, None)
    builder = builder.not_valid_before(NOW - DAY).not_valid_after(NOW + DAY)
    signed = builder.add_extension(x509.BasicConstraints(ca, None), critical=False).sign(key, hashes.SHA256())
    return Pair(signed.public_bytes(serialization.Encoding.PEM).decode(), pair.key)


def client_pair(name: str, signer: Pair) -> Pair:
    """A client certificate for a user."""
    return _signed(authority(name, NOW, DAY), signer, ca=False)


_root = authority("root", NOW, DAY)
ROOT = _signed(_root, _root, ca=True)
INTERMEDIATE = _signed(authority("intermediate", NOW, DAY), ROOT, ca=True)
SERVER = issue(INTERMEDIATE, "server", ["127.0.0.1", "::1", "api.example.test", "idp.example.test"], NOW, DAY)
ALICE, BOB = (client_pair(name, ROOT) for name in ("alice", "bob"))
OTHER = authority("other", NOW, DAY)


def encoded(text: str) -> str:
    """A value for a field whose name ends with `-data`."""
    return b64encode(text.encode()).decode()


def echo(request: Request) -> Answer:
    """Respond with the headers that identify the client, and the name in its certificate. The connection stays open."""
    headers = {name.lower(): ", ".join(request.headers.get_all(name, [])) for name in request.headers}
    seen = {name: value for name, value in headers.items() if name.startswith(("authorization", "impersonate"))}
    if certificate := getattr(request.connection, "getpeercert", dict)():
        seen["certificate"] = certificate["subject"][0][0][1]
    return Answer(body=json.dumps(seen).encode() + b"\n", headers={"Connection": "keep-alive"})


@dataclass(frozen=True)
class Setting:
    """A folder for kubeconfigs, and the port of the `echo` server."""

    folder: Path
    port: int

    def document(self, user: Any = None, cluster: dict[str, Any] | None = None) -> dict[str, Any]:
        """A kubeconfig with the context `c`, the cluster `k` and the user `u`."""
        default = {"server": f"https://127.0.0.1:{self.port}", "certificate-authority-data": encoded(ROOT.certificate)}
        return {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "k", "user": "u"}}],
            "clusters": [{"name": "k", "cluster": default | (cluster or {})}],
            "users": [{"name": "u", "user": user or {"token": "t"}}],
        }

    def config(self, user: Any = None, cluster: dict[str, Any] | None = None) -> str:
        """Write the file `config`, and return its path."""
        return self.file("config", self.document(user, cluster))

    def certified(self, pair: Pair, source: str, cluster: dict[str, Any] | None = None) -> str:
        """Write the file `config` for a user whose certificate comes from `files`, `data` or a `plugin`."""
        users = {
            "files": {"client-certificate": self.file("tls.crt", pair.certificate), "client-key": self.file("tls.key", pair.key)},
            "data": {"client-certificate-data": encoded(pair.certificate), "client-key-data": encoded(pair.key)},
            "plugin": self.plugin({"clientCertificateData": pair.certificate, "clientKeyData": pair.key}),
        }
        return self.config(users[source], cluster)

    def file(self, name: str, content: str | dict[str, Any]) -> str:
        """Write a file, and return its path."""
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_bytes((content if isinstance(content, str) else yaml.safe_dump(content)).encode())
        return str(path)

    def plugin(self, status: dict[str, Any], script: str = "", **fields: Any) -> dict[str, Any]:
        """A user whose exec plugin runs `script`, and then prints this status. Its path is relative to the kubeconfig."""
        spec = {"apiVersion": EXEC_V1, "command": "./plugin", "interactiveMode": "Never"} | fields
        output = json.dumps({"apiVersion": spec["apiVersion"], "kind": "ExecCredential", "status": status})
        Path(self.file("plugin", f"#!/bin/sh\n{script}\ncat <<'END'\n{output}\nEND\n")).chmod(0o700)
        return {"exec": spec}


def shown(error: BaseException | None) -> str:
    """All that a log or a debugger could show of an error, including suppressed errors in its chain."""
    if error is None:
        return ""
    return f"{error!r} {vars(error)} {traceback.format_exception_only(error)} {shown(error.__cause__ or error.__context__)}"


async def ask_kubectl(kubectl: Path, paths: str) -> dict[str, Any]:
    """Send the request with kubectl."""
    command = ("env", f"KUBECONFIG={paths}", str(kubectl), "get", "--raw", "/echo")
    process = await asyncio.create_subprocess_exec(*command, stdin=asyncio.subprocess.DEVNULL, stdout=asyncio.subprocess.PIPE)
    output, _ = await process.communicate()
    assert process.returncode == 0
    return dict(json.loads(output))
