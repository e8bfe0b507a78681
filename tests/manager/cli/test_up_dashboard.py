"""The live view of `copyhold up`: activity lines, rows and layout."""

from datetime import UTC, datetime, timedelta
from io import StringIO
from typing import Any, cast

import pytest
from rich.console import Console

from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import Key, Ref
from copyhold.apis.problems import Blocked, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.cli.up.dashboard import ActivityLine, LastActivity, ParentRow, TargetRow, Watcher, board, rows, short_age
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.plan.decision import Decision, Item, Verb

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
KEY = Key("", "ConfigMap", "a", "x")


def parent(name: str = "baseline", ready: str = "True", message: str = "reconciled 1 target", **metadata: Any) -> Parent:
    """A GlobalTenantResource with a Ready condition."""
    kind = find("copyhold.dev", "GlobalTenantResource")
    assert kind is not None
    condition = {"type": "Ready", "status": ready, "reason": "Succeeded" if ready == "True" else "Failed", "message": message}
    return Parent(kind, {"metadata": {"name": name, "uid": f"uid-{name}", **metadata}, "status": {"conditions": [condition]}})


def record(key: Key = KEY, *, ok: bool = True, reason: Reason = Reason.SUCCEEDED, message: str = "") -> Record:
    """The inventory record of a target."""
    return Record(
        Ref(key.group, "v1", key.kind, key.namespace, key.name),
        "configmaps",
        False,
        "a",
        "",
        ok=ok,
        reason=reason,
        message=message,
    )


def parent_state(owner: Parent, *records: Record) -> ParentState:
    """The controller's state for the parent."""
    resource = Resource("copyhold.dev", "v1alpha1", "GlobalTenantResource", "globaltenantresources", False)
    memory = Inventory(cast(Cluster, None), owner, resource, resource, inline=True)  # no test here writes the inventory
    return ParentState(owner, memory, {one.key: one for one in records})


def outcome(verb: Verb, reason: Reason, *, wrote: bool = False, problem: Problem | None = None, message: str = "") -> Outcome:
    """The outcome of a decision about KEY."""
    decision = Decision(Item(KEY, None, None, None), verb, reason, message)
    return Outcome(decision, record(), problem, wrote=wrote)


def test_permit_row_shows_the_phase_the_user_and_the_end_time() -> None:
    kind = find("copyhold.dev", "ResourcePermit")
    assert kind is not None
    condition = {"type": "Ready", "status": "True", "reason": "Succeeded", "message": "managed resources are ready"}
    status = {"phase": "Active", "active": {"until": "2026-01-02T03:34:05Z"}, "conditions": [condition]}
    spec = {"requester": {"name": "alice", "type": "User"}}
    permit = Parent(kind, {"metadata": {"name": "x", "namespace": "a", "uid": "u"}, "spec": spec, "status": status})
    message = "for alice, until 2026-01-02T03:34:05Z, managed resources are ready"
    assert rows([permit], {}, {}) == [ParentRow("ResourcePermit a/x", "True", "Active", message, ())]


@pytest.mark.parametrize(
    ("phase", "said", "good"),
    [
        pytest.param("Requested", "PendingReview by copyhold (System)", True, id="a transition by the controller"),
        pytest.param("Active", "ActivatedBySystem by copyhold (System), until 2026-01-02T03:34:05Z", True, id="with an end time"),
        pytest.param("Denied", "DeniedByReviewer by bob: not today", False, id="a denial"),
    ],
)
def test_permit_transition_is_a_line_with_phase_actor_and_end_time(phase: str, said: str, *, good: bool) -> None:
    system = {"name": "copyhold", "type": "System"}
    given: dict[str, dict[str, Any]] = {
        "Requested": {"actor": system, "reason": "PendingReview"},
        "Active": {"actor": system, "reason": "ActivatedBySystem", "until": "2026-01-02T03:34:05Z"},
        "Denied": {"actor": {"name": "bob", "type": "User"}, "reason": "DeniedByReviewer", "message": "not today"},
    }
    lines: list[ActivityLine] = []
    watcher = Watcher(lines.append, now=lambda: NOW)
    watcher.stepped({"metadata": {"name": "x", "namespace": "a"}}, {"type": phase, **given[phase]})
    assert lines == [ActivityLine(NOW, "ResourcePermit a/x", phase, said, good=good)]


def heard(*outcomes: Outcome) -> list[str]:
    """The lines about these outcomes, one after the other."""
    lines: list[ActivityLine] = []
    watcher = Watcher(lines.append, now=lambda: NOW)
    held = parent_state(parent())
    for one in outcomes:
        watcher.settled(held, one)
    return [str(line) for line in lines]


CREATED = outcome(Verb.CREATE, Reason.MISSING, wrote=True)
UNCHANGED = outcome(Verb.SKIP, Reason.UNCHANGED)
FOREIGN = outcome(Verb.CONFLICT, Reason.FOREIGN, message="it exists")


@pytest.mark.parametrize(
    ("outcomes", "said"),
    [
        pytest.param([CREATED], ["03:04:05 Created ConfigMap a/x: by GlobalTenantResource baseline"], id="a write"),
        pytest.param([UNCHANGED], [], id="nothing to do"),
        pytest.param(
            [FOREIGN, FOREIGN],
            ["03:04:05 Conflict ConfigMap a/x: Foreign: it exists (GlobalTenantResource baseline)"],
            id="a repeated failure is printed once",
        ),
        pytest.param(
            [outcome(Verb.APPLY, Reason.DRIFTED, problem=Blocked(Reason.FORBIDDEN, "not allowed\n\x1b[1m"))],
            ["03:04:05 Failed ConfigMap a/x: Forbidden: not allowed � (GlobalTenantResource baseline)".replace(" � ", " �[1m ")],
            id="an error is printed as one sanitized line",
        ),
        pytest.param(
            [outcome(Verb.SKIP, Reason.CONDITION_NOT_MET, message="ConditionNotMet: apply skipped")],
            ["03:04:05 Skipped ConfigMap a/x: ConditionNotMet: apply skipped (GlobalTenantResource baseline)"],
            id="a message that begins with the reason",
        ),
        pytest.param(
            [outcome(Verb.APPLY, Reason.DRIFTED, problem=Stale("moved"))], [], id="a stale write that is retried at once"
        ),
    ],
)
def test_only_writes_and_changed_failures_produce_a_line(outcomes: list[Outcome], said: list[str]) -> None:
    assert heard(*outcomes) == said


def test_failure_that_returns_after_a_success_is_printed_again() -> None:
    assert len(heard(FOREIGN, UNCHANGED, FOREIGN)) == 2


def test_deleted_parent_leaves_no_target_state_behind() -> None:
    watcher = Watcher(now=lambda: NOW)
    held = parent_state(parent())
    watcher.settled(held, CREATED)
    watcher.told(held.parent, "Warning", Reason.FAILED, "a note")
    assert watcher.news == {("uid-baseline", KEY): LastActivity(Verb.CREATE, Reason.MISSING, NOW)}
    watcher.dropped(held.parent)
    assert watcher.news == {}
    assert [line.good for line in watcher.last] == [True, False]


def test_row_lists_failed_targets_first() -> None:
    one = parent("one", "False", "waits for two")
    bad = Key("", "ConfigMap", "z", "x")
    held = parent_state(one, record(), record(bad, ok=False, reason=Reason.FOREIGN, message="it exists"))
    news = {("uid-one", KEY): LastActivity(Verb.CREATE, Reason.MISSING, NOW)}
    found = rows([parent("two"), one], {"uid-one": held}, news)
    assert found == [
        ParentRow(
            "GlobalTenantResource one",
            "False",
            "Failed",
            "waits for two",
            (TargetRow(bad, False, "", "Foreign", "it exists", None), TargetRow(KEY, True, "Created", "Ready", "", NOW)),
        ),
        ParentRow("GlobalTenantResource two", "True", "Succeeded", "reconciled 1 target", ()),
    ]
    (going,) = rows([parent("gone", deletionTimestamp="2026-01-02T03:04:05Z")], {}, {})
    assert (going.ready, going.reason) == ("Unknown", "Deleting")


def drawn(parents: list[ParentRow], lines: list[ActivityLine], height: int) -> list[str]:
    """The board as text."""
    console = Console(file=StringIO(), width=100, height=height, color_system=None)
    console.print(board("export KUBECONFIG=/x", parents, lines, NOW, height))
    assert isinstance(console.file, StringIO)
    return [line.rstrip() for line in console.file.getvalue().splitlines()]


def test_the_board_shows_parents_targets_ages_and_events() -> None:
    targets = (
        TargetRow(Key("", "ConfigMap", "z", "x"), False, "", "Foreign", "it exists " * 20, NOW),
        TargetRow(KEY, True, "Created", "Ready", "", NOW - timedelta(minutes=3)),
    )
    row = ParentRow("GlobalTenantResource one", "False", "Failed", "look\x1b[2J below", targets)
    lines = drawn([row], [ActivityLine(NOW, "ConfigMap a/x", "Created", "", good=True)], 24)
    assert lines[0] == "export KUBECONFIG=/x"
    assert lines[2] == "GlobalTenantResource one  not ready  Failed: look�[2J below"
    assert lines[3].startswith("  Foreign  ConfigMap z/x  0s              it exists it exists")
    assert lines[3].endswith("…")
    assert lines[4] == "  Ready    ConfigMap a/x  created 3m ago"
    assert lines[-1] == "03:04:05 Created ConfigMap a/x"


def test_board_fits_the_terminal_and_counts_the_omitted_lines() -> None:
    targets = tuple(TargetRow(Key("", "ConfigMap", "a", f"x{n:03}"), True, "", "Succeeded", "", None) for n in range(300))
    row = ParentRow("GlobalTenantResource one", "True", "Succeeded", "", targets)
    lines = drawn([row, row], [ActivityLine(NOW, "x", "y", "z", good=True)] * 8, 30)
    assert len(lines) <= 30
    assert sum("more" in line for line in lines) == 2
    assert len(drawn([row] * 3, [], 5)) == 6  # on a tiny terminal, the parents remain and rich crops them


def test_empty_board_shows_the_next_step() -> None:
    assert any("kubectl apply" in line for line in drawn([], [], 24))


@pytest.mark.parametrize(
    ("seconds", "text"), [(-1, "0s"), (0, "0s"), (59.9, "59s"), (60, "1m"), (7199, "1h"), (86400, "1d"), (1e6, "11d")]
)
def test_age_is_one_number_and_one_unit(seconds: float, text: str) -> None:
    assert short_age(seconds) == text
