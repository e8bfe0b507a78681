"""What the manager makes of the lists and events of targets."""

from typing import cast

from apis.meta import Key, Manifest
from manager.controller.cache import Cache
from manager.controller.informers import Informers
from manager.controller.queue import Queue
from manager.controller.triggers import Triggers
from manager.kube.interfaces import Cluster, Listing
from manager.reconcile.index import TargetIndex
from policy.ssa.ownership import Live
from tests.support.build import live


def test_what_a_list_does_not_have_is_gone_unless_it_was_written_later() -> None:
    """Until a watch is there, the index knows targets from our own writes alone; one may go before the watch begins."""
    index, woken = TargetIndex(), list[Key]()

    class Noting(Triggers):
        def target(self, key: Key, before: Live | None, after: Live | None) -> None:
            assert before is not None
            assert after is None
            woken.append(key)

    triggers = Noting(Cache(), index, Queue(), {}, frozenset())
    watches = Informers(cast(Cluster, None), Cache(), index, triggers, 1, 1, None)
    old, new, there = (Key("", "ConfigMap", "a", name) for name in ("old", "new", "there"))
    for key, version in ((old, "5"), (new, "12"), (there, "5")):
        index.note(key, live(uid=key.name, version=version))
    item: Manifest = {"metadata": {"namespace": "a", "name": "there", "uid": "there", "resourceVersion": "5"}}
    watches._listed("", "ConfigMap", Listing([item], "10"))
    assert woken == [old]
    assert index.live(old) is None
    assert index.live(new) is not None
    assert index.live(there) is not None
