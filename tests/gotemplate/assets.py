"""Finds the program sprigtext, or builds it once with the Go toolchain."""

import sys
from pathlib import Path

from tests.support.programs import Programs, Unavailable

MODULE = Path(__file__).parent
SPRIG = "github.com/Masterminds/sprig/v3"


def find() -> Path:
    """Return the program, and build it if necessary. Raises `Unavailable`."""
    # Copyhold's JSON functions follow encoding/json without the jsonv2 experiment, which writes other bytes for some values.
    environment = {"GOEXPERIMENT": "nojsonv2"}
    programs = Programs(
        "Go template",
        MODULE,
        SPRIG,
        ("sprigtext",),
        minutes="less than 1",
        sources=("sprigtext/main.go",),
        environment=environment,
    )
    return programs.find() / "sprigtext"


if __name__ == "__main__":
    try:
        print(find())
    except Unavailable as error:
        sys.exit(f"gotemplate: {error}")
