"""The options of `copy`, `delete --orphan`, and the output for a namespace admin."""

import signal
import subprocess
import sys
from base64 import b64encode
from unittest.mock import patch

import pytest

from copyhold.apis.meta import MANAGED, TENANT_LABEL
from copyhold.apis.problems import Unavailable
from copyhold.manager.cli.apply import steps as apply_steps
from copyhold.manager.cli.delete import steps as delete_steps
from copyhold.manager.kube.client import ApiCluster
from tests.scenario.apply.user import User, generated, parent_of
from tests.support.api import eventually, ref
from tests.support.rbac import in_force
from tests.support.stage import RBAC, VERSION, config_map
from tests.support.timeouts import scaled
from tests.support.user_plans import CLAIM, kubeconfig_of

pytestmark = pytest.mark.e2e

A = config_map("a") | {"data": {"key": "value"}}
MIRRORS = {
    "unknown": {  # Reflector sends no field manager
        "annotations": {
            f"reflector.v1.k8s.emberstack.com/{key}": "x"
            for key in ("auto-reflects", "reflects", "reflected-version", "reflected-at")
        }
    },
    "replicator": {"annotations": {f"replicator.v1.mittwald.de/replicated-{key}": "x" for key in ("at", "from-version", "keys")}},
    "background-controller": {
        "labels": {"app.kubernetes.io/managed-by": "kyverno"}
        | {f"generate.kyverno.io/{key}": "x" for key in ("clone-source", "policy-name", "rule-name", "source-uid", "trigger-uid")}
    },
}


def secret(name, space, metadata=None, **values):
    manifest = ref("v1", "Secret", name, space)
    data = {key: b64encode(value.encode()).decode() for key, value in values.items()}
    return manifest | {"metadata": manifest["metadata"] | (metadata or {}), "data": data}


def test_the_mirrors_of_other_tools_are_taken_over_and_renewed(stage, admin, impatient):
    name, free = stage.name("tls"), stage.namespace("free")
    source = stage.create(secret(name, stage.home, crt="hunter-1"))
    spaces = [stage.namespace(f"m{number}") for number in range(3)]
    for space, (manager, metadata), value in zip(spaces, MIRRORS.items(), ("hunter-0", "hunter-1", "hunter-1"), strict=True):
        uid = stage.read(ref("v1", "Namespace", space))["metadata"]["uid"]
        owner = {"ownerReferences": [{"apiVersion": "v1", "kind": "Namespace", "name": space, "uid": uid}]}
        mirror = secret(name, space, metadata | owner, crt=value)
        stage.api.request("POST", f"/api/v1/namespaces/{space}/secrets?fieldManager={manager}", mirror).expect(201)
    stage.manager()
    copy = f"copy secret/{name} -n {stage.home} --yes --to {free},{','.join(spaces)}"
    with impatient:
        assert "add --take-over" in admin.run(copy, code=1)
    stage.read(secret(name, free))

    output = admin.run(f"{copy} --take-over")
    assert [space for space in spaces if f"{space}/{name} differs from its source" in output] == spaces[:1]
    assert "hunter" not in output
    assert "aHVudGVy" not in output
    assert "The takeover has ended" in output
    renewed = secret(name, stage.home, crt="hunter-2")["data"]
    stage.api.merge_patch(source, {"data": renewed})
    eventually(lambda: all(stage.read(secret(name, space))["data"] == renewed for space in spaces))
    for space in spaces:
        metadata = stage.read(secret(name, space))["metadata"]
        assert [key for key in (*metadata["labels"], *metadata.get("annotations", ())) if "copyhold" not in key] == []
        assert "ownerReferences" not in metadata


@pytest.mark.parametrize("has_controller", [True, False])
def test_a_takeover_spares_an_object_that_its_plan_has_not_shown(stage, admin, has_controller):
    shop = stage.namespace("shop")
    own = stage.create(secret("db", shop, password="theirs"))
    copy = f"copy secret -n {stage.home} --from-selector share={stage.mark} --to {shop} --name {stage.name('shared')} --yes"
    if has_controller:
        stage.manager()
        admin.run(f"{copy} --take-over")
    else:
        admin.run(f"{copy} --take-over --timeout 1", code=1)
        stage.manager()
    stage.create(secret("db", stage.home, {"labels": {"share": stage.mark}}, password="ours"))
    stage.becomes(ref(VERSION, "GlobalTenantResource", stage.name("shared")), lambda live: "Foreign" in str(live.get("status")))
    assert stage.read(own) == own
    admin.run(f"{copy} --take-over")
    assert stage.read(own)["data"] == secret("db", shop, password="ours")["data"]
    assert "nothing to do" in admin.run(f"{copy} --dry-run")
    assert "with --export in its place" in admin.run(f"{copy} --take-over --export", code=2)
    assert "TakeOver" not in admin.run(f"{copy} --export")


def test_a_takeover_ends_although_a_colleague_has_edited_the_parent(stage, admin, monkeypatch):
    name, shop = stage.name("tls"), stage.namespace("shop")
    stage.create(secret("renewed", stage.home, crt="2"))
    stage.create(secret(name, stage.home, crt="1"))
    parent = ref(VERSION, "GlobalTenantResource", name)
    stage.manager()
    reconcile = apply_steps.reconcile

    async def edited_meanwhile(*args):
        outcomes = await reconcile(*args)
        [group] = stage.read(parent)["spec"]["resources"]
        group["namespaceNames"]["exclude"] = ["other"]
        group["namespacedItems"][0] |= {"name": "renewed", "as": name}
        stage.api.merge_patch(parent, {"spec": {"resources": [group]}}).expect(200)
        return outcomes

    monkeypatch.setattr(apply_steps, "reconcile", edited_meanwhile)
    output = admin.run(f"copy secret/{name} -n {stage.home} --to {shop} --name {name} --take-over --yes", code=1)
    assert "changed since the plan" in output
    assert "The takeover has ended" in output
    [group] = stage.read(parent)["spec"]["resources"]
    assert (group["policy"]["creation"], group["namespaceNames"]["exclude"]) == ("Owner", ["other"])


@pytest.mark.e2e
@pytest.mark.soak(but="SIGTERM")
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP], ids=lambda number: number.name)
def test_a_signal_ends_the_takeover(stage, admin, number):
    name, shop = stage.name("tls"), stage.namespace("shop")
    stage.create(secret(name, stage.home, crt="1"))
    parent = ref(VERSION, "GlobalTenantResource", name)
    words = f"copy secret/{name} -n {stage.home} --to {shop} --name {name} --take-over --yes --kubeconfig {admin.kubeconfig}"
    command = ["env", f"--default-signal={number.name}", sys.executable, "-m", "copyhold", *words.split()]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
        stage.made.append(eventually(lambda: stage.api.get(parent).expect(200).body, timeout=60))
        process.send_signal(number)
        assert "The takeover has ended" in process.communicate(timeout=scaled(60))[1]
    assert process.returncode == 1
    assert "TakeOver" not in str(stage.read(parent)["spec"])


def test_an_exclusion_deletes_a_copy_and_lasts(stage, admin):
    name, one, two = stage.name("tls"), stage.namespace("one"), stage.namespace("two")
    stage.create(secret(name, stage.home, crt="1"))
    stage.manager()
    copy = f"copy secret/{name} -n {stage.home} --yes"
    assert "use --except" in admin.run(f"{copy} --to {one},!{two}", code=2)
    assert "--to-all" in admin.run(f"{copy} --except {two}", code=2)
    admin.run(f"{copy} --to {one},{two}")
    assert f"remove    Secret {two}/{name}" in admin.run(f"{copy} --except {two}")
    admin.run(f"{copy} --to {two}*")
    stage.api.get(secret(name, two)).expect(404)
    assert f"add --except {two}-" in admin.run(f"{copy} --to {two}", code=1)
    assert f"the exclusion of {two} ends" in admin.run(f"{copy} --to {two} --except {two}-")
    stage.read(secret(name, two))


def test_sources_are_chosen_by_label(stage, admin):
    one, two = stage.namespace("one"), stage.namespace("two")
    shared = stage.create(secret("shared", stage.home, {"labels": {"share": stage.mark}}, crt="1", key="2"))
    stage.create(secret("private", stage.home, crt="1"))
    manager = stage.manager()
    copy = f"copy secret -n {stage.home} --yes --name {stage.name('copy')} --keys crt --from-selector"
    assert "is empty" in admin.run(f"{copy}= --to {one}", code=2)
    copy += f" share={stage.mark}"
    assert "correct --keys" in admin.run(f"{copy} --to {one} --keys typo", code=1)
    assert "omit --as" in admin.run(f"{copy} --to {one} --as other", code=2)
    admin.run(f"{copy} --to {one}")
    admin.run(f"{copy} --to {two}")
    assert [list(stage.read(secret("shared", space))["data"]) for space in (one, two)] == [["crt"], ["crt"]]
    stage.api.get(secret("private", one)).expect(404)
    manager.stop()  # it would prune the copies before the plan shows them
    stage.api.merge_patch(shared, {"metadata": {"labels": None}})
    assert "2 to remove" in admin.run(f"{copy} --to {one} --dry-run")
    assert "there is none now" in admin.result.output


def is_kept(stage, space):
    live = [stage.read(each) for each in (config_map("a", None, space), ref("v1", CLAIM["kind"], "data", space))]
    is_free = not any(MANAGED in each["metadata"].get("labels", {}) or "deletionTimestamp" in each["metadata"] for each in live)
    return is_free and live[0]["data"] == A["data"]


@pytest.mark.essential(only="ready")
@pytest.mark.parametrize("state", ["ready", "cordoned", "failing", "rollout", "interrupted", "deleted twice"])
def test_keep_leaves_the_targets_unlocked(stage, admin, state):
    space = stage.namespace("team")
    stage.manager()
    spec = {"rollout": {"stages": [{"name": "all", "selector": {}}]}} if state == "rollout" else {}
    parent = parent_of(stage, space, A, CLAIM, **spec)
    admin.run("apply --yes", parent)
    if state == "cordoned":
        stage.api.merge_patch(parent, {"spec": parent_of(stage, space, config_map("b"), cordoned=True)["spec"]}).expect(200)
        assert "restore it in the spec" in admin.run("delete --orphan --yes", parent, code=1)
        stage.api.merge_patch(parent, {"spec": parent["spec"]}).expect(200)
    elif state == "failing":
        broken = parent_of(stage, space, A | {"data": {"a": "{{ namespace.missing.field }}"}}, CLAIM)
        stage.api.merge_patch(parent, {"spec": broken["spec"]}).expect(200)
        stage.ready(parent, "False")
    elif state == "interrupted":
        with patch.object(ApiCluster, "delete", side_effect=Unavailable("the connection was closed")):
            assert "run the command again" in admin.run("delete --orphan --yes", parent, code=1)
    elif state == "deleted twice":
        stage.managers[0].stop()
        admin.run("delete --orphan --yes --timeout 1", parent, code=1)
        stage.api.delete(parent, propagation="Background")
        stage.manager()
    if state != "deleted twice":
        assert "2 to orphan" in admin.run("delete --orphan --yes", parent)
        assert "Deletions of data" not in admin.result.output
        assert generated(stage) == []
    stage.gone(parent)
    assert is_kept(stage, space)


def test_keep_refuses_a_parent_that_a_colleague_changes_or_deletes(stage, admin):
    space = stage.namespace("team")
    stage.manager()
    parent = parent_of(stage, space, A, CLAIM)
    admin.run("apply --yes", parent)
    stage.managers[0].stop()
    for message, meanwhile in {
        "has changed since the plan": lambda: stage.api.merge_patch(parent, {"spec": {"cordoned": True}}),
        "to keep the remaining ones, run this command again": lambda: stage.api.delete(parent),
    }.items():
        with patch.object(delete_steps, "ask", lambda *_words, act=meanwhile, **_flags: act() or True):
            assert message in admin.run("delete --orphan --yes", parent, code=1)
    groups = parent_of(stage, space, A, CLAIM, policy={"deletion": "Orphan"})["spec"]["resources"]
    stage.api.merge_patch(parent, {"spec": {"resources": groups}}).expect(200)
    stage.manager()
    stage.gone(parent)
    assert is_kept(stage, space)


def test_keep_refuses_a_parent_of_flux_and_a_permit_template(stage, admin):
    parent = parent_of(stage, stage.namespace("team"), A)
    path = f"/apis/{VERSION}/globaltenantresources?fieldManager=kustomize-controller"
    stage.api.request("POST", path, parent).expect(201)
    assert "set policy.deletion: Orphan in each group" in admin.run("delete --orphan --yes", parent, code=1)
    template = ref(VERSION, "GlobalResourcePermitTemplate", stage.name("edit")) | {"spec": {"resources": [{"targets": [A]}]}}
    stage.create(template)
    assert "--orphan is only for" in admin.run("delete --orphan --yes", template, code=1)
    assert "deletionTimestamp" not in stage.read(parent)["metadata"] | stage.read(template)["metadata"]


@pytest.mark.soak(but="True")
@pytest.mark.parametrize("has_tenant", [True, False])
def test_a_namespace_admin_is_asked_once(stage, admin, tmp_path, impatient, has_tenant):
    tenant, account = stage.tenant(), stage.service_account("alice")
    home, other = stage.namespace("dev", *[tenant] * has_tenant), stage.namespace("prod", tenant)
    for space in (home, other):
        binding = ref(f"{RBAC}/v1", "RoleBinding", "alice", space) | {
            "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "admin"},
            "subjects": [{"kind": "ServiceAccount", "name": account.name, "namespace": account.namespace}],
        }
        in_force(stage.api, stage.create(binding))
    stage.manager()
    alice = User(kubeconfig_of(stage, tmp_path, account.name))
    parent = ref(VERSION, "TenantResource", stage.name("app")) | {
        "spec": {"serviceAccount": {"name": "app"}, "resources": [{"targets": [A]}]}
    }
    with patch.object(apply_steps, "ask", return_value=True) as ask, impatient:
        output = alice.run(f"apply -n {home}", parent, code=0 if has_tenant else 1)
    assert [call.kwargs["yes"] for call in ask.call_args_list].count(False) == 1
    assert "warning" not in output
    if not has_tenant:
        assert f"ask an administrator to add namespace {home} to a Tenant" in output
        stage.api.merge_patch(ref("v1", "Namespace", home), {"metadata": {"labels": {TENANT_LABEL: tenant}}})
        alice.run(f"apply --yes -n {home}", parent)
    alice.run(f"delete --orphan --yes -n {home}", parent)
    assert stage.read(config_map("a", None, other))["data"] == A["data"]
