"""Limits the resources of a child process. A limit that the system does not support is skipped.

macOS rejects RLIMIT_AS and has neither prlimit nor /proc. The parent's limits on time and output apply on every system.
"""

import contextlib
import ctypes
import os
import resource
import signal
import sys
from collections.abc import Mapping
from pathlib import Path

_PR_SET_PDEATHSIG, _PR_SET_NO_NEW_PRIVS = 1, 38  # linux/prctl.h


def confine_self(limits: Mapping[int, int], parent: int) -> None:
    """Apply `limits` (RLIMIT_* and its value) to this process. On Linux, the process also ends with its parent."""
    _prefer_for_oom_kill("self")
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C goes to the whole process group, and the parent ends this process
    for name, most in limits.items():
        with contextlib.suppress(OSError, ValueError):  # not supported
            value = _within_hard_limit(name, most)
            resource.setrlimit(name, (value, value))
    prctl = getattr(ctypes.CDLL(None), "prctl", None)
    if prctl is not None:
        prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
        prctl(_PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    if os.getppid() != parent:
        sys.exit()  # the parent died before the signal was requested


def confine_child(limits: Mapping[int, int], pid: int) -> None:
    """Apply `limits` to another program that has just started."""
    _prefer_for_oom_kill(str(pid))
    if not hasattr(resource, "prlimit"):
        return
    for name, most in limits.items():
        with contextlib.suppress(OSError, ValueError):  # not supported, or the program has already ended
            value = _within_hard_limit(name, most)
            resource.prlimit(pid, name, (value, value))


def allow_cpu(seconds: int) -> None:
    """Let this process use `seconds` more of CPU time, counted from now."""
    used = resource.getrusage(resource.RUSAGE_SELF)
    with contextlib.suppress(OSError, ValueError):  # not supported
        soft = _within_hard_limit(resource.RLIMIT_CPU, int(used.ru_utime + used.ru_stime) + seconds)
        resource.setrlimit(resource.RLIMIT_CPU, (soft, resource.getrlimit(resource.RLIMIT_CPU)[1]))


def resident_memory() -> int:
    """The bytes of memory that this process uses now. 0 on a system without /proc."""
    try:
        return int(Path("/proc/self/statm").read_bytes().split()[1]) * resource.getpagesize()
    except OSError:
        return 0


def _within_hard_limit(name: int, most: int) -> int:
    """Cap a limit, because an unprivileged process cannot exceed its hard limit."""
    _, hard = resource.getrlimit(name)
    return most if hard == resource.RLIM_INFINITY else min(most, hard)


def _prefer_for_oom_kill(process: str) -> None:
    """On cgroup v1 the kernel kills one process, and this makes it spare the controller. For v2, see `policy/memory.py`."""
    with contextlib.suppress(OSError):  # there is no /proc
        Path(f"/proc/{process}/oom_score_adj").write_text("1000")
