"""The commands: usage, exit codes, stdout and stderr."""

import json
import re
from ipaddress import ip_network
from pathlib import Path
from typing import Any

import pytest
import yaml
from click.testing import CliRunner, Result

import copyhold.manager.app.replica
import copyhold.manager.telemetry.log
from copyhold.apis.crd import crd
from copyhold.apis.intent import Family, Identity
from copyhold.apis.kind import EVERY, NATIVE, Kind, kinds, parents
from copyhold.manager.app.settings import Settings
from copyhold.manager.cli.commands import main
from copyhold.manager.cli.shared import controller_options
from copyhold.manager.common.frontends import plain
from copyhold.policy.defaults import IMPERSONATION
from copyhold.policy.settings import FLAGS, ControllerSettings
from tests.support.chart_values import values_flag

PARENT = """
apiVersion: copyhold.dev/v1alpha1
kind: Tenant
metadata: {name: solar}
---
apiVersion: v1
kind: Namespace
metadata: {name: solar-dev, labels: {copyhold.dev/tenant: solar}}
---
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: baseline}
spec:
  serviceAccount: {name: distributor, namespace: platform}
  resources:
  - policy: {creation: %s, condition: "%s"}
    targets: [{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {a: "1"}}]
"""
LIVE = """---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: solar-dev}
data: {a: "2"}
"""


def call(*words: str, stdin: str | None = None) -> Result:
    """Run a command in this process."""
    return CliRunner().invoke(main, list(words), input=stdin, prog_name="copyhold")


# crds


def test_crds_prints_one_yaml_stream() -> None:
    result = call("crds")
    assert result.exit_code == 0
    assert list(yaml.load_all(result.stdout, yaml.CSafeLoader)) == [crd(kind) for kind in kinds()]
    assert result.stdout.startswith("---\n")


@pytest.mark.soak
def test_crds_can_be_filtered_by_api_group() -> None:
    assert call("crds", "copyhold.dev").stdout == call("crds").stdout
    asked = call("crds", "templates.v2.stakater.com", "copyhold.dev").stdout
    assert list(yaml.load_all(asked, yaml.CSafeLoader)) == [crd(kind) for kind in kinds(frozenset({Family.NATIVE, Family.V2}))]
    wrong = call("crds", "example.com")
    assert (wrong.exit_code, wrong.stdout) == (2, "")
    assert "Copyhold has no kinds in example.com" in wrong.stderr


# plan

OUTCOMES = [
    pytest.param("Owner", "true", "", 2, id="changes"),
    pytest.param("Owner", "false", "", 0, id="nothing to do"),
    pytest.param("Owner", "true", LIVE, 1, id="a conflict"),
    pytest.param("Sideways", "true", "", 1, id="an invalid parent"),
]


@pytest.mark.soak
@pytest.mark.parametrize("output", ["text", "json", "yaml"])
@pytest.mark.parametrize(("creation", "condition", "live", "code"), OUTCOMES)
def test_exit_code_does_not_depend_on_the_output_format(
    tmp_path: Path, creation: str, condition: str, live: str, code: int, output: str
) -> None:
    (tmp_path / "all.yaml").write_text(PARENT % (creation, condition) + live)
    result = call("plan", "-f", str(tmp_path), "-o", output)
    assert result.exit_code == code
    if output != "text":
        read = json.loads if output == "json" else yaml.safe_load
        assert read(result.stdout)["exitCode"] == code
    assert result.stderr == ""
    assert "\x1b" not in result.stdout


def test_files_come_from_standard_input_too() -> None:
    result = call("plan", "-f", "-", stdin=PARENT % ("Owner", "true"))
    assert result.exit_code == 2
    assert result.stdout.endswith("1 to create\n")


@pytest.mark.parametrize(
    ("words", "says"),
    [
        pytest.param(["-f", "absent"], "copyhold: absent: no such file or folder", id="no file"),
        pytest.param(["-f", "-", "gtr/x"], "copyhold: gtr/x: no such parent", id="no parent"),
        pytest.param(["--kubeconfig", "/nonexistent"], "copyhold: ", id="no kubeconfig"),
        pytest.param(["--sideways"], "No such option", id="a wrong option"),
        pytest.param(["-o", "xml"], "Invalid value", id="a wrong format"),
        pytest.param(["--values", "absent"], "--values: absent: cannot be read", id="no values"),
        pytest.param(["--values", "-", "-f", "-"], "cannot both read standard input", id="two readers of standard input"),
    ],
)
def test_every_error_of_plan_exits_with_1(words: list[str], says: str) -> None:
    """Exit code 2 means changes, so a pipeline must not get it for a typo."""
    result = call("plan", *words, stdin=PARENT % ("Owner", "true"))
    assert result.exit_code == 1
    assert says in result.stderr
    assert "Traceback" not in result.output


def test_default_service_account_is_a_chart_value(tmp_path: Path) -> None:
    text = (PARENT % ("Owner", "true")).replace("  serviceAccount: {name: distributor, namespace: platform}\n", "")
    (tmp_path / "all.yaml").write_text(text)
    assert "AccountMissing" in call("plan", "-f", str(tmp_path)).stdout
    values = values_flag(tmp_path, defaultServiceAccount={"existing": "platform/x"})
    assert "as platform/x" in call("plan", "-f", str(tmp_path), values).stdout


# Errors


def test_error_is_one_line_and_debug_shows_the_traceback(tmp_path: Path) -> None:
    short = call("plan", "-f", str(tmp_path))
    assert re.fullmatch(
        r"copyhold: .* contains no manifests: check the path\. Only \.yaml, \.yml, \.json files are read\n", short.stderr
    )
    assert call("--debug", "plan", "-f", str(tmp_path)).exception is not None


def test_internal_error_is_one_line(monkeypatch: pytest.MonkeyPatch) -> None:
    def broken(_: Any, **_options: Any) -> None:
        raise RuntimeError("some content")

    monkeypatch.setattr("copyhold.apis.crd.crd", broken)
    result = call("crds")
    assert result.exit_code == 1
    assert result.stderr == (
        "copyhold: internal error (RuntimeError): run `copyhold --debug ...` for the traceback, and report it\n"
    )


def test_escape_sequences_in_a_manifest_are_replaced() -> None:
    assert plain("a\x1b[31mb\nc\u202ed") == "a\ufffd[31mb c\ufffdd"


@pytest.mark.parametrize("words", [["pln", "-f", "x"], ["--sideways", "plan"], []], ids=["no such command", "option", "nothing"])
def test_unknown_command_exits_with_1(words: list[str]) -> None:
    """It may be a misspelt `plan`, for which exit code 2 means changes."""
    result = call(*words)
    assert (result.exit_code, result.stdout) == (1, "")
    assert "Usage: copyhold" in result.stderr


def test_version_is_printed() -> None:
    result = call("--version")
    assert result.exit_code == 0
    assert result.stdout.startswith("copyhold, version ")


# run


@pytest.fixture
def started(monkeypatch: pytest.MonkeyPatch) -> list[Any]:
    """Records the settings with which the controller and the log would start. The controller returns 0."""
    seen: list[Any] = []

    async def run(settings: Settings) -> int:
        seen.append(settings)
        return 0

    monkeypatch.setattr(copyhold.manager.app.replica, "run", run)
    monkeypatch.setattr(copyhold.manager.telemetry.log, "configure", lambda level, json: seen.append((level, json)))
    return seen


def settings_with(**flags: Any) -> Settings:
    controller = {name: flags.pop(name) for name in FLAGS.intersection(flags)}
    return Settings(ControllerSettings().with_flags(impersonation=IMPERSONATION, **controller), **flags)


def test_run_has_defaults_for_everything(started: list[Any], monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(controller_options, "ACCOUNT", tmp_path)
    assert call("run", "--identity", "me").exit_code == 0
    assert started == [("info", None), settings_with(identity="me", listen="127.0.0.1:8080")]


def test_run_in_a_pod_knows_its_namespace(started: list[Any], monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    (tmp_path / "namespace").write_text("tools\n")
    (tmp_path / "token").write_text("x")
    monkeypatch.setattr(controller_options, "ACCOUNT", tmp_path)
    assert call("run", "--identity", "me").exit_code == 0
    assert started[1] == settings_with(identity="me", namespace="tools", listen=":8080")


def test_run_takes_the_names_of_notification_secrets(started: list[Any]) -> None:
    assert call("run", "--notification-secret", "slack", "--notification-secret", "archive.v2").exit_code == 0
    assert started[1].notification_secrets == ("slack", "archive.v2")
    refused = call("run", "--notification-secret", "https://127.0.0.1/t0ken")
    assert (refused.exit_code, "t0ken" in refused.output) == (2, False)


def test_run_takes_only_a_duration_as_the_default_retention(started: list[Any]) -> None:
    for wrong in ("90", "soon", "-1h", "1s" * 17):
        assert (call("run", f"--permit-keep-for={wrong}").exit_code, started) == (2, [])
    for given, kept in (("30d", "30d"), ("", "90d"), ("0s", "")):
        assert call("run", f"--permit-keep-for={given}").exit_code == 0
        assert started[-1].controller.permit_keep_for == kept


@pytest.mark.parametrize("url", ["https://permits.example.com", "https://[::1]:8443/", "http://localhost:8080"])
def test_run_takes_the_url_of_the_console(started: list[Any], url: str) -> None:
    assert call("run", "--console-url", url).exit_code == 0
    assert started[1].console_url == url.removesuffix("/")


@pytest.mark.parametrize(
    "url",
    [
        "permits.example.com",
        "http://permits.example.com",
        "https://example.com/permits",
        "https://example.com?a",
        "https://user@example.com",
        "https://example.com:70000",
        "https://example.com|text>",
    ],
)
def test_run_refuses_a_console_url_that_is_not_an_origin(started: list[Any], url: str) -> None:
    """The URL becomes a part of the markup of chat messages."""
    refused = call("run", "--console-url", url)
    assert (refused.exit_code, "--console-url" in refused.stderr, started) == (2, True, [])


def test_run_passes_every_option_on(started: list[Any]) -> None:
    words = (
        "--kubeconfig k --context c --kind gtr --kind TenantResource --default-service-account a/b --allow-service-account c/d "
        "--allow-service-account e/f --namespace n --listen [::]:9 --identity i --single-replica --workers 2 --width 3 "
        "--render-workers 4 --log-level debug --log-json --admission-service n/s:443 --admission-listen 0.0.0.0:9443 "
        "--admission-certificate /certs --cluster-name prod"
    )
    assert call("run", *words.split()).exit_code == 0
    assert started == [
        ("debug", True),
        settings_with(
            kubeconfig="k",
            context="c",
            default_account=Identity("a", "b"),
            allowed_accounts=(Identity("c", "d"), Identity("e", "f")),
            kinds=frozenset(kind for kind in parents() if kind.kind in ("GlobalTenantResource", "TenantResource")),
            namespace="n",
            listen="[::]:9",
            identity="i",
            leases=False,
            workers=2,
            width=3,
            render_workers=4,
            admission_service="n/s:443",
            admission_listen="0.0.0.0:9443",
            admission_certificate="/certs",
            cluster_name="prod",
        ),
    ]


def test_run_passes_on_the_api_group_options(started: list[Any]) -> None:
    words = (
        "--family stakater-v1 --family stakater-v2 --take-over --template-service-account a/b --template-v2-service-account c/d "
        "--helm /opt/helm3 --helm /opt/helm4 --chart-address 10.0.0.0/8 --chart-address ::1 --identity i "
        "--allow-chart-digest-mismatch --max-template-steps 7 "
        "--listen :8081 --kind templateinstances.templates.v2.stakater.com --kind tr"
    )
    assert call("run", *words.split()).exit_code == 0
    assert started[1] == settings_with(
        identity="i",
        families=NATIVE | {Family.V1, Family.V2},
        kinds=kinds_named("TenantResource.copyhold.dev", "TemplateInstance.templates.v2.stakater.com"),
        take_over=True,
        template_account=Identity("a", "b"),
        template_v2_account=Identity("c", "d"),
        helm=("/opt/helm3", "/opt/helm4"),
        chart_addresses=(ip_network("10.0.0.0/8"), ip_network("::1")),
        allow_chart_digest_mismatch=True,
        max_template_steps=7,
        listen=":8081",
    )


def test_api_group_selects_all_its_kinds(started: list[Any]) -> None:
    words = "--family stakater-v1 --family stakater-v2 --kind templates.v2.stakater.com --identity i --listen"
    assert call("run", *words.split(), "").exit_code == 0
    assert started[1].controller.kinds == kinds_named("TemplateInstance.templates.v2.stakater.com")
    assert not started[1].native


def test_run_accepts_the_switches_of_template_operator(started: list[Any], monkeypatch: pytest.MonkeyPatch) -> None:
    """Its Deployments can then run Copyhold with only a new image and command."""
    monkeypatch.setenv("TEMPLATEINSTANCE_CONTROLLER", "true")
    monkeypatch.setenv("SERVICE_ACCOUNT_NAME", "operator")
    assert call("run", "--identity", "i", "--namespace", "n", "--listen", "").exit_code == 0
    assert started[1] == settings_with(
        identity="i",
        namespace="n",
        families=NATIVE | {Family.V1},
        kinds=kinds_named("TemplateInstance.templates.stakater.com"),
        keeps=False,
        template_account=Identity("n", "operator"),
    )


@pytest.mark.parametrize(
    ("name", "words", "says"),
    [
        pytest.param("TEMPLATE_CONTROLLER", ["--family", "stakater-v2"], "leave one out", id="together with --family"),
        pytest.param("TEMPLATE_CONTROLLER", ["--kind", "TenantResource"], "leave one out", id="together with --kind"),
        pytest.param("ENABLE_WEBHOOKS", [], "--admission-service", id="webhooks without an address"),
        pytest.param("OLD_TEMPLATES_OPERATOR", [], "it names no controller", id="nothing to run"),
    ],
)
def test_run_refuses_invalid_switches(
    started: list[Any], monkeypatch: pytest.MonkeyPatch, name: str, words: list[str], says: str
) -> None:
    monkeypatch.setenv(name, "true")
    result = call("run", *words)
    assert result.exit_code == 2
    assert says in result.stderr
    assert started == []


def test_run_takes_the_lease_terms_as_durations_or_seconds(started: list[Any]) -> None:
    """The flags have the same names and syntax as in Flux."""
    terms = "--leader-election-lease-duration=1m30s --leader-election-renew-deadline=60 --leader-election-retry-period=500ms"
    assert call("run", *terms.split()).exit_code == 0
    assert (started[1].terms.lease, started[1].terms.fence, started[1].terms.retry) == (90, 60, 0.5)


def kinds_named(*names: str) -> frozenset[Kind]:
    """Kinds by `KIND.GROUP`."""
    return frozenset(kind for kind in kinds(EVERY) if str(kind) in names)


@pytest.mark.parametrize(
    ("words", "says"),
    [
        pytest.param(["--family", "capsule"], "is not one of", id="an unknown API group"),
        pytest.param(["--chart-address", "here"], "write an address", id="an invalid chart address"),
        pytest.param(
            ["--kind", "TemplateInstance"], "is not a kind of parent: the kinds are", id="a kind of a disabled API group"
        ),
        pytest.param(["--kind", "ConfigMap"], "is not a kind of parent: the kinds are", id="a kind"),
        pytest.param(["--listen", "8080"], "is not ADDRESS:PORT", id="an address"),
        pytest.param(["--allow-service-account", "a/b/c"], "is not NAMESPACE/NAME", id="an invalid ServiceAccount"),
        pytest.param(["--leader-election-retry-period", "soon"], "is not a duration such as 35s", id="a duration"),
        pytest.param(
            ["--leader-election-lease-duration", "15s"],
            "renew deadline (30s) must be shorter",
            id="lease duration below the renew deadline",
        ),
        pytest.param(["--workers", "0"], "0 is not in the range", id="a number"),
        pytest.param(["--admission-url", "http://h:1"], "must be https://HOST:PORT", id="a URL"),
        pytest.param(
            ["--admission-url", "https://h:1", "--admission-service", "a/b:1"], "must be omitted", id="both a URL and a Service"
        ),
        pytest.param(["more"], "unexpected extra argument", id="an argument"),
    ],
)
def test_run_refuses_invalid_options(started: list[Any], words: list[str], says: str) -> None:
    result = call("run", *words)
    assert result.exit_code == 2
    assert says in result.stderr
    assert started == []


# release and uninstall


@pytest.mark.parametrize(
    ("words", "says"),
    [
        pytest.param(["release", "configmap"], "Missing argument 'NAME'", id="release without a name"),
        pytest.param(["uninstall"], "--orphan or --remove", id="uninstall without a mode"),
        pytest.param(["uninstall", "--hand-over"], "add --family", id="nothing to hand over"),
        pytest.param(
            ["uninstall", "--remove", "--family", "stakater-v1"], "--family works only with --orphan", id="--family with --remove"
        ),
        pytest.param(
            ["uninstall", "--orphan", "--crds", "--family", "stakater-v1"], "leave out --crds", id="--crds with --family"
        ),
        pytest.param(
            ["uninstall", "--hand-over", "--stop", "x", "--family", "stakater-v1"],
            "--stop works only with --orphan",
            id="--stop with --hand-over",
        ),
        pytest.param(["uninstall", "--remove", "--timeout", "0"], "0.0 is not in the range", id="a timeout of zero"),
    ],
)
def test_usage_error_exits_with_2(words: list[str], says: str) -> None:
    result = call(*words)
    assert result.exit_code == 2
    assert says in result.stderr


@pytest.mark.parametrize("words", [["release", "configmap", "x"], ["uninstall", "--remove"]], ids=["release", "uninstall"])
def test_missing_server_exits_with_1(words: list[str], tmp_path: Path) -> None:
    result = call(*words, "--kubeconfig", str(tmp_path / "absent"))
    assert result.exit_code == 1
    assert result.stderr.startswith("copyhold: ")
    assert len(result.stderr.splitlines()) == 1
