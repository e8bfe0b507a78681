"""The steps in docs/guides/replace-signing-key.md make a leaked key useless. They need a server of their own."""

import json
from collections.abc import Iterator
from copy import copy
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.permit.command import permit as permit_command
from copyhold.manager.permits.signing.keys import NAME, Keyring
from copyhold.policy.permits.status.trail import hash_of
from tests.scenario.permits.tampering import absent, active, as_the_manager, given
from tests.support.api import Manifest, eventually, ref
from tests.support.controller_rbac import NAMESPACE
from tests.support.permit.forgery import approval
from tests.support.permit.receivers import add_receiver, controller, headlines
from tests.support.permits import Permits, PermitWebhook, serve_webhook
from tests.support.stage import Stage

pytestmark = pytest.mark.soak


@pytest.fixture
def stage(private_stage: Stage) -> Stage:
    return private_stage


@pytest.fixture
def webhook(stage: Stage) -> Iterator[PermitWebhook]:
    with serve_webhook(stage.access) as made:
        yield made


def forged(permits: Permits, template: Manifest, leaked: Keyring) -> Manifest:
    """A new permit with an approval that no reviewer gave, signed with the leaked key."""
    permit = permits.asked(template)
    status = approval(permit)
    entry = status["transitions"][-1]
    entry["hash"] = hash_of(permit["metadata"]["uid"], entry)
    entry["key"], entry["signature"] = leaked.sign(entry["hash"].encode())
    return as_the_manager(permits, permit, **status)


def test_a_replaced_key_activates_no_permit(permits: Permits) -> None:
    api = permits.stage.api
    manager = permits.stage.manager(permits=True)
    template = permits.template(defaultDuration="1h")
    leaked = copy(permits.webhook.keyring)
    earlier = permits.reaches(forged(permits, template, leaked), "Active")

    annotation = {"metadata": {"annotations": {"copyhold.dev/replace-keys": "true"}}}
    api.merge_patch(ref("v1", "Secret", NAME, NAMESPACE), annotation).expect(200)
    manager.restart()
    permits.webhook.run(permits.webhook.keyring.refresh())

    permits.reaches(earlier, "Expired")
    eventually(lambda: api.get(given(permits)).expect(404))
    ended = permits.reaches(forged(permits, template, leaked), "Expired")
    assert [each["reason"] for each in ended["status"]["transitions"][2:]] == ["ApprovedByUser", "SigningKeyUnknown"]
    manager.idle()
    absent(permits, given(permits))

    active(permits, template)
    api.get(given(permits)).expect(200)


def test_a_revoked_permit_ends_is_announced_and_verifies_with_both_sets_of_keys(permits: Permits, tmp_path: Path) -> None:
    def saved(name: str, manifest: Manifest) -> str:
        (tmp_path / name).write_text(json.dumps(permits.stage.read(manifest)))
        return str(tmp_path / name)

    chat = add_receiver(permits, "chat", format="slack", events="expired").listen()
    manager = controller(permits, "chat").start()
    template = permits.template(defaultDuration="1h")
    waiting, granted = permits.asked(template), active(permits, template)
    keys = ref("v1", "ConfigMap", NAME, NAMESPACE)
    replaced = f"--keys={saved('replaced', keys)}"

    manager.stop()
    annotation = {"metadata": {"annotations": {"copyhold.dev/replace-keys": "true"}}}
    permits.stage.api.merge_patch(ref("v1", "Secret", NAME, NAMESPACE), annotation).expect(200)
    manager.start()

    for permit, headline in ((granted, "*Ended*"), (waiting, "*Ended without access*")):
        assert headlines(manager, chat, permit, 1) == [headline]
        assert "Only the end is verified" in chat.accepted[-1].json["text"]
        command, current = ["verify", saved("permit", permits.reaches(permit, "Expired"))], f"--keys={saved('current', keys)}"
        assert CliRunner().invoke(permit_command, [*command, replaced, current]).exit_code == 0
        for one in (replaced, current):
            result = CliRunner().invoke(permit_command, [*command, one])
            assert (result.exit_code, "pass both sets" in result.output) == (1, True)
    absent(permits, given(permits))
