"""The names and labels by which Copyhold knows its generated objects."""

import pytest

from copyhold.apis.kind import EVERY, Parent, parents
from copyhold.apis.meta import GENERATED
from copyhold.policy.rbac.generated import ANNOTATIONS, MANAGED_BY, TEMPLATES, is_generated, parent_of_role, role_name

ROLE = "copyhold:globaltenantresource:app"


def parent(kind, **metadata):
    metadata |= {"name": "app", "finalizers": [kind.finalizer]} | ({"namespace": "shop"} if kind.namespaced else {})
    return Parent(kind, {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": metadata})


@pytest.mark.parametrize("kind", [*parents(EVERY), *TEMPLATES], ids=str)
def test_the_name_of_a_role_identifies_its_parent(kind):
    name = role_name(parent(kind))
    assert parent_of_role(name) == parent_of_role(f"{name}:watch") == parent(kind).ref.key
    assert parent_of_role(name.removesuffix("app")) is None


@pytest.mark.parametrize(
    ("kind", "name", "labels", "annotations", "generated"),
    [
        ("Role", ROLE, {GENERATED: "true", MANAGED_BY: "Helm"}, {}, True),
        ("Role", ROLE, {GENERATED: "true"}, {}, True),
        ("Role", ROLE, {MANAGED_BY: "copyhold-rbac"}, {}, True),
        ("Role", ROLE, {MANAGED_BY: "Helm"}, {}, True),
        ("Role", ROLE, {}, {}, False),
        ("Role", "app", {MANAGED_BY: "Helm"}, ANNOTATIONS, False),
        ("ServiceAccount", "app", {GENERATED: "true", MANAGED_BY: "Helm"}, {}, True),
        ("ServiceAccount", "app", {MANAGED_BY: "copyhold-rbac"}, {}, True),
        ("ServiceAccount", "app", {MANAGED_BY: "Helm"}, ANNOTATIONS, True),
        ("ServiceAccount", "app", {MANAGED_BY: "Helm"}, {}, False),
    ],
)
def test_a_tool_may_overwrite_the_common_label(kind, name, labels, annotations, generated):
    assert is_generated({"kind": kind, "metadata": {"name": name, "labels": labels, "annotations": annotations}}) == generated
