"""Polls the objects of a kind. Unlike a watch, this keeps working after a restart or a restore of the control plane."""

from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from threading import Event

from tests.support.api import Api
from tests.support.exchange import Broken


@contextmanager
def polling(api: Api, sync: Callable[..., None], *paths: str) -> Iterator[None]:
    """During the block, call `sync` with the items of each path, four times a second. Its error is raised after the block."""
    done = Event()

    def poll() -> None:
        while not done.wait(0.25):
            with suppress(Broken):  # the tests stop the API server
                replies = [api.request("GET", path) for path in paths]
                if all(reply.status == 200 for reply in replies):
                    sync(*(reply.body["items"] for reply in replies))

    with ThreadPoolExecutor() as threads:
        task = threads.submit(poll)
        try:
            yield
        finally:
            done.set()
            task.result()
