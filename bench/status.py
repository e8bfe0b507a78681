"""`copyhold status` and the console's overview for 500 parents with 10,000 targets, compared with listing them with kubectl."""

import asyncio
import sys
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from statistics import median
from subprocess import run
from tempfile import TemporaryDirectory
from time import perf_counter

from bench.report import Say
from bench.scale import SAMPLES
from bench.shapes import Shape, until_ready
from bench.stand import Stand, concurrently
from tests.support.console import running, signed_in

TABLE, OBJECTS = "kubectl get", "kubectl get -o json"


async def measure(stand: Stand, say: Say) -> None:
    """Print the median times. The programs alternate, and each sample uses a new console."""
    shape = Shape(wide=False, tenants=500, namespaces=500, targets=20)
    await shape.prepare(stand)
    times = defaultdict(list)
    async with stand.manager():
        await concurrently(stand.apply, shape.parents())
        await concurrently(lambda parent: until_ready(stand, parent), shape.parents())
        with TemporaryDirectory(prefix="copyhold-bench-") as folder:
            for _ in range(SAMPLES):
                for name, seconds in await asyncio.to_thread(list, _sample(stand, Path(folder))):
                    times[name].append(seconds)
    say(f"{shape}; the goal is a ratio of at most 2")
    for name, samples in times.items():
        ratios = (f"{median(samples) / median(times[baseline]):.2f} to `{baseline}`" for baseline in (TABLE, OBJECTS))
        say(f"  {name}: {median(samples) * 1000:.0f} ms, ratio {' and '.join(ratios)}")
    await stand.client.close()


def _sample(stand: Stand, folder: Path) -> Iterator[tuple[str, float]]:
    kubeconfig = stand.access.kubeconfig(folder / "kubeconfig")
    kubectl = [stand.access.kubectl, "get", "tenantresources,globaltenantresources", "-A", "--cache-dir", folder / "cache"]
    status = [sys.executable, "-m", "copyhold", "status"]
    for name, command in {TABLE: kubectl, OBJECTS: [*kubectl, "-o", "json"], "copyhold status": status}.items():
        started = perf_counter()
        run([*command, "--kubeconfig", kubeconfig], capture_output=True, check=True)
        yield name, perf_counter() - started
    with running(kubeconfig) as console, signed_in(console.address) as browser:
        for name in ("the first overview", "a later overview"):
            started = perf_counter()
            assert "Nothing needs attention" in browser.get("").text
            yield name, perf_counter() - started
