"""Sync, nulls and drift repair in v1, and the two exceptions from drift repair."""

from functools import partial

import pytest

from copyhold.manager.kube.interfaces import Event, Resource
from tests.support.api import Manifest, ref
from tests.support.lagging_watches import LaggingWatches
from tests.support.stage import config_map
from tests.support.templates import LEGACY, V1, TemplateStage, labelled

GROUPS = pytest.mark.parametrize("group", [V1, LEGACY])

SETTINGS = config_map("settings", {"a": "1"})


def at(stage: TemplateStage, kind: str = "ConfigMap", name: str = "settings", namespace: str = "") -> Manifest:
    """A target."""
    return ref("v1", kind, name, namespace or stage.home)


def _of(instance: Manifest, namespace: str) -> Manifest:
    """The status of a cluster instance for one namespace."""
    told: Manifest = (instance.get("status") or {}).get("deployedNamespaces") or {}
    return told.get(namespace) or {}


def _with_a_status(resource: Resource, event: Event) -> bool:
    return resource.kind == "ClusterTemplateInstance" and "conditions" in event.object.get("status", ())


@pytest.mark.soak(but="templates.stakater.com")
@GROUPS
def test_with_sync_an_edit_of_the_template_is_applied_and_drift_repaired(stage: TemplateStage, group: str) -> None:
    stage.manager()
    template = stage.template("settings", SETTINGS, group=group)
    stage.deployed(stage.instance("settings", template, stage.home, sync=True))
    stage.retext(template, config_map("settings", {"a": "2"}))
    stage.becomes(at(stage), lambda live: live["data"] == {"a": "2"})
    stage.api.merge_patch(at(stage), {"data": {"a": "mine"}}).expect(200)
    stage.becomes(at(stage), lambda live: live["data"] == {"a": "2"})
    before = stage.read(at(stage))["metadata"]["uid"]
    stage.api.delete(at(stage)).expect(200)
    stage.becomes(at(stage), lambda live: live["metadata"]["uid"] != before)


@pytest.mark.soak
@GROUPS
def test_without_sync_deployed_objects_are_not_updated_or_repaired(stage: TemplateStage, group: str) -> None:
    running = stage.manager()
    template = stage.template("settings", SETTINGS, group=group)
    instance = stage.instance("settings", template, stage.home)
    stage.deployed(instance)
    stage.retext(template, config_map("settings", {"a": "2"}), config_map("more", {"b": "1"}))
    stage.api.merge_patch(at(stage), {"data": {"a": "mine"}}).expect(200)
    running.idle()
    running.restart()
    running.idle()
    assert stage.read(at(stage))["data"] == {"a": "mine"}
    stage.api.get(at(stage, name="more")).expect(404)
    stage.edit(instance, sync=True)
    stage.becomes(at(stage), lambda live: live["data"] == {"a": "2"})
    stage.there(at(stage, name="more"))


@pytest.mark.soak
def test_without_sync_each_namespace_keeps_its_first_rendering(stage: TemplateStage) -> None:
    stage.manager()
    early = stage.namespace("early", mark=stage.mark)
    template = stage.template("settings", SETTINGS)
    many = stage.cluster_instance("settings", template, labelled(mark=stage.mark))
    stage.becomes(many, lambda live: early in ((live.get("status") or {}).get("deployedNamespaces") or {}))
    stage.there(at(stage, namespace=early))
    stage.becomes(many, lambda live: live["status"]["deployedNamespaces"][early]["status"] == "Deployed")
    stage.retext(template, config_map("settings", {"a": "2"}))
    late = stage.namespace("late", mark=stage.mark)
    stage.becomes(at(stage, namespace=late), lambda live: live["data"] == {"a": "2"})
    assert stage.read(at(stage, namespace=early))["data"] == {"a": "1"}


@pytest.mark.soak
def test_deployed_namespace_is_frozen_before_the_watch_event_arrives(stage: TemplateStage) -> None:
    running = stage.wrapped_manager(partial(LaggingWatches, unseen=_with_a_status))
    early = stage.namespace("early", mark=stage.mark)
    template = stage.template("settings", SETTINGS)
    many = stage.cluster_instance("settings", template, labelled(mark=stage.mark))
    stage.becomes(many, lambda live: live.get("status", {}).get("deployedNamespaces", {}).get(early) is not None)
    stage.becomes(many, lambda live: live["status"]["deployedNamespaces"][early]["status"] == "Deployed")
    stage.retext(template, config_map("settings", {"a": "2"}))
    late = stage.namespace("late", mark=stage.mark)
    stage.becomes(at(stage, namespace=late), lambda live: live["data"] == {"a": "2"})
    running.idle()
    assert stage.read(at(stage, namespace=early))["data"] == {"a": "1"}


@pytest.mark.soak
@GROUPS
@pytest.mark.parametrize("running", [True, False], ids=["controller running", "controller stopped"])
def test_recreated_namespace_gets_its_objects_again(stage: TemplateStage, group: str, running: bool) -> None:
    manager = stage.manager()
    place = stage.namespace("again", mark=stage.mark)
    template = stage.template("settings", SETTINGS, group=group)
    many = stage.cluster_instance("settings", template, labelled(mark=stage.mark))
    stage.becomes(many, lambda live: _of(live, place).get("status") == "Deployed")
    if not running:
        manager.stop()
    space = stage.read(ref("v1", "Namespace", place))
    stage.api.delete(space).expect(200, 202)
    stage.gone(space, timeout=60)
    labels = {key: value for key, value in space["metadata"]["labels"].items() if not key.startswith("kubernetes.io/")}
    stage.api.create(ref("v1", "Namespace", place) | {"metadata": {"name": place, "labels": labels}}).expect(201)
    if not running:
        manager.start()
    stage.there(at(stage, namespace=place))


@pytest.mark.soak
@GROUPS
def test_a_dropped_data_key_is_removed_and_a_dropped_label_stays(stage: TemplateStage, group: str) -> None:
    stage.manager()
    stage.create(config_map("settings", {"a": "1", "theirs": "1"}, stage.home))
    first = config_map("settings", {"a": "1", "b": "1"}, labels={"tier": "web"}) | {"binaryData": {"c": "MQ=="}}
    template = stage.template("settings", first, group=group)
    stage.deployed(stage.instance("settings", template, stage.home, sync=True))
    stage.retext(template, config_map("settings", {"b": "2"}))
    live = stage.becomes(at(stage), lambda live: live["data"] == {"b": "2", "theirs": "1"})
    assert (live.get("binaryData"), live["metadata"]["labels"]["tier"]) == (None, "web")
    stage.retext(template, ref("v1", "ConfigMap", "settings"))
    stage.becomes(at(stage), lambda live: live["data"] == {"theirs": "1"})


@pytest.mark.soak
def test_null_removes_a_field_of_another_field_manager(stage: TemplateStage) -> None:
    stage.manager()
    stage.create(config_map("settings", {"theirs": "1", "kept": "1"}, stage.home))
    template = stage.template("settings", config_map("settings", {"theirs": None, "ours": "1"}))
    stage.deployed(stage.instance("settings", template, stage.home, sync=True))
    assert stage.read(at(stage))["data"] == {"kept": "1", "ours": "1"}
    stage.retext(template, ref("v1", "ConfigMap", "settings") | {"data": None})
    stage.becomes(at(stage), lambda live: not live.get("data"))


@pytest.mark.soak
def test_empty_data_next_to_string_data_removes_nothing(stage: TemplateStage) -> None:
    """Charts render this when they have values for only one of the two fields."""
    stage.manager()
    empty: Manifest = {"data": None}
    template = stage.template("words", ref("v1", "Secret", "words") | empty | {"stringData": {"a": "1"}})
    stage.deployed(stage.instance("words", template, stage.home, sync=True))
    stage.retext(template, ref("v1", "Secret", "words") | empty | {"stringData": {"a": "2"}})
    stage.becomes(at(stage, "Secret", "words"), lambda live: live.get("data") == {"a": "Mg=="})


@pytest.mark.soak
def test_item_dropped_from_a_list_is_removed(stage: TemplateStage) -> None:
    stage.manager()
    ports = [{"name": "a", "port": 80}, {"name": "b", "port": 81}]
    service: Manifest = ref("v1", "Service", "web") | {"spec": {"selector": {"app": "web"}, "ports": ports}}
    template = stage.template("web", service)
    stage.deployed(stage.instance("web", template, stage.home, sync=True))
    stage.retext(template, {**service, "spec": {"selector": {"app": "web"}, "ports": ports[:1]}})
    stage.becomes(at(stage, "Service", "web"), lambda live: [port["name"] for port in live["spec"]["ports"]] == ["a"])


@pytest.mark.soak
def test_service_account_is_recreated_but_not_repaired(stage: TemplateStage) -> None:
    """Other controllers write to ServiceAccounts."""
    running = stage.manager()
    space = stage.namespace("there", mark=stage.mark)
    account = ref("v1", "ServiceAccount", "robot") | {"automountServiceAccountToken": False}
    secret = ref("v1", "Secret", "robot") | {"stringData": {"a": "1"}}
    template = stage.template("robot", account, secret)
    stage.ready(stage.cluster_instance("robot", template, labelled(mark=stage.mark), sync=True))
    robot, word = at(stage, "ServiceAccount", "robot", space), at(stage, "Secret", "robot", space)
    before = stage.there(robot)["metadata"]["uid"]
    stage.api.merge_patch(robot, {"automountServiceAccountToken": True, "secrets": [{"name": "token"}]}).expect(200)
    stage.api.merge_patch(word, {"data": {"a": "Mg=="}}).expect(200)
    stage.becomes(word, lambda live: live["data"] == {"a": "MQ=="})
    running.idle()
    live = stage.read(robot)
    assert (live["automountServiceAccountToken"], live["secrets"]) == (True, [{"name": "token"}])
    stage.api.delete(robot).expect(200)
    made = stage.becomes(robot, lambda live: live["metadata"]["uid"] != before)
    assert made["automountServiceAccountToken"] is False


@pytest.mark.soak
@pytest.mark.parametrize(
    ("target", "edit"),
    [
        pytest.param(SETTINGS, {"data": {"a": "mine"}}, id="ConfigMap"),
        pytest.param(
            ref("v1", "ServiceAccount", "settings") | {"automountServiceAccountToken": False},
            {"automountServiceAccountToken": True},
            id="ServiceAccount",
        ),
    ],
)
def test_object_that_ignores_updates_is_written_only_after_a_spec_change_or_deletion(
    stage: TemplateStage, target: Manifest, edit: Manifest
) -> None:
    running = stage.manager()
    label = {"multi-tenant-operator/ignore-resource-updates": ""}
    asking = target | {"metadata": {**target["metadata"], "labels": label}}
    template = stage.template("settings", asking)
    instance = stage.instance("settings", template, stage.home, sync=True)
    stage.deployed(instance)
    live = at(stage, target["kind"])

    def edited() -> None:
        stage.api.merge_patch(live, edit).expect(200)
        running.idle()
        assert edit.items() <= stage.read(live).items()

    def written(now: Manifest) -> bool:
        return all(now[field] == target[field] for field in edit)

    edited()
    stage.retext(template, asking, config_map("more", {}))
    stage.becomes(live, written)
    edited()
    stage.edit(instance, parameters=[])
    stage.becomes(live, written)
    edited()
    stage.api.delete(live).expect(200)
    stage.becomes(live, written)


@pytest.mark.soak
def test_copies_follow_their_sources(stage: TemplateStage) -> None:
    stage.manager()
    body = {"type": "kubernetes.io/basic-auth", "stringData": {"username": "robot", "password": "one"}}
    source = stage.create(ref("v1", "Secret", "registry", stage.home) | body)
    here = stage.namespace("here", mark=stage.mark)
    mappings = {"secrets": [{"name": "registry", "namespace": stage.home}]}
    template = stage.template("registry", resourceMappings=mappings)
    stage.cluster_instance("registry", template, labelled(mark=stage.mark), sync=True)
    copy = stage.there(at(stage, "Secret", "registry", here))
    assert copy["type"] == "kubernetes.io/basic-auth"
    later = stage.namespace("later", mark=stage.mark)
    stage.there(at(stage, "Secret", "registry", later))
    stage.api.merge_patch(source, {"stringData": {"password": "two"}}).expect(200)
    for space in (here, later):
        stage.becomes(at(stage, "Secret", "registry", space), lambda live: live["data"]["password"] == "dHdv")


@pytest.mark.soak
def test_existing_object_is_adopted_and_released(stage: TemplateStage) -> None:
    stage.manager()
    stage.create(config_map("settings", {"theirs": "1"}, stage.home))
    template = stage.template("settings", SETTINGS)
    instance = stage.instance("settings", template, stage.home, sync=True)
    stage.deployed(instance)
    adopted = stage.read(at(stage))
    assert adopted["data"] == {"a": "1", "theirs": "1"}
    assert "ownerReferences" not in adopted["metadata"]
    stage.delete(instance)
    stage.becomes(at(stage), lambda live: live["data"] == {"theirs": "1"})
