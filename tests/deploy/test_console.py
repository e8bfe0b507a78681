"""The shared console in the Helm chart: its objects, their separation from the controller, and the checks of its values."""

import json
import socket
import subprocess
import sys
from pathlib import Path

import httpx
import pytest
import yaml

from tests.deploy.values import CONSOLE, EVERYTHING, FULL_CONSOLE
from tests.realserver.access import Access
from tests.support.api import Api, eventually, ref
from tests.support.deploy.rendered import args, key
from tests.support.embedded import beside
from tests.support.helm import CHART, Helm, Manifest, is_hook, named
from tests.support.process import ROOT, environment
from tests.support.tether import tethered
from tests.support.timeouts import scaled

pytestmark = pytest.mark.soak

NAME = "copyhold-console"
ROUTE = {"enabled": True, "parentRefs": [{"name": "public", "namespace": "gateways"}], "annotations": {"note": "x"}}


def pod_of(rendered: list[Manifest], name: str = NAME) -> Manifest:
    """The Pod template of a Deployment."""
    found: Manifest = named(rendered, "Deployment", name)["spec"]["template"]
    return found


def mounted(rendered: list[Manifest]) -> dict[str, tuple[str, str, str]]:
    """The kind, name and key of the source of each file that is mounted in the console's container."""
    pod = pod_of(rendered)["spec"]
    folders = {mount["name"]: mount["mountPath"] for mount in pod["containers"][0]["volumeMounts"] if "subPath" not in mount}
    return {
        f"{folders[volume['name']]}/{item['path']}": (kind, source.get("name") or source["secretName"], item["key"])
        for volume in pod["volumes"]
        for kind, source in volume.items()
        if kind in ("configMap", "secret")
        for item in source["items"]
    }


def flags(rendered: list[Manifest]) -> dict[str, list[str]]:
    """The values of each flag of the console."""
    found: dict[str, list[str]] = {}
    for word in pod_of(rendered)["spec"]["containers"][0]["args"][1:]:
        flag, _, value = word.partition("=")
        found.setdefault(flag, []).append(value)
    return found


def test_the_console_adds_its_objects_and_one_flag_of_the_controller(helm: Helm) -> None:
    before, after = helm.rendered(), helm.rendered({"console": CONSOLE})
    assert helm.rendered({"console": FULL_CONSOLE | {"enabled": False}}) == before
    added = [each for each in after if each["metadata"]["name"] == NAME]
    assert sorted(each["kind"] for each in added) == ["ConfigMap", "Deployment", "NetworkPolicy", "Service", "ServiceAccount"]
    assert not any(is_hook(each) or "helm.sh/resource-policy" in json.dumps(each) for each in added)
    args(after).remove("--console-url=https://permits.example.com")
    assert {key(each): each for each in after if each not in added} == {key(each): each for each in before}


def test_the_console_has_no_credentials_for_the_cluster(helm: Helm) -> None:
    rendered = helm.rendered(EVERYTHING)
    pod = pod_of(rendered)["spec"]
    assert (pod["serviceAccountName"], pod["automountServiceAccountToken"]) == (NAME, False)
    assert named(rendered, "ServiceAccount", NAME)["automountServiceAccountToken"] is False
    assert NAME not in json.dumps([each for each in rendered if each["kind"].endswith("Binding")])
    assert "users" not in yaml.safe_load(named(rendered, "ConfigMap", NAME)["data"]["kubeconfig"])


def test_no_selector_matches_both_the_console_and_the_controller(helm: Helm) -> None:
    """The controller's NetworkPolicy selects by `app.kubernetes.io/name` alone, and `podLabels` cannot change that label."""
    rendered = helm.rendered(EVERYTHING | {"affinity": {}})
    console, controller = pod_of(rendered), pod_of(rendered, "copyhold")
    (apart,) = controller["spec"]["affinity"]["podAntiAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"]
    selectors = [("copyhold", apart["podAffinityTerm"]["labelSelector"])]
    for field in ("selector", "podSelector"):
        selectors += [(each["metadata"]["name"], each["spec"][field]) for each in rendered if field in each.get("spec", {})]
    assert len(selectors) == 10
    for owner, selector in selectors:
        wanted = selector.get("matchLabels", selector).items()
        assert (wanted <= console["metadata"]["labels"].items()) == (owner == NAME), owner
        assert owner != NAME or not wanted <= controller["metadata"]["labels"].items()


def test_the_values_become_flags_and_files(helm: Helm) -> None:
    """No file has a `subPath`, so the kubelet updates a rotated client secret."""
    rendered = helm.rendered(EVERYTHING)
    given, files = flags(rendered), mounted(rendered)
    assert {flag: [files.get(value, value) for value in values] for flag, values in given.items()} == {
        "--address": ["::"],
        "--port": ["8080"],
        "--external-url": ["https://permits.example.com:8443"],
        "--oidc-issuer": ["https://login.example.com:5556/dex"],
        "--oidc-client-id": ["copyhold"],
        "--oidc-client-secret-file": [("secret", "oidc", "secret")],
        "--oidc-ca-file": [("configMap", "issuer-ca", "ca.crt")],
        "--oidc-scope": ["email", "groups"],
        "--oidc-token": ["access"],
        "--max-sessions": ["50"],
        "--cluster-name": ["prod"],
        "--namespace": ["shop", "payments"],
        "--keys-namespace": ["copyhold-system"],
        "--kubeconfig": [("configMap", NAME, "kubeconfig")],
    }
    assert "--console-url=https://permits.example.com:8443" in args(rendered)


@pytest.mark.parametrize(
    ("given", "server", "authority"),
    [
        ({}, "https://kubernetes.default.svc", ("configMap", "kube-root-ca.crt", "ca.crt")),
        ({"url": "https://proxy.example.com", "caConfigMap": "ca"}, "https://proxy.example.com", ("configMap", "ca", "ca.crt")),
        ({"url": "https://proxy.example.com"}, "https://proxy.example.com", None),
    ],
)
def test_the_kubeconfig_names_the_api_server_and_its_ca(
    helm: Helm, given: Manifest, server: str, authority: tuple[str, str, str] | None
) -> None:
    """A change of the server restarts the Pod. Without a CA, the system's CAs are used."""
    rendered = helm.rendered({"console": CONSOLE | {"apiServer": given}})
    cluster = yaml.safe_load(named(rendered, "ConfigMap", NAME)["data"]["kubeconfig"])["clusters"][0]["cluster"]
    path = cluster.get("certificate-authority")
    assert (cluster["server"], path and mounted(rendered)[path]) == (server, authority)
    assert (pod_of(rendered)["metadata"] == pod_of(helm.rendered({"console": CONSOLE}))["metadata"]) == (not given)


@pytest.mark.parametrize(
    ("console", "peers", "ports"),
    [(CONSOLE, None, [443, 6443]), (FULL_CONSOLE, FULL_CONSOLE["networkPolicy"]["from"], [443, 6443, 5556, 7443, 3128])],
)
def test_the_network_policy_allows_the_ports_of_the_urls(
    helm: Helm, console: Manifest, peers: list[Manifest] | None, ports: list[int]
) -> None:
    rendered = helm.rendered({"console": console})
    policy, (container,) = named(rendered, "NetworkPolicy", NAME)["spec"], pod_of(rendered)["spec"]["containers"]
    (ingress,), (port,) = policy["ingress"], container["ports"]
    assert (ingress.get("from"), ingress["ports"]) == (peers, [{"protocol": "TCP", "port": port["containerPort"]}])
    assert [[each["port"] for each in rule["ports"]] for rule in policy["egress"]] == [[53, 53, 5353, 5353], ports]
    assert flags(rendered)["--port"] == [str(port["containerPort"])]
    assert named(rendered, "Service", NAME)["spec"]["ports"][0]["targetPort"] == port["name"]
    for probe in ("livenessProbe", "readinessProbe"):
        assert container[probe]["httpGet"] == {"path": "/healthz", "port": port["name"]}


def test_the_network_policy_can_be_disabled(helm: Helm) -> None:
    rendered = helm.rendered({"console": CONSOLE, "networkPolicy": {"enabled": False}})
    assert "NetworkPolicy" not in {each["kind"] for each in rendered}


def test_the_ingress_and_the_route_have_the_host_of_the_external_url(helm: Helm) -> None:
    host, rendered = "permits.example.com", helm.rendered(EVERYTHING)
    (port,) = named(rendered, "Service", NAME)["spec"]["ports"]
    ingress = named(rendered, "Ingress", NAME)
    backend = {"service": {"name": NAME, "port": {"number": port["port"]}}}
    assert ingress["spec"] == {
        "ingressClassName": "nginx",
        "tls": [{"hosts": [host], "secretName": "permits-tls"}],
        "rules": [{"host": host, "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}}],
    }
    route = named(helm.rendered({"console": FULL_CONSOLE | {"ingress": {}, "httpRoute": ROUTE}}), "HTTPRoute", NAME)
    rules = [{"backendRefs": [{"name": NAME, "port": port["port"]}]}]
    assert route["spec"] == {"parentRefs": ROUTE["parentRefs"], "hostnames": [host], "rules": rules}
    assert ingress["metadata"]["annotations"] == route["metadata"]["annotations"] == {"note": "x"}


@pytest.mark.parametrize(
    ("changed", "message"),
    [
        ({"externalUrl": ""}, "console.externalUrl: set it to"),
        ({"externalUrl": "http://permits.example.com"}, "console.externalUrl: set it to"),
        ({"externalUrl": "https://example.com/permits"}, "without a path"),
        ({"externalUrl": "https://example.com:70000"}, "console.externalUrl: set it to"),
        ({"externalUrl": "https://192.0.2.1", "ingress": {"enabled": True}}, "console.externalUrl: an Ingress"),
        ({"oidc": {"clientId": "copyhold"}}, "console.oidc.issuer: set it to"),
        ({"oidc": {"clientId": "copyhold", "issuer": "login.example.com"}}, "console.oidc.issuer: set it to"),
        ({"oidc": {"issuer": "https://login.example.com"}}, "console.oidc.clientId: set it to"),
        ({"oidc": CONSOLE["oidc"] | {"clientSecret": "in clear text"}}, "clientSecret"),
        ({"oidc": CONSOLE["oidc"] | {"token": "refresh"}}, "token"),
        ({"apiServer": {"url": "http://proxy.example.com"}}, "console.apiServer.url: set it to"),
        ({"httpRoute": {"enabled": True}}, "console.httpRoute.parentRefs: name"),
        ({"httpRoute": ROUTE, "ingress": {"enabled": True}}, "disable one"),
    ],
)
def test_a_missing_or_invalid_value_is_refused_by_name(helm: Helm, changed: Manifest, message: str) -> None:
    """Otherwise the Pods of the console or the controller would fail at startup."""
    done = helm.run("template", "copyhold", str(CHART), *helm.given({"console": CONSOLE | changed}))
    assert done.returncode != 0
    assert message in done.stderr


def test_the_arguments_and_files_of_the_pod_start_the_console(helm: Helm, server: Access, tmp_path: Path) -> None:
    """The console passes its probes while the issuer is down, and exits on SIGTERM."""
    with socket.socket() as down:
        down.bind(("127.0.0.1", 0))
        oidc = FULL_CONSOLE["oidc"] | {"issuer": f"https://127.0.0.1:{down.getsockname()[1]}"}
        console = FULL_CONSOLE | {"oidc": oidc, "apiServer": {"url": server.url, "caConfigMap": "ca"}}
        rendered = json.loads(
            json.dumps(helm.rendered(EVERYTHING | {"console": console})).replace("/etc/copyhold", str(tmp_path))
        )
        contents = named(rendered, "ConfigMap", NAME)["data"] | {"ca.crt": Path(server.ca).read_text(), "secret": "s3cret"}
        for path, (_, _, source) in mounted(rendered).items():
            Path(path).parent.mkdir()
            Path(path).write_text(contents[source])
        (container,) = pod_of(rendered)["spec"]["containers"]
        command = tethered(sys.executable, "-m", "copyhold", *container["args"], "--address=127.0.0.1", "--port=0")
        with subprocess.Popen(command, cwd=ROOT, env=environment(), stderr=subprocess.PIPE, text=True) as process:
            try:
                assert process.stderr is not None
                started, warned = (json.loads(process.stderr.readline()) for _ in range(2))
                assert (started["redirect_uri"], warned["level"]) == ("https://permits.example.com:8443/oidc/callback", "warning")
                probe = container["readinessProbe"]["httpGet"]["path"]
                assert httpx.get(f"http://127.0.0.1:{started['port']}{probe}", trust_env=False).status_code == 200
            finally:
                process.terminate()
            assert process.wait(scaled(30)) == 0


def test_upgrade_adds_the_console_and_uninstall_deletes_it(helm: Helm, server: Access, tmp_path: Path) -> None:
    with beside(server) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        helm = Helm(helm.program, tmp_path, own.access.kubeconfig(tmp_path / "administrator"))
        release = ("copyhold", str(CHART), "--namespace", "tools")
        assert "Console" not in helm.said("install", *release, "--create-namespace")
        notes = helm.said("upgrade", *release, "--reuse-values", *helm.given({"console": FULL_CONSOLE}))
        assert " https://permits.example.com:8443/oidc/callback\n" in notes
        added = [each for each in helm.rendered({"console": FULL_CONSOLE}) if each["metadata"]["name"] == NAME]
        objects = [ref(each["apiVersion"], each["kind"], NAME, "tools") for each in added]
        assert [api.get(each).expect(200).body["kind"] for each in objects] == [each["kind"] for each in added]
        helm.said("uninstall", "copyhold", "--namespace", "tools", "--no-hooks")
        eventually(lambda: [api.get(each).expect(404) for each in objects])
