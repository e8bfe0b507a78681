"""What a release stored opens in every later one: the parents and permits in `data.tar.xz`, written by `record_data.py`."""

import asyncio
from collections.abc import AsyncIterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from copyhold.apis.meta import ORIGIN_PREFIX
from copyhold.manager.app.inprocess import rest
from tests.compatibility.folder import Opened, has_timer, is_keep, name, open_archive, unpack
from tests.compatibility.record_data import NAMESPACE, PERMITS, binding, is_ready, parents, permit, reaches
from tests.compatibility.recordings import each_release
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.ownership import holders, marks
from tests.support.stage import VERSION

pytestmark = each_release("data.tar.xz", slow=True)

HOUR = 3600


@pytest.fixture
async def opened(recording: Path, tmp_path: Path) -> AsyncIterator[Opened]:
    """The folder of each release."""
    async with open_archive(recording, tmp_path) as folder:
        yield folder


async def test_an_upgrade_changes_no_content(opened: Opened) -> None:
    controller = await opened.upgrade()
    assert await asyncio.to_thread(opened.changed) == []
    targets = opened.targets()
    now = await asyncio.to_thread(lambda: [opened.api.get(each).body for each in targets])
    rewritten = [stored != live for stored, live in zip(targets, now, strict=True)]
    had_origin = list(map(_has_origin, targets))
    needs_origin = [has_timer(each) or any("tenantresource/" in holder for holder in holders(each)) for each in now]
    assert list(map(_has_keep, now)) == [target["metadata"]["name"] == "orphaned" for target in targets]
    assert any(map(has_timer, now))
    pairs = zip(targets, now, strict=True)
    gains_more = [any(has(live) and not has(stored) for has in (_has_keep, has_timer)) for stored, live in pairs]
    assert rewritten == [
        gains or (needs and not had) for gains, needs, had in zip(gains_more, needs_origin, had_origin, strict=True)
    ]
    assert list(map(_has_origin, now)) == [needs or had for needs, had in zip(needs_origin, had_origin, strict=True)]
    assert len(controller.states) == len(parents()) + len(PERMITS)


def _has_keep(target: Manifest) -> bool:
    return any(is_keep(key, value) for key, value in target["metadata"].get("annotations", {}).items())


def _has_origin(target: Manifest) -> bool:
    return any(key.startswith(ORIGIN_PREFIX) for key in marks(target))


def test_the_folder_has_both_forms_of_inventory_and_all_generations(recording: Path, tmp_path: Path) -> None:
    """A recording that lacks one of them would pass the other tests and prove less."""
    stored, _ = unpack(recording, tmp_path)
    inline = {each["metadata"]["name"] for each in stored if each.get("status", {}).get("processedItems")}
    recorded = {each["parent"]["name"] for each in stored if each["kind"] == "TargetRecord"}
    assert inline >= {"inline", "merging", "active"}
    assert recorded >= {"recorded", "legacy", "legacy-group", "v1", "v1-cluster", "v2"}


@pytest.mark.e2e
@pytest.mark.soak(but="0.6.0")
async def test_stored_permits_verify_and_continue(opened: Opened) -> None:
    controller, api = await opened.upgrade(), opened.api

    def expect(**phases: str) -> None:
        for recorded, phase in phases.items():
            reaches(api, permit(recorded), phase)
            eventually(partial(_exists, api, binding(recorded), phase == "Active"))
            assert "proved:" in opened.permit("verify", recorded.lower())

    await asyncio.to_thread(expect, **{phase: phase for phase in PERMITS})
    await asyncio.to_thread(opened.permit, "approve", "requested", "--yes")
    await asyncio.to_thread(expect, Requested="Active")
    controller.advance(24 * HOUR)
    await asyncio.to_thread(expect, Requested="Expired", Active="Expired", Approved="Active")


@pytest.mark.soak
async def test_a_denied_permit_is_kept_as_long_as_its_release_promised(opened: Opened, recording: Path) -> None:
    """Release 0.1.0 kept it beyond its `keepFor`, until a user deleted it."""
    controller, denied = await opened.upgrade(), permit("Denied")
    controller.advance(31 * 24 * HOUR)
    await rest(controller)
    if recording.parent.name == "0.1.0":
        await asyncio.to_thread(lambda: opened.api.delete(denied).expect(200))
    await asyncio.to_thread(eventually, partial(_exists, opened.api, denied, False))


def _exists(api: Api, manifest: Manifest, wanted: bool) -> bool:
    return bool(api.get(manifest).expect(200 if wanted else 404))


@pytest.mark.soak
async def test_stored_parents_repair_and_clean_up_their_targets(opened: Opened) -> None:
    await opened.upgrade()
    api = opened.api

    def repair() -> None:
        for target in ("recorded-7", "legacy", "v1", "v2"):
            manifest = ref("v1", "ConfigMap", target, NAMESPACE)
            before = api.get(manifest).expect(200).body
            api.merge_patch(manifest, {"data": None}).expect(200)
            eventually(lambda manifest=manifest, before=before: api.get(manifest).body["data"] == before["data"])
        for parent in parents():
            eventually(partial(is_ready, api, parent))

    def clean_up() -> dict[str, Any]:
        opened.permit("expire", "active")
        for parent in parents():
            api.delete(parent).expect(200, 202)
        for parent in parents():
            eventually(partial(_exists, api, parent, False))
        eventually(lambda: not api.list(VERSION, "TargetRecord").expect(200).body["items"])
        eventually(lambda: not api.list("v1", "ConfigMap", labelSelector="copyhold.dev/managed").expect(200).body["items"])
        eventually(partial(_exists, api, binding("Active"), False))
        left = [reply.body for reply in map(api.get, opened.targets()) if reply.status != 404]
        return {name(each): (each.get("data"), marks(each) | holders(each)) for each in left}

    await asyncio.to_thread(repair)
    assert await asyncio.to_thread(clean_up) == {
        "ConfigMap solar-dev/adopted": ({"owner": "application"}, set()),
        "ConfigMap solar-dev/orphaned": ({"tenant": "solar"}, set()),
        "ConfigMap solar-prod/orphaned": ({"tenant": "solar"}, set()),
    }
