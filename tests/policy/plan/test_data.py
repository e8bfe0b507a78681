"""What keeps data from being deleted: confirmations, sources, contents and the budget."""

from dataclasses import replace

import pytest

from copyhold.apis.meta import MANAGED, ORPHANED, PARENT_PREFIX, Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange
from copyhold.policy.plan.changes import is_harmless
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.budget import Pruned, limit
from copyhold.policy.prune.confirm_settings import ConfirmSettings
from copyhold.policy.prune.containers import (
    Content,
    Stay,
    containers_of,
    creators,
    is_searched,
    why_other_stays,
    why_own_stays,
    why_unrecorded_stays,
)
from copyhold.policy.state.items import records_of, status_items
from copyhold.policy.state.shards import decode, encode
from tests.support.build import ME, OTHER, OWNER, applied, hold, item, live, parent, policy, record, stored, want
from tests.support.evidence import after_gates
from tests.support.policy.data import CLAIM, SPACE, removal
from tests.support.policy.tenancy import WORLD
from tests.support.pruning import ENDED, NOW, permit
from tests.support.stage import config_map, group

ORPHAN, RENDERED, WAITING = Stay
CONFIRMING = policy(confirm_deletion=True)
PAST = "2000-01-01T00:00:00Z"
CONFIRM = {"confirmDeletion": True}
DISPOSABLE, DISPOSE = policy(disposable=True), {"disposable": True}


def rule(*groups):
    return ConfirmSettings(parent(spec={"resources": list(groups)}))


def library(*groups):
    """An owner of the library confirms data only for `confirmDeletion`."""
    owner = parent(spec={"resources": list(groups)})
    return ConfirmSettings(replace(owner, kind=replace(owner.kind, library=True)))


@pytest.mark.parametrize(
    ("stays", "confirms", "confirmed", "reason"),
    [
        ([], False, "", "NotWanted"),
        ([], True, "", "ConfirmationPending"),
        ([], True, "PruneBlocked", "NotWanted"),
        ([], True, "RecreateBlocked", "ConfirmationPending"),
        ([RENDERED], False, "PruneBlocked", "ConfirmationPending"),
        ([RENDERED], True, "ConfirmationPending", "NotWanted"),
        ([RENDERED, WAITING], False, "ConfirmationPending", "ContentsPending"),
        ([RENDERED, ORPHAN], False, "ConfirmationPending", "ContainsOrphan"),
    ],
)
def test_the_contents_and_the_confirmation_decide_a_deletion(stays, confirms, confirmed, reason):
    recorded = record(
        SPACE, policy=policy(confirm_deletion=confirms, disposable=not confirms), change=PendingChange(1, confirmed=confirmed)
    )
    plan = Plan(OWNER, (removal(recorded),))
    contents = {SPACE.key: [Content(SPACE.key, stay, "x") for stay in stays]}
    assert after_gates(plan, contents=contents).reason == reason

    hurried = after_gates(plan, contents=contents, blocks_namespace=True)
    assert hurried.verb == (Verb.REMOVE if reason == "NotWanted" else Verb.ORPHAN)


@pytest.mark.parametrize(
    ("recorded", "data_rule", "confirmed"),
    [
        (record(), rule(), False),
        (record(generated=True), rule(), True),
        (record(CLAIM), rule(), True),
        (record(CLAIM), ConfirmSettings(permit("p")), False),
        (record(CLAIM), library(), False),
        (record(CLAIM), rule(group(CLAIM.manifest, policy=DISPOSE)), True),
        (record(CLAIM, policy=DISPOSABLE), rule(), False),
        (record(CLAIM, policy=DISPOSABLE), rule(group(CLAIM.manifest, policy=DISPOSE)), False),
        (record(CLAIM, policy=DISPOSABLE), rule(group(config_map("other"), policy=CONFIRM)), False),
        (record(CLAIM, policy=DISPOSABLE), rule(group(CLAIM.manifest)), True),
        (record(CLAIM, policy=DISPOSABLE, group_id="a"), rule(group(config_map("other"), name="a")), True),
        (record(policy=CONFIRMING), rule(group(config_map("settings"))), True),
        (record(), rule(group(config_map("settings"), policy=CONFIRM)), True),
        (record(), rule(group(config_map("{{ x }}"), policy=CONFIRM)), True),
        (record(), rule(group(config_map("{{ x }}"), policy=CONFIRM), group(config_map("settings"))), False),
        (record(), rule(group(config_map("other"), policy=CONFIRM)), False),
        (record(group_id="a"), rule(group(config_map("other"), name="a", policy=CONFIRM)), True),
        (record(CLAIM), library(group(config_map("other"), policy=CONFIRM)), True),
        (record(CLAIM, policy=policy(until="2999-01-01T00:00:00Z")), library(group(config_map("other"), policy=CONFIRM)), True),
        (record(CLAIM, policy=policy(until=PAST)), library(group(config_map("other"), policy=CONFIRM)), False),
        (record(CLAIM, policy=policy(until=PAST, confirm_deletion=True)), library(), True),
        (record(CLAIM), library(group(config_map("other"), policy=CONFIRM), group(CLAIM.manifest)), False),
        (record(CLAIM, group_id="a"), library(group(config_map("x"), policy=CONFIRM), group(config_map("y"), name="a")), False),
        (record(CLAIM), library(group(config_map("other"), policy=CONFIRM), group(template="{{ x }}")), True),
    ],
)
def test_the_record_or_the_spec_asks_for_a_confirmation(recorded, data_rule, confirmed):
    assert bool(data_rule.why_needs_confirmation(recorded, NOW)) == confirmed


@pytest.mark.parametrize(
    ("recorded", "waits"),
    [
        (record(CLAIM, basis="shared"), True),
        (record(CLAIM, basis="digest"), True),
        (record(CLAIM, basis="shared", policy=policy(until=ENDED)), False),
        (record(CLAIM), False),
        (record(CLAIM, tenant=""), False),
        (record(basis="digest"), False),
        (record(CLAIM, tenant="deleted"), True),
    ],
)
@pytest.mark.parametrize("left", [True, False])
def test_data_that_had_a_source_waits_whatever_has_withdrawn_it(recorded, left, waits):
    recorded = replace(recorded, policy=replace(recorded.policy, disposable=True))
    decision = after_gates(Plan(OWNER, (removal(recorded),)), has_left=lambda _: left)
    assert decision.reason == (Reason.SOURCE_PENDING if waits else Reason.NOT_WANTED)


@pytest.mark.parametrize(
    ("recorded", "leaving", "removed", "stay"),
    [
        (record(CLAIM), True, True, None),
        (record(CLAIM), True, False, WAITING),
        (record(), False, False, RENDERED),
        (record(uid="", pending=True), False, False, RENDERED),
        (record(uid=""), False, False, None),
        (record(reason=Reason.TERMINATING), True, False, None),
        (record().orphaning(), False, False, ORPHAN),
        (record(CLAIM, created=False), True, True, ORPHAN),
        (record(created=False), True, True, None),
    ],
)
def test_a_target_of_the_same_parent_stays(recorded, leaving, removed, stay):
    assert why_own_stays(recorded, removal(recorded) if removed else None, [recorded.key] * leaving) is stay


@pytest.mark.parametrize(
    ("recorded", "other", "guarded", "stay"),
    [
        (record(), parent(), False, None),
        (record(), parent(), True, RENDERED),
        (record(), parent(spec={"scope": "Tenant"}), False, RENDERED),
        (record(unit=""), parent(), False, RENDERED),
        (record(unit=""), permit("p"), False, None),
        (record(CLAIM), parent(), False, RENDERED),
        (record(CLAIM, gone=ENDED), parent(), False, None),
        (record().orphaning(), parent(), False, ORPHAN),
    ],
)
def test_a_target_of_another_parent_stays(recorded, other, guarded, stay):
    assert why_other_stays(recorded, other, SPACE.key, is_guarded=guarded) is stay


MARKS = {MANAGED: "true", f"{PARENT_PREFIX}{ME}": "created"}


@pytest.mark.parametrize(
    ("target", "found", "known", "stay"),
    [
        (CLAIM, stored(labels={ORPHANED: "true"}), [], ORPHAN),
        (CLAIM, stored(labels={ORPHANED: "true"}, deletionTimestamp=ENDED), [], None),
        (CLAIM, stored(labels={}), [], None),
        (CLAIM, stored(applied(), labels=MARKS), [], RENDERED),
        (CLAIM, stored(applied(), labels=MARKS | {ORPHANED: "true"}), [ME], None),
        (want(), stored(applied(), labels=MARKS), [], None),
        (want(), stored(applied(kind="example.com/store"), labels=MARKS), [], RENDERED),
    ],
)
def test_an_object_without_a_record_stays(target, found, known, stay):
    assert why_unrecorded_stays(target.key, found, SPACE.key, known) is stay


def test_a_custom_resource_is_in_its_namespace_and_in_its_crd():
    store = Key("example.com", "Store", "solar-dev", "x")
    assert [key.name for key in containers_of(store, "stores")] == ["solar-dev", "stores.example.com"]
    others = Key("", "Secret", "", ""), Key("", "Pod", "", ""), Key("events.k8s.io", "Event", "", "")
    assert list(map(is_searched, (store, *others))) == [True, True, False, False]
    assert creators(stored(labels=MARKS | {f"{PARENT_PREFIX}other": "adopted", "state": "created"})) == {ME}


@pytest.mark.parametrize(
    ("deleted", "claims", "earlier", "deletion", "blocked"),
    [
        (12, 12, 0, "Remove", True),
        (12, 24, 0, "Remove", False),
        (10, 10, 0, "Remove", False),
        (1, 2, 10, "Remove", True),
        (12, 12, 0, "Orphan", False),
    ],
)
def test_the_budget_counts_deletions_of_data_by_themselves(deleted, claims, earlier, deletion, blocked):
    data = [record(want(f"c{number}", kind="PersistentVolumeClaim", deletion=deletion)) for number in range(claims)]
    records = {recorded.key: recorded for recorded in (*data, *(record(want(f"m{number}")) for number in range(50)))}
    plan = Plan(OWNER, tuple(map(removal, data[:deleted])))
    limited = limit(plan, records, recent=[Pruned(0, earlier, earlier)], confirmed="", expired="", now=1)
    assert len(limited.plan.removals) == (0 if blocked else deleted)


@pytest.mark.parametrize("change", [PendingChange(1, replacement="new"), PendingChange(1, follows=True)])
def test_data_always_counts_against_the_budget(change):
    records = record(change=change), record(CLAIM, change=change), record(generated=True, change=change)
    assert list(map(is_harmless, records)) == [True, False, False]


def test_the_inventory_stores_what_is_at_stake():
    change = PendingChange(1, follows=True, missing=ENDED)
    records = {
        CLAIM.key: record(CLAIM, policy=CONFIRMING, basis="b", change=change),
        want().key: record(generated=True, policy=DISPOSABLE),
    }
    assert records_of(status_items(records.values())) == decode(encode("name", 1, records)) == records


@pytest.mark.parametrize(
    ("recorded", "mark", "labelled"),
    [
        (record(CLAIM).orphaning(), "created", True),
        (record(CLAIM, policy=CONFIRMING), "created", True),
        (record(CLAIM), "created", True),
        (record(CLAIM, policy=DISPOSABLE), "created", False),
        (record(CLAIM).orphaning(), "adopted", False),
        (record().orphaning(), "created", False),
    ],
)
def test_protected_data_gets_a_label_if_another_parent_could_delete_it(recorded, mark, labelled):
    leaving = decide(item(None, live(hold()), recorded, managed_by=(hold(OTHER, mark),)), OWNER)
    assert after_gates(Plan(OWNER, (leaving,))) == replace(leaving, labels_orphan=labelled)


@pytest.mark.parametrize(
    ("recorded", "past", "deleted", "reason"),
    [
        (record(CLAIM, policy=DISPOSABLE), {"orphaned": True}, None, "ConfirmationPending"),
        (record(CLAIM, policy=DISPOSABLE), {"taken_from": "kubectl"}, None, "NotWanted"),
        (record(), {"orphaned": True}, None, "NotWanted"),
        (record(), {"taken_from": "kubectl"}, None, "ConfirmationPending"),
        (record(), {"taken_from": "kubectl"}, ENDED, "TargetsLeftBehind"),
        (record(), {"taken_from": "kubectl", "controller": ME}, None, "ConfirmationPending"),
        (record(), {"taken_from": "kubectl", "controller": ME}, ENDED, "NotWanted"),
    ],
)
def test_older_data_needs_a_confirmation_unless_kubernetes_deletes_it_with_the_parent(recorded, past, deleted, reason):
    plan = Plan(OWNER, (decide(item(None, replace(live(hold()), **past), recorded), OWNER),))
    assert after_gates(plan, parent=parent(deletionTimestamp=deleted)).reason == reason


def test_a_namespace_with_an_orphan_is_recorded_as_an_orphan_and_names_it():
    decision = after_gates(
        Plan(OWNER, (removal(record(SPACE)),)), contents={SPACE.key: [Content(SPACE.key, ORPHAN, "the claim")]}
    )
    assert decision.item.record == record(SPACE).orphaning()
    assert "the claim must stay" in decision.message


def test_data_waits_for_the_return_of_a_terminating_tenant():
    world = replace(WORLD, tenants={"solar": {"metadata": {"name": "solar", "deletionTimestamp": ENDED}}})
    assert after_gates(Plan(OWNER, (removal(record(CLAIM)),)), tenancy=world).reason == Reason.SOURCE_PENDING
