"""Runs one control plane for a whole test run: `python -m tests.realserver.supervisor <folder> <programs> <pid>`.

It writes `access.json` or `failure` into the folder, and holds the lock `alive` while it runs. It ends on SIGTERM, or when the
test run's process `pid` has ended.
"""

import os
import shutil
import signal
import sys
from pathlib import Path
from time import sleep

from tests.realserver.access import write_private
from tests.realserver.lock import held
from tests.realserver.server import NotReady, RealServer

ACCESS, FAILURE, ALIVE, LOG = "access.json", "failure", "alive", "supervisor.log"


def main(folder: Path, programs: Path, run: int) -> None:
    """Serve the test run `run` until it is over."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with held(folder / ALIVE, timeout=5):
        try:
            with RealServer(programs) as server:
                write_private(folder / ACCESS, server.access.dump())
                why = None
                while why is None and not _has_ended(run):
                    sleep(0.5)
                    why = server.failed()
                if why is not None:
                    raise NotReady(why)
            # The run was killed, so no other process will clean up.
            shutil.rmtree(folder, ignore_errors=True)
        except KeyboardInterrupt:
            return
        except Exception as error:
            write_private(folder / FAILURE, str(error))
            raise


def _has_ended(pid: int) -> bool:
    """Whether the process has ended, on Linux even as a zombie. Python from conda-forge lacks `pidfd_open`."""
    try:
        os.kill(pid, 0)
        return sys.platform == "linux" and Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "Z"
    except ProcessLookupError, FileNotFoundError:
        return True


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]), int(sys.argv[3]))
