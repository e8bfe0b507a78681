"""The advice in a message about a permit works for the user who gets it."""

from pathlib import Path

import pytest

from tests.realserver.access import Access
from tests.scenario.permits.remedy_rows import PERMIT_ROWS, Desk
from tests.support.api import eventually
from tests.support.permits import Permits


@pytest.mark.soak
@pytest.mark.parametrize("words", PERMIT_ROWS, ids=lambda words: PERMIT_ROWS[words].__name__)
def test_the_advice_ends_with_the_access_granted(permits: Permits, server: Access, tmp_path: Path, words: str) -> None:
    permits.stage.manager(permits=True)
    PERMIT_ROWS[words](Desk(permits, server, tmp_path, words))
    eventually(lambda: permits.as_(permits.alice).request("GET", f"/api/v1/namespaces/{permits.home}/pods").expect(200))
