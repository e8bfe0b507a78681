"""With the advised settings, Pods that crash soon after their start stop a rollout in its first wave."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.realserver.access import Access
from tests.support.api import Manifest, ref
from tests.support.rollouts import Rollouts, later
from tests.support.stage import VERSION, Stage, group
from tests.support.workloads import deployment, report, shows

pytestmark = pytest.mark.soak

ADVICE = "set interval, or minReadySeconds in each Deployment, together with policy.wait"
WAIT = {"wait": True}


def start_pods(stage: Stage, namespace: str) -> None:
    """Report Pods that have just become ready. As in Kubernetes, they are not available before `minReadySeconds`."""
    live = stage.there(deployment(namespace=namespace))
    available = int(not live["spec"].get("minReadySeconds"))
    status = dict.fromkeys(("replicas", "updatedReplicas", "readyReplicas"), 1) | {
        "availableReplicas": available,
        "observedGeneration": live["metadata"]["generation"],
        "conditions": [
            {"type": "Available", "status": str(bool(available))},
            {"type": "Progressing", "status": "True", "reason": "NewReplicaSetAvailable" if available else "ReplicaSetUpdated"},
        ],
    }
    stage.api.merge_patch(live, {"status": status}, subresource="status").expect(200)


@pytest.mark.parametrize(
    ("rollout", "workload"), [({"interval": "5m"}, {}), ({}, {"minReadySeconds": 60})], ids=["interval", "minReadySeconds"]
)
def test_a_crash_after_the_start_reaches_one_namespace(
    stage: Stage, server: Access, tmp_path: Path, rollout: Manifest, workload: Manifest
) -> None:
    fleet, manager = Rollouts(stage, 2), stage.manager()
    first, second = fleet.spaces
    target = deployment() | {"spec": deployment()["spec"] | workload}

    def plan(planned: Manifest, **fields: object) -> str:
        spec = {
            "serviceAccount": {"name": stage.account.name, "namespace": stage.home},
            "tenantSelector": {"matchLabels": {"of": stage.mark}},
            "resources": [planned],
            "rollout": {"batchSize": 1, **fields},
        }
        file = json.dumps(ref(VERSION, "GlobalTenantResource", stage.name("app")) | {"spec": spec})
        result = CliRunner().invoke(main, ["plan", "-f", "-", "--kubeconfig", str(server.kubeconfig(tmp_path / "config"))], file)
        assert result.exit_code == 2, result.output
        return result.output

    assert ADVICE in plan(group(deployment()))
    assert ADVICE not in plan(group(target, policy=WAIT), **rollout)

    fleet.create(group(target, policy=WAIT), batchSize=1, **rollout)
    start_pods(stage, first)
    shows(stage, fleet.parent, "Progressing", "spec.rollout.interval" if rollout else "")
    later(manager, seconds=30)
    report(stage, first, healthy=False)
    shows(stage, fleet.parent, "RolloutHalted")
    later(manager, minutes=10)
    stage.api.get(deployment(namespace=second)).expect(404)
