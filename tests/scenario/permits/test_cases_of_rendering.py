"""Known failures of other temporary access systems: rendering."""

import json

import pytest

from tests.scenario.permits.actions import given, stuck, target
from tests.support.api import Manifest, ref
from tests.support.discovery import cluster_kinds
from tests.support.permits import Permits, config_map
from tests.support.stage import RBAC

pytestmark = pytest.mark.soak

TEXT: Manifest = {"type": "object", "properties": {"text": {"type": "string"}}}


# Cluster-scoped kinds.


def test_local_template_cannot_create_any_cluster_scoped_kind(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    text = (
        "apiVersion: {{ params.version | tojson }}\nkind: {{ params.kind | tojson }}\n"
        "metadata: {name: crafty, namespace: {{ request.namespace | tojson }}}\n"
    )
    schema = {"type": "object", "properties": {"version": {"type": "string"}, "kind": {"type": "string"}}}
    template = permits.template("any", {"template": text}, paramSchema=schema)
    kinds = cluster_kinds(stage.api)
    assert (f"{RBAC}/v1", "ClusterRole") in kinds
    asked = {
        (version, kind): permits.ask(template, params={"version": version, "kind": kind}).expect(201).body
        for version, kind in kinds
    }
    for (version, kind), permit in asked.items():
        assert f"{version}/{kind} crafty: the kind is cluster-scoped" in stuck(permits, permit)
        stage.api.get(ref(version, kind, "crafty")).expect(404)


ROLE: Manifest = {"apiVersion": f"{RBAC}/v1", "kind": "ClusterRole", "metadata": {"name": "crafty"}, "rules": []}


@pytest.mark.parametrize(
    "group",
    [
        pytest.param({"targets": [{"apiVersion": "v1", "kind": "List", "items": [ROLE]}]}, id="a list"),
        pytest.param(
            {"targets": [{"apiVersion": f"{RBAC}/v1", "kind": "ClusterRoleList", "items": [ROLE]}]}, id="a ClusterRoleList"
        ),
        pytest.param({"targets": [ROLE | {"metadata": {"generateName": "crafty-"}}]}, id="without a name"),
        pytest.param({"template": f"{json.dumps(ROLE)}\n---\n{json.dumps(ROLE)}"}, id="a text template"),
        pytest.param(
            {"template": json.dumps({"apiVersion": "v1", "kind": "List", "items": [ROLE]})}, id="a list in a text template"
        ),
    ],
)
def test_cluster_scoped_target_is_refused_in_a_list_or_a_text_template(permits: Permits, group: Manifest) -> None:
    stage = permits.stage
    template = ref("copyhold.dev/v1alpha1", "ResourcePermitTemplate", stage.name("wraps"), permits.home)
    template["spec"] = {"impersonation": {"name": permits.account}, "resources": [config_map(), group]}
    reply = stage.api.create(template)
    if reply.status == 201:
        stage.made.append(reply.body)
        stage.manager(permits=True)
        stage.ready(reply.body)
        assert "crafty" in stuck(permits, permits.ask(template).expect(201).body)
    else:
        reply.expect(422)
    stage.api.get(target(permits)).expect(404)
    made = stage.api.list(f"{RBAC}/v1", "ClusterRole").expect(200).body["items"]
    assert not [each for each in made if each["metadata"]["name"].startswith("crafty")]


# Injection through values.

CRAFTY = [
    "x\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: crafty}",
    "x\n  evil: yes",
    "&anchor x",
    "*anchor",
    "!!binary eA==",
    "{{ 7 * 7 }}",
    "{% for each in range(3) %}x{% endfor %}",
    "null",
    '"}, "evil": {"',
    "# nothing",
]


def test_the_items_of_a_typed_list_are_targets(permits: Permits) -> None:
    permits.stage.manager(permits=True)
    listed = {"apiVersion": "v1", "kind": "ConfigMapList", "items": [{"metadata": {"name": "item"}, "data": {"a": "b"}}]}
    given(permits, permits.template("listed", {"targets": [listed]}))
    assert permits.stage.read(target(permits, "item"))["data"] == {"a": "b"}


@pytest.mark.parametrize("text", CRAFTY)
def test_parameter_is_inserted_as_a_literal_string(permits: Permits, text: str) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    head = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: by-text}\ndata:\n"
    typed: Manifest = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "typed"},
        "data": {"it": "{{ params.text }}"},
    }
    safe = permits.template("safe", {"targets": [typed]}, {"template": f"{head}  it: {{{{ params.text }}}}\n"}, paramSchema=TEXT)
    given(permits, safe, params={"text": text})
    for name in ("typed", "by-text"):
        assert stage.read(target(permits, name))["data"] == {"it": text}
    stage.api.get(target(permits, "crafty")).expect(404)
