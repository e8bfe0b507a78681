"""Splits an expression into tokens, and converts literals to values."""

import re

from copyhold.apis.values import value_class
from copyhold.policy.cel.syntax import ParseError
from copyhold.policy.cel.values import UINT_MAX, UInt

_PATTERN = re.compile(
    r"""
      (?P<blank> [\t\n\f\r ]+ | //[^\n]* )
    | (?P<raw> (?:[rR][bB]?|[bB][rR]) (?: \"\"\"(?s:.)*?\"\"\" | '''(?s:.)*?''' | "[^"\n\r]*" | '[^'\n\r]*' ) )
    | (?P<text> [bB]? (?:
          \"\"\"(?s:\\.|[^\\])*?\"\"\" | '''(?s:\\.|[^\\])*?'''
        | "(?:\\[^\n\r]|[^"\\\n\r])*" | '(?:\\[^\n\r]|[^'\\\n\r])*' ) )
    | (?P<double> (?:[0-9]+)?\.[0-9]+(?:[eE][+-]?[0-9]+)? | [0-9]+[eE][+-]?[0-9]+ )
    | (?P<uint> (?:0x[0-9a-fA-F]+|[0-9]+)[uU] )
    | (?P<int> 0x[0-9a-fA-F]+|[0-9]+ )
    | (?P<name> [A-Za-z_][A-Za-z0-9_]* )
    | (?P<quoted> `[A-Za-z0-9_.\-/ ]+` )
    | (?P<operator> && | \|\| | [=!<>]= | [-+*/%!<>?:.,()\[\]{}] )
    """,
    re.VERBOSE,
)


@value_class
class Token:
    """A token. `kind` is the name of a group in `_PATTERN`, or the text itself for operators and `in`."""

    kind: str
    text: str
    at: int


END = "the end"


def tokens(text: str, most: int) -> list[Token]:
    """Return the tokens, followed by an END token. Raises ParseError for an invalid character or more than `most` tokens."""
    found: list[Token] = []
    at = 0
    match = _PATTERN.match
    while at < len(text):
        piece = match(text, at)
        if piece is None:
            raise ParseError(_invalid_token_message(text, at), at)
        kind = piece.lastgroup or ""
        if kind != "blank":
            word = piece.group()
            found.append(Token(word if kind == "operator" or word == "in" else kind, word, at))
            if len(found) > most:
                raise ParseError(f"the expression has more than {most} tokens", at)
        at = piece.end()
    found.append(Token(END, "", len(text)))
    return found


def _invalid_token_message(text: str, at: int) -> str:
    if text[at] in "\"'" or text[at : at + 2].lower() in ('r"', "r'", 'b"', "b'"):
        return "a string that begins here does not end, on this line or at all"
    if text[at] == "`":
        return "a quoted field holds letters, digits, `_`, `.`, `-`, `/` and spaces, and ends with a backtick"
    return f"unexpected character {text[at]!r}"


def number(token: Token, *, negative: bool = False) -> int | UInt | float:
    """Return the value of a number literal, negated if `negative` is set. Raises ParseError if it is out of range."""
    sign = -1 if negative else 1
    if token.kind == "double":
        return sign * float(token.text)
    digits = token.text.rstrip("uU")
    if len(digits) > 30:  # too long for 64 bits, and Python is slow to convert thousands of digits
        raise ParseError("the number does not fit in 64 bits", token.at)
    value = int(digits, 16 if digits.startswith("0x") else 10)
    if token.kind == "uint":
        if value > UINT_MAX:
            raise ParseError("the number does not fit in an unsigned integer of 64 bits", token.at)
        return UInt(value)
    if value > 2**63 - (not negative):
        raise ParseError("the number does not fit in a signed integer of 64 bits", token.at)
    return sign * value


_SIMPLE = {
    "a": "\a", "b": "\b", "f": "\f", "n": "\n", "r": "\r", "t": "\t", "v": "\v",
    "\\": "\\", "'": "'", '"': '"', "`": "`", "?": "?",
}  # fmt: skip
_ESCAPE = re.compile(r"\\(?:([0-3][0-7]{2})|[xX]([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|(.))", re.DOTALL)


def string(token: Token) -> str | bytes:
    """Return the value of a string or bytes literal. Raises ParseError for an invalid escape."""
    text = token.text
    start = 0
    while text[start] not in "\"'":
        start += 1
    binary = "b" in text[:start].lower()
    width = 3 if text[start : start + 3] in ('"""', "'''") and len(text) >= start + 6 else 1
    body = text[start + width : -width]
    if width == 3:
        body = body.replace("\r\n", "\n").replace("\r", "\n")
    if token.kind == "raw" or "\\" not in body:
        return body.encode("utf-8", "surrogatepass") if binary else body
    return _bytes(body, token.at) if binary else _ESCAPE.sub(lambda found: _character(found, token.at), body)


def _character(found: re.Match[str], at: int) -> str:
    octal, hexadecimal, short, long, simple = found.groups()
    if simple is not None:
        if simple not in _SIMPLE:
            raise ParseError(f"there is no escape `\\{simple}` in a string", at)
        return _SIMPLE[simple]
    code = int(octal, 8) if octal else int(hexadecimal or short or long, 16)
    if code > 0x10FFFF or 0xD800 <= code < 0xE000:
        raise ParseError("an escape sequence in a string is not a valid character", at)
    return chr(code)


def _bytes(body: str, at: int) -> bytes:
    made = bytearray()
    end = 0
    for found in _ESCAPE.finditer(body):
        made += body[end : found.start()].encode("utf-8", "surrogatepass")
        octal, hexadecimal, short, long, _ = found.groups()
        if short or long:
            raise ParseError("bytes have no escapes `\\u` and `\\U`", at)
        if octal or hexadecimal:
            made.append(int(octal, 8) if octal else int(hexadecimal, 16))
        else:
            made += _character(found, at).encode()
        end = found.end()
    return bytes(made + body[end:].encode("utf-8", "surrogatepass"))
