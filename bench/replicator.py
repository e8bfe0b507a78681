"""Compares Copyhold with kubernetes-replicator: one Secret is copied into each namespace, and is then rotated."""

from collections.abc import Awaitable, Callable
from functools import partial
from pathlib import Path

from bench.baseline import BareLoop
from bench.fanout import MEMORY
from bench.run import Note, Run, prepared
from bench.second_day import SECRETS, pull_secret, secret_parent, until_copied
from bench.shapes import Shape
from bench.slices import Lane
from bench.stand import RUNNER, Process
from bench.versions import Version
from copyhold.apis.meta import TENANT_LABEL

COLUMN = "kubernetes-replicator"

LIMIT = f"{COLUMN} 2.12.4 sends at most five requests a second. Compare its requests and its CPU time, and not only its seconds."

SELECTOR = {"replicator.v1.mittwald.de/replicate-to-matching": TENANT_LABEL}

Cause = Callable[[], Awaitable[object]]


async def measure(shape: Shape, version: Version, note: Note, lane: Lane) -> None:
    """Measure one version of Copyhold."""
    async with prepared(version, shape, lane) as run:
        await run.warm_up()
        await run.stand.apply(pull_secret("registry", RUNNER.namespace, "x"))
        rotate = partial(run.stand.apply, pull_secret("registry", RUNNER.namespace, "y"))
        async with run.controller() as process:
            await _copy_and_rotate(run, process, note, partial(run.stand.apply, secret_parent()), lambda: rotate)


async def measure_bare(shape: Shape, version: Version, note: Note, lane: Lane) -> None:
    """The bare loop's counterpart of `measure`."""
    async with prepared(version, shape, lane) as run:
        await run.warm_up()
        await run.install_policies()
        loop = BareLoop(run.stand, SECRETS, protect=True)

        def copies(text: str) -> Cause:
            return loop.applying(pull_secret("registry", name, text) for name in shape.names)

        await _copy_and_rotate(run, None, note, copies("x"), partial(copies, "y"))


async def measure_peer(shape: Shape, program: Path, version: Version, note: Note, lane: Lane) -> None:
    """Measure this binary of kubernetes-replicator, in a cluster without Copyhold's admission policies.

    It runs without pauses, because its rate limit would refill during them.
    """
    async with prepared(version, shape, lane) as run:
        await run.warm_up()

        def write(text: str) -> Cause:
            source = pull_secret("registry", RUNNER.namespace, text)
            source["metadata"]["annotations"] = SELECTOR
            return partial(run.stand.apply, source)

        def command(kubeconfig: Path, address: str) -> list[str]:
            return [str(program), f"-kubeconfig={kubeconfig}", f"-status-addr={address}"]

        async with run.stand.running(COLUMN, RUNNER, command) as process:
            await _copy_and_rotate(run, process, note, write("x"), partial(write, "y"), pauses=False)


async def _copy_and_rotate(
    run: Run, process: Process | None, note: Note, copy: Cause, rotation: Callable[[], Cause], *, pauses: bool = True
) -> None:
    """`rotation` prepares the second change, after the first one."""
    where = f"in {run.shape.namespaces} namespaces"
    note(f"A new Secret {where}", await until_copied(run, process, copy, "ADDED", pauses=pauses))
    figures = await until_copied(run, process, rotation(), "MODIFIED", pauses=pauses)
    note(f"The rotation of that Secret {where}", figures | ({MEMORY: process.peak()} if process else {}))
