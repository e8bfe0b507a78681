"""Reads the `Warning` headers of the API server (RFC 7234, section 5.5), and reports each text once."""

import re
from collections.abc import Callable, Iterator

from copyhold.manager.common.lru import LruCache
from copyhold.manager.kube.errors import RequestInfo

KEPT = 1000
"""How many different warnings are recorded. An older one is reported again."""

LIMIT = 1000
"""Characters of a warning that are reported."""

_HIDDEN = "the API server sent a warning, which is hidden because it may contain a Secret's content"
_QUOTED = r'"((?:[^"\\]|\\.)*)"'
_WARNING = re.compile(rf'[ \t,]*(\d{{3}}) [^ ]+ {_QUOTED}(?: "[^"]*")?')


def parse(value: bytes) -> Iterator[str]:
    """The printable texts with code 299 in one header. A proxy may have joined several headers with commas."""
    line, at = value.decode("utf-8", "replace"), 0
    while found := _WARNING.match(line, at):
        at = found.end()
        if found[1] == "299" and found[2]:
            text = re.sub(r"\\(.)", r"\1", found[2])[:LIMIT]
            yield "".join(letter if letter.isprintable() else "\N{REPLACEMENT CHARACTER}" for letter in text)


class Warnings:
    """Passes each new warning to `report`."""

    def __init__(self, report: Callable[[str], None]) -> None:
        self._report = report
        self._seen: LruCache[str, bool] = LruCache(KEPT)

    def read(self, request: RequestInfo, headers: list[tuple[bytes, bytes]]) -> None:
        """Report the new warnings of a response. Admission may quote a written Secret, so that text is withheld."""
        for name, value in headers:
            if name.lower() == b"warning":
                for text in parse(value):
                    self._once(f"{request.subject}: {_HIDDEN}" if request.sensitive and request.write else text)

    def _once(self, text: str) -> None:
        if not self._seen.get(text):
            self._report(text)
            self._seen.put(text, True)
