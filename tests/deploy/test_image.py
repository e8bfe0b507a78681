"""The checks of the Dockerfile that need no image build."""

import json
import re
from importlib.metadata import requires
from pathlib import Path

import yaml
from packaging.requirements import Requirement

from tests.deploy.image import LOCK, ROOT, instructions, last_stage

DEPLOYMENT = ROOT / "deploy" / "manager" / "deployment.yaml"


def copied() -> list[str]:
    """The paths that the Dockerfile copies from the repository."""
    return [source for name, words in instructions() if name == "COPY" and not words[0].startswith("--") for source in words[:-1]]


def test_dockerignore_allows_exactly_the_copied_paths() -> None:
    rules = [line for line in (ROOT / ".dockerignore").read_text().splitlines() if line and not line.startswith("#")]
    let_through = {rule.removeprefix("!") for rule in rules if rule.startswith("!")}
    assert rules[0] == "*"
    assert let_through == set(copied())
    assert [source for source in copied() if not (ROOT / source).exists()] == []


def test_every_package_of_the_wheel_is_copied() -> None:
    text = (ROOT / "pyproject.toml").read_text()
    (packages,) = re.findall(r"^packages = (\[\"copyhold.*\])$", text, re.MULTILINE)[:1]
    top_level = {each for each in copied() if "/" not in each}
    linked = {each.name for each in (ROOT / "copyhold").iterdir() if each.is_symlink()}
    assert set(json.loads(packages)) | linked | {"pyproject.toml", "README.md", "LICENSE"} == top_level


def test_the_user_of_the_image_is_a_number() -> None:
    """The Pod sets no user, and the kubelet can check `runAsNonRoot` only for a numeric one."""
    (user,) = [words[0] for name, words in last_stage() if name == "USER"]
    assert re.fullmatch(r"[1-9]\d*:[1-9]\d*", user)
    assert "runAsUser" not in yaml.safe_load(DEPLOYMENT.read_text())["spec"]["template"]["spec"]["securityContext"]


def test_entrypoint_is_copyhold_and_the_default_command_is_run() -> None:
    given = {name: words for name, words in last_stage() if name in ("ENTRYPOINT", "CMD")}
    assert given == {"ENTRYPOINT": ["copyhold"], "CMD": ["run"]}


def test_pip_installs_only_with_hashes_or_without_an_index() -> None:
    lines = [" ".join(words) for name, words in instructions() if name == "RUN"]
    commands = [
        command for line in lines for command in line.split(" && ") if re.search(r"\bpip\b.*\b(install|wheel)\b", command)
    ]
    assert len(commands) == 2
    assert all(("--require-hashes" in command) != ("--no-index" in command) for command in commands)


def pins(path: Path) -> dict[str, str]:
    """The versions of the packages that a lock installs for this Python."""
    lines = [Requirement(line.removesuffix("\\")) for line in path.read_text().splitlines() if re.match(r"[a-z0-9]", line)]
    return {each.name: str(each.specifier) for each in lines if each.marker is None or each.marker.evaluate()}


def test_the_lock_of_the_image_has_only_the_dependencies_and_the_build_backend() -> None:
    """Its versions are those that the tests run with. `make lock` updates both locks."""
    wanted, needed = ["copyhold", "hatchling"], {"hatchling"}
    while wanted:
        for requirement in map(Requirement, requires(wanted.pop()) or ()):
            name = re.sub(r"[-_.]+", "-", requirement.name).lower()
            if (requirement.marker is None or requirement.marker.evaluate({"extra": ""})) and name not in needed:
                needed.add(name)
                wanted.append(name)
    tested = pins(ROOT / "requirements.lock")
    assert pins(LOCK) == {name: tested[name] for name in needed}
