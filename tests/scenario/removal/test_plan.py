"""`copyhold plan` shows what is at stake, with and without a cluster."""

import json

import pytest
import yaml
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.scenario.removal.manifests import DISPOSABLE, ORPHAN, binding, claim, confirm, namespace, once, reports
from tests.support.api import ref
from tests.support.scenario.data import while_source_exists
from tests.support.stage import config_map, group


@pytest.fixture(params=["cluster", "files"])
def plan(request, stage, server, tmp_path):
    """Plans a parent with these live objects. Returns the exit code, the parent's part of the document, and the text."""

    def command(parent, *objects, flags=()):
        words = ["plan", f"GlobalTenantResource/{parent['metadata']['name']}", *flags]
        if request.param == "cluster":
            words += ["--kubeconfig", str(server.kubeconfig(tmp_path / "admin"))]
        else:
            saved = tmp_path / "saved.yaml"
            saved.write_text(yaml.safe_dump_all(map(stage.read, (parent, ref("v1", "Namespace", stage.home), *objects))))
            words += ["-f", str(saved)]
        text = CliRunner().invoke(main, words, catch_exceptions=False)
        [report] = json.loads(CliRunner().invoke(main, [*words, "-o", "json"]).stdout)["parents"]
        return text.exit_code, report, text.stdout

    return command


def by_kind(report, field):
    return {target["kind"]: target[field] for target in report["targets"] if field in target}


@pytest.mark.soak
def test_plan_marks_the_deletion_of_disposable_data(stage, plan):
    manager = stage.manager()
    targets = claim(namespace=stage.home), config_map("a", namespace=stage.home)
    parent = once(stage, "owner", group(*targets, policy=DISPOSABLE))
    manager.stop()
    stage.api.delete(parent)
    code, report, text = plan(parent, *targets)
    assert (code, by_kind(report, "deletesData"), text.count("any data")) == (2, {"PersistentVolumeClaim": True}, 1)


@pytest.mark.soak
@pytest.mark.parametrize("plan", ["cluster"], indirect=True)
def test_plan_marks_a_confirmed_recreate(stage, plan):
    manager = stage.manager()
    old = claim(namespace=stage.home)
    parent = once(stage, "owner", group(old))
    stage.edit(
        parent, resources=[group(old | {"spec": old["spec"] | {"accessModes": ["ReadWriteMany"]}}, policy={"recreate": True})]
    )
    reports(stage, parent, "PruneBlocked")
    manager.stop()
    confirm(stage, parent)
    assert by_kind(plan(parent)[1], "deletesData") == {"PersistentVolumeClaim": True}


@pytest.mark.soak(but="cluster-policy0-TargetsLeftBehind")
@pytest.mark.parametrize(("policy", "reason"), [({}, "TargetsLeftBehind"), (ORPHAN, "ContainsOrphan"), (DISPOSABLE, "NotWanted")])
def test_plan_shows_what_keeps_a_namespace(stage, plan, policy, reason):
    manager = stage.manager()
    inside = claim(namespace=stage.name("made"))
    parent = once(stage, "owner", group(namespace(stage), policy=DISPOSABLE | {"protect": False}), group(inside, policy=policy))
    manager.stop()
    stage.api.delete(parent)
    assert by_kind(plan(parent, namespace(stage), inside)[1], "reason")["Namespace"] == reason


@pytest.mark.soak
def test_plan_shows_the_wait_for_a_source(stage, plan):
    manager = stage.manager()
    source = stage.create(config_map("source", namespace=stage.home))
    target = claim(namespace=stage.home)
    parent = once(stage, "owner", while_source_exists(target, stage.home))
    manager.stop()
    stage.delete(source)
    assert by_kind(plan(parent, target)[1], "reason") == {"PersistentVolumeClaim": "SourcePending"}


@pytest.mark.soak
@pytest.mark.parametrize("plan", ["cluster"], indirect=True)
def test_plan_shows_that_a_binding_with_another_role_is_replaced(stage, plan):
    stage.use_generated_roles()
    manager = stage.manager()
    parent = once(stage, "owner", group(binding("alice", namespace=stage.home, role="admin")))
    manager.stop()
    stage.edit(parent, resources=[group(binding("alice", namespace=stage.home))])
    assert "deleted and created again" in plan(parent)[2]
