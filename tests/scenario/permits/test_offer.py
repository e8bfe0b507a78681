"""`copyhold permit offer` writes all that a first permit needs, and `copyhold delete` removes it."""

import json
import shlex
from datetime import UTC, datetime, timedelta

import pytest
import yaml
from click.testing import CliRunner

from copyhold.apis.meta import ACCOUNTS_NAMESPACE
from copyhold.manager.cli.commands import main
from tests.scenario.apply.user import generated
from tests.support.api import eventually, ref
from tests.support.rbac import allowed
from tests.support.stage import RBAC, VERSION

pytestmark = pytest.mark.e2e


class Terminal:
    def __init__(self, permits, kubeconfig):
        self.stage, self.kubeconfig = permits.stage, kubeconfig
        self.name, self.shop = self.stage.name("edit"), permits.home
        self.template = ref(VERSION, "GlobalResourcePermitTemplate", self.name)
        self.binder = ref(VERSION, "GlobalTenantResource", f"offer-{self.name}")
        self.stage.made += [self.template, self.binder]
        self.stage.manager(permits=True)

    def run(self, line, code=0, given=None):
        self.result = CliRunner().invoke(main, [*shlex.split(line), "--kubeconfig", self.kubeconfig], input=given)
        print(f"$ {line}\n{self.result.output}")
        assert self.result.exit_code == code, self.result.output
        return self.result.output

    def offer(self, words, code=0, role="edit"):
        flag = "--allow-lasting-access" if role == "edit" else ""
        return self.run(f"permit offer {role} --name {self.name} --timeout 30 {flag} {words}", code)

    def request(self, user, group, more=""):
        """The API server enforces a new binding after a moment."""
        words = f"-n {self.shop} --name {self.stage.name('p')} --reason Debugging --as {user} --as-group {group} {more}"
        eventually(lambda: self.run(f"permit request {self.name} {words}"))

    def may_edit(self, user):
        return allowed(self.stage.api, user, verb="patch", resource="configmaps", namespace=self.shop)


@pytest.fixture
def terminal(permits, server, tmp_path):
    return Terminal(permits, str(server.kubeconfig(tmp_path / "admin")))


@pytest.mark.essential
def test_an_offer_is_requested_approved_and_deleted(permits, terminal):
    stage, shop, name = permits.stage, terminal.shop, terminal.name
    words = f"-n {shop} --to devs --approvers sre --max-duration 4h"
    refusal = terminal.run(f"permit offer edit --name {name} {words} --yes", 1)
    assert "offer copyhold-incident instead; to offer this role, add --allow-lasting-access" in refusal
    assert generated(stage) == []
    output = terminal.offer(f"{words} --yes")
    assert "no reviewer role" not in output
    assert output.endswith(f'copyhold permit request {name} -n {shop} --reason "REASON"\n')

    terminal.run(f"permit offer edit --name {name} --to qa --dry-run")

    terminal.request("ann", "devs")
    permit = permits.reaches(ref(VERSION, "ResourcePermit", stage.name("p"), shop), "Requested")
    approve = f"permit approve {stage.name('p')} -n {shop} --yes --wait"
    assert "copyhold-permit-reviewer" in terminal.run(f"{approve} --as eve --as-group other", 1)
    assert "copyhold-permit-reviewer" in terminal.run(f"{approve} --as dan --as-group devs", 1)
    assert stage.name("p") in terminal.run("permit list -A --to-review --as bob --as-group sre")
    assert "User/ann may " in terminal.run(f"permit show {stage.name('p')} -n {shop} --verbose")
    assert len(terminal.run(f"{approve} --as bob --as-group sre").partition(": Approved")[0].splitlines()) <= 30
    eventually(lambda: terminal.may_edit("ann"))

    editor = permits.requester("editor")
    refusal = terminal.run(f"permit request {name} -n {shop} --reason Why --as {editor}", 1)
    assert "only these may request it: group devs" in refusal
    assert "requires a reason" in terminal.run(f"permit request {name} -n {shop} --as ann --as-group devs", 1)

    assert "still needs its roles" in terminal.run(f"delete grpt/{name} --yes", 1)
    terminal.run(f"permit expire {stage.name('p')} -n {shop} --as ann --as-group devs")
    permits.over(permit)
    eventually(lambda: terminal.run(f"delete grpt/{name} --yes"))
    account = ref("v1", "ServiceAccount", f"offer-{name}", ACCOUNTS_NAMESPACE)
    for each in (terminal.template, terminal.binder, account):
        stage.api.get(each).expect(404)
    assert generated(stage) == []
    bindings = stage.api.list(f"{RBAC}/v1", "RoleBinding", shop).expect(200).body["items"]
    assert not [each for each in bindings if name in each["metadata"]["name"]]
    assert stage.read(permit)["status"]["phase"] == "Expired"


@pytest.mark.essential
def test_the_people_of_an_offer_cannot_request_or_approve_another_template(permits, terminal):
    stage, shop, devs, sre = permits.stage, terminal.shop, ("devs",), ("sre",)
    admin = permits.global_template("admin")
    named = permits.template("named", approvals={"approvers": [{"kind": "Group", "name": "sre"}]})
    terminal.offer(f"-n {shop} --to devs --approvers sre --yes", role="copyhold-incident")
    terminal.request("ann", "devs")

    for template in (admin, named):
        refusal = permits.ask(template, by="ann", groups=devs).expect(403).body["message"]
        assert f"may request only the offered template {terminal.name} in" in refusal
    listed = terminal.run(f"permit templates -n {shop} --as ann --as-group devs")
    assert terminal.name in listed
    assert stage.name("admin") not in listed
    assert "copyhold-permit-requester" in terminal.run(
        f"permit request {stage.name('admin')} -n {shop} --as ann --as-group devs", 3
    )

    first, second = permits.asked(admin), permits.asked(admin)
    refusal = permits.patch(first, by="bob", groups=sre, phase="Approved").expect(403).body["message"]
    assert "a binding to the ClusterRole copyhold-permit-reviewer" in refusal
    permits.patch(second, by="bob", groups=sre, phase="Denied").expect(200)
    permits.patch(permits.asked(named), by="bob", groups=sre, phase="Approved").expect(200)

    general = permits.bound("general", "copyhold-permit-requester", "copyhold-permit-reviewer")
    permits.ask(admin, by=general, groups=devs).expect(201)
    permits.patch(first, by=general, groups=sre, phase="Approved").expect(200)
    permits.patch(first, by="bob", groups=sre, phase="Expired").expect(200)


def test_an_offer_can_be_withdrawn_while_a_permit_is_active(permits, terminal):
    stage = permits.stage
    terminal.offer(f"-n {terminal.shop} --auto oncall --yes")
    terminal.request("carol", "oncall", "--wait")
    assert "add --skip-rbac" in terminal.run(f"delete grpt/{terminal.name} --yes", 1)
    terminal.run(f"delete grpt/{terminal.name} --yes --skip-rbac")
    stage.api.get(terminal.binder).expect(404)
    terminal.run(f"permit expire {stage.name('p')} -n {terminal.shop}")
    eventually(lambda: not terminal.may_edit("carol"))


def test_an_exported_offer_serves_the_on_call_group_in_a_later_namespace(permits, terminal):
    stage = permits.stage
    terminal.offer(f"-l {stage.mark}=prod --auto oncall --export")
    exported = terminal.result.stdout
    assert [each["kind"] for each in yaml.safe_load_all(exported)].count("ServiceAccount") == 1
    stage.api.get(terminal.template).expect(404)
    terminal.run("apply --yes --timeout 30 -f -", given=exported)

    stage.api.merge_patch(ref("v1", "Namespace", terminal.shop), {"metadata": {"labels": {stage.mark: "prod"}}}).expect(200)
    terminal.request("carol", "oncall", "--wait")
    eventually(lambda: terminal.may_edit("carol"))


@pytest.mark.e2e
@pytest.mark.essential(only="auto")
@pytest.mark.parametrize(("field", "words"), [("auto", ""), ("autoIf", "--to devs --approvers sre")], ids=["auto", "autoIf"])
def test_a_commit_removes_the_automatic_approval_that_the_command_has_written(permits, terminal, field, words):
    """Argo CD renames the entry of a client-side apply before its first server-side apply, and shares any other fields."""
    api, line = permits.stage.api, f"-n {terminal.shop} --auto oncall {words}"
    for _ in range(2):
        terminal.offer(f"{line} --yes")
    terminal.offer(f"{line} --export")
    (exported,) = (each for each in yaml.safe_load_all(terminal.result.stdout) if each["kind"] == terminal.template["kind"])
    assert (exported["spec"]["failSafe"], exported["spec"]["approvals"]["auto"]) == (False, field == "auto")

    argo = {"manager": "argocd-controller", "operation": "Apply"}
    entries = permits.stage.read(exported)["metadata"]["managedFields"]
    migrated = [each | argo if each["manager"] == "kubectl-client-side-apply" else each for each in entries]
    api.merge_patch(exported, {"metadata": {"managedFields": migrated}}).expect(200)
    api.apply(exported, manager=argo["manager"], force=True).expect(200)
    del exported["spec"]["approvals"][field]
    assert not api.apply(exported, manager=argo["manager"], force=True).expect(200).body["spec"]["approvals"].get(field)


@pytest.mark.essential
def test_status_names_an_offer_that_kubectl_shares_with_argo_cd_until_its_fields_are_released(permits, terminal):
    """The command of release 0.6.0 wrote its offers with a server-side apply."""
    api = permits.stage.api
    terminal.offer(f"-n {terminal.shop} --auto oncall --to devs --approvers sre --export")
    (exported,) = (each for each in yaml.safe_load_all(terminal.result.stdout) if each["kind"] == terminal.template["kind"])

    def commands():
        result = CliRunner().invoke(main, ["status", "-o", "json", "--kubeconfig", terminal.kubeconfig])
        found = [each for each in json.loads(result.stdout)["findings"] if each["name"] == terminal.name]
        return [each["command"] for each in found if each["reason"] == "UpgradeIncomplete"]

    for manager in ("kubectl", "argocd-controller"):
        assert not commands()
        api.apply(exported, manager=manager, force=True).expect(200, 201)
    del exported["spec"]["approvals"]["autoIf"]
    assert "autoIf" in api.apply(exported, manager="argocd-controller", force=True).expect(200).body["spec"]["approvals"]

    [command] = commands()
    released = api.apply(json.loads(shlex.split(command)[1]), manager="kubectl").expect(200).body["spec"]
    assert (released["approvals"].get("autoIf"), len(released["resources"])) == (None, 1)
    assert not commands()


def test_a_second_run_adds_a_namespace_and_a_replacement_withdraws_people(permits, terminal):
    stage, shop, mill = permits.stage, terminal.shop, permits.stage.namespace("mill")

    def subjects(namespace):
        found = stage.api.get(ref(f"{RBAC}/v1", "RoleBinding", f"offer-{terminal.name}-requesters", namespace))
        return [(each["kind"], each["name"]) for each in found.body.get("subjects") or ()]

    for namespace in (shop, mill):
        terminal.offer(f"-n {namespace} --to devs,user:ann --approvers sre --yes")
    assert subjects(shop) == subjects(mill) == [("Group", "devs"), ("User", "ann")]
    terminal.offer(f"-n {shop} --export")
    assert f"includes the live offer {terminal.name}" in terminal.result.stderr
    assert mill in terminal.result.stdout
    assert mill not in terminal.offer(f"-n {shop} --to devs --approvers sre --export --local")

    stage.api.merge_patch(terminal.template, {"spec": {"defaultDuration": "5m"}}).expect(200)
    first = stage.read(terminal.template)["spec"]
    assert "adds      requests by group qa" in terminal.offer("--to qa,user:ann- --auto devs --yes")
    assert subjects(mill) == [("Group", "devs"), ("Group", "qa")]
    assert terminal.offer("--to qa-,user:ann --auto devs- --yes").count("set by hand") == 1
    assert stage.read(terminal.template)["spec"] == first

    terminal.offer(f"-n {shop} --to devs --approvers sre --yes --replace")
    assert (subjects(shop), subjects(mill)) == ([("Group", "devs")], [])

    assert "ClusterRole edti does not exist" in terminal.offer(f"-n {shop} --auto oncall --yes", 1, role="edti")
    assert "name a further approver" in terminal.offer("--to user:ann --approvers user:ann --name own --yes -n default", 1)
    assert "does not exist: correct -n" in terminal.offer(f"-n {stage.name('typo')} --yes", 1)


def test_a_cluster_wide_offer_grants_a_role_for_nodes_and_leaves_nothing(permits, terminal):
    stage, role = permits.stage, permits.stage.name("nodes")
    stage.create(
        ref(f"{RBAC}/v1", "ClusterRole", role) | {"rules": [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["list"]}]}
    )
    words = f"-n {terminal.shop} --auto oncall --approvers sre --yes"
    assert "add --cluster-wide" in terminal.offer(words, 1, role)
    terminal.offer(f"{words} --cluster-wide", role=role)
    assert "in the whole cluster, for up to 2h" in terminal.offer("--max-duration 2h --yes", role=role)
    terminal.request("carol", "oncall", "--wait")
    eventually(lambda: allowed(stage.api, "carol", verb="list", resource="nodes"))

    terminal.run(f"permit expire {stage.name('p')} -n {terminal.shop}")
    eventually(lambda: terminal.run(f"delete grpt/{terminal.name} --yes"))
    assert not allowed(stage.api, "carol", verb="list", resource="nodes")
    for kind in ("ClusterRole", "ClusterRoleBinding"):
        stage.api.get(ref(f"{RBAC}/v1", kind, f"offer-{terminal.name}-reader")).expect(404)
    assert generated(stage) == []


@pytest.mark.parametrize("phase", ["Requested", "Approved"])
def test_a_runner_does_not_move_while_a_permit_has_yet_to_start(permits, terminal, phase):
    stage, shop = permits.stage, terminal.shop
    words = f"-n {shop} --to devs --approvers sre"
    terminal.offer(f"{words} --yes")
    start = (datetime.now(UTC) + timedelta(hours=1)).strftime("%Y-%m-%dT%H:%M:%SZ")
    terminal.request("ann", "devs", f"--start {start}")
    permit = permits.reaches(ref(VERSION, "ResourcePermit", stage.name("p"), shop), "Requested")
    if phase == "Approved":
        terminal.run(f"permit approve {stage.name('p')} -n {shop} --yes --as bob --as-group sre")
        permits.reaches(permit, phase)

    moved = terminal.template | {"spec": stage.read(terminal.template)["spec"] | {"impersonation": {"name": stage.name("new")}}}
    refusal = terminal.run("apply --yes -f -", 1, yaml.safe_dump(moved))
    terminal.run(refusal.partition("run `copyhold ")[2].partition("`")[0])
    eventually(lambda: terminal.run("apply --yes -f -", given=yaml.safe_dump(moved)))
