"""The sources and the namespaces of a parent, in words."""

import pytest

from copyhold.apis.intent import Group, Instance, Intent, KeyRef, ParameterValue, Scope, ScopeKind
from copyhold.apis.meta import Ref
from copyhold.manager.cli.console.rules.outline import flows_of
from tests.support.policy.findings import subject
from tests.support.stage import config_map, group

SECRET = {"apiVersion": "v1", "kind": "Secret"}
GOLD = {"matchLabels": {"tier": "gold"}}
EXPRESSIONS = [
    {"key": "a", "operator": "NotIn", "values": ["x"]},
    {"key": "b", "operator": "In", "values": ["x", "y"]},
    {"key": "c", "operator": "Exists"},
    {"key": "d", "operator": "DoesNotExist"},
]


def flow(kind="GlobalTenantResource", spec=None, **fields):
    (found,) = flows_of(subject(kind=kind, spec={"resources": [fields]} | (spec or {})).intent())
    return found


def words(sources):
    return [" ".join(filter(None, source)) for source in sources]


@pytest.mark.parametrize(
    ("fields", "texts"),
    [
        (
            {"namespacedItems": [SECRET | {"name": "pull", "namespace": "platform", "as": "registry", "keys": ["a"]}]},
            ["Copies Secret pull from namespace platform, as registry, only the keys a"],
        ),
        (
            {"namespacedItems": [SECRET | {"namespace": "platform", "selector": GOLD, "where": "true"}]},
            ["Copies each Secret with tier=gold, from namespace platform, where true"],
        ),
        ({"kind": "TenantResource", "namespacedItems": [SECRET | {"name": "pull"}]}, ["Copies Secret pull from namespace home"]),
        (group(config_map("x", {"a": "b"}, "shop")), ["Applies ConfigMap x from its manifest, in namespace shop"]),
        (group({"apiVersion": "v1", "kind": "List", "items": []}), ["Applies List from its manifest"]),
        (
            {"forEach": SECRET, "template": "x", "context": {"resources": [SECRET | {"index": "found", "name": "key"}]}},
            ["For each Secret", "Renders a template from its manifest", "Reads Secret key"],
        ),
    ],
)
def test_each_source_says_what_and_from_where(fields, texts):
    assert words(flow(**fields).sources) == texts


@pytest.mark.parametrize(
    ("fields", "text"),
    [
        ({}, "the namespaces of each Tenant"),
        ({"spec": {"tenantSelector": GOLD}}, "the namespaces of each Tenant with tier=gold"),
        ({"kind": "TenantResource", "namespaceSelector": GOLD}, "the namespaces of the Tenant of home; with tier=gold"),
        ({"spec": {"scope": "Tenant"}}, "the places that the targets name, once for each Tenant"),
        ({"spec": {"scope": "None"}}, "the places that the targets name, once"),
        (
            {"spec": {"scope": "AllNamespaces"}, "namespaceNames": {"include": ["team-*", "shop"], "exclude": ["team-x"]}},
            "the namespaces of the cluster; named team-*, shop; except team-x",
        ),
        (
            {"namespaceSelector": {"matchExpressions": EXPRESSIONS}},
            "the namespaces of each Tenant; with a!=x and b in (x,y) and the label c and no label d",
        ),
    ],
)
def test_the_destination_has_the_scope_and_each_selector(fields, text):
    found = flow(template="x", **fields)
    assert "; ".join((found.destination, *found.filters)) == text


def test_an_instance_names_its_template_and_the_sources_of_parameters_but_no_value():
    parameters = ParameterValue("a", "sesame"), ParameterValue("b", source=KeyRef("Secret", "db", "key"), default="sesame")
    instance = Instance(Ref("", "v2", "Template", "platform", "app"), parameters)
    (found,) = flows_of(Intent((Group("", instance=instance),), Scope(ScopeKind.ALL_NAMESPACES, home="shop")))
    assert words(found.sources) == ["Renders Template app from namespace platform", "Reads Secret db for the parameter b"]
    assert found.destination == "namespace shop"
