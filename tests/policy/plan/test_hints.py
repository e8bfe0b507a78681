"""Each cause of missing targets has its own hint, with a remedy."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Family, Group, Intent, Query, Scope, ScopeKind
from copyhold.apis.selector import Selector
from copyhold.policy.render.scope_hints import ScopeHints, scope_hints
from copyhold.policy.render.source_hints import Finding, copy_finding, query_finding, source_hints, template_finding
from copyhold.policy.tenancy import UNCLEAR, Tenancy, select, tenancy
from tests.support.policy.namespace_names import named
from tests.support.policy.tenancy import RESERVED, space, tenant

WORLD = tenancy(
    [tenant("solar", labels={"plan": "gold"}), tenant("lunar"), tenant("void", labels={"plan": "none"})],
    [
        space("solar-dev", of="solar"),
        space("lunar-dev", of="lunar", labels={"moon": "yes"}),
        space("free", labels={"free": "yes"}),
        space("kube-system"),
        space("copyhold-system"),
    ],
)
MONITORED = tenancy([tenant("solar")], [space("solar-dev", of="solar"), space("kube-prometheus", of="solar"), space("kube-x")])
ALL, TENANTS, LOCAL = Scope(ScopeKind.ALL_NAMESPACES), Scope(ScopeKind.NAMESPACE), Scope(ScopeKind.NAMESPACE, home="solar-dev")
PLAIN = Group("")


def plan(value: str, kind: ScopeKind = ScopeKind.NAMESPACE) -> Scope:
    """The scope of the tenants with this plan."""
    return Scope(kind, Selector.of({"plan": value}))


def labelled(key: str) -> Group:
    """A group for the namespaces with this label."""
    return Group("", namespace_selector=Selector.of({key: "yes"}))


def hints(scope: Scope, *groups: Group, world: Tenancy = WORLD) -> ScopeHints:
    """The hints about a parent."""
    intent = Intent(groups, scope)
    return scope_hints(intent, world, select(intent, world, reserved=RESERVED), RESERVED)


@pytest.mark.parametrize(
    ("found", "start"),
    [
        (hints(TENANTS, PLAIN, world=tenancy([], [space("free")])), "no Tenant exists, and scope Namespace serves only Tenants"),
        (hints(plan("glod"), PLAIN), "spec.tenantSelector 'plan in (glod)' matches no Tenant: correct it"),
        (hints(plan("glod", ScopeKind.TENANT), PLAIN), "spec.tenantSelector 'plan in (glod)' matches no Tenant"),
        (hints(plan("none"), PLAIN), "the selected Tenants have no namespaces (void): add namespaces to a Tenant"),
        (hints(TENANTS, PLAIN, labelled("typo")), "spec.resources[1]: namespaceSelector 'typo in (yes)' matches no namespace: "),
        (hints(ALL, named("pr-*", exclude=("x",))), "spec.resources[0]: namespaceNames 'pr-*, not x' matches no namespace: "),
        (hints(TENANTS, named("fr*")), "spec.resources[0]: namespaceNames 'fr*' matches namespaces without a Tenant (free)"),
        (
            hints(plan("gold"), named("l*")),
            "spec.resources[0]: namespaceNames 'l*' matches only namespaces of Tenants that are not",
        ),
        (hints(ALL, named("free", "fere")), "spec.resources[0]: the named namespaces fere do not exist: correct the names"),
        (
            hints(TENANTS, named("solar-dev", "kube-system")),
            "spec.resources[0]: the named namespaces kube-system are not in a select",
        ),
        (
            hints(TENANTS, named("x"), PLAIN, named("x")),
            "spec.resources[0], spec.resources[2]: namespaceNames 'x' matches no namespace",
        ),
        (hints(TENANTS, PLAIN, world=replace(WORLD, unclear=frozenset({"broken"}))), UNCLEAR),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_selection_that_misses_something_has_one_hint(found: ScopeHints, start: str) -> None:
    assert [hint[: len(start)] for hint in found.unmatched] == [start]


@pytest.mark.parametrize("scope", [TENANTS, LOCAL, Scope(ScopeKind.TENANT), Scope(ScopeKind.NONE)])
def test_a_selection_that_works_has_no_hint(scope: Scope) -> None:
    assert hints(scope, PLAIN) == ScopeHints()


def test_a_template_instance_has_no_hints() -> None:
    """The status of an instance follows the published API."""
    intent = Intent((PLAIN,), ALL, family=Family.V1)
    assert scope_hints(intent, WORLD, select(intent, WORLD), RESERVED) == ScopeHints()


@pytest.mark.parametrize("group", [labelled("moon"), labelled("free"), named("l*"), named("solar-dev", "lunar-dev", "free")])
def test_a_tenant_learns_nothing_about_other_namespaces(group: Group) -> None:
    alone = tenancy([tenant("solar")], [space("solar-dev", of="solar")])
    assert hints(LOCAL, group) == hints(LOCAL, group, world=alone) != ScopeHints()


@pytest.mark.parametrize(
    ("found", "left_out", "unexpected"),
    [
        pytest.param(hints(ALL, PLAIN), ["kube-system", "copyhold-system"], [], id="all namespaces"),
        pytest.param(hints(ALL, named(exclude=("kube-*", "copyhold-*"))), [], [], id="excluded"),
        pytest.param(hints(ALL, named("kube-system")), [], [], id="served"),
        pytest.param(hints(ALL, named("kube-*")), ["kube-system"], ["kube-system"], id="a wildcard"),
        pytest.param(
            hints(ALL, named("copyhold-system")), ["copyhold-system"], ["copyhold-system"], id="the controller's namespace"
        ),
        pytest.param(hints(ALL, PLAIN, world=MONITORED), ["kube-prometheus"], ["kube-prometheus"], id="not built in"),
        pytest.param(hints(TENANTS, PLAIN, world=MONITORED), ["kube-prometheus"], ["kube-prometheus"], id="in a tenant"),
        pytest.param(hints(LOCAL, named("kube-*"), world=MONITORED), ["kube-prometheus"], ["kube-prometheus"], id="local"),
    ],
)
def test_reserved_namespaces_that_are_left_out_are_named(found: ScopeHints, left_out: list[str], unexpected: list[str]) -> None:
    def first_names(texts: tuple[str, ...]) -> list[str]:
        return [text.removeprefix("spec.resources[0]: left out ").split()[0].rstrip(",:") for text in texts]

    assert (first_names(found.left_out), first_names(found.unexpected), found.unmatched) == (left_out, unexpected, ())


def test_a_hint_is_short_in_a_large_cluster() -> None:
    world = tenancy([tenant("solar")], [space("a", of="solar"), *(space(f"pr-{number}") for number in range(500))])
    (hint,) = hints(TENANTS, named(*(f"pr-{number}" for number in range(256))), world=world).unmatched
    assert (len(hint) < 500, "and 251 more" in hint) == (True, True)


BY_NAME = Query("", "v1", "Secret", name="pull")
BY_LABEL = Query("", "v1", "Secret", selector=Selector.of({"copy": "yes"}))
FOUND = Finding("p")


def empty(query: Query, namespace: str = "platform", *, copied: bool = True) -> Finding:
    """The finding of a query without a result."""
    return query_finding("p", query, namespace, found=False, copied=copied)


@pytest.mark.parametrize(
    ("findings", "expected"),
    [
        ([empty(BY_NAME)] * 2, "the optional source Secret platform/pull does not exist: create it, or correct the name"),
        (
            [empty(BY_NAME, "b"), empty(BY_NAME, "a"), FOUND],
            "Secret a/pull does not exist: create it, or correct the name (and 1",
        ),
        ([empty(BY_LABEL)], "no Secret in namespace platform matches the selector 'copy in (yes)'"),
        ([empty(replace(BY_LABEL, selector=None), "", copied=False)], "no Secret exists"),
        ([empty(BY_NAME, copied=False)], "Secret platform/pull does not exist"),
        ([copy_finding("p", "a", copies=False)], "the source is in namespace a and is never copied onto itself"),
        ([template_finding("p", rendered=False)], "renders no object"),
    ],
)
def test_source_without_results_has_one_hint(findings: list[Finding], expected: str) -> None:
    (hint,) = source_hints(findings)
    assert (expected in hint, source_hints(findings[::-1])) == (True, (hint,))


@pytest.mark.parametrize(
    "gap", [empty(BY_NAME, copied=False), copy_finding("p", "a", copies=False), template_finding("p", rendered=False)]
)
def test_some_empty_results_cause_no_hint_if_another_unit_has_a_result(gap: Finding) -> None:
    assert source_hints([gap, FOUND]) == ()
