"""Describes JSON syntax errors with the messages of Go's encoding/json."""

import re
from typing import Final

DEEPEST: Final = 10_000

_SPACE: Final = re.compile(r"[ \t\r\n]*")
_PLAIN: Final = re.compile(r'[^"\\\x00-\x1f]*')
_DIGITS: Final = re.compile(r"[0-9]*")
_HEX: Final = frozenset("0123456789abcdefABCDEF")
_LITERALS: Final = {literal[0]: literal for literal in ("true", "false", "null")}
_ESCAPES: Final = dict(zip("\a\b\f\n\r\t\v\\'", "abfnrtv\\'", strict=True))
_BEGINNING: Final = "looking for beginning of value"
_KEY: Final = "looking for beginning of object key string"
_ENDED: Final = {"": "after top-level value", "[": "after array element", "{": "after object key:value pair"}


class _Fault(Exception):
    """A JSON syntax error."""


def fault(text: bytes | str) -> str:
    """Return the message for the first syntax error, or "" for valid JSON."""
    data = text.encode("utf-8", "surrogateescape") if isinstance(text, str) else text
    try:
        _Reader(data.decode("latin-1")).whole()  # Go reads one byte at a time
    except _Fault as found:
        return str(found)
    return ""


def _quote(char: str) -> str:
    if char in _ESCAPES:
        return f"'\\{_ESCAPES[char]}'"
    if char.isprintable():
        return f"'{char}'"
    return f"'\\x{ord(char):02x}'" if char.isascii() else f"'\\u{ord(char):04x}'"


class _Reader:
    """Scans a JSON text. As in Go, the end of the text is first read as one space."""

    def __init__(self, text: str) -> None:
        self.text = text + " "
        self.end = len(text)
        self.at = 0
        self.open: list[str] = []  # the open brackets

    def whole(self) -> None:
        self.value()
        while self.open:
            if self.after_value():
                self.value()
        if self.skip():
            raise self.wrong(_ENDED[""])

    def skip(self) -> str:
        """Skip spaces and return the next character, or "" at the end."""
        self.at = min(_SPACE.match(self.text, self.at).end(), self.end)  # type: ignore[union-attr]  # it always matches
        return self.text[self.at] if self.at < self.end else ""

    def need(self) -> str:
        """Like `skip`, but fail at the end of the text."""
        return self.skip() or self._fail_at_end()

    def wrong(self, place: str) -> _Fault:
        """Build the error for the current character."""
        return _Fault(f"invalid character {_quote(self.text[self.at])} {place}")

    def after_value(self) -> bool:
        """Return True if another value follows in the enclosing array or object. Otherwise, close it."""
        bracket, char = self.open[-1], self.need()
        if char not in (",", "]" if bracket == "[" else "}"):
            raise self.wrong(_ENDED[bracket])
        self.at += 1
        if char == ",":
            if bracket == "{":
                self.key()
            return True
        self.open.pop()
        return False

    def value(self) -> None:
        while (char := self.need()) in "[{":
            if len(self.open) >= DEEPEST:
                raise self.wrong("exceeded max depth")
            self.at += 1
            self.open.append(char)
            if self.need() == ("]" if char == "[" else "}"):
                self.at += 1
                self.open.pop()
                return
            if char == "{":
                self.key()
        if char == '"':
            self.string()
        elif char in _LITERALS:
            self.literal(_LITERALS[char])
        elif char in "-0123456789":
            self.number()
        else:
            raise self.wrong(_BEGINNING)

    def key(self) -> None:
        if self.need() != '"':
            raise self.wrong(_KEY)
        self.string()
        if self.need() != ":":
            raise self.wrong("after object key")
        self.at += 1

    def string(self) -> None:
        self.at += 1
        while True:
            self.at = _PLAIN.match(self.text, self.at).end()  # type: ignore[union-attr]  # it always matches
            if self.at >= self.end:
                self._fail_at_end()
            if self.text[self.at] == '"':
                self.at += 1
                return
            if self.text[self.at] != "\\":
                raise self.wrong("in string literal")
            self.at += 1
            if self.text[self.at] not in '"\\/bfnrtu':
                raise self.wrong("in string escape code")
            digits = 4 if self.text[self.at] == "u" else 0
            self.at += 1
            for _ in range(digits):
                if self.text[self.at] not in _HEX:
                    raise self.wrong("in \\u hexadecimal character escape")
                self.at += 1

    def literal(self, word: str) -> None:
        for letter in word:
            if self.text[self.at] != letter:
                raise self.wrong(f"in literal {word} (expecting {_quote(letter)})")
            self.at += 1

    def number(self) -> None:
        if self.text[self.at] == "-":
            self.at += 1
        if self.text[self.at] == "0":
            self.at += 1
        else:
            self.digits("in numeric literal")
        if self.text[self.at] == ".":
            self.at += 1
            self.digits("after decimal point in numeric literal")
        if self.text[self.at] in "eE":
            self.at += 1
            if self.text[self.at] in "+-":
                self.at += 1
            self.digits("in exponent of numeric literal")

    def digits(self, place: str) -> None:
        end = _DIGITS.match(self.text, self.at).end()  # type: ignore[union-attr]  # it always matches
        if end == self.at:
            raise self.wrong(place)
        self.at = end

    def _fail_at_end(self) -> str:
        raise _Fault("unexpected end of JSON input")
