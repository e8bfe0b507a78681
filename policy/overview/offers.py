"""Decides which action on a parent a page offers, and identifies the state that the user has reviewed."""

from collections.abc import Callable, Mapping
from typing import NamedTuple

from copyhold.apis.kind import Parent
from copyhold.apis.meta import PAUSE_ROLLOUT, RESUME_ROLLOUT
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.policy.agenda.requests import gets_answers, takes_requests
from copyhold.policy.rollout.progress import Progress
from copyhold.policy.rollout.steering import Action, is_current, pause, promote, resume, stored_progress
from copyhold.policy.ssa.fields import at
from copyhold.policy.ssa.payload import digest_of

STEERING: Mapping[str, Callable[[Parent], Action]] = {"promote": promote, "pause": pause, "resume": resume}


class Offer(NamedTuple):
    """An action. Its `revision` changes with anything that the user would have to review again."""

    action: Action
    revision: str

    @property
    def accepts_failures(self) -> bool:
        """Whether it sends a failed change to further units."""
        return RESUME_ROLLOUT in self.action.annotations


def offer(parent: Parent, verb: str) -> Offer:
    """Raises Blocked if the action has no effect now. The revision of a pause stays while the waves of its change advance."""
    progress = stored_progress(parent)
    is_pause = STEERING[verb] is pause
    if not is_pause and not is_current(parent):
        raise Blocked(Reason.WAITING, f"{parent}: the controller has not processed the latest change: check that it runs")
    action = STEERING[verb](parent)
    if not action.annotations:
        raise Blocked(Reason.WAITING, f"{parent}: {action.message}")
    wait = [] if is_pause else _wait(parent, progress)
    return Offer(action, digest_of([parent.uid, progress.digests.rendered, dict(action.annotations), wait]))


def check_takes_request(parent: Parent) -> None:
    """Raise Blocked if no controller would answer a request to reconcile."""
    if not takes_requests(parent):
        raise Blocked(Reason.INVALID, f"{parent} takes no request to reconcile: choose a TenantResource or GlobalTenantResource")
    if parent.status and not gets_answers(parent):
        fault = f"{parent} has the status of a release that answers no request to reconcile"
        raise Blocked(Reason.WAITING, f"{fault}: upgrade the CRDs and the controller")


def _wait(parent: Parent, progress: Progress) -> list[object]:
    """Each pause has the same annotation, so its entry in managedFields tells it from an earlier one."""
    path = "fieldsV1", "f:metadata", "f:annotations", f"f:{PAUSE_ROLLOUT}"
    pauses = [entry for entry in parent.object["metadata"].get("managedFields") or () if at(entry, path) is not None]
    return [parent.generation, progress.summary.next_stage, sorted(progress.pending), sorted(progress.failures), pauses]
