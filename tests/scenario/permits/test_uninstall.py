"""`copyhold uninstall --remove` with a permit that is retained as a record."""

from pathlib import Path

import pytest

from tests.realserver.access import Access
from tests.support.api import eventually
from tests.support.embedded import beside
from tests.support.permit_requests import SERVING, granted, permit_namespace, phases, request_permit
from tests.support.process import place as places
from tests.support.process import uninstalled


@pytest.mark.soak
def test_remove_revokes_the_access_and_names_the_command_that_deletes_the_record(server: Access, tmp_path: Path) -> None:
    """The command does not wait for its timeout, and the named command finishes the work."""
    with beside(server) as own, places(own, tmp_path) as place:
        replica = place.replica(*SERVING)
        place.settled(replica)
        namespace = permit_namespace(place, "1h")
        eventually(lambda: request_permit(place, namespace).expect(201))
        eventually(lambda: granted(place, namespace))
        administrator = own.access.kubeconfig(tmp_path / "administrator")
        code, said = uninstalled(administrator, "--remove", "--yes")
        assert code == 1
        assert "its keepFor retains it until" in said
        assert granted(place, namespace) == []
        assert replica.terminate() == 0
        code, said = uninstalled(administrator, "--keep", "--yes")
        assert code == 0, said
        eventually(lambda: phases(place, namespace) == {})
