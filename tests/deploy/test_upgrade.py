"""Install, upgrade from each release and uninstall with each tool, while Kubernetes fills the aggregated ClusterRoles."""

import shutil
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from importlib.metadata import version
from pathlib import Path

import pytest
import yaml

from copyhold.apis.meta import ACCOUNTS_NAMESPACE
from copyhold.policy.accounts_namespace import is_accounts_namespace
from tests.compatibility.recordings import each_release, files_in
from tests.helm.assets import find as find_3
from tests.helm4.assets import find as find_4
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.embedded import beside
from tests.support.helm import CHART, Helm
from tests.support.required_programs import found
from tests.support.timeouts import scaled

pytestmark = [pytest.mark.soak, each_release("deploy.tar.xz")]

RBAC = "rbac.authorization.k8s.io/v1"
REPOSITORY = "registry.example.com/copyhold"
FAMILIES = ["stakater-v1", "stakater-legacy", "stakater-v2"]
AGGREGATED = {"copyhold-watch", "copyhold-distributor", "copyhold-templates", "copyhold-templates-v2"}


@pytest.fixture
def checkouts(recording: Path, tmp_path: Path) -> tuple[Path, Path]:
    """The released and the current manifests, each with an overlay that enables all API groups."""
    old, new = tmp_path / recording.parent.name, tmp_path / "new"
    for name, content in files_in(recording).items():
        (old / name).parent.mkdir(parents=True, exist_ok=True)
        (old / name).write_bytes(content)
    shutil.copytree(CHART.parent, new / "deploy")
    overlay = {"resources": ["deploy/manager"], "components": [f"deploy/families/{name}" for name in (*FAMILIES, "account")]}
    overlay["images"] = [{"name": "copyhold", "newName": REPOSITORY}]
    for folder in (old, new):
        (folder / "kustomization.yaml").write_text(yaml.safe_dump(overlay))
    return old, new


@pytest.fixture
def own(realserver: Access) -> Iterator[Access]:
    """A control plane without Copyhold."""
    with beside(realserver) as server:
        yield server.access


def roles(api: Api) -> dict[str, Manifest]:
    """Copyhold's ClusterRoles by name."""
    items = api.list(RBAC, "ClusterRole").expect(200).body["items"]
    return {each["metadata"]["name"]: each for each in items if each["metadata"]["name"].startswith("copyhold")}


def filled(api: Api) -> bool:
    """Whether every aggregated role has rules."""
    return {name for name, role in roles(api).items() if "aggregationRule" in role and role.get("rules")} >= AGGREGATED


@contextmanager
def cleared(api: Api) -> Iterator[set[str]]:
    """After the block, the set contains the aggregated roles that had no rules at some moment in it."""
    names: set[str] = set()
    since = api.list(RBAC, "ClusterRole").expect(200).body["metadata"]["resourceVersion"]
    yield names
    eventually(lambda: filled(api))
    end = api.create(ref(RBAC, "ClusterRole", f"end-{since}")).expect(201).body["metadata"]["name"]
    with api.watch(RBAC, "ClusterRole", resourceVersion=since) as events:
        for event in events:
            name = event.object["metadata"]["name"]
            if name == end:
                return
            if name in AGGREGATED and not event.object.get("rules"):
                names.add(name)
    raise AssertionError("the watch ended early")


def exercise(
    own: Access, checkouts: tuple[Path, Path], apply: Callable[[Path], object], remove: Callable[[], object], *, clears: bool
) -> None:
    """Upgrade from the release, and then install from scratch.

    `clears` is true if the tool sends `rules: null` for the field that release 0.1.0 had.
    """
    old, new = checkouts
    with Api(own.url, own.ca, own.token) as api:
        for first in (old, new):
            apply(first)
            eventually(lambda: filled(api))
            with cleared(api) as names:
                apply(new)
            assert names == (AGGREGATED if clears and first.name == "0.1.0" else set())
            with cleared(api) as names:
                apply(new)
            assert not names
            (deployment,) = api.list("apps/v1", "Deployment").expect(200).body["items"]
            assert deployment["spec"]["template"]["spec"]["securityContext"].keys() == {"runAsNonRoot", "seccompProfile"}
            assert deployment["spec"]["template"]["spec"]["containers"][0]["image"] == f"{REPOSITORY}:{version('copyhold')}"
            remove()
            assert not roles(api)
            accounts = api.get(ref("v1", "Namespace", ACCOUNTS_NAMESPACE)).expect(200).body
            assert is_accounts_namespace(accounts)
            assert accounts["status"]["phase"] == "Active"


@pytest.mark.parametrize("major", [3, 4])
@pytest.mark.sampled(3)
def test_install_upgrade_and_uninstall_with_helm(
    own: Access, checkouts: tuple[Path, Path], pytestconfig: pytest.Config, tmp_path: Path, major: int
) -> None:
    """No kubelet runs the uninstall hook here; `test_release.py` covers it."""
    helm = Helm(found(pytestconfig, find_3 if major == 3 else find_4), tmp_path, own.kubeconfig(tmp_path / "administrator"))
    place = ("--namespace", "tools")
    values = helm.given({"families": FAMILIES, "image": {"repository": REPOSITORY}})
    options = (*place, "--install", "--create-namespace", "--reuse-values", *values)
    exercise(
        own,
        checkouts,
        lambda folder: helm.said("upgrade", "platform", str(folder / "deploy/chart"), *options),
        lambda: helm.said("uninstall", "platform", *place, "--no-hooks"),
        clears=major == 3,
    )


@pytest.mark.parametrize("major", [3, 4])
@pytest.mark.sampled(6)
def test_helm_keeps_a_tag_that_was_set_until_it_is_cleared(own, checkouts, pytestconfig, tmp_path, major):
    """The upgrade guide tells users to replace or clear it."""
    helm = Helm(found(pytestconfig, find_3 if major == 3 else find_4), tmp_path, own.kubeconfig(tmp_path / "administrator"))
    old, new = checkouts

    def image(folder, *options):
        helm.said("upgrade", "platform", str(folder / "deploy/chart"), "-n", "tools", "--install", "--create-namespace", *options)
        with Api(own.url, own.ca, own.token) as api:
            deployment = api.get(ref("apps/v1", "Deployment", "copyhold", "tools")).expect(200).body
        return deployment["spec"]["template"]["spec"]["containers"][0]["image"]

    assert image(old, "--set", "image.tag=mine") == image(new, "--reuse-values") == image(new) == "copyhold:mine"
    assert image(new, "--reuse-values", "--set", "image.tag=") == f"copyhold:{version('copyhold')}"


@pytest.mark.parametrize(
    ("before", "after"),
    [(True, True), (False, False), (False, True)],
    ids=["server-side", "client-side", "switch to server-side"],
)
@pytest.mark.sampled(5)
def test_install_upgrade_and_uninstall_with_kubectl(
    own: Access, checkouts: tuple[Path, Path], tmp_path: Path, *, before: bool, after: bool
) -> None:
    """`before` and `after` say whether the released and the current manifests are applied with `--server-side`."""
    config = own.kubeconfig(tmp_path / "administrator")

    def kubectl(*words: str) -> None:
        command = [str(own.kubectl), f"--kubeconfig={config}", f"--cache-dir={tmp_path / 'cache'}", *words]
        done = subprocess.run(command, capture_output=True, text=True, timeout=scaled(120), check=False)
        assert done.returncode == 0, done.stderr

    def apply(folder: Path) -> None:
        server_side = before if folder == checkouts[0] else after
        is_switch = server_side and not before
        for file in folder.glob("deploy/accounts-namespace.yaml"):
            kubectl("apply", f"--server-side={server_side}", f"--force-conflicts={is_switch}", "-f", str(file))
        kubectl("apply", f"--server-side={server_side}", f"--force-conflicts={is_switch}", "-k", str(folder))

    def remove() -> None:
        kubectl("delete", "-k", str(checkouts[1]), "--ignore-not-found")

    exercise(own, checkouts, apply, remove, clears=not after)


@pytest.mark.sampled(3)
def test_helm_refuses_to_stop_an_old_pod_first_unless_a_strategy_is_set(own, checkouts, pytestconfig, tmp_path):
    """The other old Pod would gain its shards, and replace generated passwords."""
    helm = Helm(found(pytestconfig, find_3), tmp_path, own.kubeconfig(tmp_path / "administrator"))
    old, new = checkouts
    if not old.name.startswith(("0.1.", "0.2.", "0.3.")):
        pytest.skip("this release keeps generated passwords")
    options = ("--namespace=tools", *helm.given({"families": FAMILIES}))
    helm.said("install", "platform", str(old / "deploy/chart"), "--create-namespace", *options)
    upgrade = ("upgrade", "platform", str(new / "deploy/chart"), "--set=hostNetwork=true", *options)

    assert "replace the generated passwords" in helm.run(*upgrade).stderr
    helm.said(*upgrade, "--set=strategy.rollingUpdate.maxSurge=1,strategy.rollingUpdate.maxUnavailable=0")
    helm.said(*upgrade)
