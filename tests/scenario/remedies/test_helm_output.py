"""The advice about the output of `helm template` works with helm."""

from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner, Result

from copyhold.manager.cli.commands import main
from tests.helm.assets import find
from tests.support.api import ref
from tests.support.helm import Helm
from tests.support.required_programs import found
from tests.support.stage import VERSION, config_map, group

pytestmark = pytest.mark.soak


@pytest.fixture
def helm(pytestconfig: pytest.Config, tmp_path: Path) -> Helm:
    """The helm program."""
    return Helm(found(pytestconfig, find), tmp_path)


def test_the_output_without_hooks_is_planned_without_them(helm: Helm, tmp_path: Path) -> None:
    """The parent copies all ConfigMaps of a namespace, so it would also copy the hooks."""
    query = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": "source", "selector": {"matchLabels": {"copy": "yes"}}}
    copies = group(namespacedItems=[query], namespaceNames={"include": ["shop"]})
    spec = {"scope": "AllNamespaces", "serviceAccount": {"name": "own", "namespace": "source"}, "resources": [copies]}
    hooks = {"settings": {}, "migration": {"helm.sh/hook": "pre-install"}, "check": {"helm.sh/hook": "test"}}
    objects = [
        ref(VERSION, "GlobalTenantResource", "app") | {"spec": spec},
        *(ref("v1", "Namespace", name) for name in ("source", "shop")),
        *(config_map(name, {}, "source", labels={"copy": "yes"}, annotations=each) for name, each in hooks.items()),
    ]
    chart = tmp_path / "chart"
    (chart / "templates").mkdir(parents=True)
    (chart / "Chart.yaml").write_text("{apiVersion: v2, name: app, version: 1.0.0}")
    (chart / "templates/all.yaml").write_text(yaml.safe_dump_all(objects))

    def plan(*flags: str) -> Result:
        return CliRunner().invoke(main, ["plan", "-f", "-", "--verbose"], helm.said("template", str(chart), *flags))

    before, after = plan(), plan("--no-hooks")
    assert before.stderr.count("to leave out hooks and tests, run `helm template --no-hooks`") == 2
    assert [name for name in hooks if f"shop/{name}" in before.stdout] == list(hooks)
    assert "Helm hook" not in after.stderr
    assert [name for name in hooks if f"shop/{name}" in after.stdout] == ["settings"]
