"""An old object stays while its replacement fails, and `recreate` and a change to Orphan lose no data."""

import pytest
import yaml
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.support.api import eventually, ref
from tests.support.edits import BINDING, MISSING, OLD, ORPHAN, OTHER, REFUSED, Edits, claim
from tests.support.servers import REAL
from tests.support.stage import config_map, group
from tests.support.workloads import deployment, report

OPEN = {"protect": False}
CLAIM = claim("slow")["targets"][0]


def deny(name, direction="Ingress"):
    """A default-deny NetworkPolicy."""
    return ref("networking.k8s.io/v1", "NetworkPolicy", name) | {"spec": {"podSelector": {}, "policyTypes": [direction]}}


def test_refused_rename_keeps_only_the_targets_removed_by_the_same_edit(stage):
    it, typo = Edits(stage), deny("deny-all") | {"spec": {"podSelektor": {}}}
    parent = it.parent("a", group(deny("deny"), BINDING))
    message = it.edit(parent, group(typo, BINDING), ready="False")
    assert f"keeping 1 old target: NetworkPolicy.networking.k8s.io {it.space}/deny: ReplacementPending" in message
    it.manager.restart()
    it.edit(parent, group(typo), ready="False")
    assert (bool(it.uid(deny("deny"))), it.uid(BINDING)) == (True, None)
    it.leave()
    stage.gone(it.at(deny("deny")))


def test_a_mounted_config_map_stays_until_the_deployment_is_healthy(stage):
    it, wait = Edits(stage), {"wait": True}
    parent = it.parent("a", group(config_map("config-1"), deployment()))
    it.edit(parent, group(config_map("config-2"), deployment() | {"spek": {}}), ready="False")
    it.edit(parent, group(config_map("config-2"), deployment("web:2"), policy=wait), ready="Unknown")
    it.manager.restart().idle()
    assert it.uid(config_map("config-1"))
    report(stage, it.space)
    stage.ready(parent)
    assert (it.uid(config_map("config-1")), [item for item in stage.items(parent).values() if "change" in item]) == (None, [])


@pytest.mark.e2e(but="1-False")
@pytest.mark.parametrize(("value", "kept"), [("1", False), ("2", True)])
def test_conflict_caused_by_a_tenant_does_not_delay_the_revocation_of_access(stage, value, kept):
    it = Edits(stage)
    parent = it.parent("a", group(OLD, OTHER, BINDING, policy=OPEN))
    stage.api.merge_patch(it.at(OLD), {"data": {"v": "theirs"}}).expect(200)
    it.reports(parent, OLD, "FieldTaken")
    it.edit(parent, group(config_map("old", {"v": value}), policy=OPEN), ready="False")
    assert (it.uid(BINDING), bool(it.uid(OTHER))) == (None, kept)


@pytest.mark.e2e
def test_removal_waits_for_a_replacement_that_failed_during_a_render_error(stage):
    """The removal is planned only after that error, but it belongs to the same change."""
    it = Edits(stage)
    parent = it.parent("a", group(OLD), group(OTHER))
    it.edit(parent, group(REFUSED), group(OTHER, context=MISSING), ready="False")
    it.edit(parent, group(REFUSED), group(OTHER), ready="False")
    assert it.uid(OLD)


@pytest.mark.essential
def test_the_confirmation_frees_a_node_port_for_the_replacement(stage):
    """The server refuses the new Service as invalid, which is otherwise not retried."""

    def service(name, **port):
        return ref("v1", "Service", name) | {"spec": {"type": "NodePort", "ports": [{"port": 80, **port}]}}

    it = Edits(stage)
    parent = it.parent("a", group(service("old")))
    port = stage.read(it.at(service("old")))["spec"]["ports"][0]["nodePort"]
    it.confirm(parent, it.edit(parent, group(service("new", nodePort=port)), ready="False"))
    stage.ready(parent)
    assert (it.uid(service("old")), bool(it.uid(service("new")))) == (None, True)


@pytest.mark.e2e
@pytest.mark.usefixtures("small_batches")
def test_repeated_changes_of_a_hash_named_config_map_stay_within_the_budget(stage):
    it = Edits(stage)
    for at in range(11):
        stage.namespace(f"n{at}", it.tenant)
    parent = it.parent("a", group(config_map("config-0")))
    for at in "123":
        assert it.edit(parent, group(config_map(f"config-{at}"))) == "reconciled 12 targets"
    it.edit(parent, group(REFUSED), ready="False")
    assert "12 of 12 targets would be removed" in it.edit(parent, {"template": "# empty"}, ready="False")


def test_recreate_spares_an_orphan_target_and_the_remedy_works(stage):
    it = Edits(stage)
    parent = it.parent("a", claim("slow"))
    uid = it.uid(CLAIM)
    assert "first apply deletion: Remove" in it.edit(parent, claim("fast", **ORPHAN), ready="False")
    it.edit(parent, claim("slow"))
    first = it.edit(parent, claim("fast"), ready="False")
    it.edit(parent, claim("slow"))
    it.confirm(parent, first)
    stage.nudge(parent)
    second = it.edit(parent, claim("fast"), ready="False")
    assert it.uid(CLAIM) == uid
    it.confirm(parent, second)
    eventually(lambda: it.uid(CLAIM) != uid)
    stage.api.merge_patch(it.at(CLAIM), {"metadata": {"finalizers": None}}).expect(200, 404)  # as the protection controller does
    stage.ready(parent)
    assert "recreating the object needs a confirmation" in it.edit(parent, claim("slow"), ready="False")


@pytest.mark.essential
@pytest.mark.parametrize("server", [REAL], indirect=True)
def test_recreate_works_where_the_old_object_fills_a_quota(stage, server):
    """The test does the work of the quota controller."""
    it, hard = Edits(stage), {"persistentvolumeclaims": "1", "requests.storage": "1Gi"}
    parent = it.parent("a", claim("slow"))
    quota = stage.create(ref("v1", "ResourceQuota", "full", it.space) | {"spec": {"hard": hard}})
    stage.api.merge_patch(quota, {"status": {"hard": hard, "used": hard}}, subresource="status").expect(200)
    path = f"/api/v1/namespaces/{it.space}/persistentvolumeclaims?dryRun=All"
    eventually(lambda: "exceeded quota" in stage.api.request("POST", path, body=CLAIM).body["message"])
    assert "exceeded quota" in it.edit(parent, claim("fast", "2Gi"), ready="False")
    it.confirm(parent, it.edit(parent, claim("fast"), ready="False"))
    eventually(lambda: it.uid(CLAIM) is None)
    stage.api.merge_patch(quota, {"status": {"used": dict.fromkeys(hard, "0")}}, subresource="status").expect(200)
    stage.api.merge_patch(it.at(CLAIM), {"metadata": {"finalizers": None}}).expect(200)
    stage.becomes(it.at(CLAIM), lambda live: live["spec"]["storageClassName"] == "fast")


@pytest.mark.e2e(but="stopped")
@pytest.mark.parametrize("state", ["stopped", "conflict", "dependency", "unrendered", "deselected"])
def test_change_to_orphan_takes_effect_in_every_state(stage, state):
    it = Edits(stage)
    parent = it.parent("a", group(OLD, policy=OPEN), group(OTHER))
    if state == "stopped":
        it.manager.stop()
    if state == "conflict":
        stage.api.merge_patch(it.at(OLD), {"data": {"v": "theirs"}}).expect(200)
    orphaning = group(OLD, policy=OPEN | ORPHAN) | ({"context": MISSING} if state == "unrendered" else {})
    spec = {"dependency": {"dependsOn": [{"name": "absent"}]}, "deselected": {"tenantSelector": {"matchLabels": {"of": "none"}}}}
    stage.edit(parent, resources=[orphaning, group(OTHER)], **spec.get(state, {}))
    stage.api.delete(parent)
    if state == "stopped":
        it.manager.start()
    stage.gone(parent)
    assert (bool(it.uid(OLD)), it.uid(OTHER)) == (True, None)


@pytest.mark.soak
def test_plan_predicts_what_is_kept_and_the_confirmation(stage, server, tmp_path):
    it = Edits(stage)
    parent = it.parent("a", group(OLD), claim("slow"))
    it.parent("b", group(OLD), cordoned=True, ready="False")

    def plan(*groups, **metadata):
        edited = parent | {
            "metadata": {"name": stage.name("a"), **metadata},
            "spec": parent["spec"] | {"resources": list(groups)},
        }
        (tmp_path / "a.yaml").write_text(yaml.safe_dump(edited))
        kubeconfig = str(server.kubeconfig(tmp_path / "kubeconfig"))
        return (
            CliRunner()
            .invoke(main, ["plan", "--kubeconfig", kubeconfig, "-f", str(tmp_path / "a.yaml"), f"gtr/{stage.name('a')}"])
            .output
        )

    assert "old: ReplacementPending" in plan(group(REFUSED), claim("slow"))
    assert "old: HandoverPending" in plan(claim("slow"))
    uid, digest = it.uid(CLAIM), plan(group(OLD), claim("fast")).partition("confirm-prune=")[2][:16]
    metadata = {"annotations": {"copyhold.dev/confirm-prune": digest}}
    assert "1 to apply" in plan(group(OLD), claim("fast"), **metadata)
    stage.api.merge_patch(parent, {"metadata": metadata, "spec": {"resources": [group(OLD), claim("fast")]}}).expect(200)
    eventually(lambda: it.uid(CLAIM) != uid)


def test_two_parents_swap_two_targets_and_edit_them(stage):
    it = Edits(stage)
    first, second = (it.parent(name, group(config_map(name, {"key": "old"}))) for name in "ab")
    uids = [it.uid(config_map(name)) for name in "ab"]
    it.manager.stop()
    stage.edit(first, resources=[group(config_map("b", {"key": "first"}))])
    stage.edit(second, resources=[group(config_map("a", {"key": "second"}))])
    it.manager.start()
    stage.ready(first)
    stage.ready(second)
    assert [stage.read(it.at(config_map(name)))["data"]["key"] for name in "ab"] == ["second", "first"]
    assert [it.uid(config_map(name)) for name in "ab"] == uids


def test_a_replacement_in_conflict_keeps_a_target_that_no_other_parent_renders(stage):
    it = Edits(stage)
    first, _ = (it.parent(name, group(config_map(name, {"key": "old"}))) for name in "ab")
    it.edit(first, group(config_map("b", {"key": "first"})), ready="False")
    eventually(lambda: "ReplacementPending" in stage.condition(first, "Ready")["message"])
    assert it.uid(config_map("a"))
