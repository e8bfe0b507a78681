"""Only a namespace or an item that has rendered a shared binding keeps it by failing."""

import pytest

from copyhold.apis.meta import TENANT_LABEL
from tests.support.api import ref
from tests.support.item_rollouts import binding, users
from tests.support.scenario.for_each import change, derived, distribute, each, fails_with, item
from tests.support.stage import RBAC, config_map, group

TEAM = "{{ namespace.metadata.labels.team }}"


def label(stage, space, **labels):
    stage.api.merge_patch(ref("v1", "Namespace", space), {"metadata": {"labels": labels}}).expect(200)


def team_binding(stage, team):
    return ref(f"{RBAC}/v1", "ClusterRoleBinding", f"{stage.mark}-{team}")


def for_teams(stage, *teams, **fields):
    """A parent with a binding for each team, and a namespace for each argument."""
    spaces = [stage.namespace(f"n{at}") for at in range(len(teams))]
    for space, team in zip(spaces, teams, strict=True):
        label(stage, space, served=stage.mark, team=team)
    targets = binding(TEAM) | team_binding(stage, TEAM), config_map("own", {})
    one = group(*targets, namespaceSelector={"matchLabels": {"served": stage.mark}}, **fields)
    stage.ready(parent := stage.global_resource("p", one, scope="AllNamespaces"))
    return parent, spaces


@pytest.mark.e2e(but="plain")
@pytest.mark.parametrize("kind", ["plain", "an item of all namespaces"])
def test_a_failed_namespace_keeps_only_the_binding_of_its_own_team(stage, kind):
    item(stage, "x", stage.home)
    fields = {} if kind == "plain" else {"forEach": each(stage, namespace=stage.home)["forEach"]}
    manager = stage.manager()
    parent, (failing, partner, *leaving) = for_teams(stage, "ann", "ann", "bob", "bob", **fields)
    label(stage, failing, team=None)
    stage.ready(parent, "False")

    manager.stop()
    for space in leaving:
        label(stage, space, served=None)
    manager.start()
    stage.gone(team_binding(stage, "bob"))

    label(stage, partner, served=None)
    stage.gone(config_map("own", None, partner))
    manager.idle()
    assert stage.read(team_binding(stage, "ann"))["subjects"]
    label(stage, failing, served=None)
    stage.gone(team_binding(stage, "ann"))


@pytest.mark.e2e
def test_a_parent_with_a_broken_spec_removes_a_shared_binding_with_its_last_namespace(stage):
    manager = stage.manager()
    parent, (_, *leaving) = for_teams(stage, "ann", "ann", "bob", "bob")
    [one] = stage.read(parent)["spec"]["resources"]
    stage.ready(stage.edit(parent, resources=[one | {"template": "{% if"}]), "False")
    for space in leaving:
        label(stage, space, served=None)
    stage.gone(team_binding(stage, "bob"))
    manager.idle()
    assert stage.read(team_binding(stage, "ann"))["subjects"]


@pytest.mark.e2e
@pytest.mark.parametrize("names", ["aa", "ab"], ids=["one namespace", "two namespaces"])
def test_an_item_that_has_dropped_a_shared_binding_does_not_keep_it_by_failing(stage, names):
    spaces = {name: stage.namespace(name) for name in set(names)}
    x, y = (item(stage, name, spaces[space], v="ann") for name, space in zip("xy", names, strict=True))
    central = binding("{{ item.data.v }}") | {"metadata": {"name": "{{ item.data.v }}", "namespace": stage.home}}
    stage.manager()
    stage.ready(parent := distribute(stage, each(stage) | {"targets": [central, derived()]}, *spaces.values()))

    change(stage, x, v=None, other="1")
    fails_with(stage, parent, "/x")
    change(stage, y, v="bob")
    stage.becomes(ref(f"{RBAC}/v1", "RoleBinding", "bob", stage.home), bool)
    change(stage, y, v=None, other="1")
    stage.becomes(parent, lambda live: "/y" in str(live["status"]["renderFailures"]))
    assert users(stage, "ann", stage.home) == ["ann"]

    stage.delete(x)
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "ann", stage.home))


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("before", "after", "fault", "with_items"),
    [("Namespace", "Tenant", "1 +", False), ("Tenant", "Namespace", "tenant.metadata.typo", True)],
)
def test_access_ends_in_a_namespace_that_moves_after_a_failed_edit_of_the_scope(stage, before, after, fault, with_items):
    first, second = (stage.tenant(name, of=stage.mark, first=name) for name in ("yes", "no"))
    space = stage.namespace("a", first)
    place = ref(f"{RBAC}/v1", "RoleBinding", "oncall", space)
    item(stage, "x", space)
    fields = {"forEach": each(stage)["forEach"]} if with_items else {}
    manager = stage.manager()
    selector = {"matchLabels": {"of": stage.mark, "first": "yes"}}
    stage.ready(
        parent := stage.global_resource("p", group(binding("ann") | place, **fields), scope=before, tenantSelector=selector)
    )

    broken = group(binding("{{ " + fault + " }}") | place, **fields)
    stage.ready(stage.edit(parent, scope=after, resources=[broken], tenantSelector={"matchLabels": {"first": None}}), "False")
    manager.idle()
    assert users(stage, "oncall", space) == ["ann"]
    label(stage, space, **{TENANT_LABEL: second})
    stage.gone(place)


@pytest.mark.e2e(but="Namespace-{% if")
@pytest.mark.parametrize(("scope", "template"), [("Namespace", "{% if"), ("Tenant", "{% if"), ("Tenant", "{{ tenant.typo }}")])
def test_a_parent_that_fails_since_the_start_notices_that_a_sharer_leaves(stage, scope, template):
    tenant = stage.tenant(of=stage.mark)
    spaces = [stage.namespace(name, tenant) for name in "ab"]
    one = group(binding("ann") | team_binding(stage, "ann"))
    manager = stage.manager()
    stage.ready(parent := stage.global_resource("p", one, tenantSelector={"matchLabels": {"of": stage.mark}}))
    manager.stop()
    edited = stage.edit(parent, scope=scope, resources=[one | {"template": template}])
    manager.start()
    stage.ready(edited, "False")
    manager.idle()
    assert stage.read(team_binding(stage, "ann"))["subjects"]

    for space in spaces:
        label(stage, space, **{TENANT_LABEL: None})
    stage.gone(team_binding(stage, "ann"))
