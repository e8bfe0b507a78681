"""The flags for a platform, and the hint of a controller that lacks them."""

import json
from unittest.mock import AsyncMock, Mock

import click
import pytest

from manager.app import platform_hint
from manager.cli.platform_options import PLATFORMS, chosen_preset
from policy.platforms import NO_PRESET, PRESETS


def test_the_flag_offers_every_preset():
    assert tuple(PRESETS) == PLATFORMS


def test_trusted_roles_replace_those_of_the_preset():
    assert chosen_preset(PRESETS["eks"], ("ops",)).trusted_roles == ("ops",)
    with pytest.raises(click.UsageError, match="--platform eks"):
        chosen_preset(PRESETS["none"], ("ops",))


@pytest.mark.parametrize(
    ("platform", "version", "group", "labels"),
    [
        ("eks", "v1.31.2-eks-7f9249a", "apps", {}),
        ("gke", "v1.31.1-gke.1678000", "apps", {}),
        ("aks", "v1.31.1", "apps", {"kubernetes.azure.com/managedby": "aks"}),
        ("openshift", "v1.31.1", "security.openshift.io", {}),
        ("none", "v1.31.1", "apps", {}),
    ],
)
async def test_the_controller_names_the_missing_preset(monkeypatch, platform, version, group, labels):
    log, cluster = Mock(), AsyncMock()
    monkeypatch.setattr(platform_hint, "log", log)
    cluster.get_raw.return_value = json.dumps({"gitVersion": version, "groups": [{"name": group}]})
    cluster.get.return_value = {"metadata": {"labels": labels}}
    await platform_hint.log_platform(cluster, PRESETS[platform])
    log.warning.assert_not_called()
    await platform_hint.log_platform(cluster, NO_PRESET)
    assert log.warning.called == (platform != "none")
    assert all(f"--platform {platform}" in call.kwargs["message"] for call in log.warning.call_args_list)
