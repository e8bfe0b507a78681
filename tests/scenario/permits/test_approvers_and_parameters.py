"""Approvers, approval conditions, template selection and parameters of permits."""

from typing import Any

import pytest

from tests.scenario.permits.actions import clerk, target
from tests.support.api import Manifest, ref
from tests.support.permits import REVIEWS, RULES, Permits, config_map

SCHEMA: Manifest = {
    "type": "object",
    "required": ["user"],
    "properties": {
        "user": {"type": "string", "pattern": "^[a-z]+$"},
        "pods": {"type": "integer", "default": 2},
    },
    "x-kubernetes-validations": [{"rule": "self.pods <= 10 || self.user == 'root'", "message": "only root has so many pods"}],
}


def steps(permit: Manifest) -> list[tuple[str, str]]:
    """Type and reason of each transition."""
    return [(each["type"], each["reason"]) for each in permit["status"]["transitions"]]


def offered(permits: Permits, **approvals: Any) -> Manifest:
    """A template with these approval rules, whose ServiceAccount can manage only ConfigMaps."""
    permits.stage.manager(permits=True)
    return permits.template(impersonation={"name": clerk(permits).name}, approvals=approvals)


# Manual approval.


def test_manual_approval_records_the_authenticated_reviewer_and_the_comment(permits: Permits) -> None:
    permit = permits.asked(offered(permits))
    forged = {"name": "root", "type": "System", "groups": ["system:masters"]}
    review = {"message": "INC-7 needs it", "reviewer": forged, "verdict": "Denied", "approvals": []}
    permits.patch(permit, groups=("sre",), phase="Approved", review=review).expect(200)
    active = permits.reaches(permit, "Active")
    found = active["status"]["review"]
    assert (found["verdict"], found["message"]) == ("Approved", "INC-7 needs it")
    assert (found["reviewer"]["name"], found["reviewer"]["type"]) == (permits.bob, "User")
    assert "sre" in found["reviewer"]["groups"]
    assert "system:masters" not in found["reviewer"]["groups"]
    step = active["status"]["transitions"][2]
    assert (step["type"], step["reason"], step["message"]) == ("Approved", "ApprovedByUser", "INC-7 needs it")
    assert step["actor"] == found["reviewer"]
    permits.stage.read(target(permits))


@pytest.mark.e2e
def test_manual_denial_creates_nothing_and_is_final(permits: Permits) -> None:
    permits.stage.manager(permits=True)
    permit = permits.asked(permits.template(keepFor="1h"))
    permits.patch(permit, phase="Denied", review={"message": "not today"}).expect(200)
    denied = permits.reaches(permit, "Denied")
    found = denied["status"]["review"]
    assert (found["verdict"], found["message"], found["reviewer"]["name"]) == ("Denied", "not today", permits.bob)
    assert steps(denied)[-1] == ("Denied", "DeniedByReviewer")
    assert denied["status"]["conditions"][0]["message"] == "the request was denied"
    carol = permits.reviewer("carol")
    message = permits.patch(permit, by=carol, phase="Approved").expect(422).message
    assert "invalid ResourcePermit transition: cannot approve a denied request" in message
    permits.patch(permit, by=carol, phase="Expired").expect(200)
    permits.over(permit)
    permits.stage.api.get(target(permits)).expect(404)


@pytest.mark.e2e
def test_neither_the_requester_nor_an_outsider_can_review(permits: Permits) -> None:
    """A requester cannot approve her own permit even if RBAC allows the write."""
    template = offered(permits)
    permit = permits.asked(template)
    for who in (permits.alice, permits.stage.name("outsider")):
        for phase in ("Approved", "Denied", "Expired"):
            assert "resourcepermits/status" in permits.patch(permit, by=who, phase=phase).expect(403).message
    permits.stage.grant_user(permits.alice, REVIEWS, permits.home)
    message = permits.patch(permit, by=permits.alice, phase="Approved").expect(403).message
    assert f'subject "{permits.alice}" asked for this permit and cannot approve it: ask another reviewer' in message
    assert permits.stage.read(permit)["status"]["phase"] == "Requested"


# Automatic approval.


@pytest.mark.e2e
def test_one_matching_condition_approves_without_an_approver(permits: Permits) -> None:
    conditions = ["requester.name == 'somebody else'", "'oncall' in requester.groups"]
    approvers = [{"kind": "User", "name": "nobody"}]
    permit = permits.asked(offered(permits, auto=True, conditions=conditions, approvers=approvers), "Active", groups=("oncall",))
    assert permit["status"]["review"]["reviewer"] == {"name": "copyhold", "type": "System"}
    assert ("Approved", "ApprovedBySystem") in steps(permit)
    permits.stage.read(target(permits))


@pytest.mark.e2e
def test_permit_is_refused_at_creation_if_no_condition_matches(permits: Permits) -> None:
    template = offered(permits, auto=True, conditions=["requester.name == 'somebody else'", "'oncall' in requester.groups"])
    message = permits.ask(template, groups=("dba",)).expect(403).message
    name = template["metadata"]["name"]
    assert f"approval conditions not satisfied for template {name}: none of the approval conditions were met" in message
    assert permits.as_(permits.alice).list("copyhold.dev/v1alpha1", "ResourcePermit", permits.home).body["items"] == []


@pytest.mark.e2e
def test_auto_condition_that_reads_the_reviewer_is_refused_with_its_error(permits: Permits) -> None:
    template = offered(permits, auto=True, conditions=["reviewer.name != requester.name"])
    message = permits.ask(template).expect(403).message
    assert "evaluate approval condition 0 (reviewer.name != requester.name): " in message


@pytest.mark.e2e
def test_condition_on_grants_is_evaluated_after_rendering(permits: Permits) -> None:
    """The permit is created and then fails."""
    role = {"targets": [_role("reads"), _binding("reads")]}
    permits.stage.manager(permits=True)
    approvals = {"auto": True, "conditions": ["!grants.allow('get', '', 'secrets')"]}
    template = permits.template("rights", role, approvals=approvals)
    permit = permits.asked(template, "Failed")
    assert permit["status"]["failure"]["stage"] == "Preflight"
    assert permit["status"]["failure"]["reason"] == "ApprovalConditionsNotMet"
    permits.stage.api.get(_role("reads", permits.home)).expect(404)


def _role(name: str, namespace: str | None = None) -> Manifest:
    rules = [{"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]}]
    return ref("rbac.authorization.k8s.io/v1", "Role", name, namespace) | {"rules": rules}


def _binding(name: str) -> Manifest:
    group = "rbac.authorization.k8s.io"
    return ref(f"{group}/v1", "RoleBinding", name) | {
        "roleRef": {"apiGroup": group, "kind": "Role", "name": name},
        "subjects": [{"apiGroup": group, "kind": "User", "name": "{{ request.username }}"}],
    }


# The requester.


@pytest.mark.e2e
def test_condition_sees_the_name_and_groups_of_the_requester(permits: Permits) -> None:
    conditions = [f"requester.name == '{permits.alice}'", "'dba' in requester.groups"]
    template = offered(permits, conditions=conditions)
    carol = permits.requester("carol")
    for asked in (permits.asked(template), permits.asked(template, by=carol, groups=("dba",))):
        bob = permits.as_(permits.bob)
        bob.merge_patch(asked, {"status": {"phase": "Approved"}}, subresource="status", dryRun="All").expect(200)
    assert "no reviewer could approve" in permits.ask(template, by=carol, groups=("sre",)).expect(403).message


@pytest.mark.e2e
def test_a_forged_requester_is_overwritten_and_refused(permits: Permits) -> None:
    conditions = ["requester.name == 'root'", "'dba' in requester.groups"]
    template = offered(permits, auto=True, conditions=conditions)
    forged = {"name": "root", "type": "User", "groups": ["dba"], "uid": "1"}
    assert "none of the approval conditions were met" in permits.ask(template, requester=forged).expect(403).message
    byhand = permits.template("byhand", impersonation=template["spec"]["impersonation"], approvals={"conditions": conditions})
    assert "no reviewer could approve" in permits.ask(byhand, requester=forged).expect(403).message
    permit = permits.asked(permits.template("open"), requester=forged)
    requester = permit["spec"]["requester"]
    assert (requester["name"], requester["type"]) == (permits.alice, "User")
    assert "dba" not in requester["groups"]
    assert permit["status"]["transitions"][0]["actor"]["name"] == permits.alice
    permits.stage.grant_user(permits.alice, [RULES[0] | {"verbs": ["patch"]}], permits.home)
    alice = permits.as_(permits.alice)
    assert "spec cannot be changed" in alice.merge_patch(permit, {"spec": {"requester": forged}}).expect(403).message


@pytest.mark.e2e
def test_service_account_is_recorded_as_the_requester(permits: Permits) -> None:
    template = offered(permits)
    robot = permits.stage.service_account("robot")
    permits.stage.grant_user(robot.user, RULES, permits.home)
    requester = permits.asked(template, by=robot.user)["spec"]["requester"]
    assert (requester["name"], requester["type"]) == (robot.user, "ServiceAccount")
    assert f"system:serviceaccounts:{permits.home}" in requester["groups"]


# The approvers.


@pytest.mark.e2e
def test_approver_and_condition_are_both_needed(permits: Permits) -> None:
    template = offered(
        permits,
        approvers=[{"kind": "User", "name": "nobody"}, {"kind": "Group", "name": "sre"}],
        conditions=["request.spec.reason.startsWith('INC-')", "'manager' in reviewer.groups"],
    )
    name = template["metadata"]["name"]
    permit = permits.asked(template, reason="because")
    message = permits.patch(permit, groups=("manager",), phase="Approved").expect(403).message
    assert f'subject "{permits.bob}" is not permitted to approve requests for template {name}' in message
    message = permits.patch(permit, groups=("sre",), phase="Approved").expect(403).message
    assert f"approval conditions not satisfied for template {name}: none of the approval conditions were met" in message
    permits.patch(permit, groups=("sre", "manager"), phase="Approved").expect(200)
    permits.reaches(permit, "Active")
    permits.stage.read(target(permits))


@pytest.mark.e2e
def test_approval_and_denial_need_permission_to_write_the_status(permits: Permits) -> None:
    """The list of approvers restricts only approvals. It does not replace RBAC."""
    permit = permits.asked(offered(permits, approvers=[{"kind": "Group", "name": "sre"}]))
    outsider = permits.stage.name("outsider")
    message = permits.patch(permit, by=outsider, groups=("sre",), phase="Approved").expect(403).message
    assert "resourcepermits/status" in message
    permits.patch(permit, phase="Approved").expect(403)
    permits.patch(permit, phase="Denied").expect(200)
    assert permits.reaches(permit, "Denied")["status"]["review"]["reviewer"]["name"] == permits.bob


@pytest.mark.e2e
def test_service_account_approves_only_if_listed_as_a_service_account(permits: Permits) -> None:
    """An entry of kind User or Group never matches a ServiceAccount."""
    robot = permits.stage.service_account("robot")
    permits.stage.grant_user(robot.user, REVIEWS, permits.home)
    groups = {"kind": "Group", "name": f"system:serviceaccounts:{permits.home}"}
    template = offered(permits, approvers=[groups, {"kind": "User", "name": robot.user}])
    permit = permits.asked(template)
    assert "is not permitted to approve" in permits.patch(permit, by=robot.user, phase="Approved").expect(403).message
    named = permits.template(
        "named",
        impersonation=template["spec"]["impersonation"],
        approvals={"approvers": [{"kind": "ServiceAccount", "name": robot.user}]},
    )
    permit = permits.asked(named)
    permits.approve(permit, by=robot.user)
    active = permits.reaches(permit, "Active")
    assert ("Approved", "ApprovedByServiceAccount") in steps(active)


@pytest.mark.e2e
def test_nothing_is_created_before_the_last_required_approval(permits: Permits) -> None:
    carol = permits.reviewer("carol")
    permit = permits.asked(offered(permits, required=2))
    digest = permit["status"]["request"]["digest"]
    first = permits.approve(permit, review={"message": "one", "digest": digest})
    assert (first["status"]["phase"], first["status"]["review"]["verdict"]) == ("Requested", "Pending")
    assert (
        "has approved already: 2 different reviewers are required" in permits.patch(permit, phase="Approved").expect(409).message
    )
    stale = {"digest": "sha256:" + "0" * 64}
    message = permits.patch(permit, by=carol, phase="Approved", review=stale).expect(409).message
    assert "the permit has changed since your review" in message
    permits.stage.api.get(target(permits)).expect(404)
    permits.approve(permit, by=carol, review={"message": "two", "digest": digest})
    active = permits.reaches(permit, "Active")
    approvals = [(each["reviewer"]["name"], each["message"]) for each in active["status"]["review"]["approvals"]]
    assert approvals == [(permits.bob, "one"), (carol, "two")]
    assert steps(active)[2:4] == [("Requested", "ApprovalRecorded"), ("Approved", "ApprovedByUser")]


# The namespaces.


@pytest.mark.e2e
def test_a_global_template_is_for_the_namespaces_that_it_selects(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    other = stage.namespace("another", stage=stage.mark)
    account = clerk(permits)
    template = permits.global_template(
        "some",
        namespaceSelectors=[{"matchLabels": {"stage": stage.mark}}, {"matchLabels": {"both": stage.mark}}],
        impersonation={"name": account.name, "namespace": account.namespace},
    )
    stage.becomes(template, lambda live: live["status"]["namespaces"] == [other])
    message = permits.ask(template).expect(403).message
    assert f"template {template['metadata']['name']} is not available in namespace {permits.home}" in message
    home = ref("v1", "Namespace", permits.home)
    stage.api.merge_patch(home, {"metadata": {"labels": {"both": stage.mark}}}).expect(200)
    stage.becomes(template, lambda live: live["status"]["namespaces"] == [other, permits.home])
    permit = permits.asked(template)
    permits.approve(permit)
    permits.reaches(permit, "Active")
    stage.api.merge_patch(home, {"metadata": {"labels": {"both": None}}}).expect(200)
    stage.becomes(template, lambda live: live["status"]["namespaces"] == [other])
    permits.ask(template).expect(403)


@pytest.mark.e2e
@pytest.mark.parametrize("kind", ["ResourcePermitTemplate", "GlobalResourcePermitTemplate"])
def test_permit_for_a_missing_template_is_refused(permits: Permits, kind: str) -> None:
    message = permits.ask(ref("copyhold.dev/v1alpha1", kind, permits.stage.name("missing"))).expect(422).message
    assert f"spec.template: template {permits.stage.name('missing')} not found: there is no such {kind}" in message


# The parameters.


def _user(permits: Permits) -> Manifest:
    made = target(permits)
    del made["metadata"]["namespace"]
    data = {"user": "{{ params.user }}", "pods": "{{ params.pods }}", "by": "{{ request.username }}"}
    return {"targets": [made | {"data": data}]}


@pytest.mark.e2e
def test_parameters_are_rendered_with_the_defaults_of_their_schema(permits: Permits) -> None:
    permits.stage.manager(permits=True)
    account = {"name": clerk(permits).name}
    template = permits.template("params", _user(permits), impersonation=account, paramSchema=SCHEMA)
    permit = permits.asked(template, params={"user": "eve"})
    expected = {"user": "eve", "pods": "2", "by": permits.alice}
    assert permit["status"]["request"]["resources"][0]["targets"][0]["data"] == expected
    permits.approve(permit)
    permits.reaches(permit, "Active")
    assert permits.stage.read(target(permits))["data"] == expected


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("params", "text"),
    [
        pytest.param(None, "params.user: Required value", id="none"),
        pytest.param({"user": "B"}, "params.user in body should match '^[a-z]+$'", id="a wrong value"),
        pytest.param({"user": 7}, "params.user in body must be of type string", id="a wrong type"),
        pytest.param({"user": "eve", "pods": 11}, "only root has so many pods", id="a violated rule"),
        pytest.param({"user": "eve", "role": "admin"}, "params.role: unknown parameter", id="an unknown parameter"),
    ],
)
def test_invalid_parameters_are_refused_with_the_schema_error(permits: Permits, params: Any, text: str) -> None:
    permits.stage.manager(permits=True)
    template = permits.template("params", _user(permits), paramSchema=SCHEMA)
    asked = {} if params is None else {"params": params}
    message = permits.ask(template, **asked).expect(422).message
    assert f"parameters for template {template['metadata']['name']} are invalid: " in message
    assert text in message


@pytest.mark.e2e
def test_parameters_that_no_schema_describes_are_refused(permits: Permits) -> None:
    permits.stage.manager(permits=True)
    template = permits.template("plain", config_map())
    assert "the template takes no parameters: remove spec.params" in permits.ask(template, params={"a": 1}).expect(422).message
