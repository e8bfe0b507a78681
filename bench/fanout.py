"""Measures the fan-out: the time and the resources that new parents need to become Ready."""

from bench.baseline import PARENT, BareLoop, body, replay
from bench.run import RATE, Note, Run, prepared, requests
from bench.shapes import Shape
from bench.slices import Lane
from bench.stand import CONFIG_MAPS, target
from bench.versions import WORKING_TREE, Version
from copyhold.apis.meta import Manifest

MEMORY = "peak memory with workers, MB"
REPLAY = "The same writes for small parents, without a controller and without Events"
REPLAYED = 200
"""The maximum number of parents whose writes are sent again."""

SMALL_SHARE = 1 / 3
"""The bare loop's share of a slice when it is compared with small parents, which take about three times as long."""


def title(shape: Shape) -> str:
    """The title of the report's section for this fan-out."""
    return f"Fan-out: {shape}"


async def fan_out(run: Run, note: Note) -> None:
    """Measure the fan-out of a controller. The parents are not deleted afterwards."""
    shape = run.shape
    async with run.controller() as process:
        await run.warm_up()
        async with run.meter.measuring(process) as cost:
            seconds = await run.fan_out(shape.parents())
        process.check_tree(run.version.tree)
        peak = process.peak()
    if run.version.name == WORKING_TREE:
        await _check_bare_loop(run)
    note(title(shape), {RATE: shape.size / seconds, MEMORY: peak} | cost.each(shape.size) | requests(cost))


async def bare_fan_out(run: Run, note: Note) -> BareLoop:
    """Measure the bare loop with as many ConfigMaps as the fan-out has. They are not deleted afterwards."""
    shape = run.shape
    await run.warm_up()
    loop = BareLoop(run.stand, CONFIG_MAPS, protect=shape.protect)
    send = loop.applying(run.config_maps("bare"))
    note(title(shape), await run.bare(send, shape.size, 1 if shape.wide else SMALL_SHARE))
    return loop


async def measure(shape: Shape, version: Version, note: Note, lane: Lane) -> None:
    """Measure only the fan-out. For the working tree's small parents, also estimate the API server's limit."""
    async with prepared(version, shape, lane) as run:
        await fan_out(run, note)
        if version.name == WORKING_TREE and _is_replayed(shape):
            parents = (await run.parents(shape.parents()[0]))[:REPLAYED]
            targets = [target(number, "bare") for number in range(shape.targets)]
            note(REPLAY, await run.bare(lambda: replay(run.stand, parents, targets), len(parents) * shape.targets))


async def measure_bare(shape: Shape, version: Version, note: Note, lane: Lane) -> None:
    """The bare loop's counterpart of `measure`."""
    async with prepared(version, shape, lane) as run:
        await run.install_policies()
        loop = await bare_fan_out(run, note)
        if _is_replayed(shape):
            manifests = run.config_maps("again", REPLAYED * shape.targets)
            note(REPLAY, await run.bare(loop.applying(manifests), len(manifests), SMALL_SHARE))


async def measure_unguarded(shape: Shape, version: Version, note: Note, lane: Lane) -> None:
    """The bare loop in a cluster without Copyhold's admission policies."""
    async with prepared(version, shape, lane) as run:
        await bare_fan_out(run, note)


def _is_replayed(shape: Shape) -> bool:
    return not shape.wide and not shape.protect


async def _check_bare_loop(run: Run) -> None:
    """Stop if the bare loop no longer sends the labels and annotations that the controller sends."""
    live = await run.stand.cluster.get(CONFIG_MAPS, run.shape.names[0], "settings-0") or {}
    stored, sent = _keys(live), _keys(body(run.config_maps("bare", 1)[0], protect=run.shape.protect))
    if stored != sent:
        raise SystemExit(
            f"the bare loop and the controller differ in {sorted(stored ^ sent)}: correct `body` in bench/baseline.py"
        )


def _keys(manifest: Manifest) -> set[str]:
    """The keys of the labels and annotations, without the parent's UID."""
    keys = [*manifest["metadata"].get("labels", ()), *manifest["metadata"].get("annotations", ())]
    return {prefix if len(name) == len(PARENT) else key for key in keys for prefix, _, name in [key.partition("/")]}
