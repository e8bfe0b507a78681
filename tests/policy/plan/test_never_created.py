"""The record of an unwanted target that cannot be read is dropped only if the target was never created."""

from dataclasses import replace
from typing import Any

import pytest

from copyhold.apis.meta import Ref
from copyhold.apis.problems import Forbidden, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Item, Owner
from copyhold.policy.state.records import settle

OWNER = Owner("copyhold.dev/tenantresource/1", "1", "solar/default")
RECORD = Record(Ref("", "v1", "ConfigMap", "solar", "a/b"), "configmaps", cluster_scoped=False, unit="solar", tenant="")
NO_NAME = Invalid(Reason.INVALID, "'a/b' cannot be the name of an object")


@pytest.mark.parametrize(
    ("fields", "reading", "dropped"),
    [
        pytest.param({}, NO_NAME, True, id="an impossible name"),
        pytest.param({"pending": True}, NO_NAME, True, id="an impossible name, and a crash"),
        pytest.param({}, Forbidden("no"), True, id="refused, and unreadable"),
        pytest.param({}, Unavailable("414"), True, id="a name too long for a URL"),
        pytest.param({"resource": ""}, True, True, id="an unknown kind in a unit that still fails"),
        pytest.param({"pending": True}, Forbidden("no"), False, id="the create may have arrived"),
        pytest.param({"uid": "2"}, Forbidden("no"), False, id="created"),
        pytest.param({"uid": "2"}, NO_NAME, False, id="created, and the read is rejected"),
        pytest.param({}, True, False, id="not read, because its unit fails"),
    ],
)
def test_only_the_record_of_a_target_that_was_never_created_is_dropped(
    fields: dict[str, Any], reading: bool | Problem, dropped: bool
) -> None:
    """Any other record may be the only evidence that an object exists."""
    record = replace(RECORD, **fields)
    assert settle(decide(Item(record.key, None, None, record, reading, known=False), OWNER), OWNER) == (
        None if dropped else record
    )
