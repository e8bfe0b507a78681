"""Finds the files of a log, and reads their text in pieces, whatever their compression and encoding."""

import gzip
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from io import BufferedReader, IncrementalNewlineDecoder, RawIOBase
from pathlib import Path
from typing import cast

from copyhold.manager.client.permits.export import STANDARD_INPUT
from copyhold.manager.common.decoding import decoder_for

CHUNK = 64 * 1024

_GZIP_START = b"\x1f"  # one byte, because a pipe may not have delivered more yet
_GZIP_LAYERS = 3  # CloudWatch, Firehose and the user may each have compressed the file


def files_in(path: str) -> Iterator[str]:
    """The file itself, or all files below a folder. Raises OSError."""
    if path != STANDARD_INPUT and Path(path).is_dir():
        for child in sorted(Path(path).iterdir()):
            yield from files_in(str(child))
    else:
        yield path


def text_of(path: str) -> Iterator[str]:
    """Yield the text with Unix line ends. Raises OSError, and EOFError, zlib.error or UnicodeError at a damage."""
    with ExitStack() as stack:
        source = sys.stdin.buffer if path == STANDARD_INPUT else stack.enter_context(Path(path).open("rb"))
        buffered = BufferedReader(cast("RawIOBase", source))
        stack.callback(buffered.detach)
        stream: BufferedReader[RawIOBase] | gzip.GzipFile = buffered
        for _ in range(_GZIP_LAYERS):
            if stream.peek(1).startswith(_GZIP_START):
                stream = stack.enter_context(gzip.GzipFile(fileobj=stream, mode="rb"))
        data = stream.read(4)
        decoder = IncrementalNewlineDecoder(decoder_for(data, "surrogateescape"), translate=True)
        while data:
            yield decoder.decode(data)
            data = stream.read1(CHUNK)
        yield decoder.decode(b"", final=True)
