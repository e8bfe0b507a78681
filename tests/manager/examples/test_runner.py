"""`copyhold test` on an existing cluster: output, cleanup and exit codes."""

import json
import signal
import subprocess
import sys
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path
from xml.etree import ElementTree

import pytest
from click.testing import CliRunner, Result

from copyhold.apis.meta import ACCOUNTS_NAMESPACE
from copyhold.manager.cli.commands import main
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.tether import tethered
from tests.support.timeouts import scaled

CLUSTER = """
apiVersion: v1
kind: Namespace
metadata: {name: NAME}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: runner, namespace: NAME}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: runner, namespace: NAME}
rules: [{apiGroups: [""], resources: [configmaps, secrets], verbs: ["*"]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: runner, namespace: NAME}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: runner}
subjects: [{kind: ServiceAccount, name: runner, namespace: NAME}]
"""
ROOT = Path(__file__).parents[3]
PARENT = """
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: NAME}
spec:
  scope: None
  serviceAccount: {name: runner, namespace: NAME}
  resources:
  - targets:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: x, namespace: NAME}, data: {a: "1"}}
    - {apiVersion: v1, kind: Secret, metadata: {name: s, namespace: NAME}, stringData: {key: hush-found}}
"""

Folder = Callable[[str], Path]
Play = Callable[..., Result]

pytestmark = pytest.mark.usefixtures("crds", "policies")


@pytest.fixture
def name(unique: Callable[[str], str]) -> str:
    """The name of every object in this test's folder."""
    return unique("example")


@pytest.fixture
def folder(tmp_path: Path, name: str) -> Folder:
    """Makes the folder of this test with the given steps."""

    def make(steps: str) -> Path:
        place = tmp_path / "small"
        (place / "cluster").mkdir(parents=True)
        for file, text in {"cluster/all.yaml": CLUSTER, "parent.yaml": PARENT, "expect.yaml": f"steps:\n{steps}"}.items():
            (place / file).write_text(text.replace("NAME", name))
        return place

    return make


@pytest.fixture
def run(kubeconfig: str) -> Play:
    """Runs folders on the real server."""

    def run(*words: object) -> Result:
        return CliRunner().invoke(main, ["test", *map(str, words), "--kubeconfig", kubeconfig], prog_name="copyhold")

    return run


EXPECTED = "- expect: {objects: {apiVersion: v1, kind: ConfigMap, metadata: {name: x, namespace: NAME}, data: {a: '1'}}}\n"


def test_passing_example_prints_each_step_and_is_cleaned_up(run: Play, folder: Folder, name: str, api: Api) -> None:
    result = run(folder(f"- title: it is there\n{EXPECTED.replace('- ', '  ', 1)}"))
    assert result.exit_code == 0, result.output
    lines = result.stdout.splitlines()
    assert lines[0] == "small: small"
    assert lines[2].startswith("  ✓ it is there (")
    assert lines[-1].startswith("1 example passed (")
    assert api.get(ref("v1", "Namespace", name)).status == 404
    assert api.get(ref("copyhold.dev/v1alpha1", "GlobalTenantResource", name)).status == 404


@pytest.mark.soak
def test_failing_step_shows_a_diff_without_secrets_and_skips_the_rest(run: Play, folder: Folder, name: str, api: Api) -> None:
    steps = f"""
- expect: {{ready: {{kind: GlobalTenantResource, name: {name}}}}}
- title: hopes
  expect:
    within: 500ms
    objects:
    - {{apiVersion: v1, kind: ConfigMap, metadata: {{name: x, namespace: {name}}}, data: {{a: "2"}}}}
    - {{apiVersion: v1, kind: Secret, metadata: {{name: s, namespace: {name}}}, stringData: {{key: hush-wanted}}}}
    absent: {{apiVersion: v1, kind: ConfigMap, namespace: {name}, name: x}}
    ready: {{kind: GlobalTenantResource, name: {name}, status: "False"}}
    owners: {{of: {{apiVersion: v1, kind: ConfigMap, namespace: {name}, name: x}}, fields: {{data.a: somebody}}}}
- advance: 1h
"""
    result = run(folder(steps))
    assert result.exit_code == 1, result.output
    assert "-  a: '2'\n        +  a: '1'" not in result.stdout  # each line of a failure is indented separately
    for line in ("-  a: '2'", "+  a: '1'", "- let 1h pass (skipped)", "-status: False", "+status: True", "-data.a: somebody"):
        assert line in result.stdout
    assert f"+data.a: GlobalTenantResource/{name}" in result.stdout
    assert f"ConfigMap {name}/x exists; expected it to be absent" in result.stdout
    assert result.stdout.count("sha256:") == 2
    assert "hush" not in result.output
    assert "aHVzaC" not in result.output
    assert "1 of 1 example failed: small" in result.stdout
    assert api.get(ref("v1", "Namespace", name)).status == 404


@pytest.mark.soak
def test_stdout_has_only_the_junit_report(run: Play, folder: Folder) -> None:
    result = run(folder(EXPECTED), "-o", "junit")
    assert result.exit_code == 0, result.output
    (suite,) = ElementTree.fromstring(result.stdout)
    assert suite.get("name") == "small"
    assert (suite.get("failures"), suite.get("skipped")) == ("0", "0")
    assert "1 example passed" in result.stderr


@pytest.mark.soak
def test_example_is_refused_if_its_objects_already_exist(run: Play, folder: Folder, name: str, namespace: str, api: Api) -> None:
    there = ref("v1", "ConfigMap", "x", namespace) | {"data": {"mine": "1"}}
    api.create(there).expect(201)
    place = folder(EXPECTED)
    (place / "cluster" / "more.yaml").write_text(
        f"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: x, namespace: {namespace}}}\n"
    )
    result = run(place)
    assert result.exit_code == 1, result.output
    assert f"ConfigMap {namespace}/x already exists on this cluster" in result.stdout
    assert "use the existing objects with --keep" in result.stdout
    assert api.get(there).expect(200).body["data"] == {"mine": "1"}
    assert api.get(ref("v1", "Namespace", name)).status == 404


@pytest.mark.e2e
def test_an_example_must_not_declare_the_accounts_namespace(run: Play, folder: Folder, api: Api) -> None:
    shared = ref("v1", "Namespace", ACCOUNTS_NAMESPACE)
    place = folder(EXPECTED)
    (place / "cluster" / "more.yaml").write_text(json.dumps(shared))
    result = run(place)
    assert result.exit_code == 1, result.output
    assert f"declares Namespace {ACCOUNTS_NAMESPACE}, and the test would delete it: remove it from the files" in result.stdout
    assert "deletionTimestamp" not in api.get(shared).expect(200).body["metadata"]


@pytest.mark.soak
def test_object_that_cannot_be_cleaned_up_is_named(run: Play, folder: Folder, name: str, api: Api) -> None:
    held = ref("v1", "ConfigMap", "held", name)
    held["metadata"]["finalizers"] = ["example.com/held"]
    place = folder(EXPECTED)
    (place / "cluster" / "more.yaml").write_text(json.dumps(held))
    result = run(place, "--timeout", scaled(2))
    try:
        assert result.exit_code == 1, result.output
        assert f"not deleted: Namespace {name}: check their status and finalizers" in result.stdout
        assert api.get(held).expect(200).body["metadata"]["finalizers"] == ["example.com/held"]
    finally:
        api.merge_patch(held, {"metadata": {"finalizers": None}}).expect(200)
    eventually(lambda: api.get(ref("v1", "Namespace", name)).expect(404))


@pytest.mark.soak
def test_example_is_refused_while_a_controller_runs(run: Play, folder: Folder, name: str, namespace: str, api: Api) -> None:
    spec = {"holderIdentity": "pod-1", "renewTime": f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%S.%fZ}", "leaseDurationSeconds": 30}
    api.create(ref("coordination.k8s.io/v1", "Lease", "copyhold-shard-0", namespace) | {"spec": spec}).expect(201)
    result = run(folder(EXPECTED), "--namespace", namespace)
    assert result.exit_code == 1, result.output
    assert "a Copyhold controller is running on this cluster (pod-1): stop it, or choose another cluster" in result.stdout
    assert api.get(ref("v1", "Namespace", name)).status == 404


@pytest.mark.soak
def test_interrupted_example_is_cleaned_up(kubeconfig: str, folder: Folder, name: str, api: Api) -> None:
    place = folder(f"- expect: {{absent: {{apiVersion: v1, kind: Namespace, name: {name}}}, within: 1h}}\n")
    given = tethered(sys.executable, "-m", "copyhold", "test", str(place), "--kubeconfig", kubeconfig)
    with subprocess.Popen(given, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, cwd=ROOT) as process:
        assert process.stdout is not None
        assert any("set up" in line for line in process.stdout)
        process.send_signal(signal.SIGINT)
        said, _ = process.communicate(timeout=scaled(150))
        assert process.returncode == 1, said
    assert api.get(ref("v1", "Namespace", name)).status == 404
    assert api.get(ref("copyhold.dev/v1alpha1", "GlobalTenantResource", name)).status == 404


@pytest.mark.soak
def test_step_fails_if_an_expected_refusal_does_not_happen(run: Play, folder: Folder, name: str) -> None:
    step = f"- delete: {{apiVersion: v1, kind: ServiceAccount, namespace: {name}, name: runner}}\n  refused: held by\n"
    result = run(folder(step))
    assert result.exit_code == 1
    assert "the request succeeded, but should have been refused with: held by" in result.stdout


@pytest.mark.soak
def test_unreadable_example_is_a_usage_error(run: Play, folder: Folder, tmp_path: Path) -> None:
    result = run(folder(EXPECTED + "- advance: soon\n"))
    assert result.exit_code == 2
    assert "expect.yaml line 3: step 2: steps[1].advance: must be a Go duration" in " ".join(result.stderr.split())
    assert run(tmp_path / "none").exit_code == 2


TEMPLATE = """
apiVersion: copyhold.dev/v1alpha1
kind: ResourcePermitTemplate
metadata: {name: NAME, namespace: NAME}
spec:
  impersonation: {name: runner}
  keepFor: 30d
  resources:
  - targets: [{apiVersion: v1, kind: ConfigMap, metadata: {name: x}, data: {for: "{{ request.username }}"}}]
"""
ASK = """
- apply:
    apiVersion: copyhold.dev/v1alpha1
    kind: ResourcePermit
    metadata: {name: mine, namespace: NAME}
    spec: {template: {kind: ResourcePermitTemplate, name: NAME}}
- expect: {phases: {namespace: NAME, name: mine, phase: Requested}}
"""


@pytest.fixture
def permits(folder: Folder, name: str) -> Folder:
    """Like `folder`, for an example with a permit."""

    def make(steps: str) -> Path:
        place = folder((ASK + steps).replace("NAME", name))
        (place / "parent.yaml").write_text(TEMPLATE.replace("NAME", name))
        return place

    return make


@pytest.mark.soak
def test_an_example_with_permits_leaves_nothing_behind(run: Play, permits: Folder, name: str, api: Api) -> None:
    steps = f"""
- as: {{user: bob, groups: [system:masters]}}
  approve: {{namespace: {name}, name: mine, start: 1h}}
- advance: 1h
- expect:
    phases: {{namespace: {name}, name: mine, phase: Active}}
- as: {{user: bob, groups: [system:masters]}}
  expire: {{namespace: {name}, name: mine}}
- expect:
    within: {scaled(5)}s
    phases:
    - {{namespace: {name}, name: mine, phase: Expired, reason: ExpiredBySystem}}
    - {{namespace: {name}, name: mine, phase: Denied}}
    - {{namespace: {name}, name: yours, phase: Active}}
    can: {{as: alice, verb: get, resource: pods/log, namespace: {name}, name: web}}
    cannot:
    - {{as: {{user: bob, groups: [system:masters]}}, verb: list, resource: deployments.apps}}
    - {{as: carol, verb: create, resource: selfsubjectaccessreviews.authorization.k8s.io}}
    - {{as: "system:serviceaccount:a:b", verb: list, resource: clustertrustbundles.certificates.k8s.io}}
"""
    result = run(permits(steps))
    assert result.exit_code == 1, result.output
    permit = f"ResourcePermit.copyhold.dev {name}/mine"
    for line in (
        f"{permit} is Expired by ExpiredByUser; expected by ExpiredBySystem",
        f"{permit} is Expired (Expired: ",
        f"ResourcePermit.copyhold.dev {name}/yours does not exist; expected it to be Active",
        f"alice cannot get pods/log web in {name}; expected that they can",
        "bob can list deployments.apps; expected that they cannot",
        "carol can create selfsubjectaccessreviews",  # through the group system:authenticated
        "system:serviceaccount:a:b can list clustertrustbundles",  # through the group system:serviceaccounts
    ):
        assert line in result.stdout, result.stdout
    assert "1 of 1 example failed: small" in result.stdout
    assert result.stdout.count("✗") == 1, result.stdout
    assert api.get(ref("v1", "Namespace", name)).status == 404
    assert not any(name in str(configuration) for configuration in _configurations(api))


def _configurations(api: Api) -> list[Manifest]:
    """All webhooks that are registered."""
    kinds = ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration")
    return [item for kind in kinds for item in api.list("admissionregistration.k8s.io/v1", kind).expect(200).body["items"]]


@pytest.mark.soak
def test_permits_need_a_namespace_of_the_example(run: Play, permits: Folder, name: str, api: Api) -> None:
    place = permits("")
    account = f"apiVersion: v1\nkind: ServiceAccount\nmetadata: {{name: {name}, namespace: default}}\n"
    (place / "cluster" / "all.yaml").write_text(account)
    result = run(place)
    assert result.exit_code == 1, result.output
    assert "an example with permits or strict Templates must create its namespaces: add them to cluster/" in result.stdout
    assert api.get(ref("v1", "ServiceAccount", name, "default")).status == 404


@pytest.mark.soak
def test_invalid_admission_address_is_reported(run: Play, permits: Folder) -> None:
    result = run(permits(""), "--admission-url", "http://here")
    assert result.exit_code == 1, result.output
    assert "--admission-url: 'http://here' must be https://HOST:PORT" in " ".join(result.stderr.split())
