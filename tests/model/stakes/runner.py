"""Runs a history, checks the three rules after each change, and then follows the remedies in the status."""

from contextlib import nullcontext
from itertools import zip_longest

from copyhold.apis.meta import CONFIRM_PRUNE
from tests.model.oracle import Oracle
from tests.model.runner import Failure
from tests.model.stakes.access_rule import AccessRule
from tests.model.stakes.cluster import Cluster
from tests.model.stakes.data_rule import DataRule
from tests.model.stakes.ledger import MINUTE, Ledger
from tests.model.stakes.replica import Replica
from tests.model.stakes.steps import EDITS, after
from tests.model.stakes.wait_rule import hidden_waits, remedy, unfinished
from tests.model.steps import show
from tests.support.stage import Stage

PAUSE = MINUTE + 5
"""The seconds that pass after each burst."""

CONFIRMATIONS = 8
"""No parent has this many things to confirm at one moment."""

ROUNDS = 25
"""How often the user follows the status. That takes less than the hour after which the delete budget is full again."""


def run(api, access, history, *, generated_roles=False):
    """Run a history on a new stage. Returns its first Failure, or None."""
    stage = Stage(api, access)
    played = []
    try:
        play = Play(stage, generated_roles=generated_roles)
        for burst in history:
            played.append(burst)
            play.perform(burst)
            play.pause()
        play.follow_remedies()
    except AssertionError as error:
        return Failure(played, "\n".join([str(error), *getattr(error, "__notes__", ())]))
    except Exception as error:
        error.add_note(f"in the history: {show(played)}")
        raise
    finally:
        stage.stack.close()  # without a controller, the stage does not wait for its parents
        stage.close()
    return None


class Play:
    """One history. A broken rule raises AssertionError."""

    def __init__(self, stage, *, generated_roles):
        self._cluster = Cluster(stage, generated_roles=generated_roles)
        stage.stack.callback(self._cluster.close)
        self._replica = Replica(stage)
        self._oracle = Oracle(stage, self._replica.clock, self._cluster.kinds)
        self._ledger = Ledger()
        self._data = DataRule(self._ledger)
        self._access = AccessRule(self._ledger)
        self._observe()

    def perform(self, burst):
        """The controller rests before each request, so that it never acts on a read that a step has overtaken."""
        ledger = self._ledger
        for step, following in zip_longest(burst, burst[1:]):
            ledger.world = self._replica.world = after(ledger.world, step)
            ledger.step_times.setdefault(step, ledger.now)
            if step[0] == "pass":
                self._pass(int(step[1]))
            elif step[0] == "confirm":
                self._confirm(step[1])
            elif step[0] == "stop":
                self._replica.manager.stop()
            elif not _is_one_request(step, following):
                self._send(step)

    def pause(self):
        """Let a minute pass, and check that each remaining wait is visible."""
        ledger = self._ledger
        if not self._oracle.has_predicted:
            self._oracle.predict()
        self._pass(PAUSE)
        _check(*self._access.unreported(), *hidden_waits(ledger))
        _check(*self._oracle.differences(is_healthy=_is_healthy(ledger), has_waited=False, is_late=_is_late(ledger)))
        for source in {"source", "tenant"} - ledger.world.missing:  # the controller may not notice a shorter return
            ledger.step_times.pop(("vanish", source), None)

    def follow_remedies(self):
        """End the outages, and do what each status says until every parent is Ready or deleted."""
        ledger = self._ledger
        followed = []
        try:
            self.perform([("outage", space, "off") for space in sorted(ledger.world.outages)])
            while any(unfinished(ledger)) and len(followed) < ROUNDS:
                followed.append([])
                for word in ledger.world.parents:
                    steps = remedy(ledger, word) if word in ledger.snapshot.reports else []
                    followed[-1] += steps
                    self.perform(steps)
                self.pause()
            _check(*unfinished(ledger))
        except AssertionError as error:
            error.add_note(f"after the remedies: {show(followed).rstrip('; ') or 'none'}")
            raise

    def _send(self, step):
        self._oracle.forget()
        with nullcontext() if step[0] in ("pin", "unpin") else self._oracle.before_requests(self._cluster):
            self._cluster.perform(step, self._ledger.world, self._ledger.snapshot)
        self._observe()

    def _confirm(self, word):
        """Confirm each digest as soon as it appears, as a script would."""
        ledger = self._ledger
        for _ in range(CONFIRMATIONS):
            report = ledger.snapshot.reports.get(word)
            if report is None or not report.offer(CONFIRM_PRUNE):
                return
            ledger.confirm(word)
            self._send(("confirm", word))
            if ledger.snapshot.reports.get(word, report).status == report.status:
                return
        _check(f"waits: {word} answers each confirmation with another digest")

    def _pass(self, seconds):
        if not self._replica.manager.alive:
            self._replica.manager.start()
            self._observe()
        end = self._ledger.now + seconds
        while self._ledger.now < end:
            if self._replica.advance(end):
                self._observe()
            else:
                self._judge(self._ledger.snapshot)

    def _observe(self):
        """Kubernetes deletes claims and namespaces in several steps, and the controller may react to each."""
        snapshot = self._ledger.snapshot
        while True:
            earlier = snapshot
            self._replica.rest()
            snapshot = self._cluster.snapshot()
            if snapshot.deletions() == earlier.deletions():
                break
        self._judge(snapshot)

    def _judge(self, snapshot):
        self._ledger.note(self._replica.clock.seconds(), snapshot)
        _check(*self._data.violations(), *self._access.violations())


def _is_healthy(ledger):
    """Whether there is no outage, no late tenancy, no finalizer of another client, and no target that never becomes Ready."""
    groups = (group for parent in ledger.world.parents.values() for group in parent.groups.values())
    is_pinned = any(found.pinned for found in ledger.snapshot.objects.values())
    never_ready = any(group.value == "bad" or "wait" in group.policy for group in groups)
    return not (ledger.world.outages or _is_late(ledger) or is_pinned or never_ready)


def _is_late(ledger):
    """The delete budget may then count too much."""
    return bool(ledger.world.lags.get("namespaces") or ledger.world.lags.get("tenants"))


def _is_one_request(step, following):
    return following is not None and {step[0], following[0]} <= EDITS and step[1] == following[1]


def _check(*violations):
    if violations:
        raise AssertionError(violations[0])
