"""Secret values never appear in a status, an Event or the log when an instance of v1 fails."""

from base64 import b64encode
from collections.abc import Callable

import pytest
from structlog.testing import capture_logs

from tests.support.api import Manifest, ref
from tests.support.stage import config_map
from tests.support.templates import TemplateStage

CANARY = "canary-471147114711"
NUMBER = 471147114711
WORDS = (CANARY, b64encode(CANARY.encode()).decode(), str(NUMBER))
"""The values that must not appear, as plaintext and as base64."""

Make = Callable[[TemplateStage], Manifest]


def manifest(**fields: object) -> Make:
    """An instance whose Template contains a literal Secret."""

    def make(stage: TemplateStage) -> Manifest:
        return stage.instance("app", stage.template("app", ref("v1", "Secret", "mine") | fields), stage.home)

    return make


def gotemplate(text: str) -> Make:
    """An instance of a Go template."""
    return lambda stage: stage.instance("app", stage.template("app", gotemplate=text), stage.home)


def copied(stage: TemplateStage) -> Manifest:
    """A copy that the server refuses, because an immutable Secret with the same name exists."""
    source = stage.namespace("source")
    stage.create(ref("v1", "Secret", "shared", source) | {"stringData": {"key": CANARY}, "type": "example.com/a"})
    held = ref("v1", "Secret", "shared", stage.home) | {"immutable": True, "stringData": {"key": f"{CANARY}-too"}}
    stage.create(held)
    template = stage.template("app", resourceMappings={"secrets": [{"name": "shared", "namespace": source}]})
    return stage.instance("app", template, stage.home)


def told(stage: TemplateStage) -> Manifest:
    """A Secret that is created, and a ConfigMap that is refused."""
    wrong = config_map("wrong") | {"immutable": "surely"}
    return stage.instance("app", stage.template("app", SECRET, wrong), stage.home)


SECRET = ref("v1", "Secret", "mine") | {"stringData": {"key": CANARY}}
STAGES: dict[str, Make] = {
    "invalid base64": manifest(data={"key": f"{CANARY}!"}),
    "a number": manifest(data={"key": NUMBER}),
    "a misspelt field": manifest(stringdata={"key": CANARY}),
    "a wrong key": manifest(stringData={"a/": CANARY}),
    "a missing key": manifest(stringData={"key": CANARY}, type="kubernetes.io/tls"),
    "invalid YAML": gotemplate(f"apiVersion: v1\nkind: Secret\nmetadata: {{name: x}}\nstringData: {{a: {CANARY}\n"),
    "a copy": copied,
    "another object": told,
}


@pytest.mark.e2e(but="invalid base64")
@pytest.mark.parametrize("make", STAGES.values(), ids=STAGES.keys())
def test_failure_at_any_stage_reveals_no_secret_value(stage: TemplateStage, make: Make) -> None:
    with capture_logs() as lines:
        manager = stage.manager()
        instance = make(stage)
        live = stage.failed(instance)
        manager.stop()
    events = stage.api.request("GET", f"/apis/events.k8s.io/v1/namespaces/{stage.home}/events").expect(200).body
    said = str((live["status"], events, lines, manager.told))
    assert not [word for word in WORDS if word in said], said
