"""The metrics with Template Operator's names, and their removal with an instance."""

from typing import Any, cast

import pytest
from prometheus_client import CollectorRegistry, generate_latest

from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, Parent, find
from copyhold.apis.meta import Key, Ref
from copyhold.apis.record import Record
from copyhold.apis.stakater import LEGACY, V1, V2
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.stakater.metrics import TemplateMetrics
from tests.support.build import record


class Written:
    """An inventory whose last written status is that of the parent."""

    def after(self, parent: Parent) -> Parent:
        return parent


def parent_state(
    group: str, kind: str, *records: Record, ready: str = "True", reason: str = "Succeeded", **status: Any
) -> ParentState:
    """An instance after a reconcile."""
    found = find(group, kind)
    assert found is not None
    conditions = [{"type": "Ready", "status": ready, "reason": reason, "message": "m"}]
    metadata = {"name": "app", "uid": f"{group}-{kind}", **({"namespace": "team"} if found.namespaced else {})}
    parent = Parent(found, {"metadata": metadata, "status": {"conditions": conditions, **status}})
    return ParentState(parent, cast(Inventory, Written()), {one.key: one for one in records})


def placed(kind: str, name: str, **known: Any) -> Record:
    """The record of an applied object."""
    return record(ref=Ref("", "v1", kind, "team", name), **known)


def lines(registry: CollectorRegistry, *beginnings: str) -> set[str]:
    """The series with these prefixes."""
    return {line for line in generate_latest(registry).decode().splitlines() if line.startswith(beginnings)}


@pytest.mark.parametrize(("group", "prefix"), [(V1, "template_operator_"), (LEGACY, "multi_tenant_operator_")])
def test_instance_counts_its_applied_objects(group: str, prefix: str) -> None:
    registry = CollectorRegistry()
    metrics = TemplateMetrics(registry, EVERY)
    made = [placed("ConfigMap", name) for name in ("a", "b")]
    secret = placed("Secret", "s")
    failed = placed("Secret", "failed", ok=False)
    metrics.passed(parent_state(group, "TemplateInstance", *made, secret, failed), 0.5)
    of = 'kind="TemplateInstance",name="app",namespace="team"'
    assert lines(registry, prefix) == {
        f"{prefix}resources_deployed_total{{{of}}} 3.0",
        f'{prefix}resources_deployed{{{of},type="ConfigMap"}} 2.0',
        f'{prefix}resources_deployed{{{of},type="Secret"}} 1.0',
    }
    metrics.passed(parent_state(group, "TemplateInstance", secret), 0.5)
    assert f'{prefix}resources_deployed{{{of},type="Secret"}} 1.0' in lines(registry, prefix)
    assert len(lines(registry, prefix)) == 2
    metrics.dropped(parent_state(group, "TemplateInstance").parent)
    assert lines(registry, prefix) == set()


def test_failure_has_a_series_with_state_and_reason_until_it_ends() -> None:
    registry = CollectorRegistry()
    metrics = TemplateMetrics(registry, {Family.V1})
    metrics.passed(parent_state(V1, "TemplateInstance", ready="False", reason="TemplateNotFound", status="Failed"), 0.1)
    assert lines(registry, "template_operator_reconcile_error{") == {
        'template_operator_reconcile_error{errors="TemplateNotFound",kind="TemplateInstance",name="app",namespace="team",'
        'state="Failed"} 1.0'
    }
    metrics.passed(parent_state(V1, "TemplateInstance", ready="False", reason="ErrorReplaceParameters", status="Failed"), 0.1)
    assert len(lines(registry, "template_operator_reconcile_error{")) == 1
    metrics.passed(parent_state(V1, "TemplateInstance"), 0.1)
    assert lines(registry, "template_operator_reconcile_error{") == set()


@pytest.mark.parametrize(
    ("group", "kind", "prefix"),
    [(V1, "ClusterTemplateInstance", "template_operator_"), (LEGACY, "TemplateGroupInstance", "multi_tenant_operator_")],
)
def test_cluster_instance_counts_its_reconciles(group: str, kind: str, prefix: str) -> None:
    registry = CollectorRegistry()
    metrics = TemplateMetrics(registry, EVERY)
    for seconds in (0.5, 0.25):
        metrics.passed(parent_state(group, kind), seconds)
    of = f'{{kind="{kind}",name="app"}}'
    assert lines(registry, f"{prefix}reconcile_") == {
        f"{prefix}reconcile_count{of} 2.0",
        f"{prefix}reconcile_seconds{of} 0.25",
        f"{prefix}reconcile_seconds_total{of} 0.75",
    }
    metrics.dropped(parent_state(group, kind).parent)
    metrics.dropped(parent_state(group, kind).parent)
    assert lines(registry, prefix) == set()


def one_of_each(controller: str) -> set[str]:
    """The series of a controller after one reconcile that succeeded and one that failed."""
    name, of = "controller_runtime_reconcile", f'controller="{controller}"'
    return {
        f'{name}_total{{{of},result="success"}} 1.0',
        f'{name}_total{{{of},result="error"}} 1.0',
        f"{name}_errors_total{{{of}}} 1.0",
        f"{name}_time_seconds_count{{{of}}} 2.0",
    }


def test_v2_has_the_standard_controller_metrics() -> None:
    registry = CollectorRegistry()
    metrics = TemplateMetrics(registry, EVERY)
    metrics.passed(parent_state(V2, "TemplateInstance"), 0.5)
    metrics.passed(parent_state(V2, "TemplateInstance", ready="False", reason="ApplyFailed"), 0.5)
    metrics.dropped(parent_state(V2, "TemplateInstance").parent)
    assert one_of_each("templateinstance") <= lines(registry, "controller_runtime_reconcile")


def test_v2_counts_template_reconciles_under_a_separate_controller() -> None:
    registry = CollectorRegistry()
    metrics = TemplateMetrics(registry, EVERY)
    for group, failed in ((V2, False), (V2, True), (V1, True), (LEGACY, True)):
        metrics.kept(Key(group, "Template", "provider" if group == V2 else "", "app"), failed, 0.5)
    assert one_of_each("template") <= lines(registry, "controller_runtime_reconcile")
    assert lines(registry, "template_operator_", "multi_tenant_operator_") == set()


def test_disabled_api_groups_have_no_metrics() -> None:
    """Otherwise the series would collide with those of a running Template Operator."""
    registry = CollectorRegistry()
    metrics = TemplateMetrics(registry, {Family.NATIVE, Family.V1})
    metrics.passed(parent_state(V2, "TemplateInstance"), 0.5)
    metrics.kept(Key(V2, "Template", "provider", "app"), True, 0.5)
    metrics.dropped(parent_state(V2, "TemplateInstance").parent)
    assert lines(registry, "controller_runtime", "multi_tenant", "# TYPE multi") == set()
