"""Runs the command from a folder that has the code of any release."""

import sys
from pathlib import Path


def copyhold_in(source: Path) -> tuple[str, ...]:
    """The command line, for a process with `source` at the start of its path. Up to 0.7.0, `manager` was a top-level package."""
    return sys.executable, "-m", "copyhold" if (source / "copyhold" / "manager").exists() else "manager.cli"
