"""A user finds each wait with `copyhold status`, and ends it with the command that is shown."""

import json
import signal
import subprocess
import sys
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

import pytest
from click.testing import CliRunner

from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import CONFIRM_PRUNE, GROUP, PROMOTE_ROLLOUT
from copyhold.manager.cli.commands import main
from copyhold.policy.findings.collect import findings
from copyhold.policy.kube.argocd import COMPARE_OPTIONS, INCLUDE_MUTATIONS, TRACKING_ID
from copyhold.policy.rbac.generated import MANAGED_BY
from tests.scenario.removal.manifests import CONFIRM, REFUSED, claim, deleted, exists, once, reports
from tests.support.api import eventually, ref
from tests.support.library import define, definition
from tests.support.rollouts import CANARY, PRODUCTION, Rollouts, copy_of, running, version
from tests.support.scenario.withdrawn import withdrawn
from tests.support.servers import REAL
from tests.support.stage import RBAC, config_map, group
from tests.support.user_plans import kubeconfig_of
from tests.support.workloads import deployment, report, shows


@dataclass
class User:
    kubeconfig: str

    def run(self, line, code=0):
        result = CliRunner().invoke(main, [*line.removeprefix("copyhold ").split(), "--kubeconfig", self.kubeconfig])
        assert code in (None, result.exit_code), result.output
        return result.output

    def finds(self, parent, reason):
        """Wait until this is the only finding of the parent."""
        name = "/".join(filter(None, (parent["kind"], parent["metadata"].get("namespace"), parent["metadata"]["name"])))

        def found():
            listed = json.loads(self.run(f"status {name} -o json", None))["findings"]
            assert [each["reason"] for each in listed] == [reason]
            return listed[0]

        return eventually(found)


@pytest.fixture
def user(server, tmp_path):
    return User(str(server.kubeconfig(tmp_path / "user")))


@pytest.mark.e2e(but="policy")
@pytest.mark.essential(only="policy")
@pytest.mark.parametrize(("count", "policy"), [(1, CONFIRM), (11, {})], ids=["policy", "budget"])
def test_confirm_lists_the_data_first_and_deletes_only_after_a_yes(stage, user, count, policy):
    data = claim(namespace=stage.home)
    parent = withdrawn(stage, *(config_map(f"c{at}", namespace=stage.home) for at in range(count)), data, policy=policy)
    finding = user.finds(parent, "PruneBlocked")
    assert finding["namespaces"] == [stage.home]
    listed = user.run(f"{finding['command']} --dry-run").splitlines()[2:]
    assert (len(listed), listed[0]) == (count + 1, f"  delete   PersistentVolumeClaim {stage.home}/data, with its data")
    assert "add --yes" in user.run(finding["command"], 1)
    assert "no waiting removals have the digest" in user.run(f"{finding['command']} --yes --digest 0", 1)
    assert CONFIRM_PRUNE not in stage.read(parent)["metadata"].get("annotations", {})

    user.run(f"{finding['command']} --yes")
    deleted(stage, data)
    assert "no removal waits" in user.run(f"{finding['command']} --yes")


def test_removals_that_change_during_the_question_are_not_confirmed(stage, user, monkeypatch):
    first, second = (claim(name, stage.home) for name in ("first", "second"))
    parent = withdrawn(stage, first, second)

    def answer(*_, **__):
        stage.edit(parent, resources=[group(second, policy=CONFIRM)])
        return reports(stage, parent, "PruneBlocked", "keeping 1 old target")

    monkeypatch.setattr("copyhold.manager.cli.confirm.steps.ask", answer)
    assert "the removals have changed" in user.run(f"confirm gtr/{parent['metadata']['name']}", 1)
    assert exists(stage, first)


@pytest.mark.e2e
def test_a_script_deletes_no_data_whose_replacement_fails(stage, user):
    stage.manager(patience=0)
    parent = once(stage, "p", group(old := claim(namespace=stage.home)))
    stage.edit(parent, resources=[group(claim("No_Name", stage.home))])
    reports(stage, parent, "ReplacementPending")
    command = f"confirm gtr/{parent['metadata']['name']} --yes"
    digest = user.run(command, 1).split()[-1]
    assert exists(stage, old)
    user.run(f"{command} --digest {digest}")
    deleted(stage, old)


def test_the_commands_of_a_halt_and_a_manual_stage_show_the_change_and_do_not_spread_it(stage, user):
    fleet, _ = running(stage, 2, version("1"), canary=CANARY)
    stage.create(config_map("taken", namespace=fleet.spaces[1]))
    fleet.change(version("2"), stages=[PRODUCTION])
    waiting = user.finds(fleet.parent, "RolloutPromotionNeeded")
    assert f"{fleet.spaces[0]}/app" in user.run(waiting["command"], None)
    assert fleet.values() == "1 2"
    assert waiting["actionCommand"].split()[-2] == "--change"
    user.run(waiting["actionCommand"])
    fleet.reaches(phase="Complete")
    fleet.change(version("3", config_map("taken")))
    halt = user.finds(fleet.parent, "RolloutHalted")
    assert "taken" in user.run(halt["command"], None)
    printed = user.run(f"status -n {fleet.spaces[0]}", 4)
    expected = (*(text for failure in halt["failures"] for text in failure.values()), halt["actionCommand"])
    assert [text for text in expected if "".join(text.split()) not in "".join(printed.replace("|", "").split())] == []
    assert not stage.read(fleet.parent)["metadata"]["annotations"].keys() - {PROMOTE_ROLLOUT}

    reviewed = waiting["actionCommand"].replace("promote", "resume")
    assert "the present change is" in user.run(reviewed, 1)
    assert halt["actionCommand"].split()[:-1] == reviewed.split()[:-1]
    assert "resumed in spite of" in user.run(halt["actionCommand"])


def after_a_minute(stage, parent):
    """The headlines that the present status gives a minute later."""
    subject = Parent(find(GROUP, parent["kind"]), stage.read(parent))
    return "\n".join(finding.summary for finding in findings([subject], datetime.now(UTC) + timedelta(seconds=61)))


def test_a_named_source_that_does_not_exist_is_a_note_until_it_is_created(stage, user):
    stage.manager(patience=0)
    fleet, source = Rollouts(stage, 1), config_map("app", {"v": "1"}, stage.home)
    parent = fleet.create(copy_of(source))
    note = user.finds(parent, "SourceMissing")
    assert (note["urgency"], f"ConfigMap {stage.home}/app does not exist" in note["summary"]) == ("note", True)
    stage.create(source)
    eventually(lambda: fleet.values() == "1" and not after_a_minute(stage, parent))


def test_a_running_rollout_is_a_note_with_its_unhealthy_target(stage, user):
    stage.manager(patience=0)
    fleet = Rollouts(stage, 2)
    parent = fleet.create(group(deployment(), policy={"wait": True}), canary=CANARY)
    for space in reversed(fleet.spaces):
        report(stage, space)
    stage.ready(parent)
    fleet.change(group(deployment("web:crashes"), policy={"wait": True}))
    shows(stage, parent, "Progressing", f"{fleet.spaces[1]}/web")
    note = user.finds(parent, "RolloutProgressing")
    assert (note["urgency"], f"{fleet.spaces[1]}/web" in note["summary"]) == ("note", True)
    assert f"kubectl describe pods web- --namespace {fleet.spaces[1]}" in note["remedy"]


def test_the_finalizer_that_blocks_a_deletion_is_named_after_a_minute(stage):
    def set_finalizers(manifest, *names):
        stage.api.merge_patch(manifest, {"metadata": {"finalizers": list(names)}}).expect(200)

    manager = stage.manager(patience=0)
    target, staying = config_map("slow", namespace=stage.home), group(config_map("other", namespace=stage.home))
    parent = once(stage, "p", staying, group(target, policy={"protect": False}))
    set_finalizers(target, "example.com/target")
    set_finalizers(parent, *stage.read(parent)["metadata"]["finalizers"], "example.com/parent")
    stage.edit(parent, resources=[staying])
    eventually(lambda: "waits for the finalizer example.com/target" in after_a_minute(stage, parent))
    manager.idle()

    stage.api.delete(parent).expect(200, 202)
    shows(stage, parent, "Deleting", "example.com/target")
    assert after_a_minute(stage, parent).count("example.com/target") == 1
    set_finalizers(target)
    eventually(lambda: after_a_minute(stage, parent) == "Its deletion waits for the finalizer example.com/parent.")
    set_finalizers(parent)
    stage.gone(parent)


@pytest.mark.essential
@pytest.mark.parametrize("server", [REAL], indirect=True)
def test_a_full_quota_is_not_blamed_on_a_permission(stage, user):
    fleet, _ = running(stage, 2, version("1"), canary=CANARY)
    hard, extra = {"configmaps": "1"}, config_map("extra", {"v": "1"})
    quota = stage.create(ref("v1", "ResourceQuota", "full", fleet.spaces[1]) | {"spec": {"hard": hard}})
    stage.api.merge_patch(quota, {"status": {"hard": hard, "used": hard}}, subresource="status").expect(200)
    path = f"/api/v1/namespaces/{fleet.spaces[1]}/configmaps?dryRun=All"
    eventually(lambda: stage.api.request("POST", path, body=extra).expect(403))
    fleet.change(version("2", extra))
    halt = user.finds(fleet.parent, "RolloutHalted")
    assert "exceeded quota: full" in halt["summary"]
    assert "raise the quota" in halt["summary"]
    assert "permission" not in json.dumps(halt)

    stage.api.merge_patch(quota, {"status": {"hard": {"configmaps": "2"}}}, subresource="status").expect(200)
    eventually(lambda: fleet.values() == "2 2")


def test_a_team_sees_its_own_findings_and_the_kinds_that_are_left_out(stage, user, tmp_path):
    space = stage.namespace("team", stage.tenant())
    stage.manager()
    parent = stage.tenant_resource("p", space, group(REFUSED), serviceAccount={"name": "missing"})
    rule = {"apiGroups": ["copyhold.dev"], "resources": ["tenantresources"], "verbs": ["list"]}
    stage.grant(account := stage.service_account("member"), [rule], space)
    member = User(kubeconfig_of(stage, tmp_path, account.name))
    assert parent["metadata"]["name"] in user.run(member.finds(parent, "Failed")["command"])

    output = member.run(f"status -n {space}", 4)
    assert f"FAILED   TenantResource {space}/" in output
    assert "GlobalTenantResource" in output.partition("Left out, because you may not list them")[2]
    assert "name your namespace with -n" in member.run("status", 1)
    assert "does not exist" in member.run(f"status tr/typo -n {space}", 1)
    assert "write KIND/NAME" in member.run("status pod/x", 2)


@pytest.mark.e2e
def test_a_watch_prints_each_change_until_it_is_interrupted(stage, user, tmp_path):
    name = f"gtr/{withdrawn(stage, config_map('c', namespace=stage.home))['metadata']['name']}"
    log = tmp_path / "output"
    words = [sys.executable, "-m", "copyhold", "status", name, "--watch", "-o", "json", "--kubeconfig", user.kubeconfig]
    with log.open("w") as output, subprocess.Popen(words, stdout=output) as process:
        try:
            eventually(lambda: "PruneBlocked" in log.read_text())
            user.run(f"confirm {name} --yes")
            eventually(lambda: '"findings": []' in log.read_text().splitlines()[-1])
        finally:
            process.send_signal(signal.SIGTERM)
    assert process.returncode == 0


def define_applications(stage):
    crd = definition("Application", {"type": "object", "x-kubernetes-preserve-unknown-fields": True}, subresources={})
    crd["metadata"]["name"], crd["spec"]["group"] = "applications.argoproj.io", "argoproj.io"
    define(stage.api, crd)


def test_old_roles_in_another_namespace_of_the_tenant_are_a_note_or_a_named_gap(stage, user, tmp_path):
    tenant = stage.tenant()
    home, other = stage.namespace("team", tenant), stage.namespace("other", tenant)
    stage.manager()
    runner = stage.service_account("runner", home, cluster_admin=True)
    parent = stage.tenant_resource("p", home, group(config_map("c")), serviceAccount={"name": runner.name})
    stage.ready(parent)
    name = parent["metadata"]["name"]
    binding = ref(f"{RBAC}/v1", "RoleBinding", f"copyhold:tenantresource:{home}:{name}", other)
    binding["metadata"]["labels"] = {MANAGED_BY: "Helm"}
    stage.create(binding | {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"}})

    note = user.finds(parent, "UpgradeIncomplete")
    assert (note["namespaces"], "ask an administrator" in note["remedy"]) == ([other], True)

    rule = {"apiGroups": [GROUP, RBAC], "resources": ["tenantresources", "rolebindings"], "verbs": ["list"]}
    stage.grant(account := stage.service_account("member"), [rule], home)
    stage.grant(account, [rule], other)
    member = User(kubeconfig_of(stage, tmp_path, account.name))
    for arguments in (f"tr/{home}/{name}", f"-n {home}", f"-n {other}"):
        seen = json.loads(member.run(f"status {arguments} -o json", None))
        assert (seen["findings"], seen["upgradeChecked"]) == ([], False), arguments

    define_applications(stage)
    stage.api.merge_patch(parent, {"metadata": {"annotations": {TRACKING_ID: "tenants:p"}}}).expect(200)
    stage.grant(auditor := stage.service_account("auditor"), [rule])
    seen = json.loads(User(kubeconfig_of(stage, tmp_path, auditor.name)).run(f"status tr/{home}/{name} -o json", None))
    assert ([each["namespacesComplete"] for each in seen["findings"]], seen["upgradeChecked"]) == ([True], False)


@pytest.mark.e2e
def test_an_application_of_argo_cd_is_a_note_until_it_includes_mutations(stage, user):
    stage.manager(patience=0)
    parent = once(stage, "p", group(config_map("c", namespace=stage.home)))
    define_applications(stage)
    synced = {"group": GROUP, "kind": parent["kind"], "name": parent["metadata"]["name"]}
    application = ref("argoproj.io/v1", "Application", "tenants", stage.home)
    stage.create(application | {"spec": {}, "status": {"resources": [synced]}})
    stage.api.merge_patch(parent, {"metadata": {"annotations": {TRACKING_ID: "tenants:p"}}}).expect(200)

    note = user.finds(parent, "UpgradeIncomplete")
    assert note["command"] == f"kubectl edit applications.argoproj.io/tenants -n {stage.home}"
    stage.api.merge_patch(application, {"metadata": {"annotations": {COMPARE_OPTIONS: INCLUDE_MUTATIONS}}}).expect(200)
    assert json.loads(user.run(f"status gtr/{synced['name']} -o json", None))["findings"] == []
