"""Which writes are sent while a restore of etcd cannot be ruled out, and the start after one."""

import pytest

from apis.problems import Forbidden, Unavailable
from manager.app.restores import RestoreGuard
from manager.app.startup import WARM_UP, Startup
from manager.transport.client import URGENT


async def test_a_write_waits_for_the_confirmation() -> None:
    """It is sent then."""
    guard, answers = RestoreGuard(), [[], ["namespaces"]]
    guard.unconfirmed = answers.pop
    await guard.admit("DELETE /a")
    assert answers == []


async def test_only_a_revocation_is_sent_without_it_and_nothing_after_a_restore() -> None:
    """The stopping replica may still withdraw its webhooks."""
    guard = RestoreGuard(patience=0.0)
    guard.unconfirmed = lambda: ["namespaces"]
    with pytest.raises(Unavailable, match="the watch of namespaces is down"):
        await guard.admit("DELETE /a")
    token = URGENT.set(True)
    await guard.admit("DELETE /a")
    guard.rewound("namespaces")
    with pytest.raises(Unavailable, match="the cluster was restored"):
        await guard.admit("DELETE /a")
    URGENT.reset(token)
    guard.open()
    await guard.admit("DELETE /a")


async def test_the_start_after_a_restore_retries_refusals_for_a_while() -> None:
    """An API server that has just started refuses what it will soon allow."""
    slept: list[float] = []

    async def sleep(seconds: float) -> None:
        slept.append(seconds)

    async def refused() -> None:
        raise Forbidden("403")

    with pytest.raises(Forbidden):
        await Startup(lambda: sum(slept), sleep, restored=True).step("checking the CRDs", refused)
    assert sum(slept[:-1]) < WARM_UP <= sum(slept)
