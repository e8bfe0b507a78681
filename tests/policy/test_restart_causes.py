"""Which writes bring new data for `policy.restart`, and what the plan says about them."""

from dataclasses import replace

import pytest

from copyhold.apis.reasons import Reason
from copyhold.apis.restart import Restart
from copyhold.apis.rotation import Rotation
from copyhold.policy.plan.decision import Decision, Item, Verb
from copyhold.policy.restart.forecast import Use, pull_secret_warnings, restart_note
from copyhold.policy.restart.new_data import Effect, before_write, data_digest, effect_of, takeover_effect
from tests.support.build import ME, live, record, want
from tests.support.rotation import user_of

SECRET = want("db", kind="Secret", restart=True)
SAME = record(SECRET, restart=Restart(data_digest(SECRET)))
OTHER = record(SECRET, restart=Restart("other"))


def decision(verb, recorded, **fields):
    return Decision(Item(SECRET.key, SECRET, None if verb is Verb.CREATE else live(), recorded), verb, Reason.CHANGED, **fields)


@pytest.mark.parametrize(
    ("decided", "expected"),
    [
        pytest.param(decision(Verb.APPLY, OTHER), Effect.CHANGES, id="new data"),
        pytest.param(decision(Verb.CREATE, OTHER), Effect.CHANGES, id="generated again"),
        pytest.param(decision(Verb.CREATE, None), Effect.CREATES, id="a create"),
        pytest.param(decision(Verb.ADOPT, None), Effect.TAKES_OVER, id="an adoption"),
        pytest.param(decision(Verb.ADOPT, replace(SAME, uid="")), Effect.TAKES_OVER, id="an adoption after a conflict"),
        pytest.param(decision(Verb.APPLY, SAME), Effect.NOTHING, id="a repair"),
        pytest.param(decision(Verb.CREATE, SAME), Effect.NOTHING, id="a repair after a deletion"),
        pytest.param(decision(Verb.APPLY, None, lost_entry_of=ME), Effect.NOTHING, id="a restore"),
        pytest.param(decision(Verb.APPLY, record(SECRET)), Effect.NOTHING, id="restart is set"),
        pytest.param(decision(Verb.APPLY, OTHER, metadata_only=True), Effect.NOTHING, id="the condition is false"),
    ],
)
def test_the_effect_of_a_write_is_recorded_before_it(decided, expected):
    assert effect_of(decided) is expected
    stored = before_write(decided, decided.item.record or record(SECRET, uid=""))
    assert (stored is None) == (expected is Effect.NOTHING)
    if stored:  # after a crash, the object exists and has the data
        assert effect_of(decision(Verb.APPLY, stored)) is (Effect.CREATES if expected is Effect.CREATES else Effect.CHANGES)


@pytest.mark.parametrize(("value", "expected"), [("1", Effect.NOTHING), ("2", Effect.CHANGES)])
def test_a_secret_that_was_generated_before_restart_was_set_is_compared_with_its_live_data(value, expected):
    generated = replace(SECRET, rotation=Rotation(live_data={"a": value}))
    assert effect_of(Decision(Item(SECRET.key, generated, live(), record(SECRET)), Verb.APPLY, Reason.CHANGED)) is expected


@pytest.mark.parametrize(
    ("data", "merged", "inherited"),
    [
        ({"a": "1"}, Effect.NOTHING, Effect.NOTHING),
        ({"a": "2"}, Effect.CHANGES, Effect.CHANGES),
        ({}, Effect.CHANGES, Effect.CHANGES),
        ({"a": "1", "b": "1"}, Effect.NOTHING, Effect.CHANGES),
    ],
)
def test_a_takeover_compares_the_live_data(data, merged, inherited):
    assert [takeover_effect(SECRET, {"data": data}, inherits=inherits) for inherits in (False, True)] == [merged, inherited]


def test_an_object_that_cannot_be_read_restarts_like_a_new_one():
    assert takeover_effect(SECRET, None, inherits=False) is Effect.CREATES


@pytest.mark.parametrize(("ready", "words"), [(1, "the new data restarts 1"), (0, "a later change of the data restarts 2")])
def test_the_plan_of_a_create_counts_the_workloads_with_a_ready_pod(ready, words):
    workloads = [user_of("db", namespace="shop") | {"status": {"readyReplicas": ready}}, user_of("db", namespace="blog")]
    uses = [Use(workload, SECRET, Effect.CREATES) for workload in workloads]
    assert restart_note(uses, changes_data=False, is_complete=True).startswith(words)


@pytest.mark.parametrize(
    ("wait", "names", "is_used", "words"),
    [
        (False, ["registry"], False, "only with policy.wait"),
        (True, ["registry"], False, "set imagePullPolicy: Always"),
        (True, [], False, "at most a ServiceAccount or admission names it"),
        (True, ["registry"], True, ""),
    ],
)
def test_the_plan_says_why_no_restart_tests_a_pull_secret(wait, names, is_used, words):
    secret = want("registry", kind="Secret", body={"type": "kubernetes.io/dockerconfigjson"}, restart=True, wait=wait)
    workload = user_of(namespace=secret.key.namespace)
    workload["spec"]["template"]["spec"]["imagePullSecrets"] = [{"name": name} for name in names]
    uses = [Use(workload, secret, Effect.NOTHING)] * is_used
    found = list(pull_secret_warnings([secret, SECRET], uses, {secret.key.namespace: [workload]}))
    assert [words in warning for warning in found] == [True] * bool(words)
