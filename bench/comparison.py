"""Runs the parts of the controller's benchmark. In each round all versions run together, and a table of all rounds follows."""

import argparse
import shutil
import sys
from collections.abc import Awaitable, Callable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from time import perf_counter

from bench import charts, cluster_day, fanout, peer, replicator, restarts, scale, second_day
from bench.large_cluster import LargeCluster
from bench.report import Samples, number, rotated, table
from bench.run import Note, prepared
from bench.shapes import Shape
from bench.slices import Lane, together
from bench.versions import Version, exported
from tests.support.programs import Unavailable

PARTS = {
    "wide": "the fan-out of one wide parent",
    "peer": "wide, and the same ConfigMaps with Flux's ssa package and in a cluster without admission policies",
    "day2": "wide, then a spec edit, a resync with and without a cordon, and the deletion",
    "secret": "a rotated Secret",
    "restart": "a rotated Secret with policy.restart, and a Deployment in each of half as many namespaces as --size",
    "charts": "the runs of Helm for each instance after an edit of a Template",
    "small": "the fan-out of half as many small parents as --size",
    "events": "CPU for an event at two sizes of the wide parent, also during a rollout",
    "small-events": "the same for small parents",
    "protect": "both fan-outs with protect: true",
    "rollout": "the fan-out and the events with policy.wait and spec.rollout",
    "stall": "the longest stall of the event loop",
    "largest": "the largest parent",
    "cluster-day": "a day in a large cluster, with new and deleted namespaces, a rotated Secret and a restart",
    "replicator": "one Secret in half as many namespaces as --size, beside the binary of --replicator",
}

FAN_OUT = {"wide", "peer", "day2"}
"""The parts that start with the fan-out of the wide parent."""

BARE = "bare loop"
UNGUARDED = "bare loop, no policies"

Measurement = Callable[[Version, Note, Lane], Awaitable[None]]
"""Measures one version, on a control plane that it starts itself."""


async def compare(arguments: argparse.Namespace) -> None:
    """Print each figure to stderr when it is measured, and the tables to stdout at the end, even after a failure."""
    samples: Samples = {}
    if not shutil.which("ss"):
        _progress("The bytes are left out: install iproute2, which has the program ss.")
    with exported(arguments.against) as versions:
        try:
            for part, columns in _parts(arguments, versions, samples):
                for turn, measurements in rotated(columns, arguments.rounds or (3 if arguments.against else 1)):
                    _progress(f"== {part}, round {turn}")
                    started = perf_counter()
                    await together(measurements, arguments.slice)
                    _progress(f"that took {perf_counter() - started:.0f} s")
        finally:
            names = [*(version.name for version in versions), BARE, UNGUARDED, *peer.CALLS, replicator.COLUMN]
            for title, figures in samples.items():
                print(f"\n{table(title, figures, names)}", flush=True)
            if arguments.replicator and "replicator" in arguments.only:
                print(f"\n{replicator.LIMIT}", flush=True)


def _parts(
    arguments: argparse.Namespace, versions: list[Version], samples: Samples
) -> Iterator[tuple[str, list[Callable[[Lane], Awaitable[None]]]]]:
    """Each selected part, with the measurement of each of its columns."""
    only, size = set(arguments.only), arguments.size
    wide, small = Shape(True, 1, size, arguments.targets), Shape(False, size // 2, size // 2, arguments.targets)
    waves, largest = replace(wide, rollout=True), Shape(True, 1, arguments.namespaces, arguments.large)

    def column(name: str, measure: Measurement, version: Version = versions[0]) -> Callable[[Lane], Awaitable[None]]:
        return partial(measure, version, partial(_note, samples, name))

    def each(measure: Measurement, among: list[Version] = versions) -> list[Callable[[Lane], Awaitable[None]]]:
        return [column(version.name, measure, version) for version in among]

    def fan_outs(shape: Shape, among: list[Version] = versions) -> list[Callable[[Lane], Awaitable[None]]]:
        return [*each(partial(fanout.measure, shape), among), column(BARE, partial(fanout.measure_bare, shape))]

    if only & {*FAN_OUT, "secret"}:
        calls = peer.CALLS if "peer" in only and _has_peer() else {}
        peers = [column(name, partial(peer.measure, wide, count)) for name, count in calls.items()]
        peers += [column(UNGUARDED, partial(fanout.measure_unguarded, wide))] if "peer" in only else []
        yield "wide parent", [*each(partial(_wide, wide, only)), column(BARE, partial(_bare, wide, only)), *peers]
    with_rollouts = [version for version in versions if version.has_rollouts]
    day = LargeCluster(size, arguments.parents, arguments.instances, arguments.short_lived)
    half = Shape(True, 1, size // 2, targets=1, protect=True)
    copiers = [*each(partial(replicator.measure, half)), column(BARE, partial(replicator.measure_bare, half))]
    if arguments.replicator:
        copiers.append(column(replicator.COLUMN, partial(replicator.measure_peer, half, arguments.replicator)))
    restarting = each(partial(restarts.measure, half), [version for version in versions if version.has_restarts])
    further = [
        ("restart", [*restarting, column(BARE, partial(restarts.measure_bare, half))]),
        ("charts", each(charts.measure)),
        ("small", fan_outs(small)),
        ("events", each(partial(scale.growth, wide))),
        ("small-events", each(partial(scale.growth, small))),
        ("protect", fan_outs(replace(wide, protect=True))),
        ("protect", fan_outs(replace(small, protect=True))),
        ("rollout", fan_outs(waves, with_rollouts)),
        ("rollout", each(partial(scale.growth, waves), with_rollouts)),
        ("stall", each(partial(scale.stall, Shape(False, size, 3 * size, targets=1)))),
        ("largest", each(partial(scale.largest, largest, arguments.idle)) if arguments.large else []),
        ("cluster-day", [*each(partial(cluster_day.measure, day)), column(BARE, partial(cluster_day.measure_bare, day))]),
        ("replicator", copiers),
    ]
    yield from ((part, columns) for part, columns in further if part in only)


async def _wide(shape: Shape, only: set[str], version: Version, note: Note, lane: Lane) -> None:
    """The parts that share a control plane. Each has a new controller process."""
    async with prepared(version, shape, lane) as run:
        if only & FAN_OUT:
            await fanout.fan_out(run, note)
        if "day2" in only:
            await second_day.config_maps(run, note)
        if "secret" in only:
            await second_day.secret(run, note)


async def _bare(shape: Shape, only: set[str], version: Version, note: Note, lane: Lane) -> None:
    """The bare loop's counterpart of `_wide`."""
    async with prepared(version, shape, lane) as run:
        await run.install_policies()
        if only & FAN_OUT:
            loop = await fanout.bare_fan_out(run, note)
            if "day2" in only:
                await second_day.bare_config_maps(run, loop, note)
        if "secret" in only:
            await second_day.bare_secret(run, note)


def _has_peer() -> bool:
    try:
        peer.find()
    except Unavailable as error:
        _progress(f"The peer is left out: {error}")
        return False
    return True


def _note(samples: Samples, column: str, title: str, figures: Mapping[str, float]) -> None:
    _progress(f"{title} ({column})")
    for name, value in figures.items():
        samples.setdefault(title, {}).setdefault(name, {}).setdefault(column, []).append(value)
        _progress(f"  {name}: {number(value)}")


def _progress(line: str) -> None:
    print(line, file=sys.stderr, flush=True)
