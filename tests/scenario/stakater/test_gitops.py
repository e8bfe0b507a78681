"""What Flux sees of new objects: their status before the first reconcile, and the dry run of a commit."""

from pathlib import Path

import pytest

from copyhold.apis.crd import crd
from copyhold.apis.kind import EVERY, kinds
from copyhold.policy.kube.velero import RESTORE_LABEL
from tests.compatibility.controller import controller, load
from tests.compatibility.recordings import HERE
from tests.realserver.access import Access
from tests.support.api import Api, eventually, ref
from tests.support.embedded import beside
from tests.support.stage import VERSION, config_map, group
from tests.support.template_webhook import template_webhook
from tests.support.templates import LEGACY, V1, TemplateStage, labelled
from tests.support.v2 import settings


@pytest.mark.essential
def test_a_new_object_is_not_observed_until_the_controller_reports(stage: TemplateStage) -> None:
    template, v2 = stage.template("app", config_map("a")), stage.v2_template("app", stage.home, settings("b"))
    made = [
        v2,
        ref(VERSION, "Tenant", stage.tenant()),
        stage.global_resource("app", group(config_map("c", {}, stage.home)), scope="None"),
        stage.instance("app", template, stage.home),
        stage.cluster_instance("app", template, labelled(team=stage.mark)),
        stage.v2_instance("app", v2, stage.home),
    ]
    failing = stage.v2_instance("failing", v2, stage.home, undeclared="1")
    assert [stage.read(each)["status"] for each in made] == [{"observedGeneration": -1}] * len(made)
    stage.manager()
    for each in made:
        stage.becomes(each, lambda live: live["status"]["observedGeneration"] == 1)
    assert stage.phase(failing, "Failed")["status"]["observedGeneration"] == -1


@pytest.mark.e2e
def test_only_the_kinds_that_get_no_status_have_no_default() -> None:
    """With a default status, Flux would wait forever for an object that never gets a real one."""
    schemas = {str(kind): crd(kind)["spec"]["versions"][0]["schema"]["openAPIV3Schema"] for kind in kinds(EVERY)}
    without = {name for name, schema in schemas.items() if "default" not in schema["properties"].get("status", {})}
    assert without == {"PermitRecord.copyhold.dev", "TargetRecord.copyhold.dev", f"Template.{V1}", f"Template.{LEGACY}"}


@pytest.mark.e2e
def test_the_refusal_of_an_instance_without_its_template_names_the_setting(stage: TemplateStage) -> None:
    with template_webhook(stage):
        instance = stage.marked(ref(f"{V1}/v1alpha1", "TemplateInstance", "app", stage.home) | {"spec": {"template": "none"}})
        assert "admission.missingTemplate: warn" in stage.api.create(instance, dryRun="All").expect(403).body["message"]
        instance["metadata"]["labels"][RESTORE_LABEL] = "monday"
        stage.api.create(instance, dryRun="All").expect(201)


@pytest.mark.soak
def test_with_warn_an_instance_waits_for_its_template(server: Access, tmp_path: Path) -> None:
    with beside(server) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        api.create(ref("v1", "Namespace", "copyhold-system")).expect(201, 409)
        stage, kubeconfig = TemplateStage(api, own.access), own.access.kubeconfig(tmp_path / "kubeconfig")
        instance = ref(f"{V1}/v1alpha1", "TemplateInstance", "app", stage.home) | {"spec": {"template": stage.name("app")}}
        with controller(api, kubeconfig, "stakater-v1", more=["--admission-missing-template=warn"]):
            load(api, HERE / "manifests/cluster/platform.yaml")
            eventually(lambda: "there is no Template" in str(api.create(instance, dryRun="All").expect(201).headers))
            stage.failed(stage.create(instance), "TemplateNotFound")
            stage.template("app", config_map("a"))
            stage.ready(instance)
