"""Objects that a Template of v1 no longer renders, fails to render, or may not render."""

import pytest

from tests.support.api import ref
from tests.support.stage import config_map
from tests.support.templates import TemplateStage


def test_object_removed_from_a_template_is_pruned_with_sync(stage: TemplateStage) -> None:
    mine = stage.create(config_map("mine", {"own": "1"}, stage.home))
    template = stage.template(
        "app", config_map("made", {"a": "1"}), config_map("kept", {"a": "1"}), config_map("mine", {"a": "1"})
    )
    stage.manager()
    stage.deployed(stage.instance("app", template, stage.home, sync=True))
    stage.retext(template, config_map("kept", {"a": "1"}))
    stage.gone(ref("v1", "ConfigMap", "made", stage.home))
    stage.becomes(mine, lambda live: live["data"] == {"own": "1"})
    assert stage.read(ref("v1", "ConfigMap", "kept", stage.home))["data"] == {"a": "1"}


@pytest.mark.soak
def test_a_key_that_an_earlier_release_retained_is_removed(stage: TemplateStage, monkeypatch: pytest.MonkeyPatch) -> None:
    """Release 0.1.0 applied a dropped key again. After the upgrade, only the objects with such a key are written."""
    secret, other = ref("v1", "Secret", "login"), config_map("other", {"a": "1"})
    template = stage.template("app", secret | {"stringData": {"old": "1", "new": "1"}}, other)
    live = ref("v1", "Secret", "login", stage.home)
    with monkeypatch.context() as earlier:
        earlier.setattr("copyhold.policy.stakater.v1apply.data_fields", lambda _: ())
        earlier.setattr("copyhold.policy.ssa.dropped.data_fields", lambda _: ())
        manager = stage.manager()
        stage.deployed(stage.instance("app", template, stage.home, sync=True))
        stage.retext(template, secret | {"stringData": {"new": "2"}}, other)
        stage.becomes(live, lambda now: now["data"] == {"old": "MQ==", "new": "Mg=="})
        manager.idle()
        manager.stop()
    mark = manager.so_far()
    manager.start()
    stage.becomes(live, lambda now: now["data"] == {"new": "Mg=="})
    manager.idle()
    written = [sent.path.partition("?")[0] for sent in manager.writes_since(mark) if sent.path.startswith("/api/v1/")]
    assert written == [f"/api/v1/namespaces/{stage.home}/secrets/login"]


@pytest.mark.soak
def test_copy_outlives_its_source_until_the_mapping_is_removed(stage: TemplateStage) -> None:
    space = stage.namespace("source")
    original = stage.create(config_map("shared", {"a": "1"}, space))
    mappings = {"configMaps": [{"name": "shared", "namespace": space}]}
    template = stage.template("app", config_map("kept", {"a": "1"}), resourceMappings=mappings)
    stage.manager()
    instance = stage.instance("app", template, stage.home, sync=True)
    stage.deployed(instance)
    stage.delete(original)
    failed = stage.failed(instance)
    assert failed["status"]["reason"] == "ErrorMappingResources"
    copy = ref("v1", "ConfigMap", "shared", stage.home)
    assert stage.read(copy)["data"] == {"a": "1"}
    stage.api.json_patch(template, [{"op": "remove", "path": "/resources/resourceMappings"}]).expect(200)
    stage.gone(copy)
    stage.deployed(instance)


@pytest.mark.soak
def test_a_manifest_of_another_namespace_is_refused(stage: TemplateStage) -> None:
    """Its owner would be in another namespace, where the garbage collector does not find it."""
    other = stage.namespace("other")
    template = stage.template("app", config_map("settings", {"a": "1"}, other))
    stage.manager()
    failed = stage.failed(stage.instance("app", template, stage.home))
    assert f"metadata.namespace is {other}" in failed["status"]["message"]
    assert stage.api.get(ref("v1", "ConfigMap", "settings", other)).status == 404
