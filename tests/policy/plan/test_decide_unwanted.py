"""How an unwanted target is pruned if it has a finalizer, an annotation that keeps it, or an earlier parent."""

from dataclasses import replace

import pytest

from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.ssa.retention import Retention
from copyhold.policy.stakater.plan_hooks import UNKNOWN_POLICY
from tests.support.build import INSTANCE, ME, OTHER, OWNER, SHARED_MANAGER, hold, item, live, parent, record, want
from tests.support.pruning import MAP, Scene

OF_INSTANCE = hold(manager_prefix=SHARED_MANAGER)


@pytest.mark.parametrize("holds", [(OF_INSTANCE,), ()])
def test_an_instance_removes_its_terminating_target_even_without_managed_fields(holds):
    target = item(None, live(*holds, terminating=True, finalizers=(INSTANCE.finalizer,)), record())
    assert decide(target, INSTANCE) == Decision(
        target, Verb.REMOVE, Reason.TERMINATING, created=True, lost_entry_of="" if holds else ME
    )


def test_an_instance_keeps_a_target_that_has_lost_its_finalizer_and_its_managed_fields():
    assert decide(item(None, live(), record()), INSTANCE).reason == Reason.REPLACED


@pytest.mark.parametrize(
    ("owner", "retention", "verb", "reason", "message"),
    [
        (INSTANCE, Retention.KEEP, Verb.ORPHAN, Reason.NOT_WANTED, ""),
        (INSTANCE, Retention.INVALID, Verb.ORPHAN, Reason.INVALID_DELETION_POLICY, UNKNOWN_POLICY),
        (OWNER, Retention.KEEP, Verb.REMOVE, Reason.NOT_WANTED, ""),
    ],
)
def test_the_annotation_keeps_only_the_target_of_an_instance(owner, retention, verb, reason, message):
    target = item(None, replace(live(hold(), OF_INSTANCE), retention=retention), record())
    assert decide(target, owner) == Decision(target, verb, reason, message, created=True)


@pytest.mark.parametrize(("held", "reason"), [((hold(OTHER),), Reason.HELD_BY_ANOTHER), ((), Reason.CLUSTER_OBJECT)])
def test_a_needed_object_is_released_and_still_counts_as_created(held, reason):
    target = item(None, live(hold()), record(want("default", kind="ServiceAccount")), managed_by=held)
    assert decide(target, OWNER) == Decision(target, Verb.RELEASE, reason, created=True)


@pytest.mark.parametrize("namespace", [True, False])
def test_a_terminating_target_reports_what_it_waits_for(namespace):
    target = item(None, live(hold(), terminating=not namespace), record(), namespace_terminating=namespace)
    assert ("until the object is deleted" if namespace else "is being deleted") in decide(target, OWNER).message


@pytest.mark.parametrize(("name", "verb", "former"), [("baseline", Verb.REMOVE, OTHER), ("another", Verb.RELEASE, ME)])
def test_a_predecessor_of_the_same_name_does_not_keep_a_restored_target(name, verb, former):
    restored = observe(Scene().add_target(MAP, parent(name, uid=OTHER)))
    owner = replace(OWNER, title="GlobalTenantResource//baseline")
    decision = decide(item(None, restored, record(), managed_by=restored.holdings), owner)
    assert (decision.verb, decision.lost_entry_of) == (verb, former)
