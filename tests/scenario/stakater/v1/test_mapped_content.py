"""The copies of `resourceMappings` follow the same rules as those of `namespacedItems`."""

from base64 import b64encode

from tests.support.stage import config_map
from tests.support.templates import TemplateStage


def test_a_large_mapped_config_map_is_copied_without_tracking_metadata(stage: TemplateStage) -> None:
    labels = {"kustomize.toolkit.fluxcd.io/name": "platform", "app": "web"}
    annotations = {"argocd.argoproj.io/tracking-id": "platform:/ConfigMap:platform/bundle"}
    data = {"blob": b64encode(bytes(900_000)).decode()}
    platform = stage.namespace("platform")
    stage.create(config_map("bundle", namespace=platform, labels=labels, annotations=annotations) | {"binaryData": data})
    stage.manager()
    template = stage.template("map", resourceMappings={"configMaps": [{"name": "bundle", "namespace": platform}]})
    stage.deployed(stage.instance("map", template, stage.home))
    copy = stage.read(config_map("bundle", namespace=stage.home))
    keys = {*copy["metadata"]["labels"], *copy["metadata"]["annotations"]}
    assert (keys & {*labels, *annotations}, copy["binaryData"] == data) == ({"app"}, True)
