"""Scenarios for the failure modes of v2: an instance, a sequence of actions, and the expected state after each."""

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from math import inf
from pathlib import Path

from copyhold.apis.stakater import V2_VERSION
from copyhold.manager.render.helm.archives import Archive
from copyhold.manager.render.helm.charts import ChartRef, Charts, Release, RepositoryUnreachable
from tests.support.api import Manifest, eventually, ref
from tests.support.templates import V2
from tests.support.templatesweep import Place, Step
from tests.support.v2 import conditions, config, entries, force_away, hold, nudge, strip

UNTOLD = ("one", "two", "three")
"""The names of the objects that a scenario can use."""

READY = ("True", "Reconciled")


@dataclass(frozen=True)
class World:
    """The expected state: the value of each object, the status of the instance (None once it is deleted), and its entries."""

    there: Mapping[str, str] = field(default_factory=dict)
    ready: tuple[str, str] | None = READY
    listed: Mapping[str, str] | None = None

    @property
    def entries(self) -> Mapping[str, str]:
        """The expected `renderedResources`, by default all existing objects."""
        return dict.fromkeys(self.there, "") if self.listed is None else self.listed


@dataclass(frozen=True)
class ScenarioStep:
    """An action and the expected state after it. `retry` is the documented retry delay in seconds."""

    act: Callable[[V2Scenario], object]
    world: World
    retry: float | None = None


@dataclass(frozen=True)
class Row:
    """One failure mode: its initial state, its steps, and the objects that remain after the instance is deleted.

    With `late`, the Template does not exist at first. With `chart`, its text comes from a chart.
    """

    title: str
    text: str
    chapters: tuple[ScenarioStep, ...]
    left: Mapping[str, str] = field(default_factory=dict)
    mode: str = "revert"
    late: bool = False
    chart: bool = False


class Repository(Charts):
    """A fake repository with one text for each chart version. While it is `down`, only cached versions are available."""

    def __init__(self) -> None:
        super().__init__()
        self.texts: dict[str, str] = {}
        self.down = False
        self._pulled: set[str] = set()

    async def render(self, release: Release) -> str:
        """The text of the version."""
        await self.check(release.chart)
        return self.texts[release.chart.version]

    async def render_anew(self, release: Release, *_: object) -> str:
        """The same text, because these charts have no `lookup`."""
        return await self.render(release)

    async def archive(self, release: Release) -> Archive:
        """The text identifies the archive."""
        return Archive(Path("archive"), await self.render(release), 0, False, inf)

    async def check(self, chart: ChartRef) -> None:
        """Fail unless the version is available."""
        if self.down and chart.version not in self._pulled:
            raise RepositoryUnreachable(f"failed to pull {chart}: it does not answer")
        self._pulled.add(chart.version)


@dataclass
class V2Scenario:
    """One run of a row. Its names are unique, so that many runs can share a stage."""

    row: Row
    place: Place
    number: int
    repository: Repository = field(default_factory=Repository)

    def __post_init__(self) -> None:
        self.stage, self.title = self.place.stage, self.row.title
        self.charts: Charts | None = self.repository
        self.suffix = f"-{self.number}"
        self.word = f"app{self.suffix}"
        self.template = ref(f"{V2}/{V2_VERSION}", "Template", self.stage.name(self.word), self.stage.home)
        if not self.row.late:
            self.offer()
        self.instance = self.stage.v2_instance(self.word, self.template, self.stage.home)
        self.before: Manifest = {}

    # Names.

    def text(self, text: str) -> str:
        """A Template's text with the names of this run."""
        return text.replace("@", self.suffix)

    def target(self, name: str) -> Manifest:
        """One of its objects."""
        return config(f"{name}{self.suffix}", self.stage.home)

    # Actions.

    def offer(self) -> None:
        """Create the Template."""
        sync = {"mode": self.row.mode}
        self.stage.v2_template(self.word, self.stage.home, **self._body(self.row.text), sync=sync)

    def render(self, text: str, mode: str = "") -> None:
        """Change the text and the mode of the Template."""
        sync = {"sync": {"mode": mode}} if mode else {}
        self.stage.api.merge_patch(self.template, {"spec": {**self._body(text), **sync}}).expect(200)

    def _body(self, text: str) -> Manifest:
        if not self.row.chart:
            return {"gotemplate": self.text(text)}
        version = f"{len(self.repository.texts) + 1}.0.0"
        self.repository.texts[version] = self.text(text)
        repository = {"url": "https://charts.example.com", "name": "app", "version": version}
        return {"helm": {"chart": {"repository": repository}}}

    def nudge(self) -> None:
        """Trigger a reconcile with the documented annotation."""
        nudge(self.stage, self.instance, "now")

    def close_charts(self) -> None:
        """Make the chart repository unreachable."""
        self.repository.down = True

    def open_charts(self) -> None:
        """Make the chart repository reachable again."""
        self.repository.down = False

    def delete(self) -> None:
        """Delete the instance."""
        self.stage.api.delete(self.instance).expect(200, 404)

    def keep(self, name: str) -> None:
        """Make an admission policy block the deletion of an object."""
        self.place.refusing.keep(self.target(name))

    def give(self, name: str) -> None:
        """Allow the deletion again."""
        self.place.refusing.give(self.target(name))

    def render_refused(self, text: str) -> None:
        """Change the Template to a text that passes the dry run and is then refused by an admission policy."""
        assert self.place.refusing
        self.render(text)

    def hold(self, name: str) -> None:
        """Add another controller's finalizer to an object."""
        hold(self.stage, self.target(name))

    def orphan(self) -> None:
        """Remove the finalizer of the instance and delete it, so that its objects are not cleaned up."""
        strip(self.stage, self.instance)
        self.delete()

    def wipe(self) -> None:
        """Empty the status of the instance, despite concurrent writes."""
        self._overwrite({})

    def keep_status(self) -> None:
        """Save a copy of the status."""
        self.before = self.stage.read(self.instance)["status"]

    def put_status_back(self) -> None:
        """Restore the saved status, despite concurrent writes."""
        self._overwrite(self.before)

    def _overwrite(self, status: Manifest) -> None:
        def written() -> bool:
            nothing = dict.fromkeys(self.stage.read(self.instance).get("status") or {})
            self.stage.api.merge_patch(self.instance, {"status": {**nothing, **status}}, subresource="status").expect(200)
            return True

        eventually(written)

    def force_away(self, of: Manifest) -> None:
        """Delete an object despite its finalizers."""
        force_away(self.stage, of)

    # The live state.

    def steps(self) -> list[Step]:
        """The chapters, and the end of the instance."""
        told = [Step(partial(chapter.act, self), partial(self.difference, chapter.world)) for chapter in self.row.chapters]
        last = self.row.chapters[-1].world
        told[-1] = replace(told[-1], quiet=last.ready == READY)
        return [*told, Step(self.delete, partial(self.difference, World(self.row.left, None)))]

    def difference(self, world: World) -> str:
        """The difference from the expected state, or an empty string."""
        for name in UNTOLD:
            reply = self.stage.api.get(self.target(name))
            wanted = world.there.get(name)
            found = None if reply.status == 404 else (reply.body.get("data") or {}).get("a")
            if found != wanted:
                return f"{name} is {found!r}, must be {wanted!r}"
        reply = self.stage.api.get(self.instance)
        if world.ready is None:
            return "" if reply.status == 404 else f"the instance is still there: {reply.body.get('status')}"
        if reply.status != 200:
            return "the instance is not there"
        return self._said(reply.body, world)

    def _said(self, live: Manifest, world: World) -> str:
        generations = {each["observedGeneration"] for each in (live.get("status") or {}).get("conditions") or ()}
        if generations != {live["metadata"]["generation"]}:
            return f"not observed: {live.get('status')}"
        if conditions(live)["Ready"] != world.ready:
            return f"Ready is {conditions(live)['Ready']}, must be {world.ready}: {live['status']}"
        listed = {f"{name}{self.suffix}": status for name, status in world.entries.items()}
        return "" if entries(live) == listed else f"listed is {entries(live)}, must be {listed}"

    def close(self) -> None:
        """Delete everything, even if the run was interrupted."""
        for each in (self.instance, self.template, *map(self.target, UNTOLD)):
            with suppress(AssertionError):
                self.stage.api.delete(each).expect(200, 404)
                strip(self.stage, each)
                self.stage.gone(each)
