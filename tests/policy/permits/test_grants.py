"""The grants of a permit: what a row allows, the order and limits of rows, and their use in conditions."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.copyhold.permitstatus import Grant
from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.attributes import RequestAttributes, User
from copyhold.manager.embedded.auth.rule import RbacRule
from copyhold.policy.cel import Budget, CelError, Environment, Exhausted, prepare
from copyhold.policy.cel.environment import vocabulary
from copyhold.policy.cel.ext import LIBRARIES
from copyhold.policy.cel.optionals import OPTIONAL
from copyhold.policy.cel.standard import STANDARD
from copyhold.policy.cel.types import DYN
from copyhold.policy.permits.permissions import grants
from copyhold.policy.permits.permissions.grants import (
    LARGEST,
    LIBRARY,
    MOST,
    TYPE,
    allows,
    amounts_to_all,
    grant_of,
    sort_grants,
    unresolved,
    visible,
)

ALICE = "User/alice"


def rule(verbs: str, resources: str = "", *, groups: str = "core", names: str = "", urls: str = "") -> Manifest:
    """An RBAC rule whose lists are separated by spaces. `core` stands for the empty group."""
    found = {"verbs": verbs, "resources": resources, "resourceNames": names, "nonResourceURLs": urls}
    lists = {name: words.split() for name, words in found.items() if words}
    return lists | ({"apiGroups": ["" if group == "core" else group for group in groups.split()]} if resources else {})


def row(verbs: str, resources: str = "", **more: str) -> Manifest:
    """The row of such a rule, granted to alice."""
    found = grant_of(ALICE, rule(verbs, resources, **more), via="RoleBinding solar/x", namespace="solar")
    assert found is not None
    return found


RBAC = "rbac.authorization.k8s.io"

QUESTIONS = [
    # A rule, a query, and the result.
    (row("get list", "pods"), ("get", "", "pods"), True),
    (row("get list", "pods"), ("delete", "", "pods"), False),
    (row("get list", "pods"), ("get", "apps", "pods"), False),
    (row("get list", "pods"), ("get", "", "secrets"), False),
    (row("*", "pods"), ("delete", "", "pods"), True),
    (row("get", "*"), ("get", "", "secrets"), True),
    (row("get", "*"), ("get", "", "pods/log"), True),
    (row("get", "pods", groups="*"), ("get", "metrics.k8s.io", "pods"), True),
    (row("get", "pods", names="web-0"), ("get", "", "pods"), True),
    # Subresources.
    (row("get", "pods"), ("get", "", "pods/log"), False),
    (row("get", "pods/log"), ("get", "", "pods"), False),
    (row("get", "pods/log"), ("get", "", "pods/log"), True),
    (row("create", "pods/exec"), ("create", "", "pods/*"), True),
    (row("create", "pods"), ("create", "", "pods/*"), False),
    (row("create", "pods/*"), ("create", "", "pods/exec"), True),
    (row("create", "pods/*"), ("create", "", "pods"), False),
    (row("update", "*/scale", groups="apps"), ("update", "apps", "deployments/scale"), True),
    (row("update", "*/scale", groups="apps"), ("update", "apps", "deployments"), False),
    (row("update", "deployments/scale", groups="apps"), ("update", "apps", "*/scale"), True),
    (row("update", "deployments/status", groups="apps"), ("update", "apps", "*/scale"), False),
    # A query with wildcards matches any such permission.
    (row("get", "secrets"), ("*", "", "secrets"), True),
    (row("get", "secrets"), ("*", "*", "*"), True),
    (row("get", "secrets"), ("*", "", "pods"), False),
    (row("get", "secrets"), ("get", "*", "secrets"), True),
    # Permissions that lead to all others.
    (row("escalate", "clusterroles", groups=RBAC), ("get", "", "secrets"), True),
    (row("bind", "roles", groups=RBAC, names="view"), ("get", "", "secrets"), True),
    (row("*", "roles", groups=RBAC), ("get", "", "secrets"), True),
    (row("create update", "roles rolebindings", groups=RBAC), ("get", "", "secrets"), False),
    (row("bind", "widgets", groups="example.com"), ("get", "", "secrets"), False),
    (row("impersonate", "users"), ("get", "", "secrets"), True),
    (row("impersonate", "serviceaccounts", names="robot"), ("get", "", "secrets"), True),
    (row("impersonate", "userextras/copyhold.dev/parent", groups="authentication.k8s.io"), ("get", "", "secrets"), True),
    (row("impersonate:user-info", "users", groups="authentication.k8s.io"), ("get", "", "secrets"), True),
    (row("impersonate", "widgets", groups="example.com"), ("get", "", "secrets"), False),
    (row("create", "serviceaccounts/token"), ("get", "", "secrets"), True),
    (row("create", "*/token"), ("get", "", "secrets"), True),
    (row("create", "serviceaccounts"), ("get", "", "secrets"), False),
    (row("get", "serviceaccounts/token"), ("get", "", "secrets"), False),
    (unresolved(ALICE, "the role is not there"), ("get", "", "secrets"), True),
]


@pytest.mark.parametrize(("given_row", "question", "expected"), QUESTIONS)
def test_a_row_allows_what_its_rule_does(given_row: Manifest, question: tuple[str, str, str], expected: bool) -> None:
    assert allows([given_row], *question) is expected


def test_empty_list_of_rows_allows_nothing() -> None:
    assert not allows([], "*", "*", "*")


def test_non_resource_urls_match_no_resource_query() -> None:
    found = grant_of(ALICE, rule("get", urls="*"))
    assert found == {"subject": ALICE, "verbs": ["get"], "nonResourceURLs": ["*"]}
    assert not allows([found], "get", "*", "*")


def test_role_binding_grants_no_non_resource_urls() -> None:
    assert grant_of(ALICE, rule("get", urls="/metrics"), namespace="solar") is None
    assert grant_of(ALICE, {**rule("get", "pods"), "nonResourceURLs": ["/metrics"]}, namespace="solar") == {
        "subject": ALICE,
        "namespace": "solar",
        "verbs": ["get"],
        "apiGroups": [""],
        "resources": ["pods"],
    }


@pytest.mark.parametrize("empty", [{}, {"verbs": ["get"]}, {"resources": ["pods"], "apiGroups": [""]}, {"verbs": None}])
def test_empty_rule_produces_no_row(empty: Manifest) -> None:
    assert grant_of(ALICE, empty) is None


# Rows.

WORDS = st.lists(st.sampled_from(["get", "list", "create", "delete", "*"]), min_size=1, max_size=3, unique=True)
GROUPS = st.lists(st.sampled_from(["", "apps", "batch", "*"]), min_size=1, max_size=2, unique=True)
RESOURCES = st.lists(
    st.sampled_from(["pods", "pods/log", "secrets", "deployments", "deployments/scale", "*/scale", "*/log"]),
    min_size=1,
    max_size=3,
)
RULES = st.fixed_dictionaries({"verbs": WORDS, "apiGroups": GROUPS, "resources": RESOURCES})
SUBJECTS = st.sampled_from([ALICE, "Group/sre", "ServiceAccount/solar/robot"])


@st.composite
def some_rows(draw: st.DrawFn) -> list[Manifest]:
    """Rows of rules that allow no privilege escalation."""
    given_rules = draw(st.lists(st.tuples(SUBJECTS, RULES), max_size=5))
    found = [grant_of(subject, each, via="RoleBinding solar/x") for subject, each in given_rules]
    return [each for each in found if each is not None]


ASKED = st.tuples(
    st.sampled_from(["get", "list", "create", "watch"]),
    st.sampled_from(["", "apps", "example.com"]),
    st.sampled_from(["pods", "pods/log", "secrets", "deployments/scale", "widgets/scale"]),
)


@given(some_rows(), ASKED)
def test_result_agrees_with_an_rbac_authorizer(rows: list[Manifest], question: tuple[str, str, str]) -> None:
    verb, group, plural = question
    resource, _, sub = plural.partition("/")
    asked = RequestAttributes(User("alice"), verb, group, "v1", resource, sub, namespace="solar", name="x")
    expected = any(amounts_to_all(each) or RbacRule.of(each).concerns(asked) for each in rows)
    assert allows(rows, *question) is expected


@given(some_rows(), some_rows(), ASKED)
def test_more_rows_never_allow_less(rows: list[Manifest], more: list[Manifest], question: tuple[str, str, str]) -> None:
    assert allows([*rows, *more], *question) >= allows(rows, *question)


@given(some_rows(), st.randoms())
def test_the_order_in_which_rows_are_found_does_not_matter(rows: list[Manifest], random: Any) -> None:
    """The digest of a permit depends on the order of the rows."""
    shuffled = [*rows, *rows]
    random.shuffle(shuffled)
    assert sort_grants(shuffled) == sort_grants(rows)


@given(some_rows())
def test_a_row_has_the_form_of_the_status(rows: list[Manifest]) -> None:
    for each in [*rows, unresolved(ALICE, "because")]:
        assert Grant.model_validate(each).model_dump(mode="json", by_alias=True, exclude_defaults=True) == each


def test_the_lists_of_a_row_are_sorted() -> None:
    assert row("list get get", "secrets pods") == row("get list", "pods secrets")


def test_too_many_rows_count_as_all_permissions() -> None:
    many = [row("get", f"widgets{index}") for index in range(MOST + 20)]
    found = sort_grants(many)
    assert len(found) == MOST + 1
    assert found[0]["unresolved"].startswith("the permissions do not fit in the status")
    assert allows(found, "get", "", "secrets")
    assert len(sort_grants(many[:MOST])) == MOST


def test_oversized_rows_count_as_all_permissions() -> None:
    """A rule with thousands of names would not fit into the status."""
    large = grant_of("User/bob", rule("get", "secrets", names=" ".join(f"name-{index}" for index in range(LARGEST // 6))))
    assert large is not None
    found = sort_grants([row("get", "pods"), large, row("get", "services")])
    assert [each["subject"] for each in found] == ["*", ALICE]
    assert allows(found, "get", "", "nodes")


# Conditions.

VOCABULARY = vocabulary((STANDARD, OPTIONAL, *LIBRARIES, LIBRARY))
SEES = [row("get list", "pods"), unresolved("Group/sre", "ClusterRole ghost is not there", via="ClusterRoleBinding y")]


def asked(text: str, rows: list[Manifest], budget: Budget | None = None) -> Any:
    """Evaluate a condition over these rows. `request` has an arbitrary value."""
    environment = Environment({"grants": TYPE, "request": DYN}, VOCABULARY)
    return prepare(text, environment).evaluate({"grants": visible(rows), "request": {"rows": rows, "numbers": [1]}}, budget)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("grants.allow('get', '', 'pods')", True),
        ("!grants.allow('get', '', 'secrets')", True),
        ("grants.allow('*', '*', '*')", True),
        ("grants.exists(g, g.subject == 'User/alice' && 'pods' in g.resources)", True),
        ("grants.exists(g, g.subject == 'User/alice' && 'secrets' in g.resources)", False),
        ("grants.all(g, g.namespace == 'solar' && g.unresolved == '')", True),
        ("grants.filter(g, g.verbs.exists(v, v == 'list')).size() == 1", True),
        ("grants.filter(g, g.namespace == 'solar').allow('list', '', 'pods')", True),
        ("request.rows.allow('get', '', 'pods')", True),
        ("[].allow('get', '', 'pods')", False),
    ],
)
def test_condition_can_query_the_grants(text: str, expected: bool) -> None:
    assert asked(text, SEES[:1]) is expected


def test_every_key_of_a_row_can_be_read() -> None:
    for name in (*grants.TEXTS, *grants.LISTS):
        assert asked(f"grants.all(g, has(g.{name}) && g.{name} == g.{name})", SEES) is True
    assert asked("grants.exists(g, g.unresolved != '')", SEES) is True


@pytest.mark.parametrize(
    "text",
    [
        "'x'.allow('get', '', 'pods')",
        "[1].allow('get', '', 'pods')",
        "{'a': 1}.allow('get', '', 'pods')",
        "grants.allow('get', '')",
        "grants.allow('get', '', 1)",
        "allow('get', '', 'pods')",
    ],
)
def test_a_wrong_type_is_refused_when_the_condition_is_compiled(text: str) -> None:
    with pytest.raises(CelError):
        prepare(text, Environment({"grants": TYPE}, VOCABULARY))


@pytest.mark.parametrize(
    "text",
    [
        "request.numbers.allow('get', '', 'pods')",
        "request.allow('get', '', 'pods')",
        "[{'a': 1}].map(x, dyn(x)).allow('get', '', 'pods')",
        "grants.allow('', '', 'pods')",
        "grants.allow('GET', '', 'pods')",
        "grants.allow('get', 'core', 'pods')",
        "grants.allow('get', 'v1', 'Pod')",
        "grants.allow('get', 'apps/v1', 'deployments')",
        "grants.allow('get', '', '')",
    ],
)
def test_query_that_no_permission_could_match_is_an_error(text: str) -> None:
    """Otherwise `!grants.allow('get', '', 'Secret')` would always be true, and the mistake would go unnoticed."""
    with pytest.raises(CelError):
        asked(text, SEES)


def test_cost_of_a_query_grows_with_the_number_of_rows() -> None:
    rows = [row("get", f"widgets{index}") for index in range(200)]
    budget = Budget()
    asked("grants.allow('get', '', 'secrets')", rows, budget)
    assert budget.spent >= 200 * 20
    with pytest.raises(Exhausted):
        asked("grants.all(a, grants.all(b, !grants.allow('get', '', 'secrets')))", rows)


@given(some_rows(), ASKED)
def test_defaults_added_for_conditions_grant_nothing(rows: list[Manifest], question: tuple[str, str, str]) -> None:
    assert allows(visible(rows), *question) is allows(rows, *question)
