"""The chart values for the controller's Pods, its ServiceAccount and its permissions."""

import shutil
from itertools import product
from pathlib import Path

import pytest
import yaml

from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, NATIVE
from copyhold.manager.admission.sync import policies
from tests.deploy.values import EVERYTHING, LIMITED
from tests.support.controller_rbac import CONTROLLER_POLICIES, FOLDER, UNLIMITED
from tests.support.helm import CHART, Helm, Manifest, named

RBAC = "rbac.authorization.k8s.io/v1"
HOME = "copyhold-system"
NO_LISTS = {"impersonation": {"namespaces": [], "serviceAccounts": []}}


def pod_of(manifests: list[Manifest]) -> Manifest:
    return named(manifests, "Deployment", "copyhold")["spec"]["template"]["spec"]


def granted(manifests: list[Manifest], verb: str, resource: str, account: str = "copyhold") -> set[str]:
    """The objects on which the controller has a verb, as NAMESPACE/NAME with `*` for any."""
    found = set()
    for binding in manifests:
        if {"kind": "ServiceAccount", "name": account, "namespace": HOME} in binding.get("subjects", ()):
            namespace, role = binding["metadata"].get("namespace", "*"), binding["roleRef"]
            nearby = [each for each in manifests if each["metadata"].get("namespace", namespace) == namespace]
            for rule in named(nearby, role["kind"], role["name"]).get("rules") or ():
                if verb in rule["verbs"] and resource in rule["resources"]:
                    found |= {f"{namespace}/{name}" for name in rule.get("resourceNames", "*")}
    return found


@pytest.mark.parametrize("family", list(Family))
@pytest.mark.parametrize("resource", ["validatingadmissionpolicies", "validatingadmissionpolicybindings"])
def test_the_roles_name_exactly_the_admission_policies_of_the_controller(family: Family, resource: str) -> None:
    folders = ["manager"] if family is Family.NATIVE else ["manager", f"families/{family}"]
    texts = [(CHART.parent / folder / "role-manager.yaml").read_text() for folder in folders]
    manifests = [each for text in texts for each in yaml.safe_load_all(text)]
    own = {f"*/{policy.name}" for policy in policies(manager_namespace=HOME, families=NATIVE | {family})}
    for verb in ("create", "update", "patch", "delete"):
        assert granted(manifests, verb, resource) == own


@pytest.mark.soak
@pytest.mark.parametrize(
    ("values", "allowed"),
    [
        (NO_LISTS, {f"{HOME}/distributor"}),
        ({"impersonation": None}, {f"{HOME}/distributor"}),
        ({}, {f"{HOME}/distributor", "copyhold-accounts/*", "*/copyhold-runner"}),
        (
            {"impersonation": {"namespaces": ["a", "123"], "serviceAccounts": ["b/x", "b/no", "*/z"]}},
            {f"{HOME}/distributor", "a/*", "123/*", "b/x", "b/no", "*/z"},
        ),
        (
            {
                **NO_LISTS,
                "defaultServiceAccount": {"existing": "platform/default"},
                "allowServiceAccounts": ["kube-system/replicator"],
                "families": sorted(str(family) for family in EVERY - NATIVE),
            },
            {"platform/default", "kube-system/replicator", f"{HOME}/copyhold-templates", f"{HOME}/copyhold-templates-v2"},
        ),
    ],
)
def test_limited_impersonation_allows_only_the_configured_service_accounts(helm: Helm, values: Manifest, allowed: set) -> None:
    rendered = helm.rendered(values)
    assert granted(rendered, "impersonate", "serviceaccounts") == {f"{HOME}/copyhold", f"{HOME}/copyhold-restarter", *allowed}
    assert named(rendered, "ValidatingAdmissionPolicyBinding", "copyhold-controller-bindings")


@pytest.mark.soak
@pytest.mark.parametrize(
    "value", [{"serviceAccounts": ["*/*"]}, NO_LISTS["impersonation"] | {"limited": False}], ids=["switched off", "reused"]
)
def test_without_the_limit_the_controller_has_the_permissions_of_the_test_fixtures(helm: Helm, value: Manifest) -> None:
    rendered = helm.rendered({"impersonation": value})
    assert granted(rendered, "impersonate", "serviceaccounts") == {"*/*", f"{HOME}/copyhold-restarter"}
    rules = [
        rule for name in ("copyhold-manager", "copyhold-permit-removal") for rule in named(rendered, "ClusterRole", name)["rules"]
    ]
    assert all(rule in rules for rule in UNLIMITED["rules"])
    assert not {each["metadata"]["name"] for each in rendered} & {each["metadata"]["name"] for each in CONTROLLER_POLICIES}


def test_a_policy_confines_each_write_to_a_common_kind() -> None:
    role = next(yaml.safe_load_all((FOLDER / "role-permits.yaml").read_text()))
    operations = {"create": "CREATE", "patch": "UPDATE", "delete": "DELETE"}
    writes = {
        (group, resource, operations[verb])
        for rule in role["rules"][1:]
        for group, resource, verb in product(rule["apiGroups"], rule["resources"], set(rule["verbs"]) - {"get", "bind"})
    }
    policies = (
        named(CONTROLLER_POLICIES, "ValidatingAdmissionPolicy", f"copyhold-controller-{word}") for word in ("targets", "timers")
    )
    rules = (rule for policy in policies for rule in policy["spec"]["matchConstraints"]["resourceRules"])
    assert {each for rule in rules for each in product(rule["apiGroups"], rule["resources"], rule["operations"])} == writes


@pytest.mark.soak
@pytest.mark.parametrize("create", [True, False])
def test_every_reference_to_the_service_account_uses_its_name(helm: Helm, create: bool) -> None:
    account = {"create": create, "name": "123", "annotations": {"role": "x"}, "labels": {"team": "a"}}
    rendered = helm.rendered(EVERYTHING | {"serviceAccount": account, "tenants": "capsule"} | LIMITED)
    accounts = {each["metadata"]["name"]: each["metadata"] for each in rendered if each["kind"] == "ServiceAccount"}
    subjects = [subject for each in rendered for subject in each.get("subjects", ())]
    flows = [each["spec"]["rules"][0] for each in rendered if each["kind"] == "FlowSchema"]
    subjects += [subject["serviceAccount"] for flow in flows for subject in flow["subjects"]]
    assert pod_of(rendered)["serviceAccountName"] == "123"
    policies = str([each for each in rendered if each["kind"] == "ValidatingAdmissionPolicy"])
    assert (f"{HOME}:123'" in policies.replace("\\", ""), f"{HOME}:copyhold'" in policies.replace("\\", "")) == (True, False)
    assert "copyhold" not in {*accounts, *(subject["name"] for subject in subjects)}
    assert granted(rendered, "update", "leases", "123") == {f"{HOME}/*"}
    assert ("123" in accounts) is create
    if create:
        assert (accounts["123"]["annotations"], accounts["123"]["labels"]["team"]) == ({"role": "x"}, "a")


@pytest.mark.soak
@pytest.mark.parametrize("account", [{"automountServiceAccountToken": False}, {"create": False}])
def test_the_pods_mount_the_token_whatever_the_service_account_says(helm: Helm, account: Manifest) -> None:
    assert pod_of(helm.rendered({"serviceAccount": account}))["automountServiceAccountToken"] is True


@pytest.mark.soak
def test_without_rbac_there_are_no_roles_and_no_uninstall_job(helm: Helm) -> None:
    rendered = helm.rendered(EVERYTHING | {"rbac": {"create": False}, "uninstall": {}, "tenants": "capsule"} | LIMITED)
    assert [each["metadata"]["name"] for each in rendered if each["apiVersion"] in (RBAC, "batch/v1")] == []
    assert named(rendered, "ServiceAccount", "copyhold")


@pytest.mark.soak
def test_extra_volumes_are_added_to_those_of_the_chart(helm: Helm) -> None:
    pod = pod_of(helm.rendered(EVERYTHING))
    assert [volume["name"] for volume in pod["volumes"]] == ["tmp", "certificate", "ca"]
    assert [mount["name"] for mount in pod["containers"][0]["volumeMounts"]] == ["tmp", "certificate", "ca"]


@pytest.mark.soak
def test_probe_values_are_merged_into_the_defaults(helm: Helm) -> None:
    probes = {
        "livenessProbe": {"periodSeconds": 20},
        "readinessProbe": {"tcpSocket": {"port": "health"}},
        "startupProbe": {"failureThreshold": 30},
    }
    (container,) = pod_of(helm.rendered(probes))["containers"]
    healthz = {"httpGet": {"path": "/healthz", "port": "health"}, "timeoutSeconds": 5}
    assert container["livenessProbe"] == healthz | {"periodSeconds": 20, "failureThreshold": 6}
    assert container["startupProbe"] == healthz | {"failureThreshold": 30}
    assert container["readinessProbe"] == {"tcpSocket": {"port": "health"}, "periodSeconds": 5, "timeoutSeconds": 5}


@pytest.mark.soak
@pytest.mark.parametrize(
    ("strategy", "expected"),
    [({}, {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}), ({"type": "Recreate"},) * 2],
)
def test_on_the_host_network_an_update_needs_no_free_node(helm: Helm, strategy: Manifest, expected: Manifest) -> None:
    rendered = helm.rendered({"hostNetwork": True, "healthPort": 18080, "strategy": strategy})
    pod = pod_of(rendered)
    assert named(rendered, "Deployment", "copyhold")["spec"]["strategy"] == expected
    assert (pod["hostNetwork"], pod["dnsPolicy"]) == (True, "ClusterFirstWithHostNet")
    assert [port["containerPort"] for port in pod["containers"][0]["ports"]] == [9443, 18080]
    assert "--listen=:18080" in pod["containers"][0]["args"]


@pytest.mark.soak
def test_with_template_instances_a_new_pod_runs_before_an_old_one_stops(helm: Helm) -> None:
    rendered = helm.rendered({"families": ["stakater-v2"], "replicas": 4})
    assert named(rendered, "Deployment", "copyhold")["spec"]["strategy"]["rollingUpdate"] == {"maxUnavailable": 0}


@pytest.mark.soak
@pytest.mark.parametrize(
    ("values", "message"),
    [
        ({"impersonation": {"namespaces": ["kube-system"]}}, "impersonation.namespaces: kube-system has privileged"),
        ({"impersonation": {"serviceAccounts": ["deployer"]}}, "serviceAccounts"),
        ({"serviceAccount": {"name": "distributor"}}, "serviceAccount.name: the chart uses the name distributor"),
        ({"rbac": {"create": False}, "uninstall": {"targets": "remove"}}, "set rbac.create to true"),
        ({"hostNetwork": True, "admission": {"port": 443}}, "admission.port: with hostNetwork"),
        ({"healthPort": 9443}, "(healthPort)"),
        ({"extraVolumes": [{"name": "tmp", "emptyDir": {}}]}, "extraVolumes: the chart uses the name tmp"),
    ],
)
def test_values_that_cannot_work_are_refused(helm: Helm, values: Manifest, message: str) -> None:
    assert message in helm.run("template", "copyhold", str(CHART), *helm.given(values)).stderr


@pytest.mark.soak
@pytest.mark.parametrize("enabled", [True, False])
def test_the_chart_works_as_a_conditional_subchart(helm: Helm, tmp_path: Path, enabled: bool) -> None:
    shutil.copytree(CHART, tmp_path / "charts/copyhold")
    dependency = {"name": "copyhold", "version": "*", "condition": "copyhold.enabled"}
    (tmp_path / "Chart.yaml").write_text(
        yaml.safe_dump({"apiVersion": "v2", "name": "platform", "version": "1.0.0", "dependencies": [dependency]})
    )
    text = helm.said("template", "platform", str(tmp_path), *helm.given({"copyhold": {"enabled": enabled}}))
    assert ("kind: Deployment" in text) is enabled


@pytest.mark.soak
@pytest.mark.parametrize("value", [True, False])
def test_reused_values_of_earlier_releases_change_nothing(helm: Helm, value: bool) -> None:
    assert helm.rendered({"confirmDataDeletion": value, "leaveUnconfirmedData": value}) == helm.rendered()


@pytest.mark.soak
def test_an_empty_retention_leaves_the_default_to_the_controller(helm: Helm) -> None:
    assert "--permit-keep-for=0s" in pod_of(helm.rendered({"permits": {"keepFor": "0s"}}))["containers"][0]["args"]
    assert "--permit-keep-for" not in str(pod_of(helm.rendered({"permits": {"keepFor": ""}})))


@pytest.mark.soak
def test_the_limit_of_a_tenants_targets_is_passed_as_an_integer(helm: Helm) -> None:
    assert "--max-tenant-targets=2000000" in pod_of(helm.rendered({"maxTenantTargets": 2_000_000}))["containers"][0]["args"]
