"""An exception ends although its runner or the runner's roles are deleted, as by a prune in Git."""

import pytest

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Ref
from copyhold.policy.permits.end.emptying import NO_POD
from copyhold.policy.rbac.generated import FINALIZER
from tests.scenario.apply.user import User, generated
from tests.scenario.permits.actions import expire, given, pass_time, said
from tests.support.api import eventually, ref
from tests.support.permit.earlier_values import ENFORCE, limits
from tests.support.permit.exceptions import FORCED, Baseline, quota
from tests.support.permit.follow_ups import TERMS, overlap
from tests.support.permit.follow_ups import ends as permit_ends
from tests.support.permits import GLOBAL, LOCAL, role_binding
from tests.support.printed_rbac import Printed, apply_printed, printed_rbac
from tests.support.rbac import allowed
from tests.support.scenario.generated_roles import ends, is_checked, prune_roles, quick_checks
from tests.support.stage import VERSION, config_map, group

__all__ = ["quick_checks"]

pytestmark = pytest.mark.e2e

HELM = {"pods": "10", "services": "3"}
RAISED = {"pods": "50", "secrets": "7"}


def may_patch(permits, runner):
    where = {"resource": "resourcequotas", "name": "quota", "namespace": permits.home}
    return allowed(permits.stage.api, runner.user, verb="patch", **where)


class HandWritten:
    """A template whose runner has a role of the administrator."""

    def __init__(self, permits, *groups, local=False):
        self.permits, stage = permits, permits.stage
        self.runner = stage.service_account("weak")
        kinds, verbs = ["resourcequotas", "configmaps", "podtemplates"], ["get", "create", "patch", "delete"]
        kinds += ["limitranges", "namespaces", "networkpolicies", "deployments"]
        stage.grant(self.runner, [{"apiGroups": ["", "apps", "networking.k8s.io"], "resources": kinds, "verbs": verbs}])
        self.binding = stage.made[-1]
        account = {"name": "weak"} | ({} if local else {"namespace": permits.home})
        make = permits.template if local else permits.global_template
        self.template = make("weak", *groups or [group(quota(**RAISED), policy=FORCED)], impersonation=account, **TERMS)

    def prune(self):
        for each in (self.template, self.binding, ref("v1", "ServiceAccount", "weak", self.permits.home)):
            self.permits.stage.delete(each)
        eventually(lambda: not may_patch(self.permits, self.runner))

    def is_ended_by(self, controller, permit):
        self.prune()
        expire(self.permits, permit)
        notes = [each.note for each in controller.told if each.reason == "RemovedByManager"]
        assert notes
        assert all(note.endswith("the controller revoked it itself") for note in notes)

    def fails_to_end(self, permit):
        self.prune()
        self.permits.patch(permit, phase="Expired").expect(200)
        return said(self.permits.stage.becomes(permit, lambda live: said(live)[0] == "RevocationIncomplete"))[1]


@pytest.mark.essential(only="False")
@pytest.mark.parametrize("cordoned", [False, True])
def test_the_service_account_of_the_parent_ends_the_exception(permits, cordoned):
    stage = permits.stage
    it = Baseline(permits, protection="Fields")
    stage.api.apply(quota(permits.home, services="3"), manager="helm").expect(200)
    weak = HandWritten(permits, group(quota(services="30", **RAISED), policy=FORCED))
    with it.shows_only("10", "50", "10"):
        permit = given(permits, weak.template)
        it.reports("Overridden")
        stage.edit(it.parent, cordoned=cordoned)
        weak.prune()
        expire(permits, permit)
    assert limits(permits) == HELM
    assert permit["metadata"]["uid"] not in str(stage.read(it.quota))
    [note] = [each.note for each in it.manager.told if each.reason == "RemovedByManager"]
    assert f"ServiceAccount {permits.home}/{permits.account} of GlobalTenantResource" in note


def test_the_service_account_of_the_parent_leaves_the_fields_of_a_follow_up(permits):
    it = Baseline(permits)
    weak = HandWritten(permits)
    with it.shows_only("10", "50", "10"):
        first = given(permits, weak.template)
        second = overlap(permits, it.manager, weak.template, first)
        weak.prune()
        pass_time(it.manager, minutes=5)
        permit_ends(permits, first)
        assert limits(permits) == RAISED
        expire(permits, second)
    assert limits(permits) == {"pods": "10"}


@pytest.mark.parametrize("has_parent", [True, False])
def test_a_kind_that_the_controller_may_not_read_is_released_or_reported(permits, has_parent):
    def pods(level, **fields):
        identity = ref("v1", "PodTemplate", "web", permits.home)
        return identity | {"metadata": identity["metadata"] | {"labels": {"level": level}}} | fields

    it = Baseline(permits)
    original = pods("low", template={"spec": {"containers": [{"name": "web", "image": "web"}]}})
    if has_parent:
        it.render(original)
        it.stage.ready(it.parent)
        it.stage.edit(it.parent, cordoned=True)
    else:
        it.stage.create(original)
    weak = HandWritten(permits, group(pods("high"), policy=FORCED))
    permit = given(permits, weak.template)
    if has_parent:
        weak.prune()
        expire(permits, permit)
    else:
        message = weak.fails_to_end(permit)
        assert f"ServiceAccount {permits.home}/weak does not exist: create it, and grant it get on podtemplates" in message
        rule = {"apiGroups": [""], "resources": ["podtemplates"], "verbs": ["get", "patch"]}
        it.stage.grant(it.stage.service_account("weak"), [rule], permits.home)
        permit_ends(permits, permit)
    assert it.stage.read(original)["metadata"]["labels"]["level"] == "low"


def test_the_service_account_of_a_parent_serves_no_local_permit(permits):
    it = Baseline(permits, protect=False)
    weak = HandWritten(permits, group(quota(secrets="7"), policy=FORCED), local=True)
    weak.is_ended_by(it.manager, given(permits, weak.template))
    assert limits(permits) == {"pods": "10"}


def test_the_service_account_of_a_parent_deletes_nothing(permits):
    it = Baseline(permits, creation="Merge")
    weak = HandWritten(permits, group(config_map("shared"), policy={"protect": False}))
    permit = given(permits, weak.template)
    it.render(ref("v1", "ConfigMap", "shared"))
    it.stage.ready(it.parent)
    assert "ConfigMap" in weak.fails_to_end(permit)
    assert not [each for each in it.manager.told if each.reason == "RemovedByManager"]


def test_a_forged_label_gives_no_use_of_the_service_account_of_a_parent(permits):
    stage = permits.stage
    it = Baseline(permits)
    it.render(config_map("other"))
    stage.gone(it.quota)
    stage.api.apply(quota(permits.home, **HELM), manager="helm").expect(201)
    forged, uid = quota(permits.home), it.parent["metadata"]["uid"]
    forged["metadata"]["labels"] = {f"parent.copyhold.dev/{uid}": "adopted"}
    stage.api.apply(forged, manager=f"copyhold.dev/globaltenantresource/{uid}").expect(200)
    weak = HandWritten(permits, group(quota(**RAISED), policy=FORCED | {"protect": False}))
    weak.is_ended_by(it.manager, given(permits, weak.template))
    assert limits(permits) == HELM


@pytest.mark.essential
def test_the_controller_ends_an_exception_on_the_objects_of_helm(permits):
    def objects(level, pods, cpu, types):
        limit = {"limits": [{"type": "Pod", "max": {"cpu": cpu}}]}
        policy = {"podSelector": {}, "policyTypes": types}
        pod = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": "web"}]}}
        workload = {"replicas": int(cpu) + 2, "selector": {"matchLabels": {"app": "web"}}, "template": pod}
        return [
            ref("apps/v1", "Deployment", "web", permits.home) | {"spec": workload},
            ref("v1", "ConfigMap", "settings", permits.home) | {"data": {"level": level}},
            ref("v1", "Namespace", permits.home) | {"metadata": {"name": permits.home, "labels": {ENFORCE: level}}},
            quota(permits.home, pods=pods),
            ref("v1", "LimitRange", "pods", permits.home) | {"spec": limit},
            ref("networking.k8s.io/v1", "NetworkPolicy", "deny", permits.home) | {"spec": policy},
        ]

    def content():
        return [(live["metadata"].get("labels"), live.get("spec"), live.get("data")) for live in map(stage.read, strict)]

    stage = permits.stage
    strict = objects("restricted", "10", "1", ["Ingress", "Egress"])
    for each in strict:
        stage.api.apply(each, manager="helm").expect(200, 201)
    before = content()
    manager = stage.manager(permits=True)
    weak = HandWritten(permits, group(*objects("privileged", "50", "8", ["Ingress"]), policy=FORCED))
    permit = given(permits, weak.template)
    assert all(now != earlier for now, earlier in zip(content(), before, strict=True))
    weak.is_ended_by(manager, permit)
    assert content() == before


def test_the_controller_deletes_the_network_policy_that_opens_a_port(permits):
    manager = permits.stage.manager(permits=True)
    opening = ref("networking.k8s.io/v1", "NetworkPolicy", "open", permits.home) | {"spec": {"podSelector": {}, "ingress": [{}]}}
    weak = HandWritten(permits, group(opening))
    weak.is_ended_by(manager, given(permits, weak.template))
    permits.stage.api.get(opening).expect(404)


@pytest.mark.essential(only="True")
@pytest.mark.parametrize("has_runner", [True, False])
def test_a_network_policy_that_a_finalizer_keeps_selects_no_pod(permits, has_runner):
    stage = permits.stage
    stage.manager(permits=True)
    opening = ref("networking.k8s.io/v1", "NetworkPolicy", "open", permits.home) | {"spec": {"podSelector": {}, "ingress": [{}]}}
    weak = HandWritten(permits, group(opening))
    permit = given(permits, weak.template)
    stage.api.merge_patch(opening, {"metadata": {"finalizers": ["example.com/keep"]}}).expect(200)
    if not has_runner:
        weak.prune()
    permits.patch(permit, phase="Expired").expect(200)
    stage.becomes(opening, lambda live: live["spec"]["podSelector"] == NO_POD)
    stage.api.merge_patch(opening, {"metadata": {"finalizers": None}}).expect(200)
    permit_ends(permits, permit)


def test_a_tenant_cannot_remove_the_earlier_values_from_an_unprotected_target(permits):
    stage, target = permits.stage, quota(permits.home, **HELM)
    stage.api.apply(target, manager="helm").expect(201)
    manager = stage.manager(permits=True)
    weak = HandWritten(permits, group(quota(**RAISED), policy=FORCED | {"protect": False}))
    permit = given(permits, weak.template)
    account = stage.service_account("tenant")
    stage.grant(account, [{"apiGroups": [""], "resources": ["resourcequotas"], "verbs": ["get", "patch"]}], permits.home)
    tenant, metadata = stage.api.as_user(account.user), stage.read(target)["metadata"]

    removals = [{place: {key: None}} for place in ("labels", "annotations") for key in metadata[place]]
    for removal in (*removals, {"labels": None}, {"labels": None, "annotations": None}):
        assert "end the permit first" in tenant.merge_patch(target, {"metadata": removal}).expect(403, 422).message
    tenant.merge_patch(target, {"metadata": {"labels": {"team": "shop"}}}).expect(200)
    weak.is_ended_by(manager, permit)
    assert limits(permits) == HELM
    tenant.merge_patch(target, {"metadata": {"labels": None}}).expect(200)


class Folder:
    """A folder in Git with a template and the output of `copyhold rbac`. Helm owns the quota, and kubectl the label."""

    def __init__(self, permits, *words, local=False, home=""):
        self.permits = permits
        self.stage = stage = permits.stage
        self.space = ref("v1", "Namespace", permits.home)
        stage.api.merge_patch(self.space, {"metadata": {"labels": {ENFORCE: "restricted"}}}).expect(200)
        stage.api.apply(quota(permits.home, **HELM), manager="helm").expect(201)
        self.manager = stage.manager(permits=True)

        self.runner = Identity(home or permits.home, "generated")
        label = self.space | {"metadata": {"name": permits.home, "labels": {ENFORCE: "privileged"}}}
        self.created = ref("v1", "Secret", "token", permits.home) | {"stringData": {"token": "{{ request.name }}"}}
        targets = [quota(permits.home, **RAISED), *([] if local else [label])]
        account = {"name": self.runner.name} | ({} if local else {"namespace": self.runner.namespace})
        spec = {"impersonation": account, "resources": [group(*targets, policy=FORCED), group(self.created)], **TERMS}
        identity = ref(VERSION, LOCAL, stage.name("app"), permits.home) if local else ref(VERSION, GLOBAL, stage.name("app"))
        self.template = identity | {"spec": spec}
        self.printed = printed_rbac(*words, given=[self.template]).objects
        self.held = prune_roles(self.printed)
        self.sync()

    def sync(self):
        apply_printed(self.stage, Printed(self.printed, ""))
        self.stage.made.append(self.stage.api.apply(self.template, manager="git").expect(200, 201).body)
        self.stage.ready(self.template)
        for each in self.held:
            self.stage.becomes(each, lambda live: FINALIZER in live["metadata"].get("finalizers", ()))

    def prune(self, order=1):
        """Delete all objects, with minutes between the template and the rest."""
        for part in ([self.template], self.printed)[::order]:
            for each in part[::order]:
                self.stage.api.delete(each).expect(200, 202)
            self.waits()

    def waits(self, minutes=1):
        for _ in range(2):
            pass_time(self.manager, minutes=minutes)
            self.manager.idle()

    def leaves_nothing(self, permit):
        expire(self.permits, permit)
        assert limits(self.permits) == HELM
        assert self.stage.read(self.space)["metadata"]["labels"][ENFORCE] == "restricted"
        assert permit["metadata"]["uid"] not in str([self.stage.read(self.space), self.stage.read(quota(self.permits.home))])
        self.stage.api.get(self.created).expect(404)
        ends(self.stage, self.manager, *self.printed)


@pytest.mark.essential(only="cluster-template first")
@pytest.mark.parametrize("order", [1, -1], ids=["template first", "roles first"])
@pytest.mark.parametrize("form", ["cluster", "namespace", "local"])
def test_a_pruned_folder_leaves_nothing_after_the_exception(permits, form, order):
    it = Folder(permits, local=True) if form == "local" else Folder(permits, f"--scope={form}")
    permit = given(permits, it.template)
    it.prune(order)
    is_checked(it.manager, it.held[0])
    left = generated(it.stage)
    assert {Ref.of(each).key for each in left} == {Ref.of(each).key for each in it.held}
    assert {verb for role in left for rule in role.get("rules", ()) for verb in rule["verbs"]} == {"get", "patch", "delete"}
    it.leaves_nothing(permit)


def test_a_pruned_folder_stays_neither_for_an_ended_permit_nor_for_a_request(permits):
    it = Folder(permits)
    expire(permits, given(permits, it.template))
    permits.asked(it.template)
    it.prune()
    ends(it.stage, it.manager, *it.printed)


def test_a_template_with_only_bindings_has_no_prune_role(permits):
    binding = role_binding("oncall", permits.home, "view", "alice")
    groups = [group(binding), group(binding, policy=FORCED)]
    template = ref(VERSION, GLOBAL, "app") | {"spec": {"impersonation": {"name": "app"}, "resources": groups}}
    assert prune_roles(printed_rbac(given=[template]).objects) == []


@pytest.mark.parametrize("user", ["platform", "local", "exposed"])
def test_a_tenant_keeps_a_deleted_role_for_only_ten_minutes(permits, user):
    stage = permits.stage
    home = stage.namespace("team", stage.tenant("other")) if user == "exposed" else ""
    it = Folder(permits, local=user == "local", home=home)
    permit = given(permits, it.template, duration="1h")
    it.prune(-1)
    it.waits(minutes=6)
    if user == "platform":
        is_checked(it.manager, it.held[0])
        it.leaves_nothing(permit)
    else:
        for each in it.held:
            stage.gone(each)


def test_the_binding_of_a_former_runner_does_not_stay_for_the_permits_of_the_next_one(permits):
    it = Folder(permits)
    old = [each for each in it.held if "subjects" in each]
    it.template["spec"]["impersonation"]["name"] = "next"
    apply_printed(it.stage, printed_rbac(given=[it.template]))
    it.stage.edit(it.template, impersonation={"name": "next"})
    it.stage.ready(it.template)
    given(permits, it.template, duration="1h")
    for each in old:
        it.stage.api.delete(each).expect(200, 202)
    it.waits()
    for each in old:
        it.stage.gone(each)


def test_a_revert_of_the_prune_gets_its_roles_back(permits):
    it = Folder(permits)
    permit = given(permits, it.template, duration="1h")
    it.prune()

    def is_reverted():
        """A sync in the second of the deletion is not recognised, so Git needs another."""
        for each in it.printed:
            if each not in it.held:
                it.stage.api.delete(each).expect(200, 202, 404)
        apply_printed(it.stage, Printed(it.printed, ""))
        pass_time(it.manager, seconds=10)
        return not any("deletionTimestamp" in it.stage.read(each)["metadata"] for each in it.held)

    eventually(is_reverted)
    it.sync()
    it.prune()
    it.leaves_nothing(permit)


def test_the_commands_wait_for_the_exception_and_replace_deleted_roles(permits, server, tmp_path):
    it = Folder(permits)
    admin = User(str(server.kubeconfig(tmp_path / "admin")))
    permit = given(permits, it.template)
    it.prune()
    assert "still needs its roles" in admin.run("delete --yes", it.template, code=1)
    admin.run("apply --yes --allow-externally-managed --allow-exposed-service-account", it.template)
    assert not any("deletionTimestamp" in each["metadata"] for each in generated(it.stage))
    expire(permits, permit)
    assert limits(permits) == HELM
    admin.run("delete --yes --allow-externally-managed", it.template)
    assert generated(it.stage) == []
