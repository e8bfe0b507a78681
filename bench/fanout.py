"""Measures the first day: the time from new parents until they are Ready, and what that costs."""

from statistics import mean

from apis.meta import Manifest
from bench.baseline import PARENT, body, replay
from bench.meter import CLIENT
from bench.run import BASELINE, Bare, Note, Run, prepared, rates, requests
from bench.shapes import Shape
from bench.stand import CONFIG_MAPS, target
from bench.versions import WORKING_TREE, Version

MEMORY = "peak memory with workers, MB"


def title(shape: Shape) -> str:
    """The section of the fan-out."""
    return f"Fan-out: {shape}"


async def fan_out(run: Run, note: Note) -> list[Bare]:
    """Measure the fan-out between two runs of the bare loop, and return those. The parents stay."""
    shape = run.shape
    async with run.controller() as process:
        bare = [await run.warm_bare()]
        async with run.meter.measuring(process) as cost:
            seconds = await run.fan_out(shape.parents())
        process.check_tree(run.version.tree)
        peak = process.peak()
    bare.append(await run.bare())
    if run.version.name == WORKING_TREE:
        await _check_bare_loop(run)
    figures = rates(shape.size / seconds, [one.creates for one in bare])
    figures |= {"bare loop, after divided by before": bare[1].creates / bare[0].creates, MEMORY: peak}
    # The speed of a shared machine drifts by a quarter within minutes. These ratios do not.
    for name, spent in {CLIENT: mean(one.client for one in bare), "kube-apiserver": mean(one.apiserver for one in bare)}.items():
        figures[f"CPU of {name}, times that in the bare loop"] = cost.cpu[name] / shape.size / spent
    note(title(shape), figures | cost.each(shape.size) | requests(cost))
    return bare


async def measure(shape: Shape, version: Version, note: Note) -> None:
    """Measure only the fan-out. For the working tree's small parents, also estimate the API server's limit."""
    async with prepared(version, shape) as run:
        bare = mean(one.creates for one in await fan_out(run, note))
        if version.name == WORKING_TREE and not shape.wide and not shape.protect:
            parents = (await run.parents(shape.parents()[0]))[: BASELINE // 20]
            limit = await replay(run.stand, parents, [target(number, "bare") for number in range(shape.targets)], protect=False)
            note(title(shape), {"ratio of the same writes without a controller": limit / bare})


async def _check_bare_loop(run: Run) -> None:
    """Stop if the bare loop no longer sends the labels and annotations that the controller sends."""
    live = await run.stand.cluster.get(CONFIG_MAPS, run.shape.names[0], "settings-0") or {}
    stored, sent = _keys(live), _keys(body(run.config_maps("bare", 10)[0], protect=run.shape.protect))
    if stored != sent:
        raise SystemExit(
            f"the bare loop and the controller differ in {sorted(stored ^ sent)}: correct `body` in bench/baseline.py"
        )


def _keys(manifest: Manifest) -> set[str]:
    """The keys of the labels and annotations, without the parent's UID."""
    keys = [*manifest["metadata"].get("labels", ()), *manifest["metadata"].get("annotations", ())]
    return {prefix if len(name) == len(PARENT) else key for key in keys for prefix, _, name in [key.partition("/")]}
