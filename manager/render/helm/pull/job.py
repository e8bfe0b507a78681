"""The request, limits and result of a chart pull. The pull process imports this module, so it imports no controller code."""

from collections.abc import Sequence
from dataclasses import field
from typing import Final

from copyhold.apis.values import value_class

MIB: Final = 1 << 20


@value_class
class PullLimits:
    """The limits of one pull. Sizes are in bytes, times in seconds."""

    wall: float = 30.0  # the whole pull; the parent process enforces it
    cpu: int = 30  # the kernel enforces this, even if the parent process has exited
    connection: float = 10.0  # the timeout for connecting, and for each read
    memory: int = 256 * MIB  # address space: enough for the largest index together with the largest archive
    archive: int = 32 * MIB
    unpacked: int = 64 * MIB  # all files of a chart and of the charts in it
    entries: int = 20_000  # the number of those files
    index: int = 64 * MIB
    document: int = 4 * MIB  # a manifest, a token, a list of tags
    redirects: int = 5


@value_class
class PullJob:
    """One pull.

    `allowed` are networks that may be reached although they are blocked by default. `servers` are the hosts of API servers.
    `into` is the file to write.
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


@value_class
class Pulled:
    """The result of a pull. `remote_schema` is set if the chart's values schema has an external reference."""

    digest: str
    size: int
    remote_schema: bool
    digest_mismatch: bool = False  # the archive differs from the digest in the repository's index
    api_groups: Sequence[str] | None = None  # `ApiUse.groups`
