"""The conversion of Capsule's replications, field by field, and the permissions for them."""

from typing import Any

import pytest

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import RBAC
from copyhold.apis.problems import Invalid
from copyhold.policy.capsule.convert import Conversion, convert
from copyhold.policy.capsule.hand_over import BEFORE, as_written, prepared, prunes, unrendered_fields
from copyhold.policy.capsule.model import KINDS
from copyhold.policy.capsule.rbac import needed_verbs, permissions
from copyhold.policy.capsule.replications import listed_targets, manager_prefix
from tests.support.api import Manifest, ref
from tests.support.replications import replication
from tests.support.stage import config_map

ACCOUNT = Identity("platform", "replicator")
RAW = {"rawItems": [config_map("x")]}
SOURCE = {"apiVersion": "v1", "kind": "Secret", "namespace": "registry"}
SELECTOR = {"matchLabels": {"a": "b"}}
BINDING = ref(f"{RBAC}/v1", "RoleBinding", "view") | {"roleRef": {"kind": "ClusterRole", "name": "view"}}


def parent(manifest: Manifest) -> Parent:
    """A replication as a Parent."""
    return Parent(KINDS[manifest["kind"]], manifest)


def converted(*blocks: Manifest, status: Manifest | None = None, **spec: Any) -> Conversion:
    """The conversion of a replication with these blocks."""
    return convert(parent(replication(*blocks or [RAW], **spec) | {"status": status}), ACCOUNT)


def places(messages: list[str]) -> list[str]:
    """The fields that the messages name."""
    return [message.partition(": ")[0] for message in messages]


@pytest.mark.parametrize(
    ("spec", "policy"),
    [
        ({}, {"protect": True}),
        ({"settings": None}, {"protect": True}),
        ({"settings": {"adopt": True}}, {"creation": "Merge", "protect": False}),
        ({"settings": {"force": True}}, {"force": True, "protect": True}),
        ({"pruningOnDelete": False}, {"deletion": "Orphan", "protect": True}),
    ],
)
def test_settings_become_the_policy_of_blocks_without_one(spec: Manifest, policy: Manifest) -> None:
    own = {"condition": "object == null"}
    result = converted(RAW | {"generators": [{"template": "a"}]}, RAW | {"policy": own}, RAW | {"policy": {}}, **spec)
    prunes = {"disposable": True}
    expected = policy if "deletion" in policy else policy | prunes
    assert [group["policy"] for group in result.manifest["spec"]["resources"]] == [expected, expected, own | prunes, prunes]
    assert (result.errors, places(result.warnings)) == ([], [] if policy["protect"] else ["spec.settings.adopt"])


def test_fields_with_the_same_meaning_are_kept() -> None:
    spec = {
        "scope": "Namespace",
        "tenantSelector": SELECTOR,
        "dependsOn": [{"name": "a"}],
        "cordoned": True,
        "resyncPeriod": "0s",
    }
    spec["serviceAccount"] = {"namespace": "own", "name": "own"}
    shared = {"namespaceSelector": SELECTOR, "context": {"resources": [SOURCE | {"index": "a", "optional": False}]}}
    shared |= {"additionalMetadata": {"labels": {"a": ""}}, "policy": {"force": True, "deletion": "Orphan"}}
    generator = {"template": "{{ .a }}", "missingKey": "error"}
    result = converted(shared | RAW | {"namespacedItems": [SOURCE], "generators": [generator]}, **spec)
    groups = [shared | {"namespacedItems": [SOURCE], "targets": RAW["rawItems"]}, shared | generator | {"engine": "gotemplate"}]
    assert (result.manifest["spec"], result.warnings, result.errors) == (spec | {"resources": groups}, [], [])


@pytest.mark.parametrize(
    ("block", "spec", "place"),
    [
        ({}, {"resyncPeriod": "60s"}, "spec.resyncPeriod"),
        ({}, {"scope": "None", "tenantSelector": SELECTOR}, "spec.tenantSelector"),
        ({}, {"namespace": "platform", "scope": "Tenant"}, "spec.scope"),
        ({"namespaceSelector": SELECTOR}, {"scope": "Tenant"}, "spec.resources[0].namespaceSelector"),
        ({"namespacedItems": [SOURCE]}, {"scope": "None"}, "spec.resources[0].namespacedItems"),
        (
            {"namespacedItems": [SOURCE | {"name": "a", "selector": SELECTOR}]},
            {},
            "spec.resources[0].namespacedItems[0].selector",
        ),
        ({"rawItems": [config_map("x", {}, "other")]}, {}, "spec.resources[0].rawItems[0].metadata.namespace"),
        ({"generators": [{"template": " "}]}, {}, "spec.resources[0].generators[0]"),
        ({"generators": [{"template": "{{ $.tenant.rbac }}"}]}, {}, "spec.resources[0].generators[0].template"),
        ({"namespacedItems": [SOURCE | {"name": "{{tenant.name}}"}]}, {}, "spec.resources[0].namespacedItems[0]"),
        ({}, {"serviceAccount": {"namespace": "kube-system", "name": "a"}}, "spec.serviceAccount"),
        ({}, {"namespace": "solar-dev"}, "spec.serviceAccount"),
    ],
)
def test_a_dropped_or_different_field_has_a_warning(block: Manifest, spec: Manifest, place: str) -> None:
    result = converted(RAW | block, **spec)
    assert (places(result.warnings), result.errors) == ([place], [])


@pytest.mark.parametrize(
    ("block", "place"),
    [
        ({"rawItem": []}, "rawItem"),
        ({"rawItems": "a"}, "rawItems"),
        ({"rawItems": [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": 1}]}, "rawItems[0].metadata"),
        ({"rawItems": [config_map("x", {"a{{b}}": "1", "a": "2"})]}, "rawItems[0].data"),
        ({"namespacedItems": [SOURCE | {"namespace": "{{.namespace}}"}]}, "namespacedItems[0].namespace"),
        ({"namespacedItems": [SOURCE | {"name": "{{.name}}"}]}, "namespacedItems[0].name"),
        ({"namespacedItems": [SOURCE | {"colour": "red"}]}, "namespacedItems[0].colour"),
        ({"additionalMetadata": {"labels": {"{{namespace}}": "a"}}}, "additionalMetadata.labels.{{namespace}}"),
        ({"context": {"resources": [SOURCE]}}, "context.resources[0].index"),
        ({"context": {"resources": [SOURCE | {"index": "a-b"}]}}, "context.resources[0].index"),
        ({"generators": [{"template": "a"}, {"template": "a", "missingKey": "no"}]}, "generators[1].missingKey"),
        ({"policy": {"deletion": "Keep"}}, "policy.deletion"),
    ],
)
def test_an_error_names_the_field_of_the_replication(block: Manifest, place: str) -> None:
    """The first block becomes two groups, so the positions in the result differ."""
    assert places(converted(RAW | {"generators": [{"template": "a"}]}, RAW | block).errors) == [f"spec.resources[1].{place}"]


@pytest.mark.parametrize(
    ("scope", "text", "template", "warnings"),
    [
        ("Namespace", "{{ tenant.name}}-{{namespace  }}", "{{ tenant.metadata.name }}-{{ namespace.metadata.name }}", 0),
        ("Tenant", "{{tenant.name}}-{{namespace}}", "{{ tenant.metadata.name }}-", 1),
        ("None", "{{tenant.name}}", "None", 0),
        ("Namespace", "a{{ hunter2 }}b{{.namespace}}", "ab", 1),
        ("Namespace", "{% a %}{# b #}{{", '{{ "{%" }} a %}{{ "{#" }} b #}{{ "{{" }}', 0),
    ],
)
def test_placeholders_become_jinja2(scope: str, text: str, template: str, warnings: int) -> None:
    result = converted({"rawItems": [config_map("x", {"a": text})]}, scope=scope)
    assert result.manifest["spec"]["resources"][0]["targets"][0]["data"] == {"a": template}
    assert (len(result.warnings), "hunter2" in str(result.warnings)) == (warnings, False)


def test_only_an_empty_tenant_selector_is_dropped() -> None:
    """A label outside `matchLabels` is an error even if its value is empty. Dropping it would select all Tenants."""
    assert "tenantSelector" not in converted(tenantSelector={"matchLabels": {}, "matchExpressions": []}).manifest["spec"]
    assert places(converted(tenantSelector={"production": ""}).errors) == ["spec.tenantSelector.production"]


def test_a_malformed_status_is_an_error() -> None:
    """The permissions are derived from the status."""
    assert places(converted(status={"size": 1, "processedItems": ["..."]}).errors) == ["status.processedItems[0]"]


def test_metadata_set_by_the_server_and_by_capsule_is_dropped() -> None:
    kept = {"name": "a", "labels": {"team": "a"}}
    annotations = {"kubectl.kubernetes.io/last-applied-configuration": "{}", "reconcile.projectcapsule.dev/requestedAt": "1"}
    more = {"namespace": "a", "uid": "1", "finalizers": ["controller.projectcapsule.dev/finalize"], "ownerReferences": [{}]}
    result = convert(parent(replication(RAW) | {"metadata": kept | more | {"annotations": annotations}}), ACCOUNT)
    assert result.manifest["metadata"] == kept
    assert [place.partition("[")[0][9:] for place in places(result.warnings)] == ["namespace", "annotations", "ownerReferences"]


@pytest.mark.parametrize(("last", "account"), [("solar-dev", {"name": "robot"}), ("capsule-system", {"name": "copyhold-runner"})])
def test_a_tenant_resource_always_names_a_service_account(last: str, account: Manifest) -> None:
    result = converted(namespace="solar-dev", status={"serviceAccount": {"namespace": last, "name": "robot"}})
    assert result.manifest["spec"].get("serviceAccount") == account


def rbac(conversion: Conversion) -> tuple[list[Manifest], list[str]]:
    """The RBAC objects and their warnings."""
    return permissions(conversion, {kind: f"{kind[1].lower()}s" for kind in needed_verbs(conversion)})


def test_the_cluster_role_covers_what_is_read_and_written() -> None:
    block = {"rawItems": [BINDING], "context": {"resources": [SOURCE | {"index": "a"}]}}
    assert rbac(converted(block))[0][1]["rules"] == [
        {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "list"]},
        {"apiGroups": [RBAC], "resources": ["rolebindings"], "verbs": ["get", "create", "patch", "delete"]},
        {"apiGroups": [RBAC], "resources": ["clusterroles", "roles"], "verbs": ["bind"], "resourceNames": ["view"]},
    ]
    block = {"generators": [{"template": "a"}]}
    assert places(rbac(converted(block))[1]) == ["spec.resources[0].generators[0]"]
    objects, warnings = rbac(converted(block, status={"processedItems": [{"group": "apps", "kind": "Deployment"}]}))
    assert ([rule["resources"] for rule in objects[1]["rules"]], warnings) == ([["deployments"]], [])


def test_a_tenant_gets_no_permissions_outside_its_namespaces() -> None:
    status = {"processedItems": [{"group": RBAC, "kind": "RoleBinding", "namespace": "b"}]}
    (account, role, *bindings), _ = rbac(converted({"rawItems": [BINDING]}, namespace="a", status=status))
    assert {account["metadata"]["name"], *(one["subjects"][0]["name"] for one in bindings)} == {"copyhold-runner"}
    assert [(one["kind"], one["metadata"]["namespace"]) for one in bindings] == [("RoleBinding", "a"), ("RoleBinding", "b")]
    assert [rule["resources"] for rule in role["rules"]] == [["rolebindings"]]
    assert rbac(converted(namespace="a", status={"serviceAccount": {"namespace": "a", "name": "default"}}))[0] == []


def test_the_prefix_is_that_of_capsule() -> None:
    """The values are from the managedFields that Capsule 0.14.0 wrote."""
    assert (manager_prefix("", "baseline"), manager_prefix("solar-a", "local")) == ("zfwxe84qp2go", "rlnbvycbp5mj")


def test_a_cluster_scoped_target_is_listed_once() -> None:
    """Capsule lists the target with each namespace that it was rendered for."""
    items = [
        {"kind": "Node", "name": "n", "namespace": at, "status": {"clusterScoped": True, "created": at == "a"}} for at in "ab"
    ]
    assert listed_targets({"status": {"processedItems": items}}) == {("", "Node", "", "n"): True}


def test_a_prepared_replication_converts_as_before() -> None:
    original = replication(RAW | {"policy": {"deletion": "Remove"}}, RAW, RAW | {"policy": {"deletion": "Orphan"}})
    patch = prepared(parent(original), ACCOUNT)
    patched = original | {part: original[part] | patch[part] for part in patch}
    assert (prunes(parent(original)), prunes(parent(patched))) == (True, False)
    assert prunes(parent(original | {"spec": original["spec"] | {"pruningOnDelete": False}}))
    assert convert(as_written(parent(patched))).manifest == convert(parent(original), ACCOUNT).manifest
    with pytest.raises(Invalid, match=BEFORE):
        as_written(parent(patched | {"spec": {"resources": [RAW]}}))


def test_only_stored_values_count_as_unrendered() -> None:
    """`stringData` is stored as `data`, and Capsule's own labels do not count."""
    labels = {"projectcapsule.dev/tenant": "a", "team": "a"}
    owned = {"f:creationTimestamp": {}, "f:labels": {f"f:{key}": {} for key in labels}}
    fields = {"f:stringData": {"f:a": {}, "f:b": {}}, "f:immutable": {}, "f:metadata": owned}
    entry = {"manager": "h/a/b/replica/", "operation": "Apply", "fieldsV1": fields}
    found = {"metadata": {"managedFields": [entry], "labels": labels, "creationTimestamp": "t"}, "data": dict.fromkeys("abc", "")}
    assert sorted(unrendered_fields(found, "h", {"metadata": {}, "data": {"a": ""}})) == [".data.b", ".metadata.labels.team"]
