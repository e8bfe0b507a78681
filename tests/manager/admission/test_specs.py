"""Validation of the spec of a parent or a permit template by the webhook."""

import asyncio
from collections.abc import Sequence
from typing import Any

import pytest
import yaml
from click.testing import CliRunner

from copyhold.apis.intent import Group
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.admission.specs import review_parent
from copyhold.manager.cli.commands import main
from copyhold.manager.permits.webhook.review import PermitAdmission
from tests.manager.permits.templates import local
from tests.support.manager.spec_requests import request
from tests.support.permit.webhook import NOW, never
from tests.support.stage import VERSION, config_map, group


def parent(value: str = "{{", **metadata: Any) -> Manifest:
    """A TenantResource with one templated value."""
    spec = {"resources": [group(config_map("x", {"a": value}))]}
    return {"apiVersion": VERSION, "kind": "TenantResource", "metadata": {"name": "p", "namespace": "n"} | metadata, "spec": spec}


async def many_errors(_: Sequence[Group]) -> list[Invalid]:
    """A renderer that finds twelve errors."""
    return [Invalid(Reason.RENDER_FAILED, str(number)) for number in range(12)]


async def down(_: Sequence[Group]) -> list[Invalid]:
    """A renderer that cannot start a worker."""
    raise Unavailable("no worker")


@pytest.mark.parametrize(
    ("new", "old", "allowed"),
    [
        pytest.param(parent(), None, False, id="a creation"),
        pytest.param(parent(), parent("{%"), False, id="another spec"),
        pytest.param(parent(finalizers=["x"], labels={"a": "b"}), parent(), True, id="metadata"),
        pytest.param(parent(), parent("{%", deletionTimestamp="2026-01-01T00:00:00Z"), True, id="during deletion"),
    ],
)
async def test_only_a_new_or_changed_spec_is_denied(new: Manifest, old: Manifest | None, allowed: bool) -> None:
    assert (await review_parent(many_errors, request(new, old)))["allowed"] is allowed


async def test_a_denial_names_the_parent_and_lists_ten_errors() -> None:
    message = "TenantResource n/p: 0; 1; 2; 3; 4; 5; 6; 7; 8; 9; and 2 more"
    status = (await review_parent(many_errors, request(parent())))["status"]
    assert (status["code"], status["message"]) == (422, message)


async def test_a_spec_that_cannot_be_checked_is_allowed_with_a_warning() -> None:
    async def no_template(*_: str) -> None:
        return None

    permits = PermitAdmission(no_template, down, never, lambda: NOW)
    responses = [await review_parent(down, request(parent())), await permits.template(request(local()))]
    assert [(one["allowed"], "no worker" in one["warnings"][0]) for one in responses] == [(True, True)] * 2


async def test_a_rollout_of_a_workload_without_an_interval_gets_a_warning_as_in_plan() -> None:
    async def no_errors(_: Sequence[Group]) -> list[Invalid]:
        return []

    web = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}}
    spec = {
        "scope": "AllNamespaces",
        "rollout": {},
        "serviceAccount": {"name": "a", "namespace": "team"},
        "resources": [group(web)],
    }
    new = {"apiVersion": VERSION, "kind": "GlobalTenantResource", "metadata": {"name": "p"}, "spec": spec}
    [warning] = (await review_parent(no_errors, request(new)))["warnings"]
    assert "minReadySeconds" in warning

    files = yaml.safe_dump_all([new, {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team"}}])
    result = await asyncio.to_thread(CliRunner().invoke, main, ["plan", "-f", "-"], input=files)
    assert warning.partition(": ")[2] in result.output
