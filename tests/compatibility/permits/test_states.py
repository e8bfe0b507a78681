"""Permits that release 0.1.0 stored in any state continue after an upgrade. `record_permits.py` wrote the folder."""

import asyncio
import base64
import hashlib
from datetime import timedelta
from pathlib import Path

import pytest

from copyhold.apis.copyhold.resourcepermit import TRANSITION
from copyhold.manager.app.inprocess import InProcess, rest
from copyhold.manager.permits.controller.context import PermitObserver
from copyhold.manager.permits.snapshot.layout import targets_of
from copyhold.policy.permits.request.restore import is_copy
from tests.compatibility.folder import Opened, open_archive
from tests.compatibility.record_data import binding, permit, reaches
from tests.compatibility.record_permits import ARCHIVE, CONTEXT, GRANTED, STATES, is_recorded, secret, state
from tests.support.api import Api, Manifest, eventually, ref

pytestmark = pytest.mark.soak

PAUSE = ref("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicyBinding", "pause")
EXTENDED = ("fixed", "secret-active")
SECRETS = ("secret-requested", "secret-active")
MINUTE = 60


async def test_permits_in_every_state_verify_and_continue(tmp_path: Path) -> None:
    overdue: set[str] = set()

    def stands(manifest: Manifest, phase: str, is_overdue: bool) -> None:
        if is_overdue and not phase:  # only a deleted permit is overdue without a phase
            overdue.add(manifest["metadata"]["uid"])

    async with open_archive(ARCHIVE, tmp_path) as opened:
        stored = {each["metadata"]["name"]: each for each in opened.stored if each["kind"] == "ResourcePermit"}
        assert {name: (is_recorded(each), is_copy(each)) for name, each in stored.items()} == dict.fromkeys(STATES, (True, False))
        assert {each["metadata"]["name"] for each in opened.targets()} == set(GRANTED)
        await asyncio.to_thread(_verify, opened, stored)
        await asyncio.to_thread(lambda: opened.api.delete(PAUSE).expect(200))
        controller = await opened.upgrade(PermitObserver(stands=stands))
        await _check_leftovers(controller)
        await asyncio.to_thread(_check_templates, opened)
        await asyncio.to_thread(_activate, opened)
        await asyncio.to_thread(_check_targets, opened, stored)
        await asyncio.to_thread(_end, opened.api, *(name for name in STATES if name not in (*EXTENDED, "endless")))

        await asyncio.to_thread(_extend, opened)
        controller.advance(55 * MINUTE)
        await asyncio.to_thread(_reach, opened.api, "Active", *(f"{name}-2" for name in EXTENDED))
        controller.advance(10 * MINUTE)
        await asyncio.to_thread(_reach, opened.api, "Expired", *EXTENDED)
        await _check_leftovers(controller)
        await asyncio.to_thread(_check_continued, opened, stored)

        await asyncio.to_thread(_end, opened.api, "endless", *(f"{name}-2" for name in EXTENDED))
        await asyncio.to_thread(_check_revoked, opened.api)
        await asyncio.to_thread(_verify, opened, stored)
    assert overdue == set()


async def test_access_that_ended_before_the_upgrade_is_revoked(tmp_path: Path) -> None:
    ended = [name for name in GRANTED if name != "endless"]
    async with open_archive(ARCHIVE, tmp_path) as opened:
        await asyncio.to_thread(lambda: opened.api.delete(PAUSE).expect(200))
        opened.clock.passed += timedelta(hours=2)
        await opened.upgrade()
        await asyncio.to_thread(_reach, opened.api, "Expired", "begun", *ended)
        found = await asyncio.to_thread(lambda: {name: opened.api.get(binding(name)).status for name in GRANTED})
    assert found == dict.fromkeys(ended, 404) | {"endless": 200}


async def _check_leftovers(controller: InProcess) -> None:
    """Run the search for targets of deleted permits now. Its loop waits a second between two runs."""
    for _ in range(2):  # the first run may only start the watches
        await controller.leftovers.revoke(controller)
        await rest(controller)


def _reach(api: Api, phase: str, *names: str) -> None:
    for name in names:
        reaches(api, permit(name), phase)


def _verify(opened: Opened, stored: dict[str, Manifest]) -> None:
    """Each audit trail is valid, and begins with the stored entries."""
    for name, before in stored.items():
        assert "proved:" in opened.permit("verify", name), name
        old, new = _hashes(before), _hashes(opened.api.get(before).expect(200).body)
        assert new[: len(old)] == old, name


def _hashes(manifest: Manifest) -> list[str]:
    return [each["hash"] for each in (manifest.get("status") or {}).get("transitions", ())]


def _check_templates(opened: Opened) -> None:
    """The status of a stored template can be written, although its policies lack the fields that were added since."""
    for template in (each for each in opened.stored if each["kind"] == "ResourcePermitTemplate"):
        opened.api.merge_patch(template, {"status": {"observedGeneration": 0}}, subresource="status", dryRun="All").expect(200)


def _activate(opened: Opened) -> None:
    api = opened.api
    assert is_recorded(api.get(permit("blocked")).body)
    api.create(CONTEXT).expect(201)
    for name in ("failed-preflight", "failed-activation"):
        opened.permit("retry", name)
    for name in ("new", "finalizer", "blocked", "failed-preflight", "retrying", "quorum", "secret-requested"):
        reaches(api, permit(name), "Requested")
        opened.permit("approve", name, "--yes", user="carol")  # bob's stored approval completes the quorum
    _reach(api, "Active", *STATES)


def _check_targets(opened: Opened, stored: dict[str, Manifest]) -> None:
    """Each RoleBinding exists, no target was replaced, no end has moved, and each Secret has the reviewed value."""
    api = opened.api
    for name in STATES:
        assert [each["name"] for each in api.get(binding(name)).expect(200).body["subjects"]] == ["dave"]
    for target in opened.targets():
        assert _uid(api.get(target).expect(200).body) == _uid(target)
    for name in ("begun", *GRANTED):
        assert api.get(permit(name)).body["status"]["active"] == stored[name]["status"]["active"]
    for name in SECRETS:
        _check_secret(api, stored[name])


def _check_secret(api: Api, stored: Manifest) -> None:
    (shown,) = (each for each in targets_of(stored["status"]["request"]) if each["kind"] == "Secret")
    value = base64.b64decode(api.get(secret(stored["metadata"]["name"])).expect(200).body["data"]["password"])
    assert (shown.get("stringData") or shown["data"]) == {"password": f"sha256:{hashlib.sha256(value).hexdigest()}"}


def _uid(manifest: Manifest) -> str:
    return str(manifest["metadata"]["uid"])


def _extend(opened: Opened) -> None:
    for name in EXTENDED:
        opened.permit("extend", name, "--duration", "1h", "--name", f"{name}-2", user="alice")
        reaches(opened.api, permit(f"{name}-2"), "Requested")
        opened.permit("approve", f"{name}-2", "--yes")


def _check_continued(opened: Opened, stored: dict[str, Manifest]) -> None:
    """After the extended permits have released their targets, these are the same objects. The permit without an end continues."""
    for name in EXTENDED:
        eventually(lambda name=name: "inventory" not in state(opened.api.get(permit(name)).body))
    kept = [each for each in opened.targets() if each["metadata"]["name"] in (*EXTENDED, "endless")]
    assert sorted(each["kind"] for each in kept) == ["RoleBinding", "RoleBinding", "RoleBinding", "Secret"]
    assert [_uid(opened.api.get(each).expect(200).body) for each in kept] == [_uid(each) for each in kept]
    _check_secret(opened.api, stored["secret-active"])


def _end(api: Api, *names: str) -> None:
    """End the permits as their requester, who cannot write the status."""
    for name in names:
        api.as_user("alice").merge_patch(permit(name), {"metadata": {"annotations": {TRANSITION: "Expired"}}}).expect(200)
    for name in names:
        reaches(api, permit(name), "Expired")
        last = api.get(permit(name)).body["status"]["transitions"][-1]
        assert (last["reason"], last["actor"]["name"]) == ("ExpiredByUser", "alice")


def _check_revoked(api: Api) -> None:
    for target in (*map(binding, STATES), *map(secret, SECRETS)):
        eventually(lambda target=target: api.get(target).expect(404))
