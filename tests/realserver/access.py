"""The address and the credentials of a running control plane."""

import json
import os
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Protocol, Self

import httpx

from tests.support.exchange import trusting
from tests.support.timeouts import scaled

ADMIN = "admin"
ORDINARY = ("alice", "bob", "carol")


@dataclass(frozen=True, slots=True)
class Access:
    """The address, the CA and a token for each user. `admin` is in `system:masters`; the others depend on RBAC."""

    url: str
    ca: Path
    tokens: Mapping[str, str]
    programs: Path | None  # None for the embedded cluster
    plain: str = ""  # the same server without TLS, if it offers that

    @property
    def token(self) -> str:
        """The administrator's token."""
        return self.tokens[ADMIN]

    @property
    def kubectl(self) -> Path:
        """The kubectl that belongs to this server."""
        assert self.programs is not None, "the embedded cluster has no kubectl: use the fixture `kubectl`"
        return self.programs / "kubectl"

    def account_token(self, namespace: str, name: str, *, seconds: int = 3600) -> str:
        """Ask the server for a token of an existing ServiceAccount."""
        url = f"{self.url}/api/v1/namespaces/{namespace}/serviceaccounts/{name}/token"
        request = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {"expirationSeconds": seconds}}
        with client(self.ca) as http:
            answer = http.post(url, json=request, headers={"Authorization": f"Bearer {self.token}"})
        assert answer.status_code == 201, f"no token for {namespace}/{name}: {answer.status_code} {answer.text}"
        token: str = answer.json()["status"]["token"]
        return token

    def kubeconfig(
        self,
        path: Path,
        *,
        token: str | None = None,
        as_user: str | None = None,
        groups: Sequence[str] = (),
        namespace: str = "default",
    ) -> Path:
        """Write a kubeconfig for `token` (the administrator's if omitted), impersonating `as_user` if given."""
        user: dict[str, Any] = {"token": token or self.token}
        if as_user:
            user |= {"as": as_user, "as-groups": list(groups)}
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "real", "cluster": {"server": self.url, "certificate-authority": str(self.ca)}}],
            "users": [{"name": "user", "user": user}],
            "contexts": [{"name": "real", "context": {"cluster": "real", "user": "user", "namespace": namespace}}],
            "current-context": "real",
        }
        write_private(path, json.dumps(config, indent=2))
        return path

    def dump(self) -> str:
        """Return this as text for another process."""
        return json.dumps(asdict(self) | {"ca": str(self.ca), "programs": str(self.programs or "")})

    @classmethod
    def load(cls, text: str) -> Self:
        """Read what `dump` wrote."""
        fields = json.loads(text)
        return cls(
            url=fields["url"],
            ca=Path(fields["ca"]),
            tokens=fields["tokens"],
            programs=Path(fields["programs"]) if fields["programs"] else None,
            plain=fields["plain"],
        )


class ControlPlane(Protocol):
    """A private server, real or embedded, whose processes a test can disturb."""

    access: Access

    def signal(self, name: str, number: int) -> None:
        """Send a signal to one of the programs, as `signal.SIGSTOP` to "kube-apiserver"."""
        ...

    def restart(self, name: str) -> None:
        """Kill one of the programs and restart it with its data, without waiting until it is ready."""
        ...


def client(ca: Path) -> httpx.Client:
    """Open an HTTP client that trusts `ca` and no proxy of the environment."""
    return httpx.Client(verify=trusting(ca), trust_env=False, timeout=scaled(30))


def write_private(path: Path, text: str) -> None:
    """Write a file that only its owner may read, complete or not at all."""
    partial = path.with_name(f".{path.name}.{os.getpid()}")
    partial.touch(mode=0o600)
    partial.write_text(text)
    partial.replace(path)
