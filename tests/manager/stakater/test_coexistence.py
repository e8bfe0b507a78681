"""Detecting a running Template Operator before an API group starts."""

from datetime import UTC, datetime, timedelta
from typing import Any, cast

import pytest

from copyhold.apis.intent import Family
from copyhold.apis.kind import NATIVE
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden
from copyhold.manager.election.group import PART_OF
from copyhold.manager.kube.interfaces import Cluster, Listing, Resource
from copyhold.manager.kube.resources import DEPLOYMENTS, LEASES
from copyhold.manager.stakater.coexistence import NAMES, check
from tests.support.objects import Objects

NOW = datetime(2026, 1, 1, 12, tzinfo=UTC)
V1 = NAMES[Family.V1]


def deployment(
    name: str, namespace: str = "template-operator-system", wanted: int = 1, there: int = 1, **container: Any
) -> Manifest:
    """A Deployment with these desired and current replicas, none of them available. By default it runs Template Operator."""
    runs = container or {"command": ["/manager"], "args": ["--health-probe-bind-address=:8081"]}
    pod = {"spec": {"containers": [{"name": "template-controller", **runs}]}}
    return {
        "kind": "Deployment",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"replicas": wanted, "template": pod},
        "status": {"replicas": there} if there else {},
    }


def lease(holder: str, age: float = 1, **labels: str) -> Manifest:
    """A Lease of 15 seconds that was renewed `age` seconds ago."""
    renewed = (NOW - timedelta(seconds=age)).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
    spec: dict[str, Any] = {"holderIdentity": holder, "leaseDurationSeconds": 15, "renewTime": renewed}
    return {"metadata": {"name": "abc.stakater.com", "namespace": "template-operator-system", "labels": labels}, "spec": spec}


async def look(*objects: Manifest, families: frozenset[Family] = NATIVE | {Family.V1}) -> None:
    """Check whether these API groups may start."""
    stored = Objects(DEPLOYMENTS, LEASES)
    for each in objects:
        stored.put(DEPLOYMENTS if "kind" in each else LEASES, each)
    await check(cast(Cluster, stored), families, lambda: NOW)


@pytest.mark.parametrize(
    ("found", "says"),
    [
        pytest.param(deployment(V1), f"Deployment template-operator-system/{V1} has replicas", id="a Deployment"),
        pytest.param(deployment(V1, "elsewhere"), f"Deployment elsewhere/{V1}", id="in another namespace"),
        pytest.param(
            deployment(V1, there=0), f"Deployment template-operator-system/{V1}", id="a Deployment whose Pod has not started"
        ),
        pytest.param(
            deployment(V1, wanted=0), f"Deployment template-operator-system/{V1}", id="a Deployment whose Pod has not stopped"
        ),
        pytest.param(lease(f"{V1}-6f-abc_uuid"), f"is held by {V1}-6f-abc_uuid", id="a Lease"),
        pytest.param(lease(f"{V1}-6f-abc_uuid", 19), f"is held by {V1}", id="a Lease within the skew of clocks"),
    ],
)
async def test_api_group_does_not_start_while_template_operator_runs(found: Manifest, says: str) -> None:
    with pytest.raises(Blocked, match=says) as caught:
        await look(found)
    assert "stakater-v1: Template Operator is running" in str(caught.value)
    assert f"scale Deployment {V1} to zero" in str(caught.value)
    assert "--take-over" in str(caught.value)


@pytest.mark.parametrize(
    "found",
    [
        pytest.param(deployment(V1, wanted=0, there=0), id="no replicas"),
        pytest.param(deployment("another"), id="another Deployment"),
        pytest.param(deployment(NAMES[Family.V2]), id="Template Operator for a disabled API group"),
        pytest.param(lease(f"{V1}-6f-abc_uuid", 30), id="an expired Lease"),
        pytest.param(lease("somebody"), id="an unrelated Lease"),
        pytest.param(lease(f"{V1}-6f-abc-1234", **PART_OF), id="a Lease of Copyhold in Template Operator's Deployment"),
    ],
)
async def test_unrelated_deployments_and_leases_do_not_block_the_start(found: Manifest) -> None:
    await look(found)


@pytest.mark.parametrize(
    "container",
    [
        pytest.param({"command": ["copyhold"], "args": ["run", "--health-probe-bind-address=:8081"]}, id="a command"),
        pytest.param({"args": ["run"]}, id="the image's own command"),
        pytest.param({"command": ["sh", "-c", "exec copyhold run"]}, id="a shell"),
    ],
)
async def test_copyhold_in_a_deployment_of_template_operator_does_not_block_the_start(container: dict[str, Any]) -> None:
    await look(deployment(V1, **container), lease(f"{V1}-6f-abc-1234", **PART_OF))


async def test_nothing_is_read_for_the_api_group_of_copyhold() -> None:
    class Silent:
        async def list(self, *_: object) -> Listing:
            raise AssertionError

    await check(cast(Cluster, Silent()), NATIVE, lambda: NOW)


async def test_forbidden_check_is_reported_with_the_remedy() -> None:
    class Refusing:
        async def list(self, resource: Resource) -> Listing:
            raise Forbidden(f"{resource.plural} are forbidden")

    with pytest.raises(Forbidden, match="let the controller list deployments"):
        await check(cast(Cluster, Refusing()), frozenset({Family.V2}), lambda: NOW)
