"""Instances that release 0.4.0 has applied keep what Helm keeps, and hand their objects over."""

import pytest

from copyhold.manager.cli.shared.family_options import FAMILIES
from tests.compatibility.controller import controller, load
from tests.compatibility.recordings import HERE, ROOT
from tests.helm.assets import find
from tests.support.api import eventually
from tests.support.chart_hosts import serve, tls
from tests.support.required_programs import found
from tests.support.scenario.released_code import FOURTH, site
from tests.support.stage import group
from tests.support.stakater.kept import archive, claim, crd, exists, publish, remaining, within
from tests.support.templates import LEGACY, V1, labelled

__all__ = ["serve", "site", "tls"]

pytestmark = [pytest.mark.e2e, pytest.mark.parametrize("site", [FOURTH], indirect=True)]

INSTANCES = {"frozen": (V1, False), "synced": (V1, True), "legacy": (LEGACY, False), "cluster": (V1, False), "second": None}


def _install(stage, word, url):
    """Returns the namespace, the instance and its Template."""
    space = stage.namespace(word, chart=word)
    repository = {"name": "db", "version": "1.0.0"}
    if word == "second":
        template = stage.v2_template(word, space, helm={"chart": {"repository": repository | {"url": url}}})
        return space, stage.v2_instance(word, template, space), template
    api_group, sync = INSTANCES[word]
    template = stage.template(word, group=api_group, helm={"chart": {"repository": repository | {"repoUrl": url}}})
    if word == "cluster":
        return space, stage.cluster_instance(word, template, labelled(chart=word)), template
    return space, stage.instance(word, template, space, sync=sync), template


def test_the_upgrade_removes_the_owner_references_of_kept_objects(site, serve, pytestconfig):
    stage = site.stage
    flags = ["--template-v2-service-account=platform/runner", "--chart-address=127.0.0.1", f"--helm={found(pytestconfig, find)}"]
    urls = {word: publish(serve, {"1.0.0": archive(stage, "1.0.0", word)}) for word in INSTANCES}

    with controller(stage.api, site.kubeconfig, *FAMILIES, source=site.release, crds=site.release, more=flags):
        load(stage.api, HERE / "manifests/cluster/platform.yaml")
        installed = {word: _install(stage, word, url) for word, url in urls.items()}
        for _, instance, _ in installed.values():
            stage.ready(instance, timeout=60)
    assert "ownerReferences" in stage.read(crd(stage, "frozen"))["metadata"]

    with controller(stage.api, site.kubeconfig, *FAMILIES, source=ROOT, more=flags):
        for word, (space, instance, _) in installed.items():
            if word != "second":
                stage.becomes(instance, lambda live: live["status"].get("referencesChecked"))
                assert "ownerReferences" in stage.read(within(claim("scratch"), space))["metadata"]
            for target in (crd(stage, word), within(claim("data"), space)):
                assert "ownerReferences" not in stage.read(target)["metadata"]
            assert len(remaining(stage, space, word)) == 6

        space, instance, _ = installed.pop("frozen")
        moving = stage.read(within(claim("scratch"), space))
        heir = stage.global_resource("heir", group(within(claim("scratch"), space)), scope="None")
        stage.ready(heir, "False")
        stage.delete(instance)
        stage.ready(heir)
        assert exists(stage, moving)
        assert stage.read(moving)["metadata"]["uid"] == moving["metadata"]["uid"]

        for word, (space, *parents) in installed.items():
            for parent in parents:
                stage.delete(parent)
            kept = {"data", "dropped-kept", "crds/", "templates/"}
            eventually(lambda space=space, word=word, kept=kept: remaining(stage, space, word) == kept, timeout=60)
