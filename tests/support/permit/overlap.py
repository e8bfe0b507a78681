"""Builds permits that may grant the same access."""

from typing import Any

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from tests.policy.permits.build import PODS, in_phase, permit, snapshot


def one(name: str, phase: Phase | None, *grants: Manifest, request: Manifest | None = None, **spec: Any) -> Manifest:
    """A permit of alice, with targets of its own."""
    resources = [{"targets": [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}}]}]
    made = permit(in_phase(phase, snapshot(grants=grants or [PODS], resources=resources)) or None, name=name)
    if request:
        made["status"]["request"] |= request
    return made | {"spec": made["spec"] | spec}
