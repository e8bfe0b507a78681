"""Previews which fields would change if one target were applied or its fields were released. Nothing is written.

With an API server, a server-side dry run as the parent's ServiceAccount gives the result. Offline, `policy.ssa.simulate` computes
it from managedFields, without the server's defaults.

| Field of `Preview` | Set for | Meaning |
| --- | --- | --- |
| `changes` | Adopt, Apply | fields that get another value; without values for a Secret, or for a parent that reads Secrets |
| `marks` | Adopt, Apply | Copyhold's labels and annotations would change |
| `taken` | Adopt, Apply | fields of other field managers: a Conflict, or the fields that `force` takes over |
| `falls` | Release | fields that no other field manager owns |
| `defaults` | Release | those of `falls` that get a default; None without a dry run |
| `stays` | Release | in place of `falls`, if the server refuses the object without them: the controller then orphans it |
| `recreated` | Apply | the object would be deleted and created again (`policy.recreate`, or a new `roleRef`) |
| `note` | Adopt, Apply | the next `Record.note`, if the apply inherits fields |
| `result` | Create, Adopt, Apply | the object after the write, with the values of a Secret |
| `found` | Adopt, Apply | the same before the write |
| `problem` | Create, Adopt, Apply | why the server would reject the write |
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import field, replace
from typing import TYPE_CHECKING, Any, Protocol

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Conflict, Forbidden, Gone, ImpersonationDenied, Invalid, Problem, Rejected, Stale
from copyhold.apis.values import value_class
from copyhold.manager.dryrun.listed_targets import ListedTargets
from copyhold.manager.kube.interfaces import Actor, Cluster, Resource
from copyhold.manager.kube.permissions import is_allowed_for
from copyhold.manager.reconcile.read.actors import actor_for, proof_for
from copyhold.manager.reconcile.read.creation import check_creation
from copyhold.manager.reconcile.read.denials import Denials
from copyhold.manager.reconcile.read.resources import resource_for, resource_of
from copyhold.manager.reconcile.write.attempts import check_recreate
from copyhold.manager.reconcile.write.ssa import must_read, send_apply, stored_entries
from copyhold.manager.reconcile.write.transfer import PlannedTransfer
from copyhold.policy.kube.deep_json import encode_json
from copyhold.policy.plan.apply_body import PreparedApply, to_apply
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.plan.exception_hooks import exception_hooks_of
from copyhold.policy.plan.ownership.precedence import unforceable_conflicts
from copyhold.policy.read.denials import rbac_remedy
from copyhold.policy.ssa.agreement import disputed
from copyhold.policy.ssa.entries import entries_of, entries_patch, with_entries
from copyhold.policy.ssa.fields import step
from copyhold.policy.ssa.hand_over import before_release
from copyhold.policy.ssa.merge_lists import Lists, merged_paths
from copyhold.policy.ssa.outcomes import after_create, remaining, with_owner
from copyhold.policy.ssa.ownership import field_manager
from copyhold.policy.ssa.payload import SERVER_SET, identity_only, is_mark
from copyhold.policy.ssa.simulate import fields_lost_on_release, held_by_others, simulate_apply
from copyhold.policy.write.lost_entries import may_have_lost_entry, rebuilt_entries
from copyhold.policy.write.manifest_edits import without_paths
from copyhold.policy.write.metadata_update import metadata_update
from copyhold.policy.write.recreation import changes_type
from copyhold.policy.write.rejections import leftovers, recreates, take_leftovers_patch, with_remedy
from copyhold.policy.write.transfers import after_transfer, may_inherit, predicted_note
from copyhold.policy.write.write_options import as_sole_owner, needs_live_object, prepare_apply

if TYPE_CHECKING:  # it loads a part of the embedded cluster, which the Python library does not need
    from copyhold.manager.dryrun.folder import Folder

APPLIES = frozenset({Verb.CREATE, Verb.ADOPT, Verb.APPLY})


@value_class
class FieldChange:
    """One field that would have another value. None means that it is (or would be) absent, or that its value is withheld."""

    path: str
    before: Any = None
    after: Any = None


@value_class
class Preview:
    """The changes that one decision would make. `taken` maps a field path to the field manager that owns it."""

    changes: tuple[FieldChange, ...] = ()
    marks: bool = False
    taken: Mapping[str, str] = field(default_factory=dict)
    falls: tuple[str, ...] = ()
    problem: Problem | None = None
    recreated: bool = False
    note: str | None = None
    result: Manifest | None = field(default=None, repr=False, compare=False)
    defaults: tuple[str, ...] | None = None
    stays: tuple[str, ...] = ()
    found: Manifest | None = field(default=None, repr=False, compare=False)

    def without_values(self) -> Preview:
        """The same preview with only the paths of the changes. The name of a list entry is a value too."""
        changed = _up_to_entries(change.path for change in self.changes)
        falls = _up_to_entries(self.falls)
        # A shortened path stands for several fields, of which only some may have a default.
        defaults = self.defaults if falls == self.falls or not self.defaults else None
        return replace(
            self, changes=tuple(map(FieldChange, changed)), falls=falls, defaults=defaults, stays=_up_to_entries(self.stays)
        )


def _up_to_entries(found: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(re.split(r"\[\w*=", path, maxsplit=1)[0] for path in found))


class Previewer(Protocol):
    """Computes the preview of one decision."""

    async def __call__(self, decision: Decision, owner: Owner) -> Preview:
        """The changes that the decision would make. An error of the server is returned in `Preview.problem`."""
        ...


async def no_preview(decision: Decision, owner: Owner) -> Preview:
    """The Previewer for a command that only needs the rendered manifests."""
    del decision, owner
    return Preview()


# With a server.


class DryRun:
    """Previews with a server-side dry run, as the parent's ServiceAccount."""

    def __init__(self, cluster: Cluster, *, listed: ListedTargets | None = None) -> None:
        self._listed = listed
        self._cluster = cluster
        self._denials = Denials()
        self._may_review = True

    async def __call__(self, decision: Decision, owner: Owner) -> Preview:
        """Send one dry run, and read the object first if it exists."""
        try:
            if decision.verb in APPLIES or decision.metadata_only:
                return await self._apply(decision, owner)
            if decision.verb == Verb.RELEASE and decision.item.record is not None:
                key, resource = decision.key, resource_of(decision.item.record)
                live = await self._cluster.get(resource, key.namespace, key.name, metadata=True)
                return await self._release(decision, owner, live)
        except Problem as problem:
            return Preview(problem=await self._denials.explain_write(self._cluster, problem, decision, owner))
        return Preview()

    async def check_create(self, resource: Resource, manifest: Manifest, *, actor: Actor, sensitive: bool) -> None:
        """`check_creation`. If the user may not impersonate the ServiceAccount, the create counts as allowed."""
        with suppress(ImpersonationDenied):  # the report of that parent has a note
            await check_creation(self._cluster, resource, manifest, actor=actor, sensitive=sensitive)

    async def check_delete(self, decision: Decision, owner: Owner, argument: str) -> None:
        """Raise Forbidden if neither the present nor the recorded ServiceAccount may delete a target."""
        record, key = decision.item.record, decision.key
        if record is None or owner.as_controller or not owner.account:
            return
        request = {
            "verb": "delete",
            "group": key.group,
            "resource": record.resource,
            "namespace": key.namespace,
            "name": key.name,
        }
        for account in dict.fromkeys(filter(None, (owner.account, record.account))):
            if await self._may_be_allowed(Identity(*account.split("/")), request):
                return
        remedy = rbac_remedy(argument, "grant it that permission")
        raise Forbidden(f"ServiceAccount {owner.account} cannot delete {record.resource}: {remedy}")

    async def _may_be_allowed(self, account: Identity, request: Manifest) -> bool:
        try:
            return not self._may_review or await is_allowed_for(self._cluster, account, request)
        except Forbidden:  # the user may not create SubjectAccessReviews
            self._may_review = False
            return True

    async def _release(self, decision: Decision, owner: Owner, live: Manifest | None) -> Preview:
        """Only the server knows which fields an object needs, and which have a default."""
        preview = preview_of(decision, owner, live)
        if live is None or not preview.falls or not _is_plain_release(decision, owner, live):
            return preview
        key, metadata = decision.key, live["metadata"]
        body = identity_only(decision.source.ref, metadata["uid"], metadata["resourceVersion"])
        try:
            released = await self._cluster.apply(
                resource_for(decision),
                key.namespace,
                key.name,
                encode_json(body),
                manager=field_manager(owner.manager),
                actor=actor_for(owner),
                proof=proof_for(owner),
                dry_run=True,
                metadata=False,
                sensitive=True,
            )
        except Invalid:
            return Preview(stays=preview.falls)
        except Blocked, Stale:  # without `defaults`, the plan names both possible results
            return preview
        left = remaining(live, released.object, owner.manager)
        return replace(preview, defaults=tuple(path for path in preview.falls if path in left))

    async def _read(self, resource: Resource, decision: Decision, owner: Owner) -> Manifest | None:
        """If the controller must read the object too, the ServiceAccount's own read shows a missing permission."""
        key = decision.key
        needs_get = must_read(decision, owner) or may_inherit(decision, owner)
        listed = self._listed.find(resource, key.namespace, key.name) if self._listed and not needs_get else None
        return listed or await self._cluster.get(resource, key.namespace, key.name, actor=actor_for(owner))

    async def _apply(self, decision: Decision, owner: Owner) -> Preview:
        desired = decision.item.desired
        assert desired is not None  # noqa: S101 - only desired targets are applied
        before = await self._read(resource_of(desired), decision, owner) if decision.item.live else None
        if decision.item.live and before is None:  # it is only in the files
            return Preview()
        if before is not None and (
            decision.lost_entry_of or decision.metadata_only or as_sole_owner(decision, owner, before) != before
        ):
            return _simulate(decision, owner, before)  # the patch that precedes the apply has no dry run
        try:
            writing = _prepare(decision, owner, before, await stored_entries(self._cluster, owner, decision, before or {}))
            if before is not None and may_inherit(decision, owner):
                transfer = await PlannedTransfer.of(self._cluster, owner, decision, before)
                after = with_owner(transfer.after, await transfer.dry_run(), writing.body, owner.manager)
                note = predicted_note(decision, transfer.after)
            else:
                after = (await send_apply(self._cluster, owner, writing, dry_run=True)).object
                note = None
        except Conflict as problem:
            wiped = may_have_lost_entry(decision, problem)
            return _simulate(decision, owner, before) if before and wiped else Preview(taken=problem.fields)
        except Rejected as problem:
            if before is None:
                raise
            return await self._preview_rejected(problem, decision, owner, before)
        except Gone as problem:
            if problem.what == "object":
                raise
            return preview_of(decision, owner, None)  # this plan or the files will create its namespace or kind first
        if before is None:
            return Preview(result=after)
        taken = _taken_fields(writing, before, owner) if decision.forces else {}
        return replace(_compare(before, without_paths(after, desired.nulls), taken), note=note)

    async def _preview_rejected(self, problem: Rejected, decision: Decision, owner: Owner, before: Manifest) -> Preview:
        """Preview a rejected apply that the controller would fix by recreating the object or by taking fields.

        Raises otherwise.
        """
        if recreates(decision, owner, problem):
            await check_recreate(self._cluster, owner, decision, problem)
            return replace(_simulate(decision, owner, before), recreated=True)
        if not take_leftovers_patch(decision, owner, before, leftovers(decision, problem)):
            raise with_remedy(decision, owner, problem)
        return _simulate(decision, owner, before)


def _is_plain_release(decision: Decision, owner: Owner, live: Manifest) -> bool:
    """Whether the release is one apply. The patch that precedes other releases has no dry run."""
    prepared = before_release(live, owner.manager, decision.item.managed_by)
    has_patch = decision.lost_entry_of or merged_paths(live, owner.parent) or entries_patch(live, entries_of(prepared))
    return not has_patch and not owner.temporary


def _prepare(decision: Decision, owner: Owner, before: Manifest | None, stored: Lists | None = None) -> PreparedApply:
    """The apply for the current object. The preparatory patch has no dry run, so the fields that need it are left out.

    Raises Blocked (ControllerTaken).
    """
    writing = _with_options(decision, owner, before, stored)
    return writing if before is None else exception_hooks_of(owner).before_apply(writing, owner, before)


def _with_options(decision: Decision, owner: Owner, before: Manifest | None, stored: Lists | None) -> PreparedApply:
    if before is None or not needs_live_object(decision):
        return PreparedApply(decision, to_apply(decision, owner, pinned=False))
    writing = prepare_apply(decision, owner, before, stored)
    if not any(one["path"].startswith("/metadata/ownerReferences/") for one in writing.before):
        return writing
    metadata = {name: value for name, value in writing.body["metadata"].items() if name != "ownerReferences"}
    return replace(writing, body=writing.body | {"metadata": metadata})


def _taken_fields(writing: PreparedApply, live: Manifest, owner: Owner) -> dict[str, str]:
    """The fields of other field managers that the apply changes, apart from merged lists."""
    return {path: name for path, name in held_by_others(writing.body, live, owner.manager).items() if path not in writing.merged}


def _simulate(decision: Decision, owner: Owner, live: Manifest) -> Preview:
    """The preview of an Adopt or Apply, computed from managedFields."""
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - only desired targets are applied
    if decision.metadata_only:
        inherited = after_transfer(decision, owner, live)[0] if may_inherit(decision, owner) else live
        body = metadata_update(decision, owner, inherited)
        after = simulate_apply(inherited, body, owner.manager)
        return Preview(marks=True, result=with_owner(inherited, after, body, owner.manager))
    if changes_type(decision, owner, live):
        after = after_create(
            to_apply(replace(decision, item=replace(decision.item, live=None)), owner, pinned=False), owner.manager
        )
        return replace(_compare(live, after, {}), recreated=True)
    if decision.verb == Verb.APPLY:
        live = with_entries(live, rebuilt_entries(decision, owner, live))
        live = as_sole_owner(decision, owner, live)
    inherits = may_inherit(decision, owner)
    inherited = after_transfer(decision, owner, live)[0] if inherits else live
    try:
        writing = _prepare(decision, owner, inherited)
    except Blocked as problem:
        return Preview(problem=problem)
    contested = _taken_fields(writing, live if decision.forces else inherited, owner)
    if conflicts := unforceable_conflicts(decision, contested):
        return Preview(taken=conflicts)
    after = without_paths(simulate_apply(inherited, writing.body, owner.manager), desired.nulls)
    after = with_owner(inherited, after, writing.body, owner.manager)
    return replace(
        _compare(live, after, disputed(desired, contested)), note=predicted_note(decision, inherited) if inherits else None
    )


# From files.


class OfflinePreview:
    """Computes previews from the objects in files."""

    def __init__(self, folder: Folder) -> None:
        self._folder = folder

    async def __call__(self, decision: Decision, owner: Owner) -> Preview:
        """The preview of a decision, without any request."""
        desired, record, key = decision.item.desired, decision.item.record, decision.key
        source = desired or record
        live = None if source is None else self._folder.find(resource_of(source), key.namespace, key.name)
        return preview_of(decision, owner, live)


def preview_of(decision: Decision, owner: Owner, live: Manifest | None) -> Preview:
    """The preview of a decision, computed from the live object alone."""
    if decision.verb == Verb.CREATE:
        return Preview(result=after_create(to_apply(decision, owner, pinned=False), owner.manager))
    if live is None:
        return Preview()
    if decision.verb == Verb.RELEASE:
        falls = fields_lost_on_release(before_release(live, owner.manager, decision.item.managed_by), owner.manager)
        merged = merged_paths(live, owner.parent)  # such a list loses only the parent's entries
        return Preview(falls=tuple(path for path in falls if path not in merged))
    return _simulate(decision, owner, live) if decision.writes and decision.item.desired is not None else Preview()


# Comparing two states of an object.


def _compare(before: Manifest, after: Manifest, taken: Mapping[str, str]) -> Preview:
    found = tuple(changes(_content(before), _content(after)))
    return Preview(found, marks=_copyhold_metadata(before) != _copyhold_metadata(after), taken=taken, result=after, found=before)


def _content(manifest: Manifest) -> Manifest:
    """The object without its status, its server-set metadata, and Copyhold's labels and annotations."""
    metadata = {key: value for key, value in manifest["metadata"].items() if key not in SERVER_SET}
    for place in ("labels", "annotations"):
        if place in metadata:
            metadata[place] = {key: value for key, value in (metadata[place] or {}).items() if not is_mark(key)}
            if not metadata[place]:
                del metadata[place]
    return {**{key: value for key, value in manifest.items() if key != "status"}, "metadata": metadata}


def _copyhold_metadata(manifest: Manifest) -> dict[str, str]:
    metadata = manifest["metadata"]
    both = {**(metadata.get("labels") or {}), **(metadata.get("annotations") or {})}
    return {key: value for key, value in both.items() if is_mark(key)}


def changes(before: Any, after: Any, path: str = "") -> Iterator[FieldChange]:
    """The leaf fields that differ, such as `.spec.hard.pods`, `.metadata.labels[app/name]` or `.spec.ports[name=web].port`."""
    if before == after:
        return
    if (before is None and isinstance(after, dict) and after) or (after is None and isinstance(before, dict) and before):
        before, after = before or {}, after or {}
    if isinstance(before, dict) and isinstance(after, dict):
        for key in sorted(before.keys() | after.keys()):
            yield from changes(before.get(key), after.get(key), f"{path}{step(key)}")
    elif isinstance(before, list) and isinstance(after, list):
        old, new = _index_items(before, after)
        for key in [*old, *(key for key in new if key not in old)]:
            yield from changes(old.get(key), new.get(key), f"{path}[{key}]")
    else:
        yield FieldChange(path, before, after)


def _index_items(before: list[Any], after: list[Any]) -> tuple[dict[str, Any], dict[str, Any]]:
    """Index the items of two lists by name if all have a unique one, and by position otherwise."""
    both = [
        {f"name={item['name']}": item for item in items if isinstance(item, dict) and "name" in item} for items in (before, after)
    ]
    if all(len(named) == len(items) for named, items in zip(both, (before, after), strict=True)):
        return both[0], both[1]
    old, new = ({str(position): item for position, item in enumerate(items)} for items in (before, after))
    return old, new
