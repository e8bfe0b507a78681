"""The rotation of a Secret with `policy.restart`. Each namespace has one labelled Deployment that uses it."""

from collections.abc import Awaitable, Callable
from functools import partial

import yaml

from bench.arrivals import watching
from bench.baseline import PARENT, BareLoop
from bench.run import Note, Run, prepared, requests
from bench.second_day import SECRETS, pull_secret, secret_parent
from bench.shapes import Shape
from bench.slices import Lane
from bench.stand import RUNNER, Process, concurrently, manifest_of
from bench.versions import Version
from copyhold.apis.intent import Identity
from copyhold.apis.meta import RESTART, RESTART_MANAGER, Key, Manifest
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.reconcile.write.workloads import WORKLOADS
from copyhold.policy.restart.workloads import RESTARTER, SELECTOR, restart_patch
from tests.support.controller_rbac import NAMESPACE

SECRET = "registry"
ACTOR = Actor(Identity(NAMESPACE, RESTARTER), PARENT)


async def measure(shape: Shape, version: Version, note: Note, lane: Lane) -> None:
    """Measure one version of Copyhold."""
    async with prepared(version, shape, lane) as run:
        await _prepare(run)
        await run.stand.apply(pull_secret(SECRET, RUNNER.namespace, "x"))
        parent = secret_parent()
        parent["spec"]["resources"][0]["policy"] = {"restart": True}
        async with run.controller() as process:
            await run.fan_out([parent])
            await _rotate(run, process, note, partial(run.stand.apply, pull_secret(SECRET, RUNNER.namespace, "y")))


async def measure_bare(shape: Shape, version: Version, note: Note, lane: Lane) -> None:
    """The bare loop updates all copies. It then lists the three kinds in each namespace, and patches the Deployment."""
    async with prepared(version, shape, lane) as run:
        await _prepare(run)
        await run.install_policies()
        loop, cluster = BareLoop(run.stand, SECRETS, protect=True), run.stand.cluster
        await loop.applying(pull_secret(SECRET, name, "x") for name in shape.names)()
        update = loop.applying(pull_secret(SECRET, name, "y") for name in shape.names)

        async def restart(namespace: str) -> None:
            for resource in WORKLOADS.values():
                for _ in (await cluster.list(resource, namespace, labels=SELECTOR, actor=ACTOR)).items:
                    patch = restart_patch({Key("", "Secret", namespace, SECRET): "12345"})
                    await cluster.merge_patch(resource, namespace, "web", patch, manager=RESTART_MANAGER, actor=ACTOR)

        async def send() -> None:
            await update()
            await concurrently(restart, shape.names)

        await _rotate(run, None, note, send)


async def _prepare(run: Run) -> None:
    for manifest in yaml.safe_load_all(next(run.version.tree.glob("deploy/*/restarter.yaml")).read_text()):
        await run.stand.apply(manifest)
    await concurrently(run.stand.apply, map(_deployment, run.shape.names))
    await run.warm_up()


def _deployment(namespace: str) -> Manifest:
    pod = {
        "containers": [{"name": "web", "image": "web:1"}],
        "volumes": [{"name": "secret", "secret": {"secretName": SECRET}}],
    }
    manifest, labels = manifest_of("apps/v1", "Deployment", "web", namespace), {"app": "web"}
    manifest["metadata"]["labels"] = {RESTART: "true"}
    return manifest | {"spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}}


async def _rotate(run: Run, process: Process | None, note: Note, cause: Callable[[], Awaitable[object]]) -> None:
    workloads = list(map(_deployment, run.shape.names))
    async with run.meter.measuring(process) as cost, watching(run.stand, [WORKLOADS["Deployment"]], "MODIFIED") as arrivals:
        started = run.lane.now()
        await arrivals.after(cause, workloads)
        seconds = run.lane.now() - started
    figures = {"restarts per second": len(workloads) / seconds} | cost.per("restart", len(workloads)) | requests(cost)
    note(f"A rotated Secret with restarts in {len(workloads)} namespaces", figures)
