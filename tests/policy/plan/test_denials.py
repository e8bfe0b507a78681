"""RBAC denials of a ServiceAccount get a remedy."""

import pytest

from copyhold.apis.intent import Identity
from copyhold.apis.problems import Forbidden
from copyhold.policy.read.denials import Denial, denial_in
from copyhold.policy.report.summary import summary

USER = 'User "system:serviceaccount:ops:deployer"'


@pytest.mark.parametrize(
    ("message", "rewritten"),
    [
        (
            f'Role a/x: roles.rbac.authorization.k8s.io "x" is forbidden: {USER} cannot patch resource "roles" in API group "g"'
            ' in the namespace "a": RBAC: clusterrole "c" not found',
            'Role a/x: ServiceAccount ops/deployer cannot patch resource "roles" in API group "g" in the namespace "a": RBAC: '
            'clusterrole "c" not found: grant it get, create, patch and delete on roles with a RoleBinding or ClusterRoleBinding',
        ),
        (
            f'Pod: pods is forbidden: {USER} cannot list resource "pods" in API group "" at the cluster scope'
            ': rbac: RBAC: clusterrole "c" not found',  # Kubernetes 1.37 adds the name of the authorizer
            'Pod: ServiceAccount ops/deployer cannot list resource "pods" at the cluster scope: rbac: RBAC: '
            'clusterrole "c" not found: grant it list on pods with a ClusterRoleBinding',
        ),
        (
            f'Node: nodes is forbidden: {USER} cannot list resource "nodes" in API group "" at the cluster scope',
            'Node: ServiceAccount ops/deployer cannot list resource "nodes" at the cluster scope: '
            "grant it list on nodes with a ClusterRoleBinding",
        ),
        (
            'Role a/x: roles.rbac.authorization.k8s.io "x" is forbidden: user "system:serviceaccount:ops:deployer"'
            ' (groups=["a" "b"]) is attempting to grant RBAC permissions not currently held:\n'
            '{APIGroups:[""], Resources:["pods"], ResourceNames:["a"], Verbs:["get" "list"]}\n'
            '{NonResourceURLs:["/metrics"], Verbs:["get" "put"]}\n{APIGroups:["apps"], Resou…',
            "Role a/x: ServiceAccount ops/deployer cannot grant permissions that it lacks "
            "(get pods, list pods, get /metrics and 1 more): grant it all permissions of the role",
        ),
        (f'x: serviceaccounts "a" is forbidden: {USER} cannot impersonate resource "serviceaccounts" in API group ""', None),
        ('Pod a/x: pods "x" is forbidden: exceeded quota', None),
    ],
)
def test_only_a_denial_for_the_object_itself_gets_a_rewritten_message(message: str, rewritten: str | None) -> None:
    denial = denial_in(Forbidden(message))
    assert (denial and denial.without_permission().message) == rewritten


def test_a_missing_service_account_names_the_command() -> None:
    denial = Denial(Identity("platform", "deploer"), "failed to apply 5 targets: ", "", "", argument="gtr/baseline")
    problems = (denial.without_account([]), denial.without_namespace(), denial.without_account(["deployer"]))
    assert all(problem.message.endswith("`copyhold rbac gtr/baseline`") for problem in problems)
    assert summary(problems[2].message, "", "baseline").endswith("did you mean `deployer`?")
