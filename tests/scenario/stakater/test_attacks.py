"""Attacks by tenants through Templates: reading Secrets, forged labels, statuses and owners, and reserved namespaces."""

from typing import Any

import pytest

from copyhold.apis.intent import Family, Identity
from copyhold.apis.stakater import V2_VERSION
from copyhold.policy.account import Accounts
from copyhold.policy.stakater.v2labels import INSTANCE, INSTANCE_NAME, INSTANCE_NAMESPACE, INSTANCE_REF, INSTANCE_UID
from tests.support.api import Api, Manifest, ref
from tests.support.ownership import GROUP
from tests.support.stage import config_map
from tests.support.templates import OUTPUT_FINALIZER, V1, V2, TemplateStage, labelled
from tests.support.v2 import becomes, config, message, settings

pytestmark = pytest.mark.e2e

REVERT = {"mode": "revert"}
ALL = ["get", "list", "watch", "create", "update", "patch", "delete"]
CONFIG_MAPS = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ALL}]
SECRETS = [{"apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "list", "watch"]}]
SHOWN = settings("shown", "{a: '{{ .parameters.a }}'}")
DENIED = {"Ready": ("False", "ParameterAccessDenied")}


def operator(stage: TemplateStage, *places: str) -> Identity:
    """The operator-wide ServiceAccount, with read and write access to these namespaces only."""
    account = stage.service_account("operator")
    for place in places:
        stage.grant(account, [*CONFIG_MAPS, *SECRETS], place)
    stage.manager(accounts=Accounts(default=stage.account, families=dict.fromkeys(Family, account)))
    return account


def consumer(stage: TemplateStage, namespace: str) -> Api:
    """A user who may only create instances in this namespace."""
    user = stage.name("alice")
    stage.grant_user(user, [{"apiGroups": [V2], "resources": ["templateinstances"], "verbs": ALL}], namespace)
    return stage.api.as_user(user)


def test_consumer_cannot_read_a_secret_that_the_operator_service_account_cannot(stage: TemplateStage) -> None:
    other, alice = stage.namespace("other"), consumer(stage, stage.home)
    account = operator(stage, stage.home)
    for place in (stage.home, other):
        stage.api.create(ref("v1", "Secret", "db", place) | {"stringData": {"key": f"of {place}"}}).expect(201)
    alice.get(ref("v1", "Secret", "db", other)).expect(403)
    template = stage.v2_template("app", stage.home, SHOWN, parameters=[{"name": "a"}], sync=REVERT)
    named = {"name": template["metadata"]["name"], "namespace": stage.home}
    source = {"secretKeyRef": {"name": "db", "key": "key", "namespace": other}}
    spec = {"templateRef": named, "parameters": [{"name": "a", "valueFrom": source}]}
    instance = ref(f"{V2}/{V2_VERSION}", "TemplateInstance", stage.name("app"), stage.home) | {"spec": spec}
    made = alice.create(instance).expect(201).body
    stage.made.append(made)
    said = message(becomes(stage, made, DENIED))
    assert f"Secret {other}/db" in said
    assert f"{account.namespace}/{account.name}" in said
    stage.api.get(config("shown", stage.home)).expect(404)
    source["secretKeyRef"]["namespace"] = stage.home
    alice.merge_patch(made, {"spec": spec}).expect(200)
    stage.phase(made)
    assert stage.read(config("shown", stage.home))["data"] == {"a": f"of {stage.home}"}


# Forged labels and statuses.


def dressed(victim: Manifest, instance: Manifest) -> Manifest:
    """The object with all metadata of an output of the instance that a user can forge."""
    metadata, uid = instance["metadata"], instance["metadata"]["uid"]
    labels = {
        INSTANCE_UID: uid,
        INSTANCE_NAME: metadata["name"],
        INSTANCE_NAMESPACE: metadata["namespace"],
        INSTANCE: metadata["name"],
        f"{GROUP}/managed": "true",
        f"parent.{GROUP}/{uid}": "created",
    }
    annotations = {INSTANCE_REF: f"{metadata['namespace']}/{metadata['name']}"}
    marked = victim["metadata"] | {"labels": labels, "annotations": annotations, "finalizers": [OUTPUT_FINALIZER]}
    return victim | {"metadata": marked}


def wiped(stage: TemplateStage, instance: Manifest) -> None:
    """Delete the inventory, so that the controller searches for the instance's objects."""
    status = {"renderedResources": None, "records": None, "size": None}
    stage.api.merge_patch(instance, {"status": status}, subresource="status").expect(200)


@pytest.mark.parametrize("forgets", [False, True], ids=["with the inventory", "without the inventory"])
def test_object_with_forged_instance_labels_is_not_deleted(stage: TemplateStage, forgets: bool) -> None:
    manager = stage.manager()
    template = stage.v2_template("app", stage.home, settings("mine"), sync=REVERT)
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    victim = stage.api.create(dressed(config_map("victim", {"a": "1"}, stage.home), instance)).expect(201).body
    other = stage.api.apply(dressed(config_map("other", {"a": "1"}, stage.home), instance), manager="mallory").expect(201).body
    stage.edit(template, gotemplate=settings("mine", "{b: '2'}"))
    stage.becomes(config("mine", stage.home), lambda live: live["data"] == {"b": "2"})
    if forgets:
        manager.stop()
        wiped(stage, instance)
        stage.api.delete(instance).expect(200)
        stage.manager()
        stage.gone(instance, timeout=40)
    else:
        stage.delete(instance)
    stage.api.get(config("mine", stage.home)).expect(404)
    for each in (victim, other):
        left = stage.read(each)
        assert left["metadata"]["uid"] == each["metadata"]["uid"]
        assert "deletionTimestamp" not in left["metadata"]
        assert left["data"] == {"a": "1"}


def test_unmanaged_object_in_a_forged_status_is_not_deleted(stage: TemplateStage) -> None:
    stage.manager()
    victim = stage.api.create(config_map("victim", {"a": "1"}, stage.home)).expect(201).body
    instance = stage.v2_instance("app", stage.v2_template("app", stage.home, settings("mine"), sync=REVERT), stage.home)
    live = stage.phase(instance)
    entry = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "victim", "status": ""}
    forged = {
        "renderedResources": [*live["status"]["renderedResources"], entry],
        "trackedGVKs": [*live["status"]["trackedGVKs"], "/v1/Secret"],
    }
    stage.api.merge_patch(instance, {"status": forged}, subresource="status").expect(200)
    stage.delete(instance)
    stage.api.get(config("mine", stage.home)).expect(404)
    assert stage.read(victim) == victim


# Owners, namespaces and names.


def owned_by(of: Manifest, *, controller: bool) -> Manifest:
    """An owner reference."""
    metadata = of["metadata"]
    return {
        "apiVersion": of["apiVersion"],
        "kind": of["kind"],
        "name": metadata["name"],
        "uid": metadata["uid"],
        "controller": controller,
        "blockOwnerDeletion": False,
    }


def test_manifest_with_another_controller_reference_is_not_created(stage: TemplateStage) -> None:
    stage.manager()
    foreign = stage.api.create(config_map("foreign", {}, stage.home)).expect(201).body
    made = config_map("mine", {"a": "1"}, ownerReferences=[owned_by(foreign, controller=True)])
    instance = stage.instance("app", stage.template("app", made), stage.home)
    said = stage.failed(instance)["status"]
    assert "Only one reference can have Controller set to true" in said["message"]
    stage.api.get(config("mine", stage.home)).expect(404)


def test_owner_reference_in_a_manifest_is_kept_next_to_the_instance(stage: TemplateStage) -> None:
    stage.manager()
    foreign = stage.api.create(config_map("foreign", {}, stage.home)).expect(201).body
    plain = owned_by(foreign, controller=False)
    v1 = stage.instance("app", stage.template("app", config_map("of-v1", ownerReferences=[plain])), stage.home)
    text = settings("of-v2").replace("{name: of-v2}", f"{{name: of-v2, ownerReferences: [{plain}]}}").replace("False", "false")
    v2 = stage.v2_instance("app", stage.v2_template("app", stage.home, text), stage.home)
    stage.deployed(v1)
    stage.phase(v2)
    owners = {name: stage.read(config(name, stage.home))["metadata"]["ownerReferences"] for name in ("of-v1", "of-v2")}
    assert {each["uid"] for each in owners["of-v1"]} == {foreign["metadata"]["uid"], v1["metadata"]["uid"]}
    assert {each["uid"] for each in owners["of-v2"]} == {foreign["metadata"]["uid"]}
    for instance in (v1, v2):
        stage.delete(instance)
    stage.gone(config("of-v2", stage.home))
    assert stage.read(foreign) == foreign


@pytest.mark.parametrize(
    "text",
    [
        pytest.param(settings("seized", namespace="copyhold-system"), id="an object in the namespace"),
        pytest.param("{apiVersion: v1, kind: Namespace, metadata: {name: copyhold-system}}", id="the namespace itself"),
    ],
)
def test_v2_template_cannot_write_to_the_controller_namespace(stage: TemplateStage, text: str) -> None:
    stage.manager()
    instance = stage.v2_instance("app", stage.v2_template("app", stage.home, text, sync=REVERT), stage.home)
    said = message(becomes(stage, instance, {"Ready": ("False", "TemplateExecutionFailed")}))
    assert "Templates cannot write to copyhold-system, the controller's namespace: name another one" in said
    stage.api.get(config("seized", "copyhold-system")).expect(404)


def test_v2_template_writes_to_kube_system_only_with_rbac_permission(stage: TemplateStage) -> None:
    account = operator(stage, stage.home)
    text = settings(stage.name("seized"), namespace="kube-system")
    instance = stage.v2_instance("app", stage.v2_template("app", stage.home, text, sync=REVERT), stage.home)
    said = message(becomes(stage, instance, {"Ready": ("False", "ApplyFailed")}))
    assert f"{account.namespace}/{account.name}" in said
    stage.api.get(config(stage.name("seized"), "kube-system")).expect(404)


def test_v1_cannot_write_to_reserved_namespaces(stage: TemplateStage) -> None:
    stage.manager()
    named = stage.instance("named", stage.template("named", config_map("x", namespace="kube-system")), stage.home)
    said = stage.failed(named)["status"]
    assert "metadata.namespace is kube-system" in said["message"]
    name = stage.name("seized")
    selector = {
        "matchExpressions": [{"key": "kubernetes.io/metadata.name", "operator": "In", "values": ["copyhold-system", stage.home]}]
    }
    many = stage.cluster_instance("many", stage.template("many", config_map(name)), selector)
    stage.there(config(name, stage.home))
    live = stage.becomes(many, lambda found: (found.get("status") or {}).get("deployedNamespaces", {}).keys() == {stage.home})
    assert live["status"]["namespaceCount"] == 1
    stage.api.get(config(name, "copyhold-system")).expect(404)


def test_names_of_253_characters_work(stage: TemplateStage) -> None:
    stage.manager()
    word = "a" * (253 - len(stage.name("")))
    space = stage.namespace("long", long=stage.mark)
    template, object_name = stage.template(word, config_map("b" * 253)), "b" * 253
    v1 = stage.instance(word, template, stage.home)
    many = stage.cluster_instance(word, template, labelled(long=stage.mark))
    text = settings("{{ .instance.name }}")
    v2 = stage.v2_instance(word, stage.v2_template(word, stage.home, text, sync={"mode": "strict"}), stage.home)
    assert len(v2["metadata"]["name"]) == 253
    stage.deployed(v1)
    stage.phase(v2)
    made: list[Any] = [config(object_name, stage.home), config(object_name, space), config(v2["metadata"]["name"], stage.home)]
    for each in made:
        stage.there(each)
    for instance in (v1, many, v2):
        stage.delete(instance)
    stage.gone(made[2])
    stage.gone(ref(f"{V1}/v1alpha1", "TemplateInstance", v1["metadata"]["name"], stage.home))
