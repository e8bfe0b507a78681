"""Copies of Secrets and ConfigMaps: allowed sources, and errors."""

import base64

import pytest

from copyhold.apis.problems import Blocked, Forbidden, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater import LEGACY, V1
from copyhold.manager.reconcile.read.rendered_instance import MappedObject, RenderedInstance
from tests.support.v1rendering import CONFIG_MAPS, Bench, config, manifests


async def test_copy_has_the_name_type_and_content_of_its_source(bench: Bench) -> None:
    bench.secret("other/pull", token="t0ken")
    bench.world.put(CONFIG_MAPS, {**config("settings", a="1"), "metadata": {"name": "settings", "namespace": "other"}})
    bench.template(
        resourceMappings={
            "secrets": [{"name": "pull", "namespace": "other"}],
            "configMaps": [{"name": "settings", "namespace": "other"}],
        }
    )
    answers = await bench.made("dev", "build", kind="ClusterTemplateInstance")
    assert bench.world.reads == ["secrets other/pull", "configmaps other/settings"]
    assert bench.inputs is not None
    assert {(source.name, source.namespace): units for source, units in bench.inputs.sources.items()} == {
        ("pull", "other"): {""},
        ("settings", "other"): {""},
    }
    for answer in answers:
        assert isinstance(answer, RenderedInstance)
        secret, settings = manifests(answer)
        assert secret["type"] == "t/x"
        assert secret["data"] == {"token": base64.b64encode(b"t0ken").decode()}
        assert secret["metadata"] == {"name": "pull", "labels": {"app": "x"}}
        assert settings == config("settings", a="1")
        assert [document.source for document in answer.documents] == [
            "resourceMappings.secrets[0]",
            "resourceMappings.configMaps[0]",
        ]
        assert answer.mapped == (MappedObject("Secret", "pull"), MappedObject("ConfigMap", "settings"))


@pytest.mark.parametrize(
    ("kept", "kind", "said"),
    [
        pytest.param(None, Blocked, "does not exist: create it", id="the source is missing"),
        pytest.param(Forbidden("may not get secrets: ask for it"), Forbidden, "may not get secrets: ask for it", id="forbidden"),
        pytest.param(Unavailable("timeout", retry_after=3), Unavailable, "timeout", id="no answer"),
    ],
)
async def test_failed_mapping_does_not_block_the_others(
    bench: Bench, kept: Problem | None, kind: type[Problem], said: str
) -> None:
    bench.secret("other/good")
    if kept is not None:
        bench.world.problems["bad"] = kept
    bench.template(
        manifests=[config()],
        resourceMappings={"secrets": [{"name": "bad", "namespace": "other"}, {"name": "good", "namespace": "other"}]},
    )
    found = await bench.one()
    assert [manifest["metadata"]["name"] for manifest in manifests(found)] == ["x", "good"]
    (problem,) = found.problems
    assert type(problem) is kind
    assert problem.reason == Reason.MAPPING_FAILED
    assert str(problem).startswith("Template limits, resources.resourceMappings.secrets[0]: Secret other/bad")
    assert said in str(problem)
    assert [(one.name, one.problem) for one in found.mapped] == [("bad", problem), ("good", None)]


@pytest.mark.parametrize("group", [V1, LEGACY])
async def test_namespaced_instance_maps_only_from_its_tenant(bench: Bench, group: str) -> None:
    """Any user can refer to any Template, including one that maps a Secret."""
    bench.secret("prod/pull")
    bench.template(group=group, resourceMappings={"secrets": [{"name": "pull", "namespace": "prod"}]})
    assert [one.problem for one in (await bench.one("build", group=group)).mapped] == [None]
    refused = await bench.one("beta", group=group)
    assert refused.documents == []
    assert "belong to different tenants" in str(refused.problems[0])
    wide = "ClusterTemplateInstance" if group == V1 else "TemplateGroupInstance"
    assert not (await bench.one("beta", group=group, kind=wide)).problems


async def test_no_object_is_copied_onto_itself(bench: Bench) -> None:
    bench.secret("dev/pull")
    bench.template(resourceMappings={"secrets": [{"name": "pull", "namespace": "dev"}]})
    home, away = await bench.made("dev", "other", kind="ClusterTemplateInstance")
    assert isinstance(home, RenderedInstance)
    assert isinstance(away, RenderedInstance)
    assert (home.documents, home.mapped) == ([], ())
    assert len(away.documents) == 1


async def test_controller_namespace_cannot_be_a_source(bench: Bench) -> None:
    bench.secret("copyhold-system/keys", key="private")
    bench.template(resourceMappings={"secrets": [{"name": "keys", "namespace": "copyhold-system"}]})
    found = await bench.one(kind="ClusterTemplateInstance")
    assert found.documents == []
    assert "Secret copyhold-system/keys is in the controller's namespace" in str(found.problems[0])
    assert bench.world.reads == []
