"""Records `roles.tar.xz`: parents with the roles that `copyhold apply` and `copyhold copy` generate, and an active exception."""

from pathlib import Path

from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.compatibility.controller import load
from tests.compatibility.folder import run_permit
from tests.compatibility.record_data import NAMESPACE, permit, reaches, record
from tests.compatibility.recordings import HERE
from tests.support.api import Api, eventually, ref

COMMANDS = {
    "baseline": ("apply", "-f", str(HERE / "roles/baseline.yaml")),
    "settings": ("apply", "-f", str(HERE / "roles/settings.yaml")),
    "copy-db": ("copy", "secret/db", "-n", "shop", "--to", "blog"),
    "more-pods": ("apply", "-f", str(HERE / "roles/more-pods.yaml")),
}
"""The command that writes each parent or template, by the start of its name."""

EXCEPTION = "weekend"
"""The permit that raises `QUOTA` from 10 to 50 Pods, for four hours."""

QUOTA = ref("v1", "ResourceQuota", "quota", NAMESPACE)


def run(kubeconfig: Path, *words: str) -> str:
    """Run a command in this process as the administrator, without a question, and return its output."""
    result = CliRunner().invoke(main, [*words, "--yes", "--timeout", "60", "--kubeconfig", str(kubeconfig)])
    assert result.exit_code == 0, result.output
    return result.output


def _fill(api: Api, kubeconfig: Path) -> None:
    eventually(lambda: api.list("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration").body["items"], timeout=60)
    load(api, HERE / "manifests/cluster/platform.yaml", HERE / "roles/cluster.yaml")
    for words in COMMANDS.values():
        run(kubeconfig, *words)
    run_permit(kubeconfig, "request", "more-pods", "--name", EXCEPTION, user="alice")
    reaches(api, permit(EXCEPTION), "Requested")
    run_permit(kubeconfig, "approve", EXCEPTION, "--yes", "--wait")
    eventually(lambda: "Overridden" in str(api.get(ref("copyhold.dev/v1alpha1", "GlobalTenantResource", "baseline")).body))
    eventually(lambda: api.get(QUOTA).expect(200).body["spec"]["hard"] == {"pods": "50"})


def record_roles(archive: Path) -> None:
    """Write the archive with the code of this checkout."""
    record(archive, _fill, "copyhold", "up", "--may-impersonate=*/*")
