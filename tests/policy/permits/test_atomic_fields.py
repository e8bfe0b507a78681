"""Which groups and fields cause the warning AtomicFieldUnprotected."""

from typing import Any

import pytest

from copyhold.apis.intent import Creation, Group, Policy
from copyhold.apis.meta import Manifest, split_api_version
from copyhold.manager.apimachinery.crd.structural import from_crd_version
from copyhold.manager.apimachinery.kinds.openapi import definition
from copyhold.manager.apimachinery.meta.schema import atomic_fields
from copyhold.policy.permits.templates.warnings import is_unprotected_merge
from copyhold.policy.rbac.placeholders import UNKNOWN


def pod(**spec: Any) -> Manifest:
    """A Deployment with this Pod spec."""
    return {"spec": {"template": {"spec": spec}}}


POD = ".spec.template.spec"
CONTAINER = {"name": "web", "env": [{"name": "A", "value": "b"}], "ports": [{"containerPort": 80}]}


@pytest.mark.parametrize(
    ("kind", "fields", "paths"),
    [
        ("networking.k8s.io/v1 NetworkPolicy", {"spec": {"ingress": [{}]}}, [".spec.ingress"]),
        ("networking.k8s.io/v1 NetworkPolicy", {"spec": {"ingress": [], "podSelector": {}}}, []),
        ("apps/v1 Deployment", pod(containers=[CONTAINER | {"args": ["-v"]}]), [f"{POD}.containers[*].args"]),
        ("apps/v1 Deployment", pod(tolerations=[{}], nodeSelector={"a": "b"}), [f"{POD}.tolerations", f"{POD}.nodeSelector"]),
        ("apps/v1 Deployment", pod(tolerations=UNKNOWN), [f"{POD}.tolerations"]),
        ("apps/v1 Deployment", pod(containers=[CONTAINER], imagePullSecrets=[{"name": "a"}]), []),
        ("apps/v1 Deployment", pod(containers=UNKNOWN, volumes=[UNKNOWN], typo=["a"]), []),
        ("v1 ResourceQuota", {"spec": {"hard": {"pods": "9"}}}, []),
        ("v1 ConfigMap", {"data": {"args": "a"}, "metadata": {"labels": {"a": "b"}, "finalizers": ["a"]}}, []),
        ("v1 Secret", {"data": {"a": "Yg=="}, "stringData": {"a": "b"}}, []),
    ],
)
def test_the_schema_of_a_built_in_kind_decides(kind: str, fields: Manifest, paths: list[str]) -> None:
    api_version, name = kind.split()
    schema = definition(*split_api_version(api_version), name)
    assert schema is not None
    assert list(atomic_fields(schema, fields)) == paths


@pytest.mark.parametrize(
    ("declared", "value", "paths"),
    [
        ({"type": "array"}, ["a"], [".spec"]),
        ({"type": "array", "x-kubernetes-list-type": "set"}, ["a"], []),
        ({"type": "object", "x-kubernetes-map-type": "atomic"}, {"a": "b"}, [".spec"]),
        ({"type": "object", "additionalProperties": {"type": "array"}}, {UNKNOWN: ["b"]}, [".spec.*"]),
        ({"type": "object", "x-kubernetes-preserve-unknown-fields": True}, {"a": ["b"], "c": {"d": "e"}}, [".spec.a"]),
    ],
)
def test_the_schema_of_a_crd_decides(declared: Manifest, value: Any, paths: list[str]) -> None:
    schema = from_crd_version({"schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": declared}}}})
    assert list(atomic_fields(schema, {"spec": value})) == paths


@pytest.mark.parametrize(
    ("creation", "protect", "checked"),
    [(Creation.MERGE, False, True), (Creation.MERGE, True, False), (Creation.OWNER, False, False)],
)
def test_only_a_merge_without_protection_is_checked(creation: Creation, protect: bool, checked: bool) -> None:
    assert is_unprotected_merge(Group(name="a", policy=Policy(creation, protect))) == checked
