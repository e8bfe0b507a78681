"""Before an upgrade, today's `copyhold status` lists what the upgrade would stop or change."""

import json
from contextlib import contextmanager

import pytest
from anyio.from_thread import start_blocking_portal
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.compatibility.confirmations.recorded import parent
from tests.compatibility.folder import open_archive
from tests.compatibility.recordings import HERE
from tests.support.api import ref
from tests.support.stage import VERSION, config_map, group


@contextmanager
def installed(archive, folder):
    """The cluster of release 0.7.0, without a controller."""
    opening = open_archive(HERE / "releases/0.7.0" / archive, folder)
    with start_blocking_portal() as portal, portal.wrap_async_context_manager(opening) as opened:
        yield opened


def notes(opened):
    result = CliRunner().invoke(main, ["status", "-o", "json", "--kubeconfig", str(opened.kubeconfig)])
    report = json.loads(result.stdout)
    assert report["upgradeChecked"]
    return {
        each["name"]: f"{each['summary']} {each['remedy']}" for each in report["findings"] if each["reason"] == "BeforeUpgrade"
    }


@pytest.mark.e2e(but="unguarded")
@pytest.mark.parametrize("archive", ["unguarded", "installation"])
def test_status_names_the_parents_that_would_stop_and_the_data_that_would_wait(archive, tmp_path):
    with installed(f"{archive}.tar.xz", tmp_path) as opened:
        spec = {"resources": [group(config_map("a"))]}
        for name, account in (("unnamed", {}), ("team", {"serviceAccount": {"name": "copyhold-runner"}})):
            opened.api.create(ref(VERSION, "TenantResource", name, "solar-dev") | {"spec": spec | account}).expect(201)
        opened.api.create(
            parent("outside") | {"spec": spec | {"serviceAccount": {"name": "runner", "namespace": "platform"}}}
        ).expect(201)
        found = notes(opened)

    assert "Add `serviceAccount: {name: copyhold-runner}` to its spec" in found.pop("unnamed")
    assert "last at most 1h" in found.pop("endless")
    if archive == "installation":  # the production values have the limit and the confirmations
        assert found == {}
        return
    assert sorted(found) == ["kept", "outside"]
    assert 'Add "platform/runner" to the chart value impersonation.serviceAccounts' in found["outside"]
    assert "PersistentVolumeClaim solar-dev/kept, Secret solar-dev/kept" in found["kept"]
