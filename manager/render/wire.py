"""The limits, frame format and process environment that the pool and its workers share. It imports no models or templates."""

from __future__ import annotations

import os
import sysconfig
from collections.abc import Iterable
from dataclasses import replace
from importlib.util import find_spec
from pathlib import Path
from typing import TYPE_CHECKING

from copyhold.apis.values import value_class
from copyhold.policy.defaults import TEMPLATE_STEPS

if TYPE_CHECKING:
    from copyhold.policy.settings import ControllerSettings

HEADER = 4  # bytes: the length of the frame that follows, big-endian
MIB = 1 << 20

CEL, GOTEMPLATE = "cel", "gotemplate"
"""The engines that a worker loads on first use."""

LONG = {"long": True}
"""The answer for a Go template that was stopped because it is a long render."""

PAUSED, RESUME = b'{"paused":true}', b'{"op":"resume"}'
"""The frame with which a worker pauses a long render, and the request that continues it."""


@value_class
class WorkerLimits:
    """The limits of one worker. Sizes are in bytes, times in seconds."""

    wall: float = 5.0  # per batch; the parent process enforces it
    reading: float = 3.0  # extra time for each MiB that is sent, because a chart with CRDs is megabytes of YAML
    cpu: int = 30  # per batch; the kernel enforces it, even if the parent process has exited
    memory: int = 512 * MIB  # address space
    resident: int = 128 * MIB  # a worker that uses more after a batch is replaced
    document: int = MIB  # one manifest as JSON
    job: int = 4 * MIB  # all manifests of one job, or its text
    answer: int = 16 * MIB  # one answer; the jobs that do not fit are sent again
    frame: int = 4 * MIB  # a batch of several jobs is cut at this size
    largest: int = 64 * MIB  # the inputs of a single job
    jobs: int = 256  # per batch
    start: float = 60.0  # until a new process is ready
    inputs: int = 0  # a job may render this much in addition to `document` and `job`
    template_steps: int = TEMPLATE_STEPS  # the step limit of one Go template
    short_steps: int = 500_000  # a Go template that needs more is a long render (`manager.render.long_renders`)

    @classmethod
    def of(cls, settings: ControllerSettings) -> WorkerLimits:
        """The limits that the controller's settings choose."""
        return cls(template_steps=settings.max_template_steps)

    def with_inputs(self, size: int) -> WorkerLimits:
        """Return the limits for a job with inputs of this size. The limits apply to generated data, not to copied inputs."""
        return replace(self, inputs=size)


def patience(limits: WorkerLimits, size: int) -> float:
    """Return the timeout in seconds for a batch of `size` bytes."""
    return limits.wall + limits.reading * size / MIB


def length(size: int) -> bytes:
    """The header of a frame of `size` bytes."""
    return size.to_bytes(HEADER, "big")


def encodable(message: str) -> str:
    """The message with an escape sequence for each character that UTF-8 cannot represent."""
    return message.encode(errors="backslashreplace").decode()


def environment(libraries: Iterable[str]) -> dict[str, str]:
    """Return the whole environment of a child process. PYTHONPATH names Copyhold and its libraries if Python needs that."""
    own = str(Path(__file__).parents[3])
    places = [own, *(place for place in map(_import_folder, libraries) if place)]
    installed = {sysconfig.get_path("purelib"), sysconfig.get_path("platlib")}
    path = [place for place in dict.fromkeys(places) if place not in installed]
    return {"PYTHONPATH": os.pathsep.join(path), "PYTHONDONTWRITEBYTECODE": "1"} if path else {"PYTHONDONTWRITEBYTECODE": "1"}


def _import_folder(library: str) -> str:
    """Return the folder from which a top-level module or package is imported, or "" if it is not installed."""
    spec = find_spec(library)
    if spec is None or spec.origin is None:
        return ""
    return str(Path(spec.origin).parents[1] if spec.submodule_search_locations else Path(spec.origin).parent)
