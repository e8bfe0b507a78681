"""Tracks which objects the handler of a watch has seen, and turns a new list into events for the differences."""

from collections.abc import AsyncGenerator, Callable, Container
from contextlib import aclosing
from dataclasses import dataclass

from copyhold.apis.meta import Manifest, older
from copyhold.apis.values import value_class
from copyhold.manager.common.pacing import paced
from copyhold.manager.kube.interfaces import Event, Listing, Resource
from copyhold.policy.kube.history import continues, mark_of, marks_of, place_of, rewound


@value_class
class Replace:
    """The initial list of all objects."""

    listing: Listing


@value_class
class _DeliveredListing(Listing):
    """A list whose items are no longer in memory."""

    places: Container[str]


def places_of(listing: Listing) -> Container[str]:
    """The `<namespace>/<name>` of each object in a list that `on_list` has received."""
    return listing.places if isinstance(listing, _DeliveredListing) else set(map(place_of, listing.items))


Handler = Callable[[Replace | Event], None]
"""Called from the event loop for each change, in order, so it must not block. `follow` describes how exceptions are handled."""


@dataclass(slots=True)
class View:
    """The objects that the handler has seen. To save memory, `known` maps "namespace/name" to "uid resourceVersion"."""

    resource: Resource
    handler: Handler
    on_list: Callable[[Listing], None]
    on_rewound: Callable[[], None]
    known: dict[str, str] | None = None
    version: str = ""  # the resourceVersion up to which `known` is complete

    def _check(self, page: Listing) -> None:
        if self.version and rewound(self.known or {}, self.version, page.items, page.resource_version):
            self.on_rewound()

    async def compare(self, pages: AsyncGenerator[Listing]) -> tuple[str | None, bool]:
        """The resourceVersion of a list if it equals the known objects, and whether it has a newer object."""
        known = self.known or {}
        count = 0
        version = ""
        differing = list[str]()
        async with aclosing(pages):
            async for page in pages:
                self._check(page)
                count += len(page.items)
                version = page.resource_version
                differing += (mark_of(item) for item in page.items if known.get(place_of(item)) != mark_of(item))

        if differing or count != len(known):
            return None, any(older(self.version, mark.partition(" ")[2]) for mark in differing)
        self.version = version
        return version, False

    def replace(self, listing: Listing) -> str:
        """Deliver the first list as a whole, and a later list as differences. Returns its resourceVersion."""
        self._check(listing)
        self.on_list(listing)
        before = self.known
        self.known = marks_of(listing.items)
        self.version = listing.resource_version
        if before is None:
            self.handler(Replace(listing))
            return listing.resource_version

        for place, mark in before.items():
            now = self.known.get(place)
            if now is None or not continues(mark, now):  # the object may have been recreated or restored
                self.handler(Event("DELETED", self._tombstone(place, mark)))

        for item in listing.items:
            was = before.get(place_of(item))
            if was is None or not continues(was, mark_of(item)):
                self.handler(Event("ADDED", item))
            elif was != mark_of(item):
                self.handler(Event("MODIFIED", item))
        return listing.resource_version

    async def turn(self, pages: AsyncGenerator[Listing]) -> str:
        """Deliver the differences of a list page by page, and return its resourceVersion. Deletions come last."""
        self.known = known = self.known or {}
        missing = dict(known)
        version = ""
        async with aclosing(pages):
            async for page in pages:
                self._check(page)
                version = page.resource_version
                async for item in paced(page.items):
                    was = missing.pop(place_of(item), None)
                    mark = mark_of(item)
                    if was is not None and not continues(was, mark):
                        self._deliver(Event("DELETED", self._tombstone(place_of(item), was)))
                        was = None
                    if was != mark:
                        self._deliver(Event("MODIFIED" if was else "ADDED", item))
                del page  # its memory is needed for the next one

        async for place, mark in paced(missing.items()):
            self._deliver(Event("DELETED", self._tombstone(place, mark)))
        self.version = version
        self.on_list(_DeliveredListing([], version, known))
        return version

    def event(self, event: Event) -> str:
        """Deliver an event, and return the resourceVersion from which a new watch continues."""
        version: str = (event.object.get("metadata") or {}).get("resourceVersion") or ""
        self._deliver(event)
        self.version = version or self.version
        return version

    def _deliver(self, event: Event) -> None:
        item = event.object
        if event.type == "BOOKMARK" or self.known is None:
            return
        if event.type == "DELETED":
            self.known.pop(place_of(item), None)
        else:
            self.known[place_of(item)] = mark_of(item)
        self.handler(event)

    def _tombstone(self, place: str, mark: str) -> Manifest:
        namespace, _, name = place.partition("/")
        uid, _, version = mark.partition(" ")
        metadata = {"name": name, "uid": uid, "resourceVersion": version} | ({"namespace": namespace} if namespace else {})
        return {"apiVersion": self.resource.api_version, "kind": self.resource.kind, "metadata": metadata}
