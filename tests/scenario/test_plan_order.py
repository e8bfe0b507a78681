"""`plan` finds the data that only a part of a change deletes."""

import json

import pytest
import yaml
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.scenario.removal.manifests import DISPOSABLE, claim, distribute, once
from tests.support.api import ref
from tests.support.scenario.edited_file import edited
from tests.support.scenario.labelled_data import labelled, selecting
from tests.support.stage import VERSION, config_map, group


@pytest.fixture
def run(stage, server, tmp_path):
    stage.manager()
    kubeconfig = str(server.kubeconfig(tmp_path / "admin"))

    def plan(files, *words):
        names = [f"gtr/{each['metadata']['name']}" for each in files if each["kind"] == "GlobalTenantResource"]
        return CliRunner().invoke(
            main, ["plan", "-f", "-", "--kubeconfig", kubeconfig, *names, *words], yaml.safe_dump_all(files)
        )

    return plan


def orders(run, files, *words):
    """For each risk, the names of the objects in their safe order."""
    parents = json.loads(run(files, "-ojson", *words).stdout)["parents"]
    risks = [risk for parent in parents for risk in parent.get("dataAtRisk", ())]
    return [[each["name"] for step in risk.get("safeOrder", {}).values() for each in step] for risk in risks]


def storage(stage, *values, count=1, **fields):
    spaces = [stage.namespace(f"n{number}", **{stage.mark: "old"}) for number in range(count)]
    stage.ready(parent := stage.global_resource("storage", selecting(stage, *values, **fields), scope="AllNamespaces"))
    return parent, *spaces


@pytest.mark.e2e
def test_a_new_label_with_a_new_selector_needs_a_cordon(stage, run):
    parent, space = storage(stage, "old")
    files = [edited(parent, selecting(stage, "new")), labelled(stage, space, "new")]
    result = run(files)
    assert result.exit_code == 1
    assert result.stdout.startswith(f"Deletions of data\n  at risk   PersistentVolumeClaim {space}/data if")
    assert "spec.cordoned" in result.stdout
    assert "Deletions of data (1)" in run(files, "-omarkdown").stdout


@pytest.mark.e2e
def test_the_delete_budget_hides_no_risk(stage, run):
    parent, *spaces = storage(stage, "old", count=25)
    files = [edited(parent, selecting(stage, "new")), *(labelled(stage, space, "new") for space in spaces)]
    assert orders(run, files) == [[]] * 25


@pytest.mark.e2e
def test_a_wider_selector_comes_before_the_label(stage, run):
    parent, space = storage(stage, "old")
    files = [edited(parent, selecting(stage, "old", "new")), labelled(stage, space, "new"), config_map("x", None, space)]
    assert orders(run, files) == [[stage.name("storage"), space]]


@pytest.mark.e2e
@pytest.mark.parametrize(("label", "policy"), [("new", {}), ("other", DISPOSABLE)], ids=["confirmed", "intended"])
def test_a_confirmed_or_intended_deletion_is_no_risk(stage, run, label, policy):
    parent, space = storage(stage, "old", policy=policy)
    assert orders(run, [edited(parent, selecting(stage, "new", policy=policy)), labelled(stage, space, label)]) == []


@pytest.mark.e2e
def test_a_relabelled_tenant_is_a_risk(stage, run):
    parent, _ = distribute(stage, group(claim(), policy=DISPOSABLE))
    labels = {"of": stage.name("new")}
    tenant = ref(VERSION, "Tenant", "") | {"metadata": {"name": stage.name("solar"), "labels": labels}}
    assert orders(run, [edited(parent, group(claim(), policy=DISPOSABLE), tenantSelector={"matchLabels": labels}), tenant]) == [
        []
    ]


def test_data_moves_only_if_its_new_parent_comes_first(stage, run):
    data = group(claim(namespace=stage.home), policy=DISPOSABLE)
    old = once(stage, "old", data)
    new = edited(old, data) | {"metadata": {"name": stage.name("new")}}
    expected = [[stage.name("new"), stage.name("old")]]
    assert orders(run, [edited(old, group(config_map("x", namespace=stage.home))), new]) == expected
    name = f"gtr/{stage.name('old')}"
    assert orders(run, [new], name, "--delete", name) == expected


@pytest.mark.e2e
def test_two_parents_that_swap_data_have_no_safe_order(stage, run):
    a, b = (group(claim(name, stage.home), policy=DISPOSABLE) for name in "ab")
    assert orders(run, [edited(once(stage, "p", a), b), edited(once(stage, "q", b), a)]) == [[], []]
