"""`copyhold run` on a real control plane whose etcd is restored from a snapshot."""

from pathlib import Path

import pytest

from tests.realserver.assets import find
from tests.realserver.server import RealServer
from tests.support.etcd_restore import check_restore
from tests.support.process import place
from tests.support.required_programs import found

pytestmark = pytest.mark.soak


@pytest.mark.parametrize("overtaken", [False, True], ids=["resourceVersions are lower", "resourceVersions have caught up"])
@pytest.mark.parametrize("replicas", [1, 2], ids=["without Leases", "two replicas"])
def test_a_restore_is_noticed_and_deletes_nothing(
    pytestconfig: pytest.Config, tmp_path: Path, replicas: int, overtaken: bool
) -> None:
    with RealServer(found(pytestconfig, find)) as server, place(server, tmp_path) as own:
        check_restore(own, server, overtaken=overtaken, replicas=replicas, options=("--single-replica",) if replicas == 1 else ())
