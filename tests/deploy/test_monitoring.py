"""The monitoring guide, the alerts and the dashboard agree with the controller's metrics."""

import json
import re

import pytest

from copyhold.apis.intent import Family
from copyhold.apis.meta import GROUP, Ref
from copyhold.manager.stakater.metrics import TemplateMetrics
from copyhold.manager.telemetry.metrics import Metrics, Share
from copyhold.policy.election.leases import SHARDS
from tests.deploy.values import EVERYTHING
from tests.docs.pages import DOCS, table
from tests.support.helm import CHART, Helm, Manifest, named

PAGE = (DOCS / "guides/monitoring.md").read_text()
DASHBOARD = json.loads((CHART / "dashboards/copyhold.json").read_text())


def _metrics() -> dict[str, tuple[str, list[str]]]:
    """The type and the labels of each metric, by the name under which it is served."""
    metrics = Metrics()
    metrics.parent(
        Ref(GROUP, "v1alpha1", "TenantResource", "dev", "quota"),
        Share(
            {"Ready": True},
            rollout={"updated": 1},
            revocations={("User alice", "Cordoned"): 1},
            wave_deadline=1,
            drift={"missing": 1},
        ),
    )
    usage = metrics.usage.of(Ref(GROUP, "v1alpha1", "TenantResource", "dev", "quota"))
    usage.requests = usage.render_seconds = usage.source_bytes = 1
    TemplateMetrics(metrics.registry, {Family.V1, Family.V2})
    found = {}
    for collector in metrics.registry._collector_to_names:  # a metric without samples has no public list of labels
        for family in (each for each in collector.collect() if not each.name.startswith("process_")):
            labels = list(family.samples[-1].labels if family.samples else collector._labelnames)
            suffix = {"counter": "_total", "info": "_info"}.get(family.type, "")
            found[family.name + suffix] = ("gauge" if family.type == "info" else family.type, labels)
    return found


METRICS = _metrics()
SERIES = {name: set(labels) for name, (type_, labels) in METRICS.items() if type_ != "histogram"} | {
    f"{name}_bucket": {*labels, "le"} for name, (type_, labels) in METRICS.items() if type_ == "histogram"
}


def unknown(expression: str, text: str = "") -> set[str]:
    """The nonexistent metrics and labels in a PromQL expression, and in its legend or annotation `text`."""
    missing: set[str] = set()
    for part in expression.replace(" or vector(0)", "").split(" or "):
        [name] = re.findall(r"copyhold_\w+", part)
        groups = [set(re.findall(r"\w+", labels)) for labels in re.findall(r"by \((.*?)\)", part)]
        labels = set(re.findall(r'(\w+)[=!]~?"', part)).union(*groups)
        missing |= labels - SERIES[name] if name in SERIES else {name}
        missing |= set(re.findall(r"\{\{ ?(?:\$labels\.)?(\w+)", text)) - (groups[0] if groups else set())
    return missing


def alerts(helm: Helm) -> list[Manifest]:
    """The chart's alerting rules."""
    groups = named(helm.rendered(EVERYTHING), "PrometheusRule", "copyhold")["spec"]["groups"]
    return [rule for group in groups for rule in group["rules"]]


@pytest.mark.parametrize(
    ("expression", "text", "expected"),
    [
        ("sum(copyhold_target)", "", {"copyhold_target"}),
        ('sum by (phase) (copyhold_targets{status="ready"})', "", {"phase", "status"}),
        ("sum by (state) (copyhold_targets)", "{{ $labels.kind }}", {"kind"}),
    ],
)
def test_a_wrong_name_in_a_query_is_found(expression: str, text: str, expected: set[str]) -> None:
    """The tests below rely on this check."""
    assert unknown(expression, text) == expected


def test_the_guide_lists_every_metric_with_its_type_and_labels() -> None:
    rows = table(PAGE.replace("| |", "|  |"), "Metric")
    assert {name.strip("`"): (type_, re.findall(r"`(\w+)`", labels)) for name, type_, labels, _ in rows} == METRICS


def test_the_dashboard_uses_only_existing_metrics_and_labels() -> None:
    targets = [target for panel in DASHBOARD["panels"] for target in panel.get("targets", ())]
    assert targets
    assert [target for target in targets if unknown(target["expr"], target.get("legendFormat", ""))] == []


@pytest.mark.soak
def test_the_alerts_use_only_existing_metrics_and_labels(helm: Helm) -> None:
    assert [rule for rule in alerts(helm) if unknown(rule["expr"], " ".join(rule["annotations"].values()))] == []
    assert any(f"copyhold_leases_held) < {SHARDS}" in rule["expr"] for rule in alerts(helm))


@pytest.mark.soak
def test_every_alert_links_to_its_runbook(helm: Helm) -> None:
    sections = re.findall(r"^### (Copyhold\w+)\n\n\*\*(\w+)\.", PAGE, re.MULTILINE)
    assert [(rule["alert"], rule["labels"]["severity"].title()) for rule in alerts(helm)] == sections
    for rule in alerts(helm):
        assert rule["annotations"]["runbook"] == f"docs/guides/monitoring.md#{rule['alert'].lower()}"
        assert rule["annotations"]["runbook_url"] == f"https://docs.example/monitoring#{rule['alert'].lower()}"


@pytest.mark.soak
def test_the_dashboard_is_installed_only_on_request(helm: Helm) -> None:
    config = named(helm.rendered(EVERYTHING), "ConfigMap", "copyhold-dashboard")
    assert json.loads(config["data"]["copyhold.json"]) == DASHBOARD
    assert config["metadata"]["labels"]["grafana_dashboard"] == "1"
    assert [each for each in helm.rendered() if each["kind"] == "ConfigMap"] == []
