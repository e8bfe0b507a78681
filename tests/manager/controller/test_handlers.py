"""How events of Copyhold's own kinds update the cache and trigger reconciles."""

from collections.abc import Callable
from typing import Any

import pytest

from copyhold.apis.copyhold.tenant import KIND as TENANT
from copyhold.apis.kind import Kind, find
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.stakater import LEGACY, V1, V2
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.handlers import EventHandlers
from copyhold.manager.controller.queue import Queue
from copyhold.manager.controller.triggers import Triggers
from copyhold.manager.kube.interfaces import Event
from copyhold.manager.reconcile.read.index import TargetIndex

ALL = "*"


def kind(group: str, name: str) -> Kind:
    """One of the kinds that Copyhold serves."""
    found = find(group, name)
    assert found is not None
    return found


class Scene:
    """A replica that receives events. `shelf` lists the Templates that were queued, and `tenants` the Tenants."""

    def __init__(self) -> None:
        self.state, self.queue = Cache(), Queue[str]()
        self.shelf: list[Key] = []
        self.tenants: list[str] = []
        triggers = Triggers(
            self.state,
            TargetIndex(),
            self.queue,
            {},
            frozenset(),
            tenant_changed=self.tenants.append,
            operator_template_changed=self.shelf.append,
        )
        self.moved: list[str] = []
        self.ours = EventHandlers(self.state, triggers, self.moved.append)

    def hear(self, of: Kind, type_: str, manifest: Manifest) -> None:
        """Deliver an event."""
        self.ours.handler(of)(Event(type_, manifest))

    async def woken(self) -> set[str]:
        """Take the queued parents."""
        found = set()
        while len(self.queue):
            uid, _ = await self.queue.take()
            found.add(uid)
            self.queue.done(uid)
        return found

    async def calm(self) -> None:
        """Discard all queued work."""
        await self.woken()
        self.shelf.clear()


def instance(group: str, template: str, *, generation: int = 1, name: str = "one", **metadata: Any) -> Manifest:
    """A TemplateInstance of an API group."""
    of = kind(group, "TemplateInstance")
    named = {"templateRef": {"name": template, "namespace": "platform"}} if group == V2 else {"template": template}
    about = {"name": name, "namespace": "team", "uid": name, "generation": generation, **metadata}
    return {"apiVersion": of.api_version, "kind": of.kind, "metadata": about, "spec": named}


def template(group: str, name: str, **metadata: Any) -> Manifest:
    """A Template of an API group."""
    of = kind(group, "Template")
    about = {
        "name": name,
        "uid": f"uid-{name}",
        "generation": 1,
        **({"namespace": "platform"} if group == V2 else {}),
        **metadata,
    }
    return {"apiVersion": of.api_version, "kind": of.kind, "metadata": about}


def key(group: str, name: str) -> Key:
    """The identity of a Template."""
    return Key(group, "Template", "platform" if group == V2 else "", name)


FAMILIES = pytest.mark.parametrize("group", [V1, LEGACY, V2])


@FAMILIES
@pytest.mark.parametrize(
    ("type_", "change"),
    [
        pytest.param("MODIFIED", {"generation": 2}, id="edited"),
        pytest.param("MODIFIED", {"uid": "another"}, id="recreated"),
        pytest.param("MODIFIED", {"deletionTimestamp": "now"}, id="is being deleted"),
        pytest.param("DELETED", {}, id="deleted"),
    ],
)
async def test_changed_template_queues_the_instances_that_refer_to_it(group: str, type_: str, change: dict[str, Any]) -> None:
    scene = Scene()
    of = kind(group, "TemplateInstance")
    scene.hear(kind(group, "Template"), "ADDED", template(group, "app"))
    scene.hear(of, "ADDED", instance(group, "app"))
    scene.hear(of, "ADDED", instance(group, "other", name="two"))
    await scene.calm()
    scene.hear(kind(group, "Template"), type_, template(group, "app", **change))
    assert await scene.woken() == {"one"}
    assert scene.shelf == [key(group, "app")]
    assert (scene.state.operator_templates == {}) is (type_ == "DELETED")


@FAMILIES
async def test_finalizer_change_of_a_template_queues_only_the_template(group: str) -> None:
    scene = Scene()
    scene.hear(kind(group, "Template"), "ADDED", template(group, "app"))
    scene.hear(kind(group, "TemplateInstance"), "ADDED", instance(group, "app"))
    await scene.calm()
    changed = template(group, "app", finalizers=["x/y"], labels={"a": "b"}) | {"status": {"phase": "Valid"}}
    scene.hear(kind(group, "Template"), "MODIFIED", changed)
    assert await scene.woken() == set()
    assert scene.shelf == [key(group, "app")]


@FAMILIES
async def test_template_is_queued_when_an_instance_starts_or_stops_using_it(group: str) -> None:
    scene = Scene()
    of = kind(group, "TemplateInstance")
    scene.hear(of, "ADDED", instance(group, "app"))
    assert scene.shelf == [key(group, "app")]
    scene.shelf.clear()
    scene.hear(of, "MODIFIED", instance(group, "app", labels={"a": "b"}))
    assert scene.shelf == []
    scene.hear(of, "MODIFIED", instance(group, "new", generation=2))
    assert sorted(scene.shelf) == sorted([key(group, "app"), key(group, "new")])
    assert [parent.uid for parent in scene.state.instances_of(key(group, "new"))] == ["one"]
    scene.shelf.clear()
    remains = {"apiVersion": of.api_version, "kind": of.kind, "metadata": {"name": "one", "namespace": "team", "uid": "one"}}
    scene.hear(of, "DELETED", remains)
    assert scene.shelf == [key(group, "new")]
    assert list(scene.state.instances_of(key(group, "new"))) == []


async def test_templates_with_one_name_in_several_api_groups_are_distinct() -> None:
    scene = Scene()
    for group in (V1, LEGACY):
        scene.hear(kind(group, "Template"), "ADDED", template(group, "app"))
        scene.hear(kind(group, "TemplateInstance"), "ADDED", instance(group, "app", name=group))
    await scene.calm()
    scene.hear(kind(LEGACY, "Template"), "MODIFIED", template(LEGACY, "app", generation=2))
    assert await scene.woken() == {LEGACY}


def test_parents_of_api_groups_served_elsewhere_are_known_to_exist() -> None:
    scene = Scene()
    there = Event("ADDED", {"metadata": {"name": "x", "uid": "far"}})
    scene.ours.disabled_parent(there)
    assert scene.state.exists("far")
    assert scene.state.living == {"far"}
    scene.ours.disabled_parent(Event("DELETED", there.object))
    assert not scene.state.exists("far")


def tenant(version: str, namespaces: list[str]) -> Manifest:
    """A Tenant whose status names these namespaces."""
    metadata: dict[str, Any] = {"name": "red", "uid": "red", "resourceVersion": version, "generation": 1}
    return {"kind": "Tenant", "metadata": metadata, "spec": {}, "status": {"namespaces": namespaces}}


def test_status_from_a_lagging_watch_is_compared_again() -> None:
    """While the watch lagged, the wanted status may have been compared with an outdated one and found equal."""
    scene = Scene()
    hear: Callable[[Manifest], None] = lambda manifest: scene.hear(TENANT, "MODIFIED", manifest)  # noqa: E731
    scene.state.tenants["red"] = tenant("7", ["a", "d"])
    hear(tenant("8", ["a", "b"]))
    assert scene.tenants == ["red"]
    hear(tenant("9", ["a", "b"]))
    assert scene.tenants == ["red"], "an event without a change must be ignored"
    assert scene.moved == []
