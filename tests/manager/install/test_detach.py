"""`copyhold uninstall --keep-parents`, which `helm uninstall` runs, and the installation after it."""

from pathlib import Path

import pytest

from copyhold.apis.crd import crd
from copyhold.apis.kind import EVERY, kinds
from copyhold.apis.meta import FINALIZER
from copyhold.manager.admission.sync import keep as keep_policies
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.crds import install_crds
from tests.support.deletion import finalizers
from tests.support.embedded import beside
from tests.support.manager.uninstall import call, within
from tests.support.ownership import marks
from tests.support.stage import VERSION, config_map, group
from tests.support.templates import TemplateStage
from tests.support.v2 import settings

ITEM = {"version": "v1", "kind": "ConfigMap", "namespace": "default", "name": "granted"}


@pytest.mark.soak
def test_a_new_installation_continues_with_the_parents_and_their_generated_values(server: Access, tmp_path: Path) -> None:
    with beside(server) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        for kind in kinds(EVERY):
            api.create(crd(kind)).expect(201)
        eventually(lambda: [api.list(kind.api_version, kind.kind).expect(200) for kind in kinds(EVERY)])
        eventually(lambda: within(own.access, lambda cluster: keep_policies(cluster, manager_namespace="copyhold-system")))
        stage = eventually(lambda: TemplateStage(api, own.access), timeout=90)
        with stage.stack:
            manager = stage.manager()
            generated = config_map("generated", {"password": "{{ random_string(24) }}"}, stage.home)
            dropped, output = (config_map(name, namespace=stage.home) for name in ("dropped", "output"))
            once = {"condition": "object == null", "disposable": True}
            parent = stage.global_resource("once", group(generated, policy=once), scope="None")
            ending = stage.global_resource("ending", group(dropped), scope="None")
            template = stage.v2_template("app", stage.home, settings("output"), sync={"mode": "revert"})
            instance = stage.phase(stage.v2_instance("app", template, stage.home))
            stage.ready(parent)
            stage.ready(ending)
            manager.stop()
            api.delete(ending).expect(200)
            before = stage.read(generated)

            result = call("uninstall", "--keep-parents", "--yes", "--kubeconfig", str(own.access.kubeconfig(tmp_path / "own")))
            assert (result.exit_code, "kept: 2 parents" in result.stdout) == (0, True), result.output
            records: list[Manifest] = api.list(VERSION, "TargetRecord").expect(200).body["items"]
            kept = [*records, *map(stage.read, (parent, instance, template, output))]
            assert [each["metadata"].get("finalizers") for each in kept] == [None] * 5
            assert (
                api.list(
                    "admissionregistration.k8s.io/v1",
                    "ValidatingAdmissionPolicy",
                    labelSelector="app.kubernetes.io/managed-by=copyhold",
                )
                .expect(200)
                .body["items"]
                == []
            )
            assert (api.get(ending).status, bool(marks(stage.read(dropped)))) == (404, False)

            manager.start()
            assert all(finalizers(stage, each) for each in (parent, instance, template, output))
            assert (stage.nudge(parent)["status"], stage.read(generated)) == ("True", before)
            for each in (parent, instance):
                stage.delete(each)
            assert [api.get(each).status for each in (generated, output)] == [404, 404]


@pytest.mark.soak
def test_a_kept_permit_is_reported_and_keeps_its_finalizer(server: Access, tmp_path: Path) -> None:
    """Only the next installation can revoke the access."""
    with beside(server) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        install_crds(api, kinds())
        eventually(lambda: api.get(ref("v1", "Namespace", "default")).expect(200))
        active, waiting = (ref(VERSION, "ResourcePermit", name, "default") for name in ("active", "waiting"))
        for permit in (active, waiting):
            permit["metadata"]["finalizers"] = [FINALIZER]
            api.create(permit | {"spec": {"template": {"kind": "ResourcePermitTemplate", "name": "reader"}}}).expect(201)
        api.merge_patch(active, {"status": {"phase": "Active", "processedItems": [ITEM]}}, subresource="status").expect(200)

        result = call(
            "uninstall", "--keep-parents", "--keep-permits", "--yes", "--kubeconfig", str(own.access.kubeconfig(tmp_path / "own"))
        )
        assert result.exit_code == 0, result.output
        assert [line for line in result.stderr.splitlines() if "warning" in line] == [
            "copyhold: warning: ResourcePermit default/active grants access, which does not end until Copyhold is installed again"
            ", unless a timer ends it"
        ]
        assert [api.get(each).body["metadata"].get("finalizers") for each in (active, waiting)] == [[FINALIZER], None]


@pytest.mark.parametrize("flags", [["--crds"], ["--family", "stakater-v1"]])
@pytest.mark.soak
def test_parents_are_kept_with_their_crds_and_in_all_api_groups(flags: list[str]) -> None:
    """Deleting a CRD deletes its objects."""
    result = call("uninstall", "--keep-parents", *flags)
    assert (result.exit_code, "leave out --crds and --family" in result.stderr) == (2, True)
