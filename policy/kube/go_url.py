"""Parses and builds URLs as Go's `net/url` does, for CEL's `url()` and Sprig's `urlParse` and `urlJoin`.

The parser works on bytes, because a percent escape can encode part of a character. In the results, a byte that is not valid
UTF-8 is a surrogate (`surrogateescape`).
"""

import re
from collections.abc import Callable
from dataclasses import field, replace
from typing import Final

from copyhold.apis.values import value_class

_UNRESERVED: Final = b"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.~"
# The bytes that need no escape in each part of a URL.
_PATH: Final = _UNRESERVED + b"$&+,/:;=@"
_FRAGMENT: Final = _UNRESERVED + b"$&+,/:;=?@!()*"
_HOST: Final = _UNRESERVED + b"!$&'()*+,;=:[]<>\""
_USER: Final = _UNRESERVED + b"$&+,;="
_KEPT: Final = b"!$&'()*+,;=:@[]%"  # also allowed in a path or fragment that is already escaped
_NON_ASCII: Final = bytes(range(0x80, 0x100))

_HEX: Final = "0123456789abcdefABCDEF"
_BYTE_OF: Final = {f"{high}{low}".encode(): bytes.fromhex(high + low) for high in _HEX for low in _HEX}
_CONTROL: Final = re.compile(rb"[\x00-\x1f\x7f]")
_SCHEME: Final = re.compile(rb"[A-Za-z][A-Za-z0-9+.-]*(?=:)")
_PORT: Final = re.compile(rb"(?::[0-9]*)?")
_USERINFO: Final = re.compile(rb"[A-Za-z0-9\-._:~!$&'()*+,;=%@]*")
_NOT_IN_HOST: Final = re.compile(b"[^" + re.escape(_HOST + _NON_ASCII) + b"]")
_NOT_IPV6: Final = "the host of a URL in brackets is an IPv6 address"


class UrlError(ValueError):
    """An invalid URL. The message contains no part of the URL, which may be a secret; `go_message` does."""

    def __init__(self, message: str, go_format: str, *arguments: bytes) -> None:
        super().__init__(message)
        self.go_format = go_format
        self.arguments = arguments

    def go_message(self, quote: Callable[[str], str]) -> str:
        """Return Go's error text. `quote` implements `strconv.Quote`."""
        return self.go_format.format(*(quote(_decode(argument)) for argument in self.arguments))


@value_class
class GoUrl:
    """Go's `url.URL`. The host, path and fragment are unescaped. `userinfo` is escaped, and None if the URL has no user."""

    scheme: str = ""
    opaque: str = ""
    userinfo: str | None = None
    host: str = ""
    path: str = ""
    query: str = ""
    fragment: str = ""
    raw_path: str = field(default="", compare=False)
    raw_fragment: str = field(default="", compare=False)
    force_query: bool = field(default=False, compare=False)  # a question mark without a query
    omit_host: bool = field(default=False, compare=False)  # a single slash after the scheme

    @property
    def hostname(self) -> str:
        """The host without its port and without brackets."""
        return split_host(self.host)[0]

    @property
    def escaped_path(self) -> str:
        """The path as it was written if that is a valid encoding, or else escaped again."""
        return "*" if self.path == "*" and not self.raw_path else _escape_part(self.path, self.raw_path, _PATH)

    def text(self) -> str:
        """Return the whole URL, as Go's `URL.String` does."""
        text = f"{self.scheme}:" if self.scheme else ""
        text += self.opaque or self._authority_and_path()
        if self.force_query or self.query:
            text += f"?{self.query}"
        return f"{text}#{_escape_part(self.fragment, self.raw_fragment, _FRAGMENT)}" if self.fragment else text

    def _authority_and_path(self) -> str:
        path = self.escaped_path
        if self.host or self.userinfo is not None:
            user = "" if self.userinfo is None else f"{self.userinfo}@"
            slash = "/" if self.host and path and not path.startswith("/") else ""
            return f"//{user}{_escape(_encode(self.host), _HOST)}{slash}{path}"
        if self.scheme:
            return f"//{path}" if path and not self.omit_host else path
        return f"./{path}" if ":" in path.partition("/")[0] else path


def split_host(host: str) -> tuple[str, str]:
    """Return the host name without brackets, and the port or an empty string."""
    name, colon, port = host.rpartition(":")
    if not colon or port.strip("0123456789"):
        name, port = host, ""
    return (name[1:-1] if name.startswith("[") and name.endswith("]") else name), port


def parse(raw: bytes) -> GoUrl:
    """Parse an absolute or relative URL, as `url.Parse` does. Raises UrlError."""
    quoted, _, fragment = raw.partition(b"#")
    try:
        url = _parse(quoted, request=False)
        quoted = raw  # Go quotes the fragment only if the error is in the fragment
        return replace(url, fragment=_decode(unescape(fragment)), raw_fragment=_decode(fragment)) if fragment else url
    except UrlError as error:
        raise UrlError(str(error), f"parse {{}}: {error.go_format}", quoted, *error.arguments) from None


def parse_request_uri(raw: bytes) -> GoUrl:
    """Parse an absolute URL or an absolute path, as `url.ParseRequestURI` does. Raises UrlError."""
    try:
        return _parse(raw, request=True)
    except UrlError as error:
        raise UrlError(str(error), f"parse {{}}: {error.go_format}", raw, *error.arguments) from None


def _parse(raw: bytes, *, request: bool) -> GoUrl:
    if _CONTROL.search(raw):
        raise UrlError("a URL must not contain control characters", "net/url: invalid control character in URL")
    if not raw and request:
        raise UrlError("an empty string is not a URL", "empty url")
    if raw == b"*":
        return GoUrl(path="*")
    if raw.startswith(b":"):
        raise UrlError("a URL must have a scheme before the colon", "missing protocol scheme")
    found = _SCHEME.match(raw)
    scheme, rest = (found[0].decode().lower(), raw[found.end() + 1 :]) if found else ("", raw)
    rest, mark, query = rest.partition(b"?")
    force_query = bool(mark) and not query
    if not rest.startswith(b"/"):
        if scheme:
            return GoUrl(scheme, _decode(rest), query=_decode(query), force_query=force_query)
        if request:
            raise UrlError("a URL must be absolute: it must begin with a scheme or a slash", "invalid URI for request")
        if b":" in rest.partition(b"/")[0]:
            raise UrlError(
                "the first segment of a relative path must not contain a colon", "first path segment in URL cannot contain colon"
            )
    user, host, omit_host = None, "", bool(scheme)
    if rest.startswith(b"//") and (scheme or not (request or rest.startswith(b"///"))):
        authority, slash, rest = rest[2:].partition(b"/")
        user, host = _parse_authority(scheme, authority)
        rest, omit_host = slash + rest, False
    path = _decode(unescape(rest))
    return GoUrl(
        scheme, "", user, host, path, _decode(query), raw_path=_decode(rest), force_query=force_query, omit_host=omit_host
    )


def _parse_authority(scheme: str, authority: bytes) -> tuple[str | None, str]:
    """Return the escaped userinfo and the unescaped host."""
    userinfo, at, raw_host = authority.rpartition(b"@")
    host = _decode(_parse_host(scheme, raw_host))
    if not at:
        return None, host
    if not _USERINFO.fullmatch(userinfo):
        raise UrlError("the user of a URL has characters that need an escape", "net/url: invalid userinfo")
    return ":".join(_escape(unescape(part), _USER) for part in userinfo.split(b":", 1)), host


def _parse_host(scheme: str, host: bytes) -> bytes:
    bracket = host.rfind(b"[")
    if bracket > 0:
        raise UrlError("brackets must enclose the whole host of a URL", "invalid IP-literal")
    if bracket == 0:
        name, closing, port = host[1:].rpartition(b"]")
        if not closing:
            raise UrlError("the bracket around the host of a URL is not closed", "missing ']' in host")
        _check_port(port)
        address, percent, zone = name.partition(b"%25")
        literal = _unescape_host(address, _NON_ASCII) + _unescape_host(percent + zone, _HOST + b" ")
        _check_literal(literal)
        return b"[" + literal + b"]" + port
    if b":" in host:
        # Only HTTP forbids a second colon, because the URL of a database can list several hosts.
        _check_port(host[host.find(b":") if scheme in ("http", "https") else host.rfind(b":") :])
    return _unescape_host(host, _NON_ASCII)


def _check_port(port: bytes) -> None:
    if not _PORT.fullmatch(port):
        raise UrlError("the port of a URL must be a number after a colon", "invalid port {} after host", port)


def _check_literal(literal: bytes) -> None:
    """Require an IPv6 address with an optional zone. The errors are those of `netip.ParseAddr`."""
    separator = re.search(rb"[.:%]", literal)
    if separator is None or separator[0] == b"%":
        raise _address_error(literal, "missing IPv6 address" if separator else "unable to parse IP")
    if separator[0] == b".":
        _check_ipv4(literal, literal)
        raise UrlError(_NOT_IPV6, "invalid IP-literal")
    address, percent, zone = literal.partition(b"%")
    if percent and not zone:
        raise _address_error(literal, "zone must be a non-empty string")
    groups, compressed = _count_ipv6_groups(literal, address)
    if groups < 8 and not compressed:
        raise _address_error(literal, "address string too short")
    if groups == 8 and compressed:
        raise _address_error(literal, "the :: must expand to at least one field of zeros")


def _count_ipv6_groups(literal: bytes, address: bytes) -> tuple[int, bool]:
    """Return the number of 16-bit groups, and whether the address contains `::`."""
    groups, compressed, rest = 0, address.startswith(b"::"), address.removeprefix(b"::")
    while rest and groups < 8:
        after = rest.lstrip(_HEX.encode())
        if len(rest) - len(after) > 4:
            raise _address_error(literal, "each group must have 4 or less digits", rest)
        if after == rest:
            raise _address_error(literal, "each colon-separated field must have at least one digit", rest)
        if after.startswith(b"."):
            if not compressed and groups != 6:
                raise _address_error(literal, "embedded IPv4 address must replace the final 2 fields of the address", rest)
            if groups > 6:
                raise _address_error(literal, "too many hex fields to fit an embedded IPv4 at the end of the address", rest)
            _check_ipv4(literal, rest)
            return groups + 2, compressed
        if after[:1] not in (b"", b":"):
            raise _address_error(literal, "unexpected character, want colon", after)
        if after == b":":
            raise _address_error(literal, "colon must be followed by more characters", after)
        groups, rest = groups + 1, after[1:]
        if rest.startswith(b":"):
            if compressed:
                raise _address_error(literal, "multiple :: in address", rest)
            compressed, rest = True, rest[1:]
    if rest:
        raise _address_error(literal, "trailing garbage after address", rest)
    return groups, compressed


def _check_ipv4(literal: bytes, address: bytes) -> None:
    dots, octet = 0, b""
    for index in range(len(address)):
        char = address[index : index + 1]
        if char.isdigit():
            if octet == b"0":
                raise _address_error(literal, "IPv4 field has octet with leading zero")
            octet += char
            if int(octet) > 255:
                raise _address_error(literal, "IPv4 field has value >255")
        elif char != b".":
            raise _address_error(literal, "unexpected character", address[index:])
        elif not octet or index == len(address) - 1:
            raise _address_error(literal, "IPv4 field must have at least one digit", address[index:])
        elif dots == 3:
            raise _address_error(literal, "IPv4 address too long")
        else:
            dots, octet = dots + 1, b""
    if dots < 3:
        raise _address_error(literal, "IPv4 address too short")


def _address_error(literal: bytes, reason: str, at: bytes = b"") -> UrlError:
    return UrlError(_NOT_IPV6, "invalid host: ParseAddr({}): " + reason + (" (at {})" if at else ""), literal, at)


def unescape(raw: bytes) -> bytes:
    """Decode the percent escapes. Raises UrlError."""
    head, *parts = raw.split(b"%")
    decoded, at = [head], len(head)
    for part in parts:
        decoded += (_escaped_byte(raw, at), part[2:])
        at += 1 + len(part)
    return b"".join(decoded)


def _escaped_byte(raw: bytes, at: int) -> bytes:
    byte = _BYTE_OF.get(raw[at + 1 : at + 3])
    if byte is None:
        raise UrlError("a percent sign in a URL is followed by two hexadecimal digits", "invalid URL escape {}", raw[at : at + 3])
    return byte


def _unescape_host(raw: bytes, escapable: bytes) -> bytes:
    """Decode a host or a zone, in which only `%` and the `escapable` bytes may be escaped."""
    for found in _NOT_IN_HOST.finditer(raw):
        at = found.start()
        if found[0] != b"%":
            raise UrlError("the host of a URL has a character that it cannot hold", "invalid character {} in host name", found[0])
        if _escaped_byte(raw, at) not in escapable + b"%":
            raise UrlError("the host of a URL has an escape that it cannot hold", "invalid URL escape {}", raw[at : at + 3])
    return unescape(raw)


def _escape(raw: bytes, allowed: bytes) -> str:
    if not raw.translate(None, allowed):
        return raw.decode()
    return "".join([chr(byte) if byte in allowed else f"%{byte:02X}" for byte in raw])


def _escape_part(value: str, written: str, allowed: bytes) -> str:
    if written and not _encode(written).translate(None, allowed + _KEPT):
        return written
    return _escape(_encode(value), allowed)


def _encode(text: str) -> bytes:
    return text.encode(errors="surrogateescape")


def _decode(raw: bytes) -> str:
    return raw.decode(errors="surrogateescape")
