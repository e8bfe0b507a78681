"""Helm hooks of a v2 Template, rendered by the real helm."""

import pytest

from tests.support.api import ref
from tests.support.chart_hosts import Serve, Start
from tests.support.charts import Repository, chart
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, config, edit, entries, message, settings

HOOK = "annotations: {helm.sh/hook: pre-install}"
TEMPLATES = {
    "app.yaml": settings("app"),
    "seed.yaml": f"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: seed, {HOOK}}}\ndata: {{a: '1'}}\n",
    "job.yaml": f"apiVersion: batch/v1\nkind: Job\nmetadata: {{name: migrate, {HOOK}}}\n"
    "spec: {suspend: true, template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}\n",
}


@pytest.mark.soak
@pytest.mark.e2e
def test_hooks_are_reported_and_those_of_an_earlier_release_lose_no_data(
    stage: TemplateStage, serve: Serve, helm: Start, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Release 0.1.0 applied install hooks."""
    repository = Repository()
    repository.add(chart("app", templates=TEMPLATES), "app", "1.0.0")
    url = f"https://127.0.0.1:{serve(repository).port}"
    source = {"chart": {"repository": {"url": url, "name": "app", "version": "1.0.0"}}}
    with monkeypatch.context() as earlier:
        earlier.setattr("copyhold.manager.stakater.v2.documents.is_hook", lambda _: False)
        stage.manager(charts=helm)
        template = stage.v2_template("app", stage.home, helm=source, sync={"mode": "revert"})
        instance = stage.v2_instance("app", template, stage.home)
        assert entries(stage.phase(instance, timeout=60)).keys() == {"app", "seed", "migrate"}
    edit(stage, template, sync={"mode": "revert", "ignoreFields": ["data.b"]})
    stage.becomes(instance, lambda live: entries(live) == {"app": ""})
    assert "finalizers" not in stage.read(ref("batch/v1", "Job", "migrate", stage.home))["metadata"]
    seed = stage.read(config("seed", stage.home))
    assert (seed["data"], seed["metadata"].get("finalizers")) == ({"a": "1"}, None)
    edit(stage, template, sync={"mode": "off"})
    frozen = becomes(stage, instance, {"Synced": ("False", "Frozen")})
    assert set(message(frozen, "Rendered").partition(": ")[2].split("; ")) == {"Job migrate", "ConfigMap seed"}
