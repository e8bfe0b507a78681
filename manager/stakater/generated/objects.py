"""Reads the live objects of an instance in one namespace, as its ServiceAccount and once for each rendering."""

from collections.abc import Mapping
from dataclasses import replace

from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Blocked, Forbidden
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.common.pacing import gathered
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.reconcile.read.denials import Denials
from copyhold.manager.reconcile.read.resources import current_resource, resource_of
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.policy.kube.capabilities import ServedKind
from copyhold.policy.read.denials import rbac_argument
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.ssa.payload import normalise
from copyhold.policy.stakater.generated.existing import looked_up, without_token, without_unapplied_keys
from copyhold.policy.stakater.generated.fields import Objects, RenderedObject, key_of


class OwnObjects:
    """The targets that an instance has applied for one namespace. `records` has them by the key that `key_of` gives."""

    def __init__(self, inputs: Inputs, namespace: str, records: list[Record], stored: Objects) -> None:
        self.namespace = namespace
        self.records = {
            record.key._replace(namespace=record.key.namespace or namespace): record for record in records if record.uid
        }
        self.stored = stored
        self.found: dict[Key, Manifest | None] = {}  # the results of `find`
        self._inputs = inputs
        self._stored = {key_of(item.manifest, namespace): item.manifest for item in stored}
        self._live: dict[tuple[Key, str], Manifest | None] = {}
        self._denials = Denials()

    def has(self, item: RenderedObject) -> bool:
        """Whether a rendered object is a recorded target."""
        return key_of(item.manifest, self.namespace) in self.records

    async def read(self, item: RenderedObject) -> tuple[Key, Manifest | None] | None:
        """The key and the live state of a generated object. None for others, and if the planner will report a problem."""
        if not item.fields:
            return None
        ref = Ref.of(item.manifest)
        try:
            resource = await self._inputs.reader.resource(ref.api_version, ref.kind)
        except Blocked:  # the planner reports an unknown kind
            return None
        key = ref.key._replace(namespace=(ref.namespace or self.namespace) if resource.namespaced else "")
        try:
            return key, await self._get(resource, key)
        except Forbidden:
            if self.has(item) or await self._is_present(resource, key):
                raise
            return None  # the instance may still create the RoleBinding that allows the read

    async def _is_present(self, resource: Resource, key: Key) -> bool:
        """Whether the controller sees the object. If it may not, the planner cannot adopt the object either."""
        try:
            return await self._inputs.reader.get(resource, key.namespace, key.name, metadata=True) is not None
        except Forbidden:
            return False

    async def find(self, key: Key, version: str = "") -> Manifest | None:
        """A recorded target as `lookup` finds it, by default in its recorded version."""
        self.found[key] = None
        record = self.records[key]
        resource = replace(resource_of(record), version=version or record.ref.version)
        try:
            live = await self._get(await current_resource(self._inputs.reader, resource), record.key)
        except Blocked as problem:
            if problem.reason != Reason.KIND_UNKNOWN:
                raise
            return None
        found = self.found[key] = looked_up(live, record, self._stored.get(key), self._inputs.parent.manager)
        return found

    async def among(self, objects: Objects) -> Objects:
        """The recorded targets that stand for these objects. For a generated name, those are all targets of the kind."""
        keys = {key_of(item.manifest, self.namespace) for item in objects if item.fields}
        kinds = {Ref.of(item.manifest).key[:2] for item in objects if item.has_generated_name}
        found = await gathered(self.find(key) for key in self.records if key in keys or key[:2] in kinds)
        return tuple(RenderedObject(manifest) for manifest in found if manifest is not None)

    def released_secrets(self) -> Objects:
        """The stored Secrets that stand in for deleted ones. A v2 instance drops such a record before it repairs the Secret."""
        if not self._inputs.parent.status.get("firstAppliedAt"):
            return ()
        secrets = (item for item in self.stored if item.fields and is_secret(item.manifest) and not self.has(item))
        return tuple(RenderedObject(normalise(item.manifest)) for item in secrets)

    async def secrets_among(self, targets: Objects) -> Objects:
        """The Secrets among these recorded targets, with the keys that they must keep."""
        secrets = []
        for item in targets:
            key = key_of(item.manifest, self.namespace)
            if is_secret(item.manifest) and (found := await self.find(key)):
                live = await self._get(resource_of(self.records[key]), key)
                secrets.append(RenderedObject(without_unapplied_keys(found, live, item.manifest)))
        return tuple(secrets)

    async def _get(self, resource: Resource, key: Key) -> Manifest | None:
        reader = self._inputs.reader
        if (key, resource.version) not in self._live:
            try:
                live = await reader.get(resource, key.namespace, key.name, actor=self._inputs.actor)
            except Forbidden as problem:
                argument = rbac_argument(self._inputs.parent, self._inputs.rbac_options)
                raise await self._denials.explain(reader, problem, argument) from None
            self._live[key, resource.version] = without_token(live) if live else None
        return self._live[key, resource.version]


class OwnLookup:
    """The `Lookup` of one run of helm. It finds the `assumed` objects as if they were applied."""

    def __init__(self, own: OwnObjects, assumed: Objects = ()) -> None:
        self.found = False
        self._own = own
        self._asked: set[Key] = set()
        self._assumed: Mapping[Key, Manifest] = {key_of(item.manifest, own.namespace): item.manifest for item in assumed}
        self._keys: dict[tuple[str, str, str], list[Key]] = {}  # by group, kind and name; the empty name has all
        for key in sorted(own.records.keys() | self._assumed.keys()):
            for name in (key.name, ""):
                self._keys.setdefault((key.group, key.kind, name), []).append(key)

    async def __call__(self, kind: ServedKind, namespace: str, name: str) -> list[Manifest]:
        """The instance's objects of a kind. An empty namespace or name matches all."""
        self._asked.add(Key(kind.group, kind.kind, namespace, name))
        keys = [key for key in self._keys.get((kind.group, kind.kind, name), ()) if namespace in ("", key.namespace)]
        objects = [manifest for key in keys if (manifest := await self._find(key, kind))]
        self.found = self.found or bool(objects)
        return objects

    def has_asked_for(self, objects: Objects) -> bool:
        """Whether a call would have found one of these objects, if they were applied."""
        keys = (key_of(item.manifest, self._own.namespace) for item in objects)
        return any(
            key._replace(namespace=namespace, name=name) in self._asked
            for key in keys
            for namespace in (key.namespace, "")
            for name in (key.name, "")
        )

    async def _find(self, key: Key, kind: ServedKind) -> Manifest | None:
        manifest = normalise(self._assumed[key]) if key in self._assumed else await self._own.find(key, kind.version)
        if manifest is None or not kind.namespaced:
            return manifest
        return manifest | {"metadata": manifest["metadata"] | {"namespace": key.namespace}}
