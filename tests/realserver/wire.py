"""`python -m tests.realserver.wire` exports the protobuf field numbers of the built-in kinds into manager/apimachinery/data.

kubectl sends the objects that it builds, as in `kubectl create configmap`, as protobuf. `wire/main.go` inspects the Go types in
the version that `go.mod` pins.
"""

import json
import subprocess
import sys
from argparse import ArgumentParser
from pathlib import Path

from copyhold.manager.embedded.apiserver.protobuf import FILE, pack
from tests.realserver.gotypes import kinds

MODULE = Path(__file__).parent


def take() -> bytes:
    """The reproducible content of the data file."""
    command = ["go", "run", "-trimpath", "./wire"]
    told = subprocess.run(command, cwd=MODULE, input="\n".join(kinds()), stdout=subprocess.PIPE, check=True, text=True).stdout
    return pack(json.loads(told))


def main() -> int:
    """Run the Go program, and write the file."""
    ArgumentParser(prog="python -m tests.realserver.wire", description=__doc__).parse_args()
    packed = take()
    FILE.write_bytes(packed)
    print(f"{len(packed)} bytes in {FILE.name}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
