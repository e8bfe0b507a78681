"""The flags for a platform, and what a controller detects without them."""

import json
from unittest.mock import AsyncMock

import click
import pytest

from copyhold.apis.problems import Unavailable
from copyhold.manager.cli.run.platform_options import PLATFORMS, chosen_preset
from copyhold.manager.kube.platform import with_platform
from copyhold.policy.platforms import PRESETS, Preset
from copyhold.policy.settings import DEFAULTS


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
async def test_the_api_decides_only_the_reserved_namespaces_unless_the_flag_is_set(platform, version, group, labels):
    cluster = AsyncMock()
    cluster.get_raw.return_value = json.dumps({"gitVersion": version, "groups": [{"name": group}]})
    cluster.get.return_value = {"metadata": {"labels": labels}}
    expected = Preset(reserved_namespaces=PRESETS[platform].reserved_namespaces, detected=True)
    assert (await with_platform(cluster, DEFAULTS)).platform == expected
    for chosen in PRESETS.values():
        assert (await with_platform(cluster, DEFAULTS.with_flags(platform=chosen))).platform == chosen


async def test_a_failed_request_is_not_taken_for_an_unknown_platform():
    cluster = AsyncMock()
    cluster.get_raw.side_effect = Unavailable("the API server is starting")
    with pytest.raises(Unavailable):
        await with_platform(cluster, DEFAULTS)
