"""Measures the peer: Flux's `ssa` package creates the same ConfigMaps as the bare loop."""

import asyncio
from pathlib import Path
from subprocess import PIPE
from tempfile import TemporaryDirectory

import orjson

from bench.fanout import MEMORY, title
from bench.meter import Cost
from bench.run import RATE, Note, Run, prepared
from bench.shapes import Shape
from bench.slices import Lane
from bench.stand import RUNNER, WIDTH, Process
from bench.versions import Version
from tests.support.programs import Programs
from tests.support.tether import tethered

CALLS = {"Flux": 1, f"Flux, {WIDTH} calls": WIDTH}
"""The concurrent ApplyAll calls of each column.

kustomize-controller makes one call for a Kustomization. That call sends its reads and dry runs concurrently, but its applies
one after another. Several calls are the fastest use of the package, and correspond to as many Kustomizations.
"""

OBJECTS = 4000
"""The maximum number of objects. Flux needs about as long for these as the controller needs for 10,000."""


def find() -> Path:
    """Return the program, after building it if necessary, or raise `Unavailable`."""
    module, package = Path(__file__).parent / "flux", "github.com/fluxcd/pkg/ssa"
    return Programs("Flux ssa", module, package, ("fluxssa",), minutes="1 to 3", sources=("fluxssa/main.go",)).find() / "fluxssa"


async def measure(shape: Shape, calls: int, version: Version, note: Note, lane: Lane) -> None:
    """Measure this many concurrent calls, with this version's admission policies."""
    async with prepared(version, shape, lane) as run:
        await run.install_policies()
        await run.warm_up()
        count, cost, peak = await _apply(run, calls)
    note(title(shape), {RATE: count / cost.seconds, MEMORY: peak} | cost.each(count))


async def _apply(run: Run, calls: int) -> tuple[int, Cost, float]:
    """The number of objects, their cost, and the program's peak memory."""
    manifests = run.config_maps("flux", OBJECTS)
    with TemporaryDirectory(prefix="copyhold-peer-") as temporary:
        kubeconfig, file = run.stand.access.kubeconfig(Path(temporary, "config"), as_user=RUNNER.user), Path(temporary, "objects")
        file.write_bytes(b"\n".join(map(orjson.dumps, manifests)))
        flags = f"-kubeconfig={kubeconfig}", f"-manifests={file}", f"-workers={WIDTH}", f"-calls={calls}"
        program = await asyncio.create_subprocess_exec(
            *tethered(str(find()), *flags), stdin=PIPE, stdout=PIPE, start_new_session=True
        )
        assert program.stdin
        try:
            await _expect(program, b"ready\n")
            async with run.meter.measuring(process := Process(program.pid)) as cost:
                program.stdin.write(b"start\n")
                await _expect(program, b"done\n")
            return len(manifests), cost, process.peak()
        finally:
            program.stdin.close()
            await program.wait()


async def _expect(program: asyncio.subprocess.Process, line: bytes) -> None:
    assert program.stdout
    if await program.stdout.readline() != line:
        raise SystemExit("fluxssa failed, and has printed the reason above")
