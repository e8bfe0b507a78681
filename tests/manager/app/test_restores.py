"""Which writes are sent while a restore of etcd is possible, and how the controller starts after a restore."""

import pytest

from copyhold.apis.problems import Forbidden, Unavailable
from copyhold.manager.app.restores import RestoreGuard
from copyhold.manager.app.startup import WARM_UP, Startup
from copyhold.manager.transport.client import URGENT


async def test_write_waits_until_the_watches_are_confirmed() -> None:
    guard, answers = RestoreGuard(), [[], ["namespaces"]]
    guard.unconfirmed = answers.pop
    await guard.admit("DELETE /a")
    assert answers == []


async def test_only_a_revocation_is_sent_without_confirmation_and_nothing_after_a_restore() -> None:
    """A replica that is stopping may still remove its webhooks."""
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
    """An API server that has just started may refuse requests that it allows a moment later."""
    slept: list[float] = []

    async def sleep(seconds: float) -> None:
        slept.append(seconds)

    async def refused() -> None:
        raise Forbidden("403")

    with pytest.raises(Forbidden):
        await Startup(lambda: sum(slept), sleep, restored=True).step("checking the CRDs", refused)
    assert sum(slept[:-1]) < WARM_UP <= sum(slept)
