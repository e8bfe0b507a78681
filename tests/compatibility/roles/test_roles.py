"""The generated roles and the exception of a release keep working. `record.py` in this folder writes `roles.tar.xz`."""

import json

import pytest
import yaml
from click.testing import CliRunner

from copyhold.apis.meta import ACCOUNTS_NAMESPACE
from copyhold.manager.app.inprocess import rest
from copyhold.manager.cli.commands import main
from copyhold.policy.rbac.generated import ENDS_WITH_PARENT, is_generated
from tests.compatibility.folder import name, unpack
from tests.compatibility.record_data import is_ready, permit, reaches
from tests.compatibility.recordings import each_release
from tests.compatibility.roles.record import COMMANDS, EXCEPTION, QUOTA, run
from tests.support.api import eventually, ref
from tests.support.ownership import holders, manager_of
from tests.support.scenario.upgrade import upgrade
from tests.support.stage import RBAC

pytestmark = each_release("roles.tar.xz", since="0.5.0", slow=True)

PARENTS = ("baseline", "settings", "copy-db")
ROLE_KINDS = ("Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding")


@pytest.fixture
def upgraded(recording, tmp_path):
    """A cluster for one test, because each test moves the clock or changes the roles."""
    with upgrade(recording, tmp_path) as cluster:
        yield cluster


def parent_in(objects, start):
    """The parent or template whose name begins with this text."""
    ours = (each for each in objects if each["apiVersion"].startswith("copyhold.dev/"))
    (found,) = (each for each in ours if each["metadata"]["name"].startswith(start))
    return found


def roles_in(objects, start=""):
    """The generated roles and bindings among these objects, of one parent or of all."""
    roles = (each for each in objects if each["kind"] in ROLE_KINDS and is_generated(each))
    return [each for each in roles if f":{start}" in each["metadata"]["name"]]


def live_roles(api, start=""):
    """The generated roles and bindings in the cluster, of one parent or of all."""
    listed = ((kind, each) for kind in ROLE_KINDS for each in api.list(f"{RBAC}/v1", kind).expect(200).body["items"])
    return roles_in((each | {"kind": kind} for kind, each in listed), start)


def targets_of(upgraded, parent):
    """The stored targets of a parent."""
    return [each for each in upgraded.opened.targets() if manager_of(parent) in holders(each)]


def content(manifest):
    """The UID, and all fields outside the metadata."""
    return manifest | {"metadata": manifest["metadata"]["uid"]}


def accounts(roles):
    """The ServiceAccounts that these bindings name, as namespace and name."""
    return {(subject["namespace"], subject["name"]) for each in roles for subject in each.get("subjects") or ()}


def end_exception(upgraded):
    upgraded.opened.permit("expire", EXCEPTION)
    reaches(upgraded.api, permit(EXCEPTION), "Expired")
    eventually(lambda: upgraded.api.get(QUOTA).expect(200).body["spec"]["hard"] == {"pods": "10"})


def test_the_folder_has_each_form_of_role_and_an_active_exception(recording, tmp_path):
    """A recording that lacks one of them would pass the other tests and prove less."""
    stored, _ = unpack(recording, tmp_path)
    by_name = {name(each): each for each in stored}
    for start in ("baseline", "settings"):
        roles = roles_in(stored, start)
        bindings = [each["metadata"] for each in roles if each["kind"] == "RoleBinding"]
        assert {each["namespace"] for each in bindings if ":prune-" in each["name"]} == {"solar-dev", "solar-prod"}
        is_listed = start == "baseline" and recording.parent.name != "0.5.0"  # the form of a cluster-scoped parent since 0.6.0
        root = "copyhold.dev/roles" if is_listed else "copyhold.dev/role-namespaces"
        assert sum(root in each["metadata"].get("annotations", {}) for each in roles) == 1
    assert "bind" in {verb for each in roles_in(stored, "baseline") for rule in each.get("rules") or () for verb in rule["verbs"]}
    assert all(roles_in(stored, start) for start in COMMANDS)
    assert by_name[name(permit(EXCEPTION))]["status"]["phase"] == "Active"
    assert by_name[name(QUOTA)]["spec"]["hard"] == {"pods": "50"}


def test_an_upgrade_changes_no_role_or_target_and_the_exception_ends_on_time(upgraded):
    """The exception lasts four hours."""
    api, stored = upgraded.api, upgraded.opened.stored
    recorded = upgraded.opened.targets()
    assert set(upgraded.changed) <= set(map(name, roles_in(stored)))  # up to 0.6.0, all roles had a finalizer
    for hours, minutes in ((0, 0), (0, 15), (1, 0), (3, 50)):
        upgraded.at(hours, minutes)
        assert not upgraded.written(recorded)
    reaches(api, permit(EXCEPTION), "Active")

    upgraded.at(4)
    reaches(api, permit(EXCEPTION), "Expired")
    quota = eventually(lambda: (live := api.get(QUOTA).expect(200).body)["spec"]["hard"] == {"pods": "10"} and live)
    assert holders(quota) == {manager_of(parent_in(stored, "baseline"))}
    assert "proved:" in upgraded.opened.permit("verify", EXCEPTION)

    upgraded.at(12)
    assert upgraded.written(recorded) == {name(QUOTA)}
    assert api.get(QUOTA).expect(200).body["metadata"]["uid"] in {each["metadata"]["uid"] for each in recorded}
    assert [content(api.get(each).expect(200).body) for each in roles_in(stored)] == list(map(content, roles_in(stored)))
    assert set(map(name, live_roles(api))) == set(map(name, roles_in(stored)))
    assert all(is_ready(api, parent_in(stored, start)) for start in COMMANDS)


@pytest.mark.parametrize("first", ["parent", pytest.param("roles", marks=pytest.mark.e2e)])
def test_deleting_a_parent_and_its_recorded_roles_leaves_nothing(upgraded, first):
    api, stored = upgraded.api, upgraded.opened.stored
    end_exception(upgraded)
    for start in PARENTS:
        parent, roles = parent_in(stored, start), roles_in(stored, start)
        targets = targets_of(upgraded, parent)
        assert targets
        for each in (parent, *roles) if first == "parent" else (*roles, parent):
            api.delete(each).expect(200, 202, 404)
        for each in (parent, *targets):
            eventually(lambda each=each: api.get(each).expect(404))
    upgraded.at(0, 5)
    eventually(lambda: list(map(name, live_roles(api))) == list(map(name, live_roles(api, "more-pods"))))


@pytest.mark.soak
def test_copyhold_delete_leaves_no_recorded_role_or_target(upgraded):
    api, stored = upgraded.api, upgraded.opened.stored
    end_exception(upgraded)
    for start in PARENTS:
        parent = parent_in(stored, start)
        metadata = parent["metadata"]
        run(upgraded.opened.kubeconfig, "delete", f"{parent['kind']}/{metadata['name']}", "-n", metadata.get("namespace", "shop"))
        assert [name(each) for each in (parent, *targets_of(upgraded, parent)) if api.get(each).status != 404] == []
        eventually(lambda start=start: not live_roles(api, start))


@pytest.mark.soak
def test_the_next_apply_replaces_the_roles_and_the_next_copy_moves_the_account_and_no_target_changes(upgraded):
    api, stored = upgraded.api, upgraded.opened.stored
    for words in COMMANDS.values():
        run(upgraded.opened.kubeconfig, *words)
    upgraded.call(rest, upgraded.controller)

    copy = api.get(parent_in(stored, "copy-db")).expect(200).body
    account = copy["spec"]["serviceAccount"]
    assert account["namespace"] == ACCOUNTS_NAMESPACE
    api.get(ref("v1", "ServiceAccount", account["name"], ACCOUNTS_NAMESPACE)).expect(200)

    upgraded.at(0, 15)  # the controller deletes the former prune roles
    for start in ("baseline", "copy-db", "more-pods"):
        eventually(lambda start=start: "Role" not in {each["kind"] for each in live_roles(api, start)})
        assert {each["roleRef"]["kind"] for each in live_roles(api, start) if "roleRef" in each} == {"ClusterRole"}
    eventually(lambda: accounts(live_roles(api, "copy-db")) == {(ACCOUNTS_NAMESPACE, account["name"])})
    assert accounts(live_roles(api, "baseline")) == {("platform", "baseline")}

    for target in upgraded.opened.targets():
        assert content(api.get(target).expect(200).body) == content(target)
    assert upgraded.written(upgraded.opened.targets()) <= {"Secret blog/db"}  # an annotation of the copy names the ServiceAccount
    assert all(is_ready(api, parent_in(stored, start)) for start in COMMANDS)
    end_exception(upgraded)


def test_status_names_the_parents_whose_roles_are_in_files_until_its_command_has_replaced_them(upgraded, recording):
    api, stored = upgraded.api, upgraded.opened.stored

    def copyhold(line):
        result = CliRunner().invoke(main, [*line.split()[1:], "--kubeconfig", str(upgraded.opened.kubeconfig)])
        assert result.stdout, result.output
        return result.stdout

    def notes():
        found = json.loads(copyhold("copyhold status -o json"))["findings"]
        return {each["name"]: each["command"] for each in found if each["reason"] == "UpgradeIncomplete"}

    assert len(notes()) == (len(COMMANDS) if recording.parent.name == "0.5.0" else 0)  # it did not annotate its roles
    run(upgraded.opened.kubeconfig, *COMMANDS["copy-db"])
    in_files = ("baseline", "settings", "more-pods")
    for role in (role for start in in_files for role in roles_in(stored, start)):  # only `copyhold apply` sets the annotation
        api.merge_patch(role, {"metadata": {"annotations": {ENDS_WITH_PARENT: None}}}).expect(200)
    commands = notes()
    assert commands.keys() == set(in_files if recording.parent.name in ("0.5.0", "0.6.0") else ())
    for command in commands.values():
        for manifest in yaml.safe_load_all(copyhold(command)):
            api.apply(manifest, manager="kubectl", force=True).expect(200, 201)
    assert notes() == {}
