"""The request, limits and result of a chart pull. The pull process imports this module, so it imports no controller code."""

from dataclasses import dataclass, field
from typing import Final

MIB: Final = 1 << 20


@dataclass(frozen=True, slots=True)
class PullLimits:
    """The bounds of one pull. Sizes are in bytes, times in seconds."""

    wall: float = 30.0  # the whole pull; the parent kills
    cpu: int = 30  # the kernel kills, should the parent be gone
    connection: float = 10.0  # one connect, and one silence
    memory: int = 256 * MIB  # address space: enough for the largest index together with the largest archive
    archive: int = 32 * MIB
    unpacked: int = 64 * MIB  # all files of a chart and of the charts in it
    entries: int = 20_000  # of those
    index: int = 64 * MIB
    document: int = 4 * MIB  # a manifest, a token, a list of tags
    redirects: int = 5


@dataclass(frozen=True, slots=True)
class PullJob:
    """One pull. `allowed` are networks that may be reached although they are refused by default; `servers` are hosts of API
    servers; `into` is the file to write.
    """

    url: str
    name: str
    version: str
    into: str
    username: str = field(default="", repr=False)
    password: str = field(default="", repr=False)
    docker_config: str = field(default="", repr=False)
    allowed: tuple[str, ...] = ()
    servers: tuple[str, ...] = ()
    limits: PullLimits = field(default_factory=PullLimits)
    allow_digest_mismatch: bool = False


@dataclass(frozen=True, slots=True)
class Pulled:
    """What came of it. `remote_schema`: the chart's schema of values refers to something outside of the chart."""

    digest: str
    size: int
    remote_schema: bool
    digest_mismatch: bool = False  # the archive differs from the digest in the repository's index
