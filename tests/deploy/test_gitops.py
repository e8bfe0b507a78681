"""The Helm templates and pull-request check of the GitOps guide work."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.docs.pages import DOCS, blocks
from tests.support.helm import Helm
from tests.support.timeouts import scaled

pytestmark = pytest.mark.soak

FILES = {
    block.title: block.text
    for page in ("guides/gitops.md", "tutorials/helm-install.md")
    for block in blocks((DOCS / page).read_text())
}


def test_helm_passes_jinja_expressions_through(helm: Helm, tmp_path: Path) -> None:
    """The guide shows two ways: a raw string in a template, and an included file."""
    chart = {
        "Chart.yaml": "{apiVersion: v2, name: tenants, version: 1.0.0}",
        "files/team-info.yaml": FILES["team-info.yaml"],
        **{name: text for name, text in FILES.items() if name.startswith("templates/")},
    }
    for name, text in chart.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    rendered = yaml.safe_load_all(helm.said("template", "prod", str(tmp_path)))
    team = {"team": "{{ tenant.metadata.name }}"}
    assert [each["spec"]["resources"][0]["targets"][0]["data"] for each in rendered if each] == [team, team | {"release": "prod"}]


@pytest.mark.parametrize(("expression", "code"), [("tenant.metadata.name", 0), ("tenant.name", 1)])
def test_the_pull_request_check_fails_only_on_an_error(kubectl: Path, tmp_path: Path, expression: str, code: int) -> None:
    folder = tmp_path / "tenants"
    folder.mkdir()
    (folder / "kustomization.yaml").write_text("resources: [tenant.yaml, parent.yaml]")
    (folder / "tenant.yaml").write_text(FILES["tenant.yaml"])
    (folder / "parent.yaml").write_text(FILES["team-info.yaml"].replace("tenant.metadata.name", expression))
    (tmp_path / "copyhold-values.yaml").write_text("")
    path = os.pathsep.join([str(Path(sys.executable).parent), str(kubectl.parent), "/usr/bin", "/bin"])
    done = subprocess.run(
        ["bash", "-c", FILES["check.sh"]], cwd=tmp_path, env={"PATH": path}, capture_output=True, timeout=scaled(60), check=False
    )
    assert (done.returncode, b"team-info" in done.stdout) == (code, True), done
