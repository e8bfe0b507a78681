"""The blocking form of the library, as scripts and synchronous kopf handlers use it."""

from concurrent.futures import ThreadPoolExecutor

import pytest

import copyhold
from copyhold import Group
from tests.support.library import OPEN
from tests.support.stage import config_map


def test_groups_that_a_plan_has_consumed_prune_nothing(shop):
    owner = shop.owner()
    with copyhold.connect(shop.kubeconfig) as manager:

        def groups():
            assert manager.plan(shop.stage.read(owner), []) is not None
            yield Group("maps", [config_map("a")], OPEN)

        assert manager.reconcile(owner, groups()).ready
        used = groups()
        assert manager.plan(owner, used) == []
        with pytest.raises(copyhold.InvalidInput, match="groups: this iterator has been used before"):
            manager.reconcile(owner, used)
        assert shop.names() == ["a"]
        assert (manager.reconcile(owner, (each for each in ())).ready, shop.names()) == (True, [])
    with pytest.raises(copyhold.InvalidInput, match="the connection is closed"):
        manager.reconcile(owner, [])


@pytest.mark.e2e
@pytest.mark.parametrize("shared", [True, False], ids=["one connection", "a connection each"])
def test_threads_that_reconcile_one_owner_wait_for_each_other(shop, shared):
    """Each call replaces the target of the one before, so an overlap would fail or leak a target."""
    owner = shop.owner()

    def call(number):
        groups = [Group("maps", [config_map(f"map-{number}")], OPEN)]
        if shared:
            return manager.reconcile(owner, groups)
        with copyhold.connect(shop.kubeconfig) as own:
            return own.reconcile(owner, groups)

    with copyhold.connect(shop.kubeconfig) as manager, ThreadPoolExecutor(6) as pool:
        results = list(pool.map(call, range(6)))
    assert [(each.ready, len(each.items)) for each in results] == [(True, 1)] * 6
    assert shop.names() == [each["name"] for each in shop.stage.read(owner)["status"]["processedItems"]]


async def test_the_blocking_form_works_inside_an_event_loop(shop):
    """Notebooks run an event loop."""
    with copyhold.connect(shop.kubeconfig) as manager:
        assert manager.reconcile(shop.owner(), [Group("maps", [config_map("a")], OPEN)]).ready
