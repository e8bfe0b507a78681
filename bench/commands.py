"""The time of the commands on a small cluster, and of a plan for a wide parent, compared with the edit itself."""

import asyncio
import sys
from argparse import Namespace
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path
from statistics import median
from subprocess import run
from tempfile import TemporaryDirectory
from time import perf_counter

import orjson

from bench.report import Say
from bench.scale import SAMPLES
from bench.shapes import Shape, until_ready
from bench.stand import Stand
from bench.versions import ROOT, Version, exported

EXAMPLE = ROOT / "examples/quota"


async def measure(arguments: Namespace, stand: Stand, say: Say) -> None:
    """Print the median times. The versions alternate."""
    shape = Shape(wide=True, tenants=10, namespaces=arguments.size, targets=arguments.targets)
    await shape.prepare(stand)
    with exported(arguments.against) as versions, TemporaryDirectory(prefix="copyhold-bench-") as folder:
        kubeconfig = stand.access.kubeconfig(Path(folder, "kubeconfig"))
        async with stand.manager():
            await asyncio.to_thread(_small_commands, versions, kubeconfig, say)
            await _wide_plan(stand, shape, versions[0], kubeconfig, say)
    await stand.client.close()


def _small_commands(versions: Sequence[Version], kubeconfig: Path, say: Say) -> None:
    commands = {
        "rbac": ["-f", EXAMPLE / "parent.yaml"],
        "plan": ["-f", EXAMPLE],
        "permit list": ["-A", "--kubeconfig", kubeconfig],
        "status": ["--kubeconfig", kubeconfig],
    }
    times: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
    for _ in range(SAMPLES):
        for name, options in commands.items():
            for version in versions[:1] if name == "status" else versions:  # releases before 0.5.0 lack it
                times[name][version.name].append(_seconds(version, *name.split(), *options))
    for name, by_version in times.items():
        own = median(by_version.pop(versions[0].name))
        ratios = (f", {own / median(samples):.2f} of {other}" for other, samples in by_version.items())
        say(f"{name}: {own * 1000:.0f} ms{''.join(ratios)}")


async def _wide_plan(stand: Stand, shape: Shape, version: Version, kubeconfig: Path, say: Say) -> None:
    [parent] = shape.parents()
    await stand.apply(parent)
    await until_ready(stand, parent)
    for target in parent["spec"]["resources"][0]["targets"]:
        target["data"]["edited"] = "true"
    file = kubeconfig.with_name("parent.json")
    file.write_bytes(orjson.dumps(parent))
    planned = await asyncio.to_thread(_seconds, version, "plan", "-f", file, "--kubeconfig", kubeconfig)

    started = perf_counter()
    await stand.apply(parent)
    await asyncio.sleep(1)  # the server's watch cache may still have the Ready parent
    await until_ready(stand, parent)
    say(f"plan of an edit of {shape.size} targets: {planned:.1f} s, {planned / (perf_counter() - started):.2f} of the edit")


def _seconds(version: Version, *arguments: object) -> float:
    started = perf_counter()
    command = [sys.executable, "-m", "copyhold", *map(str, arguments)]
    result = run(command, cwd=version.tree, capture_output=True, text=True, check=False)
    if result.returncode != (2 if arguments[0] == "plan" else 0):
        raise SystemExit(f"{version.name}: {arguments[0]} has failed: {result.stdout}{result.stderr}")
    return perf_counter() - started
