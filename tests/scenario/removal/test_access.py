"""A person's withdrawn access ends within a minute, or the status says whose it is."""

import asyncio
from dataclasses import replace

import pytest

from copyhold.apis.meta import TENANT_LABEL
from copyhold.apis.problems import Unavailable
from copyhold.manager.reconcile.interruption import Interruption
from copyhold.manager.transport.client import REVOKING
from tests.scenario.removal.manifests import (
    ORPHAN,
    REFUSED,
    binding,
    confirm,
    distribute,
    exists,
    for_tenant,
    once,
    reports,
    subjects,
)
from tests.support.api import eventually, ref
from tests.support.faults import Faulty, fail
from tests.support.interleaving import Interleaved
from tests.support.rollouts import later, running, version
from tests.support.stage import config_map, group
from tests.support.workloads import shows

OTHER = config_map("other")
BLOCKED = {"dependsOn": [{"name": "missing"}]}


@pytest.mark.e2e(but="dependency")
@pytest.mark.essential(only="dependency")
@pytest.mark.parametrize("obstacle", ["dependency", "target"])
def test_neither_a_dependency_nor_another_target_delays_a_revocation(stage, obstacle):
    stage.manager(patience=0.01)
    before = group(binding("alice"), binding("alice", "robot", name="mixed"), binding("alice", "bob", name="both"), OTHER)
    parent, space = distribute(stage, before)
    after = group(binding("bob", "carol", name="both"), REFUSED)
    stage.edit(parent, resources=[after], **BLOCKED if obstacle == "dependency" else {})

    both = ["bob"] if obstacle == "dependency" else ["bob", "carol"]
    eventually(lambda: [subjects(stage, space, name) for name in ("team", "mixed", "both")] == [None, ["robot"], both])
    assert exists(stage, config_map("other", namespace=space))

    stage.ready(stage.edit(parent, resources=[before], dependsOn=None))
    assert [subjects(stage, space, name) for name in ("mixed", "both")] == [["alice", "robot"], ["alice", "bob"]]


def test_a_blocked_parent_revokes_a_binding_that_all_its_namespaces_rendered(stage):
    stage.manager(patience=0)
    shared = binding("alice", name=stage.name("all")) | {"kind": "ClusterRoleBinding"}
    parent, *_ = distribute(stage, group(shared, OTHER), count=2)
    stage.edit(parent, resources=[group(OTHER)], **BLOCKED)
    stage.gone(shared)


@pytest.mark.e2e(but="refused")
@pytest.mark.parametrize("spec", [{}, BLOCKED], ids=["refused", "dependency"])
def test_a_binding_waits_for_its_replacement_only_for_those_who_stay(stage, spec):
    stage.manager(patience=0)
    parent, space = distribute(stage, group(binding("alice", "bob")))
    stage.edit(parent, resources=[group(binding("bob", name="new", role=""))], **spec)
    reports(stage, parent, "RevocationPending", "the access of User bob remains")
    assert subjects(stage, space) == ["bob"]
    stage.edit(parent, resources=[group(OTHER)])
    stage.gone(binding(namespace=space))


@pytest.mark.e2e(but="immutable role")
@pytest.mark.parametrize("case", ["immutable role", "finalizer", "confirmDeletion"])
def test_a_binding_that_must_stay_loses_the_leaver(stage, case):
    stage.manager(patience=0)
    parent, space = distribute(stage, group(binding("alice"), policy={"confirmDeletion": case != "finalizer"}))
    if case == "finalizer":
        stage.api.merge_patch(binding(namespace=space), {"metadata": {"finalizers": ["example.com/keep"]}}).expect(200)
    stage.edit(parent, resources=[group(binding("bob", role="edit") if case == "immutable role" else OTHER)])
    eventually(lambda: subjects(stage, space) == [])
    stage.api.merge_patch(binding(namespace=space), {"metadata": {"finalizers": None}}).expect(200)


def test_other_clients_keep_their_entries_of_a_merged_binding(stage):
    stage.manager(patience=0)
    stage.create(binding("carol", namespace=stage.home))
    policy = {"creation": "Merge", "mergeLists": [".subjects"]}
    parent = once(stage, "owner", group(binding("alice", "bob", namespace=stage.home), policy=policy))
    stage.edit(parent, resources=[group(binding("bob", namespace=stage.home), policy=policy)], **BLOCKED)
    eventually(lambda: subjects(stage, stage.home) == ["carol", "bob"])
    stage.delete(parent)
    assert subjects(stage, stage.home) == ["carol"]


def test_a_cordoned_heir_delays_people_for_30_seconds_and_workloads_without_a_limit(stage):
    manager = stage.manager(patience=0)
    bindings = group(binding("alice"), binding("bob", "robot", name="mixed"))
    parent, space = distribute(stage, bindings)
    for_tenant(stage, "next", bindings, cordoned=True)
    stage.api.delete(parent)
    reports(stage, parent, "RevocationPending", "User alice, User bob")
    later(manager, seconds=30)
    assert [subjects(stage, space, name) for name in ("team", "mixed")] == [None, ["robot"]]


@pytest.mark.e2e(but="edit0--is cordoned")
@pytest.mark.parametrize(
    ("edit", "template", "text"),
    [({"cordoned": True}, "", "is cordoned"), ({}, "{{ namespace.no.field }}", "cannot render"), ({}, "{{", "cannot render")],
)
def test_access_that_waits_for_its_parent_is_reported(stage, edit, template, text):
    stage.manager(patience=0)
    staying = group(binding("bob", name="stays"))
    parent, space = distribute(stage, group(binding("alice")), staying)
    stage.edit(parent, resources=[staying, group(OTHER, template=template or None)], **edit)
    people = "User alice, User bob" if template == "{{" else "User alice"
    assert reports(stage, parent, "RevocationPending", text).startswith(f"the access of {people} remains")
    assert subjects(stage, space) == ["alice"]

    stage.ready(stage.edit(parent, resources=[staying], cordoned=False))
    assert subjects(stage, space) is None
    assert "RevocationPending" not in str(stage.read(parent)["status"])


@pytest.mark.e2e(but="dependency")
@pytest.mark.parametrize("spec", [BLOCKED, {}], ids=["dependency", "alone"])
def test_the_budget_does_not_keep_the_access_of_leavers(stage, monkeypatch, spec):
    monkeypatch.setattr("copyhold.policy.prune.budget.FLOOR", 1)
    stage.manager(patience=0.01)
    robots = [binding("robot", name=name) for name in ("first", "second")]
    parent, *spaces = distribute(stage, group(binding("alice"), *robots), count=2)
    stage.edit(parent, resources=[group(OTHER)], **spec)
    for space in spaces:
        stage.gone(binding(namespace=space))
    stage.edit(parent, dependsOn=None)
    reports(stage, parent, "PruneBlocked", "4 of")
    assert [subjects(stage, space, "first") for space in spaces] == [["robot"], ["robot"]]


@pytest.mark.e2e
def test_the_budget_does_not_keep_a_removed_group_whose_namespaces_no_other_group_selects(stage, monkeypatch):
    monkeypatch.setattr("copyhold.policy.prune.budget.FLOOR", 1)
    stage.manager(patience=0.01)
    staying = group(binding("carol", name="others"), namespaceNames={"include": [stage.name("n0")]})
    parent, _, *spaces = distribute(stage, staying, group(binding("alice")), count=3)
    stage.ready(stage.edit(parent, resources=[staying]))
    assert [subjects(stage, space) for space in spaces] == [None, None]


@pytest.mark.e2e
def test_the_budget_keeps_nobody_in_a_deselected_namespace_who_has_left_the_spec(stage, monkeypatch):
    monkeypatch.setattr("copyhold.policy.prune.budget.FLOOR", 1)
    stage.manager(patience=0.01)
    parent, *spaces = distribute(stage, group(binding("alice", "bob"), OTHER), count=2)
    stage.edit(parent, resources=[group(binding("bob"), OTHER, namespaceNames={"include": ["typo"]})])
    eventually(lambda: [subjects(stage, space) for space in spaces] == [["bob"], ["bob"]])
    assert "alice" not in reports(stage, parent, "RevocationPending", "the access of User bob")

    stage.edit(parent, resources=[group(binding("carol"), OTHER, namespaceNames={"include": ["other-team"]})])
    eventually(lambda: [subjects(stage, space) for space in spaces] == [[], []])


@pytest.mark.e2e
def test_the_budget_keeps_access_only_while_its_namespace_is_deselected(stage, monkeypatch):
    monkeypatch.setattr("copyhold.policy.prune.budget.FLOOR", 1)
    stage.manager(patience=0.01)
    parent, *spaces = distribute(stage, group(binding("alice"), OTHER), count=2)
    stage.edit(parent, resources=[group(binding("alice"), OTHER, namespaceNames={"include": ["typo"]})])
    reports(stage, parent, "RevocationPending", "the delete budget")
    assert [subjects(stage, space) for space in spaces] == [["alice"], ["alice"]]

    stage.edit(parent, resources=[group(OTHER)])  # alice has left meanwhile
    eventually(lambda: [subjects(stage, space) for space in spaces] == [[], []])
    confirm(stage, parent, "2 of")
    stage.gone(binding(namespace=spaces[0]))
    stage.ready(parent)


@pytest.mark.e2e
@pytest.mark.parametrize("spec", [{}, BLOCKED], ids=["halt", "dependency"])
def test_immediate_frees_the_access_that_waits_for_its_wave(stage, spec):
    fleet, manager = running(stage, 2, version("1"), group(binding("alice"), binding("bob", "carol", name="both")), batchSize=1)
    staying = binding("carol", name="both")
    stage.edit(fleet.parent, resources=[version("2", REFUSED), group(staying)], **spec)
    shows(stage, fleet.parent, "DependencyNotReady" if spec else "RolloutHalted")
    assert "User alice, User bob" in reports(stage, fleet.parent, "RevocationPending", "policy.rollout: Immediate")
    stage.gone(binding(namespace=fleet.spaces[0]))
    later(manager, minutes=0 if spec else 1)
    assert subjects(stage, fleet.spaces[1]) == ["alice"]

    fleet.change(version("2", REFUSED), group(staying, policy={"rollout": "Immediate"}))
    eventually(lambda: [subjects(stage, fleet.spaces[1], name) for name in ("team", "both")] == [None, ["carol"]])
    assert fleet.values().endswith("1")
    eventually(lambda: "RoleBinding" not in stage.condition(fleet.parent)["message"])


def test_a_write_that_hangs_delays_no_revocation(stage, monkeypatch):
    async def hang(_faulty, _send):
        await asyncio.Event().wait()

    monkeypatch.setattr("copyhold.manager.reconcile.early_revocation.SLOW", 0.05)
    stage.wrapped_manager(lambda cluster: Faulty(cluster, lambda call: hang if call.creates and call.name == "other" else None))
    parent, space = distribute(stage, group(binding("alice"), binding("robot", name="robot")))
    stage.edit(parent, resources=[group(OTHER)])
    stage.gone(binding(namespace=space))
    assert subjects(stage, space, "robot") == ["robot"]


@pytest.mark.e2e
def test_a_status_that_cannot_be_saved_delays_no_revocation(stage):
    def judge(call):
        return fail(Unavailable("the webhook is down")) if call.subresource == "status" and "'other'" in str(call.body) else None

    stage.wrapped_manager(lambda cluster: Faulty(cluster, judge))
    parent, space = distribute(stage, group(binding("alice")))
    stage.edit(parent, resources=[group(OTHER)])
    stage.gone(binding(namespace=space))
    assert not exists(stage, config_map("other", namespace=space))


def test_an_edit_that_withdraws_access_interrupts_a_slow_reconcile_twice_in_a_row(stage, monkeypatch):
    def withdraw():
        it.edit(parent, resources=[group(OTHER)])
        eventually(lambda: insisted)

    insisted = []
    insist = Interruption.insist
    monkeypatch.setattr(Interruption, "insist", lambda self: insisted.append(insist(self)))
    monkeypatch.setattr("copyhold.manager.reconcile.early_revocation.SLOW", 0.05)
    it = Interleaved(stage, lambda call: call.creates and call.name == "a", lambda: it.edit(parent, resyncPeriod="1h"))
    it.then(lambda call: call.creates and call.name == "b", withdraw)
    it.start()
    parent, space = distribute(stage, group(binding("alice")))
    stage.edit(parent, resources=[group(binding("alice"), *map(config_map, "abc"))])
    stage.gone(binding(namespace=space))
    assert not [call for call in it.calls if call.creates and call.name == "c"]


@pytest.mark.e2e(but="False")
@pytest.mark.parametrize("fails", [False, True])
def test_a_binding_of_all_namespaces_ends_during_a_dependency_if_all_render(stage, fails):
    stage.manager(patience=0)
    shared = binding("alice", name=stage.name("all")) | {"kind": "ClusterRoleBinding"}
    parent, *_ = distribute(stage, group(shared), count=2)
    stage.edit(parent, resources=[group(OTHER, template="{{ namespace.no.field }}" if fails else None)], **BLOCKED)
    if fails:
        reports(stage, parent, "RevocationPending", "cannot render")
    eventually(lambda: exists(stage, shared) == fails)


def test_a_person_leaves_a_shared_binding_when_no_parent_names_them(stage):
    manager = stage.manager(patience=0)
    first, space = distribute(stage, group(binding("alice", "bob")))
    second = for_tenant(stage, "second", group(binding("alice", "bob")))
    stage.ready(second)
    stage.ready(stage.edit(first, resources=[group(binding("alice"))]), "False")
    assert subjects(stage, space) == ["alice", "bob"]
    stage.ready(stage.edit(second, resources=[group(binding("alice", "carol"))], cordoned=True), "False")
    later(manager, seconds=30)
    assert subjects(stage, space) == ["alice"]


def test_a_broken_group_with_orphan_does_not_orphan_a_removed_binding(stage):
    stage.manager(patience=0)
    parent, space = distribute(stage, group(binding("alice")), group(OTHER))
    stage.edit(parent, resources=[group(template="{{ namespace.no.field }}", policy=ORPHAN)])
    reports(stage, parent, "RevocationPending", "User alice")
    stage.edit(parent, resources=[group(OTHER, policy=ORPHAN)])
    stage.gone(binding(namespace=space))


def test_a_cordoned_parent_without_a_tenant_reports_its_access(stage):
    stage.manager()
    space = stage.namespace("space", stage.tenant())
    stage.service_account("default", space, cluster_admin=True)
    parent = stage.tenant_resource("owner", space, group(binding("alice")))
    stage.ready(parent)
    stage.ready(stage.edit(parent, cordoned=True))
    stage.api.merge_patch(ref("v1", "Namespace", space), {"metadata": {"labels": {TENANT_LABEL: None}}}).expect(200)
    reports(stage, parent, "RevocationPending", "User alice")


@pytest.mark.e2e(but="edit")
@pytest.mark.parametrize("how", ["edit", "delete"])
def test_parents_that_occupy_all_workers_delay_no_revocation(stage, monkeypatch, how):
    def withdraw():
        stage.edit(cordoned, resources=[group(OTHER)], cordoned=True)
        if how == "edit":
            stage.edit(parent, resources=[group(OTHER)])
        else:
            stage.api.delete(parent)
        stage.gone(binding(namespace=space))
        seen.extend(subjects(stage, space, name) for name in ("robot", "kept"))

    seen = []
    monkeypatch.setattr("copyhold.manager.reconcile.early_revocation.SLOW", 0.05)
    it = Interleaved(stage, lambda call: call.creates and call.name == "hanging", withdraw)
    it.manager.options = replace(it.manager.options, workers=1)
    it.start()
    parent, space = distribute(stage, group(binding("alice"), binding("robot", name="robot")))
    cordoned = for_tenant(stage, "cordoned", group(binding("bob", name="kept")))
    stage.ready(cordoned)
    stage.ready(for_tenant(stage, "slow", group(config_map("hanging"))))
    assert seen == [["robot"], ["bob"]]
    stage.gone(binding(name="robot", namespace=space))


@pytest.mark.e2e(but="edit")
@pytest.mark.parametrize("how", ["edit", "delete"])
def test_a_write_of_the_previous_spec_that_hangs_delays_no_revocation(stage, monkeypatch, how):
    def withdraw():
        if how == "edit":
            stage.edit(parent, resources=[group(binding("bob", name="both"), OTHER)])
        else:
            stage.api.delete(parent)
        eventually(lambda: [subjects(stage, space, name) for name in ("team", "both")] == expected)
        revoked.append(True)

    revoked = []
    expected = [None, ["bob"] if how == "edit" else None]
    monkeypatch.setattr("copyhold.manager.reconcile.early_revocation.SLOW", 0.05)
    Interleaved(stage, lambda call: call.creates and call.name == "other", withdraw).start()
    bindings = binding("alice"), binding("alice", "bob", name="both")
    parent, space = distribute(stage, group(*bindings))
    stage.edit(parent, resources=[group(*bindings, OTHER)])
    eventually(lambda: revoked)
    if how == "edit":
        stage.ready(parent)
        assert "pruned" not in stage.read(parent)["status"]  # the bindings of people use no budget


@pytest.mark.e2e(but="dependency")
@pytest.mark.parametrize("how", ["dependency", "delete"])
def test_a_parent_whose_requests_wait_for_a_connection_still_revokes(stage, monkeypatch, how):
    async def hang(_faulty, _send):
        await asyncio.Event().wait()

    exhausted = []
    monkeypatch.setattr("copyhold.manager.reconcile.early_revocation.SLOW", 0.05)
    manager = stage.wrapped_manager(lambda cluster: Faulty(cluster, lambda _: hang if exhausted and not REVOKING.get() else None))
    parent, space = distribute(stage, group(binding("alice")))
    manager.idle()
    exhausted.append(True)
    if how == "delete":
        stage.api.delete(parent)
    else:
        stage.edit(parent, resources=[group(OTHER)], **BLOCKED)
    stage.gone(binding(namespace=space))
