"""The end of a group of the Python library, in its records."""

from datetime import UTC, datetime, timedelta

import pytest

from copyhold.apis.intent import Deletion, Group, Policy
from copyhold.apis.meta import Ref
from copyhold.apis.record import Record
from copyhold.policy.prune.expiry import has_ended, revocable, seconds_left, with_ends
from copyhold.policy.rollout import target_digests
from copyhold.policy.state.shards import decode, encode
from tests.support import build
from tests.support.pruning import BINDING, MAP

NOW = datetime(2030, 1, 1, 12, tzinfo=UTC)
EARLIER, AT, LATER = "2030-01-01T11:00:00Z", "2030-01-01T12:00:00Z", "2030-01-01T12:00:00.500000Z"
MANIFEST = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "namespace": "shop"}}


def records(until):
    """The inventory of one ConfigMap."""
    record = Record(Ref.of(MANIFEST), "configmaps", False, "", "", policy=Policy(until=until))
    return {record.key: record}


@pytest.mark.parametrize(
    ("recorded", "groups", "ended"),
    [
        (AT, [], True),
        (LATER, [], False),
        ("", [AT], True),
        (EARLIER, [LATER], False),
        (EARLIER, [""], False),
        (EARLIER, [LATER, EARLIER], False),
        (LATER, [EARLIER, ""], False),
    ],
)
def test_a_target_ends_with_its_group_or_else_at_its_recorded_time(recorded, groups, ended):
    given = [Group("a", Policy(until=until), rendered=(MANIFEST,)) for until in groups]
    [record] = with_ends(records(recorded), given, NOW).values()
    assert (has_ended(record.policy, NOW), record.policy.deletion) == (ended, Deletion.REMOVE)


@pytest.mark.parametrize(("ends", "took", "left"), [(["", EARLIER, AT], 0, None), ([LATER, AT], 0, 0.5), ([LATER], 1, 0.0)])
def test_the_next_call_is_due_at_the_first_end_that_this_call_has_not_handled(ends, took, left):
    assert seconds_left([Policy(until=until) for until in ends], NOW, NOW + timedelta(seconds=took)) == left


def test_a_target_record_stores_the_end():
    """A large inventory is stored in TargetRecords and not in the status."""
    assert decode(encode("name", 1, records(LATER))) == records(LATER)


def test_the_end_is_not_in_the_digests_that_a_rollout_stores():
    """Another digest of the same policy would count as an edit after an upgrade."""
    assert target_digests._policy_digest(Policy(condition="true", merge_lists=(".a",))) == "ef3e1d8a179467fe"


CLAIM = build.want(kind="PersistentVolumeClaim")
ORPHAN, CONFIRM = {"deletion": "Orphan"}, {"confirm_deletion": True}


@pytest.mark.parametrize(
    ("target", "until", "recorded", "groups", "result"),
    [
        pytest.param(BINDING, LATER, ORPHAN, [ORPHAN], {}, id="temporary access is never orphaned"),
        pytest.param(MAP, AT, ORPHAN, [{}], {}, id="configuration follows its ended group"),
        pytest.param(MAP, LATER, ORPHAN, [{}], ORPHAN, id="Orphan stays before the end"),
        pytest.param(CLAIM, AT, ORPHAN, [{}], ORPHAN, id="data keeps its recorded Orphan"),
        pytest.param(MAP, AT, {}, [ORPHAN, {}], ORPHAN, id="Orphan wins between two groups"),
        pytest.param(CLAIM, AT, {}, [CONFIRM], CONFIRM, id="ended data needs its confirmation"),
        pytest.param(MAP, AT, CONFIRM, [CONFIRM], {}, id="other ended targets do not"),
        pytest.param(MAP, LATER, CONFIRM, [CONFIRM], CONFIRM, id="before the end they do"),
    ],
)
def test_the_end_of_a_group_protects_data_but_not_access(target, until, recorded, groups, result):
    """Each group also has an invalid manifest, which must not prevent the end."""
    given = [Group("a", build.policy(until=until, **rules), rendered=({}, target.manifest)) for rules in groups]
    inventory = {target.key: build.record(target, policy=build.policy(**recorded))}
    assert with_ends(inventory, given, NOW)[target.key].policy == build.policy(until=until, **result)


@pytest.mark.parametrize(
    ("target", "until", "rules", "pruned"),
    [(BINDING, AT, {}, True), (BINDING, LATER, {}, False), (MAP, AT, ORPHAN, False), (CLAIM, AT, {}, False)],
)
def test_a_failed_call_prunes_ended_targets_except_data_and_orphans(target, until, rules, pruned):
    inventory = {target.key: build.record(target, policy=build.policy(until=until, **rules))}
    assert revocable(inventory, NOW) == (inventory if pruned else {})
