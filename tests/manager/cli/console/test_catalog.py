"""The search for permit templates."""

from copyhold.manager.cli.console.rules.catalog import grouped, likely_first

LOCAL = {"kind": "ResourcePermitTemplate", "metadata": {"name": "debug", "namespace": "y"}}
GLOBAL = {"kind": "GlobalResourcePermitTemplate", "metadata": {"name": "debug"}, "status": {"namespaces": ["x", "deleted"]}}


def test_own_namespaces_and_those_with_a_template_are_searched_first():
    assert likely_first(["kube-system", *"mxyz"], ["z", "own"], [LOCAL, GLOBAL]) == ["z", "own", "x", "y", "m", "kube-system"]


def test_only_a_global_template_is_one_offer_for_several_namespaces():
    found = grouped({"a": [LOCAL, GLOBAL], "b": [LOCAL, GLOBAL], "c": []})
    assert found == [(GLOBAL, ["a", "b"]), (LOCAL, ["a"]), (LOCAL, ["b"])]
