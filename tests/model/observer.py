"""Judges each delete of the controller at the moment of the request. A later create cannot hide it."""

from tests.model.model import wanted
from tests.model.world import IMMUTABLE, World


class Observer:
    """`before` and `after` are the model's worlds around the running burst."""

    def __init__(self, cluster):
        self.before = self.after = World()
        self.violations = []
        self.cluster = cluster
        self.created = set()  # UIDs

    def wrap(self, inner):
        """Observe the requests of a controller."""
        return Requests(self, inner)


class Requests:
    """The cluster of one replica."""

    def __init__(self, observer, inner):
        self._observer, self._inner, self._cluster = observer, inner, observer.cluster

    def __getattr__(self, name):
        return getattr(self._inner, name)

    async def apply(self, *where, **how):
        """Apply, and record the objects that the controller creates."""
        applied = await self._inner.apply(*where, **how)
        if applied.created:
            self._observer.created.add(applied.object["metadata"]["uid"])
        return applied

    async def delete(self, resource, namespace, name, *, uid, actor=None, **how):
        """Judge and delete. A request that fails on its preconditions raises, and so does not count."""
        key, parent = self._cluster.key(namespace, name), actor and self._cluster.parents.get(actor.parent)
        objection = key and (self._forbidden(parent, key, uid) or await self._too_early(parent, key))
        gone = await self._inner.delete(resource, namespace, name, uid=uid, actor=actor, **how)
        if objection:
            self._observer.violations.append(f"{parent} deleted {'/'.join(key)}, but {objection}")
        return gone

    def _forbidden(self, parent, key, uid):
        world = self._observer.after
        if uid not in self._observer.created:
            return "Copyhold did not create it"
        if world.parents.get(parent, frozenset()) & {"cordoned", "deleted"} == {"cordoned"}:
            return f"{parent} is cordoned"
        if (parent, key, True) in world.removals:
            return None
        claim = world.claims.get((parent, key)) or self._observer.before.claims.get((parent, key))
        if claim and "orphan" in claim.policy:
            return "its policy is Orphan"
        if claim and claim.replacements:
            return "its replacement has failed"
        others = [other for other in world.parents if key in wanted(world, other)]
        return f"{others[0]} still renders it" if others else "the model keeps it"

    async def _too_early(self, parent, key):
        """In a namespace that stays in the scope, a delete waits for its wave and for the parent's new targets."""
        after = self._observer.after
        if parent not in after.parents or key[0] not in after.scope(parent) or key[1] == IMMUTABLE:
            return None
        namespace, status = self._cluster.spaces[key[0]], (await self._read(self._cluster.parent(parent))).get("status", {})
        if namespace in status.get("rollout", {}).get("pending", ()) and "rollout" in after.parents[parent]:
            return "its wave has not started"
        for owner, (space, name) in sorted(after.claims):
            if (owner, space) == (parent, key[0]) and not await self._read(self._cluster.object(space, name)):
                return f"{space}/{name} does not exist yet"
        return None

    async def _read(self, manifest):
        resource, metadata = await self._inner.resource(manifest["apiVersion"], manifest["kind"]), manifest["metadata"]
        return await self._inner.get(resource, metadata.get("namespace", ""), metadata["name"], metadata=not resource.group)
