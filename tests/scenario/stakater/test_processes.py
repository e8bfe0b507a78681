"""`copyhold run` with one process per controller, as in Template Operator, and next to a running Template Operator."""

from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest
import yaml

from copyhold.apis.crd import crd
from copyhold.apis.kind import EVERY, NATIVE, kinds
from copyhold.apis.stakater import LEGACY, V1, V2, V2_VERSION, VERSION
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.names import fresh
from tests.support.ownership import marks
from tests.support.process import SHORT_LEASES, Place, Replica, failed_start, uninstalled
from tests.support.proxy import LEASES
from tests.support.stage import config_map, group
from tests.support.v2 import settings

FAMILIES = Path(__file__).parents[3] / "deploy" / "families"
NAMESPACE = "copyhold-system"


@pytest.fixture
def families(place: Place) -> Iterator[Place]:
    """A control plane without replicas, with the CRDs and roles of all API groups."""
    place.end()
    for kind in kinds(EVERY - NATIVE):
        place.api.apply(crd(kind), force=True).expect(200, 201)
    for file in sorted(FAMILIES.glob("*/*.yaml")):
        for manifest in yaml.load_all(file.read_text(), yaml.CSafeLoader):
            if manifest and "kustomize" not in manifest["apiVersion"]:
                place.api.apply(manifest, force=True).expect(200, 201)
    for kind in kinds(EVERY - NATIVE):
        eventually(partial(_served, place.api, f"/apis/{kind.api_version}/{kind.plural}"))
    yield place
    place.end()


def _served(api: Api, path: str) -> bool:
    return api.request("GET", path).status == 200


def made(api: Api, manifest: Manifest) -> Manifest:
    """Create an object, and return it as stored."""
    body: Manifest = api.create(manifest).expect(201).body
    return body


@pytest.mark.soak
def test_each_controller_runs_in_a_process_of_its_own(families: Place) -> None:
    api, account = families.api, f"--template-service-account={families.home}/runner"
    keeper = families.replica(TEMPLATE_CONTROLLER="true")
    instances = families.replica(account, TEMPLATEINSTANCE_CONTROLLER="true")
    for replica in (keeper, instances):
        replica.ready()
    home = made(api, ref("v1", "Namespace", fresh("team")))["metadata"]["name"]
    native = made(
        api, ref("copyhold.dev/v1alpha1", "TenantResource", "idle", home) | {"spec": {"resources": [{"template": "x"}]}}
    )
    template = made(
        api, ref(f"{V1}/{VERSION}", "Template", fresh("app")) | {"resources": {"manifests": [config_map("settings")]}}
    )
    spec = {"template": template["metadata"]["name"]}
    instance = made(api, ref(f"{V1}/{VERSION}", "TemplateInstance", "app", home) | {"spec": spec})
    eventually(lambda: (api.get(instance).body.get("status") or {}).get("status") == "Deployed", timeout=40)
    api.get(ref("v1", "ConfigMap", "settings", home)).expect(200)
    eventually(lambda: api.get(template).body["metadata"].get("finalizers") == [f"{V1}/template"])
    assert "finalizers" not in api.get(native).body["metadata"]
    shards = [item for item in api.request("GET", LEASES).body["items"] if "-shard-" in item["metadata"]["name"]]
    assert {item["spec"]["holderIdentity"].rpartition("-")[0] for item in shards} == {keeper.name, instances.name}
    assert len(shards) == 8
    for gone in (instance, template):
        api.delete(gone).expect(200)
        eventually(lambda gone=gone: api.get(gone).status == 404, timeout=40)  # type: ignore[misc]
    api.delete(native).expect(200)
    api.delete(ref("v1", "Namespace", home)).expect(200, 202)


@pytest.mark.soak
def test_the_webhooks_run_in_a_process_of_their_own(families: Place) -> None:
    api = families.api
    webhook = families.replica("--admission-url", "https://127.0.0.1:0", ENABLE_WEBHOOKS="true", ENABLE_ADMISSION_WEBHOOKS="true")
    webhook.ready()
    home = made(api, ref("v1", "Namespace", fresh("team")))["metadata"]["name"]
    instance = ref(f"{V1}/{VERSION}", "TemplateInstance", "app", home) | {"spec": {"template": "missing"}}
    eventually(lambda: api.create(instance, dryRun="All").status == 403, timeout=40)
    names = {item["metadata"]["name"] for item in _configurations(api)}
    assert names == {f"copyhold-stakater-{name}" for name in ("v1", "legacy", "v1-collection", "legacy-collection")}
    assert webhook.terminate() == 0
    assert _configurations(api) == []
    api.delete(ref("v1", "Namespace", home)).expect(200, 202)


def _configurations(api: Api) -> list[Manifest]:
    found: list[Manifest] = []
    for plural in ("validatingwebhookconfigurations", "mutatingwebhookconfigurations"):
        found += api.request("GET", f"/apis/admissionregistration.k8s.io/v1/{plural}").body["items"]
    return found


@pytest.mark.soak
def test_api_group_does_not_start_while_template_operator_runs(families: Place) -> None:
    holder = "template-operator-manager-5d7c-x_0a1b"
    spec = {"holderIdentity": holder, "leaseDurationSeconds": 15, "renewTime": "2999-01-01T00:00:00.000000Z"}
    lease = made(families.api, ref("coordination.k8s.io/v1", "Lease", "abc.stakater.com", families.home) | {"spec": spec})
    try:
        code, said = failed_start(families.kubeconfig(), "--family", "stakater-v1", "--listen", "")
        assert code == 1
        assert f"held by {holder}" in said[-1]
        assert "--take-over" in said[-1]
        other, taking = families.replica("--family", "stakater-v2"), families.replica("--family", "stakater-v1", "--take-over")
        other.ready()
        taking.ready()
    finally:
        families.api.delete(lease).expect(200)


@pytest.mark.soak
def test_one_process_serves_all_api_groups(families: Place) -> None:
    api, account = families.api, f"{families.home}/runner"
    every = [f"--family=stakater-{word}" for word in ("v1", "legacy", "v2")]
    families.replica(*every, f"--template-service-account={account}", f"--template-v2-service-account={account}").ready()
    tenant = families.tenant()
    home = families.namespace(tenant)
    native = families.parent(tenant, group(config_map("native")))
    parents = [native]
    for apis in (V1, LEGACY):
        manifest = config_map(f"of-{apis}")
        template = made(api, ref(f"{apis}/{VERSION}", "Template", fresh("app")) | {"resources": {"manifests": [manifest]}})
        spec = {"template": template["metadata"]["name"]}
        parents += [made(api, ref(f"{apis}/{VERSION}", "TemplateInstance", "app", home) | {"spec": spec}), template]
    template = made(api, ref(f"{V2}/{V2_VERSION}", "Template", "app", home) | {"spec": {"gotemplate": settings(f"of-{V2}")}})
    spec = {"templateRef": {"name": "app", "namespace": home}}
    parents += [made(api, ref(f"{V2}/{V2_VERSION}", "TemplateInstance", "app", home) | {"spec": spec}), template]
    for name in ("native", f"of-{V1}", f"of-{LEGACY}", f"of-{V2}"):
        eventually(lambda name=name: api.get(ref("v1", "ConfigMap", name, home)).expect(200), timeout=40)  # type: ignore[misc]
    families.drop(*parents)
    families.gone(*parents)
    api.delete(ref("v1", "Namespace", home)).expect(200, 202)


# One process ends, and the others continue.


def v1_deployed(api: Api, home: str, template: Manifest) -> Manifest:
    """Create an instance of v1, and return it once it is Deployed."""
    spec = {"template": template["metadata"]["name"]}
    instance = made(api, ref(f"{V1}/{VERSION}", "TemplateInstance", fresh("app"), home) | {"spec": spec})
    eventually(lambda: (api.get(instance).body.get("status") or {}).get("status") == "Deployed", timeout=40)
    return instance


def of_v2(families: Place) -> Replica:
    """A process that serves only v2."""
    account = f"--template-v2-service-account={families.home}/runner"
    return families.replica("--family=stakater-v2", f"--kind={V2}", account, *SHORT_LEASES)


@pytest.mark.soak
def test_a_process_that_is_killed_stalls_no_other(families: Place) -> None:
    api, v2 = families.api, of_v2(families)
    v1 = families.replica("--family=stakater-v1", f"--kind={V1}", f"--template-service-account={families.home}/runner")
    for replica in (families.replica(), v1, v2):
        replica.ready()
    tenant = families.tenant()
    home = families.namespace(tenant)
    template = made(api, ref(f"{V1}/{VERSION}", "Template", fresh("app")) | {"resources": {"manifests": [config_map("of-v1")]}})
    named = made(api, ref(f"{V2}/{V2_VERSION}", "Template", "app", home) | {"spec": {"gotemplate": settings("of-v2")}})
    eventually(lambda: (api.get(named).body.get("status") or {}).get("phase") == "Valid", timeout=40)
    v2.kill()
    spec = {"templateRef": {"name": "app", "namespace": home}}
    waits = made(api, ref(f"{V2}/{V2_VERSION}", "TemplateInstance", "app", home) | {"spec": spec})
    instance = v1_deployed(api, home, template)
    native = families.parent(tenant, group(config_map("native")))
    families.ready(native)
    assert api.get(waits).body["status"] == {"observedGeneration": -1}
    api.get(ref("v1", "ConfigMap", "of-v2", home)).expect(404)
    families.remove(native)
    families.drop(instance)
    families.gone(instance)
    of_v2(families)
    eventually(lambda: (api.get(waits).body.get("status") or {}).get("phase") == "Ready", timeout=40)
    families.drop(waits)
    families.gone(waits)
    families.drop(template, named)
    families.gone(template, named)
    api.delete(ref("v1", "Namespace", home)).expect(200, 202)


@pytest.mark.soak
def test_a_controller_that_is_killed_stalls_no_other(families: Place) -> None:
    api, account = families.api, f"--template-service-account={families.home}/runner"
    keeper = families.replica(TEMPLATE_CONTROLLER="true")
    instances = families.replica(account, TEMPLATEINSTANCE_CONTROLLER="true")
    for replica in (keeper, instances):
        replica.ready()
    keeper.kill()
    home = made(api, ref("v1", "Namespace", fresh("team")))["metadata"]["name"]
    template = made(api, ref(f"{V1}/{VERSION}", "Template", fresh("app")) | {"resources": {"manifests": [config_map("x")]}})
    instance = v1_deployed(api, home, template)
    assert "finalizers" not in api.get(template).body["metadata"]
    families.drop(instance)
    families.gone(instance)
    families.drop(template)
    api.delete(ref("v1", "Namespace", home)).expect(200, 202)


@pytest.mark.soak
def test_replicas_that_share_leases_but_serve_different_api_groups_log_the_remedy(families: Place) -> None:
    """Each replica would own shards with objects that it does not serve."""
    one, other = families.replica("--family=stakater-v1"), families.replica("--family=stakater-v2")
    told = one.told("replicas with another --family share these Leases")
    assert told["replicas"][0].startswith(other.name)
    assert "--kind" in told["remedy"]


# An API group that is no longer served.


@pytest.mark.soak
def test_handover_of_an_api_group_removes_its_webhooks_policy_and_finalizers(families: Place, tmp_path: Path) -> None:
    api, kubeconfig = families.api, families.server.access.kubeconfig(tmp_path / "admin", token=families.server.access.token)
    space = fresh("team")
    made(api, {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": space, "labels": {"team": space}}})
    template = made(api, ref(f"{V1}/{VERSION}", "Template", fresh("app")) | {"resources": {"manifests": [config_map("kept")]}})
    spec = {"template": template["metadata"]["name"], "selector": {"matchLabels": {"team": space}}}
    many = made(api, ref(f"{V1}/{VERSION}", "ClusterTemplateInstance", fresh("app")) | {"spec": spec})
    native = families.replica()
    serving = families.replica(
        *("--family=stakater-v1", f"--kind={V1}", f"--template-service-account={families.home}/runner"),
        *("--admission-service=copyhold-system/nowhere:443", "--admission-listen=127.0.0.1:0"),
    )
    native.ready()
    serving.ready()
    kept = eventually(lambda: api.get(ref("v1", "ConfigMap", "kept", space)).expect(200), timeout=40).body
    hand_over = ("--hand-over", "--family=stakater-v1", "--yes")
    code, said = uninstalled(kubeconfig, *hand_over)
    assert code == 1
    assert f"a controller serves stakater-v1 ({serving.name}" in said
    assert serving.terminate() == 0
    instance = ref(f"{V1}/{VERSION}", "TemplateInstance", "app", space) | {"spec": {"template": template["metadata"]["name"]}}
    eventually(lambda: api.create(instance, dryRun="All").expect(500), timeout=40)
    code, said = uninstalled(kubeconfig, *hand_over)
    assert (code, said) == (0, "handed over: stakater-v1; instances, Templates and targets are unchanged\n")
    assert native.alive, "a controller that does not serve the API group must keep running"
    eventually(lambda: api.create(instance, dryRun="All").expect(201), timeout=40)
    assert _configurations(api) == []
    left = api.get(many).expect(200).body
    assert "finalizers" not in left["metadata"]
    assert left["status"]["deployedNamespaces"][space]["status"] == "Deployed"
    assert api.get(kept).expect(200).body == kept
    policies = (
        api.list(
            "admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy", labelSelector="app.kubernetes.io/managed-by=copyhold"
        )
        .expect(200)
        .body["items"]
    )
    assert "copyhold-records-stakater-v1" not in {each["metadata"]["name"] for each in policies}
    code, said = uninstalled(kubeconfig, "--orphan", "--family=stakater-v1", "--yes")
    assert (code, said) == (0, "removed: 1 instances, their labels and records, and the admission rules for stakater-v1\n")
    families.gone(many)
    free = api.get(kept).expect(200).body
    assert (free["metadata"]["uid"], marks(free)) == (kept["metadata"]["uid"], set())
    assert "finalizers" not in api.get(template).expect(200).body["metadata"]
    families.drop(template)
    api.delete(ref("v1", "Namespace", space)).expect(200, 202)
