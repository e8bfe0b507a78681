"""A Tenant with numbered namespaces, for the tests of `spec.rollout`."""

from copyhold.apis.meta import PROMOTE_ROLLOUT, RESUME_ROLLOUT
from copyhold.manager.reconcile.read.plan_context import NO_UNIT
from tests.support.api import Manifest, eventually
from tests.support.controller import RunningController
from tests.support.stage import Stage, config_map, group

CANARY = {"matchLabels": {"stage": "dev"}}
PRODUCTION = {"name": "production", "selector": {"matchLabels": {"stage": "prod"}}, "promotion": "Manual"}
CHECKED = {"readyExpr": "object.data.v != 'bad'", "protect": False}


def version(value: str, *others: Manifest) -> Manifest:
    """A group with the ConfigMap `app`. The version `bad` never becomes healthy."""
    return group(config_map("app", {"v": value}), *others, policy=CHECKED)


class Rollouts:
    """The namespaces, and the parent that `create` makes. The last namespace has the label `stage: dev`."""

    def __init__(self, stage: Stage, count: int) -> None:
        self.stage, self.tenant = stage, stage.tenant(of=stage.mark)
        self.spaces = [
            stage.namespace(f"n{at:02}", self.tenant, stage="prod" if at < count - 1 else "dev") for at in range(count)
        ]

    def create(self, *groups: Manifest, **rollout: object) -> Manifest:
        """Create the parent."""
        selector = {"matchLabels": {"of": self.stage.mark}}
        self.parent = self.stage.global_resource("app", *groups, tenantSelector=selector, rollout=rollout)
        return self.parent

    def change(self, *groups: Manifest, **rollout: object) -> None:
        """Replace the groups, and set some fields of `spec.rollout`."""
        self.stage.edit(self.parent, resources=list(groups), rollout=rollout)

    def values(self, name: str = "app") -> str:
        """The version of a ConfigMap in each namespace, or `-` where it is absent."""
        replies = (self.stage.api.get(config_map(name, namespace=space)) for space in self.spaces)
        return " ".join(reply.body["data"]["v"] if reply.status == 200 else "-" for reply in replies)

    def reaches(self, **fields: object) -> Manifest:
        """Wait until `status.rollout` has these fields for the present spec, and return it."""

        def reached() -> Manifest:
            live = self.stage.read(self.parent)
            rollout: Manifest = live["status"]["rollout"]
            assert live["status"]["observedGeneration"] == live["metadata"]["generation"]
            assert fields.items() <= (rollout | rollout["internal"]).items(), rollout
            return rollout

        return eventually(reached)

    def promote(self) -> None:
        """Wait for a manual stage, and start it."""
        self.annotate(self.reaches(waitingFor="Promotion")["promotion"], PROMOTE_ROLLOUT)

    def annotate(self, value: str | None, key: str = RESUME_ROLLOUT) -> None:
        """Set an annotation of the parent."""
        self.stage.api.merge_patch(self.parent, {"metadata": {"annotations": {key: value}}}).expect(200)


def running(stage, count, *groups, **rollout):
    """A controller, and a parent that is Ready."""
    fleet, manager = Rollouts(stage, count), stage.manager(patience=0.01)
    stage.ready(fleet.create(*groups, **rollout))
    manager.watches("", "ConfigMap")
    return fleet, manager


def copy_of(source):
    """A group that copies this ConfigMap."""
    return group(namespacedItems=[{"apiVersion": "v1", "kind": "ConfigMap", **source["metadata"]}], policy=CHECKED)


def later(manager: RunningController, **by: float) -> None:
    """Move the controller's clock, and reconcile."""

    async def wake(controller) -> None:
        controller.triggers.resync()

    manager.idle()
    manager.clock.forward(**by)
    manager.call(wake)
    manager.idle()


def tick(manager: RunningController, parent: Manifest, **by: float) -> None:
    """Move the controller's clock, and fire only the timer of the rollout. Unlike `later`, it plans no namespace."""

    async def fire(controller) -> None:
        controller.queue.add(parent["metadata"]["uid"], (NO_UNIT,))

    manager.idle()
    manager.clock.forward(**by)
    manager.call(fire)
    manager.idle()
