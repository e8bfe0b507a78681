"""The YAML examples of Capsule's page about resource policies and apply conditions."""

from typing import Any

import pytest
import yaml

from tests.support.api import Manifest
from tests.support.ownership import hold_of
from tests.support.stage import Stage, config_map

GROUP = """
resources:
  - policy:
      creation: Owner
      protect: true
      force: false
      deletion: Remove
    targets:
      - apiVersion: v1
        kind: ConfigMap
        metadata:
          name: temporary-settings
"""

ABSENT = """
policy:
  condition: "object == null"
"""

ROTATED = """
policy:
  condition: |
    object == null ||
    !has(object.metadata.annotations) ||
    !('keys.example.org/rotated-at' in object.metadata.annotations) ||
    now >= timestamp(object.metadata.annotations['keys.example.org/rotated-at']) + duration('5m')
"""


def given(stage: Stage, groups: list[Any]) -> tuple[Manifest, str]:
    """A TenantResource with these groups, in a namespace of a tenant, and that namespace."""
    home = stage.namespace("own", stage.tenant("solar"))
    stage.grant(stage.service_account("default", home), [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}])
    return stage.tenant_resource("page", home, *groups), home


def test_the_group_of_the_page_is_applied_under_its_policy(stage: Stage) -> None:
    stage.manager()
    parent, home = given(stage, yaml.safe_load(GROUP)["resources"])
    stage.ready(parent)
    target = config_map("temporary-settings", namespace=home)
    assert hold_of(stage.read(target), parent) == "created"
    policy = stage.items(parent)[f"ConfigMap {home}/temporary-settings"]["status"]["policy"]
    assert policy == {"creation": "Owner", "protect": True, "force": False, "deletion": "Remove"}
    stage.delete(parent)
    stage.gone(target)


@pytest.mark.e2e(but="only when it is absent")
@pytest.mark.parametrize(
    ("printed", "age", "text"),
    [
        pytest.param(ABSENT, None, "1", id="only when it is absent"),
        pytest.param(ROTATED, None, "2", id="rewritten without a timestamp"),
        pytest.param(ROTATED, "2020-01-01T00:00:00Z", "2", id="rewritten after an old timestamp"),
        pytest.param(ROTATED, "2999-01-01T00:00:00Z", "1", id="not rewritten after a recent timestamp"),
    ],
)
def test_conditions_of_the_page_behave_as_documented(stage: Stage, printed: str, age: str | None, text: str) -> None:
    manager = stage.manager()
    notes = {"annotations": {"keys.example.org/rotated-at": age}} if age else {}

    def groups(value: str) -> list[Any]:
        return [yaml.safe_load(printed) | {"targets": [config_map("key", {"value": value}, **notes)]}]

    parent, home = given(stage, groups("1"))
    stage.ready(parent)
    assert stage.read(config_map("key", namespace=home))["data"] == {"value": "1"}
    stage.edit(parent, resources=groups("2"))
    stage.ready(parent)
    manager.idle()
    assert stage.read(config_map("key", namespace=home))["data"] == {"value": text}
