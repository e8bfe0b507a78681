"""`python -m tests.realserver.gotypes` exports the Go types of the built-in kinds into manager/apimachinery/data.

OpenAPI does not say which fields are pointers, which are omitted when empty, or how Go names a type in its errors.
`gotypes/main.go` inspects the Go types in the version that `go.mod` pins.
"""

import json
import subprocess
import sys
from argparse import ArgumentParser
from pathlib import Path

from copyhold.manager.apimachinery.kinds import openapi
from copyhold.manager.apimachinery.kinds.types import FILE, pack

MODULE = Path(__file__).parent


def kinds() -> list[str]:
    """The `group/version/kind` of each built-in kind and of the kinds of their subresources."""
    found = {f"{each.group}/{each.version}/{each.kind}" for each in openapi.builtin()}
    return sorted(found | {"autoscaling/v1/Scale", "authentication.k8s.io/v1/TokenRequest", "policy/v1/Eviction"})


def take() -> bytes:
    """The reproducible content of the data file."""
    lines = "\n".join(kinds())
    command = ["go", "run", "-trimpath", "./gotypes"]
    told = subprocess.run(command, cwd=MODULE, input=lines, stdout=subprocess.PIPE, check=True, text=True).stdout
    return pack(json.loads(told))


def main() -> int:
    """Run the Go program, and write the file."""
    ArgumentParser(prog="python -m tests.realserver.gotypes", description=__doc__).parse_args()
    packed = take()
    FILE.write_bytes(packed)
    print(f"{len(packed)} bytes in {FILE.name}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
