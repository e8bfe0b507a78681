"""Renewal, storage and use of the admission server's certificates."""

import asyncio
import ssl
from base64 import b64decode
from collections.abc import AsyncIterator, Callable
from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import uvloop
from cryptography import x509
from hypothesis import given, settings
from hypothesis import strategies as st

from copyhold.apis.problems import Invalid
from copyhold.manager.admission.certificates import (
    CA_LIFETIME,
    CA_RENEWED,
    LIFETIME,
    NAME,
    RENEWED,
    CertificateData,
    Certificates,
    FileCertificates,
    LocalCertificates,
    SecretCertificates,
    renew,
)
from copyhold.manager.admission.server import Server
from copyhold.manager.app.connect import endpoint
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.pki import authority, issue
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, ref

HOSTS = ("copyhold.system.svc", "127.0.0.1")
START = datetime(2030, 1, 1, tzinfo=UTC)
DAY = timedelta(days=1)
FIRST = renew(None, HOSTS, START)


def leaf(held: CertificateData) -> x509.Certificate:
    """The serving certificate."""
    return x509.load_pem_x509_certificates(held.chain.encode())[0]


def cas(held: CertificateData) -> list[x509.Certificate]:
    """The CAs in the bundle."""
    return x509.load_pem_x509_certificates(held.bundle.encode())


def signed_by(held: CertificateData) -> x509.Certificate:
    """The CA in the bundle that signed the serving certificate."""
    return next(ca for ca in cas(held) if ca.subject == leaf(held).issuer)


# Renewal


def test_first_renewal_creates_a_ca_and_a_serving_certificate() -> None:
    """The certificate is backdated because clocks differ."""
    assert leaf(FIRST).not_valid_before_utc == START - DAY
    assert leaf(FIRST).not_valid_after_utc == START + LIFETIME
    assert cas(FIRST)[0].not_valid_after_utc == START + CA_LIFETIME
    names = leaf(FIRST).extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    assert names.get_values_for_type(x509.DNSName) == ["copyhold.system.svc"]
    leaf(FIRST).verify_directly_issued_by(cas(FIRST)[0])


def test_nothing_is_renewed_before_it_is_due() -> None:
    for after in (timedelta(), 30 * DAY, LIFETIME - RENEWED - timedelta(seconds=1)):
        assert renew(FIRST, HOSTS, START + after) is FIRST


def test_a_serving_certificate_is_renewed_by_the_same_ca() -> None:
    later = renew(FIRST, HOSTS, START + LIFETIME - RENEWED)
    assert (later.bundle, later.ca_key) == (FIRST.bundle, FIRST.ca_key)
    assert leaf(later).not_valid_after_utc == START + LIFETIME - RENEWED + LIFETIME
    assert later.key != FIRST.key


def test_ca_is_renewed_a_year_before_it_expires() -> None:
    """The bundle then contains both CAs. The new CA starts to sign a day later, when all clients have it."""
    now = START + CA_LIFETIME - CA_RENEWED
    before = renew(FIRST, HOSTS, now - RENEWED)
    both = renew(before, HOSTS, now)
    assert cas(both)[1:] == cas(FIRST)
    assert both.ca_key != FIRST.ca_key
    assert both.chain == before.chain
    assert renew(both, HOSTS, now + DAY / 2) is both
    after = renew(both, HOSTS, leaf(both).not_valid_after_utc - RENEWED)
    assert signed_by(after) == cas(both)[0]
    end = renew(after, HOSTS, START + CA_LIFETIME + DAY)
    assert cas(end) == cas(both)[:1]


def test_a_new_ca_signs_nothing_in_its_first_day() -> None:
    now = START + CA_LIFETIME - CA_RENEWED
    due = renew(renew(FIRST, HOSTS, now - (LIFETIME - RENEWED)), HOSTS, now)
    assert len(cas(due)) == 2
    assert leaf(due).not_valid_before_utc == now - DAY
    assert signed_by(due) == cas(FIRST)[0]
    soon = renew(renew(FIRST, HOSTS, now - (LIFETIME - RENEWED) + DAY / 2), HOSTS, now)
    assert renew(soon, HOSTS, now + DAY / 2) is soon
    assert signed_by(renew(soon, HOSTS, now + DAY)) == cas(soon)[0]


def test_changed_host_names_renew_the_serving_certificate() -> None:
    other = renew(FIRST, ("new.system.svc",), START + DAY)
    assert other.bundle == FIRST.bundle
    assert other.chain != FIRST.chain


OTHER = renew(None, HOSTS, START)


@pytest.mark.parametrize(
    "broken",
    [
        pytest.param(replace(FIRST, bundle=""), id="no CA"),
        pytest.param(replace(FIRST, ca_key=""), id="no key of the CA"),
        pytest.param(replace(FIRST, ca_key=OTHER.ca_key), id="the key of another CA"),
        pytest.param(replace(FIRST, key=OTHER.key), id="the key of another certificate"),
        pytest.param(replace(FIRST, chain="nonsense"), id="no certificate"),
        pytest.param(replace(FIRST, chain=OTHER.chain, key=OTHER.key), id="a certificate of another CA"),
    ],
)
def test_invalid_certificate_data_is_replaced(broken: CertificateData) -> None:
    mended = renew(broken, HOSTS, START + DAY)
    leaf(mended).verify_directly_issued_by(cas(mended)[0])
    assert renew(mended, HOSTS, START + DAY) is mended


def test_expired_ca_is_replaced() -> None:
    now = START + CA_LIFETIME + 2 * DAY
    late = renew(FIRST, HOSTS, now)
    assert [ca.not_valid_after_utc for ca in cas(late)] == [now + CA_LIFETIME]


@settings(max_examples=15)
@given(st.lists(st.integers(min_value=10, max_value=59), min_size=15, max_size=25))
def test_previous_bundle_always_trusts_the_current_certificate(steps: list[int]) -> None:
    """The renewal checks are at most two months apart."""
    now = START + CA_LIFETIME - CA_RENEWED - 100 * DAY
    held = renew(FIRST, HOSTS, now)
    for days in steps:
        before, now = held, now + days * DAY
        held = renew(held, HOSTS, now)
        assert leaf(held).not_valid_after_utc > now
        assert leaf(held).issuer in [ca.subject for ca in cas(before)]
        assert all(ca.not_valid_after_utc > now for ca in cas(held))


def test_repr_contains_no_private_key() -> None:
    assert "PRIVATE KEY" not in repr(FIRST) + repr(authority("x", START, DAY))


# TLS handshakes


async def served_certificate(certificates: Certificates, bundle: str) -> bytes:
    """Start a server, and return the certificate that it presents to a client with this CA bundle."""
    server = Server({}, certificates)
    port = await server.start("127.0.0.1", 0)
    try:
        return await handshake(port, bundle)
    finally:
        await server.stop(0)


async def handshake(port: int, bundle: str) -> bytes:
    """The certificate that the server on this port presents."""
    _, writer = await asyncio.open_connection("127.0.0.1", port, ssl=ssl.create_default_context(cadata=bundle))
    with closing(writer.transport):
        got: bytes = writer.get_extra_info("ssl_object").getpeercert(binary_form=True)
    return got


def _renewing() -> tuple[LocalCertificates, Callable[[timedelta], None]]:
    now = [datetime.now(UTC) - 80 * DAY]

    def pass_(time: timedelta) -> None:
        now[0] += time

    return LocalCertificates(["127.0.0.1"], lambda: now[0]), pass_


async def _served_before_and_after_renewal() -> tuple[bytes, bytes]:
    certificates, pass_ = _renewing()
    await certificates.refresh()
    server = Server({}, certificates)
    port = await server.start("127.0.0.1", 0)
    try:
        before = await handshake(port, certificates.bundle)
        pass_(LIFETIME - RENEWED)
        await certificates.refresh()
        return before, await handshake(port, certificates.bundle)
    finally:
        await server.stop(0)


@pytest.mark.parametrize("loop", [asyncio.new_event_loop, uvloop.new_event_loop], ids=["asyncio", "uvloop"])
def test_renewed_certificate_is_served_without_a_restart(loop: Callable[[], asyncio.AbstractEventLoop]) -> None:
    with asyncio.Runner(loop_factory=loop) as runner:
        before, after = runner.run(_served_before_and_after_renewal())
    assert before != after


async def test_files_are_read_again_when_they_change(tmp_path: Path) -> None:
    """cert-manager renews certificates in this way, and may also change the CA."""
    certificates = FileCertificates(tmp_path)
    seen = []
    for _ in range(2):
        ca = authority("theirs", datetime.now(UTC), DAY)
        pair = issue(ca, "x", ["127.0.0.1"], datetime.now(UTC), DAY)
        for name, text in (("tls.crt", pair.certificate), ("tls.key", pair.key), ("ca.crt", ca.certificate)):
            (tmp_path / name).write_text(text)
        await certificates.refresh()
        assert certificates.bundle == ca.certificate
        seen.append(await served_certificate(certificates, ca.certificate))
    assert len(set(seen)) == 2


async def test_unusable_certificate_files_raise_an_error_without_the_key(tmp_path: Path) -> None:
    certificates = FileCertificates(tmp_path)
    with pytest.raises(Invalid, match=r"no certificate can be read.*--admission-certificate"):
        await certificates.refresh()
    for name in ("tls.crt", "ca.crt"):
        (tmp_path / name).write_text(FIRST.chain)
    (tmp_path / "tls.key").write_text(OTHER.key)
    with pytest.raises(Invalid, match=r"tls\.key must be the key") as raised:
        await certificates.refresh()
    assert "BEGIN" not in str(raised.value)


# Storage in a Secret


@pytest.fixture
async def cluster(server: Access) -> AsyncIterator[ApiCluster]:
    ca = server.ca.read_text() if server.ca else ""
    client = Client(endpoint(server.url, ca, server.token))
    yield ApiCluster(client)
    await client.close()


def _shared(cluster: ApiCluster, namespace: str, now: datetime | None = None) -> SecretCertificates:
    return SecretCertificates(cluster, namespace, HOSTS, lambda: now or datetime.now(UTC))


def _data(api: Api, namespace: str) -> dict[str, str]:
    stored: Manifest = api.get(ref("v1", "Secret", NAME, namespace)).expect(200).body
    return {name: b64decode(value).decode() for name, value in stored["data"].items()}


async def test_replicas_that_start_together_share_one_certificate(api: Api, cluster: ApiCluster, namespace: str) -> None:
    replicas = [_shared(cluster, namespace) for _ in range(4)]
    await asyncio.gather(*(replica.refresh() for replica in replicas))
    stored = _data(api, namespace)
    assert {replica.bundle for replica in replicas} == {stored["ca.crt"]}
    assert set(stored) == {"ca.crt", "ca.key", "tls.crt", "tls.key"}


async def test_replicas_use_the_certificate_that_another_replica_renewed(api: Api, cluster: ApiCluster, namespace: str) -> None:
    began = datetime.now(UTC)
    first, second, third = (_shared(cluster, namespace, now) for now in (began, began + LIFETIME - RENEWED, began))
    await first.refresh()
    before = api.get(ref("v1", "Secret", NAME, namespace)).expect(200).body["metadata"]["resourceVersion"]
    await first.refresh()
    assert api.get(ref("v1", "Secret", NAME, namespace)).body["metadata"]["resourceVersion"] == before
    old = _data(api, namespace)
    await second.refresh()
    new = _data(api, namespace)
    assert (new["ca.crt"], new["ca.key"]) == (old["ca.crt"], old["ca.key"])
    assert new["tls.crt"] != old["tls.crt"]
    await third.refresh()
    assert _data(api, namespace) == new


async def test_deleted_secret_is_restored_with_the_same_certificates(api: Api, cluster: ApiCluster, namespace: str) -> None:
    """The API servers still trust the old CA."""
    certificates = _shared(cluster, namespace)
    await certificates.refresh()
    before = _data(api, namespace)
    api.delete(ref("v1", "Secret", NAME, namespace)).expect(200)
    await certificates.refresh()
    assert _data(api, namespace) == before


async def test_secret_without_certificates_is_filled_and_keeps_its_other_keys(
    api: Api, cluster: ApiCluster, namespace: str
) -> None:
    secret = ref("v1", "Secret", NAME, namespace) | {"data": {"mine": "eA=="}}
    api.create(secret).expect(201)
    await _shared(cluster, namespace).refresh()
    assert set(_data(api, namespace)) == {"mine", "ca.crt", "ca.key", "tls.crt", "tls.key"}


async def test_error_for_a_missing_namespace_says_how_to_create_it(cluster: ApiCluster, unique: Callable[[str], str]) -> None:
    absent = unique("absent")
    with pytest.raises(Invalid, match=f"create namespace {absent}"):
        await _shared(cluster, absent).refresh()
