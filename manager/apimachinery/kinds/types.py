"""The Go types of the built-in kinds: the fields of each struct, and which of them are pointers or `omitempty`.

`tests/realserver/gotypes.py` records them from k8s.io/api. A type is written in Go syntax with its full import path: `*int32`,
`[]k8s.io/api/core/v1.Container`, `map[string][]uint8`.
"""

import json
import zlib
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any

import orjson

from copyhold.apis.values import value_class

FILE = Path(__file__).parent.with_name("data") / "gotypes.z"

CUSTOM = "custom"
"""The value in `Facts.named` for a type with its own UnmarshalJSON."""


@value_class
class Field:
    """A field of a struct. `embedded` names the embedded structs that contain it, outermost first."""

    type: str
    embedded: tuple[str, ...] = ()
    omitempty: bool = False
    omitzero: bool = False


@value_class
class Facts:
    """The recorded types. `kinds` maps "group/version/kind" to a struct. `named` maps other types to their base or `CUSTOM`."""

    kinds: Mapping[str, str]
    structs: Mapping[str, Mapping[str, str]]
    named: Mapping[str, str]

    def fields(self, struct: str) -> dict[str, Field]:
        """Return the fields of a struct by JSON name, including those of embedded structs."""
        return {name: _field(written) for name, written in self.structs[struct].items()}


@cache
def facts() -> Facts:
    """Load the recorded types, once."""
    read = orjson.loads(zlib.decompress(FILE.read_bytes()))
    return Facts(read["kinds"], read["structs"], read["named"])


def pack(told: Mapping[str, Any]) -> bytes:
    """Encode and compress the recorded types for their file."""
    return zlib.compress(json.dumps(told, sort_keys=True, separators=(",", ":")).encode(), 9)


def _field(written: str) -> Field:
    *embedded, rest = written.split(">")
    empty = rest.startswith("?")
    rest = rest.removeprefix("?")
    return Field(rest.removeprefix("0"), tuple(embedded), empty, rest.startswith("0"))
