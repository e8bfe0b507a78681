"""`copyhold up` as a process: its output, its cluster and its exit."""

import base64
import json
import os
import pty
import re
import select
import shutil
import signal
import socket
import stat
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from copyhold.manager.embedded import kubeconfig
from copyhold.manager.kube.dynamic import DynamicClient
from tests.support.api import Api, eventually, ref
from tests.support.console import signed_in
from tests.support.kubectl import Kubectl
from tests.support.tether import tethered
from tests.support.timeouts import scaled

ROOT = Path(__file__).parents[3]
QUOTA = ROOT / "examples" / "quota"
COMMAND = (sys.executable, "-m", "copyhold", "up")


@dataclass
class Up:
    """A running `copyhold up`. `text` is its output so far."""

    process: subprocess.Popen[bytes]
    kubeconfig: Path
    read: Callable[[], str]
    text: str = ""

    def says(self, pattern: str, timeout: float = 30) -> re.Match[str]:
        """Wait until the output matches the pattern, and return the match."""

        def look() -> re.Match[str] | None:
            self.text += self.read()
            found = re.search(pattern, self.text)
            assert found or self.process.poll() is None, f"ended with code {self.process.returncode}: {self.text}"
            return found

        found = eventually(look, timeout=timeout)
        assert found is not None
        return found

    def end(self, number: int = signal.SIGINT) -> int:
        """Send a signal, and return the exit code."""
        self.process.send_signal(number)
        return self.process.wait(scaled(20))

    def api(self) -> Api:
        """An administrator's client, built from the kubeconfig."""
        config: Any = yaml.safe_load(self.kubeconfig.read_text())
        ca = self.kubeconfig.with_suffix(".crt")
        ca.write_bytes(base64.b64decode(config["clusters"][0]["cluster"]["certificate-authority-data"]))
        return Api(config["clusters"][0]["cluster"]["server"], ca, config["users"][0]["user"]["token"])


@pytest.fixture
def start(tmp_path: Path) -> Iterator[Callable[..., Up]]:
    """Starts `copyhold up` with its output on a pipe or a terminal, and stops it after the test."""
    with ExitStack() as stack:

        def run(*words: object, terminal: bool = False) -> Up:
            place = tmp_path / "kubeconfig"
            given = tethered(*COMMAND, "--kubeconfig", str(place), *map(str, words))
            output = stack.enter_context(_terminal() if terminal else _pipe())
            process = subprocess.Popen(
                given,
                cwd=ROOT,
                env=os.environ | {"COLUMNS": "160", "LINES": "50", "TERM": "xterm"},
                stdin=subprocess.DEVNULL,
                stdout=output.write,
                stderr=subprocess.STDOUT,
            )
            stack.callback(_stop, process)
            return Up(process, place, output.take)

        yield run


@dataclass
class Output:
    """Two ends of a pipe."""

    reading: int
    write: int

    def take(self) -> str:
        """Read the available output."""
        text = b""
        while select.select([self.reading], [], [], 0)[0]:
            try:
                piece = os.read(self.reading, 1 << 16)
            except OSError:  # the other side of the terminal is closed
                break
            if not piece:
                break
            text += piece
        return text.decode(errors="replace")


@contextmanager
def _pipe() -> Iterator[Output]:
    output = Output(*os.pipe())
    yield output
    os.close(output.reading)
    os.close(output.write)


@contextmanager
def _terminal() -> Iterator[Output]:
    output = Output(*pty.openpty())
    yield output
    os.close(output.reading)
    os.close(output.write)


def _stop(process: subprocess.Popen[bytes]) -> None:
    if process.poll() is None:
        process.kill()
        process.wait(scaled(10))


@pytest.mark.e2e
def test_copy_does_not_say_that_a_watched_source_is_polled(start: Callable[..., Up]) -> None:
    """This controller runs as the administrator, so the permissions of the installation's ServiceAccount do not apply."""
    up = start("--load", QUOTA)
    up.says("export KUBECONFIG=")
    with up.api() as api:
        api.create(ref("v1", "Secret", "registry", "default")).expect(201)
    words = ["copy", "secret/registry", "-n", "default", "--to", "solar-dev", "--yes", "--kubeconfig", str(up.kubeconfig)]
    assert "The copies follow Secret default/registry. To delete" in CliRunner().invoke(main, words).output


@pytest.mark.e2e
@pytest.mark.parametrize("number", [signal.SIGINT, pytest.param(signal.SIGTERM, marks=pytest.mark.soak)])
def test_folder_is_loaded_and_reconciled_until_a_signal_ends_the_process(start: Callable[..., Up], number: int) -> None:
    up = start("--load", QUOTA)
    assert up.says(r"(?m)^export KUBECONFIG=(\S+)\n")[1] == str(up.kubeconfig)
    with up.api() as api:
        api.get(ref("v1", "ConfigMap", "tenant", "solar-dev")).expect(200)  # at once, as in the README
        api.as_user("alice").get(ref("v1", "ConfigMap", "copyhold-settings", "copyhold-system")).expect(200)
    assert stat.S_IMODE(up.kubeconfig.stat().st_mode) == 0o600
    up.says(r"\d\d:\d\d:\d\d Created ConfigMap solar-dev/tenant: by GlobalTenantResource baseline\n")
    up.says(r"Succeeded GlobalTenantResource baseline: reconciled 6 targets\n")
    with up.api() as api:
        tenant = ref("v1", "ConfigMap", "tenant", "solar-dev")
        uid = api.get(tenant).expect(200).body["metadata"]["uid"]
        up.text = ""
        api.delete(tenant).expect(200)
        up.says("Created ConfigMap solar-dev/tenant")
        assert api.get(tenant).expect(200).body["metadata"]["uid"] != uid
        notes = [event["note"] for event in api.list("events.k8s.io/v1", "Event", "default").expect(200).body["items"]]
        assert "reconciled 6 targets" in notes
    assert "\x1b" not in up.text
    assert up.end(number) == 0
    assert not up.kubeconfig.exists()


@pytest.mark.soak
def test_a_terminal_gets_a_live_view(start: Callable[..., Up]) -> None:
    up = start("--load", QUOTA, "--load", ROOT / "examples" / "ordered", terminal=True)
    up.says(r"GlobalTenantResource baseline.*Ready")
    up.says(r"DependencyNotReady: .*schema is not Ready")
    up.says(r"Foreign.*ConfigMap depot/schema")
    up.says(r"Ready.*ConfigMap solar-dev/tenant.*created")
    assert up.end() == 0


@pytest.mark.soak
def test_kubectl_apply_continues_from_the_loaded_files(start: Callable[..., Up], kubectl: Path, tmp_path: Path) -> None:
    """A large object is too big for kubectl's last-applied annotation."""
    flags = {"client": "", "server": "--server-side", "large": "--server-side"}

    def write(name: str, **data: str) -> dict[str, str]:
        data |= {"padding": "x" * 300_000} if name == "large" else {}
        (tmp_path / f"{name}.json").write_text(json.dumps(ref("v1", "ConfigMap", name) | {"data": data}))
        return data

    for name in flags:
        write(name, changed="1", dropped="1")
    up = start(*(f"--load={tmp_path / name}.json" for name in flags))
    up.says("export KUBECONFIG")
    with up.api() as api:
        for value, (name, flag) in enumerate([*flags.items(), ("client", "--server-side")], 2):
            data = write(name, changed=str(value))
            output = Kubectl(kubectl, up.kubeconfig, tmp_path).run(f"apply {flag} -f {name}.json")
            assert (output.code, output.err) == (0, ""), output
            assert api.get(ref("v1", "ConfigMap", name, "default")).body["data"] == data
    assert up.end() == 0


@pytest.mark.soak
def test_the_console_acts_as_each_user_of_the_example(start: Callable[..., Up]) -> None:
    up = start("--load", ROOT / "examples" / "permit-break-glass")
    path, form = "/request/payments/GlobalResourcePermitTemplate/break-glass", {"reason": "INC-7", "name": "outage"}
    with signed_in(up.says(r"# web console: (\S+)\n")[1]) as console, up.api() as api:
        asked = ref("copyhold.dev/v1alpha1", "ResourcePermit", "outage", "payments")
        asked["spec"] = {"template": {"kind": "GlobalResourcePermitTemplate", "name": "break-glass"}, "reason": "INC-7"}
        eventually(lambda: api.as_user("alice", groups=["engineers", "break-glass"]).create(asked, dryRun="All").expect(201), 30)
        assert f"{path}?as=alice" in console.get("/request?as=alice").text
        assert console.post(f"{path}?as=mallory", data=form).status_code == 403
        assert "approval conditions" in console.post(f"{path}?as=dave", data=form).text
        assert "You requested payments/outage." in console.post(f"{path}?as=alice", data=form).text
        assert api.get(asked).body["spec"]["requester"]["name"] == "alice"
    assert up.end() == 0


@pytest.mark.soak
def test_state_in_the_data_folder_survives_a_restart(start: Callable[..., Up], tmp_path: Path) -> None:
    data = tmp_path / "data"
    up = start("--data", data, "--load", QUOTA)
    up.says("reconciled 6 targets")
    config = up.kubeconfig.read_text()
    tenant = ref("v1", "ConfigMap", "tenant", "solar-dev")
    with up.api() as api:
        before = api.get(tenant).expect(200).body
        restarter = api.get(ref("rbac.authorization.k8s.io/v1", "ClusterRole", "copyhold-restarter")).expect(200).body
        api.merge_patch(restarter, {"rules": restarter["rules"][:1]}).expect(200)  # as in the folder of release 0.7.0
    assert up.end() == 0
    assert up.kubeconfig.read_text() == config  # valid again after a restart on the same port
    port = re.search(r"https://127\.0\.0\.1:(\d+)", config)
    assert port is not None
    again = start("--data", data, "--port", port[1])
    again.says("export KUBECONFIG")
    assert again.kubeconfig.read_text() == config
    with again.api() as api:
        assert api.get(tenant).expect(200).body == before
        assert api.get(restarter).expect(200).body["rules"] == restarter["rules"]
    assert again.end() == 0


@pytest.mark.soak
def test_permit_survives_a_restart_and_each_transition_is_printed(start: Callable[..., Up], tmp_path: Path) -> None:
    """The signing keys must survive too, or the request would not verify."""
    data = tmp_path / "data"
    up = start("--data", data, "--load", ROOT / "examples" / "permit-pod-reader")
    up.says("export KUBECONFIG")
    permit = ref("copyhold.dev/v1alpha1", "ResourcePermit", "incident-1042", "shop")
    binding = ref("rbac.authorization.k8s.io/v1", "RoleBinding", "incident-1042", "shop")
    asked = {"template": {"kind": "GlobalResourcePermitTemplate", "name": "pod-reader"}, "params": {"user": "alice"}}
    with up.api() as api:
        eventually(lambda: api.as_user("alice").create(permit | {"spec": asked}).expect(201), 30)
        up.says(r"Requested ResourcePermit shop/incident-1042: PendingReview by copyhold \(System\)\n")
    assert up.end() == 0
    again = start("--data", data)
    again.says("export KUBECONFIG")
    with again.api() as api:
        approval, end = ({"status": {"phase": phase}} for phase in ("Approved", "Expired"))
        eventually(lambda: api.as_user("bob").merge_patch(permit, approval, subresource="status").expect(200), 30)
        again.says(r"Approved ResourcePermit shop/incident-1042: ApprovedByUser by bob\n")
        again.says(r"Active ResourcePermit shop/incident-1042: ActivatedBySystem by copyhold \(System\), until 20\S+Z\n")
        assert api.get(binding).status == 200
        api.as_user("bob").merge_patch(permit, end, subresource="status").expect(200)
        again.says(r"Expired ResourcePermit shop/incident-1042: ExpiredByUser by bob\n")
        assert api.get(binding).status == 404
    assert again.end() == 0


def told(*words: object) -> tuple[int, str]:
    """The exit code and stderr of a command that fails at once."""
    result = CliRunner().invoke(main, ["up", *map(str, words)], prog_name="copyhold")
    return result.exit_code, " ".join(result.stderr.split())


@pytest.mark.soak
def test_load_errors_are_reported_before_anything_starts(tmp_path: Path) -> None:
    place = ("--kubeconfig", tmp_path / "kubeconfig")
    code, said = told(*place, "--load", tmp_path / "none")
    assert (code, "no such file or folder" in said) == (1, True), said
    code, said = told(*place, "--load", tmp_path)
    assert (code, "contains no manifests" in said) == (1, True), said
    (tmp_path / "parent.yaml").write_text("a: [")
    code, said = told(*place, "--load", tmp_path)
    assert (code, "parent.yaml line" in said) == (1, True), said
    assert not (tmp_path / "kubeconfig").exists()


@pytest.mark.soak
def test_an_invalid_spec_is_applied_only_once(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    folder = shutil.copytree(QUOTA, tmp_path / "quota")
    (folder / "parent.yaml").write_text((QUOTA / "parent.yaml").read_text().replace("{{ tenant", "{{ .tenant"))
    (folder / "mkdocs.yml").write_text("emoji: !!python/name:material.emoji\n")
    (folder / "link.yaml").symlink_to("missing")
    applied, apply = [], DynamicClient.apply

    async def counted(client: DynamicClient, manifest: dict[str, Any], **options: Any) -> Any:
        applied.append(manifest["kind"])
        return await apply(client, manifest, **options)

    monkeypatch.setattr(DynamicClient, "apply", counted)
    code, said = told("--kubeconfig", tmp_path / "kubeconfig", "--load", folder)
    assert (code, applied.count("GlobalTenantResource")) == (1, 1), said
    assert [
        part for part in ("not Go templates", f"skipped {folder}/mkdocs.yml", f"skipped {folder}/link.yaml") if part not in said
    ] == []


@pytest.mark.soak
def test_port_in_use_is_reported_with_the_remedy(tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        code, said = told("--kubeconfig", tmp_path / "kubeconfig", "--port", port)
    assert code == 1
    assert f"127.0.0.1:{port}" in said
    assert "choose another --port, or leave it out for a free one" in said


@pytest.mark.soak
def test_usage_error_has_its_own_exit_code() -> None:
    assert told("--nothing")[0] == 2
    assert told("--port", "70000")[0] == 2


# The kubeconfig.


@pytest.mark.soak
def test_unrelated_kubeconfig_is_not_overwritten(tmp_path: Path) -> None:
    place = tmp_path / "config"
    for text in ("clusters: [{name: production}]", "notes", "{", "clusters: [{name: copyhold}, {name: production}]"):
        place.write_text(text)
        code, said = told("--kubeconfig", place)
        assert code == 1
        assert "name another place with --kubeconfig FILE" in said
        assert place.read_text() == text
    place.unlink()
    first, second = (kubeconfig.document("https://127.0.0.1:1", "ca", token) for token in ("a", "b"))
    kubeconfig.write(place, first)
    kubeconfig.write(place, second)
    kubeconfig.remove(place, first)
    assert yaml.safe_load(place.read_text()) == second
    kubeconfig.remove(place, second)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.e2e
def test_kubeconfig_is_written_to_a_private_folder_of_the_user(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("XDG_RUNTIME_DIR", "/run/user/1")
    assert kubeconfig.default() == Path("/run/user/1/copyhold/kubeconfig")
    monkeypatch.delenv("XDG_RUNTIME_DIR")
    monkeypatch.setenv("XDG_STATE_HOME", "/state")
    assert kubeconfig.default() == Path("/state/copyhold/kubeconfig")
    monkeypatch.delenv("XDG_STATE_HOME")
    monkeypatch.setenv("HOME", str(tmp_path))
    assert kubeconfig.default() == tmp_path / ".local" / "state" / "copyhold" / "kubeconfig"


@pytest.mark.soak
def test_requested_api_groups_are_served(start: Callable[..., Up], tmp_path: Path) -> None:
    account = {"kind": "ServiceAccount", "name": "runner", "namespace": "default"}
    group, binding = "templates.stakater.com/v1alpha1", ref("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", "runner")
    binding |= {
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "admin"},
        "subjects": [account],
    }
    settings = ref("v1", "ConfigMap", "settings") | {"data": {"where": "${NAMESPACE}"}}
    template = ref(group, "Template", "app") | {"resources": {"manifests": [settings]}}
    instance = ref(group, "TemplateInstance", "app", "default") | {"spec": {"template": "app"}}
    (tmp_path / "load" / "cluster").mkdir(parents=True)
    (tmp_path / "load" / "cluster" / "account.yaml").write_text(
        yaml.safe_dump_all([ref("v1", "ServiceAccount", "runner", "default"), binding, template])
    )
    (tmp_path / "load" / "parent.yaml").write_text(yaml.safe_dump(instance))
    words = ("--family", "stakater-v1", "--template-service-account", "default/runner", "--load", tmp_path / "load")
    up = start(*words)
    up.says("export KUBECONFIG")
    up.says("TemplateInstance")
    with up.api() as api:
        found = eventually(lambda: api.get(ref("v1", "ConfigMap", "settings", "default")).expect(200), timeout=40)
        assert found.body["data"] == {"where": "default"}
        other = ref(group, "TemplateInstance", "other", "default") | {"spec": {"template": "missing"}}
        reply = eventually(lambda: api.create(other, dryRun="All").expect(403))
        assert "there is no Template missing" in reply.message
        api.request("GET", "/apis/templates.v2.stakater.com/v2alpha1").expect(404)
    assert up.end() == 0


ANY_FOLDER = """
{apiVersion: example.com/v1, kind: Widget, metadata: {name: a, namespace: shop}}
---
{apiVersion: other.example.com/v1, kind: Gadget, metadata: {name: a}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
"""


@pytest.mark.soak
def test_any_manifests_are_loaded_and_each_deviation_is_reported(start: Callable[..., Up], tmp_path: Path) -> None:
    (tmp_path / "all.yaml").write_text(ANY_FOLDER)
    up = start("--load", tmp_path / "all.yaml")
    up.says(r"applied ConfigMap a in the namespace default")
    up.says(r"created the Namespace shop, because \S+all.yaml line 2 needs it")
    up.says(r"skipped \S+all.yaml line 4: .*Gadget")
    with up.api() as api:
        assert api.get(ref("example.com/v1", "Widget", "a", "shop")).status == 200
    assert up.end() == 0


@pytest.mark.soak
def test_a_rejected_object_is_named_by_its_file(start: Callable[..., Up], tmp_path: Path) -> None:
    (tmp_path / "all.yaml").write_text("{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: default}, dataa: {}}")
    up = start("--load", tmp_path / "all.yaml")
    up.says(r"all.yaml line 1: cannot be applied: .*dataa")
    assert up.process.wait(scaled(20)) == 1


@pytest.mark.soak
def test_apply_creates_a_template_together_with_its_instance(start: Callable[..., Up]) -> None:
    up = start("--family=stakater-v1", "--template-service-account=default/templates")
    up.says("export KUBECONFIG")
    version = "templates.stakater.com/v1alpha1"
    instance = ref(version, "TemplateInstance", "app") | {"spec": {"template": "app"}}
    template = ref(version, "Template", "app") | {"resources": {"manifests": [ref("v1", "ConfigMap", "app")]}}
    words = ["apply", "-f=-", "-n=default", "--yes", "--timeout=1m", f"--kubeconfig={up.kubeconfig}"]
    result = CliRunner().invoke(main, words, input=yaml.safe_dump_all([instance, template]))
    assert result.exit_code == 0, result.output
