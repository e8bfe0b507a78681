"""A pytest process that runs single tests on request. It collects the tests and starts its embedded cluster only once."""

import os
import signal
import subprocess
import sys
from collections.abc import Generator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from functools import cache
from multiprocessing.connection import Connection, Pipe
from pathlib import Path
from time import process_time

import pytest
from structlog.dev import ConsoleRenderer, plain_traceback

from tests.mutants.patching import REACHED, patched, with_probes
from tests.mutants.scope import ROOT, Function, functions
from tests.support.tether import tethered
from tests.support.timeouts import scaled


@dataclass(frozen=True)
class Request:
    """One run of a test."""

    test: str
    mutated: Function | None = None
    probes: bool = False
    patience: float = scaled(20)  # the longest wait of `eventually`, in seconds

    @property
    def limit(self) -> float:
        """The seconds after which the test is interrupted."""
        return 2 * self.patience + 2


@dataclass
class Result:
    """The result of a run. The times exclude the fixtures."""

    passed: bool = True
    seconds: float = 0.0
    cpu: float = 0.0
    uses_server: bool = False
    reached: Sequence[str] = ()


class Worker:
    """Starts the process when it is needed, and again after a test has hung or crashed."""

    def __init__(self, arguments: Sequence[str], log: Path) -> None:
        self._arguments = arguments
        self._log = log
        log.unlink(missing_ok=True)
        self._process: subprocess.Popen[bytes] | None = None
        self._tests: list[str] = []

    def start(self) -> list[str]:
        """Start the process unless it runs, and return the IDs of its tests."""
        if self._process is not None:
            return self._tests

        self._connection, remote = Pipe()
        program = f"from {__name__} import main; main()"
        command = tethered(sys.executable, "-c", program, str(remote.fileno()), *self._arguments)
        environment = os.environ | {"PYTHONHASHSEED": "0"}
        with remote, self._log.open("ab") as log:
            self._process = subprocess.Popen(
                command, cwd=ROOT, env=environment, stdout=log, stderr=log, pass_fds=[remote.fileno()]
            )
        try:
            self._tests = self._connection.recv()
        except EOFError:
            raise RuntimeError(f"the tests could not be collected: see {self._log}") from None
        return self._tests

    def run(self, request: Request) -> Result:
        """Run a test. It fails if it does not end."""
        self.start()
        self._connection.send(request)
        try:
            if self._connection.poll(request.limit + scaled(10)):
                return self._connection.recv()
        except EOFError:
            pass  # the process has crashed
        self.stop(grace=0)
        return Result(passed=False)

    def stop(self, grace: float = scaled(5)) -> None:
        """End the process, with `grace` seconds for the cleanup of its fixtures."""
        if self._process is None:
            return
        self._connection.close()
        try:
            self._process.wait(grace)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
        self._process = None


class Plugin:
    """Replaces the main loop of pytest in the process."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._result = Result()
        self._limit = 0.0
        self._patches = ExitStack()

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        if session.testsfailed:
            return True
        items = {item.nodeid: item for item in session.items}
        self._connection.send(list(items))

        while True:
            try:
                request = self._connection.recv()
            except EOFError:
                return True
            self._connection.send(self._run(items[request.test], request))

    def _run(self, item: pytest.Function, request: Request) -> Result:
        self._result = Result(uses_server="server" in item.fixturenames)
        self._limit = request.limit
        mutated = [request.mutated] if request.mutated else []
        REACHED.clear()
        with self._patches, pytest.MonkeyPatch.context() as patch:
            self._patches.enter_context(patched(_probed() if request.probes else mutated))
            patch.setattr("tests.support.api.scaled", lambda seconds: min(scaled(seconds), request.patience))
            item.ihook.pytest_runtest_protocol(item=item, nextitem=item.session)  # only the session's fixtures stay
        return self._result

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_call(self) -> Generator[None, object, object]:
        signal.signal(signal.SIGALRM, lambda *_: pytest.fail("the test takes too long"))
        signal.setitimer(signal.ITIMER_REAL, self._limit)
        started = process_time()
        try:
            return (yield)
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
            self._result.cpu = process_time() - started
            self._result.reached = sorted(REACHED)
            self._patches.close()  # the cleanup of a stage prunes too, but asserts nothing

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.failed:
            self._result.passed = False
        if report.when == "call":
            self._result.seconds = report.duration


@cache
def _probed() -> list[Function]:
    return [with_probes(function) for function in functions()]


def main() -> None:
    """Serve the connection whose file descriptor is the first argument. The other arguments are for pytest."""
    # Many mutants make the controller log exceptions, and the default format needs seconds for each.
    ConsoleRenderer.get_active().exception_formatter = plain_traceback

    descriptor, *arguments = sys.argv[1:]
    with Connection(int(descriptor)) as connection:
        pytest.main(arguments, plugins=[Plugin(connection)])
