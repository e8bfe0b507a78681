"""When the wait of data for the return of its source starts."""

from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange
from copyhold.policy.prune.timing import start_source_wait
from copyhold.policy.tenancy import tenancy
from tests.support.build import parent, record
from tests.support.policy.data import CLAIM, removal

EARLIER, NOW = "2026-01-01T00:00:00Z", "2026-01-02T00:00:00Z"


@pytest.mark.parametrize(
    ("missing", "reason", "since"),
    [
        pytest.param("", Reason.SUCCEEDED, NOW, id="the Tenant was just deleted"),
        pytest.param(EARLIER, Reason.WAITING, EARLIER, id="it waits already"),
        pytest.param(EARLIER, Reason.REPLACEMENT_PENDING, NOW, id="its failed replacement has disappeared too"),
    ],
)
def test_the_wait_starts_again_only_after_a_replacement_has_disappeared(missing, reason, since):
    recorded = record(CLAIM, reason=reason, change=PendingChange(missing=missing))
    evidence = SimpleNamespace(
        parent=parent(), now=datetime(2026, 1, 2, tzinfo=UTC), tenancy=tenancy([], []), people={}, unfinished={}
    )
    assert start_source_wait(removal(recorded), recorded, evidence).item.record.change.missing == since
