"""What a reviewer must write and can read, with each client."""

import pytest
from click.testing import CliRunner

from copyhold.apis.copyhold.resourcepermit import TRANSITION
from copyhold.manager.cli.permit.command import permit as permit_command
from tests.support.api import ref
from tests.support.console import path_of, press, signed_in

pytestmark = pytest.mark.e2e


@pytest.fixture
def run(permits, server, tmp_path):
    kubeconfig = server.kubeconfig(tmp_path / "kubeconfig", namespace=permits.home)

    def invoke(user, verb, permit, *flags, typed=None):
        words = [verb, permit["metadata"]["name"], *flags, f"--kubeconfig={kubeconfig}", f"--as={user}"]
        return CliRunner().invoke(permit_command, words, input=typed)

    return invoke


def test_every_way_to_approve_needs_the_comment(permits, console, run, monkeypatch):
    permits.stage.manager(permits=True)
    permit = permits.asked(permits.template(defaultDuration="1h", approvals={"requireComment": True, "required": 3}))
    local, other = permits.bound("local", "copyhold-permit-local-reviewer"), permits.bound("other", "copyhold-permit-reviewer")

    assert "requires a comment" in permits.patch(permit, phase="Approved").expect(422).message
    annotation = {"metadata": {"annotations": {TRANSITION: "Approved"}}}
    assert "requires a comment" in permits.as_(local).merge_patch(permit, annotation).expect(422).message
    assert "--message" in run(local, "approve", permit, "--yes").output
    assert run(local, "approve", permit, "--yes", "--message=by flag").exit_code == 0
    monkeypatch.setattr("copyhold.manager.cli.shared.terminal.at_terminal", lambda: True)
    assert run(other, "approve", permit, typed="y\nby prompt\n").exit_code == 0

    with signed_in(console(permits.bob).address) as bob:
        assert path_of(permit) in bob.get("/permits?list=review").text
        shown = bob.get(f"{path_of(permit)}?uid={permit['metadata']['uid']}")
        assert "required to approve" in shown.text
        refused = press(bob, shown, "approve", message=" ")
        assert "requires a comment" in refused.text
        assert "--message" not in refused.text
        press(bob, refused, "approve", message="by link")
    approvals = permits.reaches(permit, "Active")["status"]["review"]["approvals"]
    assert [approval["message"] for approval in approvals] == ["by flag", "by prompt", "by link"]


def test_an_answer_does_not_approve_another_request_of_the_same_name(permits, run, monkeypatch):
    permits.stage.manager(permits=True)
    template = permits.template(defaultDuration="1h")
    permit = permits.asked(template)

    def replaced_meanwhile(*_, **__):
        permits.stage.delete(permit)
        permits.stage.gone(permit)
        second = ref(permit["apiVersion"], permit["kind"], permit["metadata"]["name"], permits.home)
        permits.as_(permits.alice).create(second | {"spec": {"template": permit["spec"]["template"], "reason": "other"}}).expect(
            201
        )
        permits.reaches(second, "Requested")
        return True

    monkeypatch.setattr("copyhold.manager.cli.permit.review.confirm", replaced_meanwhile)
    result = run(permits.bob, "approve", permit)
    assert (result.exit_code, "was replaced by another request" in result.output) == (1, True)
    assert permits.stage.read(permit)["status"]["phase"] == "Requested"


def test_a_reviewer_reads_one_sentence_about_the_timer(permits, console, run):
    permits.stage.manager(permits=True)
    permit = permits.asked(permits.template(failSafe=True, maxDuration="1h"))
    with signed_in(console(permits.bob).address) as bob:
        for text in (bob.get(path_of(permit)).text, run(permits.bob, "show", permit).output):
            assert text.count("A timer makes Kubernetes") == 1
            assert "copyhold-fail-safe" not in text
            assert "ConfigMap" in text
