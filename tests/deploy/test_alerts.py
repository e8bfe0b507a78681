"""Prometheus evaluates the chart's unchanged rules: ordinary work raises no alert, and each failure raises its own.

Beside a controller, a pending alert counts as raised. promtool simulates the minutes until it fires.
"""

import json
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.deploy.prometheus import Prometheus, scraping
from tests.scenario.removal.manifests import CONFIRM, REFUSED, binding
from tests.support import debian
from tests.support.api import Manifest, eventually, ref
from tests.support.embedded import EmbeddedServer
from tests.support.helm import Helm, named
from tests.support.permit_requests import SERVING, permit_namespace, phases, request_permit
from tests.support.permits import LOCAL
from tests.support.process import RUNNER, Place, Replica
from tests.support.process import place as places
from tests.support.proxy import NAMESPACE
from tests.support.receiver import Receiver
from tests.support.required_programs import found
from tests.support.stage import RBAC, VERSION, config_map, group
from tests.support.timeouts import scaled

pytestmark = pytest.mark.soak

OPTIONS = (*SERVING, "--notification-secret=archive", "--service-account-grace-period=1")
SECRET = ref("v1", "Secret", "archive", NAMESPACE)
NOT_READY = "CopyholdParentNotReady"


@pytest.fixture(scope="module")
def rules(helm: Helm, tmp_path_factory: pytest.TempPathFactory) -> Path:
    path = tmp_path_factory.mktemp("rules") / "rules.json"
    manifests = helm.rendered({"prometheusRule": {"enabled": True}})
    path.write_text(json.dumps(named(manifests, "PrometheusRule", "copyhold")["spec"]))
    return path


@dataclass(frozen=True)
class Site:
    """An installation with one replica, a receiver of notifications, and Prometheus."""

    place: Place
    replica: Replica
    receiver: Receiver
    prometheus: Prometheus

    def parent(self, *groups: Manifest) -> Manifest:
        """A Ready parent with one namespace."""
        tenant = self.place.tenant()
        self.place.namespace(tenant)
        parent = self.place.parent(tenant, *groups)
        eventually(lambda: self.place.api.get(parent).body["status"].get("processedItems"))
        self.place.ready(parent)
        return parent

    def permit(self, namespace: str, phase: str) -> str:
        """Request a permit, wait for this phase, and return its name."""
        name = eventually(lambda: request_permit(self.place, namespace).expect(201)).body["metadata"]["name"]
        eventually(lambda: phases(self.place, namespace)[name] == phase)
        return name

    def run(self, *words: str) -> None:
        """Run `copyhold` as an administrator."""
        kubeconfig = self.place.server.access.kubeconfig(self.place.folder / "administrator")
        result = CliRunner().invoke(main, [*words, "--kubeconfig", str(kubeconfig)])
        assert result.exit_code == 0, result.output


@pytest.fixture
def site(pytestconfig: pytest.Config, rules: Path, tmp_path: Path) -> Iterator[Site]:
    program = found(pytestconfig, lambda: debian.program("prometheus", "prometheus"))
    with Receiver().listen() as receiver, EmbeddedServer() as own, places(own, tmp_path) as place:
        place.api.create(receiver.secret("archive")).expect(201)
        replica = place.replica(*OPTIONS)
        with scraping(program, rules, replica.address, tmp_path) as prometheus:
            place.settled(replica)
            prometheus.expect()
            yield Site(place, replica, receiver, prometheus)


def test_an_ordinary_day_raises_no_alert(site: Site) -> None:
    place = site.place
    parent = site.parent(group(config_map("settings"), binding("alice", "bob")))
    place.edit(parent, group(config_map("renamed"), binding("alice")))
    place.ready(parent)
    place.remove(site.parent(group(config_map("removed"))))

    site.permit(permit_namespace(place, "3s"), "Expired")
    namespace = permit_namespace(place, "1h")
    site.permit(namespace, "Active")
    site.run("permit", "expire", site.permit(namespace, "Active"), "-n", namespace)

    template = ref(VERSION, LOCAL, "viewer", namespace)
    place.api.merge_patch(template, {"spec": {"approvals": {"auto": False}}}).expect(200)
    place.ready(template)
    site.permit(namespace, "Requested")
    site.run("permit", "deny", site.permit(namespace, "Requested"), "-n", namespace, "--message=not today")
    site.prometheus.expect()

    assert site.replica.terminate() == 0
    place.settled(place.replica(*OPTIONS, "--listen", site.replica.address))
    eventually(lambda: len(site.prometheus.query("copyhold_permit_phase")) == 5)
    site.prometheus.expect()
    assert site.prometheus.query('count_over_time(ALERTS{alertstate="firing"}[1h])') == []


def refused_target(site: Site) -> None:
    site.place.edit(site.parent(group(config_map("refused"))), group(REFUSED))


def unconfirmed_deletion(site: Site) -> None:
    parent = site.parent(group(config_map("one"), config_map("two"), policy=CONFIRM))
    site.place.edit(parent, group(config_map("one"), policy=CONFIRM))


def cordoned_revocation(site: Site) -> None:
    site.place.change(site.parent(group(binding("alice", "bob"))), cordoned=True, resources=[group(binding("alice"))])


def missing_restarter(site: Site) -> None:
    site.parent(group(config_map("settings"), policy={"restart": True}))


def deleted_service_account(site: Site) -> None:
    place, parent = site.place, site.parent(group(config_map("settings")))
    runner = place.api.with_token(place.server.access.account_token(place.home, RUNNER, seconds=600))
    place.api.delete(ref(f"{RBAC}/v1", "ClusterRoleBinding", f"{place.home}-{RUNNER}")).expect(200)
    eventually(lambda: runner.list("v1", "ConfigMap").expect(403))
    place.api.delete(ref("v1", "ServiceAccount", RUNNER, place.home)).expect(200)
    place.drop(parent)


def unusable_template(site: Site) -> None:
    template = ref(VERSION, LOCAL, "viewer", permit_namespace(site.place, "1h"))
    site.place.api.merge_patch(template, {"spec": {"impersonation": {"name": "missing"}}}).expect(200)


def blocked_revocation(site: Site) -> None:
    namespace = permit_namespace(site.place, "1h")
    name = site.permit(namespace, "Active")
    site.replica.proxy.refuse(lambda sent: sent.writes and ("/rolebindings/" in sent.path or "/jobs/" in sent.path))
    site.run("permit", "expire", name, "-n", namespace)


def deleted_receiver_secret(site: Site) -> None:
    site.place.api.delete(SECRET).expect(200)
    site.permit(permit_namespace(site.place, "1h"), "Active")


def rejected_message(site: Site) -> None:
    site.receiver.respond = lambda _request: (400, {})
    site.permit(permit_namespace(site.place, "1h"), "Active")


def broken_watch(site: Site) -> None:
    site.parent(group(config_map("settings")))
    site.replica.proxy.refuse(lambda sent: sent.path == "/api/v1/configmaps")


def killed_replica(site: Site) -> None:
    site.replica.kill()


FAILURES = {
    refused_target: [NOT_READY],
    unconfirmed_deletion: ["CopyholdRemovalsHeld", NOT_READY],
    cordoned_revocation: ["CopyholdRevocationPending", NOT_READY],
    missing_restarter: ["CopyholdRestartPending"],
    deleted_service_account: ["CopyholdTargetsLeftBehind"],
    unusable_template: ["CopyholdPermitTemplateNotReady"],
    blocked_revocation: ["CopyholdAccessOverdue", NOT_READY],
    deleted_receiver_secret: ["CopyholdNotificationsDelayed"],
    rejected_message: ["CopyholdNotificationsUndelivered"],
    broken_watch: ["CopyholdWatchDown"],
    killed_replica: ["CopyholdDown"],
}


@pytest.mark.parametrize("provoke", FAILURES)
@pytest.mark.sampled(3)
def test_a_failure_raises_its_own_alert(site: Site, provoke: Callable[[Site], None]) -> None:
    provoke(site)
    site.prometheus.expect(*FAILURES[provoke])


SERIES = {
    "CopyholdAccessOverdue": ("copyhold_overdue_permits", "1x20"),
    "CopyholdDown": ("copyhold_leases_held", "3x20 4x100"),
    "CopyholdReplicaUnhealthy": ('copyhold_health_check{check="api"}', "0x20"),
    "CopyholdReplicaStuck": ('copyhold_health_check{check="workers"}', "1x10 0 1x10"),
    "CopyholdWatchDown": ('copyhold_watches_down{cause="unavailable"}', "1x20"),
    "CopyholdWebhookFailing": ('copyhold_webhook_requests_total{result="error"}', "1+1x20"),
    "CopyholdCertificateExpiring": ("copyhold_webhook_certificate_expiry_timestamp_seconds", "86400x20"),
    NOT_READY: ('copyhold_parent_condition{condition="Ready"}', "0x20"),
    "CopyholdRolloutStalled": ("copyhold_rollout_deadline_timestamp_seconds", "60x20"),
    "CopyholdPermitTemplateNotReady": ("copyhold_permit_template_ready", "0x20"),
    # A single sample: the series starts with the first occurrence, and the replica stops right after it.
    "CopyholdTargetsLeftBehind": ("copyhold_targets_left_behind_timestamp_seconds", "_ 60 stale"),
    "CopyholdRevocationPending": ("copyhold_revocation_pending", "1x20"),
    "CopyholdRestartPending": ('copyhold_parent_condition{condition="RestartPending"}', "1x20"),
    "CopyholdRemovalsHeld": ("copyhold_prune_blocked", "1x20"),
    "CopyholdNotificationsDelayed": ("copyhold_notification_delay_seconds", "0+60x20"),
    "CopyholdNotificationsUndelivered": ('copyhold_notifications_total{result="dropped"}', "0 1x100"),
    "CopyholdClockSkew": ("copyhold_clock_skew_seconds", "-11x20"),
}
"""A failure for each alert, as one value a minute in promtool's notation."""


def simulation(alert: str) -> Manifest:
    """A promtool test: only this alert fires after 20 minutes, and none after 90."""
    series = dict([("copyhold_leases_held", "4x100"), SERIES[alert]])
    firing = 'count by (alertname) (ALERTS{alertstate="firing"})'
    return {
        "interval": "1m",
        "input_series": [{"series": name, "values": values} for name, values in series.items()],
        "promql_expr_test": [
            {"expr": firing, "eval_time": "20m", "exp_samples": [{"labels": f'{{alertname="{alert}"}}', "value": 1}]},
            {"expr": firing, "eval_time": "90m", "exp_samples": []},
        ],
    }


def test_every_alert_fires_and_resolves(pytestconfig: pytest.Config, rules: Path, tmp_path: Path) -> None:
    promtool = found(pytestconfig, lambda: debian.program("prometheus", "promtool"))
    [shipped] = json.loads(rules.read_text())["groups"]
    tests = tmp_path / "tests.json"
    tests.write_text(json.dumps({"rule_files": [str(rules)], "tests": [simulation(rule["alert"]) for rule in shipped["rules"]]}))
    ended = subprocess.run([promtool, "test", "rules", tests], capture_output=True, text=True, timeout=scaled(60), check=False)
    assert ended.returncode == 0, ended.stdout + ended.stderr
