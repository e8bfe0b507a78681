"""`copyhold run` behind a proxy that withholds the headers of each watch until its first event."""

import pytest

from tests.support.api import eventually
from tests.support.fault_proxy import is_watch
from tests.support.process import SHORT_LEASES, Place
from tests.support.stage import config_map, group
from tests.support.withholding import WithholdingProxy

pytestmark = pytest.mark.soak


def test_a_replica_starts_and_recovers_from_an_outage(place: Place) -> None:
    place.end()
    replica = place.replica(*SHORT_LEASES, proxy=WithholdingProxy(place.server.access))
    try:
        place.namespace(tenant := place.tenant())
        parent = place.parent(tenant, group(config_map("settings")))
        place.ready(parent)
        assert replica.lines("watch interrupted") == []
        replica.proxy.refuse(is_watch)
        eventually(lambda: replica.leases() == 0)
        replica.proxy.refuse(lambda _: False)
        eventually(lambda: replica.probe("/readyz")[0] == 200 and replica.leases())
        place.remove(parent)
    finally:
        place.end()
