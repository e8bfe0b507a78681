"""What other parents want of the targets and the people that a parent removes."""

from dataclasses import replace

import pytest

from copyhold.apis.problems import Unavailable
from copyhold.manager.reconcile.plan.peers import Peers
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.policy.plan.subjects import Person, Subjects
from copyhold.policy.prune.evidence import Claim
from copyhold.policy.ssa.lineage import Lineage
from copyhold.policy.tenancy import tenancy
from tests.support.build import OTHER, hold, item, parent, record, want
from tests.support.policy.tenancy import space, tenant
from tests.support.pruning import CONTROLLER, ENDED, MAP, NOW, TERMINATING, permit
from tests.support.removals import BROKEN, DATABASE, Read, RemovalScene, binding
from tests.support.stage import group

SOLAR = {"kind": "TenantResource", "namespace": "solar-prod"}
ALICE = Person("User", "alice")
BOB = Person("User", "bob")
WITHDRAWN = Subjects(frozenset({ALICE, BOB}), role="edit")


@pytest.fixture
def scene(monkeypatch):
    return RemovalScene(monkeypatch)


def peers(scene, **fields):
    return Peers(scene.plan_ctx, parent(**fields), NOW)


async def revoked(scene, *sharing):
    """The subjects that may be removed from the bindings `one` and `two`."""
    items = {target.key: item(target, managed_by=tuple(map(hold, sharing))) for target in (binding("one"), binding("two"))}
    return list((await peers(scene).without_granted(dict.fromkeys(items, WITHDRAWN), items)).values())


async def test_a_person_stays_in_a_shared_binding_while_a_parent_that_is_not_deleted_names_them(scene):
    scene.add_peer("deleted", binding("one", "bob"), **TERMINATING)
    scene.add_peer(OTHER, binding("one", "alice"))
    assert await revoked(scene, "deleted", OTHER) == [replace(WITHDRAWN, people={BOB}), WITHDRAWN]


async def test_a_person_stays_for_a_ready_parent_whose_template_computes_the_name_of_the_binding(scene):
    ready = {"conditions": [{"type": "Ready", "status": "True", "observedGeneration": 1}]}
    spec = {"scope": "Tenant", "resources": [group(template="{{ x }}")]}
    scene.add_peer(OTHER, replace(binding("one", "alice"), unit="solar"), spec=spec, status=ready)
    assert await revoked(scene, OTHER) == [replace(WITHDRAWN, people={BOB}), WITHDRAWN]


@pytest.mark.parametrize("sharing", ["unknown", "permit", "broken"])
async def test_all_people_stay_in_a_binding_whose_other_parent_may_name_them(scene, sharing):
    scene.add_parent(permit("permit"))
    scene.add_peer("broken", spec={"resources": [group(template="{{ x }}")]})
    scene.failures["broken"] = [UnitProblem("solar-dev", BROKEN)]
    assert await revoked(scene, sharing) == [Subjects(), Subjects()]


@pytest.mark.parametrize(
    ("desired", "condition", "compared"), [(MAP, True, True), (MAP, False, False), (want(force=True), True, False)]
)
async def test_an_apply_without_force_is_compared_with_each_active_parent(scene, desired, condition, compared):
    active = [scene.add_peer(uid, MAP) for uid in ("one", "two")]
    scene.add_peer("deleted", MAP, **TERMINATING)
    scene.add_peer("cordoned", MAP, spec={"cordoned": True})
    held = tuple(map(hold, scene.cached))
    forced = want("forced", force=True)
    skipped = [
        item(want("new"), managed_by=held),
        item(None, None, record(want("old")), managed_by=held),
        item(forced, None, record(forced), managed_by=held),
    ]
    *_, found = await peers(scene).compare(
        [*skipped, item(desired, None, record(payload="old"), condition=condition, managed_by=held)]
    )
    assert dict(found.desired.peers) == {other.manager: () for other in active if compared}


@pytest.mark.parametrize("home", ["solar-dev", "lunar-dev"])
async def test_a_claim_does_not_name_the_parent_of_another_tenant(scene, home):
    other = scene.add_peer(OTHER, **SOLAR)
    scene.cluster.forbid("dry run")
    claims = await peers(scene, kind="TenantResource", namespace=home).claims(scene.removal(MAP, sharing=[other]))
    title = str(other) if home == "solar-dev" else "a TenantResource of another tenant"
    assert claims == {MAP.key: [Claim(OTHER, title, tenant=True, permitted=False, shares=True)]}


async def test_a_third_parent_claims_a_target_that_a_tenant_shares_without_permission(scene):
    plan = scene.removal(MAP, sharing=[scene.add_peer(OTHER, **SOLAR)])
    scene.add_peer("third", MAP)
    scene.cluster.forbid("dry run")
    claims = await peers(scene).claims(plan)
    assert {claim.parent: claim.permitted for claim in claims[MAP.key]} == {OTHER: False, "third": True}


async def test_a_copy_of_a_target_that_is_removed_too_is_claimed_only_if_it_is_data(scene):
    source = want("source")
    scene.add_peer(OTHER, *(replace(target, lineage=Lineage(via=source.key)) for target in (MAP, DATABASE)))
    claims = await peers(scene).claims(scene.removal(source, MAP, DATABASE))
    assert {key: claim.via for key, [claim] in claims.items()} == {DATABASE.key: source.key}


async def test_a_parent_that_fails_claims_a_target_whose_name_it_may_compute(scene):
    scene.add_peer(OTHER, want("{{ x }}"))
    scene.desired.clear()
    scene.failures[OTHER] = [UnitProblem("solar-dev", BROKEN)]
    [claim] = (await peers(scene).claims(scene.removal(MAP)))[MAP.key]
    assert (claim.rendered, claim.named) == (False, True)


async def test_a_failed_item_claims_only_data(scene):
    scene.add_peer(OTHER, want("{{ x }}"), DATABASE)
    scene.desired.clear()
    scene.failures[OTHER] = [UnitProblem("solar-dev", BROKEN, item="Secret solar-dev/settings")]
    assert set(await peers(scene).claims(scene.removal(MAP, DATABASE))) == {DATABASE.key}


@pytest.mark.parametrize(("key", "claimed"), [("mine", True), ("theirs", False)])
async def test_a_release_waits_only_for_a_parent_that_renders_the_released_fields(scene, key, claimed):
    plan = scene.removal(MAP, sharing=[scene.add_peer(OTHER, want(body={"data": {key: "1"}}))])
    mine, theirs = scene.read(MAP)["metadata"]["managedFields"]
    mine["fieldsV1"]["f:data"] = {"f:mine": {}}
    theirs["fieldsV1"]["f:data"] = {"f:theirs": {}}
    scene.cluster.forbid(f"ConfigMap {CONTROLLER}")
    assert bool(await peers(scene).claims(plan)) is claimed


async def test_a_dry_run_without_an_answer_is_not_repeated_for_the_same_kind_and_namespace(scene):
    targets = want("same"), want(namespace="solar-prod", unit="solar-prod"), DATABASE
    scene.add_peer(OTHER, MAP, *targets, **SOLAR)
    others = peers(scene)
    scene.cluster.problems["dry run"] = Unavailable("the webhook has failed")
    await others.claims(scene.removal(MAP))
    scene.cluster.problems.clear()
    claims = await others.claims(scene.removal(*targets))
    assert [claims[target.key][0].permitted for target in targets] == [None, True, True]


async def test_the_dry_run_for_an_unreadable_target_has_a_version_that_is_still_served(scene):
    scene.add_peer(OTHER, DATABASE, **SOLAR)
    scene.cluster.forbid("get")
    await peers(scene).claims(scene.removal(want("orders", kind="Database", api="example.com/v1beta1")))
    [(manifest, _)] = scene.cluster.checked
    assert manifest["apiVersion"] == "example.com/v1"


@pytest.mark.parametrize(("members", "listed"), [("abcd", list("abcd")), ("abcde", [""])])
async def test_the_parents_of_a_small_tenant_are_listed_by_namespace(scene, members, listed):
    scene.configure(tenancy=tenancy([tenant("solar")], [space(name, of="solar") for name in members]))
    await peers(scene).reaching({"a"})
    of_tenant = [Read("TenantResource", name, metadata=True) for name in listed]
    assert scene.cluster.reads == [Read("GlobalTenantResource", metadata=True), *of_tenant]


async def test_the_newest_version_of_each_parent_is_used_in_the_order_of_names(scene):
    indexed = [scene.add_peer(uid) for uid in "ba"]
    scene.configure(reaching=lambda _names: indexed)
    scene.add_peer("b", generation=2)
    assert [(other.name, other.generation) for other in await peers(scene).reaching({"solar-dev"})] == [("a", 1), ("b", 2)]


async def test_the_condition_of_another_parent_sees_the_time_of_the_reconcile(scene):
    scene.add_peer(OTHER, want(condition=f"now < timestamp('{ENDED}')"))
    assert await peers(scene).claims(scene.removal(MAP)) == {}
