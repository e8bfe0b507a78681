"""The commands use Capsule's Tenants from files, which have no UIDs."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.support.chart_values import values_flag

CLUSTER = """
{apiVersion: v1, kind: Namespace, metadata: {name: dev, labels: {capsule.clastix.io/tenant: solar}}}
---
{apiVersion: capsule.clastix.io/v1beta2, kind: Tenant, metadata: {name: solar}, status: {state: Active}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: writer, namespace: dev}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: writer, namespace: dev}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: writer, namespace: dev}]
"""
PARENT = """
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: state}
spec:
  serviceAccount: {name: writer, namespace: dev}
  resources:
  - targets: [{apiVersion: v1, kind: ConfigMap, metadata: {name: x}, data: {state: "{{ tenant.status.state }}"}}]
"""
EXPECT = """
tenants: capsule
steps:
- expect:
    objects: {apiVersion: v1, kind: ConfigMap, metadata: {name: x, namespace: dev}, data: {state: Active}}
"""
EXPORTED = CLUSTER.replace("name: dev,", "name: dev, uid: a,").replace("name: solar", "name: solar, uid: b")


@pytest.mark.parametrize(
    ("cluster", "tenants", "code", "text"),
    [
        pytest.param(CLUSTER, "capsule", 2, "dev/x", id="the label is enough"),
        pytest.param(EXPORTED, "capsule", 0, "an owner reference", id="with UIDs an owner reference is needed"),
        pytest.param(CLUSTER, "copyhold", 0, "run Copyhold with --tenants capsule", id="without the value"),
    ],
)
def test_plan_uses_capsule_tenants_from_files(tmp_path: Path, cluster: str, tenants: str, code: int, text: str) -> None:
    result = CliRunner().invoke(main, ["plan", "-f", "-", values_flag(tmp_path, tenants=tenants)], input=f"{cluster}---{PARENT}")
    assert (result.exit_code, text in result.output) == (code, True), result.output


@pytest.mark.parametrize(
    "command", [pytest.param(["test"], marks=pytest.mark.soak), ["render", "-f"]], ids=lambda words: words[0]
)
def test_an_example_folder_states_its_tenants(tmp_path: Path, command: list[str]) -> None:
    (tmp_path / "cluster").mkdir()
    for name, text in (("cluster/all.yaml", CLUSTER), ("parent.yaml", PARENT), ("expect.yaml", EXPECT)):
        (tmp_path / name).write_text(text)
    result = CliRunner().invoke(main, [*command, str(tmp_path)])
    assert result.exit_code == 0, result.output
