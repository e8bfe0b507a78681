"""An API server accepts Template Operator's documented manifests, and refuses what the models refuse."""

from collections.abc import Callable
from typing import Any

import pytest

from copyhold.apis.kind import Kind
from copyhold.apis.meta import Manifest
from tests.apis.mistakes import Mistake
from tests.apis.objects import changed
from tests.apis.stakater.mistakes import MISTAKES, SECRET
from tests.apis.stakater.objects import (
    LEGACY,
    PUBLISHED,
    V1,
    chart,
    cluster_instance,
    instance,
    template,
    v2_instance,
    v2_template,
)
from tests.support.api import Api, Reply
from tests.support.crds import DEFINITIONS

pytestmark = [pytest.mark.e2e, pytest.mark.usefixtures("family_crds")]


def _tried(api: Api, manifest: Manifest, validation: str = "Strict") -> Reply:
    """The response to a dry-run create in an existing namespace."""
    namespaced = "namespace" in manifest["metadata"]
    placed = changed(manifest, "metadata", "namespace", to="default") if namespaced else manifest
    return api.create(placed, dryRun="All", fieldValidation=validation)


@pytest.mark.parametrize("name", ["Established", "NamesAccepted"])
def test_every_kind_is_accepted(family_crds: tuple[Kind, ...], api: Api, name: str) -> None:
    for kind in family_crds:
        conditions = api.request("GET", f"{DEFINITIONS}/{kind.crd_name}").expect(200).body["status"]["conditions"]
        found = {one["type"]: one["status"] for one in conditions}
        assert found[name] == "True"
        assert "NonStructuralSchema" not in found


@pytest.mark.parametrize("manifest", PUBLISHED, ids=lambda manifest: f"{manifest['apiVersion']} {manifest['metadata']['name']}")
def test_a_published_manifest_is_stored_as_it_is(api: Api, manifest: Manifest) -> None:
    stored = _tried(api, manifest).expect(201).body
    parts = ("spec", "resources", "parameters")
    assert _without_defaults({part: stored[part] for part in parts if part in stored}) == _without_defaults(
        {part: manifest[part] for part in parts if part in manifest}
    )


@pytest.mark.parametrize("mistake", [one for one in MISTAKES if one.served is not None], ids=lambda mistake: mistake.id)
def test_a_mistake_is_refused_with_its_field(api: Api, mistake: Mistake) -> None:
    reply = _tried(api, mistake.manifest).expect(400, 422)
    assert mistake.served is not None
    assert mistake.served in reply.message


@pytest.mark.parametrize("mistake", [one for one in MISTAKES if one.served is None], ids=lambda mistake: mistake.id)
def test_some_mistakes_are_detected_only_by_the_models(api: Api, mistake: Mistake) -> None:
    _tried(api, mistake.manifest).expect(201)


@pytest.mark.parametrize("version", ["18.1.0", "v1.2.3", "1.2.3-rc.1+meta", "0.1.0"])
def test_exact_chart_version_is_accepted(api: Api, version: str) -> None:
    _tried(api, v2_template(helm=chart(version))).expect(201)


@pytest.mark.parametrize("value", ["text", "", 3, 0, -1.5, 1e30, True, False], ids=repr)
def test_a_value_is_text_or_a_number_or_a_boolean(api: Api, value: Any) -> None:
    declared = _tried(api, v2_template(parameters=[{"name": "a", "value": value}])).expect(201).body
    assert declared["spec"]["parameters"][0]["value"] == value
    given = _tried(api, v2_instance({"name": "a", "value": value})).expect(201).body
    assert given["spec"]["parameters"][0]["value"] == value
    read = _tried(api, v2_instance({"name": "a", "valueFrom": SECRET, "defaultValue": value})).expect(201).body
    assert read["spec"]["parameters"][0]["defaultValue"] == value


@pytest.mark.parametrize("make", [instance, cluster_instance])
@pytest.mark.parametrize("api_version", [V1, LEGACY])
def test_parameters_outside_the_spec_are_pruned(api: Api, make: Callable[[str], Manifest], api_version: str) -> None:
    """The documentation of the legacy group shows them there."""
    misplaced = make(api_version) | {"parameters": [{"name": "A", "value": "1"}]}
    assert "parameters" not in _tried(api, misplaced, "Ignore").expect(201).body


@pytest.mark.parametrize("api_version", [V1, LEGACY])
def test_a_manifest_keeps_its_nulls(api: Api, api_version: str) -> None:
    """A null removes a field from the target."""
    nulls = {"template": {"spec": {"securityContext": {"runAsUser": None}}}, "paused": None}
    deployment = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": nulls}
    stored = _tried(api, template("web", api_version, resources={"manifests": [deployment]})).expect(201).body
    assert stored["resources"]["manifests"] == [deployment]


@pytest.mark.parametrize("field", ["apiVersion", "kind"])
def test_a_manifest_without_its_kind_is_refused(api: Api, field: str) -> None:
    manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}
    del manifest[field]
    reply = _tried(api, template(resources={"manifests": [manifest]})).expect(422)
    assert f"resources.manifests[0].{field}" in reply.message


CONDITION = {
    "type": "Ready",
    "status": "True",
    "reason": "Succeeded",
    "message": "applied",
    "observedGeneration": 1,
    "lastTransitionTime": "2026-08-31T10:02:13Z",
}
MEMORY = {
    "observedGeneration": 1,
    "size": 1,
    "records": {"count": 1, "ready": 1, "shards": [{"name": "a-1", "digest": "b", "count": 1}]},
}
COPY = {"status": "Deployed", "reason": "x"}
INSTANCE = {
    "status": "Deployed",
    "reason": "x",
    "message": "y",
    "templateHash": "a",
    "templateManifests": "b",
    "mappedSecrets": {"pull": COPY},
    "mappedConfigmaps": {"settings": COPY},
    "observedAt": "2026-08-31T10:02:13Z",
    "conditions": [CONDITION],
} | MEMORY
CLUSTER = {
    "conditions": [CONDITION, CONDITION | {"type": "InstallSucceeded"}, CONDITION | {"type": "Running"}],
    "deployedNamespaces": {"build": {"status": "Deployed", "templateManifests": "a", "reason": "b", "message": "c"}},
    "mappedSecrets": {"build": {"pull": COPY}},
    "mappedConfigmaps": {"build": {"settings": COPY}},
    "templateManifestsHash": "a",
    "templateResourceMappingHash": "b",
    "namespaceCount": 1,
} | MEMORY
V2_INSTANCE = {
    "phase": "Ready",
    "resolvedParameters": [{"name": "a", "value": "b"}, {"name": "c", "valueFrom": SECRET}],
    "renderedResources": [
        {"apiVersion": "v1", "kind": "ConfigMap", "name": "a", "namespace": "b", "observedGeneration": 1, "status": "Failed"}
    ],
    "trackedGVKs": ["/v1/ConfigMap"],
    "resolvedTemplateRef": {"name": "app", "namespace": "foo", "generation": 3},
    "firstAppliedAt": "2026-08-31T10:02:13Z",
    "outputs": {"clusterIP": {"web": "10.0.0.1"}},
    "conditions": [CONDITION],
} | MEMORY
V2_TEMPLATE = {"observedGeneration": 1, "phase": "Valid", "conditions": [CONDITION]}


@pytest.mark.parametrize(
    ("manifest", "status"),
    [
        pytest.param(instance(), INSTANCE, id="an instance of v1"),
        pytest.param(instance(LEGACY), INSTANCE, id="a legacy instance"),
        pytest.param(cluster_instance(), CLUSTER, id="a cluster instance"),
        pytest.param(cluster_instance(LEGACY), CLUSTER, id="a group instance"),
        pytest.param(v2_instance(), V2_INSTANCE, id="an instance of v2"),
        pytest.param(v2_template(), V2_TEMPLATE, id="a template of v2"),
    ],
)
def test_a_status_is_stored_whole(
    api: Api,
    namespace: str,
    unique: Callable[[str], str],
    temporary: Callable[[Manifest], Manifest],
    manifest: Manifest,
    status: Manifest,
) -> None:
    placed = changed(manifest, "metadata", "name", to=unique("served"))
    if "namespace" in placed["metadata"]:
        placed["metadata"]["namespace"] = namespace
    made = temporary(placed)
    written = api.merge_patch(made, {"status": status}, subresource="status", fieldValidation="Strict").expect(200).body
    assert written["status"] == status


@pytest.mark.parametrize(
    ("plural", "columns"),
    [
        pytest.param("templateinstances.templates.stakater.com/v1alpha1", ["Name", "Age"], id="v1"),
        pytest.param("templates.tenantoperator.stakater.com/v1alpha1", ["Name", "Age"], id="legacy"),
        pytest.param("templates.templates.v2.stakater.com/v2alpha1", ["Name", "Phase"], id="a template of v2"),
        pytest.param("templateinstances.templates.v2.stakater.com/v2alpha1", ["Name", "Phase"], id="an instance of v2"),
    ],
)
def test_the_columns_are_the_published_ones(api: Api, plural: str, columns: list[str]) -> None:
    resource, _, api_version = plural.partition(".")
    accept = "application/json;as=Table;v=v1;g=meta.k8s.io"
    table = api.request("GET", f"/apis/{api_version}/{resource}", accept=accept).expect(200).body
    assert [column["name"] for column in table["columnDefinitions"]] == columns


def _without_defaults(value: Any) -> Any:
    """The value without the defaults that the server adds for v2."""
    defaults = {"required": False, "disableOverride": False, "exposeInStatus": False, "version": "v3", "mode": "off"}
    if isinstance(value, dict):
        return {key: _without_defaults(each) for key, each in value.items() if key not in defaults or each != defaults[key]}
    return [_without_defaults(each) for each in value] if isinstance(value, list) else value
