"""Storing and deleting the plaintext values of a snapshot."""

import base64
from typing import Any

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Kind
from copyhold.apis.meta import PARENT_EXTRA, Manifest
from copyhold.apis.problems import Blocked, Stale
from copyhold.apis.reasons import Reason
from copyhold.manager.permits.snapshot import secrets
from copyhold.policy.ssa.masking import mask_targets
from tests.manager.permits.snapshot.setup import bench
from tests.realserver.access import Access
from tests.support.api import Api, ref
from tests.support.stage import config_map

WORD = "hush"


def secret(word: str = WORD) -> Manifest:
    """A Secret among the targets."""
    return ref("v1", "Secret", "copy", "solar") | {"data": {"word": base64.b64encode(word.encode()).decode()}}


@pytest.fixture
def permit(api: Api, namespace: str, crds: tuple[Kind, ...]) -> Manifest:
    """A stored permit without a status. It is deleted with its namespace."""
    spec = {"template": {"kind": "ResourcePermitTemplate", "name": "access"}}
    body: Manifest = api.create(ref(KIND.api_version, KIND.kind, "incident", namespace) | {"spec": spec}).expect(201).body
    return body


def shown(permit: Manifest, *targets: Manifest) -> Manifest:
    """The permit with these targets, masked, in its snapshot."""
    resources = [{"name": "x", "policy": {}, "targets": mask_targets(targets)}]
    return {**permit, "status": {"request": {"resources": resources}}}


def kept(api: Api, namespace: str, permit: Manifest) -> Any:
    """The response to a read of the vault's Secret."""
    return api.get(ref("v1", "Secret", secrets.name_of(permit), namespace))


async def test_plaintext_values_are_stored_read_and_deleted(api: Api, server: Access, namespace: str, permit: Manifest) -> None:
    targets = [config_map("a", {"k": "v"}, "solar"), secret()]
    async with bench(server) as at:
        for _ in range(2):
            assert await secrets.keep(at.cluster, namespace, permit, targets) == secrets.name_of(permit)
        held = kept(api, namespace, permit).expect(200).body
        assert held["immutable"] is True
        assert held["metadata"]["labels"] == {secrets.PERMIT_LABEL: permit["metadata"]["uid"]}
        assert await secrets.read(at.cluster, namespace, shown(permit, *targets)) == targets
        for _ in range(2):
            await secrets.drop(at.cluster, namespace, permit)
    kept(api, namespace, permit).expect(404)


async def test_a_second_attempt_keeps_the_stored_key(api: Api, server: Access, namespace: str, permit: Manifest) -> None:
    """The status of the first attempt may still be written, and must match the stored values."""
    async with bench(server) as at:
        first = await secrets.with_key(at.cluster, namespace, permit, [secret()])
        await secrets.keep(at.cluster, namespace, permit, first)
        before = kept(api, namespace, permit).body
        await secrets.keep(at.cluster, namespace, permit, await secrets.with_key(at.cluster, namespace, permit, [secret()]))
        stored = permit | {"status": {"request": {"resources": [{"targets": mask_targets(first, first.key)}]}}}
        assert await secrets.read(at.cluster, namespace, stored) == [secret()]
    assert kept(api, namespace, permit).body == before


async def test_a_snapshot_without_secrets_needs_no_vault(api: Api, server: Access, namespace: str, permit: Manifest) -> None:
    targets = [config_map("a", {"k": "v"}, "solar")]
    async with bench(server) as at:
        assert await secrets.keep(at.cluster, namespace, permit, targets) == ""
        assert await secrets.read(at.cluster, namespace, shown(permit, *targets)) == targets
    kept(api, namespace, permit).expect(404)


async def test_values_that_do_not_match_the_snapshot_are_refused(server: Access, namespace: str, permit: Manifest) -> None:
    async with bench(server) as at:
        with pytest.raises(Blocked, match="does not exist") as missing:
            await secrets.read(at.cluster, namespace, shown(permit, secret()))
        await secrets.keep(at.cluster, namespace, permit, [secret("other")])
        with pytest.raises(Blocked, match="does not match the digests in its snapshot") as other:
            await secrets.read(at.cluster, namespace, shown(permit, secret()))
    for caught in (missing, other):
        assert caught.value.reason == Reason.TRAIL_BROKEN
        assert WORD not in str(caught.value)


async def test_values_of_an_earlier_attempt_are_replaced_until_the_status_has_them(
    api: Api, server: Access, namespace: str, permit: Manifest
) -> None:
    async with bench(server) as at:
        await secrets.keep(at.cluster, namespace, permit, [secret("first")])
        await secrets.keep(at.cluster, namespace, permit, [secret("second")])
        assert await secrets.read(at.cluster, namespace, shown(permit, secret("second"))) == [secret("second")]
        request = {
            "template": {"kind": "ResourcePermitTemplate", "name": "access", "uid": "u", "generation": 1},
            "impersonation": {"namespace": namespace, "name": "runner"},
            "approvals": {},
            "resources": [],
            "digest": "sha256:0",
        }
        itself = api.as_user("manager", groups=["system:masters"], extra={PARENT_EXTRA: [permit["metadata"]["uid"]]})
        itself.merge_patch(permit, {"status": {"request": request}}, subresource="status").expect(200)
        with pytest.raises(Stale):
            await secrets.keep(at.cluster, namespace, permit, [secret("third")])
        assert await secrets.read(at.cluster, namespace, shown(permit, secret("second"))) == [secret("second")]


async def test_values_of_deleted_permits_are_swept(api: Api, server: Access, namespace: str, permit: Manifest) -> None:
    gone = {"metadata": {**permit["metadata"], "name": "past", "uid": "past-uid"}}
    replaced = {"metadata": {**permit["metadata"], "uid": "former-uid"}}
    known = {"metadata": {**permit["metadata"], "name": "known", "uid": "known-uid"}}
    api.create(secret() | {"metadata": {"name": "theirs", "namespace": namespace}}).expect(201)
    async with bench(server) as at:
        for each in (permit, gone, replaced, known):
            await secrets.keep(at.cluster, namespace, each, [secret()])
        assert await secrets.sweep(at.cluster, namespace, {"known-uid"}) == 2
        assert await secrets.sweep(at.cluster, namespace, {"known-uid"}) == 0
    for each, status in ((permit, 200), (known, 200), (gone, 404), (replaced, 404)):
        kept(api, namespace, each).expect(status)
    api.get(ref("v1", "Secret", "theirs", namespace)).expect(200)
