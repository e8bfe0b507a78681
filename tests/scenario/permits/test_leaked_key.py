"""The steps in docs/guides/replace-signing-key.md make a leaked key useless. They need a server of their own."""

from collections.abc import Iterator
from copy import copy

import pytest

from manager.permits.signing.keys import NAME, Keyring
from policy.permits.trail import hash_of
from tests.scenario.permits.tampering import absent, active, as_the_manager, given, says
from tests.scenario.permits.test_attacks_on_the_trail import approval
from tests.support.api import Manifest, eventually, ref
from tests.support.controller_rbac import NAMESPACE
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

    says(permits, earlier, "TrailBroken")
    eventually(lambda: api.get(given(permits)).expect(404))
    assert "signed by an unknown key" in says(permits, forged(permits, template, leaked), "TrailBroken")
    manager.idle()
    absent(permits, given(permits))

    permits.patch(earlier, phase="Expired").expect(200)
    permits.ended(earlier)
    active(permits, template)
    api.get(given(permits)).expect(200)
