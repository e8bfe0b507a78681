"""The scenario of one instance in two namespaces: it is created, edited, removed from one namespace, and deleted.

One of its objects already exists in the second namespace, and is adopted and released.
"""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial

from copyhold.apis.meta import GROUP
from copyhold.manager.render.helm.charts import Charts
from tests.support.api import Manifest, ref
from tests.support.stage import config_map
from tests.support.templates import labelled
from tests.support.templatesweep import Place, Step

THEIRS = {"theirs": "1"}
"""The data of the object that already exists."""


@dataclass(frozen=True)
class World:
    """The data of each existing object, and the namespaces in which the instance is deployed (None once it is deleted)."""

    there: Mapping[str, Mapping[str, str]]
    deployed: frozenset[str] | None


def _both(number: str) -> dict[str, dict[str, str]]:
    return {
        "one north": {"number": number},
        "two north": {"number": number},
        "one south": {"number": number},
        "two south": {**THEIRS, "number": number},
        "copy north": {"from": "home"},
        "copy south": {"from": "home"},
    }


GIVEN = World(_both("1"), frozenset({"north", "south"}))
EDITED = World(_both("2"), frozenset({"north", "south"}))
LEFT = World({name: said for name, said in _both("2").items() if "north" in name} | {"two south": THEIRS}, frozenset({"north"}))
DELETED = World({"two south": THEIRS}, None)


@dataclass
class Distribution:
    """One run, in two new namespaces."""

    place: Place
    number: int
    title: str = "an instance over two namespaces"
    charts: Charts | None = field(default=None)

    def __post_init__(self) -> None:
        self.stage = self.place.stage
        self.spaces = {word: self.stage.namespace(f"{word}{self.number}") for word in ("north", "south")}
        self.stage.api.create(config_map("two", THEIRS, self.spaces["south"])).expect(201)
        source = config_map(f"copy{self.number}", {"from": "home"}, self.stage.home)
        self.stage.api.create(source).expect(201)
        mapped = {"configMaps": [{"name": source["metadata"]["name"], "namespace": self.stage.home}]}
        word = f"many{self.number}"
        self.template = self.stage.template(word, *self._manifests("1"), resourceMappings=mapped)
        self.many = self.stage.cluster_instance(word, self.template, labelled(**{self._label: "in"}), sync=True)

    @property
    def _label(self) -> str:
        return f"many{self.number}-{self.stage.mark}"

    def _manifests(self, number: str) -> list[Manifest]:
        return [config_map(name, {"number": number}) for name in ("one", "two")]

    # Steps.

    def steps(self) -> list[Step]:
        return [
            Step(self._give, partial(self.difference, GIVEN)),
            Step(self._edit, partial(self.difference, EDITED), quiet=True),
            Step(self._relabel, partial(self.difference, LEFT), quiet=True),
            Step(self._delete, partial(self.difference, DELETED)),
        ]

    def _give(self) -> None:
        for word in self.spaces:
            self._set_label(word, "in")

    def _edit(self) -> None:
        self.stage.retext(self.template, *self._manifests("2"))

    def _relabel(self) -> None:
        self._set_label("south", None)

    def _delete(self) -> None:
        self.stage.api.delete(self.many).expect(200)

    def _set_label(self, word: str, value: str | None) -> None:
        labels = {"metadata": {"labels": {self._label: value}}}
        self.stage.api.merge_patch(ref("v1", "Namespace", self.spaces[word]), labels).expect(200)

    # The live state.

    def difference(self, world: World) -> str:
        """The difference from the expected state, or an empty string."""
        for place in _both(""):
            reply = self.stage.api.get(self._object(place))
            wanted = world.there.get(place)
            found = None if reply.status == 404 else reply.body.get("data")
            if found != wanted:
                return f"{place} says {found}, must say {wanted}"
            if wanted == THEIRS and _marks(reply.body):
                return f"{place} still bears {_marks(reply.body)}"
        reply = self.stage.api.get(self.many)
        if world.deployed is None or reply.status == 404:
            return "" if world.deployed is None and reply.status == 404 else f"the instance answers {reply.status}"
        return self._said(reply.body, {self.spaces[word] for word in world.deployed})

    def _said(self, live: Manifest, wanted: set[str]) -> str:
        status = live.get("status") or {}
        if status.get("observedGeneration") != live["metadata"]["generation"]:
            return f"not observed: {status}"
        told = {space: entry.get("status") for space, entry in (status.get("deployedNamespaces") or {}).items()}
        return "" if told == dict.fromkeys(wanted, "Deployed") else f"deployedNamespaces is {told}, must be {wanted}"

    def _object(self, place: str) -> Manifest:
        name, _, word = place.partition(" ")
        return ref("v1", "ConfigMap", f"copy{self.number}" if name == "copy" else name, self.spaces[word])

    def close(self) -> None:
        """Delete everything, even if the run was interrupted."""
        namespaces = [ref("v1", "Namespace", space) for space in self.spaces.values()]
        with suppress(AssertionError):
            for each in (self.many, self.template):
                self.stage.api.delete(each).expect(200, 404)
                self.stage.api.merge_patch(each, {"metadata": {"finalizers": None}}).expect(200, 404)
        for namespace in namespaces:
            self.stage.api.delete(namespace).expect(200, 202, 404)


def _marks(live: Manifest) -> list[str]:
    metadata = live["metadata"]
    keys = [*(metadata.get("labels") or {}), *(metadata.get("annotations") or {})]
    return [key for key in keys if GROUP in key] + [owner["uid"] for owner in metadata.get("ownerReferences") or ()]
