"""The chart's hook uninstalls Copyhold, unless Argo CD deletes the Application without cascade."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from copyhold.policy.kube.argocd import application_of, keeps_resources
from tests.realserver.access import Access
from tests.support.api import Manifest, eventually, ref
from tests.support.embedded import beside
from tests.support.library import definition
from tests.support.process import place as places
from tests.support.proxy import NAMESPACE

HOOKS = ["pre-delete-finalizer.argocd.argoproj.io", "pre-delete-finalizer.argocd.argoproj.io/cleanup"]
CASCADE = "resources-finalizer.argocd.argoproj.io"
LIVING = {"metadata": {"finalizers": HOOKS}}


def deleted(*finalizers: str) -> Manifest:
    return {"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": [*HOOKS, *finalizers]}}


def tracked_by(instance: str) -> Manifest:
    return {"metadata": {"annotations": {"argocd.argoproj.io/tracking-id": f"{instance}:batch/Job:{NAMESPACE}/hook"}}}


@pytest.mark.parametrize(
    ("candidates", "expected"),
    [
        pytest.param([deleted()], True, id="no cascade"),
        pytest.param([deleted(CASCADE)], False, id="cascade"),
        pytest.param([deleted(f"{CASCADE}/background")], False, id="cascade in the background"),
        pytest.param([LIVING], False, id="not deleted"),
        pytest.param([], False, id="in another cluster"),
        pytest.param([deleted(), LIVING], True, id="the same name, not deleted"),
        pytest.param([deleted(), deleted(CASCADE)], False, id="the same name, with cascade"),
    ],
)
def test_the_finalizers_show_whether_the_resources_stay(candidates: list[Manifest], expected: bool) -> None:
    assert keeps_resources(candidates) is expected


def test_the_tracking_annotation_can_name_the_namespace_of_the_application() -> None:
    assert application_of(tracked_by("platform_copyhold")) == ("platform", "copyhold")


@pytest.mark.soak
def test_only_a_deletion_without_cascade_keeps_the_controller(server: Access, tmp_path: Path) -> None:
    with beside(server) as own, places(own, tmp_path) as place:
        api, deployment = place.api, ref("apps/v1", "Deployment", "copyhold", NAMESPACE)
        options = ["--keep-parents", "--yes", "--timeout=1", "--stop=copyhold", "--hook-job=hook"]

        def replicas_after_hook(text: str) -> int:
            api.merge_patch(deployment, {"spec": {"replicas": 2}}).expect(200)
            result = CliRunner().invoke(
                main, ["uninstall", *options, f"--kubeconfig={own.access.kubeconfig(tmp_path / 'admin')}"]
            )
            assert (result.exit_code, text in result.output) == (0, True), result.output
            return api.get(deployment).expect(200).body["spec"]["replicas"]

        pod = {"restartPolicy": "Never", "containers": [{"name": "uninstall", "image": "copyhold"}]}
        job = api.create(ref("batch/v1", "Job", "hook", NAMESPACE) | {"spec": {"template": {"spec": pod}}}).expect(201).body
        assert replicas_after_hook("kept: 0 parents") == 0
        api.merge_patch(job, tracked_by("copyhold")).expect(200)
        assert replicas_after_hook("Application copyhold is not in this cluster") == 0

        crd = definition("Application", name="v1alpha1")
        crd["metadata"]["name"], crd["spec"]["group"] = "applications.argoproj.io", "argoproj.io"
        api.create(crd).expect(201)
        eventually(lambda: api.request("GET", "/apis/argoproj.io/v1alpha1").expect(200))
        for name, finalizers in {"copyhold": [*HOOKS, CASCADE], "other": HOOKS}.items():
            application = ref("argoproj.io/v1alpha1", "Application", name, "default") | {"spec": {}}
            application["metadata"]["finalizers"] = finalizers
            api.delete(api.create(application).expect(201).body).expect(200)
        assert replicas_after_hook("kept: 0 parents") == 0
        api.merge_patch(job, tracked_by("other")).expect(200)
        assert replicas_after_hook("Copyhold stays installed") == 2
