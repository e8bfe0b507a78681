"""The Templates of v2: what their keeper writes, when it judges again, and what holds a deletion."""

import asyncio
from collections.abc import AsyncIterator, Callable
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from typing import cast

import pytest

from apis.kind import Parent
from apis.meta import Key, Manifest, Ref
from apis.problems import Unavailable
from apis.stakater.v2template import KIND
from apis.stakater.v2templateinstance import KIND as INSTANCE
from manager.controller.cache import Cache
from manager.election.elector import NoElection
from manager.kube.interfaces import Cluster, Resource
from manager.reconcile.plan_context import PlanContext
from manager.stakater.v2 import templates
from manager.stakater.v2.templates import REVALIDATE_DELAY, V2TemplateLoop
from policy.stakater.v2template import TemplateVerdict
from tests.support.objects import Objects
from tests.support.timeouts import scaled

RESOURCE = Resource(KIND.group, KIND.version, KIND.kind, KIND.plural, namespaced=True)
FINALIZER = "templates.v2.stakater.com/finalizer"
UNREACHABLE = TemplateVerdict(source="source access failed: failed to pull chart")


def template(**metadata: object) -> Manifest:
    """A Template as its author makes it."""
    place = {"name": "app", "namespace": "provider", "uid": "u", "generation": 1}
    return {"apiVersion": KIND.api_version, "kind": KIND.kind, "metadata": place | metadata, "spec": {"gotemplate": "x"}}


def instance(name: str) -> Parent:
    """An instance that names it."""
    spec = {"templateRef": {"name": "app", "namespace": "provider"}}
    metadata = {"name": name, "namespace": "team", "uid": f"uid-{name}", "generation": 1}
    return Parent(INSTANCE, {"apiVersion": INSTANCE.api_version, "kind": INSTANCE.kind, "metadata": metadata, "spec": spec})


class Stand:
    """A keeper over Templates in memory, with verdicts that a test hands out."""

    def __init__(self) -> None:
        self.cluster = Objects(RESOURCE)
        self.state = Cache()
        self.now = datetime(2026, 9, 1, 10, tzinfo=UTC)
        self.verdict: TemplateVerdict | Exception = TemplateVerdict(dry_run="")
        self.judged = 0
        plan_ctx = cast(Callable[[], PlanContext], lambda: SimpleNamespace(instances=None))
        self.told: list[tuple[str, bool]] = []
        self.keeper = V2TemplateLoop(cast(Cluster, self.cluster), self.state, NoElection(), lambda: self.now, plan_ctx, self.tell)

    def tell(self, template: Key, failed: bool, _seconds: float) -> None:
        """What a metric would count."""
        self.told.append((template.name, failed))

    async def check(self, _plan_ctx: object, _template: Manifest, _now: datetime) -> TemplateVerdict:
        """In place of the real check."""
        self.judged += 1
        if isinstance(self.verdict, Exception):
            raise self.verdict
        return self.verdict

    async def put(self, manifest: Manifest) -> None:
        """Somebody stores it."""
        self.cluster.put(RESOURCE, manifest)
        await self.settle()

    async def settle(self) -> None:
        """The watch shows what is stored, until nothing changes any more."""
        before = None
        while before != (before := self.cluster.objects(RESOURCE)):
            self.state.library = {Ref.of(each).key: each for each in before}
            self.keeper.changed(Ref.of(template()).key)
            await asyncio.wait_for(self.keeper.still(), scaled(5))

    @property
    def stored(self) -> Manifest:
        """The Template as it is."""
        return self.cluster.objects(RESOURCE)[0]


@pytest.fixture
async def stand(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Stand]:
    """A keeper that works during the test."""
    made = Stand()
    monkeypatch.setattr(templates, "check_template", made.check)
    working = asyncio.create_task(made.keeper.run())
    yield made
    working.cancel()
    await asyncio.gather(working, return_exceptions=True)


async def test_a_template_gets_its_finalizer_before_its_status(stand: Stand) -> None:
    """And then neither is written again."""
    await stand.put(template())
    assert stand.stored["metadata"]["finalizers"] == [FINALIZER]
    assert stand.stored["status"]["phase"] == "Valid"
    writes = len(stand.cluster.log)
    await stand.settle()
    assert len(stand.cluster.log) == writes
    assert stand.judged == 1


async def test_each_generation_is_judged_once(stand: Stand) -> None:
    """A changed status or a new user is no reason to look into the text again; another generation, or object, is."""
    await stand.put(template())
    stand.state.parents["uid-a"] = instance("a")
    await stand.settle()
    assert stand.judged == 1
    await stand.put(stand.stored | {"metadata": stand.stored["metadata"] | {"generation": 2}})
    assert stand.judged == 2
    assert stand.stored["status"]["observedGeneration"] == 2


async def test_a_repository_that_does_not_answer_is_asked_again_after_its_time(stand: Stand) -> None:
    """Not because its failure was written down."""
    stand.verdict = UNREACHABLE
    await stand.put(template())
    assert stand.stored["status"]["phase"] == "Error"
    assert stand.judged == 1
    stand.verdict = TemplateVerdict(source="", dry_run="")
    stand.now += timedelta(seconds=REVALIDATE_DELAY)
    await stand.settle()
    assert stand.judged == 2
    assert stand.stored["status"]["phase"] == "Valid"


async def test_what_passes_by_itself_is_not_told_of_the_template(stand: Stand) -> None:
    """A busy worker says nothing about the text."""
    stand.verdict = Unavailable("the workers are busy")
    await stand.put(template())
    assert "status" not in stand.stored


async def test_a_template_in_use_is_held_and_says_by_how_many(stand: Stand) -> None:
    """The finalizer goes with the last instance that names it."""
    stand.state.parents |= {"uid-a": instance("a"), "uid-b": instance("b")}
    await stand.put(template(finalizers=["other", FINALIZER], deletionTimestamp="2026-09-01T10:00:00Z"))
    assert stand.stored["status"]["conditions"][-1]["message"].startswith("Template is referenced by 2 TemplateInstance(s)")
    stand.state.forget("uid-a")
    await stand.settle()
    assert stand.stored["status"]["conditions"][-1]["message"].startswith("Template is referenced by 1 TemplateInstance(s)")
    stand.state.forget("uid-b")
    await stand.settle()
    assert stand.stored["metadata"]["finalizers"] == ["other"]


async def test_a_template_that_goes_gets_no_finalizer(stand: Stand) -> None:
    """An API server would refuse it anyway."""
    await stand.put(template(finalizers=["other"], deletionTimestamp="2026-09-01T10:00:00Z"))
    assert stand.stored["metadata"]["finalizers"] == ["other"]


async def test_each_look_at_a_template_is_told(stand: Stand) -> None:
    """With what came of it: one that somebody else's write made void, or that a defect ended, has failed."""
    await stand.put(template())
    assert set(stand.told) == {("app", False)}
    stand.told.clear()
    stand.verdict = ZeroDivisionError("a defect")
    await stand.put(template(generation=2))
    assert set(stand.told) == {("app", True)}


async def test_a_defect_at_one_template_stalls_no_other(stand: Stand) -> None:
    """It is logged, and the next one is looked at."""
    stand.verdict = ZeroDivisionError("a defect")
    await stand.put(template())
    stand.verdict = TemplateVerdict(dry_run="")
    await stand.settle()
    assert stand.stored["status"]["phase"] == "Valid"
