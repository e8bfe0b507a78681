"""Which grants are marked as dangerous."""

import pytest

from copyhold.apis.meta import RBAC
from copyhold.policy.permits.permissions.grants import unresolved
from copyhold.policy.permits.permissions.risks import Risk, risks_of, worst_first


@pytest.mark.parametrize(
    ("verb", "group", "resource", "labels"),
    [
        ("get", "", "pods/log", ""),
        ("delete", "", "pods", ""),
        ("get", "example.com", "secrets", ""),
        ("patch", "apps", "deployments/scale", ""),
        ("list", "", "secrets", "Secrets"),
        ("watch", "*", "secrets", "Secrets"),
        ("get", "", "pods/exec", "exec"),
        ("create", "", "*/attach", "exec"),
        ("get", "", "nodes/proxy", "exec"),
        ("bind", RBAC, "clusterroles", "escalate"),
        ("impersonate", "", "users", "escalate"),
        ("create", "", "serviceaccounts/token", "escalate"),
        ("create", RBAC, "rolebindings", "grants access"),
        ("review", "copyhold.dev", "resourcepermittemplates", "grants access"),
        ("create", "copyhold.dev", "resourcepermits", ""),
        ("patch", "batch", "cronjobs", "workloads"),
        ("get", "", "*", "Secrets,exec"),
        ("*", "*", "*", "escalate,grants access,Secrets,exec,workloads"),
    ],
)
def test_rule_has_the_expected_risks(verb: str, group: str, resource: str, labels: str) -> None:
    grant = {"subject": "User/alice", "verbs": [verb], "apiGroups": [group], "resources": [resource]}
    local = grant | {"namespace": "shop"}
    assert ",".join(risk.label for risk in risks_of([local])) == labels
    assert risks_of([grant, grant]) == [*risks_of([local]), Risk.CLUSTER_WIDE]
    assert worst_first([local, grant]) == [grant, local]


def test_an_unresolved_grant_is_marked() -> None:
    assert risks_of([unresolved("*", "unknown", namespace="shop")]) == [Risk.UNRESOLVED]
