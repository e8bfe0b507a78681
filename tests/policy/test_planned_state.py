"""Which changes of an object outdate the plan of a command."""

import pytest

from apis.meta import CONFIRM_PRUNE, MANAGED, TENANT_LABEL, Key
from apis.problems import Blocked
from policy.apply.planned_state import check_as_planned

KEY = Key("", "ConfigMap", "shop", "claims")
PLANNED = {"metadata": {"uid": "1", "resourceVersion": "1"}, "data": {"a": "1"}}


def changed(**metadata):
    return PLANNED | {"metadata": PLANNED["metadata"] | {"resourceVersion": "2"} | metadata}


@pytest.mark.parametrize(
    ("planned", "live", "event"),
    [
        (PLANNED, changed(finalizers=["example.com/a"]) | {"status": {"phase": "Ready"}}, None),
        (PLANNED, changed(labels={MANAGED: "true"}, annotations={CONFIRM_PRUNE: "1"}), None),
        (None, None, None),
        (changed(deletionTimestamp="2027-01-01T00:00:00Z"), None, None),
        (PLANNED, PLANNED | {"data": {"a": "1", "b": "1"}}, "has changed"),
        (PLANNED, changed(labels={TENANT_LABEL: "solar"}), "has changed"),
        (PLANNED, changed(annotations={"note": "1"}), "has changed"),
        (PLANNED, changed(uid="2"), "has changed"),
        (PLANNED, changed(deletionTimestamp="2027-01-01T00:00:00Z"), "has been deleted"),
        (PLANNED, None, "has been deleted"),
        (None, PLANNED, "has been created"),
    ],
)
def test_only_the_edits_of_users_outdate_a_plan(planned, live, event):
    if event is None:
        assert check_as_planned(KEY, planned, live) is None
    else:
        with pytest.raises(Blocked, match=f"shop/claims {event} since"):
            check_as_planned(KEY, planned, live)
