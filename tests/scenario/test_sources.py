"""The copies and the context of a GlobalTenantResource: reading, watching and missing sources."""

import pytest

from tests.support.api import Manifest, eventually, ref
from tests.support.ownership import hold_of
from tests.support.stage import Stage, config_map, group

CONFIG = {"apiVersion": "v1", "kind": "ConfigMap"}


def spaces(stage: Stage, *words: str) -> list[str]:
    """Namespaces of one tenant of this test."""
    tenant = stage.tenant("solar", of=stage.mark)
    return [stage.namespace(word, tenant) for word in words]


def every(stage: Stage, word: str, *groups: Manifest, **spec: object) -> Manifest:
    """A GlobalTenantResource for this test's Tenant, without a resync."""
    return stage.global_resource(
        word, *groups, tenantSelector={"matchLabels": {"of": stage.mark}}, **{"resyncPeriod": "0s"} | spec
    )


def reading(*references: Manifest) -> Manifest:
    """`context` of a group."""
    return {"resources": [CONFIG | reference for reference in references]}


def test_context_may_come_from_a_namespace_outside_the_tenant(stage: Stage) -> None:
    (namespace,) = spaces(stage, "space")
    for name in ("one", "two"):
        stage.create(config_map(name, {"value": name}, stage.home, labels={"share": stage.mark}))
    stage.manager()
    context = reading(
        {"index": "one", "namespace": stage.home, "name": "one"},
        {"index": "all", "namespace": stage.home, "selector": {"matchLabels": {"share": stage.mark}}},
        {"index": "none", "namespace": stage.home, "name": "absent"},
    )
    target = config_map(
        "x",
        {
            "one": "{{ context.one[0].data.value }}",
            "all": "{{ context.all | map(attribute='metadata.name') | join(',') }}",
            "none": "{{ context.none | length | string }}",
        },
    )
    parent = every(stage, "reads", group(target, context=context))
    stage.ready(parent)
    assert stage.read(config_map("x", namespace=namespace))["data"] == {"one": "one", "all": "one,two", "none": "0"}


def test_change_of_the_context_renders_the_targets_again(stage: Stage) -> None:
    (namespace,) = spaces(stage, "space")
    first = stage.create(config_map("first", {"value": "1"}, stage.home, labels={"share": stage.mark}))
    stage.manager()
    context = reading({"index": "all", "namespace": stage.home, "selector": {"matchLabels": {"share": stage.mark}}})
    target = config_map("x", {"all": "{{ context.all | map(attribute='data.value') | join(',') }}"})
    parent = every(stage, "follows", group(target, context=context))
    stage.ready(parent)
    uid = stage.read(config_map("x", namespace=namespace))["metadata"]["uid"]

    def follows(value: str) -> None:
        live = stage.becomes(config_map("x", namespace=namespace), lambda live: live["data"] == {"all": value})
        assert live["metadata"]["uid"] == uid

    follows("1")
    stage.api.merge_patch(first, {"data": {"value": "2"}}).expect(200)
    follows("2")
    second = stage.create(config_map("second", {"value": "3"}, stage.home, labels={"share": stage.mark}))
    follows("2,3")
    stage.api.delete(second).expect(200)
    follows("2")


@pytest.mark.essential
def test_a_copy_follows_its_source(stage: Stage) -> None:
    one, two = spaces(stage, "one", "two")
    source = stage.create(config_map("x", {"a": "1"}, one, labels={"app": "x"}, annotations={"note": "kept"}))
    stage.manager()
    parent = every(stage, "copies", group(namespacedItems=[CONFIG | {"namespace": one, "name": "x"}]))
    stage.ready(parent)
    copy = stage.read(config_map("x", namespace=two))
    assert copy["data"] == {"a": "1"}
    assert copy["metadata"]["labels"]["app"] == "x"
    assert copy["metadata"]["annotations"]["note"] == "kept"
    assert hold_of(copy, parent) == "created"
    assert list(stage.items(parent)) == [f"ConfigMap {two}/x"]
    stage.api.merge_patch(source, {"data": {"a": "2", "b": "1"}}).expect(200)
    stage.becomes(config_map("x", namespace=two), lambda live: live["data"] == {"a": "2", "b": "1"})
    stage.api.delete(source).expect(200)
    stage.gone(config_map("x", namespace=two))
    eventually(lambda: stage.items(parent) == {})
    stage.ready(parent)
    stage.create(config_map("x", {"a": "3"}, one))
    stage.becomes(config_map("x", namespace=two), lambda live: live["data"] == {"a": "3"})
    stage.read(parent)
    assert hold_of(stage.read(config_map("x", namespace=one)), parent) is None


def test_copies_of_secrets_follow_and_keep_their_type(stage: Stage) -> None:
    (namespace,) = spaces(stage, "space")
    secret = ref("v1", "Secret", "pull", stage.home) | {"type": "example.com/token", "data": {"token": "b25l"}}
    secret["metadata"]["labels"] = {"share": stage.mark}
    source = stage.create(secret)
    stage.manager()
    copies = [{"apiVersion": "v1", "kind": "Secret", "namespace": stage.home, "selector": {"matchLabels": {"share": stage.mark}}}]
    extra = {"labels": {"for": "{{ namespace.metadata.name }}"}, "annotations": {"by": "{{ parent.metadata.name }}"}}
    parent = every(stage, "secrets", group(namespacedItems=copies, additionalMetadata=extra))
    stage.ready(parent)
    copy = stage.read(ref("v1", "Secret", "pull", namespace))
    assert (copy["type"], copy["data"]) == ("example.com/token", {"token": "b25l"})
    assert copy["metadata"]["labels"]["for"] == namespace
    assert "share" not in copy["metadata"]["labels"]
    assert copy["metadata"]["annotations"]["by"] == stage.name("secrets")
    stage.api.merge_patch(source, {"data": {"token": "dHdv"}}).expect(200)
    stage.becomes(ref("v1", "Secret", "pull", namespace), lambda live: live["data"] == {"token": "dHdv"})


def test_missing_required_source_blocks_the_parent_until_it_exists(stage: Stage) -> None:
    (namespace,) = spaces(stage, "space")
    stage.manager()
    copies = [CONFIG | {"namespace": stage.home, "name": "source", "optional": False}]
    parent = every(stage, "needs", group(namespacedItems=copies), group(config_map("beside")))
    ready = stage.ready(parent, "False")
    assert ready["reason"] == "Failed"
    assert f"spec.resources[0].namespacedItems[0]: ConfigMap {stage.home}/source does not exist: create it" in ready["message"]
    assert stage.condition(parent, "Stalled")["status"] == "False"
    stage.there(config_map("beside", namespace=namespace))
    stage.create(config_map("source", {"a": "1"}, stage.home))
    stage.ready(parent)
    assert stage.read(config_map("source", namespace=namespace))["data"] == {"a": "1"}


def test_copy_stays_when_its_required_source_is_deleted(stage: Stage) -> None:
    (namespace,) = spaces(stage, "space")
    source = stage.create(config_map("source", {"a": "1"}, stage.home))
    manager = stage.manager()
    copies = [CONFIG | {"namespace": stage.home, "name": "source", "optional": False}]
    parent = every(stage, "needs", group(namespacedItems=copies), group(config_map("beside")))
    stage.ready(parent)
    before = stage.read(config_map("source", namespace=namespace))
    stage.api.delete(source).expect(200)
    stage.ready(parent, "False")
    stage.edit(parent, resources=[group(namespacedItems=copies)])
    eventually(lambda: stage.condition(parent)["status"] == "False")
    manager.idle()
    assert stage.read(config_map("source", namespace=namespace)) == before
    assert stage.read(config_map("beside", namespace=namespace))
    stage.delete(parent)
    for name in ("source", "beside"):
        assert stage.api.get(config_map(name, namespace=namespace)).status == 404


def test_missing_optional_source_causes_an_event_and_the_parent_is_ready(stage: Stage) -> None:
    (namespace,) = spaces(stage, "space")
    manager = stage.manager()
    parent = every(stage, "may", group(namespacedItems=[CONFIG | {"namespace": stage.home, "name": "source"}]))
    stage.ready(parent)
    assert stage.items(parent) == {}
    manager.idle()
    told = [told for told in manager.told if told.reason == "SourceMissing"]
    assert {(told.type, told.note) for told in told} == {
        ("Normal", f"ConfigMap {stage.home}/source does not exist and is optional: skipped")
    }
    stage.create(config_map("source", {"a": "1"}, stage.home))
    stage.there(config_map("source", namespace=namespace))


def test_reference_may_use_tenant_and_namespace_variables(stage: Stage) -> None:
    one, two = spaces(stage, "one", "two")
    for namespace in (one, two):
        stage.create(config_map(f"for-{namespace}", {"is": namespace}, stage.home))
    stage.manager()
    context = reading({"index": "own", "namespace": stage.home, "name": "for-{{ namespace.metadata.name }}", "optional": False})
    parent = every(stage, "templated", group(config_map("x", {"is": "{{ context.own[0].data.is }}"}), context=context))
    stage.ready(parent)
    for namespace in (one, two):
        assert stage.read(config_map("x", namespace=namespace))["data"] == {"is": namespace}
    stage.api.merge_patch(config_map(f"for-{two}", namespace=stage.home), {"data": {"is": "changed"}}).expect(200)
    stage.becomes(config_map("x", namespace=two), lambda live: live["data"] == {"is": "changed"})
    assert stage.read(config_map("x", namespace=one))["data"] == {"is": one}


@pytest.mark.soak
def test_all_sources_are_watched_although_they_exceed_the_watch_limit(stage: Stage, monkeypatch: pytest.MonkeyPatch) -> None:
    """Three sources and two watches: the second watch covers all namespaces."""
    monkeypatch.setattr("copyhold.manager.controller.source_watches.OWN_WATCHES", 1)
    manager = stage.manager(streams=2)
    space = stage.namespace("a", stage.tenant("solar", of=stage.mark))
    sources = [stage.create(config_map(name, {"v": "1"}, stage.home)) for name in "xyz"]
    items = [{"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": name} for name in "xyz"]
    stage.ready(stage.global_resource("copies", {"namespacedItems": items}, tenantSelector={"matchLabels": {"of": stage.mark}}))
    for name, source in zip("xyz", sources, strict=True):
        manager.idle()
        stage.api.merge_patch(source, {"data": {"v": "2"}}).expect(200)
        stage.becomes(config_map(name, namespace=space), lambda copy: copy["data"] == {"v": "2"})
