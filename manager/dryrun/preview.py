"""Previews which fields would change if one target were applied or its fields were released. Nothing is written.

With an API server, a server-side dry run as the parent's ServiceAccount gives the result. Offline, `policy.ssa.simulate` computes
it from managedFields, without the server's defaults.

| Field of `Preview` | Set for | Meaning |
| --- | --- | --- |
| `changes` | Adopt, Apply | fields that get another value; without values for a Secret, or for a parent that reads Secrets |
| `marks` | Adopt, Apply | Copyhold's labels and annotations would change |
| `taken` | Adopt, Apply | fields of other field managers: a Conflict, or the fields that `force` takes over |
| `falls` | Release | fields that no other field manager owns |
| `problem` | Create, Adopt, Apply | why the server would reject the write |
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Protocol

import orjson

from apis.intent import Identity
from apis.meta import Manifest
from apis.problems import Blocked, Conflict, Gone, Problem
from manager.dryrun.folder import Folder
from manager.kube.interfaces import Actor, Cluster
from manager.reconcile.live import resource_of
from policy.plan.decide import Decision, Owner, Verb, to_apply
from policy.plan.write_options import looks, prepare_apply, without
from policy.ssa.fields import step
from policy.ssa.ownership import field_manager
from policy.ssa.payload import SERVER_SET, is_mark
from policy.ssa.simulate import falling, held_by_others, simulate_apply

APPLIES = frozenset({Verb.CREATE, Verb.ADOPT, Verb.APPLY})


@dataclass(frozen=True, slots=True)
class FieldChange:
    """One field that would have another value. None means that it is (or would be) absent, or that its value is withheld."""

    path: str
    before: Any = None
    after: Any = None


@dataclass(frozen=True, slots=True)
class Preview:
    """What carrying out one decision would change. `taken` maps a field path to the manager that holds it."""

    changes: tuple[FieldChange, ...] = ()
    marks: bool = False
    taken: Mapping[str, str] = field(default_factory=dict)
    falls: tuple[str, ...] = ()
    problem: Problem | None = None

    def without_values(self) -> "Preview":
        """The same with paths only."""
        return replace(self, changes=tuple(FieldChange(change.path) for change in self.changes))


class Previewer(Protocol):
    """Looks at one decision of one owner."""

    async def __call__(self, decision: Decision, owner: Owner) -> Preview:
        """What carrying it out would change. Problems of the server are in the answer."""
        ...


# With a server.


class DryRun:
    """Asks a server, as the parent's account."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster

    async def __call__(self, decision: Decision, owner: Owner) -> Preview:
        """One dry run, and one read where something is there."""
        try:
            if decision.verb in APPLIES:
                return await self._apply(decision, owner)
            if decision.verb == Verb.RELEASE and decision.item.record is not None:
                key, resource = decision.key, resource_of(decision.item.record)
                live = await self._cluster.get(resource, key.namespace, key.name, metadata=True)
                return Preview() if live is None else Preview(falls=falling(live, owner.manager))
        except Problem as problem:
            return Preview(problem=problem)
        return Preview()

    async def _apply(self, decision: Decision, owner: Owner) -> Preview:
        desired = decision.item.desired
        assert desired is not None  # noqa: S101 - the table applies only what is desired
        namespace, _, name = owner.account.partition("/")
        actor = Actor(Identity(namespace, name), owner.parent)
        resource, key, live = resource_of(desired), decision.key, decision.item.live
        before = await self._cluster.get(resource, key.namespace, key.name, actor=actor) if live is not None else None
        body = _body(decision, owner, before)
        try:
            applied = await self._cluster.apply(
                resource,
                key.namespace,
                key.name,
                orjson.dumps(body),
                manager=field_manager(owner.manager),
                force=desired.policy.force,
                actor=actor,
                dry_run=True,
                metadata=False,
                sensitive=desired.write_options.secret,
            )
        except Conflict as problem:
            return Preview(taken=problem.fields)
        except Gone as problem:
            if problem.what == "object":
                raise
            return Preview()  # its namespace or kind will be made first: by this plan, or by the files
        if before is None:
            return Preview()
        taken = held_by_others(body, before, owner.manager) if desired.policy.force else {}
        return _compared(before, without(applied.object, desired.nulls), taken)


def _body(decision: Decision, owner: Owner, before: Manifest | None) -> Manifest:
    """What would be sent to the object as it is. What clears the way for it cannot be tried, and is left out on both sides.

    Raises Blocked (ControllerTaken).
    """
    if before is None or not looks(decision):
        return to_apply(decision, owner, pinned=False)
    writing = prepare_apply(decision, owner, before)
    if not any(one["path"].startswith("/metadata/ownerReferences/") for one in writing.before):
        return writing.body
    return writing.body | {
        "metadata": {name: value for name, value in writing.body["metadata"].items() if name != "ownerReferences"}
    }


# From files.


class OfflinePreview:
    """Works it out from the objects of files."""

    def __init__(self, folder: Folder) -> None:
        self._folder = folder

    async def __call__(self, decision: Decision, owner: Owner) -> Preview:
        """Pure: the files do not change."""
        desired, record, key = decision.item.desired, decision.item.record, decision.key
        source = desired or record
        live = None if source is None else self._folder.find(resource_of(source), key.namespace, key.name)
        if live is None:
            return Preview()
        if decision.verb == Verb.RELEASE:
            return Preview(falls=falling(live, owner.manager))
        if decision.verb not in APPLIES or desired is None:
            return Preview()
        try:
            body = _body(decision, owner, live)
        except Blocked as problem:
            return Preview(problem=problem)
        taken = held_by_others(body, live, owner.manager)
        if taken and not desired.policy.force:
            return Preview(taken=taken)
        return _compared(live, without(simulate_apply(live, body, owner.manager), desired.nulls), taken)


# Comparing two states of an object.


def _compared(before: Manifest, after: Manifest, taken: Mapping[str, str]) -> Preview:
    found = tuple(changes(_content(before), _content(after)))
    return Preview(found, marks=_marks(before) != _marks(after), taken=taken)


def _content(manifest: Manifest) -> Manifest:
    """Without what the server keeps and without our marks."""
    metadata = {key: value for key, value in manifest["metadata"].items() if key not in SERVER_SET}
    for place in ("labels", "annotations"):
        if place in metadata:
            metadata[place] = {key: value for key, value in (metadata[place] or {}).items() if not is_mark(key)}
            if not metadata[place]:
                del metadata[place]
    return {**{key: value for key, value in manifest.items() if key != "status"}, "metadata": metadata}


def _marks(manifest: Manifest) -> dict[str, str]:
    metadata = manifest["metadata"]
    both = {**(metadata.get("labels") or {}), **(metadata.get("annotations") or {})}
    return {key: value for key, value in both.items() if is_mark(key)}


def changes(before: Any, after: Any, path: str = "") -> Iterator[FieldChange]:
    """The leaves that differ, as `.spec.hard.pods`, `.metadata.labels[app/name]`, `.spec.containers[name=web].image`."""
    if before == after:
        return
    if (before is None and isinstance(after, dict) and after) or (after is None and isinstance(before, dict) and before):
        before, after = before or {}, after or {}
    if isinstance(before, dict) and isinstance(after, dict):
        for key in sorted(before.keys() | after.keys()):
            yield from changes(before.get(key), after.get(key), f"{path}{step(key)}")
    elif isinstance(before, list) and isinstance(after, list):
        old, new = _numbered(before, after)
        for key in [*old, *(key for key in new if key not in old)]:
            yield from changes(old.get(key), new.get(key), f"{path}[{key}]")
    else:
        yield FieldChange(path, before, after)


def _numbered(before: list[Any], after: list[Any]) -> tuple[dict[str, Any], dict[str, Any]]:
    """The items of two lists by name where all have one of their own, and by position otherwise."""
    both = [
        {f"name={item['name']}": item for item in items if isinstance(item, dict) and "name" in item} for items in (before, after)
    ]
    if all(len(named) == len(items) for named, items in zip(both, (before, after), strict=True)):
        return both[0], both[1]
    old, new = ({str(position): item for position, item in enumerate(items)} for items in (before, after))
    return old, new
