"""The installed controller on a cluster that refuses wildcard webhooks, and with its default ServiceAccount named in specs."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from copyhold.manager.admission.serve import REFUSED
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.deploy.release import CONFIG_MAPS, NAMESPACE, QUOTA, Pod, running, v2_objects
from tests.support.embedded import beside
from tests.support.helm import CHART, Helm
from tests.support.stage import VERSION, group

pytestmark = pytest.mark.soak


@pytest.fixture
def installed(realserver: Access, helm: Helm, tmp_path: Path) -> Iterator[tuple[Access, Api, Manifest]]:
    """A cluster with the chart under another release name, and the spec of the controller's Pod."""
    values = {"families": ["stakater-v2"], "templatesV2": {"additionalRules": [CONFIG_MAPS]}}
    with beside(realserver) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        helm = Helm(helm.program, tmp_path, own.access.kubeconfig(tmp_path / "administrator"))
        helm.said("install", "platform", str(CHART), "--namespace", NAMESPACE, "--create-namespace", *helm.given(values))
        pod = api.get(ref("apps/v1", "Deployment", "copyhold", NAMESPACE)).expect(200).body["spec"]["template"]["spec"]
        # No Pod runs behind the Service.
        pod["containers"][0]["args"] = [word for word in pod["containers"][0]["args"] if not word.startswith("--admission")]
        yield own.access, api, pod


LOCAL = ("--listen", "127.0.0.1:0", "--admission-url", "https://127.0.0.1:0", "--log-json")


def conditions(api: Api, manifest: Manifest) -> dict[str, tuple[str, str]]:
    """The status and the reason of each condition."""
    found = (api.get(manifest).expect(200).body.get("status") or {}).get("conditions") or ()
    return {each["type"]: (each["status"], each["reason"]) for each in found}


def test_the_default_service_account_can_be_named(installed: tuple[Access, Api, Manifest], tmp_path: Path) -> None:
    """The other ServiceAccounts of the release's namespace stay reserved."""
    access, api, pod = installed
    default = {"name": "distributor", "namespace": NAMESPACE}
    spec = {"serviceAccount": default, "resources": [group(QUOTA)]}
    parent = ref(VERSION, "GlobalTenantResource", "named") | {"spec": spec}
    reserved = parent | {"spec": spec | {"serviceAccount": default | {"name": "copyhold"}}}
    offer = {"impersonation": default, "maxDuration": "1h", "resources": [{"targets": [QUOTA]}]}
    template = ref(VERSION, "GlobalResourcePermitTemplate", "named") | {"spec": offer}
    with running(Pod(access, tmp_path, pod, *LOCAL)) as controller:
        controller.told("running")
        eventually(lambda: "reserved namespace" in json.dumps(api.create(reserved, dryRun="All").body))
        api.create(parent).expect(201)
        api.create(template).expect(201)
        eventually(lambda: {conditions(api, each).get("Ready", ("",))[0] for each in (parent, template)} == {"True"}, timeout=60)
        assert controller.end() == 0


def test_a_strict_template_reports_that_its_webhook_is_refused(installed: tuple[Access, Api, Manifest], tmp_path: Path) -> None:
    """The API server calls no webhook for webhook configurations, so a restricted role simulates GKE Autopilot."""
    access, api, pod = installed
    role = api.get(ref("rbac.authorization.k8s.io/v1", "ClusterRole", "copyhold-stakater-v2")).expect(200).body
    (rule,) = [each for each in role["rules"] if "validatingwebhookconfigurations" in each["resources"]]
    rule["verbs"].remove("create")
    api.replace(role).expect(200)
    template, instance = v2_objects()
    template["spec"]["sync"]["mode"] = "strict"
    with running(Pod(access, tmp_path, pod, *LOCAL)) as controller:
        assert controller.told(REFUSED)["name"] == "copyhold-stakater-v2"
        controller.told("running")
        api.get(ref("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration", "copyhold")).expect(200)
        api.create(template).expect(201)
        api.create(instance).expect(201)
        eventually(lambda: conditions(api, instance).get("Synced") == ("True", "SyncActive"), timeout=60)
        assert "changes are only reverted" in str(api.get(instance).body["status"])
        eventually(lambda: conditions(api, template).get("EnforcementActive") == ("False", "WebhookInactive"))
        assert conditions(api, instance)["Ready"] == ("True", "Reconciled")
        assert controller.end() == 0
