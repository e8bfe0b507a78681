"""The removal rule, and the pure facts that it is based on."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from copyhold.apis.intent import Deletion, Group, Query, ScopeKind
from copyhold.apis.problems import QuotaExceeded
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, PendingChange
from copyhold.policy.kube.contents import is_stateless, keeps_claims
from copyhold.policy.kube.quota import fits_instead
from copyhold.policy.plan.changes import number_plan
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.subjects import Replacements
from copyhold.policy.prune.evidence import Claim
from copyhold.policy.prune.orphaning import guess
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.render.mentions import Mention, Mentions
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.ssa.agreement import differences, disputed
from copyhold.policy.state.items import records_of, status_items
from copyhold.policy.state.shards import decode, encode
from copyhold.policy.write.recreation import may_recreate
from tests.support.build import OWNER, hold, item, live, parent, record, ref, want
from tests.support.evidence import after_gates
from tests.support.policy.bindings import ALICE, BOB, binding
from tests.support.policy.removal_guards import CASCADE_ORPHAN, index, judged
from tests.support.policy.tenancy import WORLD, intent
from tests.support.pruning import ENDED
from tests.support.stage import config_map

NOW = datetime(2026, 1, 1, tzinfo=UTC)
MAP, ROLE = want("old"), want("old", kind="RoleBinding", api="rbac.authorization.k8s.io/v1")
DATA = want("old", kind="PersistentVolumeClaim")
GLOBAL, TENANT = Claim("b", "b", tenant=False), Claim("c", "c", tenant=True)
NONE, POSSIBLE, PATTERN, EXACT = Mention


def verdict(target, *failed, owner=OWNER, **facts):
    """The reason for a target that the plan number 5 has withdrawn."""
    withdrawn = record(target, change=PendingChange(5, transfer_since="2026-01-01T00:00:00Z"))
    known = {"records": index(*failed), "now": NOW, "units": {"solar-dev", "other"}, "has_left": lambda _: False}
    return after_gates(Plan(owner, (decide(item(None, live(hold()), withdrawn), owner),)), **known | facts).reason


@pytest.mark.parametrize(
    ("target", "unit", "change", "waits"),
    [
        pytest.param(ROLE, "solar-dev", PendingChange(5, 5, "p"), True, id="the same change"),
        pytest.param(MAP, "solar-dev", PendingChange(6, 6, "p"), True, id="a later change"),
        pytest.param(MAP, "solar-dev", PendingChange(4, 4, "p"), False, id="an earlier change"),
        pytest.param(MAP, "solar-dev", None, False, id="no change"),
        pytest.param(MAP, "solar-dev", PendingChange(5), False, id="another removal"),
        pytest.param(MAP, "solar-dev", PendingChange(5, 4, "p"), True, id="data, and an old failure that has changed"),
        pytest.param(ROLE, "solar-dev", PendingChange(5, 4, "p"), False, id="access, and an old failure that has changed"),
        pytest.param(MAP, "other", PendingChange(5, 5, "p"), False, id="another namespace"),
        pytest.param(MAP, SHARED, PendingChange(5, 5, "p"), True, id="a shared failure"),
        pytest.param(want("old", unit=SHARED), "other", PendingChange(5, 5, "p"), True, id="a shared removal"),
        pytest.param(want("old", unit=""), "other", PendingChange(5, 5, "p"), True, id="another scope"),
    ],
)
def test_a_removal_waits_for_the_failures_of_its_change(target, unit, change, waits):
    failed = record(want("new", unit=unit), ok=False, change=change)
    assert verdict(target, failed) == (Reason.REPLACEMENT_PENDING if waits else Reason.NOT_WANTED)
    assert verdict(target, failed, has_left=lambda _: True) == Reason.NOT_WANTED
    assert verdict(target, failed, owner=replace(OWNER, temporary=True), claims={target.key: [GLOBAL]}) == Reason.NOT_WANTED


@pytest.mark.parametrize(
    ("target", "kind", "claim", "kept"),
    [
        (ROLE, "GlobalTenantResource", GLOBAL, [0, 30, 300]),
        (MAP, "GlobalTenantResource", TENANT, [0]),
        (MAP, "TenantResource", TENANT, [0]),
        (DATA, "TenantResource", TENANT, [0, 30, 300]),
        (DATA, "TenantResource", replace(GLOBAL, rendered=False, named=False), [0, 30]),
        (MAP, "TenantResource", replace(TENANT, permitted=False), []),
        (MAP, "TenantResource", replace(GLOBAL, rendered=False), [0, 30, 300]),
        (MAP, "TenantResource", replace(GLOBAL, rendered=False, named=False), [0]),
        (ROLE, "TenantResource", replace(GLOBAL, rendered=False), [0]),
    ],
)
def test_a_claim_keeps_a_target_for_its_time(target, kind, claim, kept):
    """`kept` lists the seconds at which the target is still kept."""
    facts = {"parent": parent(kind=kind), "claims": {target.key: [claim]}}
    reasons = {at: verdict(target, now=NOW + timedelta(seconds=at), **facts) for at in (0, 30, 300)}
    assert [at for at, reason in reasons.items() if reason == Reason.HANDOVER_PENDING] == kept


@pytest.mark.parametrize(
    ("old", "new", "applied", "names"),
    [
        pytest.param([record(MAP), record(want("x"))], want("new"), False, ["new", ""], id="one for one"),
        pytest.param([record(MAP)], want("new"), True, [""], id="an existing target"),
        pytest.param([record(want("a-5f7h2k9m"))], want("a-8c4d6g2t"), True, ["a-8c4d6g2t"], id="an existing hash"),
        pytest.param([record(MAP)], want("new", kind="Secret"), False, [""], id="another kind"),
        pytest.param([record(MAP)], want("new", namespace="other"), False, [""], id="another namespace"),
        pytest.param([record(MAP)], want("new", condition="object == null"), False, [""], id="generated data"),
        pytest.param([record(want(kind="Namespace"))], want("new", kind="Namespace"), False, ["new"], id="stateful"),
        pytest.param([record(MAP, change=PendingChange(1, replacement="x"))], want("new"), True, [""], id="withdrawn again"),
        pytest.param(
            [record(MAP, change=PendingChange(1, replacement="x")), record(want("x"))], want("y"), False, ["y", "y"], id="twice"
        ),
    ],
)
def test_a_new_target_replaces_one_target(old, new, applied, names):
    items = [item(new, live(hold()), record(new)) if applied else item(new), *(item(None, live(hold()), one) for one in old)]
    plan = number_plan(Plan(OWNER, tuple(decide(one, OWNER) for one in items)), RecordIndex({one.key: one for one in old}))
    assert [each.item.record.change.replacement for each in plan.removals] == names


def test_a_new_target_replaces_one_of_its_own_item_first():
    old = [record(want(name), item=f"Pod solar-dev/{name}") for name in "abcd"]
    new = [replace(want(f"new-{name}"), item=f"Pod solar-dev/{name}") for name in "xbc"]
    items = [*map(item, new), *(item(None, live(hold()), one) for one in old)]
    plan = number_plan(Plan(OWNER, tuple(decide(one, OWNER) for one in items)), RecordIndex({one.key: one for one in old}))
    assert [each.item.record.change.replacement for each in plan.removals] == ["new-x", "new-b", "new-c", ""]


def test_change_is_stored_in_the_status_and_in_a_target_record():
    records = {one.key: one for one in (record(), record(MAP, change=PendingChange(2, 1, "p", "new", ("b",), "then", "why")))}
    assert records_of(status_items(records.values())) == decode(encode("name", 1, records)) == records


@pytest.mark.parametrize(
    ("api", "kind"),
    [
        ("v1", "PersistentVolume"),
        ("apps/v1", "StatefulSet"),
        ("apiextensions.k8s.io/v1", "CustomResourceDefinition"),
        ("example.com/v1", "Job"),
    ],
)
def test_a_kind_with_data_or_an_unknown_kind_is_not_stateless(api, kind):
    """A custom resource may stand for a database."""
    assert not is_stateless(ref(kind=kind, api=api).key)


@pytest.mark.parametrize(
    ("fields", "mention"),
    [
        ({"targets": (config_map("db-1"),)}, EXACT),
        ({"targets": (config_map("db-1", namespace="other"), config_map("db-2"), config_map("{{ x }}-2"))}, NONE),
        ({"targets": (config_map("db-{{ x }}{{ y }}"),)}, PATTERN),
        ({"targets": (config_map("db-{{ x"),)}, PATTERN),
        ({"copies": (Query("", "v1", "ConfigMap", "platform"),)}, PATTERN),
        ({"copies": (Query("", "v1", "Secret", "platform", "db-1"),)}, NONE),
        ({"template": 'kind: ConfigMap\nmetadata: {name: "db-{{ x }}"}'}, PATTERN),
        ({"template": "kind: ConfigMap\nmetadata: {name: db}"}, POSSIBLE),
    ],
)
def test_the_text_of_a_group_shows_whether_it_may_have_a_target(fields, mention):
    """The target is the ConfigMap db-1."""
    assert Mentions(Group("", **fields))(ref("db-1").key) is mention


@pytest.mark.parametrize(
    ("orphan", "other", "state", "deletion"),
    [
        (PATTERN, NONE, "rendered", Deletion.REMOVE),
        (EXACT, NONE, "rendered", Deletion.ORPHAN),
        (POSSIBLE, NONE, "left", Deletion.REMOVE),
        (PATTERN, POSSIBLE, "left", Deletion.ORPHAN),
        (PATTERN, EXACT, "left", Deletion.REMOVE),
        (EXACT, EXACT, "left", None),
        (POSSIBLE, NONE, "failed", None),
        (POSSIBLE, None, "failed", Deletion.ORPHAN),
    ],
)
def test_an_unrendered_target_is_orphaned_only_if_its_group_is_clear(orphan, other, state, deletion):
    """The result None means that the removal waits."""
    assert guess(orphan, other, failed=state == "failed", left=state == "left") is deletion


@pytest.mark.parametrize(
    ("scope", "namespace", "unit", "tenant", "left"),
    [
        (ScopeKind.NAMESPACE, "free", "free", "solar", True),
        (ScopeKind.NAMESPACE, "", "free", "solar", True),
        (ScopeKind.NAMESPACE, "solar-dev", "solar", "solar", False),
        (ScopeKind.NAMESPACE, "", SHARED, "", False),
        (ScopeKind.TENANT, "free", "deleted", "deleted", True),
        (ScopeKind.TENANT, "solar-dev", "solar-dev", "solar", False),
        (ScopeKind.NONE, "free", "free", "", False),
    ],
)
def test_scope_change_does_not_count_as_leaving(scope, namespace, unit, tenant, left):
    of, one = replace(intent(scope), groups=(Group(""),)), record(want(namespace=namespace, unit=unit), tenant=tenant)
    worlds = WORLD, replace(WORLD, unclear=frozenset({"broken"}))
    assert [departures(of, world, frozenset())(one) for world in worlds] == [left, False]


@pytest.mark.parametrize(
    ("field", "managers", "agreed"),
    [
        (".data.a", "b", True),
        (".data.ab", "b", False),
        (".data", "b", False),
        (".data.a", "b, kubectl", False),
        (".ports[port=1].x", "b", False),
    ],
)
def test_only_fields_on_which_all_managers_agree_are_forced(field, managers, agreed):
    paths = differences({"data": {"a": "2"}, "ports": [1]}, {"data": {"a": "2", "ab": "1"}, "ports": [2]})
    assert (not disputed(replace(MAP, peers=(("b", tuple(paths)),)), {field: managers})) == agreed


CLAIM = {"kind": "PersistentVolumeClaim", "spec": {"storageClassName": "slow", "resources": {"requests": {"storage": "1Gi"}}}}
POD = {"kind": "Pod", "spec": {"containers": [{"resources": {"limits": {"cpu": "1"}}}]}}


@pytest.mark.parametrize(
    ("old", "name", "amounts", "fits"),
    [
        ({"kind": "Job"}, "count/jobs.batch", "1 3 3", True),
        ({"kind": "Job"}, "count/jobs.batch", "1 4 3", False),
        (CLAIM, "requests.storage", "2Gi 1Gi 2Gi", True),
        (CLAIM, "requests.storage", "3Gi 1Gi 2Gi", False),
        (CLAIM, "fast.storageclass.storage.k8s.io/requests.storage", "1Gi 1Gi 1Gi", False),
        ({"kind": "Service", "spec": {"type": "ClusterIP"}}, "services.loadbalancers", "1 1 1", False),
        (POD, "limits.cpu", "1 1 1", True),
        (POD | {"status": {"phase": "Failed"}}, "limits.cpu", "1 1 1", False),
    ],
)
def test_new_object_fits_the_quota_if_the_old_one_frees_enough(old, name, amounts, fits):
    """The amounts are: requested, used, and the limit."""
    assert fits_instead(QuotaExceeded("", {name: tuple(amounts.split())}), old, old) == fits


@pytest.mark.parametrize("policy", ["Retain", "Delete"])
def test_a_stateful_set_keeps_its_claims_unless_it_deletes_them(policy):
    spec = {"persistentVolumeClaimRetentionPolicy": {"whenDeleted": policy}}
    assert keeps_claims({"apiVersion": "apps/v1", "kind": "StatefulSet", "spec": spec}) == (policy == "Retain")


@pytest.mark.parametrize("recorded", Deletion)
@pytest.mark.parametrize("desired", Deletion)
def test_a_target_with_a_desired_or_recorded_orphan_is_not_recreated(desired, recorded):
    target = replace(MAP, policy=replace(MAP.policy, deletion=desired, recreate=True))
    before = record(MAP, policy=replace(MAP.policy, deletion=recorded))
    owner = replace(OWNER, title="GlobalTenantResource//baseline")
    assert may_recreate(decide(item(target, live(hold()), before), owner), owner) == (Deletion.ORPHAN not in (desired, recorded))


VOLUME = want("data", kind="PersistentVolumeClaim", disposable=True)
LONG_OFFERED = PendingChange(5, transfer_since="2000-01-01T00:00:00Z")


@pytest.mark.parametrize(("seconds", "verb"), [(119, Verb.SKIP), (120, Verb.REMOVE)])
def test_data_waits_two_minutes_for_its_source(seconds, verb):
    first = judged(record(VOLUME, change=PendingChange(5), basis="shared"), now=NOW)
    assert (first.reason, first.item.record.change) == (Reason.SOURCE_PENDING, PendingChange(5, missing="2026-01-01T00:00:00Z"))
    assert "until 2026-01-01T00:02:00Z" in first.message
    assert judged(first.item.record, now=NOW + timedelta(seconds=seconds)).verb == verb


@pytest.mark.parametrize(("confirmed", "owner"), [(Reason.PRUNE_BLOCKED, parent()), ("", parent(deletionTimestamp=ENDED))])
def test_a_confirmation_or_the_deletion_of_the_parent_ends_the_wait_for_a_source(confirmed, owner):
    assert judged(record(VOLUME, change=PendingChange(5, missing=ENDED, confirmed=confirmed)), parent=owner).verb == Verb.REMOVE


def test_a_target_waits_for_a_named_failure_until_a_user_confirms_its_removal():
    failed = record(want("new"), ok=False, change=PendingChange(5, 5, "p"))
    facts = {"records": index(failed), "has_left": lambda one: one.unit != "solar-dev"}
    assert str(failed.key) in judged(record(MAP, change=PendingChange(5)), **facts).message
    assert judged(record(MAP, change=PendingChange(5, confirmed=Reason.REPLACEMENT_PENDING)), **facts).verb == Verb.REMOVE
    assert judged(record(MAP), **facts).verb == Verb.REMOVE


@pytest.mark.parametrize(("person", "waits"), [(ALICE, True), (BOB, False)])
def test_a_binding_of_people_waits_only_for_its_own_replacement(person, waits):
    new = binding(person, name="new")
    facts = {"people": {ROLE.key: {ALICE}}, "replacements": Replacements([new]), "has_left": lambda _: False}
    decision = judged(record(ROLE, change=PendingChange(5)), **facts)
    assert (decision.verb == Verb.SKIP) == (str(new.key) in decision.message) == waits


@pytest.mark.parametrize(
    ("target", "blocks", "verb", "reason", "text"),
    [
        (VOLUME, False, Verb.SKIP, Reason.ORPHAN_UNMATCHED, "unclear"),
        (VOLUME, True, Verb.ORPHAN, Reason.TARGETS_LEFT_BEHIND, "delete it if you do not need it"),
        (ROLE, True, Verb.REMOVE, Reason.NOT_WANTED, ""),
    ],
)
def test_a_possible_orphan_does_not_block_the_namespace_of_its_parent(target, blocks, verb, reason, text):
    decision = judged(record(target), unmatched={target.key: "unclear"}, blocks_namespace=blocks)
    assert (decision.verb, decision.reason) == (verb, reason)
    assert text in decision.message


@pytest.mark.parametrize(
    ("recorded", "claim", "remedy", "warns"),
    [
        (record(VOLUME), TENANT, "check the status", True),
        (record(VOLUME), GLOBAL, "check the status", False),
        (record(VOLUME, created=False), TENANT, "check the status", False),
        (record(MAP), replace(TENANT, rendered=False), "correct the rendering", False),
    ],
)
def test_a_handover_names_its_remedy_and_warns_only_if_data_would_be_deleted(recorded, claim, remedy, warns):
    message = judged(recorded, claims={recorded.key: [claim]}).message
    assert remedy in message
    assert ("deleted with its data" in message) == warns


def test_data_waits_without_a_limit_between_two_tenant_resources():
    data = record(VOLUME, change=LONG_OFFERED)
    decision = judged(data, parent=parent(kind="TenantResource"), records=index(data), claims={data.key: [TENANT]})
    assert decision.reason == Reason.HANDOVER_PENDING


def test_the_time_for_a_handover_of_data_starts_after_an_outage_of_the_dry_run():
    data = record(VOLUME, change=LONG_OFFERED)
    during = judged(data, records=index(data), claims={data.key: [replace(TENANT, permitted=None)]})
    assert judged(during.item.record, claims={data.key: [TENANT]}).reason == Reason.HANDOVER_PENDING


def test_a_claim_neither_delays_orphaning_nor_orphans_an_adopted_object():
    claims = {MAP.key: [GLOBAL]}
    assert judged(record(MAP).orphaning(), claims=claims).verb == Verb.ORPHAN
    assert judged(record(MAP, created=False, change=LONG_OFFERED), claims=claims, blocks_namespace=True).verb == Verb.RELEASE


def test_an_object_that_has_replaced_the_target_is_not_orphaned():
    plan = Plan(OWNER, (decide(item(None, live(uid="u2"), record()), OWNER),))
    assert after_gates(plan, parent=CASCADE_ORPHAN) == plan.decisions[0]
