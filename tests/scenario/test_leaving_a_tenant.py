"""A TenantResource prunes its targets in the namespaces of a tenant that its own namespace no longer belongs to."""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.realserver.access import Access
from tests.support.api import Manifest, eventually, ref
from tests.support.stage import GROUP, VERSION, Stage, config_map, group


@dataclass
class Solar:
    """A Tenant with the namespaces `seat` and `other`. The TenantResources are in `seat`."""

    stage: Stage

    def __post_init__(self) -> None:
        self.older = self.stage.tenant("early")  # for Tenants created in the same second, the name decides
        self.tenant = self.stage.tenant("solar")
        self.seat = self.stage.namespace("seat", self.tenant, seat=self.stage.mark)
        self.other = self.stage.namespace("other", self.tenant, other=self.stage.mark)
        self.stage.service_account("runner", self.seat, cluster_admin=True)

    def parent(self, *names: str, **spec: Any) -> Manifest:
        """A Ready TenantResource with these ConfigMaps."""
        spec = {"serviceAccount": {"name": "runner"}} | spec
        parent = self.stage.tenant_resource(names[0], self.seat, group(*map(config_map, names)), **spec)
        self.stage.ready(parent)
        return parent

    def label(self, namespace: str, tenant: str | None) -> None:
        """Set or remove the tenant label of a namespace."""
        labels = {f"{GROUP}/tenant": tenant}
        self.stage.api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": {"labels": labels}}).expect(200)

    def select(self, tenant: str, label: str) -> None:
        """Make a Tenant select the namespace with this label."""
        self.stage.edit(ref(VERSION, "Tenant", tenant), namespaceSelector={"matchLabels": {label: self.stage.mark}})

    def message(self, parent: Manifest, text: str) -> str:
        """Wait until the Ready message contains this text, and return the message."""
        eventually(lambda: text in self.stage.condition(parent)["message"])
        return str(self.stage.condition(parent)["message"])


@pytest.fixture
def solar(stage: Stage) -> Solar:
    """The Tenant and its namespaces."""
    return Solar(stage)


Leave = Callable[[Solar], object]


@pytest.mark.e2e(but="the label is removed")
@pytest.mark.parametrize(
    ("leave", "reason", "kept"),
    [
        pytest.param(lambda it: it.label(it.seat, None), "NoTenant", 0, id="the label is removed"),
        pytest.param(lambda it: it.select(it.tenant, "other"), "NoTenant", 0, id="the selector changes"),
        pytest.param(lambda it: it.stage.delete(ref(VERSION, "Tenant", it.tenant)), "NoTenant", 0, id="the Tenant is deleted"),
        pytest.param(lambda it: it.label(it.seat, it.older), "Succeeded", 1, id="it moves to another Tenant"),
        pytest.param(lambda it: it.select(it.older, "seat"), "Succeeded", 1, id="an older Tenant claims it"),
    ],
)
def test_the_copies_in_the_former_tenant_are_pruned(solar: Solar, leave: Leave, reason: str, kept: int) -> None:
    solar.stage.manager(patience=0.05)
    parent = solar.parent("x")
    leave(solar)
    solar.stage.gone(config_map("x", namespace=solar.other))
    eventually(lambda: (solar.stage.condition(parent)["reason"], len(solar.stage.items(parent))) == (reason, kept))


def test_a_dependency_that_is_not_ready_does_not_keep_the_copies(solar: Solar) -> None:
    stage = solar.stage
    stage.manager(patience=0)
    first = solar.parent("first")
    second = solar.parent("second", dependsOn=[{"name": stage.name("first")}])
    stage.delete(first)
    stage.ready(second, "False")
    solar.label(solar.other, None)
    eventually(lambda: list(stage.items(second)) == [f"ConfigMap {solar.seat}/second"])
    solar.label(solar.seat, None)
    eventually(lambda: stage.items(second) == {})
    assert stage.condition(second)["reason"] == "DependencyNotReady"


def test_a_template_error_does_not_keep_the_copies(solar: Solar) -> None:
    """No template is needed to know that a namespace is outside the tenant."""
    solar.stage.manager(patience=0)
    parent = solar.parent("x")
    solar.stage.edit(parent, resources=[group(template="{% if %}")])
    solar.stage.ready(parent, "False")
    solar.label(solar.seat, None)
    solar.stage.gone(config_map("x", namespace=solar.other))


@pytest.mark.e2e
def test_the_delete_budget_applies_and_the_plan_command_agrees(solar: Solar, server: Access, tmp_path: Path) -> None:
    stage = solar.stage
    stage.manager(patience=0)
    parent = solar.parent(*"abcdef")
    solar.label(solar.seat, None)
    solar.message(parent, "failed to prune 12 targets")
    blocked = stage.condition(parent, "PruneBlocked")["message"]
    kubeconfig = str(server.kubeconfig(tmp_path / "kubeconfig"))
    output = CliRunner().invoke(main, ["plan", "--kubeconfig", kubeconfig, f"tr/{stage.name('a')}"]).output
    assert (blocked in output, "NoTenant" in output, len(stage.items(parent))) == (True, True, 12)
    stage.api.merge_patch(parent, {"metadata": {"annotations": {f"{GROUP}/confirm-prune": blocked.rpartition("=")[2]}}})
    eventually(lambda: stage.items(parent) == {})
    assert stage.condition(parent)["reason"] == "NoTenant"


@pytest.mark.e2e
def test_a_copy_that_cannot_be_pruned_is_reported(solar: Solar) -> None:
    stage = solar.stage
    writer = stage.service_account("writer", solar.seat)
    stage.grant(writer, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "create", "patch"]}])
    stage.manager(patience=0)
    parent = solar.parent("x", serviceAccount={"name": "writer"})
    solar.label(solar.seat, None)
    message = solar.message(parent, "failed to prune 2 targets")
    assert message.startswith(f"namespace {solar.seat} belongs to no Tenant")
    assert "Forbidden: ServiceAccount" in message
    assert f"(for ConfigMap {solar.other}/x" in message
