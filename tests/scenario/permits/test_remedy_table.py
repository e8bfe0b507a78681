"""The advice in a message about a permit works for the user who gets it."""

from pathlib import Path

import pytest

from tests.realserver.access import Access
from tests.scenario.permits.remedy_rows import PERMIT_ROWS, Desk
from tests.support import velero
from tests.support.api import eventually
from tests.support.permit.leftovers import force_away
from tests.support.permits import Permits


@pytest.mark.soak
@pytest.mark.parametrize("words", PERMIT_ROWS, ids=lambda words: PERMIT_ROWS[words].__name__)
def test_the_advice_ends_with_the_access_granted(permits: Permits, server: Access, tmp_path: Path, words: str) -> None:
    permits.stage.manager(permits=True)
    PERMIT_ROWS[words](Desk(permits, server, tmp_path, words))
    eventually(lambda: permits.as_(permits.alice).request("GET", f"/api/v1/namespaces/{permits.home}/pods").expect(200))


@pytest.mark.soak
def test_the_target_of_a_deleted_permit_is_released(permits: Permits, server: Access, tmp_path: Path) -> None:
    manager = permits.stage.manager(permits=True)
    desk, api = Desk(permits, server, tmp_path, "If the permit no longer exists, run `copyhold "), permits.stage.api
    force_away(permits, manager, desk.grant())
    message = desk.hears(api.delete(desk.binding).expect(403).message)
    result = desk.run(message.partition(desk.words)[2].partition("`")[0] + " --yes")
    assert result.exit_code == 0, result.output
    api.delete(desk.binding).expect(200)


@pytest.mark.soak
def test_an_administrator_deletes_a_restored_binding(permits: Permits, server: Access, tmp_path: Path) -> None:
    """The controller is down, so it cannot revoke the binding first."""
    stage, manager = permits.stage, permits.stage.manager(permits=True)
    desk = Desk(permits, server, tmp_path, "If a restore has created it, Copyhold revokes it, and an administrator can delete it")
    permit = desk.grant()
    saved = stage.read(desk.binding)
    permits.patch(permit, phase="Expired").expect(200)
    permits.ended(permit)
    manager.stop()
    velero.restore(stage.api, saved)
    desk.hears(permits.as_(permits.bound("dana", "admin")).delete(saved).expect(403).message)
    stage.api.delete(saved).expect(200)
    stage.gone(saved)
