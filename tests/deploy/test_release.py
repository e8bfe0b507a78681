"""A Helm release is installed, works with its own permissions, and is uninstalled completely."""

from collections.abc import Iterator
from pathlib import Path

import httpx
import pytest
import yaml

from copyhold.apis.kind import EVERY, NATIVE, kinds
from copyhold.manager.admission.policies import SELECTOR
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.deploy.release import CONFIG_MAPS, NAMESPACE, QUOTA, Pod, running, v2_objects
from tests.support.embedded import beside
from tests.support.helm import CHART, Helm, is_hook, named
from tests.support.ownership import hold_of
from tests.support.stage import GROUP, VERSION, group
from tests.support.timeouts import scaled

pytestmark = pytest.mark.soak


def test_release_is_installed_upgraded_and_uninstalled_and_keeps_parents_and_targets(
    server: Access, helm: Helm, tmp_path: Path
) -> None:
    with beside(server) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        helm = Helm(helm.program, tmp_path, own.access.kubeconfig(tmp_path / "administrator"))
        place = ("--namespace", NAMESPACE)
        helm.said("install", "copyhold", str(CHART), *place, "--create-namespace")
        eventually(lambda: [api.list(kind.api_version, kind.kind).expect(200) for kind in kinds()])
        deployment = api.get(ref("apps/v1", "Deployment", "copyhold", NAMESPACE)).expect(200).body
        manager = deployment["spec"]["template"]["spec"]
        outside = ("--listen", "127.0.0.1:0", "--admission-listen", "127.0.0.1:0", "--log-json")
        with running(Pod(own.access, tmp_path, manager, *outside)) as pod:
            _check_probes(pod, manager["containers"][0])
            _check_webhook_and_keys(api)
            parent = _distribute_quota(api)
            _check_upgrade_changes_nothing(helm, api, deployment)
            _run_uninstall_hook(own.access, api, helm, tmp_path, pod)
        assert "finalizers" not in api.get(parent).expect(200).body["metadata"]
        assert hold_of(api.get(ref("v1", "ResourceQuota", "bounds", "solar")).expect(200).body, parent) == "created"
        helm.said("uninstall", "copyhold", *place, "--no-hooks")
        _check_only_crds_remain(api)


def test_template_operator_api_groups_work_with_the_permissions_of_the_chart(server: Access, helm: Helm, tmp_path: Path) -> None:
    values = {"families": [family.value for family in EVERY - NATIVE], "templatesV2": {"additionalRules": [CONFIG_MAPS]}}
    with beside(server) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        helm = Helm(helm.program, tmp_path, own.access.kubeconfig(tmp_path / "administrator"))
        helm.said("install", "copyhold", str(CHART), "--namespace", NAMESPACE, "--create-namespace", *helm.given(values))
        eventually(lambda: [api.list(kind.api_version, kind.kind).expect(200) for kind in kinds(EVERY)])
        deployment = api.get(ref("apps/v1", "Deployment", "copyhold", NAMESPACE)).expect(200).body
        pod = deployment["spec"]["template"]["spec"]
        # No Pod runs behind the Service.
        pod["containers"][0]["args"] = [word for word in pod["containers"][0]["args"] if not word.startswith("--admission")]
        outside = ("--listen", "127.0.0.1:0", "--admission-url", "https://127.0.0.1:0", "--log-json")
        with running(Pod(own.access, tmp_path, pod, *outside)) as manager:
            manager.told("running")
            told = [
                *_v1_objects("templates.stakater.com", "v1"),
                *_v1_objects("tenantoperator.stakater.com", "legacy"),
                *v2_objects(),
            ]
            for manifest in told:
                # The webhook for instances sees a new Template only after a short delay.
                eventually(lambda manifest=manifest: api.create(manifest).expect(201))  # type: ignore[misc]
            for name in ("v1", "legacy", "v2"):
                found = eventually(lambda name=name: api.get(ref("v1", "ConfigMap", name, "default")).expect(200), timeout=60)  # type: ignore[misc]
                assert found.body["data"] == {"said": "hello"}
            for manifest in reversed(told):
                eventually(lambda manifest=manifest: api.delete(manifest).expect(200, 202))  # type: ignore[misc]
                eventually(lambda manifest=manifest: api.get(manifest).expect(404), timeout=60)  # type: ignore[misc]
            eventually(lambda: api.get(ref("v1", "ConfigMap", "v2", "default")).expect(404))
            assert manager.end() == 0


def _v1_objects(group: str, name: str) -> Iterator[Manifest]:
    """A Template and an instance of v1 or of the legacy API group."""
    target = ref("v1", "ConfigMap", name) | {"data": {"said": "${WORD}"}}
    yield ref(f"{group}/v1alpha1", "Template", name) | {"parameters": [{"name": "WORD"}], "resources": {"manifests": [target]}}
    spec = {"template": name, "sync": True, "parameters": [{"name": "WORD", "value": "hello"}]}
    yield ref(f"{group}/v1alpha1", "TemplateInstance", name, "default") | {"spec": spec}


def _check_probes(pod: Pod, container: Manifest) -> None:
    address = pod.told("listening")["address"]
    pod.told("running")
    for probe in ("livenessProbe", "readinessProbe"):
        path = container[probe]["httpGet"]["path"]
        assert httpx.get(f"http://{address}{path}", trust_env=False).status_code == 200, path
    assert container["livenessProbe"]["httpGet"]["path"] != container["readinessProbe"]["httpGet"]["path"]


def _check_webhook_and_keys(api: Api) -> None:
    """The webhook uses the release's Service, and any user can read the public signing keys but not the private ones."""
    hook = api.get(ref("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration", "copyhold")).expect(200).body
    (config,) = [webhook["clientConfig"] for webhook in hook["webhooks"]]
    service = api.get(ref("v1", "Service", config["service"]["name"], NAMESPACE)).expect(200).body
    assert config["service"]["namespace"] == NAMESPACE
    assert config["service"]["port"] in [port["port"] for port in service["spec"]["ports"]]
    assert config["caBundle"]
    anybody = api.as_user("anybody", groups=["system:authenticated"])
    anybody.get(ref("v1", "ConfigMap", "copyhold-permit-keys", NAMESPACE)).expect(200)
    anybody.get(ref("v1", "Secret", "copyhold-permit-keys", NAMESPACE)).expect(403)


def _distribute_quota(api: Api) -> Manifest:
    """Distribute a quota to a tenant's namespace with the default ServiceAccount, and return the parent."""
    api.create(ref(VERSION, "Tenant", "solar")).expect(201)
    space = ref("v1", "Namespace", "solar")
    space["metadata"]["labels"] = {f"{GROUP}/tenant": "solar"}
    # A new API server refuses namespaces until it knows the kind of a policy's parameters. This takes up to 30 seconds.
    eventually(lambda: api.create(space).expect(201), timeout=90)
    spec = {"scope": "Namespace", "resources": [group(QUOTA)]}
    parent: Manifest = api.create(ref(VERSION, "GlobalTenantResource", "baseline") | {"spec": spec}).expect(201).body

    def ready() -> bool:
        status = api.get(parent).expect(200).body.get("status") or {}
        told = (status.get("conditions") or [{}])[0]
        assert told.get("status") == "True", told
        account: Manifest = status["serviceAccount"]
        return account == {"name": "distributor", "namespace": NAMESPACE}

    eventually(ready, timeout=60)
    quota = api.get(ref("v1", "ResourceQuota", "bounds", "solar")).expect(200).body
    assert hold_of(quota, parent) == "created"
    return parent


def _check_upgrade_changes_nothing(helm: Helm, api: Api, before: Manifest) -> None:
    helm.said("upgrade", "copyhold", str(CHART), "--namespace", NAMESPACE)
    after = api.get(before).expect(200).body
    assert after["metadata"]["generation"] == before["metadata"]["generation"]


def _run_uninstall_hook(access: Access, api: Api, helm: Helm, folder: Path, manager: Pod) -> None:
    """Run the hook's Job as a process, because there is no kubelet. It scales the controller down and removes the finalizers."""
    hooks = [each for each in yaml.safe_load_all(helm.said("get", "hooks", "copyhold", "--namespace", NAMESPACE)) if each]
    assert all(is_hook(each) for each in hooks)
    job = named(hooks, "Job", "copyhold-uninstall")
    needed = [each for each in hooks if each["kind"] != "Job"]
    for manifest in needed:
        api.create(manifest).expect(201)
    with running(Pod(access, folder, job["spec"]["template"]["spec"])) as uninstall:
        eventually(lambda: api.get(ref("apps/v1", "Deployment", "copyhold", NAMESPACE)).body["spec"]["replicas"] == 0)
        assert manager.end() == 0
        assert uninstall.process.wait(scaled(90)) == 0, uninstall.text
    assert "kept: 1 parents" in uninstall.text
    api.get(named(hooks, "ClusterRoleBinding", "copyhold-uninstall")).expect(404)
    api.delete(named(hooks, "ServiceAccount", "copyhold-uninstall")).expect(200)


def _check_only_crds_remain(api: Api) -> None:
    """Also check that the release's namespace can be deleted."""
    for kind in ("ClusterRole", "ClusterRoleBinding"):
        found = api.list("rbac.authorization.k8s.io/v1", kind).expect(200).body["items"]
        assert [each["metadata"]["name"] for each in found if "copyhold" in each["metadata"]["name"]] == []
    for kind in ("ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"):
        assert api.list("admissionregistration.k8s.io/v1", kind, labelSelector=SELECTOR).expect(200).body["items"] == []
    for kind in ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"):
        assert api.list("admissionregistration.k8s.io/v1", kind).expect(200).body["items"] == []
    api.get(ref("apps/v1", "Deployment", "copyhold", NAMESPACE)).expect(404)
    assert len(api.list("apiextensions.k8s.io/v1", "CustomResourceDefinition").expect(200).body["items"]) == len(kinds())
    api.delete(ref("v1", "Namespace", NAMESPACE)).expect(200, 202)
    eventually(lambda: api.get(ref("v1", "Namespace", NAMESPACE)).expect(404), timeout=60)
