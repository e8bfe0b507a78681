"""Renews `docs/images/console-*.png`. It stages each state in `copyhold up`, and opens the console in Chromium."""

import json
import re
import shutil
import subprocess
import sys
from base64 import b64decode
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

import yaml
from playwright.sync_api import Page, sync_playwright

from tests.support.api import Api, Manifest, eventually, ref
from tests.support.console import root_of
from tests.support.permit.browser import LOOPBACK_ONLY, check_layout
from tests.support.permits import role_binding
from tests.support.rollouts import CANARY, PRODUCTION
from tests.support.stage import RBAC, VERSION, config_map, group
from tests.support.tether import tethered

IMAGES = Path(__file__).parents[2] / "docs" / "images"
TEAMS = [f"{team}-{place}" for team in ("hydro", "solar", "tidal", "wind") for place in ("asia", "dev", "eu", "us")]
ACCOUNT = {"name": "distributor", "namespace": "copyhold-accounts"}
OF_TEAMS = {"matchLabels": {"department": "energy"}}
SOURCE = {"apiVersion": "v1", "kind": "ConfigMap", "name": "ca-bundle", "namespace": "platform"}
CLAIM = ref("v1", "PersistentVolumeClaim", "cache", "solar-dev") | {
    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
}
INDEX = group(config_map("index", namespace="solar-dev"))
PERMIT = ref(VERSION, "ResourcePermit", "incident-1042", "shop") | {
    "spec": {
        "template": {"kind": "GlobalResourcePermitTemplate", "name": "edit"},
        "reason": "INC-1042: the checkout Pods crash after the last release",
    }
}


def _parent(name: str, *groups: Manifest, **spec: object) -> Manifest:
    body = {"scope": "AllNamespaces", "serviceAccount": ACCOUNT, "resources": list(groups)}
    return ref(VERSION, "GlobalTenantResource", name) | {"spec": body | spec}


def _baseline(release: str, *others: Manifest) -> Manifest:
    targets = group(config_map("logging", {"release": release}), *others, namespacedItems=[SOURCE], namespaceSelector=OF_TEAMS)
    return _parent("baseline", targets, rollout={"canary": CANARY, "batchSize": 6, "interval": "0s"})


def _proxy(release: str) -> Manifest:
    targets = group(config_map("proxy", {"release": release}), namespaceSelector=OF_TEAMS)
    return _parent("proxy", targets, rollout={"canary": CANARY, "batchSize": 6, "interval": "0s"})


def _cluster() -> Iterator[Manifest]:
    for name in TEAMS:
        labels = {"department": "energy", "stage": "dev" if name.endswith("-dev") else "prod"}
        yield {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}
    yield from (ref("v1", "Namespace", name) for name in ("platform", "shop"))
    yield config_map("ca-bundle", {"ca.crt": "example"}, "platform")
    yield ref("v1", "ServiceAccount", ACCOUNT["name"], ACCOUNT["namespace"])
    yield ref(f"{RBAC}/v1", "ClusterRoleBinding", "distributor") | {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "ServiceAccount", **ACCOUNT}],
    }
    yield role_binding("requesters", "shop", "copyhold-permit-requester", "alice")
    yield role_binding("reviewers", "shop", "copyhold-permit-reviewer", "bob")
    access = group(role_binding("{{ request.name }}", "", "edit", "{{ request.username }}"))
    terms = {"description": "Change workloads during an incident.", "defaultDuration": "1h", "maxDuration": "8h"}
    yield ref(VERSION, "GlobalResourcePermitTemplate", "edit") | {
        "spec": {"impersonation": ACCOUNT, "resources": [access], **terms}
    }


def _await(api: Api, subject: Manifest, **fields: object) -> None:
    """Wait until the Ready condition or the rollout of the present spec has these fields."""

    def check() -> bool:
        live = api.get(subject).expect(200).body
        status = live.get("status") or {}
        assert status.get("observedGeneration") == live["metadata"]["generation"], status
        ready = next(each for each in status["conditions"] if each["type"] == "Ready")
        assert fields.items() <= (ready | status.get("rollout", {})).items(), status
        return True

    eventually(check)


def _stage(api: Api) -> None:
    """A halted rollout, a manual stage, a waiting deletion and a request."""
    previews = _parent("previews", INDEX, group(CLAIM, policy={"confirmDeletion": True}), scope="None")
    for parent in (_baseline("1.4"), _proxy("2.7"), previews):
        api.create(parent).expect(201)
        _await(api, parent, status="True")
    api.create(config_map("limits", namespace="wind-dev")).expect(201)
    halted, manual = _baseline("1.5", config_map("limits", {"pods": "50"})), _proxy("2.8")
    for parent, fields in ((halted, {"phase": "Halted"}), (manual, {"waitingFor": "Promotion"})):
        spec = parent["spec"] | {"rollout": {"stages": [PRODUCTION]}}
        api.merge_patch(parent, {"spec": spec}).expect(200)
        _await(api, parent, **fields)
    api.merge_patch(previews, {"spec": {"resources": [INDEX]}}).expect(200)
    _await(api, previews, reason="PruneBlocked")
    api.as_user("alice").create(PERMIT).expect(201)
    eventually(lambda: api.get(PERMIT).body.get("status", {}).get("phase") == "Requested")


def _client(kubeconfig: Path) -> Api:
    config = yaml.safe_load(kubeconfig.read_text())
    cluster, ca = config["clusters"][0]["cluster"], kubeconfig.with_name("ca.crt")
    ca.write_bytes(b64decode(cluster["certificate-authority-data"]))
    return Api(cluster["server"], ca, config["users"][0]["user"]["token"])


@contextmanager
def staged() -> Iterator[tuple[Page, Api]]:
    """A browser with a session in the console, and the administrator's client."""
    with TemporaryDirectory() as folder:
        manifests, kubeconfig = Path(folder, "cluster.yaml"), Path(folder, "kubeconfig")
        manifests.write_text("\n---\n".join(map(json.dumps, _cluster())))
        command = tethered(sys.executable, "-m", "copyhold", "up", "--load", str(manifests), "--kubeconfig", str(kubeconfig))
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            try:
                address = next(found[1] for line in process.stdout or () if (found := re.match(r"# web console: (\S+)", line)))
                with _client(kubeconfig) as api, sync_playwright() as playwright:
                    _stage(api)
                    browser = playwright.chromium.launch(executable_path=shutil.which("chromium"), args=LOOPBACK_ONLY)
                    page = browser.new_page(base_url=root_of(address), timezone_id="UTC")
                    page.goto(address)
                    yield page, api
            finally:
                process.terminate()


def main() -> None:
    """Overwrite the images."""
    review = "permits/shop/incident-1042?as=bob"
    with staged() as (page, _):
        for name, path, awaited, width, height in (
            ("overview", "overview", ".finding", 1360, 920),
            ("grid", "resources/globaltenantresources.copyhold.dev/baseline?changes=1", "#changes", 1360, 1600),
            ("review", review, "#approve", 1280, 800),
            ("phone", review, "#approve", 390, 720),
        ):
            page.set_viewport_size({"width": width, "height": height})
            page.goto(path)
            page.wait_for_selector(awaited)
            check_layout(page)
            page.screenshot(path=IMAGES / f"console-{name}.png", caret="initial")


if __name__ == "__main__":
    main()
