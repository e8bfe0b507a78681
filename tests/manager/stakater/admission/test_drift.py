"""The drift webhook reads the instance of an output and its Template."""

from typing import Any

import pytest

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Manifest
from copyhold.apis.stakater.v2template import KIND as TEMPLATE
from copyhold.apis.stakater.v2templateinstance import KIND as INSTANCE
from copyhold.manager.controller.handlers import resource_of
from copyhold.manager.stakater.admission.drift import NAMESPACES, Drift
from tests.support.objects import Objects
from tests.support.outputs import UID, output


def world(named: Manifest, home: str) -> Objects:
    """A server with an instance that has this Template reference, and a strict Template in the namespace `home`."""
    found = Objects(resource_of(INSTANCE), resource_of(TEMPLATE), NAMESPACES)
    for kind, namespace, uid, spec in (
        (INSTANCE, "team-a", UID, {"templateRef": named}),
        (TEMPLATE, home, "uid-2", {"gotemplate": "", "sync": {"mode": "strict"}}),
    ):
        metadata = {"name": "app", "namespace": namespace, "uid": uid}
        found.put(resource_of(kind), {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": metadata, "spec": spec})
    return found


@pytest.mark.parametrize(
    ("named", "home"),
    [
        pytest.param({"name": "app", "namespace": "platform"}, "platform", id="another namespace"),
        pytest.param({"name": "app"}, "team-a", id="the instance's namespace by default"),
    ],
)
async def test_template_is_read_from_the_namespace_in_the_reference(named: Manifest, home: str) -> None:
    request: dict[str, Any] = {"oldObject": output(), "userInfo": {"username": "alice"}, "namespace": "team-a"}
    answer = await Drift(world(named, home), Identity("copyhold-system", "templates")).review(request)
    assert not answer["allowed"]
    assert f"Template {home}/app is strict" in answer["status"]["message"]


async def test_output_of_an_instance_without_a_template_is_not_protected() -> None:
    request: dict[str, Any] = {"oldObject": output(), "userInfo": {"username": "alice"}, "namespace": "team-a"}
    assert (await Drift(world({}, "team-a"), None).review(request))["allowed"]
