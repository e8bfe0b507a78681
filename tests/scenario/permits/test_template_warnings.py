"""A Ready permit template reports what would stop its permits."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.manager.permits.controller import template_checks
from copyhold.manager.permits.validation.template import KINDS
from copyhold.policy.findings.collect import findings
from tests.support.api import eventually, ref
from tests.support.library import GROUP, define, definition
from tests.support.permits import role_binding
from tests.support.printed_rbac import apply_printed, printed_rbac
from tests.support.rbac import in_force
from tests.support.stage import config_map, group

pytestmark = [pytest.mark.e2e, pytest.mark.essential]


@pytest.fixture(autouse=True)
def short_period(monkeypatch):
    monkeypatch.setattr(template_checks, "PERIOD", 0.2)


def warnings(permits, template):
    found = findings([Parent(KINDS[template["kind"]], permits.stage.read(template))], datetime.now(UTC))
    return {finding.reason: finding.detail for finding in found}


@pytest.mark.parametrize("role", ["copyhold-permit-local-reviewer", "copyhold-permit-reviewer"])
def test_a_template_warns_until_its_approvers_have_the_role(permits, role):
    stage = permits.stage
    stage.manager(permits=True)
    team = {"kind": "Group", "name": stage.name("sre")}
    approvals = {"approvers": [{"kind": "User", "name": permits.bob}, team]}
    if "local" in role:
        template = permits.template(approvals=approvals)
    else:
        selector = {"matchLabels": {"kubernetes.io/metadata.name": permits.home}}
        access = group(role_binding("oncall", permits.home, "view", "alice"))
        template = permits.global_template("access", access, approvals=approvals, namespaceSelectors=[selector])
    message = eventually(lambda: warnings(permits, template))["ReviewerRoleMissing"]
    assert f"bound to Group {team['name']} in namespace {permits.home}, so" in message
    assert role in message
    assert message in stage.ready(template)["message"]

    binding = stage.create(role_binding("reviewers", permits.home, role, "") | {"subjects": [team]})
    eventually(lambda: not warnings(permits, template))
    stage.delete(binding)
    eventually(lambda: warnings(permits, template))


@pytest.mark.parametrize("kind", ["RoleBinding", "ClusterRoleBinding"])
def test_a_new_binding_ends_the_warning_before_the_next_period(permits, monkeypatch, kind):
    monkeypatch.setattr(template_checks, "PERIOD", 3600)
    monkeypatch.setattr(template_checks, "BINDING_DELAY", 0.2)
    stage, name = permits.stage, permits.stage.name("sre")
    stage.manager(permits=True)
    template = permits.template(approvals={"approvers": [{"kind": "User", "name": name}]})
    eventually(lambda: "ReviewerRoleMissing" in warnings(permits, template))
    binding = role_binding(name, permits.home, "copyhold-permit-reviewer", name)
    stage.create(binding if kind == "RoleBinding" else binding | {"kind": kind, "metadata": {"name": name}})
    eventually(lambda: not warnings(permits, template))


def test_a_template_warns_until_the_quota_of_jobs_is_raised(permits):
    stage = permits.stage
    stage.manager(permits=True)
    plain, template = permits.template("plain"), permits.template(failSafe=True, maxDuration="1h")
    jobs = {"count/jobs.batch": "3"}
    quota = stage.create(ref("v1", "ResourceQuota", "jobs", permits.home) | {"spec": {"hard": jobs}})
    stage.api.merge_patch(quota, {"status": {"hard": jobs, "used": jobs}}, subresource="status").expect(200)
    assert f"{permits.home}/jobs (3 of 3): raise the quota" in eventually(lambda: warnings(permits, template))["JobQuotaLow"]
    assert not warnings(permits, plain)

    stage.api.merge_patch(quota, {"spec": {"hard": {"count/jobs.batch": "1k"}}}).expect(200)
    eventually(lambda: not warnings(permits, template))


def test_a_template_warns_until_its_targets_can_be_revoked_without_its_role(permits):
    stage = permits.stage
    stage.manager(permits=True)
    merged = group(ref("apps/v1", "Deployment", "web"), policy={"creation": "Merge"})
    binding = group(role_binding("oncall", permits.home, "view", "alice"))
    text = {"template": "apiVersion: v1\nkind: PodTemplate\nmetadata: {name: '{{ request.name }}'}"}
    safe = permits.global_template("safe", merged, binding)
    account = {"name": "generated", "namespace": permits.home}
    stage.grant(stage.service_account("generated"), [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}])
    generated = permits.global_template("generated", merged, group(config_map("a")), text, impersonation=account)
    listed = permits.global_template("listed", text)
    message = eventually(lambda: warnings(permits, generated))["PruneRoleMissing"]
    assert "objects of kind ConfigMap, PodTemplate stay after the end" in message
    eventually(lambda: warnings(permits, listed))

    apply_printed(stage, printed_rbac(given=[stage.read(generated)]))
    eventually(lambda: not warnings(permits, generated))
    assert warnings(permits, listed)
    rule = {"apiGroups": [""], "resources": ["podtemplates"], "verbs": ["get", "patch", "delete"]}
    stage.grant(Identity("copyhold-system", "copyhold"), [rule])
    eventually(lambda: not warnings(permits, listed))
    assert not warnings(permits, safe)


def test_a_template_warns_until_it_protects_a_whole_list(permits):
    stage = permits.stage
    define(stage.api, definition())
    stage.manager(permits=True)
    merge = {"creation": "Merge", "force": True}
    policy = ref("networking.k8s.io/v1", "NetworkPolicy", "web") | {"spec": {"ingress": [{"ports": [{"port": 80}]}]}}
    text = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec:\n  template:\n    spec:\n"
    text += "      nodeSelector: {{ {'pool': request.name} | tojson }}"
    unknown = ref("absent.example.com/v1", "Absent", "web") | {"spec": {"hosts": ["a"]}}
    others = group(config_map("a"), role_binding("oncall", permits.home, "view", "alice"), unknown)
    custom = ref(f"{GROUP}/v1", "Database", "main") | {"spec": {"hosts": ["a"]}}
    groups = [others, group(policy), {"template": text}, group(custom)]
    template = permits.template("open", *(each | {"policy": merge | {"protect": False}} for each in groups))
    message = eventually(lambda: warnings(permits, template))["AtomicFieldUnprotected"]
    assert message.partition(": ")[0].split(", ") == [
        "spec.resources[1] sets the NetworkPolicy field .spec.ingress",
        "spec.resources[2] sets the Deployment field .spec.template.spec.nodeSelector",
        "spec.resources[3] sets the Database field .spec.hosts",
    ]
    assert "remove policy.protect: false" in message

    stage.api.merge_patch(template, {"spec": {"resources": [each | {"policy": merge} for each in groups]}}).expect(200)
    eventually(lambda: not warnings(permits, template))


def test_a_ready_template_notices_the_loss_of_impersonate(permits, server):
    stage = permits.stage
    controller = stage.service_account("controller")
    own = {"apiGroups": ["copyhold.dev"], "resources": ["*"], "verbs": ["*"]}
    keys = {"apiGroups": [""], "resources": ["secrets", "configmaps"], "verbs": ["*"]}
    stage.grant(controller, [own, keys, {"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "watch"]}])
    binding = stage.create(role_binding("impersonator", permits.home, "edit", controller.user))
    in_force(stage.api, binding)
    manager = stage.stopped_manager(permits=True)
    manager.access = replace(server, tokens={"admin": server.account_token(controller.namespace, controller.name)})
    with manager:
        template = permits.template()
        stage.delete(binding)
        assert "may not impersonate" in stage.ready(template, "False")["message"]
