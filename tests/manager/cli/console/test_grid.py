"""The states of parents and targets, and their places in the grid."""

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.manager.cli.console.rules.grid import columns_of, matching, rows_of
from copyhold.policy.overview.states import State, parent_standing, state_of, unit_standings
from tests.support.build import ref


def record(namespace: str, name: str, tenant: str = "", reason: Reason = Reason.SUCCEEDED) -> Record:
    """The record of a ConfigMap."""
    return Record(
        ref(name, namespace=namespace), "configmaps", False, namespace, tenant, ok=reason == Reason.SUCCEEDED, reason=reason
    )


@pytest.mark.parametrize(
    ("targets", "columns"),
    [
        (["red red-quota", "blue blue-quota"], ["<namespace>-quota"]),
        (["x solar-admin solar", "y solar-admin solar", "z wind-admin wind"], ["<tenant>-admin"]),
        (["default default-deny", "shop default-deny"], ["default-deny"]),
        (["shop shop-quota"], ["shop-quota"]),
    ],
)
def test_corresponding_targets_share_a_column(targets: list[str], columns: list[str]) -> None:
    rows = rows_of([record(*each.split()) for each in targets], {}, units_are_namespaces=True)
    assert [column.name for column in columns_of(rows)] == columns


def test_cluster_scoped_targets_have_a_row_for_each_unit() -> None:
    """With scope Tenant, a single row would have a column for each tenant."""
    rows = rows_of(
        [replace(record("", f"{each}-owner", each), unit=each) for each in ("solar", "wind")], {}, units_are_namespaces=False
    )
    assert [row.namespace for row in rows] == ["solar (cluster-scoped)", "wind (cluster-scoped)"]
    assert [column.name for column in columns_of(rows)] == ["<tenant>-owner"]


WORDS = st.sampled_from(["", "a", "b"])


@given(st.dictionaries(st.tuples(WORDS, st.sampled_from(["a", "b", "ab", "<namespace>", "<tenant>"])), WORDS))
def test_each_target_has_one_cell(targets: dict[tuple[str, str], str]) -> None:
    rows = rows_of([record(*place, tenant) for place, tenant in targets.items()], {}, units_are_namespaces=True)
    assert sorted((cell.record.ref.namespace, cell.record.ref.name) for row in rows for cell in row.cells.values()) == sorted(
        targets
    )


def test_failed_units_come_first_even_without_targets() -> None:
    """A namespace whose template fails to render has no record."""
    units = unit_standings({"rollout": {"pending": ["b"], "failures": ["z"]}})
    rows = rows_of([record("a", "x"), record("y", "x", reason=Reason.FOREIGN)], units, units_are_namespaces=True)
    assert [row.namespace for row in rows] == ["y", "z", "b", "a"]
    assert [row.namespace for row in matching(rows, "", State.FAILED)] == ["y", "z"]
    assert [row.namespace for row in rows_of([], units, units_are_namespaces=False)] == ["z (tenant)"]


@pytest.mark.parametrize(
    ("unit", "failed", "by_namespace", "rows"),
    [
        ("a", ["a"], True, {"a": "no value"}),
        ("a", ["new"], True, {"new": "no value", "a": None}),
        (SHARED, ["a"], True, {"a": "no value"}),
        ("solar", ["solar"], False, {"a": "no value"}),
        ("solar", ["a"], False, {"a (tenant)": "no value", "a": None}),
        ("", [], True, {"a": "no value"}),
    ],
    ids=["namespace", "no earlier target", "shared target", "tenant", "tenant without targets", "scope None"],
)
def test_a_unit_that_failed_to_render_has_a_failed_row(unit: str, failed: list[str], by_namespace: bool, rows: dict) -> None:
    status = {"renderFailures": [{"message": "no value", "units": failed}], "rollout": {"failures": failed}}
    found = rows_of([replace(record("a", "x"), unit=unit)], unit_standings(status), units_are_namespaces=by_namespace)
    assert [(row.namespace, row.standing and row.standing.message) for row in found] == list(rows.items())
    assert found[0].standing.state is State.FAILED


def test_a_target_that_is_not_ok_is_never_shown_as_applied() -> None:
    for reason in set(Reason) - {Reason.SUCCEEDED}:
        assert state_of(record("a", "x", reason=reason)) is not State.APPLIED


@pytest.mark.parametrize(
    ("change", "label"),
    [
        ({}, "Ready"),
        ({"metadata": {"generation": 2}}, "Waiting"),
        ({"status": {}}, "Waiting"),
        ({"spec": {"cordoned": True}}, "Cordoned"),
        ({"metadata": {"generation": 1, "deletionTimestamp": "2027-01-01T00:00:00Z"}}, "Deleting"),
    ],
)
def test_a_parent_is_ready_only_for_its_current_spec(change: dict, label: str) -> None:
    ready = {
        "metadata": {"generation": 1},
        "status": {"observedGeneration": 1, "conditions": [{"type": "Ready", "status": "True"}]},
    }
    assert parent_standing(Parent(KIND, ready | change)).label == label
