"""When the finalizer of a v1 or legacy Template is added and removed."""

import asyncio
from collections.abc import AsyncIterator, Callable
from datetime import UTC, datetime
from typing import cast

import pytest

from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.stakater import LEGACY, V1
from copyhold.manager.controller import status_loop
from copyhold.manager.controller.cache import Cache
from copyhold.manager.election.elector import NoElection
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.stakater.finalizers import desired_finalizers
from copyhold.manager.stakater.v1.templates import MAX_LISTED_USERS, V1TemplateLoop, blocked_message
from tests.support.instances import single, spread, template
from tests.support.objects import Objects
from tests.support.timeouts import scaled

FINALIZER = {V1: "templates.stakater.com/template", LEGACY: "tenantoperator.stakater.com/template"}
RESOURCES = {group: Resource(group, "v1alpha1", "Template", "templates", namespaced=False) for group in FINALIZER}


def leaving(group: str = V1, *finalizers: str) -> Manifest:
    """A terminating Template."""
    found = template(group=group)
    found["metadata"] |= {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": list(finalizers or (FINALIZER[group],))}
    return found


@pytest.mark.parametrize(
    ("found", "used", "expected"),
    [
        pytest.param(template(), False, ["f"], id="new"),
        pytest.param(template(), True, ["f"], id="new and in use"),
        pytest.param(leaving(V1, "f"), True, None, id="terminating and in use"),
        pytest.param(leaving(V1, "f"), False, [], id="terminating"),
        pytest.param(leaving(V1, "other", "f"), False, ["other"], id="terminating, with another finalizer"),
        pytest.param(leaving(V1, "other"), False, None, id="terminating, without Copyhold's finalizer"),
    ],
)
def test_finalizer_stays_until_no_instance_uses_the_template(found: Manifest, used: bool, expected: list[str] | None) -> None:
    assert desired_finalizers(found, "f", used=used) == expected


def test_template_with_its_finalizer_is_not_written() -> None:
    found = template()
    found["metadata"]["finalizers"] = ["f"]
    assert desired_finalizers(found, "f", used=False) is None


def test_instances_that_block_a_deletion_are_named_and_counted() -> None:
    users = [single(f"i{n:02}") for n in range(MAX_LISTED_USERS + 3)]
    text = blocked_message(Ref.of(template()).key, users)
    assert text.startswith("Template.templates.stakater.com limits is still used by TemplateInstance build/i00, TemplateInstance")
    assert "TemplateInstance build/i09 and 3 more: first delete these instances" in text


# The loop.


class Stand:
    """A loop over Templates in memory."""

    def __init__(self) -> None:
        self.cluster = Objects(*RESOURCES.values())
        self.state = Cache()
        self.loop = V1TemplateLoop(
            cast(Cluster, self.cluster),
            self.state,
            NoElection(),
            lambda: datetime.now(UTC),
            cast(Callable[[], PlanContext], None),
            lambda _template, _failed, _seconds: None,
        )

    def put(self, found: Manifest) -> None:
        """Store a Template, and deliver its watch event."""
        group = found["apiVersion"].partition("/")[0]
        self.cluster.put(RESOURCES[group], found)
        self.shown(group)

    def shown(self, group: str = V1) -> None:
        """Deliver a watch event with the stored Template."""
        for found in self.cluster.objects(RESOURCES[group]):
            self.state.operator_templates[Ref.of(found).key] = found
            self.loop.changed(Ref.of(found).key)

    def name(self, parent: Parent) -> None:
        """Add an instance that refers to a Template."""
        self.state.parents[parent.uid] = parent

    def finalizers(self, group: str = V1) -> list[str] | None:
        """The stored finalizers, or None if the Template is deleted."""
        found = self.cluster.objects(RESOURCES[group])
        return (found[0]["metadata"].get("finalizers") or []) if found else None

    async def settle(self) -> None:
        """Wait until the loop is idle."""
        await asyncio.wait_for(self.loop.wait_until_idle(), scaled(5))


@pytest.fixture
async def stand() -> AsyncIterator[Stand]:
    """A loop that runs during the test."""
    found = Stand()
    task = asyncio.create_task(found.loop.run())
    yield found
    task.cancel()
    await asyncio.gather(task, return_exceptions=True)


@pytest.mark.parametrize("group", [V1, LEGACY])
async def test_a_template_gets_the_finalizer_of_its_group(stand: Stand, group: str) -> None:
    stand.put(template(group=group))
    await stand.settle()
    assert stand.finalizers(group) == [FINALIZER[group]]
    stand.shown(group)
    await stand.settle()
    assert len(stand.cluster.log) == 1


@pytest.mark.parametrize("group", [V1, LEGACY])
async def test_unused_template_loses_its_finalizer_on_deletion(stand: Stand, group: str) -> None:
    stand.put(leaving(group))
    await stand.settle()
    assert stand.finalizers(group) is None


@pytest.mark.parametrize("parent", [single(), spread(), single(status={"status": "Deployed"})], ids=["one", "many", "frozen"])
async def test_a_template_stays_while_an_instance_names_it(stand: Stand, parent: Parent) -> None:
    """This includes a frozen instance, whose cluster-scoped objects belong to the Template."""
    stand.name(parent)
    stand.put(leaving())
    await stand.settle()
    assert stand.finalizers() == [FINALIZER[V1]]
    stand.state.forget(parent.uid)
    stand.shown()
    await stand.settle()
    assert stand.finalizers() is None


async def test_instance_of_the_other_api_group_does_not_block_the_deletion(stand: Stand) -> None:
    stand.name(single(group=LEGACY))
    stand.put(leaving(V1))
    await stand.settle()
    assert stand.finalizers() is None


async def test_write_that_conflicts_is_retried(stand: Stand, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(status_loop, "RETRY_DELAY", 0.01)
    stand.put(template())
    behind = stand.cluster.objects(RESOURCES[V1])[0]
    behind["metadata"]["labels"] = {"a": "b"}
    stand.cluster.put(RESOURCES[V1], behind)
    await stand.settle()
    stand.shown()
    await stand.settle()
    assert stand.finalizers() == [FINALIZER[V1]]


def test_both_api_groups_have_their_documented_finalizers() -> None:
    assert {group: kind.finalizer for group in FINALIZER if (kind := find(group, "Template"))} == FINALIZER
