"""Secrets and ConfigMaps that instances of v1 copy: sources, types and access."""

import pytest

from copyhold.policy.substitution import TENANT_LABEL
from tests.scenario.stakater.v1.published import pull_secret
from tests.support.api import Manifest, ref
from tests.support.stage import config_map
from tests.support.templates import LEGACY, V1, TemplateStage, labelled


def secret(name: str, namespace: str) -> Manifest:
    return ref("v1", "Secret", name, namespace)


def mapped(name: str, namespace: str, kind: str = "secrets") -> Manifest:
    """`resources.resourceMappings` with one entry."""
    return {kind: [{"name": name, "namespace": namespace}]}


def test_objects_of_two_namespaces_are_copied_under_their_names(stage: TemplateStage) -> None:
    one, two = stage.namespace("n1"), stage.namespace("n2")
    stage.create(secret("secret-s1", one) | {"stringData": {"a": "1"}})
    stage.create(config_map("configmap-c1", {"b": "2"}, two))
    stage.manager()
    template = stage.template("map", resourceMappings=mapped("secret-s1", one) | mapped("configmap-c1", two, "configMaps"))
    status = stage.deployed(stage.instance("map", template, stage.home))["status"]
    assert stage.read(secret("secret-s1", stage.home))["data"] == {"a": "MQ=="}
    assert stage.read(ref("v1", "ConfigMap", "configmap-c1", stage.home))["data"] == {"b": "2"}
    assert list(status["mappedSecrets"]) == ["secret-s1"]
    assert list(status["mappedConfigmaps"]) == ["configmap-c1"]


@pytest.mark.soak
def test_a_secret_is_copied_with_its_type_into_every_namespace_that_matches(stage: TemplateStage) -> None:
    build = stage.namespace("build")
    stage.create(pull_secret(build))
    spaces = [stage.namespace(word, kind=stage.mark) for word in ("bluesky-anna-aurora-sandbox", "alpha-dave-aurora-sandbox")]
    stage.manager()
    template = stage.template("docker-pull-secret", resourceMappings=mapped("docker-pull-secret", build))
    many = stage.cluster_instance("docker-secret-group-instance", template, labelled(kind=stage.mark), sync=True)
    for space in spaces:
        copy = stage.there(pull_secret(space))
        assert (copy["type"], copy["data"]) == (pull_secret()["type"], pull_secret()["data"])
    stage.ready(many)


@pytest.mark.soak
@pytest.mark.parametrize("group", [V1, LEGACY])
def test_an_instance_copies_within_its_tenant_and_keeps_the_type(stage: TemplateStage, group: str) -> None:
    build = stage.namespace("build", **{TENANT_LABEL: stage.name("bluesky")})
    dev = stage.namespace("dev", **{TENANT_LABEL: stage.name("bluesky")})
    foreign = stage.namespace("foreign", **{TENANT_LABEL: stage.name("redsky")})
    stage.create(pull_secret(build))
    stage.manager()
    template = stage.template(
        "pull", config_map("beside", {"a": "1"}), group=group, resourceMappings=mapped("docker-pull-secret", build)
    )
    stage.deployed(stage.instance("pull", template, dev))
    assert stage.read(pull_secret(dev))["type"] == "kubernetes.io/dockercfg"
    instance = stage.instance("pull", template, foreign)
    status = stage.failed(instance)["status"]
    assert status["reason"] == "ErrorMappingResources"
    assert "belong to different tenants" in status["message"]
    stage.api.get(pull_secret(foreign)).expect(404)
    stage.there(ref("v1", "ConfigMap", "beside", foreign))  # the rest of the Template is applied


@pytest.mark.soak
def test_missing_source_is_copied_once_it_is_created(stage: TemplateStage) -> None:
    elsewhere = stage.namespace("elsewhere")
    stage.manager()
    instance = stage.instance("late", stage.template("late", resourceMappings=mapped("late", elsewhere)), stage.home)
    status = stage.failed(instance)["status"]
    assert status["reason"] == "ErrorMappingResources"
    assert f"Secret {elsewhere}/late does not exist: create it" in status["message"]
    stage.create(secret("late", elsewhere) | {"stringData": {"a": "1"}})
    stage.there(secret("late", stage.home))
    stage.deployed(instance)


@pytest.mark.soak
def test_key_removed_from_the_source_is_removed_from_its_copies(stage: TemplateStage) -> None:
    elsewhere = stage.namespace("elsewhere")
    original = stage.create(secret("keys", elsewhere) | {"stringData": {"old": "1", "new": "2"}})
    space = stage.namespace("here", mapped=stage.mark)
    stage.manager()
    stage.cluster_instance(
        "keys", stage.template("keys", resourceMappings=mapped("keys", elsewhere)), labelled(mapped=stage.mark), sync=True
    )
    copy = stage.there(secret("keys", space))
    stage.api.merge_patch(copy, {"stringData": {"theirs": "3"}}).expect(200)
    stage.api.merge_patch(original, {"data": {"old": None}}).expect(200)
    live = stage.becomes(copy, lambda found: "old" not in found["data"])
    assert sorted(live["data"]) == ["new", "theirs"]


@pytest.mark.soak
def test_copies_follow_a_recreated_immutable_source(stage: TemplateStage) -> None:
    """Recreating is the only way to rotate an immutable Secret."""
    elsewhere = stage.namespace("elsewhere")
    original = secret("keys", elsewhere) | {"immutable": True}
    stage.create(original | {"stringData": {"a": "1"}})
    space = stage.namespace("here", mapped=stage.mark)
    stage.manager()
    stage.cluster_instance(
        "keys", stage.template("keys", resourceMappings=mapped("keys", elsewhere)), labelled(mapped=stage.mark), sync=True
    )
    stage.there(secret("keys", space))
    stage.delete(original)
    stage.create(original | {"stringData": {"a": "2"}})
    stage.becomes(secret("keys", space), lambda live: live["data"] == {"a": "Mg=="})


@pytest.mark.soak
def test_a_copy_that_cannot_be_written_fails_as_a_mapping(stage: TemplateStage) -> None:
    elsewhere = stage.namespace("elsewhere")
    stage.create(secret("typed", elsewhere) | {"type": "example.com/one"})
    stage.create(secret("typed", stage.home) | {"type": "example.com/other"})
    stage.manager()
    template = stage.template("typed", config_map("beside", {"a": "1"}), resourceMappings=mapped("typed", elsewhere))
    status = stage.failed(stage.instance("typed", template, stage.home))["status"]
    assert status["reason"] == "ErrorMappingResources"
    assert "cannot be changed on the live object" in status["mappedSecrets"]["typed"]["reason"]
    stage.there(config_map("beside", namespace=stage.home))


@pytest.mark.soak
def test_parameter_cannot_choose_the_source_of_a_copy(stage: TemplateStage) -> None:
    """Only the author of the Template may decide which Secret is read."""
    elsewhere = stage.namespace("elsewhere")
    stage.create(secret("hidden", elsewhere) | {"stringData": {"a": "1"}})
    stage.manager()
    template = stage.template("chosen", parameters=[{"name": "NAME"}], resourceMappings=mapped("${NAME}", elsewhere))
    instance = stage.instance("chosen", template, stage.home, NAME="hidden")
    assert stage.failed(instance)["status"]["reason"] == "ErrorMappingResources"
    stage.api.get(secret("hidden", stage.home)).expect(404)
