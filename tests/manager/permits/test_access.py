"""The user and the namespace of a permit command."""

import json
from pathlib import Path
from unittest.mock import AsyncMock

import pytest

from copyhold.apis.problems import Invalid
from copyhold.manager.cli.permit.options import Access
from copyhold.manager.embedded.apiserver.tls import new_authority
from copyhold.manager.kube.config import in_cluster, load
from copyhold.manager.transport.endpoint import As, Bearer

CONFIG = {
    "apiVersion": "v1",
    "kind": "Config",
    "current-context": "c",
    "contexts": [{"name": "c", "context": {"cluster": "k", "user": "u"}}],
    "clusters": [{"name": "k", "cluster": {"server": "http://127.0.0.1:1"}}],
    "users": [{"name": "u", "user": {"token": "x"}}],
}


class Renewing:
    """Credentials that record each refusal, and have no header until they are renewed."""

    def __init__(self) -> None:
        self.refused: list[str | None] = []

    def header(self) -> str | None:
        return "Authorization: x\r\n" if self.refused else None

    async def renew(self, refused: str | None) -> bool:
        self.refused.append(refused)
        return True


def test_impersonation_headers_are_sent_with_the_credentials() -> None:
    acting = As(Bearer("t0ken"), "bob", ("sre", "system:authenticated"))
    assert acting.header() == (
        "Authorization: Bearer t0ken\r\n"
        "Impersonate-User: bob\r\n"
        "Impersonate-Group: sre\r\n"
        "Impersonate-Group: system:authenticated\r\n"
    )
    assert "t0ken" not in repr(acting)


async def test_credentials_are_renewed_during_impersonation() -> None:
    own = Renewing()
    acting = As(own, "bob")
    assert acting.header() is None
    assert await acting.renew(None)
    assert await acting.renew(acting.header())
    assert own.refused == [None, "Authorization: x\r\n"]


@pytest.mark.parametrize("name", ["", "bob\r\nX-Evil: 1", "b\u00f6b"])
def test_name_that_is_invalid_in_a_header_is_refused(name: str) -> None:
    with pytest.raises(Invalid, match="give another --as or --as-group"):
        As(Bearer("x"), name)
    with pytest.raises(Invalid, match="cannot be written into a header"):
        As(Bearer("x"), "bob", (name,))


@pytest.mark.parametrize(
    ("option", "context", "meant"),
    [
        pytest.param("", None, "default", id="not set"),
        pytest.param("", "solar-prod", "solar-prod", id="by the context"),
        pytest.param("solar-dev", "solar-prod", "solar-dev", id="by the option"),
    ],
)
async def test_namespace_is_chosen_as_in_kubectl(
    tmp_path: Path, monkeypatch, option: str, context: str | None, meant: str
) -> None:
    monkeypatch.setattr("copyhold.manager.kube.version.check_version", AsyncMock())  # the kubeconfig names no running server
    home = {"cluster": "k", "user": "u"} | ({"namespace": context} if context else {})
    path = tmp_path / "config"
    path.write_text(json.dumps(CONFIG | {"contexts": [{"name": "c", "context": home}]}))
    assert (await load(str(path))).namespace == (context or "")
    async with Access(str(path), None, "bob", (), option).connect() as connection:
        assert connection.namespace == meant
        header = connection.cluster.client.endpoint.credentials.header() or ""
        assert header.endswith("Impersonate-User: bob\r\n")


async def test_empty_name_does_not_disable_impersonation(tmp_path: Path) -> None:
    """`--as "$UNSET"` must not run with the user's own permissions."""
    path = tmp_path / "config"
    path.write_text(json.dumps(CONFIG))
    with pytest.raises(Invalid, match="give another --as"):
        async with Access(str(path), None, "", (), "").connect():
            raise AssertionError("unexpected call")


@pytest.mark.parametrize("namespace", ["tools\n", None])
def test_namespace_of_the_pod_is_the_default_in_a_cluster(tmp_path: Path, namespace: str | None) -> None:
    (tmp_path / "ca.crt").write_text(new_authority().certificate)
    (tmp_path / "token").write_text("x")
    if namespace is not None:
        (tmp_path / "namespace").write_text(namespace)
    assert in_cluster("10.0.0.1", 443, tmp_path).namespace == (namespace or "").strip()
