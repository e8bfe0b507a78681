"""Which fields a parent inherits from local parents, and from the clients that have applied its values."""

import pytest

from copyhold.apis.meta import LISTS_PREFIX, MANAGED, PARENT_PREFIX
from copyhold.policy.ssa.entries import UNKNOWN, entries_of, own_entry
from copyhold.policy.ssa.field_sets import fields_of, readable
from copyhold.policy.ssa.overriding import evicted, exclusive_fields, over_co_owners, over_local_parents
from copyhold.policy.ssa.transfer import inherited
from tests.support.build import MANAGER, OTHER, hold
from tests.support.policy.take_over import owned, stored, wanting, wrote

LOCAL = hold(OTHER, kind="tenantresource").manager
PLATFORM = hold("third").manager
LABEL = f".metadata.labels[{MANAGED}]"
DESIRED = wanting(data={"same": "1", "changed": "2", "new": "2"})
ALL = ".data.changed .data.dropped .data.new .data.own .data.same"


def left(found, manager):
    paths = map(readable, fields_of(*(entry for entry in entries_of(found) if entry["manager"] == manager)))
    return " ".join(sorted(path for path in paths if "copyhold" not in path))


def shared_with(other):
    mine = wrote(MANAGER, f".data.same .data.changed .data.dropped .spec.replicas {LABEL}", "Apply")
    return stored(mine, other) | {"data": dict.fromkeys(("same", "changed", "dropped", "new", "own"), "1")}


@pytest.mark.parametrize(
    ("other", "created", "expected"),
    [(LOCAL, True, ".data.own .data.same"), (LOCAL, False, ".data.dropped .data.own .data.same"), (PLATFORM, True, ALL)],
)
def test_a_local_parent_loses_the_fields_that_change(other, created, expected):
    found = shared_with(wrote(other, f"{ALL} {LABEL}", "Apply"))
    after = inherited(found, own_entry(MANAGER, "v1"), over_local_parents(found, DESIRED, MANAGER, [LOCAL], created=created))
    assert owned(after, other) == f"{expected} {LABEL}"


@pytest.mark.parametrize(
    ("other", "details", "locked", "expected"),
    [
        ("kubectl", {}, True, ".data.new .data.own .data.same"),
        ("kubectl", {"subresource": "status"}, True, ".data.new .data.own .data.same"),
        (MANAGER, {"subresource": "status"}, True, ".data.new .data.own .data.same"),
        ("kubectl", {}, False, ".data.dropped .data.new .data.own .data.same"),
        (PLATFORM, {}, True, ALL),
    ],
)
def test_a_client_loses_the_protected_fields_that_change(other, details, locked, expected):
    found = shared_with(wrote(other, f"{ALL} .spec.replicas {LABEL}", "Apply", **details))
    transfer = over_co_owners(found, DESIRED, MANAGER, [PLATFORM], locked=locked)
    theirs = entries_of(inherited(found, own_entry(MANAGER, "v1"), transfer))[0]
    assert left(stored(theirs), other) == f"{expected} .spec.replicas"
    assert transfer.previous == (set() if expected == ALL else {other})


@pytest.mark.parametrize(
    ("desired", "expected"),
    [
        pytest.param(wanting(spec={"mode": "fixed"}), ".secrets .spec.own", id="a value replaces a map"),
        pytest.param(wanting(spec={"mode": {"b": "1"}}), ".secrets .spec.mode.a .spec.own", id="a map gets a key"),
        pytest.param(wanting(secrets=[{}]), ".spec.mode.a .spec.own", id="a whole list"),
        pytest.param(
            wanting(policy={"merge_lists": (".secrets",)}, secrets=[{}]), ".secrets .spec.mode.a .spec.own", id="a merged list"
        ),
    ],
)
def test_a_local_parent_loses_only_what_the_manifest_replaces(desired, expected):
    found = stored(wrote(LOCAL, ".spec.mode.a .spec.own .secrets", "Apply")) | {"spec": {"mode": {"a": "1"}, "own": "1"}}
    after = inherited(found, own_entry(MANAGER, "v1"), over_local_parents(found, desired, MANAGER, [LOCAL], created=True))
    assert owned(after, LOCAL) == expected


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


@pytest.mark.parametrize(
    ("first", "expected"),
    [
        pytest.param(wrote("helm", ".data.own"), ".data.own", id="the client came later"),
        pytest.param(wrote("helm", ".data.changed"), ".data.changed .data.own", id="the client came first"),
        pytest.param(wrote(PLATFORM, ".data.changed", "Apply"), ".data.own", id="only another parent came first"),
    ],
)
def test_a_client_of_an_adopted_object_loses_only_the_fields_that_the_parent_had_first(first, expected):
    found = shared_with(wrote("helm", ".data.changed .data.own", "Apply"))
    exclusive = exclusive_fields(found, MANAGER, exclusive_fields(shared_with(first), MANAGER, ()))
    transfer = over_co_owners(found, DESIRED, MANAGER, [], locked=False, only=exclusive)
    assert left(inherited(found, own_entry(MANAGER, "v1"), transfer), "helm") == expected
