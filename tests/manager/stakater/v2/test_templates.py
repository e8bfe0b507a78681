"""The reconciler of v2 Templates: its writes, repeated validation, and blocked deletions."""

import asyncio
from collections.abc import AsyncIterator, Callable
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from typing import cast

import pytest

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Unavailable
from copyhold.apis.stakater.v2template import KIND
from copyhold.apis.stakater.v2templateinstance import KIND as INSTANCE
from copyhold.manager.controller.cache import Cache
from copyhold.manager.election.elector import NoElection
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.stakater.v2 import templates
from copyhold.manager.stakater.v2.templates import REVALIDATE_DELAY, V2TemplateLoop
from copyhold.policy.stakater.v2template import TemplateVerdict
from tests.support.objects import Objects
from tests.support.timeouts import scaled

RESOURCE = Resource(KIND.group, KIND.version, KIND.kind, KIND.plural, namespaced=True)
FINALIZER = "templates.v2.stakater.com/finalizer"
UNREACHABLE = TemplateVerdict(source="source access failed: failed to pull chart")


def template(**metadata: object) -> Manifest:
    """A new Template."""
    place = {"name": "app", "namespace": "provider", "uid": "u", "generation": 1}
    return {"apiVersion": KIND.api_version, "kind": KIND.kind, "metadata": place | metadata, "spec": {"gotemplate": "x"}}


def instance(name: str) -> Parent:
    """An instance that refers to the Template."""
    spec = {"templateRef": {"name": "app", "namespace": "provider"}}
    metadata = {"name": name, "namespace": "team", "uid": f"uid-{name}", "generation": 1}
    return Parent(INSTANCE, {"apiVersion": INSTANCE.api_version, "kind": INSTANCE.kind, "metadata": metadata, "spec": spec})


class Stand:
    """The Template reconciler with in-memory Templates, and validation results that the test sets."""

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
        """Record a call of the metrics callback."""
        self.told.append((template.name, failed))

    async def check(self, _plan_ctx: object, _template: Manifest, _now: datetime) -> TemplateVerdict:
        """Replaces the real validation."""
        self.judged += 1
        if isinstance(self.verdict, Exception):
            raise self.verdict
        return self.verdict

    async def put(self, manifest: Manifest) -> None:
        """Store a Template."""
        self.cluster.put(RESOURCE, manifest)
        await self.settle()

    async def settle(self) -> None:
        """Deliver watch events until nothing changes."""
        before = None
        while before != (before := self.cluster.objects(RESOURCE)):
            self.state.operator_templates = {Ref.of(each).key: each for each in before}
            self.keeper.changed(Ref.of(template()).key)
            await asyncio.wait_for(self.keeper.wait_until_idle(), scaled(5))

    @property
    def stored(self) -> Manifest:
        """The stored Template."""
        return self.cluster.objects(RESOURCE)[0]


@pytest.fixture
async def stand(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Stand]:
    """A reconciler that runs during the test."""
    made = Stand()
    monkeypatch.setattr(templates, "check_template", made.check)
    working = asyncio.create_task(made.keeper.run())
    yield made
    working.cancel()
    await asyncio.gather(working, return_exceptions=True)


async def test_a_template_gets_its_finalizer_before_its_status(stand: Stand) -> None:
    await stand.put(template())
    assert stand.stored["metadata"]["finalizers"] == [FINALIZER]
    assert stand.stored["status"]["phase"] == "Valid"
    writes = len(stand.cluster.log)
    await stand.settle()
    assert len(stand.cluster.log) == writes
    assert stand.judged == 1


async def test_each_generation_is_validated_once(stand: Stand) -> None:
    await stand.put(template())
    stand.state.parents["uid-a"] = instance("a")
    await stand.settle()
    assert stand.judged == 1
    await stand.put(stand.stored | {"metadata": stand.stored["metadata"] | {"generation": 2}})
    assert stand.judged == 2
    assert stand.stored["status"]["observedGeneration"] == 2


async def test_unreachable_repository_is_retried_after_its_delay(stand: Stand) -> None:
    stand.verdict = UNREACHABLE
    await stand.put(template())
    assert stand.stored["status"]["phase"] == "Error"
    assert stand.judged == 1
    stand.verdict = TemplateVerdict(source="", dry_run="")
    stand.now += timedelta(seconds=REVALIDATE_DELAY)
    await stand.settle()
    assert stand.judged == 2
    assert stand.stored["status"]["phase"] == "Valid"


async def test_transient_error_is_not_written_to_the_status(stand: Stand) -> None:
    stand.verdict = Unavailable("the workers are busy")
    await stand.put(template())
    assert "status" not in stand.stored


async def test_template_in_use_is_not_deleted_and_reports_the_number_of_instances(stand: Stand) -> None:
    stand.state.parents |= {"uid-a": instance("a"), "uid-b": instance("b")}
    await stand.put(template(finalizers=["other", FINALIZER], deletionTimestamp="2026-09-01T10:00:00Z"))
    assert stand.stored["status"]["conditions"][-1]["message"].startswith("Template is referenced by 2 TemplateInstance(s)")
    stand.state.forget("uid-a")
    await stand.settle()
    assert stand.stored["status"]["conditions"][-1]["message"].startswith("Template is referenced by 1 TemplateInstance(s)")
    stand.state.forget("uid-b")
    await stand.settle()
    assert stand.stored["metadata"]["finalizers"] == ["other"]


async def test_terminating_template_gets_no_finalizer(stand: Stand) -> None:
    await stand.put(template(finalizers=["other"], deletionTimestamp="2026-09-01T10:00:00Z"))
    assert stand.stored["metadata"]["finalizers"] == ["other"]


async def test_each_reconcile_of_a_template_is_reported_with_its_result(stand: Stand) -> None:
    await stand.put(template())
    assert set(stand.told) == {("app", False)}
    stand.told.clear()
    stand.verdict = ZeroDivisionError("a defect")
    await stand.put(template(generation=2))
    assert set(stand.told) == {("app", True)}


async def test_exception_at_one_template_stalls_no_other(stand: Stand) -> None:
    stand.verdict = ZeroDivisionError("a defect")
    await stand.put(template())
    stand.verdict = TemplateVerdict(dry_run="")
    await stand.settle()
    assert stand.stored["status"]["phase"] == "Valid"
