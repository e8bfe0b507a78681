"""The advice about an object that a Capsule replication has applied works."""

from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import pytest

from copyhold.apis.meta import MANAGED, SUCCEEDS
from tests.realserver.access import Access
from tests.support.api import Manifest, eventually
from tests.support.capsule import capsule_manager, capsule_tenant, member_namespace
from tests.support.replications import Capsule, create_all, import_capsule, printed, replication
from tests.support.stage import Stage, config_map
from tests.support.workloads import shows

pytestmark = pytest.mark.soak


@dataclass
class Converted:
    """A replication with one target. The user has applied the output of `copyhold import capsule` beside it."""

    stage: Stage
    kubeconfig: Path

    def __post_init__(self) -> None:
        stage = self.stage
        self.capsule = Capsule(stage)
        target = config_map("settings", {"a": "1"}, member_namespace(stage, "dev", capsule_tenant(stage, plan=stage.mark)))
        selector = {"matchLabels": {"plan": stage.mark}}
        manifest = replication({"rawItems": [target]}, name=stage.name("app"), tenantSelector=selector)
        self.replication, self.target = self.capsule.replicate(manifest, target), stage.read(target)
        self._name = f"gtr/{stage.name('app')}"
        self._flags = "--kubeconfig", self.kubeconfig, "--service-account", f"{stage.home}/replicator"
        capsule_manager(stage)
        [self.parent] = create_all(stage, printed(import_capsule(self._name, "--rbac", *self._flags)))

    def annotate(self, value: str | None) -> None:
        """Set or remove the annotation that names the predecessor."""
        self.stage.api.merge_patch(self.parent, {"metadata": {"annotations": {SUCCEEDS: value}}}).expect(200)

    def hand_over(self) -> None:
        """Run the command while Capsule reconciles. The target must keep its UID."""
        with ThreadPoolExecutor() as pool:
            command = pool.submit(import_capsule, "--hand-over", self._name, "--timeout=60", *self._flags)
            eventually(lambda: self.capsule.reconcile() or command.done(), timeout=60)
        assert command.result().exit_code == 0, command.result().output
        self.stage.api.get(self.replication).expect(404)
        assert self.managed()["metadata"]["uid"] == self.target["metadata"]["uid"]

    def managed(self) -> Manifest:
        """Wait until the parent is Ready, and return the target, which must have Copyhold's labels."""
        self.stage.ready(self.parent)
        live = self.stage.read(self.target)
        assert (MANAGED in live["metadata"]["labels"], live["data"]) == (True, self.target["data"])
        return live


@pytest.fixture
def converted(stage: Stage, server: Access, tmp_path: Path) -> Converted:
    """The parent reports the conflict."""
    made = Converted(stage, server.kubeconfig(tmp_path / "kubeconfig"))
    advice = "take it over with `copyhold import capsule --hand-over`, or delete it"
    eventually(lambda: advice in stage.ready(made.parent, "False")["message"])
    return made


def test_a_replicated_object_is_handed_over(converted: Converted) -> None:
    converted.hand_over()


def test_a_replicated_object_is_created_again_after_the_deletion(stage: Stage, converted: Converted) -> None:
    stage.api.delete(converted.replication).expect(200, 202)
    converted.capsule.reconcile()
    assert converted.managed()["metadata"]["uid"] != converted.target["metadata"]["uid"]


def test_a_wrong_annotation_is_replaced_by_the_command(stage: Stage, converted: Converted) -> None:
    converted.annotate("true")
    shows(stage, converted.parent, "Invalid", "remove it, and run `copyhold import capsule --hand-over`")
    converted.annotate(None)
    converted.hand_over()
