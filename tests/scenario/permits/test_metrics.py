"""The series on which the alerts about permits and their templates depend."""

from dataclasses import replace

import pytest

from copyhold.apis.kind import NATIVE
from copyhold.manager.app.instrumentation import build_observer
from copyhold.manager.stakater.metrics import TemplateMetrics
from copyhold.manager.telemetry.metrics import Metrics
from tests.support.api import eventually
from tests.support.controller import OwnParentsElector
from tests.support.permits import Permits


@pytest.fixture
def metrics(monkeypatch: pytest.MonkeyPatch) -> Metrics:
    metrics = Metrics()
    observer = build_observer(None, metrics, TemplateMetrics(metrics.registry, NATIVE))
    monkeypatch.setattr("tests.support.controller.Observer", lambda event: replace(observer, event=event))
    return metrics


def values(metrics: Metrics, name: str) -> list[float]:
    return [sample.value for family in metrics.registry.collect() if family.name == name for sample in family.samples]


@pytest.mark.e2e(but="Expired-expected0")
@pytest.mark.parametrize(("phase", "expected"), [("Expired", [1]), ("Denied", [])])
def test_a_kept_permit_does_not_count_as_not_ready(permits: Permits, metrics: Metrics, phase: str, expected: list[int]) -> None:
    manager = permits.stage.manager(permits=True)
    permit = permits.asked(permits.template(defaultDuration="1h", keepFor="1h"))
    manager.idle()
    assert values(metrics, "copyhold_parent_condition") == [1]

    permits.patch(permit, by=permits.bob, phase=phase).expect(200)
    permits.stage.becomes(permit, lambda live: live["status"]["conditions"][0]["reason"] == phase)
    eventually(lambda: values(metrics, "copyhold_parent_condition") == expected)
    manager.restart().idle()
    assert values(metrics, "copyhold_parent_condition") == expected


def test_a_replica_stops_reporting_a_template_of_a_lost_shard(
    permits: Permits, metrics: Metrics, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its old value would hide the failure that the new holder reports."""
    permits.stage.manager(permits=True)
    template = permits.template(defaultDuration="1h")
    assert values(metrics, "copyhold_permit_template_ready") == [1]

    monkeypatch.setattr(OwnParentsElector, "holds", lambda _elector, _uid: False)
    permits.stage.api.merge_patch(template, {"spec": {"defaultDuration": "2h"}}).expect(200)
    eventually(lambda: values(metrics, "copyhold_permit_template_ready") == [], timeout=5)
