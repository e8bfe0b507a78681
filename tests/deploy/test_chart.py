"""The Helm chart matches the kustomize base, and each value has its effect."""

import json
import shutil
import subprocess
from collections.abc import Callable, Collection
from pathlib import Path
from typing import Any

import pytest
import yaml

from copyhold.apis.intent import Family
from copyhold.apis.kind import kinds
from copyhold.manager.cli.commands import run
from copyhold.manager.render.helm.binary import HelmLimits
from copyhold.manager.render.helm.pull.job import PullLimits
from copyhold.manager.render.wire import WorkerLimits
from copyhold.policy.defaults import IMPERSONATION
from copyhold.policy.memory import MIB, Budget, Share, divide
from tests.compatibility.recordings import each_release
from tests.deploy.values import CONSOLE, EVERYTHING, LEAST, SETS, UNLIMITED
from tests.helm.assets import HELM, MODULE
from tests.support.deploy.rendered import args, container, key
from tests.support.helm import CHART, Helm, Manifest, is_hook, named
from tests.support.manifests import manifests_in
from tests.support.programs import pinned
from tests.support.timeouts import scaled

DEPLOY = CHART.parent
FAMILIES = sorted(path.parent for path in DEPLOY.glob("families/*/kustomization.yaml"))
HELMS_OWN = ("app.kubernetes.io/instance", "app.kubernetes.io/version", "app.kubernetes.io/managed-by", "helm.sh/chart")

sets = pytest.mark.parametrize("values", [pytest.param(values, id=name) for name, values in SETS.items()])


def texts(folder: Path, left_out: Collection[str] = ()) -> dict[str, str]:
    """The content of each YAML file in a folder, by path."""
    found = (path for path in folder.rglob("*.yaml") if path.name not in left_out)
    return {str(path.relative_to(folder)): path.read_text() for path in found}


def built(kubectl: Path, folder: Path, components: list[str]) -> list[Manifest]:
    """The output of kustomize for the base with these components."""
    kustomization = {
        "apiVersion": "kustomize.config.k8s.io/v1beta1",
        "kind": "Kustomization",
        "resources": ["deploy/manager"],
        "components": [f"deploy/families/{component}" for component in components],
    }
    (folder / "deploy").mkdir()
    for each in ("manager", "families"):
        shutil.copytree(DEPLOY / each, folder / "deploy" / each)
    (folder / "kustomization.yaml").write_text(yaml.safe_dump(kustomization))
    done = subprocess.run(
        [str(kubectl), "kustomize", str(folder)], capture_output=True, text=True, timeout=scaled(60), check=False
    )
    assert done.returncode == 0, done.stderr
    return list(yaml.load_all(done.stdout, yaml.CSafeLoader))


# The chart and the kustomize base


@pytest.mark.parametrize("folder", ["manager", "families", "crds"])
def test_chart_files_are_up_to_date(folder: str) -> None:
    left_out = {"kustomization.yaml", "namespace.yaml"}
    assert texts(CHART / "files" / folder) == texts(DEPLOY / folder, left_out), "deploy/chart/files is stale: make chart"
    assert (CHART / "files/accounts-namespace.yaml").read_text() == (DEPLOY / "accounts-namespace.yaml").read_text()


@pytest.mark.parametrize("folder", [DEPLOY / "manager", *FAMILIES], ids=lambda folder: folder.name)
def test_a_kustomization_lists_every_file_of_its_folder(folder: Path) -> None:
    listed = yaml.safe_load((folder / "kustomization.yaml").read_text())["resources"]
    assert sorted(listed) == sorted(path.name for path in folder.iterdir() if path.name != "kustomization.yaml")


EVERY = ["stakater-v1", "stakater-legacy", "stakater-v2"]


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("families", "components"),
    [
        pytest.param([], [], id="native"),
        pytest.param(["stakater-legacy"], ["stakater-legacy", "account"], id="legacy"),
        pytest.param(["stakater-v2"], ["stakater-v2", "capsule"], id="v2 and Capsule's Tenants"),
        pytest.param(EVERY, ["stakater-v1", "stakater-legacy", "account", "stakater-v2"], id="every API group"),
    ],
)
def test_chart_and_kustomize_base_render_the_same_objects(
    helm: Helm, kubectl: Path, tmp_path: Path, families: list[str], components: list[str]
) -> None:
    """The comparison omits the namespaces, the CRDs, the hooks and Helm's own labels."""
    base = {key(each): each for each in built(kubectl, tmp_path, components) if key(each) != ("Namespace", "", "copyhold-system")}
    chart = {}
    tenants = {"tenants": "capsule"} if "capsule" in components else {}
    for each in helm.rendered({"crds": {"install": False}, "families": families, **tenants}):
        if is_hook(each) or each["kind"] == "Namespace":
            continue
        for label in HELMS_OWN:
            del each["metadata"]["labels"][label]
        if each["kind"] == "Deployment":
            del container([each])["imagePullPolicy"]  # the API server's default
        chart[key(each)] = each
    for found in (base, chart):  # the order of the flags does not matter
        container(list(found.values()))["args"].sort()
    assert sorted(chart) == sorted(base)
    assert [name for name in base if chart[name] != base[name]] == []


# Rendering


@pytest.mark.e2e
def test_helm_has_the_version_pinned_in_go_mod(helm: Helm) -> None:
    """The linker flags that set the version have no effect if they name the wrong module."""
    assert helm.said("version", "--template", "{{.Version}}") == f"v{pinned(MODULE, HELM)}"


@pytest.mark.e2e
@sets
def test_helm_lint_passes(helm: Helm, values: Manifest) -> None:
    assert "0 chart(s) failed" in helm.said("lint", "--strict", str(CHART), *helm.given(values))


@pytest.mark.e2e
@sets
def test_objects_are_unique_and_in_the_release_namespace(helm: Helm, values: Manifest) -> None:
    rendered = helm.rendered(values, namespace="elsewhere")
    keys = [key(each) for each in rendered]
    assert len(keys) == len(set(keys))
    assert {namespace for _, namespace, name in keys if not name.startswith("copyhold-impersonate")} <= {"", "elsewhere"}
    assert "copyhold-system" not in json.dumps([each for each in rendered if each["kind"] != "CustomResourceDefinition"])


@pytest.mark.e2e
@sets
def test_copyhold_run_accepts_the_arguments_of_the_deployment(helm: Helm, values: Manifest) -> None:
    command, *words = container(helm.rendered(values))["args"]
    assert command == "run"
    run.make_context("run", words).close()


@pytest.mark.e2e
def test_crds_have_the_resource_policy_keep(helm: Helm) -> None:
    rendered = helm.rendered({"families": EVERY})
    definitions = [each for each in rendered if each["kind"] == "CustomResourceDefinition"]
    assert len(definitions) == len(texts(DEPLOY / "crds"))
    assert {each["metadata"]["annotations"]["helm.sh/resource-policy"] for each in definitions} == {"keep"}


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("values", "words"),
    [
        pytest.param({"replica": 3}, ("replica",), id="a misspelt name"),
        pytest.param({"replicas": 0}, ("replicas",), id="no replica"),
        pytest.param({"permits": {"roles": {"reviewer": ["cluster-admin"]}}}, ("reviewer",), id="a role that is not allowed"),
        pytest.param(
            {"allowServiceAccounts": ["distributor"]}, ("allowServiceAccounts",), id="a ServiceAccount without a namespace"
        ),
        pytest.param({"notifications": {"secrets": ["team/slack"]}}, ("notifications",), id="a Secret of another namespace"),
        pytest.param({"families": ["stakater-v3"]}, ("families",), id="an unknown API group"),
        pytest.param({"uninstall": {"targets": "forget"}}, ("uninstall", "targets"), id="an unknown uninstall mode"),
        pytest.param(
            {"uninstall": {"targets": "remove", "permits": "keep"}},
            ("uninstall", "permits"),
            id="keeping permits while removing targets",
        ),
    ],
)
def test_invalid_value_is_refused_by_name(helm: Helm, values: Manifest, words: tuple[str, ...]) -> None:
    done = helm.run("template", "copyhold", str(CHART), *helm.given(values))
    assert done.returncode != 0
    assert all(word in done.stderr for word in words), done.stderr


# The effect of each value

Query = Callable[[list[Manifest]], Any]


def kinds_of(manifests: list[Manifest]) -> set[str]:
    return {each["kind"] for each in manifests}


def labels_of(name: str) -> Query:
    """The built-in roles that a ClusterRole is aggregated to."""

    def look(manifests: list[Manifest]) -> list[str]:
        prefix = "rbac.authorization.k8s.io/aggregate-to-"
        labels = named(manifests, "ClusterRole", name)["metadata"]["labels"]
        return sorted(label.removeprefix(prefix) for label in labels if label.startswith(prefix))

    return look


def rules_of(name: str) -> Query:
    return lambda manifests: named(manifests, "ClusterRole", name)["rules"]


def names(kind: str) -> Query:
    """The names of all objects of a kind."""
    return lambda manifests: {each["metadata"]["name"] for each in manifests if each["kind"] == kind}


def egress(manifests: list[Manifest]) -> list[int]:
    """The API server ports that the NetworkPolicy allows."""
    rules = named(manifests, "NetworkPolicy", "copyhold")["spec"]["egress"]
    return [port["port"] for port in rules[1]["ports"]]


def uninstall_args(manifests: list[Manifest]) -> list[str]:
    """The arguments of the uninstall Job."""
    found: list[str] = named(manifests, "Job", "copyhold-uninstall")["spec"]["template"]["spec"]["containers"][0]["args"]
    return found


def api_group_flags(manifests: list[Manifest]) -> list[str]:
    """The controller's flags for API groups."""
    return [word for word in args(manifests) if word.startswith(("--family", "--template", "--take-over"))]


def volume_size(manifests: list[Manifest]) -> str:
    """The size limit of the controller's emptyDir volume."""
    found: str = named(manifests, "Deployment", "copyhold")["spec"]["template"]["spec"]["volumes"][0]["emptyDir"]["sizeLimit"]
    return found


ACCOUNT = "--template-service-account=copyhold-system/copyhold-templates"
V2_ACCOUNT = "--template-v2-service-account=copyhold-system/copyhold-templates-v2"
NO_ACCOUNT = {"serviceAccount": {"create": False}}
RULES = [{"apiGroups": ["example.com"], "resources": ["widgets"], "verbs": ["*"]}]
WIDGETS = [{"apiGroup": "example.com", "resources": ["widgets"]}]
READ = ["get", "list", "watch"]


@pytest.mark.soak
@pytest.mark.parametrize(
    ("values", "look", "seen"),
    [
        pytest.param({"replicas": 3}, lambda all_: named(all_, "Deployment", "copyhold")["spec"]["replicas"], 3, id="replicas"),
        pytest.param({"image": {"tag": "x"}}, lambda all_: container(all_)["image"], "copyhold:x", id="tag"),
        pytest.param({"charts": {"allowDigestMismatch": True}}, lambda all_: "--allow-chart-digest-mismatch" in args(all_), True),
        pytest.param(
            {"admission": {"missingTemplate": "warn"}}, lambda all_: "--admission-missing-template=warn" in args(all_), True
        ),
        pytest.param({"maxTemplateSteps": 5 * 10**9}, lambda all_: "--max-template-steps=5000000000" in args(all_), True),
        pytest.param(
            {"image": {"repository": "a.example/b", "digest": f"sha256:{'0' * 64}"}},
            lambda all_: container(all_)["image"],
            f"a.example/b@sha256:{'0' * 64}",
            id="digest",
        ),
        pytest.param(
            {"watch": {"kinds": WIDGETS}},
            rules_of("copyhold-watch-more"),
            [{"apiGroups": ["example.com"], "resources": ["widgets"], "verbs": READ}],
            id="watched kinds",
        ),
        pytest.param(
            {"permits": {"kinds": WIDGETS, "bind": False}},
            rules_of("copyhold-permit-removal"),
            [{"apiGroups": ["example.com"], "resources": ["widgets"], "verbs": ["get", "patch", "delete"]}],
            id="kinds that the controller may revoke",
        ),
        pytest.param({}, labels_of("copyhold-permit-requester"), ["edit"], id="requesters"),
        pytest.param({}, labels_of("copyhold-permit-reviewer"), [], id="reviewers"),
        pytest.param({}, labels_of("copyhold-permit-template-author"), ["admin"], id="template authors"),
        pytest.param(
            {"permits": {"roles": {"requester": []}}},
            labels_of("copyhold-permit-requester"),
            [],
            id="requester role without aggregation",
        ),
        pytest.param(
            {"permits": {"roles": {"reviewer": ["admin", "edit"]}}},
            labels_of("copyhold-permit-reviewer"),
            ["admin", "edit"],
            id="reviewer role with aggregation",
        ),
        pytest.param({"networkPolicy": {"apiServerPorts": [16443]}}, egress, [16443], id="the port of the API server"),
        pytest.param(
            {"uninstall": {"targets": "remove"}},
            uninstall_args,
            ["uninstall", "--remove", "--yes", "--timeout=240", "--stop=copyhold", "--hook-job=copyhold-uninstall"],
            id="remove",
        ),
        pytest.param(
            {"uninstall": {"permits": "keep"}}, lambda manifests: uninstall_args(manifests)[-1], "--keep-permits", id="permits"
        ),
        pytest.param(
            {},
            uninstall_args,
            ["uninstall", "--keep-parents", "--yes", "--timeout=240", "--stop=copyhold", "--hook-job=copyhold-uninstall"],
            id="keep",
        ),
        pytest.param(
            {"serviceAccountGracePeriod": 0},
            lambda manifests: args(manifests)[-1],
            "--service-account-grace-period=0",
            id="no grace period",
        ),
        pytest.param(
            {"leaderElection": {"leaseDuration": "1m30s", "retryPeriod": "500ms"}},
            lambda manifests: [word for word in args(manifests) if word.startswith("--leader-election")],
            ["--leader-election-lease-duration=1m30s", "--leader-election-retry-period=500ms"],
            id="lease terms",
        ),
        pytest.param({"families": ["stakater-v1"]}, api_group_flags, ["--family=stakater-v1", ACCOUNT], id="v1"),
        pytest.param({"families": ["stakater-v2"]}, api_group_flags, ["--family=stakater-v2", V2_ACCOUNT], id="v2"),
        pytest.param(
            {"families": EVERY, "takeOver": True},
            api_group_flags,
            [*(f"--family={family}" for family in EVERY), ACCOUNT, V2_ACCOUNT, "--take-over"],
            id="every API group",
        ),
        pytest.param({"takeOver": True}, api_group_flags, [], id="nothing to take over"),
        pytest.param(
            {"families": EVERY, "templates": {"serviceAccount": {"existing": "a/b"}}, "templatesV2": NO_ACCOUNT},
            api_group_flags,
            [*(f"--family={family}" for family in EVERY), "--template-service-account=a/b"],
            id="an existing and a disabled ServiceAccount",
        ),
        pytest.param(
            {"families": ["stakater-v2"], "templatesV2": {"additionalRules": RULES}},
            rules_of("copyhold-templates-v2-more"),
            RULES,
            id="additional rules for v2",
        ),
        pytest.param(
            {"families": ["stakater-legacy"], "templates": {"additionalRules": RULES}},
            rules_of("copyhold-templates-more"),
            RULES,
            id="additional rules for the legacy group",
        ),
        pytest.param({}, volume_size, "16Mi", id="no charts"),
        pytest.param({"families": EVERY, "charts": {"room": "1Gi"}}, volume_size, "1Gi", id="volume size for charts"),
        pytest.param({"replicas": 1}, names("PodDisruptionBudget"), set(), id="a single replica may be evicted"),
        pytest.param({}, names("FlowSchema"), {"copyhold-leases", "copyhold-permits"}, id="flow schemas"),
        pytest.param(
            {"flowSchema": {"permitAccounts": ["a/b"]}},
            lambda all_: named(all_, "FlowSchema", "copyhold-permit-accounts")["spec"]["rules"][0]["subjects"],
            [{"kind": "ServiceAccount", "serviceAccount": {"namespace": "a", "name": "b"}}],
            id="ServiceAccounts of permits",
        ),
    ],
)
def test_value_changes_the_rendered_objects(helm: Helm, values: Manifest, look: Query, seen: Any) -> None:
    assert look(helm.rendered(values)) == seen


@pytest.mark.e2e
def test_no_cluster_role_reads_secrets_if_watch_secrets_is_false(helm: Helm) -> None:
    rendered = helm.rendered({"watch": {"secrets": False}})
    for each in rendered:
        if each["kind"] == "ClusterRole":
            verbs = {verb for rule in each.get("rules", ()) if "secrets" in rule.get("resources", ()) for verb in rule["verbs"]}
            assert verbs == ({"delete"} if each["metadata"]["name"] == "copyhold-cleanup" else set()), key(each)


@pytest.mark.soak
def test_default_service_account_is_created_or_existing_or_absent(helm: Helm) -> None:
    flag = "--default-service-account"
    made = helm.rendered(
        {"defaultServiceAccount": {"rules": [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]}]}}
    )
    assert f"{flag}=copyhold-system/distributor" in args(made)
    assert "distributor" in names("ServiceAccount")(made)
    aggregated = named(made, "ClusterRole", "copyhold-distributor-more")["metadata"]["labels"]
    selector = named(made, "ClusterRole", "copyhold-distributor")["aggregationRule"]["clusterRoleSelectors"][0]["matchLabels"]
    assert selector.items() <= aggregated.items()
    yours = helm.rendered({"defaultServiceAccount": {"existing": "platform/runner"}})
    assert f"{flag}=platform/runner" in args(yours)
    assert "distributor" not in names("ServiceAccount")(yours)
    without = helm.rendered({"defaultServiceAccount": {"create": False}})
    assert [word for word in args(without) if word.startswith(flag)] == []
    assert "distributor" not in names("ServiceAccount")(without)


@pytest.mark.soak
@pytest.mark.parametrize(
    ("family", "account"), [*((each, "copyhold-templates") for each in EVERY[:2]), (EVERY[2], "copyhold-templates-v2")]
)
def test_api_group_adds_only_its_crds_service_account_and_roles(helm: Helm, family: str, account: str) -> None:
    native, served = helm.rendered(), helm.rendered({"families": [family]})
    groups = {each["spec"]["group"] for each in served if each["kind"] == "CustomResourceDefinition"}
    assert groups == {"copyhold.dev"} | {kind.group for kind in kinds(frozenset({Family(family)}))}
    assert names("ServiceAccount")(served) - names("ServiceAccount")(native) == {account}
    roles = names("ClusterRole")(served) - names("ClusterRole")(native)
    users = {role for role in roles if role.startswith("template-operator-")}
    assert {role for role in roles - users if not role.startswith(account)} == {f"copyhold-{family}"}
    assert len(users) == 2 * len(groups - {"copyhold.dev"}) * len(kinds(frozenset({Family(family)})))
    bare = helm.rendered({"families": [family], "familyRoles": False})
    assert names("ClusterRole")(served) - names("ClusterRole")(bare) == users


@pytest.mark.e2e
@pytest.mark.parametrize(
    "values", [{"serviceAccount": {"existing": "a/b"}}, {"serviceAccount": {"create": False}}], ids=["another", "none"]
)
def test_existing_or_disabled_service_account_gets_no_objects(helm: Helm, values: Manifest) -> None:
    given = {
        "families": EVERY,
        "templates": values | {"additionalRules": RULES},
        "templatesV2": values | {"additionalRules": RULES},
    }
    rendered = helm.rendered(given)
    assert [each for each in rendered if each["metadata"]["name"].startswith("copyhold-templates")] == []


@pytest.mark.e2e
def test_disabled_objects_are_not_rendered(helm: Helm) -> None:
    gone = {"NetworkPolicy", "PodDisruptionBudget", "PriorityClass", "FlowSchema", "Job", "CustomResourceDefinition"}
    assert gone <= kinds_of(helm.rendered())
    assert not gone & kinds_of(helm.rendered(LEAST))
    assert "priorityClassName" not in named(helm.rendered(LEAST), "Deployment", "copyhold")["spec"]["template"]["spec"]


@pytest.mark.e2e
def test_cert_manager_certificate_is_issued_for_the_service_and_mounted(helm: Helm) -> None:
    rendered = helm.rendered(EVERYTHING)
    certificate = named(rendered, "Certificate", "copyhold-admission")["spec"]
    assert "copyhold-admission.copyhold-system.svc" in certificate["dnsNames"]
    assert certificate["issuerRef"] == {"kind": "Issuer", "name": "copyhold-admission-ca"}
    assert named(rendered, "Issuer", "copyhold-admission")["spec"] == {"selfSigned": {}}
    pod = named(rendered, "Deployment", "copyhold")["spec"]["template"]["spec"]
    (volume,) = [each for each in pod["volumes"] if each.get("secret")]
    (mount,) = [each for each in pod["containers"][0]["volumeMounts"] if each["name"] == volume["name"]]
    assert volume["secret"]["secretName"] == certificate["secretName"]
    assert f"--admission-certificate={mount['mountPath']}" in args(rendered)
    issuer = {"admission": {"certManager": {"enabled": True, "issuerRef": {"name": "ours", "kind": "ClusterIssuer"}}}}
    assert "Issuer" not in kinds_of(helm.rendered(issuer))


@pytest.mark.e2e
@pytest.mark.parametrize(("secrets", "ports"), [([], [443, 6443]), (["slack", "archive"], [443, 6443, 3128])])
def test_receivers_get_a_flag_and_open_ports(helm: Helm, secrets: list[str], ports: list[int]) -> None:
    rendered = helm.rendered({"notifications": {"secrets": secrets, "ports": [443, 3128]}})
    flags = [each.removeprefix("--notification-secret=") for each in args(rendered) if "notification" in each]
    egress = named(rendered, "NetworkPolicy", "copyhold")["spec"]["egress"][-1]
    assert (flags, [port["port"] for port in egress["ports"]]) == (secrets, ports)


@pytest.mark.e2e
@pytest.mark.parametrize(("name", "flags"), [("", []), ("prod eu-1", ["--cluster-name=prod eu-1"])])
def test_the_name_of_the_cluster_is_a_flag(helm: Helm, name: str, flags: list[str]) -> None:
    assert [each for each in args(helm.rendered({"notifications": {"clusterName": name}})) if "cluster-name" in each] == flags


@pytest.mark.e2e
def test_an_upgrade_does_not_touch_the_rules_of_aggregated_roles(helm: Helm) -> None:
    """With `rules: []`, helm 3 clears the permissions for a moment, and helm 4 fails with a conflict."""
    aggregated = [each for each in helm.rendered(EVERYTHING) if "aggregationRule" in each]
    assert aggregated
    assert [each["metadata"]["name"] for each in aggregated if "rules" in each] == []


@pytest.mark.e2e
def test_service_monitor_selects_the_metrics_service(helm: Helm) -> None:
    rendered = helm.rendered(EVERYTHING)
    monitor = named(rendered, "ServiceMonitor", "copyhold")["spec"]
    wanted = monitor["selector"]["matchLabels"].items()
    (service,) = [each for each in rendered if each["kind"] == "Service" and wanted <= each["metadata"]["labels"].items()]
    assert monitor["endpoints"][0]["port"] in {port["name"] for port in service["spec"]["ports"]}
    assert monitor["endpoints"][0]["honorLabels"] is True, "the alerts need the namespace of the parent, not that of the Pod"


# The Pod


@pytest.mark.e2e
@sets
def test_ports_of_the_pod_services_and_network_policy_match(helm: Helm, values: Manifest) -> None:
    rendered = [each for each in helm.rendered(values) if each["metadata"]["name"] != "copyhold-console"]
    pod = named(rendered, "Deployment", "copyhold")["spec"]["template"]
    ports = {port["name"]: port["containerPort"] for port in pod["spec"]["containers"][0]["ports"]}
    assert f"--admission-listen=:{ports['admission']}" in args(rendered)
    for service in (each for each in rendered if each["kind"] == "Service"):
        assert service["spec"]["selector"].items() <= pod["metadata"]["labels"].items()
        assert {port["targetPort"] for port in service["spec"]["ports"]} <= ports.keys()
    for policy in (each for each in rendered if each["kind"] == "NetworkPolicy"):
        open_ports = {port["port"] for rule in policy["spec"]["ingress"] for port in rule["ports"]}
        assert open_ports == set(ports.values())


@pytest.mark.e2e
@sets
def test_every_container_has_a_restricted_security_context(helm: Helm, values: Manifest) -> None:
    rendered = helm.rendered(values)
    pods = [each["spec"]["template"]["spec"] for each in rendered if each["kind"] in ("Deployment", "Job")]
    for pod in pods:
        assert pod["securityContext"]["runAsNonRoot"] is True
        ids = {name: value for name, value in pod["securityContext"].items() if name in ("runAsUser", "runAsGroup", "fsGroup")}
        assert ids == values.get("podSecurityContext", {}), "OpenShift refuses a fixed ID"
        assert pod["securityContext"]["seccompProfile"] == {"type": "RuntimeDefault"}
        for each in pod["containers"]:
            assert each["securityContext"] == {
                "allowPrivilegeEscalation": False,
                "readOnlyRootFilesystem": True,
                "capabilities": {"drop": ["ALL"]},
            }
            assert each["resources"]["limits"].keys() == {"memory"}


@pytest.mark.e2e
@pytest.mark.parametrize(("version", "accepted"), [("1.30.14", False), ("v1.31.0-eks-a737599", True)])
def test_the_chart_needs_kubernetes_1_31(helm: Helm, version: str, *, accepted: bool) -> None:
    done = helm.run("template", "copyhold", str(CHART), "--kube-version", version)
    assert (done.returncode == 0, "requires kubeVersion" in done.stderr) == (accepted, not accepted)


@pytest.mark.soak
@each_release("values.yaml")
@pytest.mark.parametrize(
    "added",
    [
        {},
        {"notifications": {"secrets": ["slack"]}, "grafanaDashboard": {"enabled": True}},
        {"console": CONSOLE},
        {"console": CONSOLE | {"oidc": CONSOLE["oidc"] | {"clientSecretRef": {"name": "oidc"}}, "ingress": {"enabled": True}}},
    ],
)
def test_an_upgrade_that_reuses_the_released_values_gets_the_new_defaults_but_no_limit(
    helm: Helm, tmp_path: Path, recording: Path, added: Manifest
) -> None:
    """`helm upgrade --reuse-values` replaces the chart's defaults by the values of the installed release."""
    chart = shutil.copytree(CHART, tmp_path / "chart")
    shutil.copy(recording, chart / "values.yaml")
    values = {"networkPolicy": {"apiServerPorts": [6443]}, "resources": {"limits": {"memory": "1Gi"}}} | added
    text = helm.said("template", "copyhold", str(chart), "--namespace", "copyhold-system", *helm.given(values))
    assert manifests_in(text) == helm.rendered(values | UNLIMITED)


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("port", "sysctls"), [(10250, []), (443, [{"name": "net.ipv4.ip_unprivileged_port_start", "value": "443"}])]
)
def test_the_webhook_port_is_a_value(helm: Helm, port: int, sysctls: list[Manifest]) -> None:
    """A container without root and capabilities needs a sysctl to bind a port below 1024."""
    rendered = helm.rendered({"admission": {"port": port}})
    assert f"--admission-listen=:{port}" in args(rendered)
    assert container(rendered)["ports"][0] == {"name": "admission", "containerPort": port}
    pod = named(rendered, "Deployment", "copyhold")["spec"]["template"]["spec"]
    assert pod["securityContext"].get("sysctls", []) == sysctls


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("values", "limit"),
    [
        ({}, "1Gi"),
        ({"families": ["stakater-v2"]}, "2Gi"),
        ({"families": ["stakater-v2"], "resources": {"limits": {"memory": "3Gi"}}}, "3Gi"),
    ],
)
def test_memory_limit_is_enough_for_the_child_processes(helm: Helm, values: Manifest, limit: str) -> None:
    """With the default values, each child process gets as much memory as it gets outside a container."""
    rendered = helm.rendered(values)
    assert container(rendered)["resources"]["limits"] == {"memory": limit}
    (volume,) = named(rendered, "Deployment", "copyhold")["spec"]["template"]["spec"]["volumes"]
    files, charts = int(volume["emptyDir"]["sizeLimit"].removesuffix("Mi")) * MIB, int("families" in values)
    wanted = Budget(Share(1, WorkerLimits().memory), Share(charts, HelmLimits().data), Share(2 * charts, PullLimits().memory))
    assert divide(int(limit.removesuffix("Gi")) << 30, wanted, files) == wanted


@pytest.mark.e2e
@pytest.mark.parametrize(("limits", "rendered"), [({"memory": "1Gi"}, {"memory": "1Gi"}), (None, None)])
def test_the_memory_limit_of_the_user_is_kept(helm: Helm, limits: Manifest | None, rendered: Manifest | None) -> None:
    values = {"families": ["stakater-v2"], "resources": {"limits": limits}}
    assert container(helm.rendered(values))["resources"].get("limits") == rendered


@pytest.mark.e2e
@pytest.mark.parametrize("name", ["123", "no"])
def test_a_namespace_that_looks_like_another_type_stays_a_string(helm: Helm, name: str) -> None:
    rendered = helm.rendered(EVERYTHING, namespace=name)
    assert {each["metadata"].get("namespace", name) for each in rendered} == {name, "copyhold-accounts", "default", "kube-system"}
    assert named(rendered, "ClusterRoleBinding", "copyhold-distributor")["subjects"][0]["namespace"] == name
    assert f"--default-service-account={name}/distributor" in args(rendered)


@pytest.mark.e2e
def test_the_controller_knows_its_limit_of_impersonation(helm: Helm) -> None:
    def entries(values: Manifest) -> list[str]:
        flags = (each.partition("=") for each in args(helm.rendered(values, namespace="tools")))
        return [value for name, _, value in flags if name == "--may-impersonate"]

    limit = {"impersonation": {"namespaces": ["platform"], "serviceAccounts": ["*/runner"]}}
    assert entries(limit) == ["tools/copyhold", "platform/*", "*/runner"]
    assert entries({}) == ["tools/copyhold", *IMPERSONATION]
    assert entries(UNLIMITED) == entries(limit | {"rbac": {"create": False}}) == ["*/*"]
