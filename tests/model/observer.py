"""Checks each write of the controller at the time of the request, so that a later write cannot hide it."""

import asyncio
import json
import threading
from base64 import b64decode
from contextlib import asynccontextmanager
from itertools import accumulate, pairwise

from tests.model import steps
from tests.model.model import is_immediate, waiting, wanted
from tests.model.tenant_rule import trespass
from tests.model.world import COPY, IMMUTABLE, PLATFORM, TENANTS, WIDE, World, field_v


class Observer:
    """`before` and `after` are the model's worlds around the running burst."""

    def __init__(self, cluster):
        self.before = self.after = World()
        self.burst = ()
        self.violations = []
        self.cluster = cluster
        self.created = set()  # UIDs
        self._locks = {}  # by key
        self._asked = [self.before]  # the specs before the burst and after each of its steps

    def expect(self, burst, world):
        """Begin a burst that must end in this world."""
        self._asked = list(accumulate(burst, steps.after, initial=self.after))
        self.before, self.after, self.burst = self.after, world, burst

    def lock(self, key):
        """The lock that the replicas and the other client hold while they write an object. They run in different threads."""
        return self._locks.setdefault(key, threading.Lock())

    def platform(self, key):
        """The platform parents that render an object and have not stopped in this burst, by UID. Only their specs decide that."""

        def renders(parent):
            moments = [key in wanted(world, parent) for world in self._asked]
            return moments[-1] and (True, False) not in pairwise(moments)

        return {uid: parent for uid, parent in dict(self.cluster.parents).items() if parent in PLATFORM and renders(parent)}

    def wrap(self, inner):
        """Observe the requests of a controller."""
        return Requests(self, inner)

    def is_moving(self, key):
        """Whether an object passes to another parent in this burst, with content that no other client has changed."""
        old = self.before.objects.get(key)
        new = self.after.objects.get(key)
        if not old or not new or new.new:
            return False
        if any(step[1:3] == key for step in self.burst):
            return False

        holders = self.before.holders(key)
        heirs = new.managers & self.after.holders(key).keys()
        leaving = old.managers & holders.keys() - self.after.holders(key).keys()
        # Only a deletion is delayed. A release need not wait for a parent that gets the target in the same burst.
        delayed = [claim.created for claim in holders.values()] == [True]
        return bool(leaving) and any(delayed or key in wanted(self.before, heir) for heir in heirs)


class Requests:
    """The cluster of one replica."""

    def __init__(self, observer, inner):
        self._observer, self._inner, self._cluster = observer, inner, observer.cluster

    def __getattr__(self, name):
        return getattr(self._inner, name)

    async def apply(self, resource, namespace, name, body, *, actor=None, **how):
        """Check and apply, and record the objects that the controller creates or takes over. An apply counts even if it fails."""
        key, parent = self._cluster.key(namespace, name), actor and self._cluster.parents.get(actor.parent)
        if not how.get("dry_run") and (value := self._withheld(parent, key, body)):
            self._observer.violations.append(f"{parent} applied {value} to {'/'.join(key)}, but that change must wait")
        applied = await self._write(self._inner.apply, resource, namespace, name, body, actor=actor, **how)
        targets = (wanted(world, parent).get(key) for world in (self._observer.before, self._observer.after))
        if applied.created or any(target and "take" in target.policy for target in targets):
            self._observer.created.add(applied.object["metadata"]["uid"])
        return applied

    async def json_patch(self, *request, **how):
        """Patch, and check the result."""
        return await self._write(self._inner.json_patch, *request, **how)

    async def merge_patch(self, *request, **how):
        """Patch, and check the result."""
        return await self._write(self._inner.merge_patch, *request, **how)

    async def delete(self, resource, namespace, name, *, uid, actor=None, **how):
        """Check and delete. A request that fails on its preconditions raises, and so does not count."""
        key, parent = self._cluster.key(namespace, name), actor and self._cluster.parents.get(actor.parent)
        objection = key and (self._forbidden(parent, key, uid) or await self._too_early(parent, key))
        async with self._observing(key, actor):
            gone = await self._inner.delete(resource, namespace, name, uid=uid, actor=actor, **how)
        if objection:
            self._observer.violations.append(f"{parent} deleted {'/'.join(key)}, but {objection}")
        return gone

    async def _write(self, send, resource, namespace, name, body, **how):
        """Each write must leave a moving target with a whole manifest."""
        key = self._cluster.key(namespace, name) if resource.kind in ("ConfigMap", "Secret") else None
        if how.get("dry_run"):
            return await send(resource, namespace, name, body, **how)

        async with self._observing(key, how.get("actor")):
            answer = await send(resource, namespace, name, body, **how)
            if not self._observer.is_moving(key):
                return answer
            data = (await self._stored(key)).get("data") or {}
        required = {"v", "extra"} if data.get("v") == WIDE else {"v"}
        if not required <= data.keys():
            self._observer.violations.append(f"a write left {'/'.join(key)} with {data}, less than the old and the new manifest")
        return answer

    @asynccontextmanager
    async def _observing(self, key, actor):
        """Delay all other writes of an object. For the tenant's parent, compare the object before and after the request."""
        if key is None:
            yield
            return

        lock = self._observer.lock(key)
        while not lock.acquire(blocking=False):  # noqa: ASYNC110 - another thread releases the lock
            await asyncio.sleep(0.001)
        try:
            is_tenants = actor and self._cluster.parents.get(actor.parent) == TENANTS
            before = await self._stored(key) if is_tenants else {}
            yield
            if before and (objection := trespass(before, await self._stored(key), actor.parent, self._observer.platform(key))):
                self._observer.violations.append(f"{TENANTS} wrote {'/'.join(key)}, and {objection}")
        finally:
            lock.release()

    async def _stored(self, key):
        reply = await asyncio.to_thread(self._cluster.api.get, self._cluster.object(*key))
        return reply.body if reply.expect(200, 404).status == 200 else {}

    def _withheld(self, parent, key, body):
        """The value of an apply, if it is new and the halt of its parent outlasts the burst."""
        world = self._observer.after
        if key not in waiting(world, parent) or not (value := json.loads(body).get("data", {}).get("v")):
            return None
        value = b64decode(value).decode() if key[1] == COPY else value
        halts = (each.halts[parent] for each in (self._observer.before, world) if parent in each.halts)
        return None if any((one, field_v(sent[0])) == (key, value) for halt in halts for one, sent in halt.applied) else value

    def _forbidden(self, parent, key, uid):
        world = self._observer.after
        if uid not in self._observer.created:
            return "Copyhold did not create it"
        if world.parents.get(parent, frozenset()) & {"cordoned", "deleted"} == {"cordoned"}:
            return f"{parent} is cordoned"
        if (parent, key, True) in world.removals:
            return None
        if key in waiting(world, parent):
            return f"the rollout of {parent} is halted"
        claim = world.claims.get((parent, key)) or self._observer.before.claims.get((parent, key))
        if claim and "orphan" in claim.policy:
            return "its policy is Orphan"
        if claim and claim.replacements:
            return "its replacement has failed"
        others = [other for other in world.parents if key in wanted(world, other)]
        return f"{others[0]} still renders it" if others else "the model keeps it"

    async def _too_early(self, parent, key):
        """Within the scope, a delete waits for its wave and for the parent's new targets, unless the target is Immediate."""
        after = self._observer.after
        if parent not in after.parents or key[0] not in after.scope(parent) or key[1] == IMMUTABLE:
            return None
        briefly = any(step[1:3] == (parent, key[1]) and "immediate" in step[-1] for step in self._observer.burst)
        if briefly or any(is_immediate(world, parent, key) for world in (self._observer.before, after)):
            return None
        namespace, status = self._cluster.spaces[key[0]], (await self._read(self._cluster.parent(parent))).get("status", {})
        waves = "rollout" in after.parents[parent] and "deleted" not in after.parents[parent]
        claim = self._observer.before.claims.get((parent, key))
        is_older = claim and claim.replacements and claim.without_waves
        if waves and not is_older and namespace in status.get("rollout", {}).get("pending", ()):
            return "its wave has not started"
        for owner, (space, name) in sorted(after.claims):
            if (owner, space) == (parent, key[0]) and not await self._read(self._cluster.object(space, name)):
                return f"{space}/{name} does not exist yet"
        return None

    async def _read(self, manifest):
        resource, metadata = await self._inner.resource(manifest["apiVersion"], manifest["kind"]), manifest["metadata"]
        return await self._inner.get(resource, metadata.get("namespace", ""), metadata["name"], metadata=not resource.group)
