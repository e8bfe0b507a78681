"""Permit templates as Capsule's users write them."""

from typing import Any

from tests.support.api import Manifest, ref
from tests.support.stage import config_map

ADD_ON = "addons.projectcapsule.dev/v1beta2"
GLOBAL, LOCAL = "GlobalResourcePermitTemplate", "ResourcePermitTemplate"
RUNNER = {"name": "runner", "namespace": "platform"}
APPROVERS = [{"kind": "Group", "name": "sre"}]


def permit_template(*blocks: Manifest, name: str = "reader", **spec: Any) -> Manifest:
    """A GlobalResourcePermitTemplate of the add-on, with a runner and approvers."""
    usual = {"impersonation": RUNNER, "approvals": {"approvers": APPROVERS}}
    return ref(ADD_ON, GLOBAL, name) | {"spec": usual | {"resources": list(blocks) or [{"targets": [config_map("x")]}]} | spec}


def closed(*required: str, **properties: Manifest) -> Manifest:
    """The schema of an object with only these properties."""
    return {"type": "object", "additionalProperties": False, "required": list(required), "properties": properties}
