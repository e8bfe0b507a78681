"""Which Tenant owns each namespace, and which units a scope has."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.intent import Intent, ScopeKind
from copyhold.apis.meta import TENANT_LABEL, Manifest
from copyhold.apis.problems import Blocked, Invalid, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.selector import Requirement, Selector
from copyhold.policy.tenancy import Tenancy, Unit, check_reference, covers, select, tenancy, terminating
from tests.support.policy.tenancy import EARLY, GOING, LATE, RESERVED, WORLD, Claim, intent, space, tenant

# Ownership.


@pytest.mark.parametrize(
    ("tenants", "owner", "reason"),
    [
        pytest.param([tenant("a"), tenant("b", made=LATE)], "a", "the older Tenant wins", id="older"),
        pytest.param([tenant("a", made=LATE), tenant("b")], "b", "age counts before the name", id="older, later name"),
        pytest.param([tenant("b"), tenant("a")], "a", "the first name wins at the same age", id="same age"),
        pytest.param([tenant("a", made=LATE)], "a", "alone", id="alone"),
    ],
)
def test_a_namespace_that_two_tenants_match_belongs_to_the_older_one(tenants: list[Claim], owner: str, reason: str) -> None:
    claims = [(manifest, Selector.of({"env": "dev"})) for manifest, _ in tenants]
    namespaces = [space("shared", labels={"env": "dev"})]
    assert tenancy(claims, namespaces).owner == {"shared": owner}, reason
    assert tenancy(claims[::-1], namespaces).owner == {"shared": owner}, reason


def test_younger_tenant_lists_the_namespaces_that_it_did_not_get() -> None:
    world = tenancy(
        [tenant("a", selects={"env": "dev"}), tenant("b", made=LATE, selects={"env": "dev"})],
        [space("y", labels={"env": "dev"}), space("x", labels={"env": "dev"}), space("z")],
    )
    assert world.claimed == {"b": ("x", "y")}
    assert (world.members("a"), world.members("b")) == (("x", "y"), ())


def test_tenant_without_a_creation_time_is_the_oldest() -> None:
    """Objects in a folder of manifests have no creation time, so the name decides."""
    manifest, selector = tenant("b", selects={"env": "dev"})
    del manifest["metadata"]["creationTimestamp"]
    world = tenancy([tenant("a", selects={"env": "dev"}), (manifest, selector)], [space("x", labels={"env": "dev"})])
    assert world.owner == {"x": "b"}


def test_labels_may_be_null() -> None:
    assert tenancy([tenant("a")], [{"metadata": {"name": "x", "labels": None}}]).owner == {}


def test_deletion_timestamp_means_terminating() -> None:
    assert [terminating(one) for one in (None, space("a"), space("a", **GOING))] == [False, False, True]


# Scopes.


@pytest.mark.parametrize(
    ("of", "units", "tenants"),
    [
        pytest.param(intent(), ["lunar-dev", "solar-dev", "solar-prod"], ("lunar", "solar"), id="every tenant"),
        pytest.param(
            intent(tenants=Selector.of({"plan": "gold"})), ["solar-dev", "solar-prod"], ("solar",), id="selected tenants"
        ),
        pytest.param(intent(tenants=Selector.of({"plan": "none"})), [], (), id="no tenant"),
        pytest.param(intent(home="solar-dev"), ["solar-dev", "solar-prod"], ("solar",), id="the tenant of a namespace"),
        pytest.param(intent(ScopeKind.TENANT), ["lunar", "solar"], ("lunar", "solar"), id="once per tenant"),
        pytest.param(
            intent(ScopeKind.ALL_NAMESPACES),
            ["free", "lunar-dev", "solar-dev", "solar-prod", "void-dev"],
            (),
            id="all namespaces",
        ),
        pytest.param(
            intent(ScopeKind.ALL_NAMESPACES, namespaces=Selector.of({TENANT_LABEL: "solar"})),
            ["solar-dev", "solar-prod"],
            (),
            id="all namespaces that match",
        ),
        pytest.param(
            intent(ScopeKind.ALL_NAMESPACES, home="kube-system"), ["kube-system"], (), id="an instance in a system namespace"
        ),
        pytest.param(
            intent(ScopeKind.ALL_NAMESPACES, home="solar-old"), ["solar-old"], (), id="an instance in a terminating namespace"
        ),
        pytest.param(intent(ScopeKind.NONE), [""], (), id="once"),
    ],
)
def test_scope_has_the_expected_units(of: Intent, units: list[str], tenants: tuple[str, ...]) -> None:
    selection = select(of, WORLD, reserved=RESERVED)
    assert list(selection.units) == units
    assert selection.tenants == tenants


def test_a_unit_knows_its_tenant_and_namespace() -> None:
    units = select(intent(ScopeKind.ALL_NAMESPACES), WORLD, reserved=RESERVED).units
    assert (units["solar-dev"], units["free"]) == (Unit("solar-dev", "solar", "solar-dev"), Unit("free", "", "free"))
    assert select(intent(ScopeKind.TENANT), WORLD).units["solar"] == Unit("solar", "solar", "")


@pytest.mark.parametrize("home", ["free", "gone"])
def test_a_parent_in_a_namespace_of_no_tenant_is_blocked(home: str) -> None:
    with pytest.raises(Blocked, match=f"namespace {home} belongs to no Tenant.*{TENANT_LABEL}") as hold:
        select(intent(home=home), WORLD)
    assert hold.value.reason is Reason.NO_TENANT


def test_parent_waits_until_its_own_namespace_is_cached() -> None:
    with pytest.raises(Unavailable, match="namespace new is not in the controller's cache yet"):
        select(intent(ScopeKind.ALL_NAMESPACES, home="new"), WORLD)


def test_a_tenants_parent_may_name_only_its_own_namespaces() -> None:
    unit = Unit("solar-dev", "solar", "solar-dev")
    check_reference(unit, "solar-prod", WORLD, "spec.resources[0]")
    with pytest.raises(Invalid) as mistake:
        check_reference(unit, "lunar-dev", WORLD, "spec.resources[0]")
    assert mistake.value.reason is Reason.FOREIGN_NAMESPACE
    assert str(mistake.value) == (
        "spec.resources[0]: cross-namespace selection is not allowed: namespace lunar-dev does not belong to tenant solar "
        "(allowed: copyhold-system, kube-system, solar-dev, solar-old, solar-prod); use one of these, or omit the namespace"
    )


def test_list_of_namespaces_in_a_message_is_limited() -> None:
    world = tenancy([tenant("a")], [space(f"a-{n:04}", of="a") for n in range(1000)])
    with pytest.raises(Invalid, match=r"a-0019 \.\.\.\)") as mistake:
        check_reference(Unit("a-0000", "a", "a-0000"), "b", world, "spec")
    assert len(str(mistake.value)) < 500


# `covers` is `select` for one namespace.

NAMES = st.sampled_from(["a", "b", "c", "kube-public", "copyhold-system"])
WORDS = st.sampled_from(["x", "y"])
LABELS = st.dictionaries(st.sampled_from(["env", "plan"]), WORDS, max_size=2)
SELECTORS = st.builds(
    lambda parts: Selector(tuple(parts)),
    st.lists(
        st.builds(
            Requirement,
            st.sampled_from(["env", "plan"]),
            st.sampled_from(["In", "NotIn", "Exists", "DoesNotExist"]),
            st.tuples(WORDS),
        ),
        max_size=2,
    ),
)


def _metadata(name: st.SearchStrategy[str]) -> st.SearchStrategy[Manifest]:
    required: Any = {"name": name, "labels": LABELS}
    optional: Any = {"deletionTimestamp": st.just(LATE), "creationTimestamp": st.sampled_from([EARLY, LATE])}
    return st.fixed_dictionaries({"metadata": st.fixed_dictionaries(required, optional=optional)})


def _named(of: Manifest) -> str:
    return str(of["metadata"]["name"])


WORLDS = st.builds(
    tenancy,
    st.lists(
        st.tuples(_metadata(st.sampled_from(["t1", "t2", "t3"])), SELECTORS), max_size=3, unique_by=lambda pair: _named(pair[0])
    ),
    st.lists(_metadata(NAMES), max_size=5, unique_by=_named),
)
INTENTS = st.one_of(
    st.builds(intent, st.sampled_from(ScopeKind), tenants=st.none() | SELECTORS),
    st.builds(intent, st.just(ScopeKind.NAMESPACE), home=NAMES),
    st.builds(intent, st.just(ScopeKind.ALL_NAMESPACES), namespaces=SELECTORS),
)
HOMES = st.builds(intent, st.just(ScopeKind.ALL_NAMESPACES), home=NAMES)


@given(INTENTS | HOMES, WORLDS)
def test_a_namespace_is_covered_exactly_when_it_is_a_unit(of: Intent, world: Tenancy) -> None:
    try:
        units = set(select(of, world, reserved=RESERVED).units)
    except Blocked, Unavailable:
        units = set()
    spaces = units if of.scope.kind in (ScopeKind.NAMESPACE, ScopeKind.ALL_NAMESPACES) else set()
    for name in ("a", "b", "c", "kube-public", "copyhold-system", "unknown"):
        assert covers(of, world, name, reserved=RESERVED) == (name in spaces)


@given(INTENTS, WORLDS)
def test_no_unit_is_reserved_or_terminating(of: Intent, world: Tenancy) -> None:
    try:
        selection = select(of, world, reserved=RESERVED)
    except Blocked:
        return
    for unit in selection.units.values():
        if unit.namespace:
            assert unit.namespace not in RESERVED
            assert not unit.namespace.startswith("kube-")
            assert not terminating(world.namespaces[unit.namespace])
        if unit.tenant and of.scope.kind is ScopeKind.NAMESPACE:
            assert world.owner[unit.namespace] == unit.tenant


@given(WORLDS)
def test_namespace_has_at_most_one_owner_and_all_other_claimants_are_listed(world: Tenancy) -> None:
    for name, owner in world.owner.items():
        assert name in world.namespaces
        assert owner in world.tenants
        assert name in world.members(owner)
    for loser, spaces in world.claimed.items():
        assert all(world.owner[name] not in ("", loser) for name in spaces)
