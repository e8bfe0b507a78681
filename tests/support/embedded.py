"""The embedded cluster as a separate process, with the same interface as the real control plane.

`python -m tests.support.embedded FOLDER` runs it. The folder has its data, certificate and tokens, so it can be killed and
restarted.
"""

import asyncio
import gc
import signal
import subprocess
import sys
from argparse import ArgumentParser
from collections.abc import Callable
from dataclasses import replace
from datetime import datetime, timedelta
from itertools import count
from pathlib import Path
from time import monotonic, sleep
from typing import Self

import uvloop

from tests.realserver.access import ORDINARY, Access, client, write_private
from tests.realserver.scratch import scratch
from tests.realserver.server import NotReady, RealServer
from tests.support.tether import tethered
from tests.support.timeouts import scaled

DEADLINE = scaled(30.0)
ROOT = Path(__file__).parents[2]
ACCESS, LOG, DATA = "access.json", "embedded.log", "data"


class EmbeddedServer:
    """An embedded cluster that runs within the `with` block, like RealServer.

    `durable` stores its objects in SQLite, so that they survive `restart`.
    With `ticking`, its clock advances one second at every reading. With `plain`, it also listens without TLS: a controller opens
    a connection for each watch, and in a short scenario the handshakes cost more than the reconciles.
    """

    access: Access

    def __init__(self, *, durable: bool = False, ticking: bool = False, plain: bool = False) -> None:
        self._durable = durable
        self._ticking = ticking
        self._plain = plain

    def __enter__(self) -> Self:
        self._scratch = scratch()
        self._folder = self._scratch.__enter__()
        try:
            self._run()
            self.access = self._ready()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self._kill()
        self._scratch.__exit__(None, None, None)

    @property
    def pids(self) -> list[int]:
        """The IDs of its processes."""
        return [self._process.pid]

    def signal(self, name: str, number: int) -> None:
        """Send a signal to the server. It is a single process, so `name` is ignored."""
        self._process.send_signal(number)

    def restart(self, name: str) -> None:
        """Kill the server and start it again, without waiting until it is ready."""
        self._kill()
        self._run(port=int(self.access.url.rpartition(":")[2]))

    def failed(self) -> str | None:
        """Return the log of a server that has exited, or None while it runs."""
        code = self._process.poll()
        return None if code is None else f"the embedded server ended with code {code}:\n{self._tail()}"

    def _run(self, port: int = 0) -> None:
        flags = [str(self._folder), f"--port={port}", *(["--durable"] if self._durable else [])]
        flags += ["--ticking"] if self._ticking else []
        flags += ["--plain"] if self._plain else []
        with (self._folder / LOG).open("ab") as log:
            self._process = subprocess.Popen(
                tethered(sys.executable, "-m", "tests.support.embedded", *flags),
                cwd=ROOT,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def _ready(self) -> Access:
        deadline = monotonic() + DEADLINE
        while not (self._folder / ACCESS).exists():
            if (why := self.failed()) is not None:
                raise NotReady(why)
            if monotonic() > deadline:
                raise NotReady(f"the embedded server was not ready after {DEADLINE:.0f} s:\n{self._tail()}")
            sleep(0.02)
        access = Access.load((self._folder / ACCESS).read_text())
        with client(access.ca) as http:
            http.get(f"{access.url}/readyz", headers={"Authorization": f"Bearer {access.token}"}).raise_for_status()
        return access

    def _tail(self, lines: int = 20) -> str:
        return "\n".join((self._folder / LOG).read_text(errors="replace").splitlines()[-lines:])

    def _kill(self) -> None:
        self._process.kill()
        self._process.wait()


def beside(server: Access) -> EmbeddedServer | RealServer:
    """A new server of the same kind as `server`."""
    return EmbeddedServer(durable=True) if server.programs is None else RealServer(server.programs)


def _ticking(start: datetime) -> Callable[[], datetime]:
    seconds = count()
    return lambda: start + timedelta(seconds=next(seconds))


async def _serve(folder: Path, port: int, *, durable: bool, ticking: bool, plain: bool) -> None:
    from copyhold.manager.embedded.apiserver.http import HOST
    from copyhold.manager.embedded.cluster import Embedded, utc_now  # only the serving process needs them

    stopped = asyncio.Event()
    loop = asyncio.get_running_loop()
    loop.add_signal_handler(signal.SIGTERM, stopped.set)
    data, users = folder / DATA if durable else None, dict.fromkeys(ORDINARY, ())
    clock = _ticking(utc_now()) if ticking else utc_now
    async with Embedded(data=data, port=port, users=users, clock=clock) as cluster:
        ca = folder / "ca.crt"
        ca.write_text(cluster.ca)
        access = Access(cluster.url, ca, cluster.tokens, None)
        if plain:
            listener = await loop.create_server(cluster._face, HOST, 0)
            access = replace(access, plain=f"http://{HOST}:{listener.sockets[0].getsockname()[1]}")
        write_private(folder / ACCESS, access.dump())
        await stopped.wait()


def main() -> None:
    """Serve until ended."""
    parser = ArgumentParser(prog="python -m tests.support.embedded", description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--port", type=int, default=0)
    parser.add_argument("--durable", action="store_true")
    parser.add_argument("--ticking", action="store_true")
    parser.add_argument("--plain", action="store_true")
    given = parser.parse_args()
    gc.set_threshold(50_000)  # the server keeps most of what it allocates
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(_serve(**vars(given)))


if __name__ == "__main__":
    main()
