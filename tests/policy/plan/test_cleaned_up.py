"""When a deleted Job with `ttlSecondsAfterFinished` is created again."""

from dataclasses import replace

import pytest

from copyhold.apis.reasons import Reason
from copyhold.policy.kube.jobs import Ending, ending_of
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Verb
from copyhold.policy.plan.postponing.finished_jobs import unless_cleaned_up
from copyhold.policy.state.records import settle
from tests.support.build import OWNER, entry, item, record, want

RUNNING = {"ok": False, "reason": Reason.PROGRESSING}


def job(wait=False, **spec):
    """A desired Job."""
    desired = want(kind="Job", api="batch/v1", wait=wait)
    return replace(desired, manifest=desired.manifest | {"spec": {"ttlSecondsAfterFinished": 0} | spec})


def decided(desired, known, seen):
    """The decision about the absent Job, if the watch has seen this ending."""
    return unless_cleaned_up(decide(item(desired, None, known), OWNER), lambda _uid: seen, {})


@pytest.mark.parametrize(
    ("desired", "known", "seen", "verb", "reason"),
    [
        (job(), {}, Ending.FAILED, Verb.SKIP, Reason.CLEANED_UP),
        (job(), {}, Ending.UNKNOWN, Verb.SKIP, Reason.CLEANED_UP),
        (job(), {}, Ending.UNFINISHED, Verb.CREATE, Reason.MISSING),
        (job(), {"payload": "older"}, Ending.COMPLETE, Verb.CREATE, Reason.CHANGED),
        (job(), {"uid": ""}, Ending.UNKNOWN, Verb.CREATE, Reason.MISSING),
        (job(suspend=True), {}, Ending.FAILED, Verb.CREATE, Reason.MISSING),
        (job(wait=True), RUNNING, Ending.COMPLETE, Verb.SKIP, Reason.CLEANED_UP),
        (job(wait=True), RUNNING, Ending.FAILED, Verb.SKIP, Reason.UNHEALTHY),
        (job(wait=True), RUNNING, Ending.UNKNOWN, Verb.SKIP, Reason.PROGRESSING),
        (job(wait=True), {}, Ending.UNKNOWN, Verb.SKIP, Reason.CLEANED_UP),
        (job(wait=True), {"ok": False, "reason": Reason.UNHEALTHY}, Ending.UNKNOWN, Verb.SKIP, Reason.UNHEALTHY),
    ],
)
def test_the_decision_survives_a_restart(desired, known, seen, verb, reason):
    first = decided(desired, record(desired, **known), seen)
    again = decided(desired, first.item.record if first.writes else settle(first, OWNER), Ending.UNKNOWN)
    assert (first.verb, first.reason) == (again.verb, again.reason) == (verb, reason)


@pytest.mark.parametrize(
    ("status", "ending"),
    [
        (("conditions", "completionTime", "succeeded"), Ending.COMPLETE),
        (("conditions", "failed"), Ending.FAILED),
        (("conditions", "active"), Ending.UNFINISHED),
        (("startTime", "failed"), Ending.UNFINISHED),
        ((), Ending.UNFINISHED),
    ],
)
def test_job_result_is_read_from_managed_fields(status, ending):
    fields = {"f:status": {f"f:{name}": {} for name in status}}
    assert ending_of({"managedFields": [entry("kube-controller-manager", fields, subresource="status")]}) is ending
    assert ending_of({}) is Ending.UNKNOWN
