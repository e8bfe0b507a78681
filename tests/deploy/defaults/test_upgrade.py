"""An installation of 0.7.0 is upgraded without a loss, without a stopped parent, and with no wider impersonation."""

import subprocess
from base64 import b64decode

import pytest

from copyhold.apis.meta import PROMOTE_ROLLOUT
from tests.scenario.removal.manifests import claim
from tests.support.api import eventually, ref
from tests.support.deploy.access import MANAGER, NAMESPACE, may
from tests.support.deploy.installation import Installation
from tests.support.docs.production import installed_controller
from tests.support.embedded import beside
from tests.support.helm import Helm
from tests.support.process import ROOT
from tests.support.stage import VERSION, config_map, group

pytestmark = pytest.mark.soak

RELEASE = "53780f8a"
SOURCE = ref("v1", "Secret", "token", "default")
COPY = group(namespacedItems=[{"apiVersion": "v1", "kind": "Secret", "namespace": "default", "name": "token"}])
ACCOUNTS = [("copyhold-accounts", "any"), ("shop", "copyhold-runner"), ("platform", "any"), ("shop", "default")]

ALLOWED = {
    "default values": [True, True, True, True],
    "production values": [True, True, False, False],
    "production values, omitted": [True, True, False, False],
    "kustomize": [True, True, True, False],
}
"""For each way to install and upgrade, which of `ACCOUNTS` the controller may impersonate afterwards."""


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    """The checkout of 0.7.0."""
    folder = tmp_path_factory.mktemp("release")
    words = ["git", "archive", RELEASE, "apis", "policy", "manager", "deploy"]
    packed = subprocess.run(words, cwd=ROOT, capture_output=True, check=False)
    if packed.returncode:
        pytest.skip("this checkout has no history")
    subprocess.run(["tar", "x"], cwd=folder, input=packed.stdout, check=True)
    (folder / "copyhold-0.7.0.dist-info").mkdir()  # the controller publishes the version of the first package on its path
    (folder / "copyhold-0.7.0.dist-info/METADATA").write_text("Metadata-Version: 2.1\nName: copyhold\nVersion: 0.7.0\n")
    return folder


def install(site, helm, way, deploy):
    if way == "kustomize":
        site.kubectl(f"apply --server-side -f {deploy}/crds")
        site.kubectl(f"apply -k {deploy}/manager")
    else:
        values = [f"--values={deploy}/chart/values-production.yaml"] if way.startswith("production") else []
        helm.said("install", "copyhold", f"{deploy}/chart", "-n", NAMESPACE, "--create-namespace", *values)


def upgrade(site, helm, way):
    if way == "kustomize":
        role = f"--clusterrole copyhold-impersonate --serviceaccount {NAMESPACE}:copyhold"
        site.kubectl(f"create rolebinding copyhold-impersonate --namespace platform {role}")
        site.kubectl("apply --server-side -f deploy/crds")
        site.kubectl("apply -f deploy/accounts-namespace.yaml")
        site.kubectl("apply -k deploy/manager")
    else:
        values = "--reset-values" if way.endswith("omitted") else "--reuse-values"
        helm.said("upgrade", "copyhold", str(ROOT / "deploy/chart"), "-n", NAMESPACE, values)


def populate(site, home):
    """A parent with a copied Secret and a claim. Its ServiceAccount is in the namespace `home`."""
    site.tenant("shop", "shop")
    site.kubectl("create namespace platform")
    site.kubectl(f"create serviceaccount baseline -n {home}")
    site.kubectl(f"create clusterrolebinding baseline --clusterrole cluster-admin --serviceaccount {home}:baseline")
    site.api.create(SOURCE | {"stringData": {"token": "old"}}).expect(201)
    spec = {"serviceAccount": {"namespace": home, "name": "baseline"}, "resources": [COPY, group(claim())]}
    return site.ready(site.api.create(ref(VERSION, "GlobalTenantResource", "baseline") | {"spec": spec}).expect(201).body)


def waits_for_confirmation(site, parent):
    return "PruneBlocked" in str(site.api.get(parent).expect(200).body["status"])


@pytest.mark.parametrize("way", ALLOWED)
def test_parents_keep_their_targets_and_go_on(realserver, helm, release, tmp_path, way):
    is_production = way.startswith("production")
    copy, data = ref("v1", "Secret", "token", "shop"), claim(namespace="shop")
    for name in ("old", "new"):
        (tmp_path / name).mkdir()
    with beside(realserver) as own, Installation.of(own.access, tmp_path) as site:
        api, helm = site.api, Helm(helm.program, tmp_path, own.access.kubeconfig(tmp_path / "administrator"))
        install(site, helm, way, release / "deploy")
        with installed_controller(own.access, api, tmp_path / "old", release):
            parent = populate(site, "copyhold-accounts" if is_production else "platform")
            eventually(lambda: api.get(ref("v1", "ConfigMap", "copyhold-settings", NAMESPACE)).expect(200))  # `status` reads it
            if is_production:
                api.merge_patch(parent, {"spec": {"resources": [COPY]}}).expect(200)
                eventually(lambda: waits_for_confirmation(site, parent))
        before = [api.get(each).expect(200).body["metadata"] for each in (copy, data)]

        listed = site.copyhold("status", code=4)  # the controller is stopped
        assert ("impersonate ServiceAccount platform/baseline" in " ".join(listed.split())) != is_production, listed
        upgrade(site, helm, way)
        with installed_controller(own.access, api, tmp_path / "new"):
            allowed = [may(api, MANAGER, "impersonate", "serviceaccounts", namespace=at, name=name) for at, name in ACCOUNTS]
            assert allowed == ALLOWED[way]
            api.merge_patch(SOURCE, {"stringData": {"token": "new"}}).expect(200)
            eventually(lambda: b64decode(api.get(copy).body["data"]["token"]) == b"new", timeout=60)
            if not is_production:
                site.ready(parent)
                api.merge_patch(parent, {"spec": {"resources": [COPY]}}).expect(200)
            eventually(lambda: waits_for_confirmation(site, parent))
        after = [api.get(each).expect(200).body["metadata"] for each in (copy, data)]
        assert [(each["uid"], each.get("deletionTimestamp")) for each in after] == [(each["uid"], None) for each in before]


def test_a_rollout_that_waits_for_its_promotion_continues(realserver, helm, release, tmp_path):
    way, spaces = "default values", ("first", "last")
    for name in ("old", "new"):
        (tmp_path / name).mkdir()
    with beside(realserver) as own, Installation.of(own.access, tmp_path) as site:
        api, helm = site.api, Helm(helm.program, tmp_path, own.access.kubeconfig(tmp_path / "administrator"))

        def versions():
            return [api.get(config_map("app", namespace=space)).expect(200).body["data"]["v"] for space in spaces]

        def rollout():
            return api.get(parent).expect(200).body["status"]["rollout"]

        install(site, helm, way, release / "deploy")
        with installed_controller(own.access, api, tmp_path / "old", release):
            for space in spaces:
                site.tenant(space, space)
            site.kubectl("create serviceaccount app -n copyhold-accounts")
            site.kubectl("create clusterrolebinding app --clusterrole cluster-admin --serviceaccount copyhold-accounts:app")
            first, last = (
                {"name": space, "selector": {"matchLabels": {"kubernetes.io/metadata.name": space}}} for space in spaces
            )
            spec = {
                "serviceAccount": {"namespace": "copyhold-accounts", "name": "app"},
                "rollout": {"stages": [first, last]},
                "resources": [group(config_map("app", {"v": "1"}))],
            }
            parent = site.ready(api.create(ref(VERSION, "GlobalTenantResource", "app") | {"spec": spec}).expect(201).body)
            edit = {
                "rollout": {"stages": [first, last | {"promotion": "Manual"}]},
                "resources": [group(config_map("app", {"v": "2"}))],
            }
            api.merge_patch(parent, {"spec": edit}).expect(200)
            before = eventually(lambda: (now := rollout()).get("waitingFor") == "Promotion" and now)

        upgrade(site, helm, way)
        with installed_controller(own.access, api, tmp_path / "new"):
            after = eventually(lambda: "internal" in (now := rollout()) and now, timeout=60)
            internal = after.pop("internal")
            assert (after | internal, after.keys() & internal.keys(), versions()) == (before, set(), ["2", "1"])
            api.merge_patch(parent, {"metadata": {"annotations": {PROMOTE_ROLLOUT: before["promotion"]}}}).expect(200)
            eventually(lambda: rollout()["phase"] == "Complete")
            assert versions() == ["2", "2"]
