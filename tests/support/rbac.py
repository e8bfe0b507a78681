"""Waits for RBAC changes. The authorizer sees roles and bindings shortly after they are stored."""

from collections.abc import Iterable
from functools import partial
from itertools import product

from copyhold.apis.intent import Identity
from tests.support.api import Api, Manifest, eventually, ref

BINDINGS = ("RoleBinding", "ClusterRoleBinding")


def allowed(admin: Api, user: str, /, *groups: str, **attributes: str) -> bool:
    """The result of a SubjectAccessReview with these `resourceAttributes`."""
    spec = {"user": user, "groups": groups, "resourceAttributes": attributes}
    review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "spec": spec}
    answer = admin.request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review).expect(201)
    return bool(answer.body["status"]["allowed"])


def in_force(admin: Api, *stored: Manifest) -> None:
    """Wait until each binding among these objects grants the rules of its role to its first subject."""
    for binding in (each for each in stored if each["kind"] in BINDINGS):
        namespace, subject, named = binding["metadata"].get("namespace", ""), binding["subjects"][0], binding["roleRef"]
        role = ref(binding["apiVersion"], named["kind"], named["name"], namespace)
        eventually(partial(_given, admin, role, subject, namespace))


def bind(admin: Api, binding: Manifest) -> None:
    """Create a binding, and wait until it takes effect."""
    in_force(admin, admin.create(binding).expect(201).body)


def _given(admin: Api, role: Manifest, subject: Manifest, namespace: str) -> bool:
    live = admin.get(role).expect(200).body
    assert live.get("rules") or "aggregationRule" not in live, f"not aggregated yet: {role}"
    return _requests(live.get("rules") or ()) <= _requests(_rules(admin, subject, namespace))


def _rules(admin: Api, subject: Manifest, namespace: str) -> list[Manifest]:
    """The subject's rules, as the authorizer sees them. In a namespace that does not exist, only the cluster's bindings apply."""
    user, *groups = _asker(subject)
    spec = {"namespace": namespace or "no-such-namespace"}
    review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectRulesReview", "spec": spec}
    answer = admin.as_user(user, groups=groups).request("POST", "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews", review)
    return answer.expect(201).body["status"]["resourceRules"]


def _asker(subject: Manifest) -> tuple[str, ...]:
    """A user that matches the subject, and the user's groups."""
    if subject["kind"] == "ServiceAccount":
        return (Identity(subject["namespace"], subject["name"]).user,)
    return ("member", subject["name"]) if subject["kind"] == "Group" else (subject["name"],)


def _requests(rules: Iterable[Manifest]) -> set[tuple[str, ...]]:
    """Each verb, API group, resource and name that these rules allow."""
    return {
        one
        for rule in rules
        for one in product(rule["verbs"], rule.get("apiGroups", ()), rule.get("resources", ()), rule.get("resourceNames") or [""])
    }
