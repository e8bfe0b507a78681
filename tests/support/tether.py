"""Ties a program to the test process that starts it, so that an interrupted or killed test run leaves no process behind.

Pass every command that does not end by itself through `tethered`. Linux enforces the tie; on other systems only the fixture's
cleanup stops the program. This file also runs as a script without site-packages, so it imports only the standard library.
"""

import ctypes
import os
import signal
import sys

PR_SET_PDEATHSIG = 1


def tethered(*command: str, stop: int = signal.SIGKILL) -> list[str]:
    """Return a command line that runs `command` under the same PID and gets the signal `stop` when the starting thread ends."""
    return [sys.executable, "-I", "-S", __file__, str(os.getpid()), str(int(stop)), *command]


def tie(parent: int, stop: int = signal.SIGKILL) -> None:
    """Ask the kernel to send the signal `stop` to this process when its parent ends."""
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, stop, 0, 0, 0)
        # The kernel sends nothing if the parent ended before the call.
        if os.getppid() != parent:
            sys.exit(1)


if __name__ == "__main__":
    tie(int(sys.argv[1]), int(sys.argv[2]))
    # An ignored signal stays ignored after exec. Python ignores SIGPIPE, and a shell's background job ignores SIGINT.
    for number in (signal.SIGINT, signal.SIGPIPE):
        signal.signal(number, signal.SIG_DFL)
    os.execvp(sys.argv[3], sys.argv[3:])
