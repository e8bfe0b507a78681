"""The values in the guide to platforms."""

import re
from dataclasses import replace

import pytest
import yaml

from copyhold.policy.platforms import PRESETS
from tests.support.embedded import beside
from tests.support.helm import CHART, named
from tests.support.servers import REAL

GUIDE = (CHART.parents[1] / "docs/guides/platforms.md").read_text()
PLATFORMS = sorted(PRESETS.keys() - {"none"})


@pytest.mark.parametrize("platform", PLATFORMS)
def test_the_guide_lists_the_reserved_namespaces(platform):
    assert f"| `{platform}` | `{'`, `'.join(PRESETS[platform].reserved_namespaces)}` |" in GUIDE


@pytest.mark.soak
@pytest.mark.parametrize("platform", PLATFORMS)
def test_the_values_of_the_guide_become_flags(helm, platform):
    values = yaml.safe_load(re.search(rf"\nplatform: {platform}\n[^`]*", GUIDE)[0])
    rendered = helm.rendered(values)
    flags = named(rendered, "Deployment", "copyhold")["spec"]["template"]["spec"]["containers"][0]["args"]
    assert {f"--platform={platform}", *(f"--trusted-role={role}" for role in values.get("trustedRoles", ()))} <= set(flags)
    assert {"protocol": "UDP", "port": 5353} in named(rendered, "NetworkPolicy", "copyhold")["spec"]["egress"][0]["ports"]


@pytest.mark.soak
@pytest.mark.parametrize("server", [REAL], indirect=True)
def test_an_upgrade_that_removes_the_preset_warns(helm, server, tmp_path):
    with beside(server) as separate:
        connected = replace(helm, kubeconfig=separate.access.kubeconfig(tmp_path / "admin"))
        upgrade = ("upgrade", "--install", "copyhold", str(CHART), "--namespace", "copyhold-system", "--create-namespace")
        notes = [connected.said(*upgrade, "--set", f"platform={value}") for value in ("gke", "gke", "")]
    assert ["platform is no longer" in each for each in notes] == [False, False, True]
