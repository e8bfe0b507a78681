"""Turns the bytes of a file into text. The file may be in UTF-8, UTF-16 or UTF-32, with or without a byte order mark."""

import codecs
import json


def decoder_for(start: bytes, errors: str = "strict") -> codecs.IncrementalDecoder:
    """The decoder for a file that is read in pieces. `start` has at least its first four bytes, and is not consumed."""
    return codecs.getincrementaldecoder(json.detect_encoding(start))(errors)


def decode_text(data: bytes, errors: str = "strict") -> str:
    """The text of a whole file. Raises UnicodeDecodeError."""
    return decoder_for(data, errors).decode(data, final=True)
