"""Inspects a chart archive before helm reads it: its unpacked size, the references in its schemas, and its templates."""

import gzip
import io
import json
import tarfile
import zlib
from posixpath import normpath
from typing import Any, Final, cast

from copyhold.manager.render.helm.pull.api_use import MAX_FILE, ApiUse
from copyhold.manager.render.helm.pull.errors import InvalidChart
from copyhold.manager.render.helm.pull.job import PullLimits

SCHEMA: Final = "values.schema.json"
KNOWN: Final = ("http://json-schema.org/", "https://json-schema.org/")
_REFERENCES: Final = frozenset({"$ref", "$dynamicRef", "$recursiveRef"})
DEEPEST: Final = 8


class ArchiveBudget:
    """The bytes and files that may still be unpacked from an archive and its nested archives."""

    def __init__(self, limits: PullLimits) -> None:
        self._limits = limits
        self._bytes = limits.unpacked
        self._entries = limits.entries

    def spend(self, size: int) -> None:
        """Charge `size` bytes. Raises InvalidChart beyond the limit."""
        self._bytes -= size
        if self._bytes < 0:
            raise InvalidChart(f"the chart unpacks to more than {self._limits.unpacked} bytes")

    def enter(self) -> None:
        """Charge one file. Raises InvalidChart beyond the limit."""
        self._entries -= 1
        if self._entries < 0:
            raise InvalidChart(f"the chart has more than {self._limits.entries} files")


class Findings:
    """What a chart and its subcharts contain. `remote_schema` is set if a schema has an external reference."""

    def __init__(self) -> None:
        self.remote_schema = False
        self.apis = ApiUse()


def inspect(archive: bytes, limits: PullLimits) -> Findings:
    """Read the files of a chart and of its subcharts. Raises InvalidChart."""
    findings = Findings()
    _inspect(archive, findings, ArchiveBudget(limits), 0)
    return findings


def _inspect(archive: bytes, findings: Findings, budget: ArchiveBudget, depth: int) -> None:
    if depth > DEEPEST:
        raise InvalidChart("the chart's subcharts are nested too deeply")
    try:
        reader = cast(io.BufferedReader, _CountingReader(archive, budget))
        with tarfile.open(fileobj=reader, mode="r|") as files:
            for entry in files:
                budget.enter()
                if entry.issparse():
                    raise InvalidChart("the chart has a sparse file")  # it expands to more bytes than are counted
                content = files.extractfile(entry) if entry.isreg() else None
                if content is None:
                    if not entry.isdir():
                        findings.apis.give_up()  # helm reads an entry of an unknown type as a file
                    continue
                path = normpath(entry.name.replace("\\", "/"))  # helm normalizes names in the same way
                is_schema = path.endswith(SCHEMA)
                is_subchart = "charts/" in path and path.endswith(".tgz")
                text = content.read(-1 if is_schema or is_subchart else MAX_FILE + 1)
                if "templates/" in path:
                    findings.apis.add(text)
                if is_schema:
                    findings.remote_schema |= _refers_outside(text)
                elif is_subchart:
                    _inspect(text, findings, budget, depth + 1)
    except tarfile.TarError, OSError, EOFError, zlib.error, ValueError:
        raise InvalidChart("the response is not a chart archive") from None


class _CountingReader:
    """Decompresses gzip data, and charges each byte to a budget."""

    def __init__(self, packed: bytes, budget: ArchiveBudget) -> None:
        self._bytes = gzip.GzipFile(fileobj=io.BytesIO(packed))
        self._budget = budget

    def read(self, size: int = -1) -> bytes:
        """Read at most `size` bytes, and never more than 1 MiB, so that a forged size cannot exhaust memory."""
        text = self._bytes.read(min(size, 1 << 20) if size >= 0 else 1 << 20)
        self._budget.spend(len(text))
        return text


def _refers_outside(schema: bytes) -> bool:
    """Return True if the schema has an external reference, which helm would fetch, or if it cannot be parsed."""
    outside = False

    def look(pairs: list[tuple[str, Any]]) -> None:
        nonlocal outside
        for key, value in pairs:
            if key in _REFERENCES:
                outside |= not (isinstance(value, str) and value.startswith("#"))
            elif key == "$schema":
                outside |= not (isinstance(value, str) and value.startswith(KNOWN))

    try:
        json.loads(schema, object_pairs_hook=look)
    except ValueError, RecursionError:
        return True
    return outside
