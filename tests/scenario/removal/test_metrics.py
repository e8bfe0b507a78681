"""A metric says whose withdrawn access waits."""

from dataclasses import replace

from copyhold.apis.kind import NATIVE
from copyhold.manager.app.instrumentation import build_observer
from copyhold.manager.stakater.metrics import TemplateMetrics
from copyhold.manager.telemetry.metrics import SUBJECTS_BOUND, Metrics
from tests.scenario.removal.manifests import binding, distribute
from tests.support.api import eventually
from tests.support.stage import group


def test_a_bounded_number_of_series_name_the_people_until_their_access_ends(stage, monkeypatch):
    def series():
        [family] = [family for family in metrics.registry.collect() if family.name == "copyhold_revocation_pending"]
        return {(sample.labels["subject"], sample.labels["reason"]): sample.value for sample in family.samples}

    metrics = Metrics()
    observer = build_observer(None, metrics, TemplateMetrics(metrics.registry, NATIVE))
    monkeypatch.setattr("tests.support.controller.Observer", lambda event: replace(observer, event=event))
    stage.manager(patience=0)
    leavers = [f"leaver-{number:02}" for number in range(SUBJECTS_BOUND + 3)]
    parent, *_ = distribute(stage, group(binding("alice", *leavers)), count=2)

    stage.edit(parent, cordoned=True, resources=[group(binding("alice"))])
    named = {(f"User {name}", "Cordoned"): 2 for name in leavers[:SUBJECTS_BOUND]}
    eventually(lambda: series() == named | {("other", "Cordoned"): 6})
    stage.edit(parent, cordoned=False)
    eventually(lambda: not series())
