"""`copyhold uninstall --remove` confirms no deletion."""

import asyncio

from apis.reasons import Reason
from manager.cli.common import connect
from manager.client.install import uninstall
from tests.scenario.removal.manifests import CONFIRM, confirm, exists, once, reports
from tests.support.stage import config_map, group


def test_uninstall_stops_at_a_confirmation_and_names_it(stage, server, tmp_path, monkeypatch):
    async def remove():
        async with connect(str(server.kubeconfig(tmp_path / "admin")), None) as cluster:
            return await uninstall.remove(cluster, lambda found: found.uid == parent["metadata"]["uid"], str, said.append, 600)

    said = []
    stage.manager()
    target = config_map("a", namespace=stage.home)
    parent = once(stage, "owner", group(target, policy=CONFIRM))
    stage.api.delete(parent)
    request = reports(stage, parent, "PruneBlocked")
    monkeypatch.setattr(uninstall, "POLL_INTERVAL", 0.05)
    with monkeypatch.context() as impatient:
        impatient.setattr(uninstall, "STALL_TIMEOUT", 0)
        [failure] = asyncio.run(remove())
    assert failure.problem.reason == Reason.CONFIRMATION_PENDING
    assert [request in warning for warning in said] == [True]
    assert exists(stage, target)

    confirm(stage, parent)
    assert asyncio.run(remove()) == []
    assert not exists(stage, target)
