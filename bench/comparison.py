"""Runs the parts of the controller's benchmark. The versions alternate within each part, and a table of all rounds follows."""

import argparse
import shutil
import sys
from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping
from dataclasses import replace
from functools import partial
from time import perf_counter

from bench import fanout, peer, scale, second_day
from bench.report import Samples, number, rotated, table
from bench.run import Note, prepared
from bench.shapes import Shape
from bench.versions import Version, exported
from tests.support.programs import Unavailable

PARTS = {
    "wide": "the fan-out of one wide parent",
    "peer": "the same ConfigMaps with Flux's ssa package",
    "day2": "wide, then a spec edit, a resync and the deletion",
    "secret": "a rotated Secret",
    "small": "the fan-out of small parents",
    "events": "CPU for an event at two sizes of the wide parent, also during a rollout",
    "small-events": "the same for small parents",
    "protect": "both fan-outs with protect: true",
    "rollout": "the fan-out and the events with policy.wait and spec.rollout",
    "stall": "the longest stall of the event loop",
    "largest": "the largest parent",
}

Measurement = Callable[[Version, Note], Awaitable[None]]
"""It starts its own control plane."""


async def compare(arguments: argparse.Namespace) -> None:
    """Print each figure to stderr when it is measured, and the tables to stdout at the end, even after a failure."""
    samples: Samples = {}
    if not shutil.which("ss"):
        _progress("The bytes are left out: install iproute2, which has the program ss.")
    with exported(arguments.against) as versions:
        try:
            for part, turns in _turns(arguments, versions, samples):
                for turn, (column, measure) in rotated(list(turns.items()), arguments.rounds or (3 if arguments.against else 1)):
                    _progress(f"== {part}, round {turn}: {column}")
                    started = perf_counter()
                    await measure()
                    _progress(f"that took {perf_counter() - started:.0f} s")
        finally:
            for title, figures in samples.items():
                print(f"\n{table(title, figures, [*(version.name for version in versions), *peer.CALLS])}", flush=True)


def _turns(
    arguments: argparse.Namespace, versions: list[Version], samples: Samples
) -> Iterator[tuple[str, dict[str, Callable[[], Awaitable[None]]]]]:
    """Each selected part, with what alternates in it."""
    only, size = set(arguments.only), arguments.size
    wide, small = Shape(True, 1, size, arguments.targets), Shape(False, size // 2, size // 2, arguments.targets)
    waves, largest = replace(wide, rollout=True), Shape(True, 1, arguments.namespaces, arguments.large)

    def each(measure: Measurement, among: list[Version] = versions) -> dict[str, Callable[[], Awaitable[None]]]:
        return {version.name: partial(measure, version, partial(_note, samples, version.name)) for version in among}

    turns = each(partial(_wide, wide, only)) if only & {"wide", "day2", "secret"} else {}
    if "peer" in only and _has_peer():
        turns["Flux"] = partial(peer.measure, wide, versions[0], {name: partial(_note, samples, name) for name in peer.CALLS})
    yield "wide parent", turns
    with_rollouts = [version for version in versions if version.has_rollouts]
    further = [
        ("small", each(partial(fanout.measure, small))),
        ("events", each(partial(scale.growth, wide))),
        ("small-events", each(partial(scale.growth, small))),
        ("protect", each(partial(fanout.measure, replace(wide, protect=True)))),
        ("protect", each(partial(fanout.measure, replace(small, protect=True)))),
        ("rollout", each(partial(fanout.measure, waves), with_rollouts)),
        ("rollout", each(partial(scale.growth, waves), with_rollouts)),
        ("stall", each(partial(scale.stall, Shape(False, size, 3 * size, targets=1)))),
        ("largest", each(partial(scale.largest, largest, arguments.idle)) if arguments.large else {}),
    ]
    yield from ((part, turns) for part, turns in further if part in only)


async def _wide(shape: Shape, only: Collection[str], version: Version, note: Note) -> None:
    """The parts that share a control plane. Each has a new controller process and its own runs of the bare loop."""
    async with prepared(version, shape) as run:
        if "wide" in only or "day2" in only:
            bare = await fanout.fan_out(run, note)
            if "day2" in only:
                await second_day.config_maps(run, bare, note)
        if "secret" in only:
            await second_day.secret(run, note)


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
