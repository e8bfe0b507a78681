"""Known failures of similar tools: the semantics of server-side apply."""

import base64
import json
from itertools import takewhile
from typing import Any

import pytest

from tests.scenario.cases.reconciles import OPEN, held_by, item, look_again, marks_on, target_writes, writes_of_another_look
from tests.scenario.cases.widgets import definition, install, version, watchable, widget
from tests.support.api import Manifest, eventually, ref
from tests.support.crds import conditions_of
from tests.support.servers import REAL
from tests.support.stage import Stage, config_map, group

pytestmark = pytest.mark.soak


def _none(stage: Stage, word: str, *groups: Manifest, **spec: Any) -> Manifest:
    return stage.global_resource(word, *groups, scope="None", **spec)


def _deployment(stage: Stage, *containers: Manifest, **spec: Any) -> Manifest:
    labels = {"app": "web"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": list(containers) or [{"name": "web", "image": "web"}]}}
    return ref("apps/v1", "Deployment", "web", stage.home) | {
        "spec": {"selector": {"matchLabels": labels}, "template": template, **spec}
    }


def _service(stage: Stage, *ports: Manifest, **spec: Any) -> Manifest:
    return ref("v1", "Service", "web", stage.home) | {"spec": {"ports": list(ports), **spec}}


def test_a_deployment_that_was_scaled_is_a_conflict_and_is_not_scaled_back(stage: Stage) -> None:
    manager = stage.manager()
    wanted = _deployment(stage, replicas=2)
    other = config_map("beside", {"a": "1"}, stage.home)
    parent = _none(stage, "scaled", group(wanted, other))
    stage.ready(parent)
    scale = {"spec": {"replicas": 5}}
    stage.api.merge_patch(wanted, scale, subresource="scale", fieldManager="horizontal-pod-autoscaler").expect(200)
    stage.ready(parent, "False")
    status = item(stage, parent, f"Deployment {stage.home}/web")
    assert status["reason"] == "FieldTaken"
    assert ".spec.replicas is owned by field manager 'horizontal-pod-autoscaler'" in status["message"]
    assert item(stage, parent, f"ConfigMap {stage.home}/beside")["reason"] == "Succeeded"
    assert target_writes(writes_of_another_look(stage, manager, parent)) == []
    assert stage.read(wanted)["spec"]["replicas"] == 5

    stage.edit(parent, resources=[group(_deployment(stage), other)])
    stage.ready(parent)
    assert stage.read(wanted)["spec"]["replicas"] == 5


def test_an_autoscaler_that_is_applied_again_keeps_its_metrics(stage: Stage) -> None:
    manager = stage.manager()
    metrics = [
        {"type": "Resource", "resource": {"name": name, "target": {"type": "Utilization", "averageUtilization": 80}}}
        for name in ("cpu", "memory")
    ]
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    wanted = ref("autoscaling/v2", "HorizontalPodAutoscaler", "web", stage.home)
    wanted |= {"spec": {"maxReplicas": 3, "scaleTargetRef": target, "metrics": metrics}}
    parent = _none(stage, "scaler", group(wanted))
    stage.ready(parent)
    assert stage.there(wanted)["spec"]["metrics"] == metrics
    assert writes_of_another_look(stage, manager, parent) == []
    manager.restart()
    assert writes_of_another_look(stage, manager, parent) == []
    wanted["spec"]["maxReplicas"] = 4
    stage.edit(parent, resources=[group(wanted)])
    stage.ready(parent)
    live = stage.read(wanted)["spec"]
    assert (live["maxReplicas"], live["metrics"]) == (4, metrics)


PORTS = {
    "type": "array",
    "x-kubernetes-list-type": "map",
    "x-kubernetes-list-map-keys": ["port", "protocol"],
    "items": {
        "type": "object",
        "required": ["port", "protocol"],
        "properties": {"port": {"type": "integer"}, "protocol": {"type": "string"}},
    },
}


def test_list_item_without_its_key_is_refused_and_the_field_is_named(stage: Stage) -> None:
    install(stage, definition(stage, version(spec={"type": "object", "properties": {"ports": PORTS}})))
    manager = stage.manager()
    parent = _none(stage, "keyless", group(widget(stage, "w", {"ports": [{"port": 80}]}, stage.home)))
    stage.ready(parent, "False")
    stalled = stage.condition(parent, "Stalled")
    assert (stalled["status"], stalled["reason"]) == ("True", "Invalid")
    assert stalled["message"].endswith("spec.ports[0].protocol: Required value")
    manager.idle()
    stage.edit(parent, resources=[group(widget(stage, "w", {"ports": [{"port": 80, "protocol": "TCP"}]}, stage.home))])
    stage.ready(parent)


def test_ready_stays_false_while_a_refused_apply_is_retried(stage: Stage) -> None:
    """A brief change of a condition would lose the time at which the failure began."""
    manager = stage.manager()
    parent = _none(stage, "refused", group(_service(stage, {"port": 70000})))
    stage.ready(parent, "False")
    before = stage.read(parent)
    mark = manager.so_far()
    look_again(stage, manager, parent)
    assert any(request.status == 422 for request in manager.since(mark)), "nothing was attempted"
    stage.api.merge_patch(parent, {"metadata": {"labels": {"tests/end": "yes"}}}).expect(200)
    named, since = f"metadata.name={before['metadata']['name']}", before["metadata"]["resourceVersion"]
    with stage.api.watch(parent["apiVersion"], parent["kind"], fieldSelector=named, resourceVersion=since) as events:
        told = [_verdict(event.object) for event in takewhile(lambda event: "labels" not in event.object["metadata"], events)]
    assert told == [_verdict(before)], "only the annotation of the retry was written"


def _verdict(parent: Manifest) -> tuple[Manifest, Manifest, str]:
    conditions, (target,) = conditions_of(parent), parent["status"]["processedItems"]
    return conditions["Ready"], conditions["Stalled"], target["status"]["reason"]


def test_list_item_with_a_defaulted_key_is_applied_once(stage: Stage) -> None:
    manager = stage.manager()
    parent = _none(stage, "defaulted", group(_service(stage, {"port": 80})))
    stage.ready(parent)
    assert stage.there(_service(stage))["spec"]["ports"][0]["protocol"] == "TCP"
    assert writes_of_another_look(stage, manager, parent) == []
    manager.restart()
    assert writes_of_another_look(stage, manager, parent) == []


def test_port_key_changed_by_another_field_manager_is_reported_without_a_loop(stage: Stage) -> None:
    manager = stage.manager()
    wanted = _service(stage, {"name": "dns", "port": 53, "protocol": "TCP"})
    parent = _none(stage, "dns", group(wanted, policy=OPEN))
    stage.ready(parent)
    stage.there(wanted)
    path = "/spec/ports/0/protocol"
    stage.api.json_patch(wanted, [{"op": "replace", "path": path, "value": "UDP"}]).expect(200)
    stage.ready(parent, "False")
    status = item(stage, parent, f"Service {stage.home}/web")
    assert status["reason"] == "Invalid"
    assert "spec.ports[1].name" in status["message"]
    assert len([one for one in target_writes(manager.since(0)) if one.status == 422]) < 4
    assert [port["protocol"] for port in stage.read(wanted)["spec"]["ports"]] == ["UDP"]
    stage.api.json_patch(wanted, [{"op": "replace", "path": path, "value": "TCP"}]).expect(200)
    stage.ready(parent)


REQUIRED = {
    "type": "object",
    "required": ["a"],
    "properties": {"a": {"type": "string"}, "b": {"type": "string"}},
}


def test_release_keeps_required_fields_and_removes_the_ownership_metadata(stage: Stage) -> None:
    install(stage, definition(stage, version(spec=REQUIRED)))
    stage.create(widget(stage, "w", {"a": "theirs", "b": "theirs"}, stage.home))
    manager = stage.manager()
    taking = {"creation": "Merge", "force": True}
    parent = _none(stage, "taker", group(widget(stage, "w", {"a": "ours"}, stage.home), policy=taking))
    stage.ready(parent)
    live = stage.read(widget(stage, "w", {}, stage.home))
    assert (live["spec"], held_by(parent, live)) == ({"a": "ours", "b": "theirs"}, "adopted")
    stage.delete(parent)
    after = stage.read(live)
    assert (after["metadata"]["uid"], after["spec"]) == (live["metadata"]["uid"], {"a": "ours", "b": "theirs"})
    assert marks_on(after) == []
    manager.idle()


def test_template_that_drops_a_required_field_is_reported_once(stage: Stage) -> None:
    install(stage, definition(stage, version(spec=REQUIRED)))
    watchable(stage)
    stage.create(widget(stage, "w", {"a": "theirs"}, stage.home))
    manager = stage.manager()
    taking = {"creation": "Merge", "force": True}
    parent = _none(stage, "taker", group(widget(stage, "w", {"a": "ours", "b": "ours"}, stage.home), policy=taking))
    stage.ready(parent)
    mark = manager.so_far()
    stage.edit(parent, resources=[group(widget(stage, "w", {"b": "ours"}, stage.home), policy=taking)])
    stage.ready(parent, "False")
    status = item(stage, parent, f"Widget {stage.home}/w")
    assert status["reason"] == "Invalid"
    assert "spec.a" in status["message"]
    assert [one.status for one in target_writes(manager.since(mark))] == [422]
    assert stage.read(widget(stage, "w", {}, stage.home))["spec"] == {"a": "ours", "b": "ours"}


def test_object_applied_in_a_removed_version_is_updated_and_deleted(stage: Stage) -> None:
    both = definition(stage, version("v1alpha1", storage=False), version("v1"))
    made = install(stage, both)
    stage.manager()
    parent = _none(stage, "versions", group(widget(stage, "w", {"a": "1"}, stage.home, version="v1alpha1")))
    stage.ready(parent)
    before = stage.there(widget(stage, "w", {}, stage.home))
    newest = definition(stage, version("v1"))
    stage.api.merge_patch(made, {"spec": {"versions": newest["spec"]["versions"]}}).expect(200)
    eventually(lambda: stage.api.request("GET", f"/apis/{stage.mark}.test/v1alpha1/widgets").status == 404)
    stage.edit(parent, resources=[group(widget(stage, "w", {"a": "2"}, stage.home), policy={"disposable": True})])
    stage.ready(parent)
    after = stage.read(before)
    assert (after["metadata"]["uid"], after["spec"]) == (before["metadata"]["uid"], {"a": "2"})
    stage.delete(parent)
    stage.gone(before)


def test_parent_can_be_deleted_although_the_recorded_version_is_removed(stage: Stage) -> None:
    made = install(stage, definition(stage, version("v1alpha1", storage=False), version("v1")))
    stage.manager()
    old = widget(stage, "w", {"a": "1"}, stage.home, version="v1alpha1")
    parent = _none(stage, "versions", group(old, policy={"disposable": True}))
    stage.ready(parent)
    target = stage.there(widget(stage, "w", {}, stage.home))
    stage.api.merge_patch(made, {"spec": {"versions": [version("v1")]}}).expect(200)
    eventually(lambda: stage.api.request("GET", f"/apis/{stage.mark}.test/v1alpha1/widgets").status == 404)
    stage.delete(parent)
    stage.gone(target)


# The embedded cluster calls no conversion webhooks. Its versions of a kind differ only in name.
@pytest.mark.parametrize("server", [REAL], indirect=True)
def test_failed_conversion_is_reported_and_retried(stage: Stage) -> None:
    broken = {
        "strategy": "Webhook",
        "webhook": {"clientConfig": {"url": "https://127.0.0.1:1/convert"}, "conversionReviewVersions": ["v1"]},
    }
    versions = version("v1alpha1", storage=True), version("v1", storage=False)
    made = stage.create(definition(stage, *versions, conversion=broken))
    stage.established(made)
    stage.manager()
    wanted, beside = widget(stage, "w", {"a": "1"}, stage.home), config_map("beside", {"a": "1"}, stage.home)
    parent = _none(stage, "converted", group(wanted), group(beside), resyncPeriod="0s")
    stage.ready(parent, "False")
    status = item(stage, parent, f"Widget {stage.home}/w")
    assert status["reason"] == "Unavailable"
    assert "conversion webhook" in status["message"]
    assert stage.condition(parent, "Stalled")["status"] == "False"
    assert stage.there(beside)["data"] == {"a": "1"}
    stage.api.merge_patch(made, {"spec": {"conversion": {"strategy": "None", "webhook": None}}}).expect(200)
    stage.ready(parent, timeout=60)
    assert stage.read(wanted)["spec"] == {"a": "1"}


def test_empty_annotations_map_causes_no_repeated_writes(stage: Stage) -> None:
    manager = stage.manager()
    wanted = config_map("empty", {"a": "1"}, stage.home, annotations={}, labels={})
    parent = _none(stage, "empty", group(wanted))
    stage.ready(parent)
    before = stage.there(wanted)["metadata"]["resourceVersion"]
    for _ in range(5):
        assert writes_of_another_look(stage, manager, parent) == []
    manager.restart()
    assert writes_of_another_look(stage, manager, parent) == []
    assert stage.read(wanted)["metadata"]["resourceVersion"] == before


def test_crd_target_is_written_once(stage: Stage) -> None:
    """The server reorders a CRD and adds defaults to it."""
    manager = stage.manager()
    wanted = definition(stage, version(spec={"type": "object", "properties": {"ports": PORTS}}))
    parent = _none(stage, "defines", group(wanted, policy={"disposable": True}))
    stage.ready(parent)
    stage.established(wanted)
    look_again(stage, manager, parent)
    before = stage.read(wanted)["metadata"]["resourceVersion"]
    for _ in range(5):
        assert writes_of_another_look(stage, manager, parent) == []
    manager.restart()
    assert writes_of_another_look(stage, manager, parent) == []
    assert stage.read(wanted)["metadata"]["resourceVersion"] == before
    stage.delete(parent)
    stage.gone(wanted)


def test_an_explicit_null_is_no_change(stage: Stage) -> None:
    manager = stage.manager()
    wanted = _service(stage, {"port": 80}, selector=None)
    metadata = f"{{name: null-selector, namespace: {stage.home}}}"
    text = f"apiVersion: v1\nkind: Service\nmetadata: {metadata}\nspec: {{selector: null, ports: [{{port: 80}}]}}"
    parent = _none(stage, "nulls", group(wanted), group(template=text))
    stage.ready(parent)
    assert "selector" not in stage.there(wanted)["spec"]
    assert writes_of_another_look(stage, manager, parent) == []
    manager.restart()
    assert writes_of_another_look(stage, manager, parent) == []


_CPUS = "1000m 1 0.5 500m 2.5 1500m 1e1 10 0.1 100m 1.0 0.250 2000m 1k 4 0.001 3e0 7.50 12 25m"
_MEMORIES = "3072Mi 3Gi 1024Ki 1Mi 1000M 1G 1e9 1048576 0.5Gi 512Mi 1024Mi 128974848 129e6 129M 2048Ki 1.5Gi 100k 1Ti 1024Gi 2E"
QUANTITIES = list(zip(_CPUS.split(), _MEMORIES.split(), strict=True))


def test_quantities_in_any_spelling_are_applied_once(stage: Stage) -> None:
    manager = stage.manager()
    containers = [
        {"name": f"c{number}", "image": "x", "resources": {"requests": {"cpu": cpu, "memory": memory}}}
        for number, (cpu, memory) in enumerate(QUANTITIES)
    ]
    wanted = _deployment(stage, *containers)
    parent = _none(stage, "quantities", group(wanted))
    stage.ready(parent)
    live = stage.there(wanted)
    assert len(live["spec"]["template"]["spec"]["containers"]) == 20
    assert writes_of_another_look(stage, manager, parent) == []
    manager.restart()
    assert writes_of_another_look(stage, manager, parent) == []
    after = stage.read(wanted)["metadata"]
    assert (after["generation"], after["resourceVersion"]) == (1, live["metadata"]["resourceVersion"])


def test_empty_label_value_is_stored_and_applied_once(stage: Stage) -> None:
    manager = stage.manager()
    wanted = config_map("labelled", {"a": ""}, stage.home, labels={"team": "{{ '' }}", "other": ""})
    parent = _none(stage, "labelled", group(wanted))
    stage.ready(parent)
    live = stage.there(wanted)
    assert {key: live["metadata"]["labels"][key] for key in ("team", "other")} == {"team": "", "other": ""}
    assert live["data"] == {"a": ""}
    assert writes_of_another_look(stage, manager, parent) == []
    manager.restart()
    assert writes_of_another_look(stage, manager, parent) == []


def test_typed_secret_is_sent_unchanged_and_its_data_is_never_shown(stage: Stage) -> None:
    manager = stage.manager()
    password = "correct-horse-battery"
    auths = {"registry.test": {"username": "solar", "password": password}}
    wanted = ref("v1", "Secret", "pull", stage.home) | {"type": "kubernetes.io/dockerconfigjson"}
    good = wanted | {"stringData": {".dockerconfigjson": json.dumps({"auths": auths})}}
    parent = _none(stage, "pull", group(good))
    stage.ready(parent)
    stored = stage.there(wanted)["data"][".dockerconfigjson"]
    assert json.loads(base64.b64decode(stored)) == {"auths": auths}
    assert writes_of_another_look(stage, manager, parent) == []

    bad = wanted | {"stringData": {".dockerconfigjson": password + " is no JSON"}}
    parent = stage.edit(parent, resources=[group(bad)])
    stage.ready(parent, "False")
    assert item(stage, parent, f"Secret {stage.home}/pull")["reason"] == "Invalid"
    status = json.dumps(stage.read(parent)["status"])
    assert "dockerconfigjson" in status
    for shown in (password, stored, base64.b64encode((password + " is no JSON").encode()).decode()):
        assert shown not in status
    assert stage.read(wanted)["data"][".dockerconfigjson"] == stored
