"""Waits for RBAC changes. The authorizer sees roles and bindings shortly after they are stored."""

from collections.abc import Iterable
from functools import partial
from itertools import product

from apis.intent import Identity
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
    return all(allowed(admin, *_asker(subject), namespace=namespace, **one) for one in _requests(live.get("rules") or ()))


def _asker(subject: Manifest) -> tuple[str, ...]:
    """A user that matches the subject, and the user's groups."""
    if subject["kind"] == "ServiceAccount":
        return (Identity(subject["namespace"], subject["name"]).user,)
    return ("member", subject["name"]) if subject["kind"] == "Group" else (subject["name"],)


def _requests(rules: Iterable[Manifest]) -> Iterable[dict[str, str]]:
    """Every verb on every resource of these rules. All are checked, because some may have been allowed before."""
    for rule in rules:
        name = (rule.get("resourceNames") or [""])[0]
        for verb, group, resource in product(rule["verbs"], rule.get("apiGroups", ()), rule.get("resources", ())):
            yield {"verb": verb, "group": group, "resource": resource, "name": name}
