"""After any order of namespace changes, Template edits and restarts, the objects match the selector."""

from dataclasses import dataclass, field
from itertools import count

import pytest
from hypothesis import Phase, given, note, settings
from hypothesis import strategies as st

from tests.support.api import Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.stage import config_map
from tests.support.templates import LEGACY, V1, TemplateStage, labelled

SPACES = ("north", "south", "taken")
THEIRS = {"theirs": "1"}
"""The data that existed in the last namespace before the test."""

NUMBERS = count()

LABEL = st.tuples(st.just("label"), st.sampled_from(SPACES), st.booleans())
TEXT = st.tuples(st.just("text"), st.integers(0, 3), st.booleans())
SYNC = st.tuples(st.just("sync"), st.booleans())
PAUSE = st.sampled_from([("settle",), ("restart",)])
STEPS = st.lists(st.one_of(LABEL, LABEL, TEXT, SYNC, PAUSE), min_size=1, max_size=9)

WITHOUT_SHRINKING = (Phase.explicit, Phase.reuse, Phase.generate)
"""Each failure takes a full timeout, so shrinking an example of nine steps costs too much time."""


@dataclass
class Tale:
    """One ClusterTemplateInstance, the steps that change its environment, and the expected final state."""

    stage: TemplateStage
    running: RunningController
    group: str
    synced: bool
    word: str = field(default_factory=lambda: f"tale{next(NUMBERS)}")
    selected: set[str] = field(default_factory=set)
    texts: list[tuple[int, bool]] = field(default_factory=lambda: [(0, False)])

    def begin(self) -> None:
        """Create the instance before any namespace has its label."""
        self.stage.create(self._settings("taken") | {"data": THEIRS})
        self.template = self.stage.template(self.word, *self._manifests(), group=self.group)
        self.many = self.stage.cluster_instance(self.word, self.template, labelled(**{self._key: "in"}), sync=self.synced)

    # Steps.

    def label(self, space: str, selected: bool) -> None:
        """Add a namespace to the selection, or remove it."""
        labels = {self._key: "in" if selected else None}
        self.stage.api.merge_patch(ref("v1", "Namespace", self.stage.name(space)), {"metadata": {"labels": labels}}).expect(200)
        (self.selected.add if selected else self.selected.discard)(space)

    def text(self, number: int, more: bool) -> None:
        """Edit the Template."""
        self.texts.append((number, more))
        self.stage.retext(self.template, *self._manifests())

    def sync(self, synced: bool) -> None:
        """Turn sync on or off."""
        self.synced = synced
        self.stage.edit(self.many, sync=synced)

    def settle(self) -> None:
        """Give the controller time to process its events."""
        self.running.idle()

    def restart(self) -> None:
        """Restart the controller at once."""
        self.running.restart()

    # The final check.

    def ends_well(self) -> None:
        """Assert that objects exist only in the selected namespaces, and that the adopted object is released."""
        eventually(lambda: [self._check(space) for space in SPACES], timeout=40)
        status = self.stage.becomes(self.many, self._told, timeout=40)["status"]
        assert set(status["deployedNamespaces"]) == {self.stage.name(space) for space in self.selected}
        self.settle()
        assert all(self._check(space) for space in SPACES)

    def _told(self, live: Manifest) -> bool:
        entries = (live.get("status") or {}).get("deployedNamespaces") or {}
        return (live.get("status") or {}).get("namespaceCount") == len(self.selected) == len(entries)

    def _check(self, space: str) -> bool:
        given_back = THEIRS if space == "taken" else {}
        live, more = self.stage.api.get(self._settings(space)), self.stage.api.get(self._settings(space, "more"))
        if space not in self.selected:
            assert more.status == 404, more.body
            assert (live.body.get("data") if live.status == 200 else {}) == given_back, live.body
            return True
        data = dict(live.expect(200).body["data"])
        assert "number" in data, "not applied yet"
        number = int(data.pop("number"))
        assert data == given_back
        if self.synced:
            assert (number, more.status == 200) == self.texts[-1]
        else:
            assert number in {number for number, _ in self.texts}
        return True

    # The objects under test.

    @property
    def _key(self) -> str:
        return f"{self.word}-{self.stage.mark}"

    def _settings(self, space: str, word: str = "settings") -> Manifest:
        return config_map(f"{word}-{self.word}", namespace=self.stage.name(space))

    def _manifests(self) -> list[Manifest]:
        number, more = self.texts[-1]
        named = [config_map(f"settings-{self.word}", {"number": str(number)})]
        return [*named, config_map(f"more-{self.word}", {"number": str(number)})] if more else named


# The controller draws random jitter in its own thread while Hypothesis draws the steps. No strategy causes that.
@pytest.mark.filterwarnings("ignore:Do not use the `random` module inside strategies")
@pytest.mark.soak
def test_final_objects_match_the_selector(stage: TemplateStage) -> None:
    for space in SPACES:
        stage.namespace(space)
    running = stage.manager()

    @settings(max_examples=12, phases=WITHOUT_SHRINKING)
    @given(group=st.sampled_from([V1, LEGACY]), synced=st.booleans(), steps=STEPS)
    def holds(group: str, synced: bool, steps: list[tuple[object, ...]]) -> None:
        tale = Tale(stage, running, group, synced)
        note(tale.word)
        tale.begin()
        for name, *arguments in steps:
            getattr(tale, str(name))(*arguments)
        tale.ends_well()
        stage.api.delete(tale.many).expect(200)

    holds()
