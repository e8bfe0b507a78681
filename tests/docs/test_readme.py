"""Every block of the README works as it is printed."""

import os
import re
import subprocess
from contextlib import closing
from pathlib import Path

import pytest

from tests.deploy.conftest import helm as helm
from tests.docs.console import CLUSTER, Step, Terminal, sections
from tests.docs.pages import README, ROOT, Block, blocks
from tests.realserver.access import Access
from tests.support.api import Api, ref
from tests.support.docs.commands import environment as environment
from tests.support.docs.commands import follow
from tests.support.docs.production import production as production
from tests.support.docs.production import terminal_for
from tests.support.embedded import EmbeddedServer
from tests.support.helm import Helm
from tests.support.timeouts import scaled

PAGE = README.read_text()

CLAIMS = """
```console
$ kubectl get secret registry -n shop -o jsonpath={.data.token} | base64 -d
example
$ kubectl label namespace platform stage=dev
$ copyhold apply -f dev-quota.yaml --yes
$ kubectl label namespace shop stage=dev
$ kubectl get resourcequota dev -n shop -o jsonpath={.spec.hard.pods}
20
$ kubectl get resourcequota dev -n platform
Error from server (NotFound): resourcequotas "dev" not found
$ kubectl get resourcequota dev -n default
Error from server (NotFound): resourcequotas "dev" not found
$ kubectl delete resourcequota dev -n shop --dry-run=server
...is protected by GlobalTenantResource...
$ kubectl label namespace shop stage-
$ kubectl wait resourcequota/dev -n shop --for=delete
$ copyhold permit expire fix-cart -n shop --as alice --as-group devs
$ kubectl auth can-i patch deployments -n shop --as alice
no
```
"""
"""Checks the prose: the copy, the manifest, the protection and deletion of its quota, and the end of the access."""


def session() -> list[Step | Block]:
    """The steps in a reader's order: the commands at the top of the page follow the section that starts a cluster."""
    top, start, *_ = sections(PAGE)
    [steps] = sections(PAGE + CLAIMS, whole=True)
    return [*start, *top, *steps[len(top) + len(start) :]]


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    """A folder with the files that the commands read, so that the reader's own files stay out of the repository."""
    folder = tmp_path / "checkout"
    folder.mkdir()
    for name in ("Makefile", "pyproject.toml", "deploy", "examples"):
        (folder / name).symlink_to(ROOT / name)
    return folder


def test_the_readme_has_no_block_that_these_tests_skip() -> None:
    assert [block.language for block in blocks(PAGE) if block.language != "console" and not block.title] == ["sh"]


def test_the_first_block_creates_the_namespaces_that_it_uses() -> None:
    first = next(iter(blocks(PAGE))).text
    assert set(re.findall(r" -n (\S+)", first)) == set(re.findall(r"create namespace (\S+)", first))


@pytest.mark.e2e
def test_the_commands_work_after_make_up(environment: dict[str, str], checkout: Path, tmp_path: Path) -> None:
    with closing(Terminal(checkout, environment, tmp_path)) as terminal:
        for step in session():
            follow(terminal, step)


@pytest.mark.soak
def test_the_commands_work_in_an_installation(production: Access, environment: dict[str, str], checkout: Path) -> None:
    with terminal_for(production, environment, checkout) as terminal:
        for step in session():
            if not (isinstance(step, Step) and step.command.startswith(CLUSTER)):
                follow(terminal, step)


@pytest.mark.e2e
def test_the_installation_deploys_the_image_that_it_builds_and_pushes(
    helm: Helm, environment: dict[str, str], checkout: Path, tmp_path: Path
) -> None:
    """docker, kubectl and pipx only record their arguments. tests/node runs the image and the chart on a node."""
    programs, calls = tmp_path / "programs", tmp_path / "calls"
    programs.mkdir()
    (programs / "helm").symlink_to(helm.program)
    for name in ("docker", "kubectl", "pipx"):
        (programs / name).write_text(f'#!/bin/sh\necho {name} "$@" >> "{calls}"\n')
        (programs / name).chmod(0o755)
    [script] = [block.text for block in blocks(PAGE) if block.language == "sh"]

    with EmbeddedServer() as server, Api(server.access.url, server.access.ca, server.access.token) as api:
        variables = environment | {
            "PATH": f"{programs}{os.pathsep}{environment['PATH']}",
            "KUBECONFIG": str(server.access.kubeconfig(tmp_path / "kubeconfig")),
            "REGISTRY": "localhost/team",
        }
        done = subprocess.run(
            ["bash", "-ec", script], cwd=checkout, env=variables, capture_output=True, text=True, timeout=scaled(120), check=False
        )
        assert done.returncode == 0, done.stderr
        deployment = api.get(ref("apps/v1", "Deployment", "copyhold", "copyhold-system")).expect(200).body

    [image] = [container["image"] for container in deployment["spec"]["template"]["spec"]["containers"]]
    assert image.startswith("localhost/team/copyhold:")
    assert calls.read_text().splitlines() == [
        "docker info",
        f"docker build --tag {image} .",
        f"docker push {image}",
        "kubectl rollout status deployment/copyhold --namespace copyhold-system",
        "pipx install .",
    ]
