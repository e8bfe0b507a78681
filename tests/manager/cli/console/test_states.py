"""The state of a parent, of its rollout and of its namespaces, for the statuses that have findings."""

import pytest

from copyhold.apis.problems import Blocked
from copyhold.manager.cli.console.rules.names import parent_name, rollout_name
from copyhold.manager.cli.console.rules.namespaces import Share, namespace_rows, selected_by, tally_of
from copyhold.manager.cli.console.standings import alarms_of
from copyhold.policy.findings.collect import findings
from copyhold.policy.findings.places import ListedTargets
from copyhold.policy.overview.offers import check_takes_request
from copyhold.policy.tenancy import Tenancy
from tests.support.policy.findings import BLOCKED, BROKEN, CASES, NOW, PAUSED, READY, ago, items, permit, rollout, subject
from tests.support.stage import config_map, group

CORDONED = {"cordoned": True}
IN_A = {"processedItems": items(a="Succeeded")}


def share(parent, *, is_complete=True, selected=("a", "b")):
    alarms = alarms_of(findings([parent], NOW))
    tally = tally_of(parent, ListedTargets(parent).records, is_complete=is_complete)
    return Share(parent, parent_name(parent, alarms), alarms, tally, selected)


def rows(*shares, has_all_parents=True):
    found = namespace_rows("abc", shares, has_all_parents=has_all_parents)
    return ", ".join(f"{row.namespace} {row.name} {row.targets}{'' if row.is_exact else '+'}" for row in found)


@pytest.mark.parametrize(
    ("parent", "name"),
    [
        (CASES["ready"][0], "Ready"),
        (CASES["just edited"][0], "Progressing"),
        (CASES["edit not observed"][0], "Failed"),
        (CASES["working"][0], "Progressing"),
        (CASES["working for long"][0], "Failed"),
        (subject("Ready False Deleting", metadata={"deletionTimestamp": ago(5)}), "Deleting"),
        (CASES["blocked"][0], "Failed"),
        (CASES["budget"][0], "Waiting"),
        (CASES["budget and failure"][0], "Failed"),
        (CASES["cordoned with access"][0], "Failed"),
        (subject(READY, "Drifted False Unchanged", spec=CORDONED), "Cordoned"),
        (subject(READY, "Drifted Unknown Unresolved", spec=CORDONED), "Cordoned"),
        (subject(READY, "Drifted True Drifted", spec=CORDONED), "Drifted"),
    ],
)
def test_a_parent_has_the_state_of_its_most_urgent_finding(parent, name):
    assert share(parent).name == name


@pytest.mark.parametrize(
    ("case", "name"), [("rolling out", "Progressing"), ("manual stage", "Waiting"), ("paused", "Waiting"), ("halted", "Failed")]
)
def test_a_rollout_has_the_state_of_its_parent(case, name):
    parent = CASES[case][0]
    assert (share(parent).name, rollout_name(parent)) == (name, name)


NAMESPACES = {
    "ready": (subject(READY, **IN_A), "a Ready 1, b No targets 0, c No targets 0"),
    "failed target": (CASES["failed target"][0], "b Failed 1, a Ready 1, c No targets 0"),
    "failed rendering": (CASES["failed rendering"][0], "a Failed 0, b No targets 0, c No targets 0"),
    "confirmation": (
        subject(BROKEN, BLOCKED, processedItems=items(a="Succeeded", b="PruneBlocked")),
        "b Waiting 1, a Ready 1, c No targets 0",
    ),
    "blocked": (subject("Ready False AccountMissing", **IN_A), "a Failed 1, b Failed 0, c No targets 0"),
    "just edited": (
        subject(READY, age=0, metadata={"generation": 2}, **IN_A),
        "a Progressing 1, b Progressing 0, c No targets 0",
    ),
    "halted": (CASES["halted"][0], "a Failed 0, b Waiting 0, c No targets 0"),
    "paused": (rollout(metadata=PAUSED, current=["a"]), "b Waiting 0, a No targets 0, c No targets 0"),
    "drifted": (subject(READY, "Drifted True Drifted", spec=CORDONED, **IN_A), "a Cordoned 1, b Cordoned 0, c No targets 0"),
    "failed tenant": (
        subject(
            BROKEN,
            spec={"scope": "Tenant"},
            renderFailures=[{"message": "m", "units": ["b"]}],
            processedItems=items("b", c="Succeeded"),
        ),
        "c Failed 1, a No targets 0, b No targets 0",
    ),
    "request": (
        permit("Requested", "Ready Unknown Progressing", metadata={"namespace": "a"}),
        "a No targets 0, b No targets 0, c No targets 0",
    ),
}


@pytest.mark.parametrize(("parent", "expected"), NAMESPACES.values(), ids=NAMESPACES)
def test_each_namespace_has_a_state_and_the_worst_comes_first(parent, expected):
    assert rows(share(parent)) == expected


def test_the_worst_parent_decides_and_is_named():
    shares = share(subject(READY, processedItems=items(b="Succeeded"))), share(CASES["failed target"][0])
    first = namespace_rows("ab", shares, has_all_parents=True)[0]
    assert first == ("b", "Failed", 2, True, [shares[1]])


def test_partial_knowledge_shows_failures_but_no_good_state():
    parent = CASES["failed target"][0]
    partial = "b Failed 1+, a Unknown 1+, c Unknown 0+"
    assert rows(share(parent), has_all_parents=False) == rows(share(parent, is_complete=False)) == partial
    assert rows(share(parent, selected=None)) == partial.replace("+", "")


@pytest.mark.parametrize(
    ("kind", "spec", "unknown", "selected"),
    [
        ("GlobalTenantResource", {"scope": "AllNamespaces"}, "", "ab"),
        ("GlobalTenantResource", {}, "", "a"),
        ("GlobalTenantResource", {"scope": "Tenant"}, "", "a"),
        ("GlobalTenantResource", {"scope": "None", "resources": [group(config_map("x", namespace="b"))]}, "", "b"),
        ("GlobalTenantResource", {}, "you may not list Tenants", None),
        ("GlobalTenantResource", {"scope": "Newer"}, "", None),
        ("TenantResource", {}, "", ""),
    ],
)
def test_the_selected_namespaces_are_known_unless_the_spec_or_the_tenants_are_not(kind, spec, unknown, selected):
    spaces = {name: {"metadata": {"name": name}} for name in ("a", "b", "home")}
    world = Tenancy({"solar": {"metadata": {"name": "solar"}}}, spaces, {"a": "solar"}, unknown=unknown)
    found = selected_by(subject(kind=kind, spec={"resources": [group(config_map("x"))]} | spec), world, frozenset({"home"}))
    assert (None if found is None else "".join(sorted(found))) == selected


@pytest.mark.parametrize(("parent", "cause"), [(permit("Active"), "takes no request"), (subject(READY), "upgrade the CRDs")])
def test_a_request_to_reconcile_needs_a_controller_that_answers(parent, cause):
    check_takes_request(subject(READY, lastHandledReconcileAt=""))
    with pytest.raises(Blocked, match=cause):
        check_takes_request(parent)
