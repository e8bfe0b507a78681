"""`copyhold explain` says what would remove an object."""

import json

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.scenario.removal.manifests import CONFIRM, DISPOSABLE, ORPHAN, claim, distribute, namespace, once, reports
from tests.support.stage import config_map, group
from tests.support.user_plans import copies, viewer

DELETED = ["Remove"]
CONFIRMED = ["Remove", "after a confirmation"]
DELAYED = ["Remove", "after two minutes"]


@pytest.fixture
def explain(stage, server, tmp_path):
    stage.manager()
    admin = str(server.kubeconfig(tmp_path / "admin"))

    def command(*words, user=admin):
        result = CliRunner().invoke(main, ["--debug", "explain", "--kubeconfig", user, *words], catch_exceptions=False)
        return json.loads(result.stdout) if "json" in words else result.stdout

    return command


def results(explain, name):
    removals = explain(name, "-o", "json")["parents"][0]["removals"]
    assert all(each["needsConfirmation"] == (CONFIRMED[1] in each.get("waits", ())) for each in removals)
    return {each["trigger"]: [each["verb"], *each.get("waits", ())] for each in removals}


@pytest.mark.e2e
@pytest.mark.essential
def test_each_cause_has_its_own_waits(stage, explain):
    selector = {"matchExpressions": [{"key": "retired", "operator": "DoesNotExist"}]}
    _, space = distribute(stage, group(claim(), namespaceSelector=selector, policy=DISPOSABLE))
    tenant = stage.name("solar")
    assert explain(f"pvc/{space}/data").partition("  option ")[0].splitlines()[-9:] == [
        "    removal   the object is deleted with any data in it, without a confirmation",
        "              if an edit removes or renames spec.resources[0].targets[0]",
        f"              if the labels of namespace {space} no longer match `!retired`",
        f"              if namespace {space} leaves Tenant {tenant}, which selects `copyhold.dev/tenant in ({tenant})`",
        f"              if the labels of Tenant {tenant} no longer match `of in ({stage.mark})`",
        "              if the parent is deleted",
        "    removal   the object is deleted with any data in it after two minutes, without a confirmation",
        f"              if Tenant {tenant} is deleted",
        f"    note      Kubernetes deletes the object with namespace {space}, whatever its policy is",
    ]


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("policy", "result"),
    [(CONFIRM, CONFIRMED), (ORPHAN, ["Orphan"]), ({"creation": "Merge"}, ["Release"])],
    ids=["confirmed", "orphaned", "adopted"],
)
def test_policy_decides_the_result(stage, explain, policy, result):
    target = config_map("a", namespace=stage.home)
    if "creation" in policy:
        stage.create(target)
    once(stage, "owner", group(target, policy=policy))
    assert results(explain, f"cm/{stage.home}/a") == {
        "Edit": result,
        "ParentDeletion": ["Orphan"] if policy == CONFIRM else result,
    }


@pytest.mark.e2e
def test_other_parent_that_keeps_the_object_is_named(stage, explain):
    for word in "ab":
        once(stage, word, group(config_map("a", namespace=stage.home)))
    assert f"stays as long as GlobalTenantResource {stage.name('b')} manages it" in explain(f"cm/{stage.home}/a")


@pytest.mark.e2e
@pytest.mark.parametrize("optional", [True, False])
def test_only_an_optional_source_takes_its_copy_with_it(stage, explain, optional):
    copying = copies(stage.create(config_map("a", namespace=stage.home)))
    copying["namespacedItems"][0]["optional"] = optional
    _, space = distribute(stage, copying)
    assert (f"if the source ConfigMap {stage.home}/a is deleted" in explain(f"cm/{space}/a")) == optional


@pytest.mark.e2e
def test_contents_that_leave_with_their_namespace_need_no_confirmation(stage, explain):
    stage.create(config_map("order", namespace=stage.home, labels={"order": "yes"}))
    items = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "selector": {"matchLabels": {"order": "yes"}}}
    once(stage, "owner", group(namespace(stage), config_map("a", namespace=stage.name("made")), forEach=items, policy=DISPOSABLE))
    name = f"ns/{stage.name('made')}"
    assert results(explain, name) == {"Edit": [*DELAYED, CONFIRMED[1]], "Item": DELAYED, "ParentDeletion": DELETED}
    assert f"if the item ConfigMap {stage.home}/order is deleted or no longer matches `order in (yes)`" in explain(name)


@pytest.mark.e2e
def test_delete_budget_counts_the_targets_that_leave_together(stage, explain):
    _, space = distribute(stage, group(*(config_map(f"a{at}") for at in range(12))))
    expected = {"Edit": DELETED, "Selection": CONFIRMED, "TenantDeletion": CONFIRMED, "ParentDeletion": DELETED}
    assert results(explain, f"cm/{space}/a0") == expected


@pytest.mark.e2e
def test_withdrawn_target_waits_for_a_cordon_unless_its_parent_is_deleted(stage, explain):
    parent = once(stage, "owner", group(config_map("a", namespace=stage.home)))
    stage.edit(parent, cordoned=True, resources=[group(config_map("b", namespace=stage.home))])
    reports(stage, parent, "Cordoned", "is cordoned")
    expected = {"Withdrawn": ["Remove", "when the parent is uncordoned"], "ParentDeletion": DELETED}
    assert results(explain, f"cm/{stage.home}/a") == expected


@pytest.mark.e2e
def test_kind_that_the_user_may_not_read_is_named(stage, explain, tmp_path):
    stage.create(config_map("a", namespace=stage.home))
    user = viewer(stage, tmp_path)
    omissions = explain(f"cm/{stage.home}/a", "-o", "json", user=user)["omissions"]
    text = explain(f"cm/{stage.home}/a", user=user)
    assert all(each["message"] in text for each in omissions)
    assert "no parent that you may read" in text
    result = CliRunner().invoke(main, ["plan", "--kubeconfig", user])
    assert (result.exit_code, result.stdout.endswith("the plan is incomplete\n")) == (1, True)
