"""The guide to orphans of v2, and adoption: what goes, what stays, and what is taken over (cases B27-B32)."""

import pytest

from tests.support.api import Manifest, eventually, ref
from tests.support.denying_policy import DenyingPolicy
from tests.support.stage import config_map
from tests.support.templates import OUTPUT_FINALIZER, V2, TemplateStage
from tests.support.v2 import becomes, config, documents, edit, entries, message, nudge, settings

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
    spec: {containers: [{name: app, image: 'ghcr.io/stakater/app:1.0.0'}]}
"""
SERVICE = "apiVersion: v1\nkind: Service\nmetadata: {name: app}\nspec: {selector: {app: app}, ports: [{port: 80}]}\n"


def lists(stage: TemplateStage, instance: Manifest, wanted: dict[str, str]) -> None:
    """Wait until this is what is rendered, and how that went."""
    stage.becomes(instance, lambda live: entries(live) == wanted)


def test_case_b27_what_the_template_drops_goes_after_the_rest_was_applied(stage: TemplateStage) -> None:
    """Of a Deployment, a Service and a ConfigMap the ConfigMap; the others are the same objects as before."""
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
            id="a kind that nobody serves",
        ),
        pytest.param(
            documents(settings("two"), settings("UPPER")), {"Applied": ("False", "ApplyFailed")}, id="a name that is none"
        ),
    ],
)
def test_case_b28_a_template_that_breaks_leaves_what_is_there(
    stage: TemplateStage, broken: str, wanted: dict[str, tuple[str, str]]
) -> None:
    """Nothing new is applied, nothing old is removed or forgotten; a mended Template heals it."""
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


def test_case_b29_an_orphan_whose_deletion_is_refused_fails_the_instance_until_it_is_not(stage: TemplateStage) -> None:
    """Admission of somebody else keeps it; once that is gone, the next reconcile removes it."""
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


def test_case_b30_an_object_that_is_annotated_for_an_instance_is_taken_over_by_it(stage: TemplateStage) -> None:
    """The supported way to bring what is there under management: it stays the same object."""
    stage.manager()
    reference = {f"{V2}/instance-ref": f"{stage.home}/{stage.name('app')}"}
    before = stage.api.create(config_map("app", {"a": "1"}, stage.home, annotations=reference)).expect(201).body
    template = stage.v2_template("app", stage.home, settings("app"))
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    after = stage.read(config("app", stage.home))["metadata"]
    assert after["uid"] == before["metadata"]["uid"]
    assert after["labels"][f"{V2}/instance-uid"] == instance["metadata"]["uid"]
    assert after["finalizers"] == [OUTPUT_FINALIZER]


def test_case_b31_an_object_of_the_same_name_is_adopted_and_goes_with_the_instance(stage: TemplateStage) -> None:
    """The UID stays, the fields of the Template are taken, the others left, and deleting takes it along."""
    stage.manager()
    app = config("app", stage.home)
    before = stage.api.create(config_map("app", {"a": "theirs", "b": "kept"}, stage.home)).expect(201).body["metadata"]
    template = stage.v2_template("app", stage.home, settings("app", "{a: ours}"), sync=REVERT)
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    after = stage.read(app)
    assert after["metadata"]["uid"] == before["uid"]
    assert after["metadata"]["creationTimestamp"] == before["creationTimestamp"]
    assert after["data"] == {"a": "ours", "b": "kept"}
    assert after["metadata"]["finalizers"] == [OUTPUT_FINALIZER]
    assert after["metadata"]["annotations"][f"{V2}/instance-ref"] == f"{stage.home}/{stage.name('app')}"
    stage.delete(instance)
    stage.gone(app)


def test_case_b32_an_instance_whose_status_was_wiped_still_takes_down_all_it_made(stage: TemplateStage) -> None:
    """A manager that starts anew finds it by its labels."""
    manager = stage.manager()
    template = stage.v2_template("app", stage.home, documents(settings("one"), settings("two")))
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    manager.stop()
    wiped = dict.fromkeys(stage.read(instance)["status"])
    stage.api.merge_patch(instance, {"status": wiped}, subresource="status").expect(200)
    stage.api.delete(instance).expect(200)
    manager.start()
    stage.gone(instance)
    eventually(lambda: [stage.api.get(config(name, stage.home)).expect(404) for name in ("one", "two")])
