"""Reads the permits of all shards from the controller's cache, and verifies them before a notification is sent."""

from collections.abc import Iterator
from dataclasses import dataclass, field

import structlog

from copyhold.apis.meta import Manifest, Ref
from copyhold.manager.controller.cache import Cache
from copyhold.manager.permits.signing import verify
from copyhold.manager.permits.signing.keys import Keyring
from copyhold.policy.permits.status.trail import end_entry

log = structlog.get_logger("copyhold")


@dataclass(slots=True)
class KnownPermits:
    """Access to the cached permits. `cache` is set after the controller has filled it."""

    keyring: Keyring
    cache: Cache = field(default_factory=Cache)

    def all(self) -> list[Manifest]:
        """Every permit."""
        return [parent.object for parent in self.cache.parents.values() if parent.traits.temporary]

    def get(self, uid: str) -> Manifest | None:
        """A permit, or None if it is deleted."""
        parent = self.cache.parents.get(uid)
        return None if parent is None else parent.object

    def related(self, permit: Manifest) -> Iterator[Manifest]:
        """The permits that name the same template. They include the follow-ups of this one, and the permit that it extends."""
        template = permit["spec"]["template"]
        for parent in self.cache.permits(template["kind"], template["name"]):
            yield parent.object

    async def verified_end(self, permit: Manifest) -> int | None:
        """The index of the entry that ended a permit, if a known key has signed from there on, and an unknown key before."""
        await self.keyring.learn(verify.key_ids(permit))
        public = self.keyring.public
        index: int | None = end_entry(permit["status"]).get("index")
        if index is None or not verify.lacks_only_keys(permit, public):
            return None
        return index if all(entry["key"] in public for entry in permit["status"]["transitions"][index:]) else None

    async def verifies(self, permit: Manifest) -> bool:
        """Whether a permit passes verification. Logs the cause if it does not. Raises the problems of reading the keys."""
        await self.keyring.learn(verify.key_ids(permit))
        if findings := verify.check(permit, self.keyring.public):
            log.error("notification not sent: the permit fails verification", permit=Ref.of(permit), message=str(findings[0]))
        return not findings
