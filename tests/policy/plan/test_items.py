"""The rules that keep the items of `forEach` independent."""

from contextlib import nullcontext
from dataclasses import replace
from hashlib import blake2b
from unittest.mock import Mock

import pytest

from copyhold.apis.intent import Intent, Query, Scope, ScopeKind
from copyhold.apis.meta import Key
from copyhold.apis.parts import MAX_LISTED, is_several, is_shared_with_spec, item_key, part, several, split_part
from copyhold.apis.problems import Problem
from copyhold.apis.record import PendingChange
from copyhold.policy.render.item_digests import ItemDigest, item_digest
from copyhold.policy.render.item_namespaces import check_namespace
from copyhold.policy.render.items import may_replace
from copyhold.policy.render.producers.departure import has_left_tenant
from copyhold.policy.render.producers.failed_items import FailedItems
from copyhold.policy.render.rivals import without_rivals
from copyhold.policy.state.items import records_of, status_items
from copyhold.policy.state.shards import decode, encode
from copyhold.policy.tenancy import Tenancy, Unit
from tests.support.build import record, want
from tests.support.policy.items import INTENT, group, keeps

A, B = "Secret solar-dev/a", "Secret solar-dev/b"


def failing(*items):
    failed = FailedItems()
    for item in items:
        failed.add("solar-dev", item)
    return failed


def rendering(item, value):
    return replace(want("x-d", body={"data": {"v": value}}), item=item)


@pytest.mark.parametrize("key", [Key("", "Node", "", "n"), Key("rbac.authorization.k8s.io", "Role", "a", "x y|z.w")])
def test_a_part_names_its_unit_and_its_item(key):
    unit, item = split_part(part("a", str(key)))
    assert (unit, item_key(item)) == ("a", key)


def test_both_forms_of_the_inventory_store_the_item():
    records = {one.key: one for one in (record(item=A, item_digest="1f"), record(want("other")))}
    assert records_of(status_items(records.values())) == decode(encode("s", 1, records)) == records


@pytest.mark.parametrize(
    ("kind", "value", "shares"), [("Secret", "old", True), ("Secret", "new", False), ("ConfigMap", "new", True)]
)
def test_a_failed_item_does_not_share_the_access_that_another_item_has_changed(kind, value, shares):
    failed = failing(A)
    old, new = (replace(want("x-d", kind=kind, body={"data": {"v": v}}), item=B) for v in ("old", value))
    shared = record(old, item=several([A, B]))
    [accepted], _ = without_rivals([new], {shared.key: shared}, INTENT, failed)
    assert accepted.item == (shared.item if shares else B)


@pytest.mark.parametrize(
    ("rendered", "owner", "failed", "accepted", "refused"),
    [
        ({A: "1"}, None, (), {(A, "1")}, set()),
        ({A: "1", B: "1"}, A, (), {("*", "1")}, set()),
        ({A: "1", B: "2"}, None, (), set(), {A, B}),
        ({A: "1", B: "old"}, A, (), {(A, "1")}, {B}),
        ({A: "1", B: "old"}, "*", (), {("*", "old")}, {A}),
        ({A: "old", "": "1"}, A, (), {("", "1")}, {A}),
        ({A: "1", B: "2"}, "*", (), {("*", "1")}, {B}),
        ({B: "1"}, A, (), {(B, "1")}, set()),
        ({B: "1"}, A, (A,), set(), {B}),
        ({B: "old"}, A, (A,), {("*", "old")}, set()),
        ({B: "1"}, "*", (A,), {("*", "1")}, set()),
        ({B: "old"}, "*", (), {(B, "old")}, set()),
    ],
)
def test_the_item_that_has_a_target_keeps_it(rendered, owner, failed, accepted, refused):
    old = rendering("", "old")
    records = {old.key: record(old, item=owner)} if owner else {}
    winners, losers = without_rivals([rendering(*pair) for pair in rendered.items()], records, INTENT, failing(*failed))
    assert {("*" if is_several(one.item) else one.item, one.manifest["data"]["v"]) for one in winners} == accepted
    assert {one.item for one, _ in losers} == refused


@pytest.mark.parametrize(
    ("new", "follows", "waits"),
    [(A, True, True), ("*", True, True), (B, False, False), ("", True, False), ("", False, True), ("Service a/a", False, True)],
)
def test_a_removal_does_not_wait_for_another_item(new, follows, waits):
    assert may_replace(record(item=new), record(item=A, change=PendingChange(1, follows=follows))) is waits


@pytest.mark.parametrize(
    ("namespace", "stated", "confined", "refusal"),
    [
        ("central", "{{ x }}", False, ""),
        ("kube-system", "kube-system", False, ""),
        ("kube-system", "{{ x }}", False, "cannot choose"),
        ("kube-system", "kube-system{{ x }}", False, "cannot choose"),
        ("copyhold", "{{ x }}", False, "cannot choose"),
        ("solar-prod", "{{ x }}", True, ""),
        ("central", "central", True, "stays inside"),
        ("kube-system", "kube-system", True, "stays inside"),
    ],
)
def test_the_namespaces_of_an_item(namespace, stated, confined, refusal):
    world = Tenancy({}, {}, dict.fromkeys(("solar-prod", "kube-system"), "solar"))
    target = replace(want(namespace=namespace), item=A)
    unit = Unit("solar-dev", "solar", "solar-dev")
    with pytest.raises(Problem, match=refusal) if refusal else nullcontext():
        check_namespace(target, group(namespace=stated), unit, world, frozenset({"copyhold"}), confined=confined)


@pytest.mark.parametrize(
    ("items", "owner", "accepted"),
    [([B], A, {B}), (["Secret other/a"], A, set()), ([A, "Secret other/a"], A, {A}), ([A, "Secret other/a"], None, set())],
)
def test_a_claim_does_not_reach_an_item_of_another_namespace(items, owner, accepted):
    claim = want(kind="PersistentVolumeClaim")
    records = {claim.key: record(claim, item=owner)} if owner else {}
    winners, _ = without_rivals([replace(claim, item=item) for item in items], records, INTENT, failing())
    assert {one.item for one in winners} == accepted


@pytest.mark.parametrize(("heir", "inherits"), [("Secret solar-dev/c", True), ("Secret other/a", False)])
def test_a_claim_of_several_items_stays_in_their_namespace_with_scope_none(heir, inherits):
    claim = want(kind="PersistentVolumeClaim", unit="")
    (shared, _), _ = without_rivals([replace(claim, item=item) for item in (A, B)], {}, INTENT, failing())
    winners, _ = without_rivals([replace(claim, item=heir)], {claim.key: record(claim, item=shared.item)}, INTENT, failing())
    assert bool(winners) is inherits


def test_a_claim_of_several_items_stays_in_their_unit():
    claim = want(kind="PersistentVolumeClaim")
    stranger = replace(claim, item="Secret other/a", unit="other")
    assert without_rivals([stranger], {claim.key: record(claim, item="*")}, INTENT, failing())[0] == []


@pytest.mark.parametrize(("kind", "kept"), [("PersistentVolumeClaim", True), ("Secret", False)])
def test_an_item_that_fails_for_its_new_tenant_keeps_only_its_data(kind, kept):
    intent = Intent((group(),), Scope(ScopeKind.TENANT))
    failed = FailedItems()
    failed.add("wind", A)
    old = record(want(kind=kind, unit="solar"), item=A)
    assert keeps(failed, old, intent) is kept
    assert has_left_tenant(old, intent, Tenancy({}, {"solar-dev": {}}, {"solar-dev": "wind"})) is not kept
    assert not has_left_tenant(old, intent, Tenancy({}, {"solar-dev": {}}, {"solar-dev": "solar"}))


@pytest.mark.parametrize(("scope", "kept"), [(ScopeKind.TENANT, True), (ScopeKind.ALL_NAMESPACES, False)])
def test_a_failed_item_keeps_the_data_of_its_former_unit_after_a_change_to_scope_tenant(scope, kept):
    intent = Intent((group(),), Scope(scope))
    failed = FailedItems()
    failed.add("solar", A)
    assert keeps(failed, record(want(kind="PersistentVolumeClaim", unit="solar-dev"), item=A), intent) is kept


V2 = {"api_version": "v2"}


@pytest.mark.parametrize(
    ("metadata", "query", "shown", "edited"),
    [
        ({}, {}, {}, False),
        ({}, {}, {"spec": 2}, True),
        ({}, {"status": False}, {"status": None}, False),
        ({}, {"status": False}, {"status": None, "spec": 2}, True),
        ({}, V2, {"apiVersion": "v2"}, False),
        ({}, V2, {"status": 2}, True),
        ({"generation": 1}, V2, {"spec": "converted"}, False),
        ({"generation": 1}, V2, {"metadata": {"generation": 2}}, True),
        ({"generation": 1}, V2, {"metadata": {"generation": 1, "labels": {"a": "b"}}}, True),
        ({}, {"kind": "Pod"}, {"spec": 2}, False),
        ({}, {"api_version": "example.com/v1"}, {"spec": 2}, False),
    ],
)
def test_an_edit_of_an_item_is_told_from_one_of_its_query(metadata, query, shown, edited):
    first, manifest = Query("", "v1", "Service", status=True), {"apiVersion": "v1", "metadata": metadata, "spec": 1, "status": 1}
    after = ItemDigest.parse(item_digest(replace(first, **query), manifest | shown))
    assert after.is_edit_of(ItemDigest.parse(item_digest(first, manifest))) is edited
    assert not after.is_edit_of(ItemDigest.parse(""))


@pytest.mark.parametrize(("kind", "digests"), [("Service", 2), ("TenantResource", 1), ("GlobalTenantResource", 1)])
def test_a_status_that_may_store_the_digest_does_not_change_it(kind, digests):
    assert len({item_digest(Query("", "v1", kind, status=True), {"status": {"a": at}}) for at in (1, 2)}) == digests


@pytest.mark.parametrize(
    ("sharers", "related"),
    [([A, B], True), ([several([A, ""]), B], True), ([B, ""], False), ([f"{B}{at}" for at in range(MAX_LISTED + 1)], True)],
)
def test_a_shared_target_waits_only_for_its_own_items(sharers, related):
    shared = record(want("a-d"), item=several(sharers), change=PendingChange(1, follows=True))
    assert keeps(failing(A), shared) is related
    assert may_replace(record(item=A), shared) is related


def test_a_shared_target_is_not_compared_with_each_failed_item(monkeypatch):
    failed, shared = failing(A), record(want("a-d"), item=several([B, ""]))
    monkeypatch.setattr("copyhold.apis.parts.blake2b", hashing := Mock(wraps=blake2b))
    assert not keeps(failed, shared)
    assert not hashing.called


def test_a_failed_item_stays_among_those_of_a_shared_target():
    old = rendering(B, "old")
    (winner,), _ = without_rivals([old], {old.key: record(old, item=several([A, B]))}, INTENT, failing(A))
    assert winner.item == several([A, B])


@pytest.mark.parametrize(("digest", "with_spec"), [("f/2", False), ("", True)])
def test_an_item_from_outside_the_unit_shares_a_role_like_the_spec(digest, with_spec):
    role = want(kind="Role", api="rbac.authorization.k8s.io/v1")
    renderings = [replace(role, item=A, item_digest="f/1"), replace(role, item=B, item_digest=digest)]
    accepted, _ = without_rivals(renderings, {}, INTENT, FailedItems())
    assert [is_shared_with_spec(each.item) for each in accepted] == [with_spec] * 2


@pytest.mark.parametrize("failed", [(), (A,)])
def test_a_shared_target_forgets_its_former_items_unless_one_has_failed(failed):
    old, present = rendering(B, "old"), [B, f"{B}2"]
    records = {old.key: record(old, item=several([A, *present]))}
    winners, _ = without_rivals([rendering(item, "old") for item in present], records, INTENT, failing(*failed))
    assert {each.item for each in winners} == {several([*failed, *present])}


CLAIM, STRANGER = "PersistentVolumeClaim", "Secret other/a"


@pytest.mark.parametrize(
    ("kind", "stored", "rendered", "inherits"),
    [
        pytest.param(CLAIM, {}, {}, False, id="a claim"),
        pytest.param(CLAIM, {"uid": ""}, {}, True, id="a claim that does not exist"),
        pytest.param(CLAIM, {"item": ""}, {}, True, id="from the spec"),
        pytest.param(CLAIM, {}, {"item": ""}, True, id="to the spec"),
        pytest.param(CLAIM, {}, {"item": B, "digest": "new"}, True, id="inside one namespace"),
        pytest.param("Namespace", {}, {}, True, id="identical data"),
        pytest.param("Namespace", {}, {"digest": "new"}, False, id="changed data"),
        pytest.param("ConfigMap", {}, {"digest": "new"}, True, id="configuration"),
        pytest.param(CLAIM, {"item": "*"}, {"unit": "other"}, False, id="of many items, to another unit"),
        pytest.param(CLAIM, {"item": "*"}, {}, True, id="of many items, inside their unit"),
        pytest.param(CLAIM, {"item": "*"}, {"unit": ""}, True, id="of many items, to scope None"),
        pytest.param(CLAIM, {"item": "*", "unit": ""}, {}, True, id="of many items, from scope None"),
        pytest.param(CLAIM, {"item": "*", "unit": "*"}, {}, True, id="of many units"),
        pytest.param("Namespace", {"item": "*"}, {"unit": "other"}, True, id="common data of many items"),
        pytest.param(CLAIM, {"item": "Node n"}, {}, False, id="of a cluster-scoped item"),
    ],
)
def test_what_an_item_inherits_from_a_deleted_one(kind, stored, rendered, inherits):
    old = record(want(kind=kind), **{"item": A} | stored)
    accepted, _ = without_rivals([replace(want(kind=kind), **{"item": STRANGER} | rendered)], {old.key: old}, INTENT, failing())
    assert bool(accepted) is inherits
