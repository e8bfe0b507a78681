"""The names of the states of parents, rollouts and namespaces. All pages take them from here."""

from collections.abc import Collection
from enum import StrEnum
from typing import NamedTuple

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.overview.states import State, parent_standing
from copyhold.policy.rollout.progress import Phase, Requests, WaitingFor


class Name(StrEnum):
    """The most urgent comes first. Failed and Waiting are also the urgencies of findings and the states of targets."""

    FAILED = "Failed"
    WAITING = "Waiting"
    DRIFTED = "Drifted"
    PROGRESSING = "Progressing"
    DELETING = "Deleting"
    CORDONED = "Cordoned"
    UNKNOWN = "Unknown"
    READY = "Ready"
    EMPTY = "No targets"

    @property
    def rank(self) -> int:
        """The key that sorts the most urgent first."""
        return _RANKS[self]


_RANKS = {name: rank for rank, name in enumerate(Name)}


class Alarm(NamedTuple):
    """A finding that needs a user: Failed or Waiting. It may know only some of its `namespaces`, or none."""

    name: Name
    namespaces: tuple[str, ...] = ()
    is_whole_parent: bool = False


def parent_name(parent: Parent, alarms: Collection[Alarm]) -> Name:
    """The findings decide first, so that a parent has the same state as on the overview."""
    if alarms:
        return min((alarm.name for alarm in alarms), key=lambda name: name.rank)
    if parent.deleting:
        return Name.DELETING
    if parent.cordoned:
        return Name.DRIFTED if drift_of(parent).get("status") == "True" else Name.CORDONED
    return Name.READY if parent_standing(parent).state is State.APPLIED else Name.PROGRESSING


def rollout_name(parent: Parent) -> str:
    """The state of the present rollout. Its phase is Progressing even while it waits for a user."""
    rollout = parent.status.get("rollout") or {}
    phase: str = rollout.get("phase", Phase.COMPLETE)
    if phase != Phase.PROGRESSING:
        return result_name(phase)
    if parent.cordoned:
        return Name.CORDONED
    is_paused = Requests.of(parent.annotations).paused and rollout.get("pending")
    return Name.WAITING if is_paused or rollout.get("waitingFor") == WaitingFor.PROMOTION else Name.PROGRESSING


def result_name(result: str) -> str:
    """The state for a result in the history of a rollout."""
    return Name.FAILED if result == Phase.HALTED else result


def drift_of(parent: Parent) -> Manifest:
    """The condition Drifted of a cordoned parent. It is empty before the first comparison."""
    conditions = parent.status.get("conditions") or () if parent.is_paused else ()
    return next((each for each in conditions if each.get("type") == Reason.DRIFTED), {})
