"""Records `features.tar.xz`: two unfinished rollouts, merged lists, a follow-up permit, an outbox and library owners."""

import asyncio
from functools import partial
from pathlib import Path

import copyhold
from tests.compatibility.controller import RECEIVER, controller, load
from tests.compatibility.folder import run_permit
from tests.compatibility.record_data import NAMESPACE, is_ready, permit, reaches, record
from tests.compatibility.recordings import HERE, ROOT
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.receiver import Receiver
from tests.support.stage import VERSION, config_map, group

SPACES = ("solar-dev", "solar-eu", "solar-prod", "solar-us")
RUNNING, HALTED = (ref(VERSION, "GlobalTenantResource", name) for name in ("running", "halted"))
MERGING = (ref(VERSION, "TenantResource", "pull-a", NAMESPACE), ref(VERSION, "GlobalTenantResource", "pull-b"))
BUILDER = ref("v1", "ServiceAccount", "builder", NAMESPACE)
OWNERS = {
    "orders": [
        copyhold.Group("created", [config_map("orders", {"v": "1"}), config_map("orders", {"v": "1"}, namespace="platform")]),
        copyhold.Group("kept", [config_map("orders-kept", {"v": "1"})], copyhold.Policy(deletion="Orphan")),
        copyhold.Group("adopted", [config_map("adopted", {"v": "1"})], copyhold.Policy(creation="Merge", protect=False)),
    ],
    "stock": [copyhold.Group("created", [config_map("stock", {"v": "1"})])],
}
"""The groups of each library owner."""


def owner(name: str) -> Manifest:
    """A library owner."""
    return ref("shop.example.com/v1", "Database", name, NAMESPACE)


def reconcile(kubeconfig: Path, manifest: Manifest) -> copyhold.Result:
    """Pass an owner and its groups to the library."""

    async def call() -> copyhold.Result:
        async with copyhold.connect(kubeconfig) as manager:
            return await manager.reconcile(manifest, OWNERS[manifest["metadata"]["name"]], service_account="platform/runner")

    return asyncio.run(call())


def change(api: Api, parent: Manifest, version: str, *others: Manifest, **rollout: object) -> None:
    """Roll out a version of the ConfigMap that has the parent's name. It is unhealthy while it has the key `broken`.

    Version 1 is always healthy, because a target that was unhealthy before a rollout does not halt it.
    """
    policy = {"readyExpr": "!has(object.data.broken) || object.data.v == '1'", "protect": False}
    resources = [group(config_map(parent["metadata"]["name"], {"v": version}), *others, policy=policy)]
    api.merge_patch(parent, {"spec": {"resources": resources, "rollout": rollout}}).expect(200)


def outbox(api: Api) -> list[Manifest]:
    """The Secrets with the undelivered notifications."""
    return api.list("v1", "Secret", labelSelector="notification.copyhold.dev/receiver").expect(200).body["items"]


def is_reported(api: Api, manifest: Manifest) -> bool:
    """Whether each transition of a permit has had its Event, and has been copied to the outbox."""
    status = api.get(manifest).expect(200).body["status"]
    return "notifyFrom" not in status and all("eventTime" in each for each in status["transitions"])


def wait_for(api: Api, parent: Manifest, **rollout: object) -> None:
    """Wait until `status.rollout` has these values for the present spec."""

    def reached() -> bool:
        live = api.get(parent).expect(200).body
        assert live["status"]["observedGeneration"] == live["metadata"]["generation"]
        assert rollout.items() <= live["status"]["rollout"].items(), live["status"]["rollout"]
        return True

    eventually(reached)


def _rollouts(api: Api) -> None:
    """Both stop in their second wave. The failed namespace has recovered, so only the stored status keeps the halt."""
    account = {"name": "runner", "namespace": "platform"}
    for parent in (RUNNING, HALTED):
        spec = {
            "serviceAccount": account,
            "rollout": {"batchSize": 1},
            "resources": [group(config_map(parent["metadata"]["name"]))],
        }
        api.create(parent | {"spec": spec}).expect(201)
    change(api, RUNNING, "1", config_map("retired", {"v": "1"}))
    change(api, HALTED, "1")
    for parent in (RUNNING, HALTED):
        wait_for(api, parent, phase="Complete")

    change(api, RUNNING, "2", interval="5s")
    wait_for(api, RUNNING, wave=2, updated=2)
    change(api, RUNNING, "2", interval="1h")
    wait_for(api, RUNNING, wave=2, updated=2)

    failing = config_map("halted", namespace="solar-eu")
    api.merge_patch(failing, {"data": {"broken": "yes"}}).expect(200)
    change(api, HALTED, "2", timeout="2s")
    wait_for(api, HALTED, phase="Halted", wave=2)
    change(api, HALTED, "2", timeout="10m")
    api.merge_patch(failing, {"data": {"broken": None}}).expect(200)
    wait_for(api, HALTED, phase="Halted", wave=2)


def _permits(api: Api, kubeconfig: Path) -> None:
    eventually(partial(is_ready, api, ref(VERSION, "ResourcePermitTemplate", "on-call", NAMESPACE)))
    for name, words, phase in (("first", ("request", "on-call"), "Active"), ("second", ("extend", "first"), "Approved")):
        run_permit(kubeconfig, *words, "--name", name, "--duration", "2d", user="alice")
        reaches(api, permit(name), "Requested")
        run_permit(kubeconfig, "approve", name, "--yes")
        reaches(api, permit(name), phase)
        eventually(partial(is_reported, api, permit(name)))


def _fill(api: Api, kubeconfig: Path) -> None:
    api.create(ref("v1", "Namespace", "copyhold-system")).expect(201)
    with Receiver().listen() as receiver:
        # The receiver rejects the first message, and postpones the others.
        receiver.respond = lambda request: (400, {}) if request is receiver.requests[0] else (503, {"Retry-After": "30"})
        secret = api.create(receiver.secret(RECEIVER)).expect(201).body
        with controller(api, kubeconfig):
            load(
                api, HERE / "manifests/cluster/platform.yaml", HERE / "features/cluster.yaml", ROOT / "examples/operator/crd.yaml"
            )
            _permits(api, kubeconfig)
            for name in OWNERS:
                created = eventually(lambda name=name: api.create(owner(name) | {"spec": {"version": "17"}}).expect(201))
                result = reconcile(kubeconfig, created.body)
                assert (result.ready, result.warnings) == (True, []), result
            _rollouts(api)
            for parent in MERGING:
                eventually(partial(is_ready, api, parent))
        api.delete(secret).expect(200)  # a test must not send anything to the port in this Secret


def record_features(archive: Path) -> None:
    """Write the archive with the code of this checkout."""
    record(archive, _fill, "copyhold.manager.embedded")
