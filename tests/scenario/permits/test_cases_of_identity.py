"""Known failures of other temporary access systems: identities and permissions."""

import json
from pathlib import Path
from typing import Any

import pytest

from copyhold.apis.meta import PARENT_EXTRA
from tests.scenario.permits.actions import MAPS, given, stuck, target, token_of
from tests.support.api import Manifest, eventually, ref
from tests.support.permits import Permits, config_map
from tests.support.process import failed_start
from tests.support.stage import GROUP, RBAC

pytestmark = pytest.mark.soak

TEXT: Manifest = {"type": "object", "properties": {"text": {"type": "string"}}}


# Other namespaces.


@pytest.mark.parametrize("field", ["context", "parameter", "group context", "target"])
def test_local_template_cannot_read_or_write_other_namespaces(permits: Permits, field: str) -> None:
    stage = permits.stage
    other = stage.namespace("other")
    stage.create(ref("v1", "Secret", "theirs", other) | {"stringData": {"password": "hidden-wax"}})
    stage.manager(permits=True)
    query = {"index": "it", "apiVersion": "v1", "kind": "Secret", "name": "theirs", "namespace": other}
    copy = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "copy"}, "data": "{{ context.it[0].data }}"}
    group: Manifest = {"targets": [copy]}
    spec: dict[str, Any] = {"paramSchema": TEXT}
    reason = "TemplateContextFailed"
    if field == "context":
        spec["context"] = {"resources": [query]}
    elif field == "parameter":
        spec["context"] = {"resources": [query | {"namespace": "{{ params.text }}"}]}
    elif field == "group context":
        group["context"] = {"resources": [query]}
    else:
        group, reason = config_map("crafty", "{{ params.text }}"), "TemplateRenderingFailed"
    permit = permits.ask(permits.template("reads", group, **spec), params={"text": other}).expect(201).body
    message = stuck(permits, permit, reason)
    assert f"its own namespace {permits.home}" in message
    assert "hidden-wax" not in json.dumps(stage.read(permit))
    stage.api.get(ref("v1", "ConfigMap", "crafty", other)).expect(404)


def test_global_template_reads_with_the_permissions_of_its_service_account(permits: Permits) -> None:
    stage = permits.stage
    other = stage.namespace("other")
    stage.create(ref("v1", "Secret", "theirs", other) | {"stringData": {"password": "hidden-wax"}})
    least = stage.service_account("least")
    stage.grant(least, [MAPS], permits.home)
    stage.manager(permits=True)
    query = {"index": "it", "apiVersion": "v1", "kind": "Secret", "name": "theirs", "namespace": "{{ params.text }}"}
    copy = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "copy"}, "data": "{{ context.it[0].data }}"}
    account = {"namespace": permits.home, "name": "least"}
    template = permits.global_template(
        "reads", {"targets": [copy]}, context={"resources": [query]}, paramSchema=TEXT, impersonation=account
    )
    permit = permits.ask(template, params={"text": other}).expect(201).body
    assert f"{least.namespace}/{least.name} cannot get" in stuck(permits, permit, "TemplateContextFailed")


# Similar names.


def test_service_accounts_with_one_name_in_two_namespaces_are_distinct(permits: Permits) -> None:
    stage = permits.stage
    other = stage.namespace("other")
    here, there = stage.service_account("twin"), stage.service_account("twin", other)
    stage.grant(here, [MAPS], permits.home)
    stage.manager(permits=True)
    may = permits.global_template("may", impersonation={"namespace": here.namespace, "name": "twin"})
    may_not = permits.global_template("maynot", config_map("more"), impersonation={"namespace": there.namespace, "name": "twin"})
    failed = permits.ask(may_not).expect(201).body
    given(permits, may)
    failure = permits.reaches(failed, "Failed")["status"]["failure"]
    assert f"ServiceAccount {there.namespace}/{there.name}" in failure["message"]
    stage.api.get(target(permits, "more")).expect(404)


def test_local_template_uses_the_service_account_of_its_own_namespace(permits: Permits) -> None:
    stage = permits.stage
    other = stage.namespace("other")
    stage.service_account("twin")
    there = stage.service_account("twin", other)
    stage.grant(there, [MAPS], permits.home)
    stage.manager(permits=True)
    template = permits.template("crafty", impersonation={"name": "twin", "namespace": other})
    failed = permits.asked(template, phase="Failed")
    assert failed["status"]["request"]["impersonation"] == {"name": "twin", "namespace": permits.home}
    stage.api.get(target(permits)).expect(404)


def test_approver_service_account_is_matched_with_its_namespace(permits: Permits) -> None:
    stage = permits.stage
    other = stage.namespace("other")
    here, there = stage.service_account("twin"), stage.service_account("twin", other)
    rules = [{"apiGroups": [GROUP], "resources": ["resourcepermits/status"], "verbs": ["patch"]}]
    for account in (here, there):
        stage.grant(account, rules, permits.home)
    stage.manager(permits=True)
    template = permits.template(approvals={"approvers": [{"kind": "ServiceAccount", "name": there.user}]})
    asked = permits.asked(template)
    message = permits.patch(asked, by=here.user, phase="Approved").expect(403).message
    assert f'subject "{here.user}" is not permitted to approve' in message
    permits.approve(asked, by=there.user)


@pytest.mark.parametrize(("named", "has"), [("admin", "/tenant/admin"), ("/tenant/admin", "admin"), ("admin", "Admin")])
def test_group_name_must_match_exactly(permits: Permits, named: str, has: str) -> None:
    permits.stage.manager(permits=True)
    template = permits.template(approvals={"approvers": [{"kind": "Group", "name": named}]})
    asked = permits.asked(template)
    message = permits.patch(asked, groups=(has,), phase="Approved").expect(403).message
    assert "is not permitted to approve" in message
    permits.patch(asked, groups=(has, named), phase="Approved").expect(200)


# Privilege escalation.


def test_service_account_without_escalate_cannot_grant_permissions_that_it_lacks(permits: Permits) -> None:
    stage = permits.stage
    least = stage.service_account("least")
    stage.grant(least, [MAPS], permits.home)
    writes: dict[str, Any] = {
        "apiGroups": [RBAC],
        "resources": ["roles", "rolebindings"],
        "verbs": ["get", "create", "patch", "delete"],
    }
    stage.grant(least, [writes], permits.home)
    stage.manager(permits=True)
    account = {"name": "least"}
    failed = permits.asked(permits.template("much", rights("secrets"), impersonation=account), phase="Failed")
    failure = failed["status"]["failure"]
    assert failure["stage"] == "Preflight"
    assert "cannot grant permissions that it lacks" in failure["message"]
    assert {row["verb"] for row in failed["status"]["preview"]} >= {"Forbidden"}
    stage.api.get(ref(f"{RBAC}/v1", "Role", "given", permits.home)).expect(404)
    given(permits, permits.template("little", rights("configmaps"), impersonation=account))
    eventually(lambda: permits.as_(permits.alice).get(target(permits)).status == 404)  # allowed, but not found


def rights(plural: str) -> Manifest:
    """A resource group that grants the requester `get` on a resource."""
    rules = [{"apiGroups": [""], "resources": [plural], "verbs": ["get"]}]
    role: Manifest = {"apiVersion": f"{RBAC}/v1", "kind": "Role", "metadata": {"name": "given"}, "rules": rules}
    bound: Manifest = {"apiVersion": f"{RBAC}/v1", "kind": "RoleBinding", "metadata": {"name": "given"}}
    bound |= {
        "roleRef": {"apiGroup": RBAC, "kind": "Role", "name": "given"},
        "subjects": [{"apiGroup": RBAC, "kind": "User", "name": "{{ request.username }}"}],
    }
    return {"targets": [role, bound]}


# Permissions that have no effect.


def test_controller_that_cannot_impersonate_reports_it_and_exits(permits: Permits, tmp_path: Path) -> None:
    """The API server accepts a RoleBinding for `impersonate`, but the binding has no effect here."""
    stage = permits.stage
    weak = stage.service_account("weak")
    rules = stage.read(ref(f"{RBAC}/v1", "ClusterRole", "copyhold-manager"))["rules"]
    bound = [rule for rule in rules if "impersonate" in rule["verbs"]]
    assert {plural for rule in bound for plural in rule["resources"]} == {f"userextras/{PARENT_EXTRA}"}
    stage.grant(weak, bound, permits.home)
    kubeconfig = stage.access.kubeconfig(tmp_path / "weak", token=token_of(permits, "weak"))
    code, lines = failed_start(kubeconfig)
    assert code == 1
    ended = json.loads(lines[-1])
    assert (ended["level"], ended["reason"]) == ("error", "Forbidden")
    assert f"impersonate on userextras/{PARENT_EXTRA}" in ended["message"]
    assert "by a ClusterRoleBinding" in ended["message"]
