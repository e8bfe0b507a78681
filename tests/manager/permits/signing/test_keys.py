"""The signing keys of permits are shared by all replicas, rotated, kept for verification, and never shown."""

import asyncio
from base64 import b64decode, b64encode
from collections.abc import AsyncIterator, Callable, Coroutine
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from cryptography.hazmat.primitives.serialization import load_pem_public_key
from structlog.testing import capture_logs

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Gone, Stale, Unavailable
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.resources import CONFIG_MAPS, SECRETS
from copyhold.manager.permits.signing.ed25519 import key_id
from copyhold.manager.permits.signing.keys import LIFETIME, NAME, STRANGE_BOUND, Keyring, public_keys
from copyhold.manager.transport.client import Client
from tests.realserver.access import Access
from tests.support import velero
from tests.support.api import Api, ref
from tests.support.controller import endpoint
from tests.support.objects import Objects

START = datetime(2026, 3, 1, 12, 0, 0, tzinfo=UTC)
TEXT = b"sha256:0123"


class World:
    """A cluster, a namespace for the keys, and a manual clock. `before` runs just before the next write."""

    def __init__(self, cluster: ApiCluster, namespace: str) -> None:
        self.namespace = namespace
        self.now = START
        self.writes: list[str] = []
        self.reads = 0
        self.before: Callable[[], Coroutine[Any, Any, object]] | None = None
        self._cluster = cluster

    def keyring(self) -> Keyring:
        """The keyring of a new replica, which has not loaded the keys."""
        return Keyring(self, self.namespace, lambda: self.now)  # type: ignore[arg-type]  # only what a keyring needs

    async def opened(self) -> Keyring:
        """A keyring that has loaded the keys."""
        ring = self.keyring()
        await ring.refresh()
        return ring

    async def get(self, resource: Resource, namespace: str, name: str, **how: Any) -> Manifest | None:
        self.reads += 1
        return await self._cluster.get(resource, namespace, name, **how)

    async def create(self, resource: Resource, namespace: str, manifest: Manifest) -> Manifest:
        await self._first()
        self.writes.append(f"create {resource.kind}")
        return await self._cluster.create(resource, namespace, manifest)

    async def replace(self, resource: Resource, manifest: Manifest) -> Manifest:
        await self._first()
        self.writes.append(f"replace {resource.kind}")
        return await self._cluster.replace(resource, manifest)

    async def _first(self) -> None:
        before, self.before = self.before, None
        if before is not None:
            await before()


@pytest.fixture
async def world(server: Access, namespace: str) -> AsyncIterator[World]:
    """A server with a namespace that has no keys yet."""
    client = Client(endpoint(server))
    yield World(ApiCluster(client), namespace)
    await client.close()


def stored(api: Api, namespace: str, kind: str) -> dict[str, str]:
    """The data of the Secret (decoded) or of the ConfigMap, as the server has it."""
    data: dict[str, str] = api.get(ref("v1", kind, NAME, namespace)).expect(200).body["data"]
    return {key: b64decode(value).decode() for key, value in data.items()} if kind == "Secret" else data


async def test_first_replica_creates_a_key_and_publishes_it(world: World, api: Api):
    ring = await world.opened()
    secret, published = stored(api, world.namespace, "Secret"), stored(api, world.namespace, "ConfigMap")
    assert secret["current"] == published["current"] == ring.current
    assert "PRIVATE" in secret[f"{ring.current}.key"]
    assert "PRIVATE" not in str(published)
    raw = b64decode(published[ring.current])
    assert key_id(raw) == ring.current
    assert load_pem_public_key(published[f"{ring.current}.pem"].encode()).public_bytes_raw() == raw  # type: ignore[union-attr]


async def test_checking_for_existing_keys_creates_none(world: World):
    """A controller that serves no admission runs this check, and must not create the first key."""
    ring = world.keyring()
    assert not await ring.there()
    await world.opened()
    assert await ring.there()


async def test_signature_of_one_replica_verifies_on_every_other(world: World):
    one, other = await world.opened(), await world.opened()
    key, signature = one.sign(TEXT)
    assert other.verify(key, TEXT, signature) is True
    assert other.verify(key, TEXT + b"4", signature) is False
    assert other.verify(key, TEXT, signature[:-3] + "B==") is False
    assert other.verify(key, TEXT, "?") is False
    assert other.verify("0" * 16, TEXT, signature) is None


async def test_replicas_that_start_at_once_agree_on_one_key(world: World):
    rings = [world.keyring() for _ in range(4)]
    await asyncio.gather(*(ring.refresh() for ring in rings))
    assert len({ring.current for ring in rings}) == 1
    assert len(rings[0].public) == 1


async def test_replica_that_loses_the_create_race_uses_the_existing_key(world: World):
    first, second = world.keyring(), world.keyring()
    world.before = first.refresh
    await second.refresh()
    assert second.current == first.current


async def test_second_refresh_writes_nothing(world: World):
    ring = await world.opened()
    before = len(world.writes)
    await ring.refresh()
    assert world.writes[before:] == []


async def test_expired_key_is_rotated(world: World, api: Api):
    ring = await world.opened()
    old, signature = ring.sign(TEXT)
    world.now += LIFETIME - timedelta(seconds=1)
    await ring.refresh()
    assert ring.current == old
    world.now += timedelta(seconds=1)
    await ring.refresh()
    assert ring.current != old
    assert ring.verify(old, TEXT, signature) is True
    secret, published = stored(api, world.namespace, "Secret"), stored(api, world.namespace, "ConfigMap")
    assert [name for name in secret if name.endswith(".key")] == [f"{ring.current}.key"]
    assert {old, ring.current} < published.keys()
    assert (await world.opened()).verify(old, TEXT, signature) is True


async def test_replicas_that_rotate_at_once_create_one_new_key(world: World):
    one, other = await world.opened(), await world.opened()
    world.before = other.rotate
    await one.rotate()
    assert one.current == other.current
    assert len(one.public) == 2


async def test_key_rotated_by_another_replica_is_loaded_on_first_use(world: World):
    one, other = await world.opened(), await world.opened()
    await one.rotate()
    key, signature = one.sign(TEXT)
    assert other.verify(key, TEXT, signature) is None
    await other.learn([key])
    assert other.verify(key, TEXT, signature) is True
    await other.learn([key, "forged"])
    before = world.reads
    await other.learn([key, "forged"])
    assert world.reads == before


async def test_deleted_public_key_is_published_again(world: World, api: Api):
    ring = await world.opened()
    old = ring.current
    await ring.rotate()
    whole = stored(api, world.namespace, "ConfigMap")
    there = ref("v1", "ConfigMap", NAME, world.namespace)
    api.merge_patch(there, {"data": {old: None, f"{ring.current}.pem": None}}).expect(200)
    await ring.refresh()
    assert stored(api, world.namespace, "ConfigMap") == whole
    api.delete(there).expect(200)
    await ring.refresh()
    assert stored(api, world.namespace, "ConfigMap") == whole


async def test_key_added_only_to_the_config_map_is_not_trusted(world: World, api: Api):
    ring = await world.opened()
    forged = b64encode(bytes(32)).decode()
    there = ref("v1", "ConfigMap", NAME, world.namespace)
    api.merge_patch(there, {"data": {key_id(bytes(32)): forged, "current": key_id(bytes(32))}}).expect(200)
    await ring.learn([key_id(bytes(32))])
    assert ring.public.keys() == {ring.current}
    assert stored(api, world.namespace, "ConfigMap")["current"] == ring.current


async def test_signatures_still_verify_after_the_secret_is_lost(world: World, api: Api):
    ring = await world.opened()
    key, signature = ring.sign(TEXT)
    api.delete(ref("v1", "Secret", NAME, world.namespace)).expect(200)
    again = await world.opened()
    assert again.current != key
    assert again.verify(key, TEXT, signature) is True


@pytest.mark.parametrize("field", ["current", "since", "key", "pub"])
async def test_damaged_secret_is_reported_and_not_overwritten(world: World, api: Api, field: str):
    """An administrator must decide, because the key may be recoverable."""
    ring = await world.opened()
    name = field if field in ("current", "since") else f"{ring.current}.{field}"
    there = ref("v1", "Secret", NAME, world.namespace)
    api.merge_patch(there, {"stringData": {name: "confidential"}}).expect(200)
    before = len(world.writes)
    with pytest.raises(Blocked, match=f"Secret {world.namespace}/{NAME} no longer contains the signing keys") as caught:
        await world.opened()
    assert "confidential" not in str(caught.value)
    assert world.writes[before:] == []
    assert ring.sign(TEXT)[0] == ring.current


async def test_missing_namespace_is_reported(world: World):
    world.namespace = "not-there-at-all"
    with pytest.raises(Gone):
        await world.opened()


async def test_key_is_never_logged_or_printed(world: World, api: Api):
    with capture_logs() as lines:
        ring = await world.opened()
        first = stored(api, world.namespace, "Secret")[f"{ring.current}.key"]
        await ring.rotate()
    second = stored(api, world.namespace, "Secret")[f"{ring.current}.key"]
    said = str(lines) + repr(ring) + repr(vars(ring))
    assert [line["event"] for line in lines] == ["permit key", "permit key"]
    for pem in (first, second):
        assert not any(line in said for line in pem.splitlines()[1:-1])


# Without a server


def rings(number: int = 1) -> tuple[Objects, list[Keyring]]:
    """Keyrings on a cluster in memory, whose writes can fail."""
    objects = Objects(SECRETS, CONFIG_MAPS)
    return objects, [Keyring(objects, "system", lambda: START) for _ in range(number)]  # type: ignore[arg-type]


@pytest.mark.parametrize("write", [1, 2])
async def test_write_with_a_lost_response_continues_with_the_same_key(write: int):
    objects, [one, other] = rings(2)
    objects.fault = lambda number: "lost" if number == write else ""
    with pytest.raises(Unavailable):
        await one.refresh()
    await one.refresh()
    await other.refresh()
    assert one.current == other.current
    assert len(objects.objects(SECRETS)) == len(objects.objects(CONFIG_MAPS)) == 1


async def test_a_key_does_not_sign_before_it_is_published():
    """Otherwise another replica would treat its signatures as forged."""
    objects, [ring] = rings()
    await ring.refresh()
    old = ring.current
    objects.fault = lambda number: "refused" if number == 4 else ""
    with pytest.raises(Unavailable):
        await ring.rotate()
    assert ring.current == old
    await ring.refresh()
    assert ring.current != old


async def test_signing_before_the_keys_are_loaded_raises():
    _, [ring] = rings()
    with pytest.raises(RuntimeError, match="await refresh"):
        ring.sign(TEXT)


async def test_constantly_changing_secret_is_reported():
    objects, [ring] = rings()
    await ring.refresh()

    async def replace(resource: Resource, manifest: Manifest) -> Manifest:
        raise Stale("changed meanwhile")

    objects.replace = replace  # type: ignore[method-assign]
    with pytest.raises(Stale, match=f"Secret system/{NAME} and the ConfigMap of that name keep changing"):
        await ring.rotate()


async def test_cache_of_unknown_key_ids_is_limited():
    """An attacker can invent any number of key IDs."""
    _, [ring] = rings()
    await ring.refresh()
    for number in range(5):
        await ring.learn(f"{number}-{each}" for each in range(STRANGE_BOUND // 2))
    assert len(ring._strange) <= 2 * STRANGE_BOUND


@pytest.mark.parametrize(
    "data",
    [
        {},
        {"current": "0123456789abcdef"},
        {key_id(bytes(32)): "no base64"},
        {key_id(bytes(32)): b64encode(bytes(31)).decode()},
        {"0123456789abcdef": b64encode(bytes(32)).decode()},
    ],
)
def test_invalid_or_misnamed_key_is_rejected(data: dict[str, str]):
    """With a wrong name, one key could be mistaken for another."""
    assert public_keys({"data": data}) == {}


async def test_a_restore_after_a_new_installation_keeps_the_new_key_unless_it_updates(world: World, api: Api):
    old = await world.opened()
    backup = velero.back_up(api, *(ref("v1", kind, NAME, world.namespace) for kind in ("Secret", "ConfigMap")))
    for saved in backup:
        api.delete(saved).expect(200)
    new = await world.opened()
    for restore, kept in ((velero.restore, new), (velero.update, old)):
        for saved in backup:
            restore(api, saved)
        assert (await world.opened()).public == kept.public


@pytest.mark.parametrize("value", ["true", "false"])
async def test_replacement_removes_all_earlier_keys_once(world: World, api: Api, value: str):
    one, other = await world.opened(), await world.opened()
    await one.rotate()
    earlier = set(one.public)
    secret = ref("v1", "Secret", NAME, world.namespace)
    api.merge_patch(secret, {"metadata": {"annotations": {"copyhold.dev/replace-keys": value}}}).expect(200)
    world.before = other.refresh
    await one.refresh()
    assert one.current == other.current or value == "false"
    api.delete(secret).expect(200)  # the next replica reads the public keys from the ConfigMap
    for ring in (one, await world.opened()):
        assert earlier & set(ring.public) == (set() if value == "true" else earlier)
