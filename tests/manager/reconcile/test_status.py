"""The status after a reconcile: conditions, transition times and message limits."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden, Invalid, Problem, Unavailable
from copyhold.apis.reasons import AUTHOR, Reason
from copyhold.apis.record import Record
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.report.status import report
from copyhold.manager.reconcile.report.status_input import StatusInput
from copyhold.policy.kube.conditions import LONGEST
from copyhold.policy.prune.budget import Pruned
from copyhold.policy.rollout.progress import Phase, Progress
from tests.support.build import parent, record, want

EARLIER, NOW = "2026-01-01T00:00:00Z", "2026-01-02T00:00:00Z"
MISTAKE = Invalid(Reason.INVALID, "spec.resources: required")
REFUSED = Blocked(Reason.ACCOUNT_MISSING, "no account acts for this parent")
UNREADABLE = Forbidden("may not get secrets")


def standing(
    *records: Record, before: Manifest | None = None, kind: str = "GlobalTenantResource", generation: int = 2, **rest: Any
) -> StatusInput:
    """The status input of a parent with these records."""
    namespace = "solar-dev" if kind == "TenantResource" else ""
    of = parent(kind=kind, namespace=namespace, generation=generation, status=before)
    return StatusInput(parent=of, records={one.key: one for one in records}, now=NOW, **rest)


def conditions(status: Manifest) -> dict[str, Manifest]:
    """The conditions by type."""
    return {condition["type"]: condition for condition in status["conditions"]}


def told(of: StatusInput) -> dict[str, tuple[str, str]]:
    """Status and reason by type."""
    return {name: (condition["status"], condition["reason"]) for name, condition in conditions(report(of)).items()}


def ready(of: StatusInput) -> str:
    """The message of Ready."""
    return str(conditions(report(of))["Ready"]["message"])


def well(name: str = "settings", **known: Any) -> Record:
    """The record of a successful target."""
    return record(want(name), **known)


def ill(name: str = "broken", reason: Reason = Reason.FORBIDDEN, message: str = "may not patch") -> Record:
    """The record of a failed target."""
    return record(want(name), ok=False, reason=reason, message=message)


def _row(ready: Any, reconciling: bool = False, stalled: Reason | None = None, cordoned: bool = False) -> dict[str, Any]:
    return {
        "Ready": ready,
        "Reconciling": ("True", "Progressing") if reconciling else ("False", "Succeeded"),
        "Stalled": ("True", str(stalled)) if stalled else ("False", "Succeeded"),
        "Cordoned": ("True", "Cordoned") if cordoned else ("False", "Active"),
    }


SUCCEEDED, FAILED, UNKNOWN = ("True", "Succeeded"), ("False", "Failed"), ("Unknown", "Progressing")
CASES = [
    pytest.param(standing(well()), _row(SUCCEEDED), "Current", "all targets are up to date", id="success"),
    pytest.param(standing(), _row(SUCCEEDED), "Current", "no target is desired or exists", id="no targets"),
    pytest.param(standing(well(), ill()), _row(FAILED), "InProgress", "a user must act, and Copyhold retries", id="one failed"),
    pytest.param(
        standing(ill(reason=Reason.DUPLICATE_TARGET)),
        _row(FAILED, stalled=Reason.DUPLICATE_TARGET),
        "Failed",
        "only an edit can fix it",
        id="the author's mistake in a target",
    ),
    pytest.param(
        standing(well(), parent_problem=MISTAKE),
        _row(("False", "Invalid"), stalled=Reason.INVALID),
        "Failed",
        "the spec itself is wrong",
        id="the author's mistake in the spec",
    ),
    pytest.param(
        standing(well(), parent_problem=REFUSED),
        _row(("False", "AccountMissing")),
        "InProgress",
        "an administrator can fix it",
        id="blocked until an administrator acts",
    ),
    pytest.param(
        standing(well(), parent_problem=Unavailable("timeout")),
        _row(("False", "Unavailable")),
        "InProgress",
        "it passes",
        id="blocked by a transient error",
    ),
    pytest.param(
        standing(well(), problems=(UnitProblem("solar-dev", UNREADABLE),)),
        _row(FAILED),
        "InProgress",
        "a source could not be read",
        id="a source failed",
    ),
    pytest.param(
        standing(
            well(),
            problems=(UnitProblem("a", UNREADABLE), UnitProblem("b", Invalid(Reason.RENDER_FAILED, "line 1"), "resources[0]")),
        ),
        _row(FAILED, stalled=Reason.RENDER_FAILED) | {"ItemsNotReady": ("Unknown", "ItemsNotReady")},
        "Failed",
        "one of the errors needs an edit by the author",
        id="a template failed",
    ),
    pytest.param(standing(well(), working=True), _row(UNKNOWN, reconciling=True), "InProgress", "it works", id="reconciling"),
    pytest.param(
        standing(ill(reason=Reason.INVALID), working=True),
        _row(UNKNOWN, reconciling=True, stalled=Reason.INVALID),
        "InProgress",
        "a client that waits sees Reconciling before Stalled",
        id="reconciling with an invalid target",
    ),
    pytest.param(
        standing(well(), cordoned=True, before=report(standing(well()))),
        _row(SUCCEEDED, cordoned=True),
        "Current",
        "a cordoned parent keeps its last result",
        id="cordoned",
    ),
]


def _kstatus(generation: int, status: Manifest) -> str:
    """The kstatus result for the status of a custom resource."""
    if status["observedGeneration"] != generation:
        return "InProgress"
    for condition in status["conditions"]:
        if (condition["type"], condition["status"]) == ("Reconciling", "True"):
            return "InProgress"
        if (condition["type"], condition["status"]) == ("Stalled", "True"):
            return "Failed"
    return "Current" if conditions(status)["Ready"]["status"] == "True" else "InProgress"


@pytest.mark.parametrize(("of", "expected", "kstatus", "reason"), CASES)
def test_conditions_and_their_kstatus_result_match_the_table(
    of: StatusInput, expected: dict[str, Any], kstatus: str, reason: str
) -> None:
    assert told(of) == expected, reason
    assert _kstatus(2, report(of)) == kstatus, reason


@pytest.mark.parametrize("reason", sorted(AUTHOR))
def test_every_spec_error_stalls_the_parent(reason: Reason) -> None:
    stalled = conditions(report(standing(ill(reason=reason, message="m"))))["Stalled"]
    assert (stalled["status"], stalled["reason"]) == ("True", str(reason))
    assert stalled["message"] == f"ConfigMap solar-dev/broken: {reason}: m"


@pytest.mark.parametrize("reason", sorted(set(Reason) - AUTHOR))
def test_other_errors_do_not_stall_the_parent(reason: Reason) -> None:
    assert told(standing(ill(reason=reason)))["Stalled"] == ("False", "Succeeded")


@pytest.mark.parametrize(
    ("before", "edits", "target", "ready"),
    [
        pytest.param(ill(), 0, ill(), FAILED, id="retried"),
        pytest.param(ill(), 1, ill(), UNKNOWN, id="edited since"),
        pytest.param(ill(), 0, well(), UNKNOWN, id="fixed since"),
        pytest.param(well(), 0, ill(), UNKNOWN, id="no failure reported yet"),
    ],
)
def test_running_reconcile_does_not_hide_a_reported_failure(
    before: Record, edits: int, target: Record, ready: tuple[str, str]
) -> None:
    status = report(standing(before))
    status["observedGeneration"] -= edits
    assert told(standing(target, working=True, before=status)) == _row(ready, reconciling=True)


def test_cordoned_parent_keeps_its_last_result() -> None:
    failed = report(standing(ill()))
    after = conditions(report(standing(ill(), cordoned=True, before=failed)))
    assert after["Ready"] == conditions(failed)["Ready"]
    assert after["Cordoned"]["message"] == "is cordoned: nothing is applied or pruned"


# Times.


def _aged(status: Manifest) -> Manifest:
    return {
        **status,
        "conditions": [{**condition, "lastTransitionTime": EARLIER} for condition in status["conditions"]],
    }


def test_transition_time_changes_only_with_the_status() -> None:
    before = _aged(report(standing(ill(message="one"))))
    after = conditions(report(standing(ill(message="two"), before=before)))
    assert after["Ready"]["lastTransitionTime"] == EARLIER
    assert after["Ready"]["message"] != conditions(before)["Ready"]["message"]


def test_changed_condition_gets_the_time_of_the_change() -> None:
    before = _aged(report(standing(ill())))
    after = conditions(report(standing(well(), before=before)))
    assert after["Ready"]["lastTransitionTime"] == NOW
    assert {after[name]["lastTransitionTime"] for name in ("Reconciling", "Stalled", "Cordoned")} == {EARLIER}


def test_second_reconcile_produces_the_same_status() -> None:
    before = _aged(report(standing(well(), ill())))
    assert report(standing(well(), ill(), before=before)) == before


def test_every_condition_has_the_current_generation() -> None:
    status = report(standing(well(), generation=7))
    assert status["observedGeneration"] == 7
    assert {condition["observedGeneration"] for condition in status["conditions"]} == {7}


STANDINGS = st.builds(
    lambda records, trouble, **rest: standing(*records, problems=trouble, **rest),
    st.lists(
        st.builds(ill, st.text("ab", min_size=1, max_size=3), st.sampled_from(Reason), st.text(max_size=3))
        | st.builds(well, st.text("cd", min_size=1, max_size=3)),
        max_size=5,
    ),
    st.lists(st.builds(UnitProblem, st.just("u"), st.sampled_from([MISTAKE, REFUSED, UNREADABLE])), max_size=3).map(tuple),
    parent_problem=st.sampled_from([None, None, MISTAKE, REFUSED]),
    cordoned=st.booleans(),
    working=st.booleans(),
)


@given(STANDINGS, STANDINGS)
def test_conditions_are_well_formed_and_keep_their_times(first: StatusInput, second: StatusInput) -> None:
    before = _aged(report(first))
    changed = StatusInput(**{**_fields(second), "parent": parent(generation=2, status=before)})
    after = report(changed)
    types = [condition["type"] for condition in after["conditions"]]
    assert types[:4] == ["Ready", "Reconciling", "Stalled", "Cordoned"]  # a kept target adds a condition of its own
    assert len(types) == len(set(types))
    for name, condition in conditions(after).items():
        assert condition["status"] in ("True", "False", "Unknown")
        assert condition["reason"]
        same = conditions(before).get(name, {}).get("status") == condition["status"]
        assert condition["lastTransitionTime"] == (EARLIER if same else NOW)


def _fields(of: StatusInput) -> dict[str, Any]:
    return {name: getattr(of, name) for name in StatusInput.__dataclass_fields__}


# Messages.


def test_success_message_has_the_number_of_targets() -> None:
    assert ready(standing(well("a"), well("b"))) == "reconciled 2 targets"


def test_failures_are_grouped_by_operation() -> None:
    leaving = [ill(f"old-{n}", message="may not delete") for n in range(2)]
    failed = [ill(f"new-{n}") for n in range(5)]
    of = standing(
        well(),
        *leaving,
        *failed,
        problems=(UnitProblem("solar-dev", UNREADABLE),),
        leaving=frozenset(one.key for one in leaving),
    )
    assert ready(of).split("; ") == [
        "failed to render for 1 namespace (solar-dev): may not get secrets",
        "failed to prune 2 targets: Forbidden: may not delete (for ConfigMap solar-dev/old-0, ConfigMap solar-dev/old-1)",
        "failed to apply 5 targets: Forbidden: may not patch"
        " (for ConfigMap solar-dev/new-0, ConfigMap solar-dev/new-1, ConfigMap solar-dev/new-2 and 2 more)",
    ]


def test_problem_is_reported_once() -> None:
    of = standing(ill(message=str(UNREADABLE)), problems=(UnitProblem("solar-dev", UNREADABLE),))
    assert ready(of) == "failed to render for 1 namespace (solar-dev): may not get secrets"


def test_a_warning_is_a_condition_of_its_own() -> None:
    blocked = standing(well(), warnings=((Reason.PRUNE_BLOCKED, "annotate the parent"),))
    shown = conditions(report(blocked))["PruneBlocked"]
    assert (shown["status"], shown["reason"], shown["message"]) == ("True", "PruneBlocked", "annotate the parent")
    assert "PruneBlocked" not in conditions(report(standing(well(), before=report(blocked))))


@pytest.mark.parametrize(
    "of",
    [
        pytest.param(standing(parent_problem=Blocked(Reason.REFUSED, "x" * 50_000)), id="a long blocking error"),
        pytest.param(standing(*(ill(f"t{n}", message="x" * 1024) for n in range(5000))), id="many long failures"),
        pytest.param(
            standing(problems=tuple(UnitProblem(f"u{n}", Unavailable(f"{n} " + "x" * 5000)) for n in range(2000))),
            id="many sources",
        ),
        pytest.param(standing(parent_problem=Invalid(Reason.INVALID, "x" * 50_000)), id="a long mistake"),
        pytest.param(standing(warnings=((Reason.PRUNE_BLOCKED, "x" * 50_000),)), id="a long warning"),
    ],
)
def test_message_length_is_limited(of: StatusInput) -> None:
    texts = [condition["message"] for condition in report(of)["conditions"]]
    assert max(map(len, texts)) <= LONGEST
    assert all(text.endswith(" ...") for text in texts if len(text) == LONGEST)


# The rest of the status.


def test_service_account_is_reported_and_kept() -> None:
    known = report(standing(identity=Identity("platform", "distributor")))
    assert known["serviceAccount"] == {"namespace": "platform", "name": "distributor"}
    assert report(standing(before=known, parent_problem=REFUSED))["serviceAccount"] == known["serviceAccount"]
    assert "serviceAccount" not in report(standing(parent_problem=REFUSED))


@pytest.mark.parametrize(
    ("kind", "tenants", "expected"),
    [
        ("GlobalTenantResource", ("lunar", "solar"), ["lunar", "solar"]),
        ("GlobalTenantResource", (), []),
        ("GlobalTenantResource", None, None),
        ("TenantResource", ("solar",), None),
    ],
)
def test_selected_tenants_are_reported(kind: str, tenants: tuple[str, ...] | None, expected: list[str] | None) -> None:
    assert report(standing(kind=kind, tenants=tenants)).get("selectedTenants") == expected


def test_prunes_of_the_last_hour_are_recorded() -> None:
    assert report(standing(pruned=(Pruned(1_700_000_000.7, 3),)))["pruned"] == [{"at": 1_700_000_000, "count": 3}]
    assert "pruned" not in report(standing())


def test_report_has_none_of_the_inventory_fields() -> None:
    fields = set(report(standing(well(), identity=Identity("a", "b"), tenants=("t",), pruned=(Pruned(1.0, 1),))))
    assert fields == {
        "observedGeneration",
        "conditions",
        "serviceAccount",
        "selectedTenants",
        "pruned",
        "summary",
        "appliedSpec",
        "lastHandledReconcileAt",
    }


def test_each_cause_that_blocks_a_parent_has_its_own_reason() -> None:
    holds: list[Problem] = [MISTAKE, REFUSED, UNREADABLE, Unavailable("t")]
    assert [told(standing(parent_problem=hold))["Ready"] for hold in holds] == [("False", str(hold.reason)) for hold in holds]


def test_the_units_that_failed_to_render_are_listed_by_cause() -> None:
    problems = [UnitProblem(unit, MISTAKE) for unit in "edcba"] + [UnitProblem("f", UNREADABLE)]
    status = report(standing(problems=problems))
    assert status["renderFailures"] == [
        {"message": str(MISTAKE), "units": list("abcde")},
        {"message": str(UNREADABLE), "units": ["f"]},
    ]
    assert report(standing(before=status, cordoned=True))["renderFailures"] == status["renderFailures"]
    assert "renderFailures" not in report(standing(before=status))


@pytest.mark.parametrize(("count", "causes", "listed"), [(1001, 1, 1000), (30, 30, 20)])
def test_the_list_of_render_failures_is_limited(count: int, causes: int, listed: int) -> None:
    problems = [UnitProblem(f"n{number}", Forbidden(f"cause {number % causes}")) for number in range(count)]
    *named, rest = report(standing(problems=problems))["renderFailures"]
    assert sum(len(each["units"]) for each in named) == listed
    assert list(rest) == ["message"]


ODD = UnitProblem("a", MISTAKE, item="Secret a/odd")
WORKS = record(want("works"), item="Secret b/x", ok=True)
WAS_READY = report(standing(WORKS))


@pytest.mark.parametrize(
    ("others", "facts", "goes_on"),
    [
        pytest.param([WORKS], {}, True, id="another item works"),
        pytest.param([], {}, False, id="no item has worked"),
        pytest.param([], {"before": WAS_READY}, True, id="the only item breaks"),
        pytest.param([], {"before": WAS_READY, "problems": [ODD, UnitProblem("b", MISTAKE, item="x")]}, False, id="all break"),
        pytest.param([WORKS], {"problems": [ODD, UnitProblem("b", MISTAKE)]}, False, id="a group fails"),
        pytest.param([WORKS, record(ok=False, reason=Reason.INVALID)], {}, False, id="a target without an item fails"),
        pytest.param([WORKS, record(ok=False, reason=Reason.PROGRESSING, item="x")], {}, False, id="not healthy yet"),
        pytest.param([WORKS], {"parent_problem": REFUSED}, False, id="blocked"),
        pytest.param([WORKS], {"working": True}, False, id="unfinished"),
    ],
)
def test_dependents_go_on_if_only_some_items_fail(others: list[Record], facts: dict[str, Any], *, goes_on: bool) -> None:
    found = told(standing(*others, **{"problems": [ODD]} | facts))
    assert (found.get("ItemsNotReady", [None])[0] == "True") is goes_on
    assert found["Ready"][0] != "True"


TAKEN = record(want(namespace="b", unit="b"), ok=False, reason=Reason.FOREIGN)
WAS_BLOCKED = report(standing(well(), before=WAS_READY, parent_problem=REFUSED))
UNPROVEN = report(standing(well(), TAKEN))
AFTER_EDIT = report(standing(well(), TAKEN, tolerated=frozenset({TAKEN.key})))


@pytest.mark.parametrize(
    ("others", "facts", "status"),
    [
        pytest.param([TAKEN], {}, "Unknown", id="a new spec"),
        pytest.param([TAKEN], {"before": UNPROVEN, "working": True}, "Unknown", id="further work on a new spec"),
        pytest.param([], {"before": UNPROVEN, "working": True}, "Unknown", id="work proves no spec"),
        pytest.param([TAKEN], {"before": WAS_READY}, "True", id="the spec has worked"),
        pytest.param([], {"before": WAS_READY}, None, id="Ready needs no further condition"),
        pytest.param([], {"before": WAS_READY, "working": True}, "True", id="work stops no dependent"),
        pytest.param([], {"before": WAS_BLOCKED, "working": True}, None, id="work starts no dependent"),
        pytest.param([], {"before": WAS_READY, "working": True, "generation": 3}, None, id="work on an edit"),
        pytest.param([TAKEN], {"before": report(standing(before=AFTER_EDIT, parent_problem=REFUSED))}, "True", id="after a wait"),
        pytest.param([TAKEN], {"before": WAS_READY, "rollout": Progress(phase=Phase.PROGRESSING)}, None, id="rollout"),
        pytest.param([TAKEN], {"before": WAS_READY, "rollout": Progress(phase=Phase.HALTED)}, None, id="halt"),
        pytest.param([TAKEN], {"before": WAS_READY, "cordoned": True}, None, id="cordoned"),
    ],
)
def test_dependents_go_on_if_only_some_units_fail(others: list[Record], facts: dict[str, Any], status: str | None) -> None:
    assert told(standing(well(), *others, **facts)).get("ItemsNotReady", [None])[0] == status


@pytest.mark.parametrize("check", [Reason.PRUNE_BLOCKED, Reason.CONFIRMATION_PENDING, Reason.RECREATE_BLOCKED])
def test_ready_has_one_reason_while_only_a_confirmation_is_missing(check):
    waiting = ill("waiting", check, "needs a confirmation")
    assert told(standing(waiting))["Ready"] == ("False", "PruneBlocked")
    assert told(standing(waiting, ill()))["Ready"] == ("False", "Failed")
    assert told(standing(waiting, before=report(standing(waiting)), working=True))["Ready"] == ("False", "PruneBlocked")
