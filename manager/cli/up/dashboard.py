"""The dashboard of `copyhold up`: parents, their targets and recent activity. Control characters in messages are removed."""

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime

from rich.console import Group, RenderableType
from rich.rule import Rule
from rich.table import Table
from rich.text import Text

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.common.frontends import plain
from copyhold.manager.permits.status import phase_of, who
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.plan.decision import Verb
from copyhold.policy.wording.lists import counted

LAST = 8
"""The number of recent events that are shown."""

FIXED = 4
"""The lines of the dashboard that are used for the header and the separators."""

_QUIET = frozenset({(Verb.SKIP, Reason.UNCHANGED), (Verb.SKIP, Reason.ABSENT)})

_PAST_TENSE = {
    Verb.CREATE: "Created",
    Verb.ADOPT: "Adopted",
    Verb.APPLY: "Updated",
    Verb.SKIP: "Skipped",
    Verb.CONFLICT: "Conflict",
    Verb.REMOVE: "Deleted",
    Verb.RELEASE: "Released",
    Verb.ORPHAN: "Orphaned",
}
_OBVIOUS = frozenset({Reason.MISSING, Reason.FOREIGN, Reason.CHANGED, Reason.DRIFTED, Reason.NOT_WANTED})
"""The reasons for a write. They describe the target before the write, so they are not shown after it."""


@value_class
class LastActivity:
    """The last action on a target, and its time."""

    verb: Verb
    reason: Reason
    at: datetime


@value_class
class ActivityLine:
    """One event: its time, its object, a one-word summary, and a message."""

    at: datetime
    subject: str
    word: str
    text: str
    good: bool

    def __str__(self) -> str:
        said = f": {self.text}" if self.text else ""
        return plain(f"{self.at:%H:%M:%S} {self.word} {self.subject}{said}")


@value_class
class TargetRow:
    """One target: its state (`reason`), the last action and its time, and the message of a failure."""

    key: Key
    ok: bool
    verb: str
    reason: str
    message: str
    at: datetime | None


@value_class
class ParentRow:
    """One parent. `ready` is True, False or Unknown, and `message` explains that state."""

    title: str
    ready: str
    reason: str
    message: str
    targets: tuple[TargetRow, ...]


@dataclass
class Watcher:
    """Observes the controller. It calls `line` for each event, and `changed` when the dashboard must be redrawn."""

    line: Callable[[ActivityLine], None] = lambda _line: None
    changed: Callable[[], None] = lambda: None
    now: Callable[[], datetime] = lambda: datetime.now(UTC)
    news: dict[tuple[str, Key], LastActivity] = field(default_factory=dict)
    last: deque[ActivityLine] = field(default_factory=lambda: deque(maxlen=LAST))
    _last_reported: dict[tuple[str, Key], tuple[Verb, Reason]] = field(default_factory=dict)

    def told(self, parent: Parent, type_: str, reason: Reason, note: str) -> None:
        """Record an Event about a parent."""
        self._add(ActivityLine(self.now(), str(parent), str(reason), note, good=type_ == "Normal"))

    def settled(self, state: ParentState, outcome: Outcome) -> None:
        """Record the outcome of a decision about a target."""
        if outcome.stale:  # the target changed concurrently, and is planned again immediately
            return
        decision, record = outcome.decision, outcome.record
        uid, key = state.parent.uid, decision.key
        reason = outcome.problem.reason if outcome.problem is not None else decision.reason
        done = (decision.verb, reason)
        if done in _QUIET and not outcome.wrote:
            self._last_reported.pop((uid, key), None)
            return
        if not outcome.wrote and self._last_reported.get((uid, key)) == done:
            return
        self._last_reported[uid, key] = done
        self.news[uid, key] = LastActivity(*done, self.now())
        if record is None:
            self.news.pop((uid, key), None)
            self._last_reported.pop((uid, key), None)
        message = str(outcome.problem) if outcome.problem is not None else decision.message
        good = outcome.problem is None and decision.verb != Verb.CONFLICT
        said = message if message.startswith(f"{reason}:") else f"{reason}: {message}" if message else str(reason)
        word = "Failed" if outcome.problem is not None else _past_tense(*done)
        text = f"by {state.parent}" if good and reason in _OBVIOUS else f"{said} ({state.parent})"
        self._add(ActivityLine(self.now(), str(key), word, text, good=good))

    def stepped(self, permit: Manifest, transition: Manifest) -> None:
        """Record a permit's transition with its reason, its actor and the end of the access."""
        until = f", until {transition['until']}" if transition.get("until") else ""
        said = f": {transition['message']}" if transition.get("message") else ""
        text = f"{transition['reason']} by {who(transition['actor'])}{until}{said}"
        good = transition["type"] not in (Phase.FAILED, Phase.DENIED)
        self._add(ActivityLine(self.now(), KIND.title(permit), transition["type"], text, good=good))

    def dropped(self, parent: Parent) -> None:
        """Forget a parent that was deleted or is no longer reconciled."""
        for known in (self.news, self._last_reported):
            for place in [place for place in known if place[0] == parent.uid]:
                del known[place]
        self.changed()

    def _add(self, line: ActivityLine) -> None:
        self.last.append(line)
        self.line(line)
        self.changed()


# Building rows from the controller's state.


def rows(
    parents: Iterable[Parent], states: Mapping[str, ParentState], news: Mapping[tuple[str, Key], LastActivity]
) -> list[ParentRow]:
    """All parents, sorted by kind and name, each with its targets. Failed targets come first."""
    return [_row(parent, states.get(parent.uid), news) for parent in sorted(parents, key=str)]


def _row(parent: Parent, state: ParentState | None, news: Mapping[tuple[str, Key], LastActivity]) -> ParentRow:
    ready = ready_of(parent.status)
    records = state.records if state is not None else {}
    targets = [_target(record, news.get((parent.uid, key))) for key, record in records.items()]
    targets.sort(key=lambda target: (target.ok, target.key))
    status = "Unknown" if parent.deleting else ready.get("status", "Unknown")
    phase = phase_of(parent.object) if parent.traits.temporary else ""
    reason = str(Reason.DELETING) if parent.deleting else phase or ready.get("reason", str(Reason.WAITING))
    said = (*_permit_terms(parent), ready.get("message", ""))
    return ParentRow(str(parent), status, reason, ", ".join(filter(None, said)), tuple(targets))


def _permit_terms(parent: Parent) -> Iterator[str]:
    """The requester and the end time of a permit. Other parents have none."""
    if parent.traits.temporary:
        yield f"for {who((parent.object.get('spec') or {}).get('requester'))}"
        until = (parent.status.get("active") or {}).get("until")
        yield f"until {until}" if until else ""


def _target(record: Record, news: LastActivity | None) -> TargetRow:
    verb = _past_tense(news.verb, news.reason) if news is not None and record.ok else ""
    state = "Ready" if record.reason == Reason.SUCCEEDED else str(record.reason)
    return TargetRow(record.key, record.ok, verb, state, record.message, news.at if news is not None else None)


def _past_tense(verb: Verb, reason: Reason) -> str:
    return "Repaired" if reason == Reason.DRIFTED else _PAST_TENSE[verb]


# Drawing the rows.


def board(head: str, parents: Sequence[ParentRow], last: Iterable[ActivityLine], now: datetime, height: int) -> RenderableType:
    """Draw the dashboard. `height` is the terminal's height in lines."""
    lines = list(last)
    room = max(height - FIXED - head.count("\n") - len(lines) - len(parents), 0)
    share = room // max(len(parents), 1)
    shown = [part for parent in parents for part in _parent(parent, now, share)]
    return Group(
        Text(head, style="bold", no_wrap=True, overflow="ellipsis"),
        Rule(counted(len(parents), "parent"), style="dim", align="left"),
        *(shown or [Text("no parents yet: run kubectl apply -f FILE, or start with --load DIR", style="dim")]),
        Rule("events", style="dim", align="left"),
        *(Text(str(line), style="" if line.good else "yellow", no_wrap=True, overflow="ellipsis") for line in lines),
    )


_STYLES = {"True": ("Ready", "green"), "False": ("not ready", "red"), "Unknown": ("working", "yellow")}


def _parent(parent: ParentRow, now: datetime, share: int) -> Iterator[RenderableType]:
    word, style = _STYLES.get(parent.ready, (parent.ready, "yellow"))
    said = f"{parent.reason}: {parent.message}" if parent.message else parent.reason
    line = Text(no_wrap=True, overflow="ellipsis").append(plain(parent.title), "bold").append(f"  {word}", style)
    yield line.append(f"  {plain(said)}", "dim")
    if not parent.targets or share < 1:
        return
    fits = parent.targets if len(parent.targets) <= share else parent.targets[: share - 1]
    table = Table.grid(padding=(0, 2), expand=True)
    for ratio in (None, None, None, 1):
        table.add_column(no_wrap=True, overflow="ellipsis", ratio=ratio)
    for target in fits:
        age = short_age((now - target.at).total_seconds()) if target.at is not None else ""
        colour = "" if target.ok else "yellow"
        activity = f"{target.verb.lower()} {age} ago" if target.verb and age else age
        cells = (f"  {target.reason}", str(target.key), activity, "" if target.ok else target.message)
        table.add_row(*(Text(plain(cell), style=colour) for cell in cells))
    yield table
    if len(fits) < len(parent.targets):
        yield Text(f"  ... and {len(parent.targets) - len(fits)} more", style="dim")


def short_age(seconds: float) -> str:
    """Format an age with its largest unit, such as `5s`, `12m`, `3h` or `4d`."""
    whole = max(int(seconds), 0)
    for size, letter in ((86400, "d"), (3600, "h"), (60, "m")):
        if whole >= size:
            return f"{whole // size}{letter}"
    return f"{whole}s"
