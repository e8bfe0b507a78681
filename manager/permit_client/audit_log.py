"""Reads the API server's audit log line by line, from files or standard input, plain or compressed with gzip."""

import gzip
import sys
import zlib
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from io import BufferedIOBase, BufferedReader, RawIOBase
from pathlib import Path
from typing import cast

import orjson

from apis.problems import Gone, Invalid
from apis.reasons import Reason
from manager.dryrun.files import name_of
from manager.permit_client.export import STANDARD_INPUT
from policy.permits.audit_event import AuditEvent, parse_event

LONGEST_LINE = 16 * 1024 * 1024
"""In bytes. A longer line counts as unreadable."""

_GZIP_START = b"\x1f"  # one byte, because a pipe may not have delivered more yet


@dataclass(slots=True)
class AuditLog:
    """The files of a log. The other fields are complete once `read` has ended."""

    paths: Sequence[str]
    events: int = 0
    unreadable: int = 0
    first_unreadable: str = ""
    damaged: list[str] = field(default_factory=list)

    def read(self) -> Iterator[AuditEvent]:
        """Yield the events of all files. Raises Gone, and Invalid if a file cannot be read or no file has an event."""
        for path in self.paths:
            try:
                yield from self._read_file(path)
            except (EOFError, zlib.error, gzip.BadGzipFile):
                self.damaged.append(name_of(path))
            except FileNotFoundError:
                raise Gone(f"--audit-log {path}: no such file: correct the path") from None
            except OSError as error:
                raise Invalid(Reason.INVALID, f"--audit-log {path}: {error.strerror}: pass a file that you can read") from None
        if not self.events:
            names = ", ".join(map(name_of, self.paths))
            remedy = "pass the API server's audit log, with one audit.k8s.io/v1 Event as JSON on each line"
            raise Invalid(Reason.INVALID, f"--audit-log {names}: no audit event (unreadable lines: {self.unreadable}): {remedy}")

    def _read_file(self, path: str) -> Iterator[AuditEvent]:
        with ExitStack() as stack:
            for number, line in enumerate(_lines(_open(path, stack)), 1):
                if line.isspace():
                    continue
                try:
                    event = parse_event(orjson.loads(line))
                except ValueError:
                    self.unreadable += 1
                    self.first_unreadable = self.first_unreadable or f"line {number} of {name_of(path)}"
                else:
                    self.events += 1
                    yield event


def _open(path: str, stack: ExitStack) -> BufferedIOBase:
    source = sys.stdin.buffer if path == STANDARD_INPUT else stack.enter_context(Path(path).open("rb"))  # noqa: SIM115 (on the stack)
    stream = BufferedReader(cast("RawIOBase", source))
    stack.callback(stream.detach)
    return stack.enter_context(gzip.GzipFile(fileobj=stream)) if stream.peek(1).startswith(_GZIP_START) else stream


def _lines(stream: BufferedIOBase) -> Iterator[bytes]:
    """Yield each line. A line that is too long is cut off."""
    starts_line = True
    while part := stream.readline(LONGEST_LINE):
        if starts_line:
            yield part
        starts_line = part.endswith(b"\n")
