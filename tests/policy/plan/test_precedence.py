"""Which of two parents takes precedence, and what follows for the other one."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.reasons import Reason
from copyhold.apis.seen import ConflictBasis
from copyhold.apis.stakater.v2templateinstance import KIND as V2_INSTANCE
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.ownership.precedence import (
    evicts,
    is_restricted,
    managers_to_overwrite,
    may_be_evicted,
    possibly_joinable,
    release_if_locked,
    sharing_note,
    unforceable_conflicts,
)
from copyhold.policy.plan.ownership.ranking import with_ranked_peers
from copyhold.policy.plan.peers import Proof
from copyhold.policy.ssa.origin import Origin
from copyhold.policy.tenancy import Tenancy
from tests.support.build import ME, OTHER, OWNER, hold, item, live, parent, record, want

WANT = want()
LOCAL = replace(OWNER, local=True)
WORLD = Tenancy({}, {}, {"solar-dev": "solar", "solar-prod": "solar", "wind-dev": "wind"})
RUNNER = {"request": {"impersonation": {"namespace": "solar-dev", "name": "runner"}}}


def made(word, uid, namespace="solar-dev"):
    if word == "instance":
        return Parent(V2_INSTANCE, {"metadata": {"name": "x", "namespace": namespace, "uid": uid}})
    if word.endswith("permit"):
        kind = "GlobalResourcePermitTemplate" if word == "global permit" else "ResourcePermitTemplate"
        return parent("x", kind="ResourcePermit", namespace=namespace, uid=uid, spec={"template": {"kind": kind}}, status=RUNNER)
    return parent("x", uid=uid) if word == "global" else parent("x", kind="TenantResource", namespace=namespace, uid=uid)


def rank(me, other, *, home="solar-dev", account="default", exists=True, **holding):
    """The other parent is `higher` or `lower`, with its title."""
    theirs = made(other, OTHER)
    held = replace(hold(), manager=theirs.manager, **{"protects": True, **holding})
    given = item(WANT, live(held), managed_by=(held,) if exists else ())
    found = with_ranked_peers(given, made(me, ME, home), Identity(home, account), lambda _uid: theirs if exists else None, WORLD)
    return "".join(f"{side}: {each.title}" for side in ("higher", "lower") for each in getattr(found, side))


@pytest.mark.parametrize(
    ("me", "other", "details", "expected"),
    [
        ("local", "global", {}, "higher: GlobalTenantResource x"),
        ("local", "global", {"protects": False}, "higher: GlobalTenantResource x"),
        ("local", "global", {"exists": False}, f"higher: the globaltenantresource with UID {OTHER}"),
        ("local", "global", {"exists": False, "protects": False}, ""),
        ("local", "local", {}, ""),
        ("local", "local", {"home": "solar-prod"}, ""),
        ("local", "instance", {}, "higher: TemplateInstance solar-dev/x"),
        ("local", "instance", {"protects": False}, ""),
        ("local", "instance", {"exists": False}, ""),
        ("local", "local permit", {}, "higher: ResourcePermit solar-dev/x"),
        ("local", "local permit", {"mark": "adopted"}, ""),
        ("local", "local permit", {"account": "runner"}, ""),
        ("local", "local permit", {"account": "runner", "home": "solar-prod"}, "higher: ResourcePermit solar-dev/x"),
        ("local", "global permit", {"account": "runner"}, "higher: ResourcePermit solar-dev/x"),
        ("local permit", "local permit", {}, ""),
        ("local permit", "global permit", {"mark": "adopted"}, "higher: ResourcePermit solar-dev/x"),
        ("instance", "local", {"home": "wind-dev"}, "higher: a TenantResource of another team"),
        ("instance", "local", {"home": "no-tenant"}, "higher: a TenantResource of another team"),
        ("instance", "local", {"home": "wind-dev", "protects": False}, ""),
        ("global", "global", {}, ""),
        ("global", "global permit", {}, ""),
        ("global", "local", {}, "lower: TenantResource solar-dev/x"),
        ("global", "local", {"exists": False}, f"lower: the tenantresource with UID {OTHER}"),
        ("global", "local permit", {}, "lower: ResourcePermit solar-dev/x"),
        ("global", "local permit", {"exists": False}, ""),
        ("global permit", "instance", {"home": "wind-dev"}, "lower: TemplateInstance solar-dev/x"),
    ],
)
def test_the_rank_of_another_parent(me, other, details, expected):
    assert rank(me, other, **details) == expected


GUARD = replace(hold(OTHER), protects=True, title="GlobalTenantResource x")
ADOPTING = replace(GUARD, mark="adopted")
FIELDS = replace(GUARD, protection="Fields")
OPEN = replace(GUARD, protects=False)
TENANTS = replace(hold(OTHER, kind="tenantresource"), title="TenantResource solar-dev/x")
NAMESPACE = want("solar-dev", kind="Namespace", namespace="", creation="Merge")


def under(above, desired=WANT, *own, known=None, **facts):
    return item(desired, live(*own, above), known, **{"managed_by": (above,), "higher": (above,), **facts})


@pytest.mark.parametrize(
    ("given", "reason"),
    [
        pytest.param(under(FIELDS, proof=Proof.JOINABLE), Reason.CHANGED, id="Fields"),
        pytest.param(under(OPEN, proof=Proof.JOINABLE), Reason.CHANGED, id="no protection"),
        pytest.param(under(ADOPTING, NAMESPACE), Reason.FOREIGN, id="an adopted Namespace"),
        pytest.param(under(GUARD, NAMESPACE), Reason.PROTECTED, id="a created Namespace"),
        pytest.param(under(GUARD, proof=Proof.JOINABLE, transfer_from=(GUARD.manager,)), Reason.HANDED_OVER, id="an offer"),
        pytest.param(under(GUARD, condition=False), Reason.CONDITION_NOT_MET, id="a false condition"),
        pytest.param(under(GUARD, namespace_terminating=True), Reason.TERMINATING, id="a deleted namespace"),
        pytest.param(under(ADOPTING, WANT, hold(), known=record()), Reason.UNCHANGED, id="its own object"),
        pytest.param(under(ADOPTING, WANT, hold(), known=record(payload="old")), Reason.PROTECTED, id="an edit of its object"),
        pytest.param(
            under(ADOPTING, WANT, hold(mark="adopted"), known=record(created=False)), Reason.PROTECTED, id="both have adopted it"
        ),
        pytest.param(under(GUARD, None, known=record(), proof=Proof.EVICTED), Reason.REPLACED, id="it was evicted"),
        pytest.param(under(GUARD, None, known=record()), Reason.HELD_BY_ANOTHER, id="only an inventory proves that"),
        pytest.param(under(GUARD, None, hold(), known=record(), managed_by=()), Reason.HELD_BY_ANOTHER, id="a deleted guard"),
    ],
)
def test_the_decision_of_a_local_parent(given, reason):
    assert decide(given, LOCAL).reason == reason


def test_a_parent_that_has_only_lost_its_entry_is_not_evicted():
    me = made("local", ME)
    given = under(FIELDS, None, known=record())
    assert may_be_evicted(given, me)
    assert not may_be_evicted(under(OPEN, None, known=record()), me)
    assert not may_be_evicted(replace(given, live=replace(given.live, origins=(Origin(ME, "", created=True),))), me)


@pytest.mark.parametrize(
    ("above", "data", "verb"),
    [(GUARD, False, "Release"), (GUARD, True, "Orphan"), (ADOPTING, False, "Orphan"), (FIELDS, False, "Orphan")],
)
def test_orphaned_fields_do_not_stay_in_an_object_of_the_platform(above, data, verb):
    given = under(above, None, hold(), known=record(want(deletion="Orphan"), generated=data))
    assert release_if_locked(decide(given, LOCAL)).verb == verb


@pytest.mark.parametrize(("force", "expected"), [(True, [".a", ".both"]), (False, [".a", ".b", ".both"])])
def test_neither_force_nor_an_agreement_takes_a_field_of_the_platform(force, expected):
    desired = replace(want(force=force), peers=((OPEN.manager, ()),))
    conflicts = {".a": OPEN.manager, ".b": "kubectl", ".both": f"kubectl, {OPEN.manager}"}
    assert sorted(unforceable_conflicts(Decision(under(OPEN, desired), Verb.APPLY, Reason.CHANGED), conflicts)) == expected


@pytest.mark.parametrize(
    ("owner", "given", "restricted"),
    [
        pytest.param(OWNER, None, False, id="the platform"),
        pytest.param(replace(LOCAL, temporary=True), None, False, id="a permit"),
        pytest.param(replace(LOCAL, temporary=True), under(FIELDS, None, known=record()), False, id="a revocation"),
        pytest.param(replace(LOCAL, temporary=True), item(WANT, live(hold())), False, id="a permit without a guard"),
        pytest.param(replace(LOCAL, temporary=True), under(FIELDS), True, id="the apply of a permit"),
        pytest.param(LOCAL, None, True, id="a local parent"),
        pytest.param(LOCAL, item(WANT, live(hold())), True, id="no other parent is known"),
        pytest.param(LOCAL, item(WANT, live(TENANTS), transfer_from=(TENANTS.manager,)), True, id="an offer of an equal"),
        pytest.param(LOCAL, under(GUARD, transfer_from=(GUARD.manager,)), False, id="an offer of the platform"),
        pytest.param(
            LOCAL,
            under(GUARD, transfer_from=(GUARD.manager,), higher=(GUARD, replace(FIELDS, manager="copyhold.dev/x/third"))),
            True,
            id="a second guard offers nothing",
        ),
    ],
)
def test_only_an_offer_of_the_platform_lifts_the_restriction(owner, given, restricted):
    assert is_restricted(owner, given and Decision(given, Verb.APPLY, Reason.CHANGED)) is restricted


def over(desired, known=None, mine=None, **facts):
    holds = (mine, TENANTS) if mine else (TENANTS,)
    return item(desired, live(*holds), known, **{"managed_by": (TENANTS,), "lower": (TENANTS,), **facts})


def test_the_platform_joins_local_parents_only_if_they_all_offer_the_object():
    second = hold("second", kind="tenantresource")
    given = over(WANT, managed_by=(TENANTS, second, GUARD), lower=(TENANTS, second), transfer_from=(TENANTS.manager,))
    assert possibly_joinable(given) == (GUARD,)
    assert possibly_joinable(given.with_proof(Proof.TRANSFERS, TENANTS, second)) == given.managed_by


@pytest.mark.parametrize(
    ("pending", "appliers", "reason"),
    [
        pytest.param(True, (OWNER.manager,), Reason.TAKE_OVER, id="it has inherited the fields"),
        pytest.param(True, (), Reason.FOREIGN, id="only the annotation"),
        pytest.param(False, (OWNER.manager,), Reason.FOREIGN, id="it has begun no write"),
    ],
)
def test_the_platform_completes_an_interrupted_move_from_a_tenant(pending, appliers, reason):
    found = replace(live(), taken_from=TENANTS.title, appliers=appliers)
    assert decide(item(WANT, found, record(uid="", created=False, pending=pending)), OWNER).reason == reason


TAKER = want(creation="TakeOver")


def conflicting(payload, version="10"):
    return record(TAKER, payload="", reason=Reason.FIELD_TAKEN, seen=ConflictBasis(payload, version))


@pytest.mark.parametrize(
    ("known", "temporary", "overrides"),
    [
        (record(TAKER), False, True),
        (conflicting("old"), False, True),
        (conflicting(TAKER.digest, "9"), False, True),
        (conflicting(TAKER.digest), False, False),
        (conflicting(TAKER.digest), True, True),
    ],
)
def test_a_reported_conflict_waits_for_a_change(known, temporary, overrides):
    assert managers_to_overwrite(over(TAKER, known), replace(OWNER, temporary=temporary)) == [TENANTS.manager] * overrides


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        pytest.param(over(TAKER, record(WANT)), True, id="the policy is new"),
        pytest.param(over(TAKER, record(TAKER, payload="old")), True, id="the manifest is new"),
        pytest.param(over(TAKER, record(TAKER)), False, id="an upgrade"),
        pytest.param(over(TAKER, record(TAKER, payload="")), False, id="an upgrade during a conflict"),
        pytest.param(over(TAKER, conflicting(TAKER.digest)), False, id="a reported conflict"),
        pytest.param(over(TAKER, conflicting("old")), True, id="an edit during a conflict"),
        pytest.param(over(TAKER), False, id="no record"),
        pytest.param(over(WANT, record(payload="old")), False, id="Owner"),
        pytest.param(over(want(creation="TakeOver", protect=False), record(WANT)), False, id="no protection"),
        pytest.param(over(TAKER, record(WANT), managed_by=(TENANTS, GUARD)), False, id="another parent of the platform"),
        pytest.param(item(TAKER, live(hold()), record(WANT)), False, id="no local parent"),
    ],
)
def test_only_an_edit_evicts_the_local_parents_of_a_target(given, expected):
    assert evicts(given, given.desired) is expected


@pytest.mark.parametrize(
    ("desired", "owner", "mine", "remedy"),
    [
        (WANT, OWNER, {}, "set policy.creation: TakeOver to remove them"),
        (TAKER, OWNER, {}, "change the target's manifest to remove them"),
        (WANT, replace(OWNER, temporary=True), {}, "remove the target from that parent"),
        (WANT, OWNER, {"protection": "Fields"}, ""),
        (WANT, OWNER, {"protects": False}, ""),
    ],
)
def test_the_platform_names_the_local_parents_in_an_object_that_it_has_locked(desired, owner, mine, remedy):
    locking = replace(hold(), **{"protects": True, **mine})
    given = over(desired, record(), locking)
    expected = remedy and f"TenantResource solar-dev/x has fields in the protected object: {remedy}"
    assert sharing_note(given, given.live, owner).partition(", or")[0] == expected
    assert sharing_note(given, live(locking), owner) == ""
