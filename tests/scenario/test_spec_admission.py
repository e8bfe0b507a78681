"""The API server refuses a spec that does not compile while the webhook answers, and accepts it during an outage."""

import asyncio
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from typing import Any, cast

import pytest

from copyhold.manager.admission.webhooks import EVERYWHERE, PARENTS, TEMPLATES, USUAL
from copyhold.manager.permits.webhook.handlers import handlers
from tests.support.admission import ThreadedWebhook, outside
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import LABEL
from tests.support.permit.webhook import never
from tests.support.rendering import Shared
from tests.support.stage import VERSION, Stage, config_map, group

GOOD = group(config_map("x"))
RULE = config_map("x", {"a": "{{ $labels.pod }}"})
BAD = {
    "targets[0].data.a": group(RULE),
    "template": group(template="{% if %}"),
    "policy.condition": GOOD | {"policy": {"condition": "object =="}},
    "additionalMetadata.labels.a": GOOD | {"additionalMetadata": {"labels": {"a": "{{ tenat }}"}}},
    "context.resources[0].name": GOOD
    | {"context": {"resources": [{"index": "a", "apiVersion": "v1", "kind": "Secret", "name": "{{"}]}},
}
KINDS = ("TenantResource", "GlobalTenantResource", "ResourcePermitTemplate", "GlobalResourcePermitTemplate")


def manifest(stage: Stage, kind: str, resources: Manifest, word: str = "spec") -> Manifest:
    """An object with one group, and with the label that this test's webhooks select."""
    made = ref(VERSION, kind, stage.name(word), None if kind.startswith("Global") else stage.home)
    made["metadata"]["labels"] = {LABEL: stage.mark}
    return made | {"spec": {"resources": [resources]}}


@pytest.fixture
def stored(stage: Stage) -> Manifest:
    """A parent with an error, stored before the webhook was registered."""
    return stage.create(manifest(stage, "TenantResource", group(RULE), "stored"))


@pytest.fixture
def webhook(stage: Stage, stored: Manifest) -> Iterator[ThreadedWebhook]:
    """The product's handlers and validating webhooks, for the objects of this test."""
    served = handlers(cast(Any, None), Shared(), never, lambda: datetime.now(UTC))  # these two paths read nothing
    with outside() as server:
        for path in (PARENTS, TEMPLATES):
            server.handlers[path] = lambda request, path=path: _run(served[path](request))  # type: ignore[misc]
        _, validating = USUAL.manifests(server.place, server.bundle, EVERYWHERE)
        hooks = [hook | {"objectSelector": {"matchLabels": {LABEL: stage.mark}}} for hook in validating["webhooks"]]
        stage.create(validating | {"metadata": {"name": stage.name("specs")}, "webhooks": hooks})
        eventually(lambda: stage.api.create(manifest(stage, "TenantResource", group(RULE)), dryRun="All").expect(422))
        yield server


def _run(work: Any) -> Manifest:
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(asyncio.run, work).result()


@pytest.mark.e2e
@pytest.mark.usefixtures("webhook")
def test_a_new_spec_that_does_not_compile_is_refused(stage: Stage) -> None:
    for kind in KINDS:
        for field, resources in BAD.items():
            assert f"spec.resources[0].{field}" in stage.api.create(manifest(stage, kind, resources)).expect(422).message
        stage.api.create(manifest(stage, kind, group(RULE, engine="none")), dryRun="All").expect(201)


def test_a_stored_error_blocks_only_a_change_of_the_spec(stage: Stage, stored: Manifest, webhook: ThreadedWebhook) -> None:
    stage.api.merge_patch(stored, {"spec": {"resources": [BAD["template"]]}}).expect(422)
    webhook.seen.clear()
    stage.api.merge_patch(stored, {"metadata": {"finalizers": ["example.org/keep"], "labels": {"a": "b"}}}).expect(200)
    stage.api.delete(stored).expect(200)
    stage.api.merge_patch(stored, {"metadata": {"finalizers": None}}).expect(200)
    stage.gone(stored)
    assert not webhook.seen.get(PARENTS)


def test_during_an_outage_the_status_reports_the_error(stage: Stage, webhook: ThreadedWebhook) -> None:
    webhook.stop()
    parent = stage.create(manifest(stage, "GlobalTenantResource", group(RULE)))
    stage.manager()
    assert "engine: none" in stage.ready(parent, "False")["message"]
