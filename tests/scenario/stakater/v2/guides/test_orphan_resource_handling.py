"""The scenarios of the v2 guide on orphans: which objects are deleted, which are kept, and what blocks a cleanup."""

import json

import pytest

from tests.support.api import Manifest, eventually, ref
from tests.support.denying_policy import DenyingPolicy
from tests.support.template_webhook import template_webhook
from tests.support.templates import V2, TemplateStage
from tests.support.v2 import HOLD, becomes, config, documents, edit, entries, hold, let_go, message, nudge, settings

POLICY = f"{V2}/deletion-policy"
ORPHAN = {POLICY: "Orphan"}
HELM_KEEP = {"helm.sh/resource-policy": "keep"}
REVERT = {"mode": "revert"}
GOOD = {"Applied": ("True", "Success"), "Ready": ("True", "Reconciled")}

DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  selector: {matchLabels: {app: app}}
  template:
    metadata: {labels: {app: app}}
    spec: {containers: [{name: app, image: 'registry.example.com/app:1.0.0'}]}
"""
SERVICE = "apiVersion: v1\nkind: Service\nmetadata: {name: app}\nspec: {selector: {app: app}, ports: [{port: 80}]}\n"


def lists(stage: TemplateStage, instance: Manifest, wanted: dict[str, str]) -> None:
    """Wait until `renderedResources` has these names and statuses."""
    stage.becomes(instance, lambda live: entries(live) == wanted)


def test_a_dropped_object_is_deleted_after_the_others_are_applied(stage: TemplateStage) -> None:
    """Scenario 1 of the guide."""
    manager = stage.manager()
    template = stage.v2_template("app", stage.home, documents(DEPLOYMENT, SERVICE, settings("settings")), sync=REVERT)
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    rest = [ref("apps/v1", "Deployment", "app", stage.home), ref("v1", "Service", "app", stage.home)]
    before = [stage.read(each)["metadata"]["uid"] for each in rest]
    mark = manager.so_far()
    edit(stage, template, gotemplate=documents(DEPLOYMENT.replace("1.0.0", "1.1.0"), SERVICE.replace("80", "8080")))
    stage.gone(config("settings", stage.home))
    stage.becomes(
        instance, lambda live: [each["kind"] for each in live["status"]["renderedResources"]] == ["Deployment", "Service"]
    )
    becomes(stage, instance, GOOD)
    assert [stage.read(each)["metadata"]["uid"] for each in rest] == before
    written = [sent.path.partition("?")[0] for sent in manager.writes_since(mark)]
    removed = written.index(f"/api/v1/namespaces/{stage.home}/configmaps/settings")
    for path in (f"/apis/apps/v1/namespaces/{stage.home}/deployments/app", f"/api/v1/namespaces/{stage.home}/services/app"):
        assert path in written[:removed]
        assert path not in written[removed:]


@pytest.mark.soak
@pytest.mark.parametrize(
    ("broken", "wanted"),
    [
        pytest.param("{{ .parameters.nothing }}", {"Rendered": ("False", "TemplateExecutionFailed")}, id="a key that is missing"),
        pytest.param("kind: [", {"Rendered": ("False", "TemplateExecutionFailed")}, id="a broken manifest"),
        pytest.param(
            documents(settings("two"), "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: bad}\ndata: {a: {b: c}}\n"),
            {"Applied": ("False", "ApplyFailed")},
            id="a value of the wrong type",
        ),
        pytest.param(
            documents(settings("two"), "apiVersion: example.com/v1\nkind: Nothing\nmetadata: {name: bad}\n"),
            {"Applied": ("False", "ApplyFailed")},
            id="an unknown kind",
        ),
        pytest.param(documents(settings("two"), settings("UPPER")), {"Applied": ("False", "ApplyFailed")}, id="an invalid name"),
    ],
)
def test_a_broken_template_changes_no_object(stage: TemplateStage, broken: str, wanted: dict[str, tuple[str, str]]) -> None:
    """Scenario 2 of the guide."""
    stage.manager()
    template = stage.v2_template("app", stage.home, settings("one"), sync=REVERT)
    instance = stage.v2_instance("app", template, stage.home)
    before = stage.phase(instance)
    one = stage.read(config("one", stage.home))
    edit(stage, template, gotemplate=broken)
    live = becomes(stage, instance, wanted)
    assert live["status"]["phase"] == "Failed"
    assert live["status"]["renderedResources"] == before["status"]["renderedResources"]
    assert stage.read(config("one", stage.home)) == one
    stage.api.get(config("two", stage.home)).expect(404)
    edit(stage, template, gotemplate=settings("two"))
    stage.there(config("two", stage.home))
    stage.gone(config("one", stage.home))
    lists(stage, instance, {"two": ""})
    assert stage.phase(instance)["status"]["phase"] == "Ready"


@pytest.mark.soak
def test_a_refused_deletion_fails_the_instance_until_it_is_allowed(stage: TemplateStage) -> None:
    """Scenario 3 of the guide."""
    stage.manager()
    leftover, current = config("leftover-config", stage.home), config("current-config", stage.home)
    template = stage.v2_template(
        "app", stage.home, documents(settings("current-config"), settings("leftover-config")), sync=REVERT
    )
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    refusing = DenyingPolicy(stage)
    refusing.keep(leftover)
    edit(stage, template, gotemplate=settings("current-config"))
    live = becomes(stage, instance, {"Applied": ("True", "Success"), "Ready": ("False", "DisposalFailed")})
    assert live["status"]["phase"] == "Failed"
    assert entries(live) == {"current-config": "", "leftover-config": "Failed"}
    assert "leftover-config" in message(live)
    stage.read(leftover)
    refusing.give(leftover)
    nudge(stage, instance, "now")
    stage.gone(leftover)
    assert entries(becomes(stage, instance, GOOD)) == {"current-config": ""}
    stage.read(current)


def annotated(name: str, annotations: dict[str, str]) -> str:
    """A ConfigMap with a label of its own and these annotations."""
    metadata = {"name": name, "labels": {"app": "shop"}, "annotations": annotations}
    return json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"a": "1"}}) + "\n"


def annotate(stage: TemplateStage, name: str, annotations: Manifest) -> None:
    """Change annotations of a ConfigMap as a user does."""
    stage.api.merge_patch(config(name, stage.home), {"metadata": {"annotations": annotations}}).expect(200)


def assert_released(stage: TemplateStage, name: str, annotations: dict[str, str]) -> None:
    """The ConfigMap has all of its content, and nothing of the instance or of Copyhold."""
    live = stage.read(config(name, stage.home))
    metadata = live["metadata"]
    assert (live["data"], metadata["labels"], metadata["annotations"]) == ({"a": "1"}, {"app": "shop"}, annotations)
    assert not metadata.keys() & {"finalizers", "deletionTimestamp"}
    assert "template-operator" not in [entry["manager"] for entry in metadata.get("managedFields") or ()]


@pytest.mark.e2e
@pytest.mark.essential
def test_annotated_objects_stay_when_they_are_dropped_or_their_instance_is_deleted(stage: TemplateStage) -> None:
    """Scenarios 1 and 4 of the guide."""
    stage.manager()
    dropped, last = {"one": ORPHAN, "two": HELM_KEEP}, {"three": ORPHAN, "four": HELM_KEEP}
    rest = [annotated("plain", {POLICY: "Delete"}), *(annotated(*each) for each in last.items())]
    text = documents(*rest, *(annotated(*each) for each in dropped.items()))
    template = stage.v2_template("app", stage.home, text, sync={"mode": "strict"})
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    edit(stage, template, gotemplate=documents(*rest))
    lists(stage, instance, {"plain": "", "three": "", "four": ""})
    for name, annotations in dropped.items():
        assert_released(stage, name, annotations)
    stage.delete(instance)
    stage.api.get(config("plain", stage.home)).expect(404)
    for name, annotations in last.items():
        assert_released(stage, name, annotations)
    successor = stage.v2_instance("next", stage.v2_template("next", stage.home, settings("one", "{b: '2'}")), stage.home)
    stage.phase(successor)
    stage.delete(successor)
    assert stage.read(config("one", stage.home))["data"] == {"a": "1", "b": "2"}


@pytest.mark.soak
def test_the_annotation_on_the_live_object_decides(stage: TemplateStage) -> None:
    """Scenario 4, for a frozen instance whose objects a user annotates just before the deletion."""
    stage.manager()
    text = documents(annotated("added", {}), annotated("mistyped", {}), annotated("removed", ORPHAN))
    instance = stage.v2_instance("app", stage.v2_template("app", stage.home, text), stage.home)
    stage.phase(instance)
    annotate(stage, "added", ORPHAN)
    annotate(stage, "mistyped", {POLICY: "orphan"})
    annotate(stage, "removed", {POLICY: None})
    stage.delete(instance)
    assert_released(stage, "added", ORPHAN)
    assert_released(stage, "mistyped", {POLICY: "orphan"})
    stage.api.get(config("removed", stage.home)).expect(404)


@pytest.mark.soak
def test_a_later_instance_does_not_remove_the_keys_of_a_kept_object(stage: TemplateStage) -> None:
    """These keys have no field manager, so the API server would remove them together with the last key of the instance."""
    stage.manager()
    first = stage.v2_instance("app", stage.v2_template("app", stage.home, annotated("one", {})), stage.home)
    stage.phase(first)
    annotate(stage, "one", ORPHAN)
    stage.delete(first)
    template = stage.v2_template("next", stage.home, settings("one", "{b: '2'}"), sync=REVERT)
    stage.phase(stage.v2_instance("next", template, stage.home))
    edit(stage, template, gotemplate=settings("one", "null"))
    live = stage.becomes(config("one", stage.home), lambda live: "b" not in live.get("data", {}))
    assert live.get("data") == {"a": "1"}


@pytest.mark.soak
def test_an_unknown_deletion_policy_in_the_template_applies_nothing(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, documents(settings("one"), annotated("two", {POLICY: "Retain"})))
    invalid = ("False", "InvalidDeletionPolicy")
    wanted = {"Rendered": ("True", "Success"), "Applied": invalid, "Ready": invalid}
    live = becomes(stage, stage.v2_instance("app", template, stage.home), wanted)
    assert f"ConfigMap two: the annotation {POLICY} has an unknown value: set it to Delete or Orphan" in message(live)
    stage.api.get(config("one", stage.home)).expect(404)


@pytest.mark.soak
def test_the_finalizer_of_another_controller_does_not_block_the_cleanup(stage: TemplateStage) -> None:
    """Scenario 3 of the guide."""
    stage.manager()
    template = stage.v2_template("app", stage.home, documents(settings("one"), settings("two")), sync=REVERT)
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    one, two = config("one", stage.home), config("two", stage.home)
    hold(stage, one)
    hold(stage, two)
    edit(stage, template, gotemplate=settings("one"))
    lists(stage, instance, {"one": ""})
    waiting = f"still terminating: ConfigMap {stage.home}/two: finalizers block its deletion: {HOLD}"
    assert waiting in message(becomes(stage, instance, GOOD))
    let_go(stage, two)
    stage.becomes(instance, lambda live: message(live) == "reconciled 1 resources")
    stage.delete(instance)
    assert stage.read(one)["metadata"]["finalizers"] == [HOLD]
    successor = stage.v2_instance("next", template, stage.home)
    stage.phase(successor, "Failed")
    let_go(stage, one)
    stage.phase(successor)


@pytest.mark.soak
def test_a_frozen_instance_prunes_nothing_until_its_mode_changes(stage: TemplateStage) -> None:
    """Scenarios 1 and 2 in mode `off`."""
    manager = stage.manager()
    template = stage.v2_template("app", stage.home, documents(settings("one"), settings("two")))
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    for text, phase in (("{{ if }}", "Invalid"), (settings("one"), "Valid")):
        edit(stage, template, gotemplate=text)
        stage.phase(template, phase)
        manager.idle()
        assert entries(becomes(stage, instance, GOOD | {"Synced": ("False", "Frozen")})) == {"one": "", "two": ""}
    edit(stage, template, sync=REVERT)
    stage.gone(config("two", stage.home))


@pytest.mark.soak
def test_an_object_stays_although_the_status_and_the_template_are_lost(stage: TemplateStage) -> None:
    manager = stage.manager()
    template = stage.v2_template("app", stage.home, documents(annotated("one", ORPHAN), settings("two")))
    instance = stage.v2_instance("app", template, stage.home)
    status = stage.phase(instance)["status"]
    manager.stop()
    stage.api.merge_patch(instance, {"status": dict.fromkeys(status)}, subresource="status").expect(200)
    stage.api.merge_patch(template, {"metadata": {"finalizers": None}}).expect(200)
    stage.delete(template)
    stage.api.delete(instance).expect(200)
    manager.start()
    stage.gone(instance)
    assert_released(stage, "one", ORPHAN)
    stage.api.get(config("two", stage.home)).expect(404)


@pytest.mark.soak
def test_the_annotation_does_not_block_a_deletion_by_a_user(stage: TemplateStage) -> None:
    stage.manager()
    team = stage.namespace("team")
    template = stage.v2_template("app", team, documents(annotated("one", ORPHAN), annotated("two", ORPHAN)))
    stage.phase(stage.v2_instance("app", template, team))
    stage.api.delete(config("one", team)).expect(200)
    stage.api.delete(ref("v1", "Namespace", team)).expect(200)
    for name in ("one", "two"):
        eventually(lambda name=name: stage.api.get(config(name, team)).expect(404), timeout=60)


@pytest.mark.soak
def test_ignored_annotations_in_strict_mode_can_keep_an_object(stage: TemplateStage) -> None:
    stage.manager()
    with template_webhook(stage):
        sync = {"mode": "strict", "ignoreFields": ["metadata.annotations"]}
        text = documents(annotated("one", {POLICY: "Delete"}), annotated("two", {}))
        template = stage.v2_template("app", stage.home, text, sync=sync)
        instance = stage.v2_instance("app", template, stage.home)
        stage.phase(instance)
        annotate(stage, "one", ORPHAN)
        edit(stage, template, gotemplate=documents(annotated("one", {POLICY: "Delete"}), annotated("two", ORPHAN)))
        stage.becomes(config("two", stage.home), lambda live: POLICY in live["metadata"]["annotations"])
        stage.delete(instance)
        for name in ("one", "two"):
            assert_released(stage, name, ORPHAN)
            stage.delete(config(name, stage.home))
