"""The roles that a requester sees of a template."""

import json

import pytest

from copyhold.apis.meta import Manifest
from copyhold.manager.client.permits.terms import terms
from copyhold.manager.permits.validation.offers import LARGEST, offers
from tests.manager.permits.templates import TARGET, local, ready

RBAC = "rbac.authorization.k8s.io/v1"
SCHEMA = {"type": "object", "properties": {"level": {"type": "string", "enum": ["view", "edit"]}, "role": {"type": "string"}}}
UNKNOWN = "unknown roles, which the reviewer sees after rendering"
COMPUTED = "a ClusterRole whose name is known after rendering"
TEXT = f"apiVersion: {RBAC}\nkind: RoleBinding\nmetadata:\n  name: private\nroleRef:\n  kind: ClusterRole\n"


def binding(name: str, kind: str = "ClusterRole", own: str = "RoleBinding") -> Manifest:
    """A binding whose other content must stay private."""
    private = {"metadata": {"name": "private", "namespace": "private"}, "subjects": [{"kind": "User", "name": "private"}]}
    return {"apiVersion": RBAC, "kind": own, "roleRef": {"kind": kind, "name": name}, **private}


def role(name: str) -> Manifest:
    """A Role whose resourceNames must stay private."""
    return {"apiVersion": RBAC, "kind": "Role", "metadata": {"name": name}, "rules": [{"resourceNames": ["private"]}]}


@pytest.mark.parametrize(
    ("source", "shown"),
    [
        ([binding("edit"), binding("edit"), binding("ops", "Role")], ["ClusterRole edit", "Role ops"]),
        ([binding("view", own="ClusterRoleBinding")], ["ClusterRole view, in the whole cluster"]),
        ([{"apiVersion": "v1", "kind": "List", "items": [binding("edit")]}], ["ClusterRole edit"]),
        ([binding("{{ params.level }}")], ["a ClusterRole chosen by the parameter level: view, edit"]),
        ([binding("shop-{{ params['level'] }}")], ["a ClusterRole chosen by the parameter level: shop-view, shop-edit"]),
        ([binding("{{ params.role }}")], ["a ClusterRole chosen by the parameter role"]),
        ([binding("{{ 'private' if params.role else params.level }}")], [COMPUTED]),
        ([binding("{{ params.level }}-{{ params.role }}")], [COMPUTED]),
        ([binding("edit", "{{ params.role }}")], ["role edit"]),
        ([binding("edit") | {"roleRef": "{{ context.private }}"}], ["a role whose name is known after rendering"]),
        ([role("p-{{ request.name }}"), binding("p-{{request.name}}", "Role")], ["a Role that the template defines"]),
        ([role("reader"), binding("reader", "Role")], ["Role reader, which the template defines"]),
        ([TARGET], ["no role; its objects may grant access in other ways"]),
        ([TARGET | {"kind": "{{ params.role }}"}], [UNKNOWN]),
        ([{"apiVersion": "v1", "kind": "List", "items": "{{ context.private }}"}], [UNKNOWN]),
        ([binding("edit"), TARGET | {"data": {"a": "x" * LARGEST}}], [UNKNOWN]),
        (TEXT + "  name: edit", ["ClusterRole edit"]),
        (TEXT + "  name: {{ params.level | tojson }}", ["a ClusterRole chosen by the parameter level: view, edit"]),
        (TEXT + "{% if params.role %}\n  name: view\n{% else %}\n  name: admin\n{% endif %}", [COMPUTED]),
        ("{% for user in params.users %}\n---\n" + TEXT + "  name: edit\n{% endfor %}", ["ClusterRole edit"]),
        (TEXT + "  name: view\n---\n{{ context.private[0] | toyaml }}", ["ClusterRole view", UNKNOWN]),
        ("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n{{ context.private | toyaml }}", [UNKNOWN]),
        ("{{ context.private[0] | tojson }}", [UNKNOWN]),
    ],
)
def test_the_roles_are_offered_without_other_content(source: list[Manifest] | str, shown: list[str]) -> None:
    group = {"template" if isinstance(source, str) else "targets": source}
    [offer] = offers([ready(local(resources=[group], paramSchema=SCHEMA))], "prod")
    assert [text for label, text in terms(offer) if label == "binds"] == shown
    assert "private" not in json.dumps(offer)
    assert "\\ue000" not in json.dumps(offer)


READ = {"apiGroups": [""], "resources": ["pods", "pods/log"], "verbs": ["get", "list"]}
LATER = "unknown permissions, which the reviewer sees after rendering"


@pytest.mark.parametrize(
    ("content", "shown"),
    [
        ({"rules": [READ, READ]}, ["get, list on pods, pods/log"]),
        ({"rules": [READ | {"apiGroups": ["", "apps"], "resources": ["*"]}]}, ["get, list on * (API group core, apps)"]),
        ({"rules": [READ | {"resourceNames": ["{{ private }}"]}]}, ["get, list on pods, pods/log, for named objects only"]),
        ({"rules": [READ | {"resourceNames": "{{ private }}"}]}, ["get, list on pods, pods/log"]),
        ({"rules": [READ, READ | {"verbs": ["{{ private }}"]}]}, ["get, list on pods, pods/log", LATER]),
        ({"rules": "{{ private }}"}, [LATER]),
        ({"rules": [], "aggregationRule": {}}, [LATER]),
        ({"rules": [READ] * 100}, [LATER]),
    ],
)
def test_the_rules_of_the_templates_own_role_are_offered(content: Manifest, shown: list[str]) -> None:
    [offer] = offers([ready(local(resources=[{"targets": [role("own") | content, binding("own", "Role")]}]))], "prod")
    assert [text for label, text in terms(offer) if label == "allows"] == shown
    assert "private" not in json.dumps(offer)
    assert "\\ue000" not in json.dumps(offer)


def test_a_list_parses_a_limited_amount_of_text() -> None:
    """The shortest texts come first, so that a long one does not hide the roles of the others."""
    texts = [f"{TEXT}  name: edit\n# {'x' * length}" for length in (LARGEST // 2 + 1, LARGEST // 2, 0)]
    found = offers([ready(local(resources=[{"template": text}])) for text in texts], "prod")
    assert [each["roles"] for each in found] == [[{"kind": "ClusterRole", "name": "edit"}]] * 2 + [[{"unknown": True}]]


def test_the_roles_of_a_newer_template_are_unknown() -> None:
    [offer] = offers([ready(local(resources=[{"targets": [TARGET], "policy": {"creation": "Future"}}]))], "prod")
    assert offer["roles"] == [{"unknown": True}]
