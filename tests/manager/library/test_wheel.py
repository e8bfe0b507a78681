"""The programs of the manual and of the example, with the installed wheel and outside the checkout."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.docs.pages import DOCS, blocks
from tests.support.library import EXAMPLE
from tests.support.timeouts import scaled
from tests.support.wheel import install_wheel

DRIVER = """
import asyncio, datetime, pathlib, yaml
from kubernetes import client, config
import copyhold, page0, page1

def test_the_first_block(copyhold_cluster, capsys):
    with config.new_client_from_config(str(copyhold_cluster.kubeconfig)) as api:
        client.ApiextensionsV1Api(api).create_custom_resource_definition(yaml.safe_load(pathlib.Path("crd.yaml").read_text()))
        orders = yaml.safe_load(pathlib.Path("orders.yaml").read_text())
        custom = client.CustomObjectsApi(api)
        owner = custom.create_namespaced_custom_object("shop.example.com", "v1", "default", "databases", orders)
        assert page0.reconcile(api, owner, "secret") is None
        assert "Create ConfigMap settings\\nCreate Secret key\\nTrue reconciled 2 targets" in capsys.readouterr().out

        client.Configuration.set_default(api.configuration)
        settings = client.V1ConfigMap(metadata=client.V1ObjectMeta(name="settings"), data={"port": "5432"})
        with copyhold.connect(client.ApiClient()) as manager:
            result = manager.reconcile(owner, [copyhold.Group("config", targets=[settings])])
        assert [item.name for item in result.items] == ["settings"]

    end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=1)
    assert 0 < asyncio.run(page1.preview(owner, settings, end)).requeue_after <= 3600
"""


@pytest.mark.soak
def test_programs_pass_mypy_and_run_with_the_wheel(tmp_path: Path) -> None:
    """pytest finds the fixture through the wheel's entry point. A wrong policy value shows that mypy sees the types."""
    python, work = install_wheel(tmp_path), tmp_path / "work"
    shutil.copytree(EXAMPLE, work)
    pages = [block.text for block in blocks((DOCS / "reference/python.md").read_text()) if block.language == "python"]
    for number, text in enumerate(pages):
        (work / f"page{number}.py").write_text(text)
    shutil.copy(EXAMPLE.with_name("grant") / "grant.py", work)
    (work / "test_driver.py").write_text(DRIVER)
    (work / "wrong.py").write_text('import copyhold\ncopyhold.Policy(deletion="Keep")\n')

    def run(*words: str) -> str:
        place = {"cwd": work, "env": {"PATH": os.defpath, "HOME": str(work)}, "timeout": scaled(240)}
        return subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **place).stdout

    programs = "page0.py", "page1.py", "page2.py", "database.py", "grant.py", "wrong.py"
    checked = run(sys.executable, "-m", "mypy", "--strict", "--python-executable", python, *programs)
    assert [line.partition(":")[0] for line in checked.splitlines() if ": error:" in line] == ["wrong.py"], checked
    assert "4 passed" in (said := run(python, "-m", "pytest", "-q", "page2.py", "test_driver.py", "test_database.py")), said
    assert run(python, "-m", "copyhold", "--help").startswith("Usage: copyhold ")
