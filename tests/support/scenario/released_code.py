"""A cluster for the code of an earlier release, from git's history."""

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from copyhold.manager.cli.shared.family_options import FAMILIES
from tests.compatibility.controller import controller, load
from tests.compatibility.folder import run_permit
from tests.compatibility.record_data import NAMESPACE, permit, reaches
from tests.compatibility.recordings import HERE, ROOT
from tests.realserver.access import Access
from tests.support.api import Api, ref
from tests.support.embedded import beside
from tests.support.stage import VERSION
from tests.support.templates import TemplateStage

FIRST, SECOND = "9dc2ae4", "7e1067e"
THIRD, FOURTH, FIFTH = "8806eb9", "5d52c2d6", "e447070a"
VIEWER = ref(VERSION, "ResourcePermitTemplate", "viewer", NAMESPACE)
OBJECTS = {each["metadata"]["name"]: each for each in yaml.safe_load_all((HERE / "upgrade.yaml").read_text())}


@dataclass
class Site:
    """A server of the test's own, and the checkout of a release."""

    stage: TemplateStage
    kubeconfig: Path
    release: Path

    @contextmanager
    def running(self, source: Path = ROOT, crds: Path | None = None) -> Iterator[None]:
        """Run a checkout, by default with its own CRDs. The first run creates the common objects."""
        api, more = self.stage.api, ["--template-v2-service-account=platform/runner"]
        with controller(api, self.kubeconfig, *FAMILIES, source=source, crds=crds or source, more=more):
            if api.get(VIEWER).status == 404:
                load(api, *sorted((HERE / "manifests/cluster").iterdir()))
                self.stage.ready(VIEWER)
            yield

    def decide(self, name: str, *verdict: str) -> None:
        """Request a permit, and review it if there is a verdict."""
        run_permit(self.kubeconfig, "request", "viewer", "--name", name, user="alice")
        reaches(self.stage.api, permit(name), "Requested")
        if verdict:
            run_permit(self.kubeconfig, *verdict, name)

    def reports(self, name: str, text: str) -> None:
        """Wait until the conditions of an object from `upgrade.yaml` contain a text."""
        self.stage.becomes(OBJECTS[name], lambda live: text in str(live["status"]["conditions"]))

    def targets(self) -> dict[str, Any]:
        """The data of each managed ConfigMap, by UID."""
        items = self.stage.api.list("v1", "ConfigMap", labelSelector="copyhold.dev/managed").expect(200).body["items"]
        return {each["metadata"]["uid"]: (each["metadata"]["name"], each.get("data")) for each in items}

    def leave(self, namespace: str) -> None:
        """Remove a namespace from its Tenant."""
        self.stage.api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": {"labels": None}}).expect(200)


@pytest.fixture(params=[FIRST, SECOND, THIRD, FOURTH, FIFTH])
def site(request: pytest.FixtureRequest, server: Access, tmp_path: Path) -> Iterator[Site]:
    """A site for each release."""
    words = ["git", "archive", f"--prefix={request.param}/", request.param, "apis", "policy", "manager", "deploy"]
    packed = subprocess.run(words, cwd=ROOT, capture_output=True, check=False)
    if packed.returncode:
        pytest.skip("this checkout has no history")
    subprocess.run(["tar", "x"], cwd=tmp_path, input=packed.stdout, check=True)
    with beside(server) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        api.create(ref("v1", "Namespace", "copyhold-system")).expect(201, 409)
        yield Site(TemplateStage(api, own.access), own.access.kubeconfig(tmp_path / "kubeconfig"), tmp_path / request.param)
