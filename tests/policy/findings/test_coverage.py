"""Whether a parent serves a namespace, and why not."""

import itertools

import pytest

from copyhold.apis.meta import TENANT_LABEL, Key
from copyhold.apis.selector import Selector
from copyhold.manager.cli.explain.rules.absence import absence
from copyhold.policy.findings.collect import findings
from copyhold.policy.findings.coverage import Service, coverage, coverages
from copyhold.policy.findings.places import ListedTargets
from copyhold.policy.tenancy import Tenancy, select, serves, tenancy
from tests.support.policy.findings import BROKEN, NOW, READY, items, subject
from tests.support.stage import config_map, group

RESERVED = frozenset({"system"})
LABELS = {
    "shop": {"stage": "prd", TENANT_LABEL: "solar"},
    "home": {TENANT_LABEL: "solar"},
    "mill": {"stage": "prod", TENANT_LABEL: "wind"},
    "free": {},
    "kube-system": {},
    "system": {},
}
WORLD = tenancy(
    [({"metadata": {"name": name, "labels": {"plan": name}}}, Selector.of({TENANT_LABEL: name})) for name in ("solar", "wind")],
    [{"metadata": {"name": name, "labels": labels}} for name, labels in LABELS.items()],
)
PROD = {"namespaceSelector": {"matchLabels": {"stage": "prod"}}}
HERE, ELSEWHERE = items("shop", shop="Succeeded"), items("mill", mill="Succeeded")
OPTED_IN = {"apiVersion": "v1", "kind": "Secret", "where": "item.on"}
LARGE = {"records": {"count": 9}}


def parent(*groups, conditions=(READY,), kind="GlobalTenantResource", spec=None, **status):
    is_global = kind == "GlobalTenantResource"
    resources = [group(config_map(f"x{at or ''}")) | each for at, each in enumerate(groups or [{}])]
    spec = ({"scope": "AllNamespaces"} if is_global else {}) | {"resources": resources} | (spec or {})
    return subject(*conditions, kind=kind, spec=spec, metadata={"uid": "1", "namespace": "" if is_global else "home"}, **status)


def expression(key, operator, *values):
    return {"namespaceSelector": {"matchExpressions": [{"key": key, "operator": operator, "values": list(values)}]}}


CORDONED = parent(conditions=(READY, "Cordoned True Cordoned"), spec={"cordoned": True}, processedItems=ELSEWHERE)
CASES = {
    "served": (parent(processedItems=HERE), "served", "ConfigMap x"),
    "a failure elsewhere": (parent(conditions=[BROKEN], processedItems=HERE + items(mill="Refused")), "served", "ConfigMap x"),
    "one of two groups": (parent({}, PROD, processedItems=HERE), "served", "spec.resources[1].namespaceSelector needs"),
    "a label's value": (parent(PROD), "not selected", "namespaceSelector needs stage=prod, and the namespace has stage=prd"),
    "no label": (parent(expression("a", "Exists")), "not selected", "needs the label a, and the namespace has no label a"),
    "a label": (parent(expression("stage", "DoesNotExist")), "not selected", "needs no label stage, and the namespace has"),
    "a refused value": (parent(expression("stage", "NotIn", "prd")), "not selected", "needs stage!=prd"),
    "several values": (parent(expression("stage", "In", "a", "b")), "not selected", "needs stage in (a,b)"),
    "not included": (parent({"namespaceNames": {"include": ["m*"]}}), "not selected", "namespaceNames.include has only m*"),
    "excluded": (parent({"namespaceNames": {"exclude": ["a", "s*"]}}), "not selected", "namespaceNames.exclude has s*"),
    "not pruned yet": (parent(PROD, processedItems=HERE), "not selected", "it still has 1 target here"),
    "another Tenant": (
        parent(spec={"scope": "Namespace", "tenantSelector": {"matchLabels": {"plan": "wind"}}}),
        "not selected",
        "spec.tenantSelector needs plan=wind, and Tenant solar has plan=solar",
    ),
    "named by a template": (parent(PROD, processedItems=items("mill", shop="Succeeded")), "served", "namespaceSelector"),
    "scope None": (parent(spec={"scope": "None"}, processedItems=ELSEWHERE), "not selected", "it has scope None"),
    "scope None, blocked": (parent(spec={"scope": "None"}, conditions=["Ready False AccountMissing"]), "unknown", "why"),
    "cordoned": (CORDONED, "held back", "it is cordoned"),
    "blocked": (parent(conditions=["Ready False AccountMissing"], processedItems=HERE), "held back", "why"),
    "never reconciled": (parent(conditions=()), "held back", "has not observed"),
    "a failed target": (parent(conditions=[BROKEN], processedItems=items(shop="Refused")), "held back", "shop/x: Refused"),
    "a template": (parent(conditions=[BROKEN], renderFailures=[{"units": ["shop"], "message": "no key"}]), "held back", "no key"),
    "a later wave": (parent(rollout={"pending": ["shop"]}, processedItems=HERE), "held back", "later wave"),
    "no source": (parent(processedItems=ELSEWHERE), "held back", "has no target in it; its last result: why"),
    "no item": (parent({"forEach": OPTED_IN}, processedItems=ELSEWHERE), "not selected", "a Secret for which `item.on` is true"),
    "no item, and no source": (parent({"forEach": OPTED_IN}, {}, processedItems=ELSEWHERE), "held back", "has no target in it"),
    "no item yet": (parent({"forEach": OPTED_IN}, conditions=["Ready Unknown Progressing"]), "held back", "has no target in it"),
    "large": (parent(**LARGE), "unknown", "does not list all"),
    "an unreadable status": (parent(rollout={"phase": "Later"}), "unknown", "its status cannot be read"),
    "an invalid spec": (parent(spec={"scope": "Galaxy"}), "unknown", "its spec is not valid"),
}


@pytest.mark.parametrize(("given", "service", "text"), CASES.values(), ids=list(CASES))
def test_the_coverage_names_the_cause(given, service, text):
    found = coverage(given, "shop", WORLD, RESERVED)
    assert found.service == service
    assert text in found.text


def test_a_namespace_has_a_cause_exactly_if_the_controller_leaves_it_out():
    filters = [{}, PROD, {"namespaceNames": {"include": ["kube-system", "s*"]}}, {"namespaceNames": {"exclude": ["shop"]}}]
    scopes = [{"scope": "Namespace"}, {"scope": "Namespace", "tenantSelector": {"matchLabels": {"plan": "wind"}}}, {}]
    parents = [parent(each, spec=scope) for each, scope in itertools.product(filters, scopes)]
    for given, name in itertools.product([*parents, *(parent(each, kind="TenantResource") for each in filters)], LABELS):
        intent = given.intent()
        units = select(intent, WORLD, reserved=RESERVED).units
        is_selected = name in units and serves(intent.groups[0], units[name], WORLD)
        found = coverage(given, name, WORLD, RESERVED)
        assert (found.service is not Service.NOT_SELECTED) == is_selected, (given.object["spec"], name)
        assert found.text


def test_unknown_tenants_make_only_a_parent_for_tenants_unknown():
    world = Tenancy({}, WORLD.namespaces, unknown="you may not list Tenants")
    by_tenant = {"scope": "Namespace"}
    assert coverage(parent(spec=by_tenant), "shop", world, RESERVED).text == "you may not list Tenants"
    assert coverage(parent(PROD, spec=by_tenant), "shop", world, RESERVED).service is Service.NOT_SELECTED
    local = parent(kind="TenantResource", processedItems=items("home", home="Succeeded"))
    assert coverage(local, "home", world, RESERVED).service is Service.SERVED


def test_the_parents_of_other_tenants_are_not_listed():
    local = parent(kind="TenantResource")
    assert [len(coverages([local], name, WORLD, RESERVED)) for name in ("home", "shop", "mill", "free")] == [1, 1, 0, 0]


def test_a_cordon_is_a_finding_for_a_namespace_that_has_joined_since():
    for name, reasons in {"shop": ["Cordoned"], "kube-system": []}.items():
        found = findings([CORDONED], NOW, name, coverages([CORDONED], name, WORLD, RESERVED))
        assert [each.reason for each in found] == reasons


@pytest.mark.parametrize(
    ("given", "name", "text"),
    [
        (parent(PROD), "x", "does not select the namespace: spec.resources[0].namespaceSelector needs stage=prod"),
        (parent(PROD), "typo", ""),
        (parent(PROD | {"targets": [config_map("{{ a }}")]}, processedItems=ELSEWHERE), "x", "does not select"),
        (parent({}, PROD, processedItems=HERE), "x1", "only with other groups: spec.resources[1]"),
        (parent({}, PROD, processedItems=ELSEWHERE), "x", "does not render it here: it selects the namespace, but has no"),
    ],
)
def test_a_missing_object_is_explained_by_the_parents_that_name_it(given, name, text):
    found = absence(Key("", "ConfigMap", "shop", name), coverage(given, "shop", WORLD, RESERVED), ListedTargets(given).records)
    assert text in found
    assert bool(found) == bool(text)
