"""An object without a namespace gets one as in kubectl."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from copyhold.manager.cli.commands import main
from copyhold.manager.embedded import kubeconfig
from tests.deploy.conftest import helm as helm
from tests.support.helm import Helm

FILES = """
{apiVersion: copyhold.dev/v1alpha1, kind: Tenant, metadata: {name: solar}, spec: {namespaceSelector: {}}}
---
apiVersion: copyhold.dev/v1alpha1
kind: TenantResource
metadata: {name: settings}
spec: {resources: [{targets: [{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}]}]}
""".replace("{}", "{matchExpressions: [{key: kubernetes.io/metadata.name, operator: Exists}]}")


@pytest.fixture(autouse=True)
def config(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The path in KUBECONFIG. The file does not exist yet."""
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "config"))
    return tmp_path / "config"


def call(text: str, *words: str) -> Result:
    """Run a command on standard input."""
    return CliRunner().invoke(main, [*words, "-f", "-"], input=text, prog_name="copyhold")


@pytest.mark.parametrize(
    ("of_context", "flags", "expected"),
    [(None, (), "default"), ("", (), "default"), ("team", (), "team"), ("team", ("-n", "shop"), "shop")],
)
def test_namespace_flag_overrides_the_context(
    config: Path, of_context: str | None, flags: tuple[str, ...], expected: str
) -> None:
    if of_context is not None:
        document = kubeconfig.document("https://127.0.0.1:1", "ca", "token")
        document["contexts"][0]["context"]["namespace"] = of_context
        config.write_text(json.dumps(document))
    result = call(FILES, "plan", *flags)
    assert result.exit_code == 2, result.output
    assert f"ConfigMap {expected}/settings" in result.stdout
    assert (f"are in the namespace {expected}: to choose another, add -n" in result.stderr) == (not flags)


@pytest.mark.e2e
def test_namespace_flag_must_agree_with_the_files() -> None:
    text = f"{FILES}---\n{{apiVersion: v1, kind: Secret, metadata: {{name: db, namespace: vault}}}}"
    refused = call(text, "render", "-n", "shop")
    assert refused.exit_code == 1
    assert "(document 3): Secret vault/db: metadata.namespace differs from -n shop: omit -n, or" in refused.stderr
    assert call(text, "render").exit_code == 0
    assert "TenantResource shop/settings" in call(text, "explain", "configmap/settings", "-n", "shop").stdout


@pytest.mark.soak
@pytest.mark.parametrize("command", ["plan", "render"])
def test_the_output_of_helm_create_is_accepted(helm: Helm, tmp_path: Path, command: str) -> None:
    """None of its objects has a namespace."""
    helm.said("create", str(tmp_path / "app"))
    result = call(helm.said("template", "release", str(tmp_path / "app")) + f"---{FILES}", command, "-n", "shop")
    assert result.exit_code == (2 if command == "plan" else 0), result.output
