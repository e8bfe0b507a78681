"""A Template with endless run time or memory use fails its own instance and blocks no other."""

import pytest

from tests.support.api import Manifest, ref
from tests.support.chart_hosts import Serve, Start
from tests.support.charts import Repository, chart
from tests.support.stage import config_map, group
from tests.support.templates import V1, TemplateStage, labelled
from tests.support.v2 import message, settings

pytestmark = pytest.mark.soak

RECURSION = '{{ define "again" }}{{ template "again" . }}{{ end }}{{ template "again" . }}'
GOTEMPLATES = {
    "recursion": (RECURSION, "exceeded maximum template depth"),
    "range": ("{{ range 1000000000 }}x{{ end }}", "too many steps"),
    "list": ("{{ range until 100000000 }}x{{ end }}", "100000000 bytes or elements"),
    "repeat": ('{{ repeat 1000000000 "x" }}', "1000000000 bytes or elements"),
    "bytes": ('{{ printf "%s" "\\xff" }}', "not valid UTF-8"),
}
"""The name, the template text and the expected error of each case."""

BOMB = "".join(
    [
        "a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n",
        *(f"a{at}: &a{at} [{', '.join([f'*a{at - 1}'] * 10)}]\n" for at in range(1, 9)),
    ]
)
"""A short value that expands to a billion elements."""


def failed(stage: TemplateStage, instance: Manifest, reason: str) -> str:
    """Wait until an instance of v1 or v2 has failed for this reason. Returns the message."""
    if instance["apiVersion"].startswith(V1):
        said: str = stage.failed(instance, timeout=60)["status"]["message"]
    else:
        said = message(stage.phase(instance, "Failed", timeout=60))
    assert reason in str(stage.read(instance)["status"]), said
    return said


def others_work(stage: TemplateStage) -> None:
    """Assert that a new instance of each API group and a new Copyhold parent are still reconciled."""
    space = stage.namespace("beside", stage.tenant(of=stage.mark))
    v1 = stage.instance("good", stage.template("good", config_map("of-v1"), gotemplate=settings("of-v1-too")), space)
    v2 = stage.v2_instance("good", stage.v2_template("good", space, settings("of-v2")), space)
    native = stage.global_resource("good", group(config_map("native")), tenantSelector=labelled(of=stage.mark))
    stage.deployed(v1, timeout=60)
    stage.phase(v2, timeout=60)
    stage.ready(native, timeout=60)


def test_hostile_v2_template_fails_only_its_own_instance(stage: TemplateStage) -> None:
    stage.manager()
    made = {
        word: stage.v2_instance(word, stage.v2_template(word, stage.home, text), stage.home)
        for word, (text, _) in GOTEMPLATES.items()
    }
    others_work(stage)
    for word, instance in made.items():
        assert GOTEMPLATES[word][1] in failed(stage, instance, "TemplateExecutionFailed")


def test_hostile_v1_template_fails_only_its_own_instance(stage: TemplateStage) -> None:
    stage.manager()
    made = {
        word: stage.instance(word, stage.template(word, gotemplate=text), stage.home) for word, (text, _) in GOTEMPLATES.items()
    }
    bombed = stage.template("bomb", config_map("bomb") | {"data": "${{X}}"}, parameters=[{"name": "X"}])
    bomb = stage.instance("bomb", bombed, stage.home, X=BOMB)
    others_work(stage)
    for word, instance in made.items():
        assert GOTEMPLATES[word][1] in failed(stage, instance, "ErrorRenderingGoTemplate")
    assert "more than 100000 values" in failed(stage, bomb, "ErrorReplaceParameters")


def test_hostile_chart_fails_only_its_own_instances(stage: TemplateStage, helm: Start, serve: Serve) -> None:
    repository = Repository()
    repository.add(chart("deep", templates={"a.yaml": RECURSION}), "deep")
    url = f"https://127.0.0.1:{serve(repository).port}"
    stage.manager(charts=helm)
    source = {"chart": {"repository": {"name": "deep", "version": "1.0.0", "repoUrl": url}}}
    v1 = stage.instance("deep", stage.template("deep", helm=source), stage.home)
    found = {"chart": {"repository": {"name": "deep", "version": "1.0.0", "url": url}}}
    v2 = stage.v2_instance("deep", stage.v2_template("deep", stage.home, helm=found), stage.home)
    others_work(stage)
    assert "exceeded maximum template depth" in failed(stage, v1, "ErrorRenderingHelmChart")
    assert "exceeded maximum template depth" in failed(stage, v2, "TemplateExecutionFailed")
    stage.api.get(ref("v1", "ConfigMap", "deep", stage.home)).expect(404)
