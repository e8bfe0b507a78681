"""A parent that is close to the size limit is served, and a status that cannot be written is visible on the object."""

from collections.abc import Callable
from typing import Any

import pytest

from copyhold.apis.problems import Forbidden, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.stage import VERSION, Stage, config_map, group

TOO_LARGE = Invalid(Reason.INVALID, "the object is too large for the API server")


class Refusing:
    """A cluster on which the status patches that `refuses` selects fail with `problem`."""

    def __init__(self, refuses: Callable[[Manifest], object], problem: Problem = TOO_LARGE) -> None:
        self.refuses, self.problem, self.count = refuses, problem, 0

    def __call__(self, cluster: Any) -> Refusing:
        """Wrap the controller's cluster."""
        self._cluster = cluster
        return self

    def __getattr__(self, name: str) -> Any:
        return getattr(self._cluster, name)

    async def merge_patch(self, resource: Any, namespace: str, name: str, patch: Manifest, **options: Any) -> Any:
        """Fail, or pass the patch on."""
        if "status" in patch and self.refuses(patch["status"]):
            self.count += 1
            raise self.problem
        return await self._cluster.merge_patch(resource, namespace, name, patch, **options)


def small(stage: Stage) -> tuple[Manifest, Manifest]:
    """A parent, and its only target."""
    target = config_map("settings", {"a": "1"}, stage.home)
    return stage.global_resource("small", group(target), scope="None"), target


def warned(manager: RunningController, reason: str) -> bool:
    """Whether there is a Warning Event with this reason."""
    return any((event.type, event.reason) == ("Warning", reason) for event in manager.told)


@pytest.mark.soak
def test_a_parent_close_to_the_limit_of_etcd_is_served(stage: Stage) -> None:
    """With 100 items in its status, the parent and its annotations would exceed 1.5 MiB."""
    stage.manager()
    targets = [config_map(f"part-{number}", {"text": "x" * 13_000}, stage.home) for number in range(100)]
    account = {"name": stage.account.name, "namespace": stage.home}
    manifest = ref(VERSION, "GlobalTenantResource", stage.name("large"))
    manifest["metadata"]["annotations"] = {"example.com/notes": "x" * 245_000}
    parent = stage.create(manifest | {"spec": {"scope": "None", "serviceAccount": account, "resources": [group(*targets)]}})
    stage.ready(parent)
    assert stage.read(parent)["status"]["records"]["count"] == 100
    stage.delete(parent)
    stage.api.get(targets[0]).expect(404)


def test_the_inventory_leaves_a_status_that_the_server_finds_too_large(stage: Stage) -> None:
    """The limit of etcd can be configured."""
    stage.wrapped_manager(Refusing(lambda status: status.get("processedItems")))
    parent, target = small(stage)
    stage.ready(parent)
    stage.delete(parent)
    stage.api.get(target).expect(404)


def test_a_refused_inventory_is_reported_in_a_minimal_status_and_nothing_is_created(stage: Stage) -> None:
    manager = stage.wrapped_manager(cluster := Refusing(lambda status: "size" in status))
    parent, target = small(stage)
    assert stage.ready(parent, "False")["reason"] == "StatusNotWritten"
    refusals = cluster.count
    stage.nudge(parent)
    manager.idle()
    assert (cluster.count > refusals, stage.api.get(target).status) == (True, 404)
    cluster.refuses = lambda _status: False
    assert stage.nudge(parent)["status"] == "True"


@pytest.mark.e2e(but="problem0")
@pytest.mark.parametrize(
    "problem", [Forbidden("denied by a webhook"), pytest.param(Unavailable("500", retry_after=0.01), id="Unavailable")]
)
def test_an_event_reports_that_no_status_can_be_written(stage: Stage, problem: Problem) -> None:
    manager = stage.wrapped_manager(Refusing(lambda _status: True, problem))
    _, target = small(stage)
    eventually(lambda: warned(manager, "StatusNotWritten"))
    stage.api.get(target).expect(404)


def test_a_tenant_reports_a_refused_status(stage: Stage) -> None:
    manager = stage.wrapped_manager(Refusing(lambda status: "namespaces" in status))
    tenant = ref(VERSION, "Tenant", stage.tenant())
    assert (
        stage.becomes(tenant, lambda live: "conditions" in live["status"])["status"]["conditions"][0]["reason"]
        == "StatusNotWritten"
    )
    assert warned(manager, "StatusNotWritten")


@pytest.mark.e2e
def test_a_missing_target_record_is_reported_and_the_finalizer_is_restored(stage: Stage) -> None:
    """The inventory cannot be loaded, so no reconcile starts."""
    manager = stage.manager()
    parent, _ = small(stage)
    stage.ready(parent)
    manager.stop()
    shard = {"name": f"{parent['metadata']['uid']}-1", "digest": "x", "count": 1}
    stage.api.merge_patch(parent, {"status": {"records": {"count": 1, "shards": [shard]}}}, subresource="status").expect(200)
    stage.api.merge_patch(parent, {"metadata": {"finalizers": None}}).expect(200)
    manager.start()
    assert stage.ready(parent, "False")["reason"] == "Unresolved"
    assert stage.read(parent)["metadata"]["finalizers"] == ["copyhold.dev/cleanup"]
