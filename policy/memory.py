"""Divides a container's memory limit between the controller, its temporary files and its child processes.

On cgroup v2 the kernel kills the whole container when it exceeds its limit. The limits of all child processes must therefore fit
into it together, so that a template or chart that needs too much memory fails alone. All sizes are in bytes.

A small limit first reduces the number of concurrent processes, which only costs time. The processes get less memory only if one
process of each type does not fit.
"""

from dataclasses import replace

from copyhold.apis.values import value_class

MIB = 1 << 20

CONTROLLER = 256 * MIB
"""The minimum for the controller, which is enough for about 100,000 targets. It gets an eighth of a larger limit."""


@value_class
class Share:
    """How many processes of one type may run at once, and the memory limit of each."""

    count: int
    each: int


@value_class
class Budget:
    """The shares of the render workers, of helm and of chart pulls."""

    render: Share
    helm: Share
    pull: Share

    @property
    def total(self) -> int:
        """The memory of all processes together."""
        return sum(share.count * share.each for share in (self.render, self.helm, self.pull))


SMALLEST = {"render": 128 * MIB, "helm": 160 * MIB, "pull": 128 * MIB}
"""With these limits, ordinary templates and a chart with 3 MiB of manifests still render."""


SPARE_RENDER = SMALLEST["render"]
"""The memory of the spare render worker, which runs only if it fits beside all other processes."""


def source_bytes(limit: int | None) -> int:
    """The JSON of the sources that one step of a reconcile may list. Parsing and rendering them takes several times as much."""
    return (limit or 1024 * MIB) // 12


def divide(limit: int, wanted: Budget, files: int) -> Budget:
    """The largest part of `wanted` that fits into `limit`, beside the controller and `files` bytes of files in memory.

    If nothing fits, the result has the smallest shares that work, and `needed` for it exceeds `limit`.
    """
    available = limit - max(CONTROLLER, limit // 8) - files
    shares = {"render": wanted.render, "helm": wanted.helm, "pull": wanted.pull}
    chosen = {name: replace(share, count=min(share.count, 1)) for name, share in shares.items()}
    spare = available - Budget(**chosen).total
    if spare < 0:
        return _shrink(chosen, -spare)
    # A second pull comes before a second helm, so that one slow repository does not delay all charts.
    for name, most in (("render", wanted.render.count), ("pull", 2), ("helm", wanted.helm.count), ("pull", wanted.pull.count)):
        each, count = chosen[name].each, chosen[name].count
        more = min(min(most, shares[name].count) - count, spare // each)
        chosen[name] = Share(count + more, each)
        spare -= more * each
    return Budget(**chosen)


def needed(budget: Budget, files: int) -> int:
    """A container limit that is large enough for a budget, rounded up to whole MiB."""
    rest = budget.total + files
    return -(-max(rest + CONTROLLER, -(-rest * 8 // 7)) // MIB) * MIB


def _shrink(shares: dict[str, Share], missing: int) -> Budget:
    """Take `missing` bytes from the shares, in proportion to their excess over the smallest size."""
    above = {name: max(share.each - SMALLEST[name], 0) * share.count for name, share in shares.items()}
    total = sum(above.values()) or 1
    cuts = {name: -(-size * min(missing, total) // total) for name, size in above.items()}
    return Budget(**{name: replace(share, each=(share.each - cuts[name]) // MIB * MIB) for name, share in shares.items()})
