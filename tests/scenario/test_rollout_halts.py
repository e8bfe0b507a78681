"""What ends a halted rollout, and what continues during the halt."""

from base64 import b64decode

import pytest

from copyhold.apis.meta import TENANT_LABEL
from tests.support.api import eventually, ref
from tests.support.rollouts import CANARY, Rollouts, later, running, version
from tests.support.stage import RBAC, config_map, group
from tests.support.velero import recreate, restore
from tests.support.workloads import deployment, report, shows

WAIT = {"wait": True, "protect": False}
OWNER = "{{ tenant.spec.owners[0].name }}"


def binding(name, namespace=None):
    """A RoleBinding for the Tenant's owner."""
    role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"}
    subjects = [{"apiGroup": RBAC, "kind": "User", "name": OWNER}]
    return ref(f"{RBAC}/v1", "RoleBinding", name, namespace) | {"roleRef": role, "subjects": subjects}


class Halted:
    """Three namespaces with a Deployment, copied Secrets and RoleBindings. The image `web:2` has failed in the canary."""

    def __init__(self, stage, *extra):
        self.stage, self.fleet, self.manager = stage, Rollouts(stage, 3), stage.manager(patience=0.01)
        self.sources = {name: stage.create(ref("v1", "Secret", name, stage.home)) for name in ("pull", "token")}
        for name in self.sources:
            self.rotate(name, "1")
        self.parent, self.canary = (
            self.fleet.create(*self.groups("web:1", *extra), canary=CANARY, batchSize=2),
            self.fleet.spaces[2],
        )
        for space in reversed(self.fleet.spaces):
            report(stage, space)
        stage.ready(self.parent)
        self.fleet.change(*self.groups("web:2"))
        eventually(lambda: self.images() == "1 1 2")
        report(stage, self.canary, healthy=False)
        later(self.manager, minutes=10)  # a failure in the same second as the apply may be an old one
        shows(stage, self.parent, "RolloutHalted")

    def groups(self, image, *extra):
        """The Deployment and the Secret `pull` share a group."""
        pull, token = ({"apiVersion": "v1", "kind": "Secret", "namespace": self.stage.home, "name": one} for one in self.sources)
        return (
            group(deployment(image), *extra, namespacedItems=[pull], policy=WAIT),
            group(namespacedItems=[token], policy={"rollout": "Immediate"}),
            group(binding("owner"), binding(f"owner-{OWNER}")),
        )

    def rotate(self, name, value):
        """Change a source."""
        self.stage.api.merge_patch(self.sources[name], {"stringData": {"v": value}}).expect(200)

    def _each(self, manifest, value):
        replies = (self.stage.api.get(manifest(space)) for space in self.fleet.spaces)
        return " ".join(value(reply.body) if reply.status == 200 else "-" for reply in replies)

    def images(self):
        """The tag in each namespace."""
        return self._each(
            lambda space: deployment("", space), lambda one: one["spec"]["template"]["spec"]["containers"][0]["image"][4:]
        )

    def secrets(self, name):
        """The value of a copy in each namespace."""
        return self._each(lambda space: ref("v1", "Secret", name, space), lambda one: b64decode(one["data"]["v"]).decode())

    def subjects(self, name):
        """The subject of a RoleBinding in each namespace."""
        return self._each(lambda space: binding(name, space), lambda one: one["subjects"][0]["name"])

    def stays(self, text=""):
        """Even after an hour, the parent is halted, and the failed image has not spread."""
        shows(self.stage, self.parent, "RolloutHalted", text)
        later(self.manager, hours=1)
        assert self.stage.condition(self.parent)["reason"] == "RolloutHalted"
        assert self.images().startswith("1 1")


@pytest.mark.e2e
def test_a_rotated_secret_does_not_end_a_halt(stage):
    halt = Halted(stage)
    report(stage, halt.canary)
    shows(stage, halt.parent, "RolloutHalted", "have recovered")
    halt.rotate("pull", "2")
    halt.rotate("token", "2")
    halt.stays("other changes wait too (Secret pull)")
    halt.manager.restart()
    halt.rotate("pull", "3")
    halt.stays()
    assert (halt.secrets("pull"), halt.secrets("token")) == ("1 1 1", "2 2 2")
    stage.api.delete(halt.sources["token"]).expect(200)
    eventually(lambda: halt.secrets("token") == "- - -")

    halt.fleet.change(*halt.groups("web:3"))
    eventually(lambda: (halt.images(), halt.secrets("pull")) == ("1 1 3", "1 1 3"))
    report(stage, halt.canary)
    eventually(lambda: (halt.images(), halt.secrets("pull")) == ("3 3 3", "3 3 3"))


@pytest.mark.e2e
def test_a_replaced_owner_loses_access_during_a_halt(stage):
    halt = Halted(stage, binding("old"))
    halt.manager.stop()
    tenant = ref("copyhold.dev/v1alpha1", "Tenant", halt.fleet.tenant)
    stage.api.merge_patch(tenant, {"spec": {"owners": [{"kind": "User", "name": "bob"}]}}).expect(200)
    halt.manager.start()
    eventually(lambda: list(map(halt.subjects, ("owner", "owner-bob", "owner-alice"))) == ["bob bob bob", "bob bob bob", "- - -"])
    halt.stays()
    assert halt.subjects("old") == "alice alice -"

    stage.api.delete(deployment(namespace=halt.fleet.spaces[0])).expect(200)
    assert (
        f"Deployment.apps {halt.fleet.spaces[0]}/web"
        in eventually(lambda: stage.condition(halt.parent, "TargetsMissing"))["message"]
    )
    halt.fleet.change(*halt.groups("web:1", binding("old")))
    eventually(lambda: halt.images() == "1 1 1")
    stage.becomes(halt.parent, lambda live: "TargetsMissing" not in str(live["status"]))


def _another_target(halt):
    halt.fleet.change(*halt.groups("web:2", config_map("new")))


def _another_group_first(halt):
    halt.fleet.change(group(config_map("new")), *halt.groups("web:2"))


def _only_the_canary_is_reverted(halt):
    halt.fleet.change(*halt.groups("web:{{ 1 if namespace.metadata.labels.stage == 'dev' else 2 }}"))


def _the_canary_is_excluded(halt):
    halt.fleet.change(*(each | {"namespaceNames": {"exclude": [halt.canary]}} for each in halt.groups("web:2")))


def _a_typo_and_its_revert(halt):
    halt.fleet.change(*halt.groups("web:{{ tenant.spec.absent }}"))
    halt.stays()
    halt.fleet.change(*halt.groups("web:2"))


def _the_canary_leaves(halt):
    halt.stage.api.merge_patch(ref("v1", "Namespace", halt.canary), {"metadata": {"labels": {TENANT_LABEL: None}}}).expect(200)
    eventually(lambda: halt.images() == "1 1 -")
    halt.rotate("pull", "2")


def _the_parent_is_labelled(halt):
    halt.stage.api.merge_patch(halt.parent, {"metadata": {"labels": {"team": "platform"}}}).expect(200)


EVENTS = (_another_target, _another_group_first, _only_the_canary_is_reverted, _the_canary_is_excluded, _a_typo_and_its_revert)


@pytest.mark.soak
@pytest.mark.parametrize("event", [*EVENTS, _the_canary_leaves, _the_parent_is_labelled])
def test_no_other_event_ends_a_halt(stage, event):
    halt = Halted(stage)
    event(halt)
    halt.stays()
    if not halt.images().endswith("-"):
        report(stage, halt.canary)
    halt.stays()
    halt.fleet.change(*halt.groups("web:1"))
    stage.becomes(halt.parent, lambda live: live["status"]["rollout"]["phase"] != "Halted")


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("broken", "fixed"),
    [
        (version("2", config_map("taken")), version("2", config_map("taken")) | {"policy": {"creation": "Merge"}}),
        (version("2{{ namespace.metadata.labels.absent }}"), version("2")),
        [version("2", config_map("new", {"v": "1"}, labels={"a": label})) for label in ("not valid", "valid")],
        (version("2") | {"policy": {"readyExpr": "false"}}, version("2")),
        (version("bad"), version("2") | {"policy": {"rollout": "Immediate"}}),
    ],
    ids=["a policy", "a template", "a label", "readyExpr", "Immediate"],
)
def test_each_kind_of_fix_ends_a_halt(stage, broken, fixed):
    fleet, manager = running(stage, 2, version("1"), canary=CANARY)
    stage.create(config_map("taken", namespace=fleet.spaces[1]))
    fleet.change(broken)
    eventually(lambda: stage.condition(fleet.parent)["status"] != "True")
    later(manager, minutes=10)
    shows(stage, fleet.parent, "RolloutHalted")
    fleet.change(fixed)
    shows(stage, fleet.parent, "Succeeded")
    assert fleet.values() == "2 2"


@pytest.mark.e2e
def test_a_tolerated_conflict_does_not_overtake_the_canary(stage):
    fleet, _ = running(stage, 3, version("1"), canary=CANARY, maxFailures=1, batchSize=1)
    foreign, other = stage.create(config_map("other", {"v": "mine"}, fleet.spaces[1])), group(config_map("other", {"v": "1"}))
    fleet.change(version("1"), other)
    stage.becomes(fleet.parent, lambda live: live["status"]["rollout"].items() >= {"phase": "Complete", "failed": 1}.items())
    fleet.change(version("2"), other, interval="1h")
    assert shows(stage, fleet.parent, "Failed")["rollout"]["current"] == fleet.spaces[2:]
    stage.api.delete(foreign).expect(200)
    eventually(lambda: (fleet.values(), fleet.values("other")) == ("1 1 2", "1 1 1"))


@pytest.mark.e2e(but="velero")
@pytest.mark.parametrize("backup", ["velero", "git", "status"])
def test_a_namespace_that_leaves_after_a_restore_is_pruned_before_its_wave(stage, backup):
    """The restored parent has no record of these targets, because their wave has not come."""
    fleet, manager = running(stage, 3, version("1"), group(binding("owner")), canary=CANARY)
    stage.edit(fleet.parent, rollout={"interval": "1h"})
    stage.ready(fleet.parent)
    saved = stage.read(fleet.parent)
    targets = [
        stage.read(each) for space in fleet.spaces for each in (config_map("app", namespace=space), binding("owner", space))
    ]
    if backup == "status":
        manager.stop()
        stage.api.json_patch(saved, [{"op": "remove", "path": "/status"}], subresource="status").expect(200)
    else:
        stage.delete(saved)
        manager.stop()
        for target in targets:
            restore(stage.api, target)
        saved["metadata"]["finalizers"] = saved["metadata"]["finalizers"] if backup == "velero" else []
        recreate(stage.api, saved)
    manager.start()
    shows(stage, fleet.parent, "Progressing", "interval")
    eventually(lambda: len(stage.items(fleet.parent)) == len(targets))
    stage.api.merge_patch(ref("v1", "Namespace", fleet.spaces[0]), {"metadata": {"labels": {TENANT_LABEL: None}}}).expect(200)
    stage.gone(binding("owner", fleet.spaces[0]))
    eventually(lambda: fleet.values() == "- 1 1")
    later(manager, hours=1)
    stage.ready(fleet.parent)


@pytest.mark.e2e
def test_a_shared_target_of_a_tenant_that_has_left_is_pruned_at_once(stage):
    fleet, manager = Rollouts(stage, 2), stage.manager(patience=0.01)
    leaving = stage.tenant("wind", of=stage.mark)
    for word in ("w1", "w2"):
        stage.namespace(word, leaving)
    role = ref(f"{RBAC}/v1", "ClusterRole", "{{ tenant.metadata.name }}")
    stage.ready(fleet.create(version("1"), group(role), canary=CANARY))
    fleet.change(version("bad"), group(role))
    shows(stage, fleet.parent, "Progressing", "waiting for 1 target")
    later(manager, minutes=10)
    fleet.change(version("bad"), group(role | {"rules": [{"nonResourceURLs": ["/x"], "verbs": ["get"]}]}))
    shows(stage, fleet.parent, "RolloutHalted")
    stage.edit(fleet.parent, tenantSelector={"matchExpressions": [{"key": "gone", "operator": "DoesNotExist"}]})
    stage.api.merge_patch(ref("copyhold.dev/v1alpha1", "Tenant", leaving), {"metadata": {"labels": {"gone": ""}}}).expect(200)
    stage.gone(ref(f"{RBAC}/v1", "ClusterRole", leaving))
    assert not stage.read(ref(f"{RBAC}/v1", "ClusterRole", fleet.tenant)).get("rules")
