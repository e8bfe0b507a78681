"""Updates the index of targets from the watch of one kind, and triggers their parents."""

from collections.abc import Callable
from dataclasses import dataclass, replace

from copyhold.apis.meta import Key, older, split_api_version
from copyhold.manager.controller.triggers import Triggers
from copyhold.manager.kube.interfaces import Event, Listing, Resource
from copyhold.manager.kube.watch_view import places_of
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.policy.kube.jobs import JOB


@dataclass(slots=True)
class TargetWatch:
    """The callbacks for the watch of one kind of target."""

    resource: Resource  # in the version of the last event
    index: TargetIndex
    triggers: Triggers
    is_refused: Callable[[Resource], bool]
    reported: bool = False  # whether a refusal was reported to the parents

    def handle(self, event: Event) -> None:
        """Handle a created, changed or deleted target."""
        api_version = event.object["apiVersion"]
        if api_version != self.resource.api_version:
            self.resource = replace(self.resource, version=split_api_version(api_version)[1])

        group = self.resource.group
        kind = self.resource.kind
        metadata = event.object["metadata"]
        key = Key(group, kind, metadata.get("namespace", ""), metadata["name"])
        self.triggers.target_changed(self.resource, key, event)
        if (group, kind) == JOB and (event.type == "DELETED" or "deletionTimestamp" in metadata):
            self.index.note_ending(event.object)

        if event.type == "DELETED":
            before = self.index.remove(key, metadata["uid"])
            self.triggers.target(key, before, None)
        elif not self.index.has(key, metadata):
            before, after = self.index.put(group, kind, event.object)
            if before != after:
                self.triggers.target(key, before, after)

    def seen(self) -> None:
        """Trust the index for this kind, because the watch is running."""
        group = self.resource.group
        kind = self.resource.kind
        self.index.mark_synced(group, kind)
        self.triggers.kind_listed(group, kind)
        if self.reported:  # the parents remove the condition WatchForbidden
            self.triggers.kind_watch_changed(group, kind)
        self.reported = False

    def lost(self) -> None:
        """Stop trusting the index for this kind."""
        self.reported = self.reported or self.is_refused(self.resource)
        self.index.mark_synced(self.resource.group, self.resource.kind, synced=False)
        self.triggers.kind_watch_changed(self.resource.group, self.resource.kind)

    def listed(self, listing: Listing) -> None:
        """Remove the index entries that this list lacks: those objects were deleted while no watch was running."""
        group = self.resource.group
        kind = self.resource.kind
        self.index.mark_listed(group, kind, listing.resource_version)

        there = places_of(listing)
        missing = [key for key in self.index.keys(group, kind) if f"{key.namespace}/{key.name}" not in there]
        for key in missing:
            live = self.index.live(key)
            if live is not None and older(live.version, listing.resource_version):
                self.index.remove(key, live.uid)
                self.triggers.target(key, live, None)
