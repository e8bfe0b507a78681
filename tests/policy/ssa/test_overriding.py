"""Which fields a parent inherits from local parents, and from the clients that have applied its values."""

import pytest

from apis.meta import LISTS_PREFIX, MANAGED, PARENT_PREFIX
from policy.ssa.entries import UNKNOWN, entries_of, own_entry
from policy.ssa.field_sets import fields_of, readable
from policy.ssa.overriding import evicted, overriding
from policy.ssa.transfer import inherited
from tests.policy.ssa.test_take_over import owned, stored, wanting, wrote
from tests.support.build import MANAGER, OTHER, hold

LOCAL = hold(OTHER, kind="tenantresource").manager
PLATFORM = hold("third").manager
LABEL = f".metadata.labels[{MANAGED}]"
DESIRED = wanting(data={"same": "1", "changed": "2", "new": "2"})
ALL = ".data.changed .data.dropped .data.new .data.own .data.same"


def left(found, manager):
    paths = map(readable, fields_of(*(entry for entry in entries_of(found) if entry["manager"] == manager)))
    return " ".join(sorted(path for path in paths if "copyhold" not in path))


@pytest.mark.parametrize(
    ("other", "created", "protected", "expected"),
    [
        pytest.param(LOCAL, True, False, ".data.own .data.same", id="a local parent"),
        pytest.param(LOCAL, False, False, ".data.dropped .data.own .data.same", id="a local parent of an adopted object"),
        pytest.param(PLATFORM, True, True, ALL, id="an equal parent"),
        pytest.param("kubectl", True, True, ".data.new .data.own .data.same", id="a client of a protected object"),
        pytest.param("kubectl", True, False, ALL, id="a client of another object"),
    ],
)
def test_only_the_fields_that_change_pass(other, created, protected, expected):
    mine = wrote(MANAGER, f".data.same .data.changed .data.dropped {LABEL}", "Apply")
    theirs = wrote(other, ALL if other == "kubectl" else f"{ALL} {LABEL}", "Apply")
    found = stored(mine, theirs) | {"data": dict.fromkeys(("same", "changed", "dropped", "new", "own"), "1")}
    transfer = overriding(found, DESIRED, MANAGER, [LOCAL], created=created, protected=protected)
    assert left(inherited(found, own_entry(MANAGER, "v1"), transfer), other) == expected
    assert transfer.previous == (set() if expected == ALL else {other})


def test_an_evicted_parent_leaves_no_entry_and_no_co_owner():
    label = f".metadata.labels[{PARENT_PREFIX}{OTHER}]"
    entries = [
        wrote(LOCAL, f".data.a .data.shared .type .secrets {label} {LABEL}", "Apply"),
        wrote("kubectl", ".data.a .data.own .type", "Apply"),
        wrote(PLATFORM, f".data.shared {LABEL}", "Apply"),
    ]
    found = stored(*entries, annotations={LISTS_PREFIX + OTHER: '{".secrets": []}'})
    after, previous = evicted(found, DESIRED, MANAGER, [LOCAL])
    assert previous == {LOCAL}
    assert LOCAL not in [entry["manager"] for entry in entries_of(after)]
    assert owned(after) == f".data.a .data.shared {LABEL} {label}"
    assert [left(after, name) for name in (UNKNOWN, "kubectl", PLATFORM)] == [".secrets .type", ".data.own .type", ".data.shared"]
