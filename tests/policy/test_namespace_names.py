"""Which namespaces a group serves, by name and by label, and when a reserved namespace is one of them."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.intent import Group, Intent, NameFilter, Scope, ScopeKind
from copyhold.apis.selector import Requirement, Selector
from copyhold.policy.tenancy import NAME_LABEL, covers, select, serves, tenancy
from tests.support.policy.namespace_names import named
from tests.support.policy.tenancy import RESERVED, space, tenant

OWNERS = {"pr-1": "solar", "pr-22": "solar", "pr-keep": "", "web": "solar", "kube-solar": "solar", "kube-system": ""}
WORLD = tenancy(
    [tenant("solar")],
    [space(name, of=owner, labels={NAME_LABEL: name}) for name, owner in (OWNERS | {"copyhold-system": "solar"}).items()],
)
ALL, TENANTS, LOCAL = Scope(ScopeKind.ALL_NAMESPACES), Scope(ScopeKind.NAMESPACE), Scope(ScopeKind.NAMESPACE, home="web")


def by_label(operator: str, *values: str) -> Selector:
    """A selector on the name label."""
    return Selector((Requirement(NAME_LABEL, operator, values),))


def served(intent: Intent, group: Group) -> list[str]:
    """The namespaces that the group is rendered for."""
    return [name for name, unit in select(intent, WORLD, reserved=RESERVED).units.items() if serves(group, unit, WORLD)]


@pytest.mark.parametrize(
    ("scope", "group", "namespaces"),
    [
        pytest.param(ALL, named("pr-*", exclude=("pr-keep",)), ["pr-1", "pr-22"], id="include and exclude"),
        pytest.param(ALL, named(exclude=("pr-*",)), ["web"], id="exclude alone"),
        pytest.param(ALL, named("pr-?", "w[aeiou]b"), ["pr-1", "web"], id="one character"),
        pytest.param(ALL, named("pr"), [], id="a pattern matches the whole name"),
        pytest.param(ALL, named("pr-[", "[z-a]"), [], id="malformed patterns"),
        pytest.param(ALL, named("pr-*", selector=by_label("NotIn", "pr-1")), ["pr-22", "pr-keep"], id="both filters"),
        pytest.param(TENANTS, named("pr-*"), ["pr-1", "pr-22"], id="only within the scope"),
        pytest.param(LOCAL, named("pr-*"), ["pr-1", "pr-22"], id="only within the tenant"),
        pytest.param(ALL, named("kube-system"), ["kube-system"], id="an exact name"),
        pytest.param(ALL, Group("", namespace_selector=by_label("In", "kube-system")), ["kube-system"], id="the name label"),
        pytest.param(TENANTS, named("kube-solar", "kube-system"), ["kube-solar"], id="an exact name within the scope"),
        pytest.param(ALL, named("kube-*", "kube-syste?"), [], id="a wildcard"),
        pytest.param(ALL, named("kube-*", selector=by_label("NotIn", "kube-system")), [], id="a name in NotIn"),
        pytest.param(ALL, named("kube-system", exclude=("kube-*",)), [], id="named and excluded"),
        pytest.param(ALL, named("kube-system", selector=Selector.of({"a": "b"})), [], id="named, with other labels"),
        pytest.param(LOCAL, named("kube-solar"), [], id="a TenantResource"),
        pytest.param(ALL, named("copyhold-system"), [], id="the controller's namespace"),
    ],
)
def test_a_group_serves_the_namespaces_that_pass_its_filters(scope: Scope, group: Group, namespaces: list[str]) -> None:
    assert served(Intent((group,), scope), group) == namespaces


def test_a_reserved_namespace_is_served_only_by_the_group_that_names_it() -> None:
    groups = named("kube-system"), Group(""), named("kube-*")
    assert ["kube-system" in served(Intent(groups, ALL), group) for group in groups] == [True, False, False]


PATTERNS = st.lists(st.sampled_from([*WORLD.namespaces, "*", "kube-*"]), max_size=2).map(tuple)
GROUPS = st.builds(
    Group,
    st.just(""),
    namespace_names=st.none() | st.builds(NameFilter, PATTERNS, PATTERNS),
    namespace_selector=st.none() | PATTERNS.map(lambda names: by_label("In", *names)),
)


@given(st.builds(Intent, st.lists(GROUPS, max_size=2).map(tuple), st.sampled_from([ALL, TENANTS, LOCAL])))
def test_the_triggers_agree_with_the_selection(intent: Intent) -> None:
    units = select(intent, WORLD, reserved=RESERVED).units
    assert {name for name in WORLD.namespaces if covers(intent, WORLD, name, reserved=RESERVED)} == set(units)
