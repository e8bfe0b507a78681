"""Forged generated Roles cost the controller little, and do not delay the roles of others."""

import asyncio
from datetime import UTC, datetime
from unittest.mock import AsyncMock, MagicMock, patch

import pytest

from copyhold.apis.meta import RBAC, Key
from copyhold.apis.problems import Unavailable
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.generated_roles import GeneratedRoleLoop
from copyhold.manager.controller.prune_roles import PruneRoleChecks
from copyhold.manager.kube.interfaces import Event
from copyhold.policy.rbac.generated import FINALIZER, LABELS, parent_of_role
from copyhold.policy.rbac.prune_roles import patch_permissions

NAME = "copyhold:globaltenantresource:app"
NOW = datetime(2026, 1, 1, tzinfo=UTC)
FORGED = [f"{NAME}:prune-{number}" for number in range(100)]


def added(namespace, name):
    metadata = {"namespace": namespace, "name": name, "uid": name, "labels": LABELS, "finalizers": [FINALIZER]}
    return Event("ADDED", {"metadata": metadata})


def flooded():
    loop = GeneratedRoleLoop(AsyncMock(), Cache(), MagicMock(), lambda: NOW)
    for name in FORGED:
        loop.take("Role", added("noisy", name))
    return loop


async def test_an_event_does_not_queue_the_other_roles():
    loop = flooded()
    with patch.object(loop, "changed") as changed:
        loop.take("RoleBinding", added("noisy", NAME))
        loop.grantee_changed(parent_of_role(NAME))
    assert changed.call_count == 1


async def test_slow_roles_of_one_tenant_leave_a_worker_to_the_others():
    loop = flooded()
    started = asyncio.Queue()

    async def hang(key, _manifest):
        started.put_nowait(key.namespace)
        await asyncio.Event().wait()

    with patch.object(loop, "_settle", hang):
        async with asyncio.timeout(30), asyncio.TaskGroup() as tasks:
            running = tasks.create_task(loop.run())
            await started.get()
            loop.take("Role", added("quiet", NAME))
            while await started.get() != "quiet":
                pass
            running.cancel()


@pytest.mark.parametrize("failure", [None, Unavailable("down")])
async def test_the_roles_of_a_parent_share_one_read_of_its_inventory(failure):
    reader = AsyncMock()
    reader.get.return_value = {"metadata": {"name": "app"}}
    checks = PruneRoleChecks(reader, Cache(), lambda: NOW)
    with patch("copyhold.manager.controller.prune_roles.Inventories.of", return_value={}, side_effect=failure) as load:
        asked = (checks.is_needed(Key(RBAC, "Role", "noisy", name), parent_of_role(NAME)) for name in FORGED)
        assert set(await asyncio.gather(*asked, return_exceptions=True)) == {failure or False}
    assert (reader.get.call_count, load.call_count) == (1, 1)


def test_the_lists_of_a_forged_rule_are_not_multiplied():
    rule = dict.fromkeys(("apiGroups", "resources", "resourceNames"), FORGED) | {"verbs": ["patch"]}
    assert len(patch_permissions({"rules": [rule]}, "")) == len(FORGED)
