"""Lets the users of a console share memory and work for an object that each of them has read with their own credentials."""

import asyncio
from collections.abc import Callable
from functools import cached_property
from typing import Any, cast
from weakref import WeakValueDictionary

from copyhold.apis.meta import Manifest


class _Interned(dict[str, Any]):
    """A manifest, and the cached results that depend only on it."""

    @cached_property
    def results(self) -> dict[Callable[[Manifest], Any], asyncio.Future[Any]]:
        return {}


_INTERNED: WeakValueDictionary[tuple[str, str], _Interned] = WeakValueDictionary()


def interned(read: Manifest) -> _Interned:
    """Return a shared copy of the object. Of managedFields it keeps only the times of the edits, which findings need.

    The content is compared, so a user never receives data that only another user has read.
    """
    if isinstance(read, _Interned):
        return read
    own = _Interned(read, metadata={name: value for name, value in read["metadata"].items() if name != "managedFields"})
    entries = read["metadata"].get("managedFields") or ()
    if edits := [{"time": entry["time"]} for entry in entries if "time" in entry and not entry.get("subresource")]:
        own["metadata"]["managedFields"] = edits
    kept = _INTERNED.setdefault((own["metadata"]["uid"], own["metadata"]["resourceVersion"]), own)
    return kept if kept == own else own


async def derived[T](read: Manifest, function: Callable[[Manifest], T]) -> T:
    """The result of a pure function. It is computed once, in a thread, and kept as long as a watch keeps the object."""
    results = interned(read).results
    if function not in results:
        results[function] = asyncio.get_running_loop().run_in_executor(None, function, read)
    return cast(T, await asyncio.shield(results[function]))
