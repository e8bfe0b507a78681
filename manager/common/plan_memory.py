"""Limits what the plans of one tenant keep in memory until they are written: shared sources and rendered manifests."""

import asyncio
from collections.abc import Awaitable, Callable
from contextvars import ContextVar
from dataclasses import dataclass

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.common.progress import rendering
from copyhold.manager.common.turns import TURN, Turn
from copyhold.policy.memory import MIB

LARGE = 1 / 16
"""A plan with more than this share of the limit is large."""


class _CrowdedError(Exception):
    """The plan has become large, and its tenant already has a large one."""


class PlanMemory:
    """A plan may keep `most` bytes. Only one reconcile of each tenant has large plans at a time."""

    def __init__(self, most: int) -> None:
        self.most = most
        self._large: dict[str, tuple[Turn, asyncio.Event]] = {}  # by tenant, with the end of that reconcile

    async def run[T](self, render: Callable[[], Awaitable[T]], discard: Callable[[], None]) -> T:
        """Count what `render` keeps. If it must wait, it is discarded and repeated, so that it waits without its memory."""
        turn = TURN.get()
        while True:
            token = KEEPING.set(Kept(self, turn))
            try:
                return await render()
            except _CrowdedError:
                discard()
            finally:
                KEEPING.reset(token)
            with rendering():
                while not self.claim(turn):
                    await self._large[turn.tenant][1].wait()

    def claim(self, turn: Turn) -> bool:
        """Whether this reconcile may have large plans, from now until `release`."""
        return self._large.setdefault(turn.tenant, (turn, asyncio.Event()))[0] is turn

    def release(self, turn: Turn) -> None:
        """A reconcile has ended."""
        if turn.tenant in self._large and self._large[turn.tenant][0] is turn:
            self._large.pop(turn.tenant)[1].set()


@dataclass(slots=True)
class Kept:
    """The bytes of one plan."""

    memory: PlanMemory
    turn: Turn
    size: int = 0
    place: str = "spec.resources"
    remedy: str = "copy large objects with namespacedItems, or divide the namespaces among several TenantResources"


KEEPING: ContextVar[Kept | None] = ContextVar("keeping", default=None)
"""The plan for which this task reads or renders, if that has a limit."""


def keep(size: int) -> None:
    """Add bytes to the current plan."""
    if (kept := KEEPING.get()) is not None:
        kept.size += size


def advise(place: str, remedy: str) -> None:
    """Set the field and the remedy that are reported if the current plan exceeds its limit."""
    if (kept := KEEPING.get()) is not None:
        kept.place = place
        kept.remedy = remedy


def reserve(size: int, place: str, remedy: str) -> None:
    """Add bytes that the current plan is about to use. Raises Invalid with this field and remedy if they exceed its limit."""
    if (kept := KEEPING.get()) is not None and kept.size <= kept.memory.most < kept.size + size:
        advise(place, remedy)
    keep(size)
    check_limit()


def check_limit() -> None:
    """Raise Invalid if the current plan has too many bytes."""
    if (kept := KEEPING.get()) is not None and kept.size > kept.memory.most:
        excess = f"the sources and the rendered manifests have more than {kept.memory.most // MIB} MiB"
        raise Invalid(Reason.RENDER_FAILED, f"{kept.place}: {excess}: {kept.remedy}")


def check_kept() -> None:
    """Like `check_limit`, and interrupt a plan that must wait."""
    check_limit()
    kept = KEEPING.get()
    if kept is not None and kept.size > kept.memory.most * LARGE and not kept.memory.claim(kept.turn):
        raise _CrowdedError
