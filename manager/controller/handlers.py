"""Handles the watch events of Copyhold's own kinds: updates the cache, and triggers the affected reconciles."""

from collections.abc import Callable
from functools import partial

from copyhold.apis.copyhold.tenant import KIND as TENANT
from copyhold.apis.intent import Family
from copyhold.apis.kind import Kind, Parent
from copyhold.apis.meta import Manifest, Ref
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.triggers import Triggers
from copyhold.manager.kube.interfaces import Event, Resource
from copyhold.manager.reconcile.state.packed import packed
from copyhold.policy.kube import velero
from copyhold.policy.plan.deletion import lacks_finalizer
from copyhold.policy.tenancy import TenantSource

V2_FINALIZER_DELAY = 1.0
"""Seconds until the finalizer of a v2 instance is added again."""


class EventHandlers:
    """The event handlers. `tenant_moved` receives the name of a Tenant whose namespaces may have changed."""

    def __init__(self, cache: Cache, triggers: Triggers, tenant_moved: Callable[[str], None]) -> None:
        self._cache = cache
        self._triggers = triggers
        self._tenant_moved = tenant_moved

    def handler(self, kind: Kind) -> Callable[[Event], None]:
        """The handler for a kind of an enabled API group."""
        if kind.is_parent:
            return partial(self._parent, kind)
        if kind.family is not Family.NATIVE:
            return self._operator_template
        return self._tenant if kind == TENANT else self._permit_template

    def disabled_parent(self, event: Event) -> None:
        """The handler for parents of a disabled API group."""
        uid = event.object["metadata"]["uid"]
        if event.type == "DELETED":
            self._cache.disabled_parents.discard(uid)
        else:
            self._cache.disabled_parents.add(uid)

    def _parent(self, kind: Kind, event: Event) -> None:
        parent = Parent(kind, event.object)
        before = self._cache.parents.get(parent.uid)
        self._handle_lost_finalizer(before, parent, deleted=event.type == "DELETED")
        if event.type == "DELETED":
            # Prefer the cached version: a deletion that is detected after a relist has no spec.
            self._triggers.parent_gone(before or parent)
            self._cache.forget(parent.uid)
        else:
            state = self._triggers.states.get(parent.uid)
            self._cache.parents[parent.uid] = packed(parent, state.parent if state else None)
            self._triggers.parent(before, parent)

    def _handle_lost_finalizer(self, before: Parent | None, parent: Parent, *, deleted: bool) -> None:
        """Queue a parent that has lost its finalizer, and record a deletion that happened before the finalizer was restored."""
        if parent.traits.finalizes_targets:
            # Template Operator v2 keeps the objects if a user removes the finalizer and then deletes the instance.
            # The delay leaves the time for both requests.
            if lacks_finalizer(parent):
                self._triggers.queue.later(parent.uid, None, V2_FINALIZER_DELAY)
            return
        if lacks_finalizer(parent):
            self._triggers.queue.add(parent.uid)
        state = self._triggers.states.get(parent.uid)
        # A deletion that is detected after a relist has no status. It may have orphaned the targets, so they stay.
        if state is None or not parent.status:
            return
        is_deleted_without_finalizer = (deleted or parent.deleting) and parent.kind.finalizer not in parent.finalizers
        had_lost_finalizer = before is not None and lacks_finalizer(before)
        if is_deleted_without_finalizer and had_lost_finalizer:
            state.deleted_without_finalizer = parent

    def _operator_template(self, event: Event) -> None:
        """The handler for Template Operator's Templates."""
        key = Ref.of(event.object).key
        before = self._cache.operator_templates.pop(key, None)
        if event.type != "DELETED":
            self._cache.operator_templates[key] = event.object
        self._triggers.operator_template(key, changed=_changes(event, before, _template_version))

    def _permit_template(self, event: Event) -> None:
        """The handler for permit templates."""
        uid = event.object["metadata"]["uid"]
        key = Ref.of(event.object).key
        before = self._cache.permit_templates.get(uid)
        if event.type == "DELETED":
            self._cache.permit_templates.pop(uid, None)
            self._cache.permit_template_keys.discard(key)
        else:
            self._cache.permit_templates[uid] = event.object
            self._cache.permit_template_keys.add(key)
        if before is None or event.type == "DELETED":
            self._triggers.parent_or_template_changed(key)
        if _changes(event, before, _permit_template_fields):
            self._triggers.permit_template(event.object)

    def _tenant(self, event: Event) -> None:
        name = event.object["metadata"]["name"]
        before = self._cache.tenants.get(name)
        if event.type == "DELETED":
            self._cache.tenants.pop(name, None)
        else:
            self._cache.tenants[name] = without_managed_fields(event.object)
        if before is None or _changes(event, before, relevant_fields):
            self._tenant_moved(name)
        elif before.get("status") != event.object.get("status"):
            if self._cache.tenant_source is TenantSource.CAPSULE:
                self._tenant_moved(name)  # templates read the status
            else:
                self._triggers.tenant_changed(name)  # the status loop may have compared with an outdated status


def _changes(event: Event, before: Manifest | None, fields: Callable[[Manifest], object]) -> bool:
    """Whether an event creates or deletes the object, or changes these fields."""
    return event.type == "DELETED" or before is None or fields(before) != fields(event.object)


def resource_of(kind: Kind) -> Resource:
    """The resource of one of Copyhold's kinds."""
    return Resource(kind.group, kind.version, kind.kind, kind.plural, kind.namespaced)


def without_managed_fields(manifest: Manifest) -> Manifest:
    """A Tenant or namespace for the cache. Their managedFields take more memory than the rest."""
    return manifest | {"metadata": {key: value for key, value in manifest["metadata"].items() if key != "managedFields"}}


def cached_namespace(manifest: Manifest) -> Manifest:
    """A namespace for the cache. It keeps the name of Velero's field manager, which is the only sign of a restore."""
    cached = without_managed_fields(manifest)
    if velero.has_velero_entry(manifest["metadata"]):
        cached["metadata"]["managedFields"] = [{"manager": velero.FIELD_MANAGER}]
    return cached


def relevant_fields(manifest: Manifest) -> tuple[object, ...]:
    """The fields of a Tenant or namespace whose change can affect parents."""
    metadata = manifest["metadata"]
    return manifest.get("spec"), *map(metadata.get, ("labels", "annotations", "deletionTimestamp", "ownerReferences"))


def _permit_template_fields(template: Manifest) -> tuple[object, ...]:
    """The fields of a permit template whose change can affect permits."""
    return *relevant_fields(template), template.get("status")


def _template_version(template: Manifest) -> tuple[object, ...]:
    """The fields of a Template whose change can affect its instances."""
    metadata = template["metadata"]
    return metadata["uid"], metadata.get("generation"), "deletionTimestamp" in metadata
