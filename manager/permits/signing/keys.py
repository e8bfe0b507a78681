"""Stores and rotates the keys that sign permits, in a Secret and a ConfigMap that are both named `copyhold-permit-keys`.

    Secret     `current`: the ID of the signing key; `since`: its creation time; `<id>.key`: its private key (PEM, PKCS8);
               `<id>.pub`: every public key since the last replacement (32 bytes in base64)
    ConfigMap  for offline verification: `current`; `<id>`: the public key (base64); `<id>.pem`: the same as PEM

The Secret is the source of truth: keys added to the ConfigMap are not trusted, and removed ones are restored. Only if the Secret
is lost are the public keys read from the ConfigMap, so that old signatures still verify. Rotation destroys the old private key.

A key signs only after it is published, so every replica can verify the signature at once. If replicas start or rotate at the same
time, the first write wins and the others read it. A replica that has not seen a rotation yet signs with the previous key, which
still verifies. Raises Blocked (an administrator must repair the Secret), Gone (no namespace), Forbidden and Unavailable.
"""

import asyncio
from base64 import b64decode, b64encode
from collections.abc import Callable, Iterable, Mapping
from dataclasses import field
from datetime import datetime, timedelta

import structlog
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Gone, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.resources import CONFIG_MAPS, SECRETS
from copyhold.manager.permits.signing import ed25519
from copyhold.policy.kube.timestamps import format_time

NAME = "copyhold-permit-keys"
LIFETIME = timedelta(days=90)
"""How long a key is used for signing."""

REPLACE = "copyhold.dev/replace-keys"
"""An annotation of the Secret. With `true`, a new key replaces all earlier ones, whose signatures then no longer verify."""

ATTEMPTS = 5
"""How many write conflicts with other replicas are tolerated before an error is raised."""

STRANGE_BOUND = 1000
"""The maximum number of unknown key IDs that are cached. At this limit the cache is cleared."""


log = structlog.get_logger()


@value_class
class Keys:
    """The current signing key, and all public keys by ID."""

    current: str
    since: datetime
    private: Ed25519PrivateKey = field(repr=False)
    public: Mapping[str, bytes]

    @classmethod
    def made(cls, now: datetime, older: Mapping[str, bytes]) -> Keys:
        """Generate a new signing key, and keep the `older` public keys."""
        private = Ed25519PrivateKey.generate()
        public = ed25519.raw(private)
        current = ed25519.key_id(public)
        return cls(current, now, private, {**older, current: public})


class Keyring:
    """Signs data, and verifies the signatures of all replicas.

    `lifetime` is how long a key is used for signing. `now` returns the time in UTC. Await `refresh` before signing anything.
    """

    def __init__(self, cluster: Cluster, namespace: str, now: Callable[[], datetime], *, lifetime: timedelta = LIFETIME) -> None:
        self._cluster = cluster
        self._namespace = namespace
        self._now = now
        self._lifetime = lifetime
        self._keys: Keys | None = None
        self._strange: frozenset[str] = frozenset()  # IDs that were still unknown after a refresh
        self._reading = asyncio.Lock()

    @property
    def current(self) -> str:
        """The ID of the current signing key."""
        return self._loaded_keys.current

    @property
    def public(self) -> Mapping[str, bytes]:
        """The raw public keys, by id."""
        return self._loaded_keys.public

    def sign(self, data: bytes) -> tuple[str, str]:
        """Sign the data. Returns the ID of the key, and the signature in base64."""
        keys = self._loaded_keys
        return keys.current, ed25519.sign(keys.private, data)

    def verify(self, key: str, data: bytes, signature: str) -> bool | None:
        """Whether the base64 signature is valid. None if the key is unknown; `learn` may then find it."""
        return ed25519.verify(self.public, key, data, signature)

    async def there(self) -> bool:
        """Whether the Secret with the keys exists. Also False if it cannot be read."""
        try:
            return await self._cluster.get(SECRETS, self._namespace, NAME, metadata=True) is not None
        except Blocked, Gone:
            return False

    async def refresh(self) -> None:
        """Read the keys. Create them if there are none, rotate an expired key, and publish the public keys."""
        async with self._reading:
            await self._sync(lambda keys: self._now() >= keys.since + self._lifetime)

    async def rotate(self) -> None:
        """Switch to a new signing key. The old private key is deleted, and the old public key is kept."""
        before = self.current
        async with self._reading:
            # If another replica has already rotated the key, do not rotate it again.
            await self._sync(lambda keys: keys.current == before)

    async def learn(self, keys: Iterable[str]) -> None:
        """Read the keys again if one of these IDs is unknown.

        This happens once for each ID. Otherwise a forged ID would cause a request every time.
        """
        unknown = frozenset(keys) - self.public.keys() - self._strange
        if unknown:
            await self.refresh()
            strange = unknown - self.public.keys()
            self._strange = strange | (self._strange if len(self._strange) < STRANGE_BOUND else frozenset())

    @property
    def _loaded_keys(self) -> Keys:
        if self._keys is None:
            raise RuntimeError("the keys were not read: await refresh() first")
        return self._keys

    async def _sync(self, old: Callable[[Keys], bool]) -> None:
        for _ in range(ATTEMPTS):
            try:
                keys = await self._read_or_rotate(old)
                await self._publish(keys)
            except Stale as problem:
                if isinstance(problem, Gone) and problem.what != "object":
                    raise
                continue  # another replica wrote first, so read its keys
            if self._keys is None or self._keys.current != keys.current:
                log.info("permit key", key=keys.current, since=format_time(keys.since), known=len(keys.public))
            self._keys = keys
            return
        raise Stale(f"Secret {self._namespace}/{NAME} and the ConfigMap of that name keep changing: find the other writer")

    async def _read_or_rotate(self, old: Callable[[Keys], bool]) -> Keys:
        """Return the keys in the Secret, after creating or rotating them if necessary. Raises Stale on a write conflict."""
        secret = await self._cluster.get(SECRETS, self._namespace, NAME)
        if secret is None:
            published = await self._cluster.get(CONFIG_MAPS, self._namespace, NAME)
            keys = Keys.made(self._now(), public_keys(published or {}))
            await self._cluster.create(SECRETS, self._namespace, _secret(keys, self._metadata()))
            return keys
        if (secret["metadata"].get("annotations") or {}).get(REPLACE) == "true":
            return await self._replace_all(secret["metadata"])
        keys = _parse_secret(secret, f"{self._namespace}/{NAME}")
        if old(keys):
            keys = Keys.made(self._now(), keys.public)
            await self._cluster.replace(SECRETS, _secret(keys, secret["metadata"]))
        return keys

    async def _replace_all(self, metadata: Manifest) -> Keys:
        """The same write removes the annotation, so the keys are replaced only once."""
        keys = Keys.made(self._now(), {})
        annotations = {key: value for key, value in metadata["annotations"].items() if key != REPLACE}
        await self._cluster.replace(SECRETS, _secret(keys, metadata | {"annotations": annotations}))
        log.warning("permit keys replaced", key=keys.current)
        return keys

    async def _publish(self, keys: Keys) -> None:
        wanted = _config_map_data(keys)
        found = await self._cluster.get(CONFIG_MAPS, self._namespace, NAME)
        if found is None:
            await self._cluster.create(CONFIG_MAPS, self._namespace, _config_map(wanted, self._metadata()))
        elif found.get("data") != wanted:
            await self._cluster.replace(CONFIG_MAPS, _config_map(wanted, found["metadata"]))

    def _metadata(self) -> Manifest:
        return {"namespace": self._namespace, "name": NAME}


def public_keys(config_map: Manifest) -> dict[str, bytes]:
    """The raw public keys in the ConfigMap `copyhold-permit-keys`, by ID. Skips invalid keys and keys with a wrong ID."""
    return _decode_public_keys(config_map.get("data") or {}, "")


def _decode_public_keys(data: Mapping[str, object], ending: str) -> dict[str, bytes]:
    found = {name.removesuffix(ending): ed25519.decode(text) for name, text in data.items() if name.endswith(ending)}
    return {name: key for name, key in found.items() if key and len(key) == ed25519.RAW and ed25519.key_id(key) == name}


def _parse_secret(secret: Manifest, name: str) -> Keys:
    data: dict[str, str] = secret.get("data") or {}
    try:
        texts = {key: b64decode(value).decode() for key, value in data.items()}
        current, since = texts["current"], datetime.fromisoformat(texts["since"])
        private = ed25519.load(texts[f"{current}.key"].encode())
    except (KeyError, ValueError) as error:
        raise _damaged_secret_error(name) from error
    public = _decode_public_keys(texts, ".pub")
    if private is None or public.get(current) != ed25519.raw(private) or since.tzinfo is None:
        raise _damaged_secret_error(name)
    return Keys(current, since, private, public)


def _damaged_secret_error(name: str) -> Blocked:
    remedy = "delete it: Copyhold then creates a new key, and keeps the public keys from the ConfigMap of the same name"
    return Blocked(Reason.INVALID, f"Secret {name} no longer contains the signing keys; restore it, or {remedy}")


def _secret(keys: Keys, metadata: Manifest) -> Manifest:
    texts = {
        "current": keys.current,
        "since": format_time(keys.since),
        f"{keys.current}.key": ed25519.private_pem(keys.private),
    } | {f"{key}.pub": b64encode(public).decode() for key, public in keys.public.items()}
    data = {name: b64encode(text.encode()).decode() for name, text in texts.items()}
    return {"apiVersion": "v1", "kind": "Secret", "type": "Opaque", "metadata": metadata, "data": data}


def _config_map_data(keys: Keys) -> dict[str, str]:
    raw = {key: b64encode(public).decode() for key, public in keys.public.items()}
    pem = {f"{key}.pem": ed25519.public_pem(public) for key, public in keys.public.items()}
    return {"current": keys.current, **raw, **pem}


def _config_map(data: Mapping[str, str], metadata: Manifest) -> Manifest:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": dict(data)}
