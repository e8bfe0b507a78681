"""The advice in the messages of a permit works, although a permit keeps the snapshot of its template."""

from collections.abc import Callable
from pathlib import Path

import pytest
from click.testing import CliRunner

from apis.intent import Identity
from manager.cli.commands import main
from tests.realserver.access import Access
from tests.support import stage as stages
from tests.support.api import Manifest, eventually, ref
from tests.support.permits import Permits, config_map
from tests.support.policies import refused

pytestmark = pytest.mark.soak

Run = Callable[..., None]


@pytest.fixture
def run(server: Access, tmp_path: Path) -> Run:
    """Runs `copyhold` as the administrator."""

    def command(*words: str) -> None:
        result = CliRunner().invoke(main, [*words, "--kubeconfig", str(server.kubeconfig(tmp_path / "kubeconfig"))])
        assert result.exit_code == 0, result.output

    return command


def says(permits: Permits, permit: Manifest, *texts: str) -> str:
    """Wait until the Ready message has all texts, and return it."""

    def check() -> str:
        conditions = permits.stage.read(permit).get("status", {}).get("conditions", ())
        message = "".join(each["message"] for each in conditions if each["type"] == "Ready")
        assert all(text in message for text in texts), message
        return message

    return eventually(check)


def activate(permits: Permits, permit: Manifest) -> Manifest:
    """Approve a permit as soon as it can be reviewed."""
    return permits.reaches(permits.approve(permits.reaches(permit, "Requested")), "Active")


@pytest.mark.parametrize(
    ("advice", "fixed"),
    [("set policy.creation: Merge", config_map(creation="Merge")), ("give the target another name", config_map("other"))],
)
def test_a_fix_of_the_template_needs_a_new_permit(permits: Permits, advice: str, fixed: Manifest) -> None:
    """The object that is in the way survives."""
    stage = permits.stage
    theirs = stage.create(stages.config_map("temporary", {"theirs": "1"}, permits.home))
    stage.manager(permits=True)
    template = permits.template()
    message = says(permits, permits.asked(template, "Failed"), advice, "after a fix of the template, request a new permit")
    assert "delete it" not in message
    stage.ready(stage.edit(template, resources=[fixed]))
    activate(permits, permits.asked(template))
    assert stage.read(theirs)["data"]["theirs"] == "1"


def test_a_fix_in_the_cluster_needs_a_retry(permits: Permits, run: Run) -> None:
    """The namespace of the target is missing."""
    stage = permits.stage
    stage.manager(permits=True)
    permit = permits.asked(permits.global_template("far", config_map(namespace=stage.name("later"))), "Failed")
    says(permits, permit, "does not exist: create it", "after a fix in the cluster, run `copyhold permit retry`")
    stage.namespace("later")
    stage.catch_up()
    run("permit", "retry", permit["metadata"]["name"], "-n", permits.home)
    activate(permits, permit)


def test_a_conflict_of_an_active_permit_ends_when_the_value_is_restored(permits: Permits) -> None:
    """Its template can no longer help."""
    stage, target = permits.stage, ref("v1", "ConfigMap", "temporary", permits.home)
    stage.manager(permits=True)
    permit = activate(permits, permits.asked(permits.template("open", config_map(protect=False))))
    data = stage.read(target)["data"]
    stage.api.merge_patch(target, {"data": {"for": "another"}}).expect(200)
    says(permits, permit, "restore the field's value; for new permits, ")
    stage.api.merge_patch(target, {"data": data}).expect(200)
    eventually(lambda: "field manager" not in says(permits, permit))


def test_the_command_in_a_refusal_ends_the_permit(permits: Permits, run: Run) -> None:
    """The refusal names no policy."""
    stage, target = permits.stage, ref("v1", "ConfigMap", "temporary", permits.home)
    stage.manager(permits=True)
    activate(permits, permits.asked(permits.template("closed", config_map(protect=True))))
    message = refused(stage.api.merge_patch(target, {"data": {"b": "1"}}), "copyhold-protection")
    assert "policy." not in message
    run(*message.partition("run: copyhold ")[2].split())
    stage.gone(target)


@pytest.mark.parametrize("missing", ["ServiceAccount", "ConfigMap"])
def test_a_permit_continues_when_a_missing_object_is_created(permits: Permits, missing: str) -> None:
    """It has no snapshot yet, so it needs no retry."""
    stage = permits.stage
    stage.manager(permits=True)
    query = {"index": "s", "apiVersion": "v1", "kind": "ConfigMap", "name": "late", "optional": False}
    spec = {"context": {"resources": [query]}} if missing == "ConfigMap" else {"impersonation": {"name": "late"}}
    permit = permits.asked(permits.template("waiting", **spec), "Created")
    says(permits, permit, "late does not exist: create it")
    stage.grant(Identity(permits.home, "late"), [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}])
    stage.create(ref("v1", missing, "late", permits.home))
    activate(permits, permit)
