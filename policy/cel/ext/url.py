"""The Kubernetes `url()` library, which parses absolute URLs and absolute paths."""

from collections.abc import Mapping
from types import MappingProxyType
from typing import ClassVar, Final

from copyhold.apis.values import value_class
from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.error import CelError
from copyhold.policy.cel.library import Function, Library, globally, member
from copyhold.policy.cel.types import BOOL, STRING, Type, list_of, map_of, opaque
from copyhold.policy.cel.values import Opaque
from copyhold.policy.kube import go_url

TYPE = opaque("kubernetes.URL")
PARAMETERS: Final = 10_000  # Go ignores a query with more parameters
PARAMETER: Final = 40  # units for each query parameter
ESCAPE: Final = 8  # units for each percent escape


@value_class
class URL(Opaque):
    """A parsed URL. Two URLs are equal if their normalized texts are equal."""

    cel: ClassVar[Type] = TYPE

    text: str
    scheme: str
    host: str
    path: str
    query: bytes

    def __eq__(self, other: object) -> bool:
        return self.text == other.text if isinstance(other, URL) else NotImplemented

    def __hash__(self) -> int:
        return hash(self.text)

    def __str__(self) -> str:
        return self.text

    @property
    def hostname(self) -> str:
        """The host without its port and without brackets."""
        return go_url.split_host(self.host)[0]

    @property
    def port(self) -> str:
        """The port, or an empty string."""
        return go_url.split_host(self.host)[1]


def parse(budget: Budget, text: str) -> URL:
    """Parse a URL. Raises CelError unless the text is an absolute URL or an absolute path."""
    _charge(budget, text)
    raw = text.encode(errors="replace")
    try:
        go_url.parse_request_uri(raw)
        url = go_url.parse(raw)
    except go_url.UrlError as error:
        raise CelError(str(error)) from None
    return URL(url.text(), url.scheme, _text(_bytes(url.host)), url.escaped_path, _bytes(url.query))


def _charge(budget: Budget, text: str) -> None:
    """Charge for parsing. Escapes and non-ASCII text cost extra."""
    budget.grow(4 * len(text))
    budget.charge(ESCAPE * (text.count("%") if text.isascii() else len(text)))


def is_url(budget: Budget, text: str) -> bool:
    """Return True for an absolute URL or an absolute path. A fragment must not directly follow the host."""
    _charge(budget, text)
    return problem(text) is None


def problem(text: str) -> str | None:
    """Return the reason why the text is not a valid URL, or None if it is valid."""
    try:
        go_url.parse_request_uri(text.encode(errors="replace"))
    except go_url.UrlError as error:
        return str(error)
    return None


def _text(raw: bytes) -> str:
    return raw.decode(errors="replace")


def _bytes(text: str) -> bytes:
    return text.encode(errors="surrogateescape")


def query(budget: Budget, url: URL) -> dict[str, list[str]]:
    """Return the values of each query parameter. Malformed parameters are omitted."""
    budget.grow(4 * len(url.query))
    found: dict[str, list[str]] = {}
    parameters = url.query.split(b"&")
    if len(parameters) > PARAMETERS:
        return found
    budget.charge(PARAMETER * len(parameters))
    for parameter in parameters:
        if not parameter or b";" in parameter:
            continue
        key, _, value = parameter.replace(b"+", b" ").partition(b"=")
        try:
            pair = _text(go_url.unescape(key)), _text(go_url.unescape(value))
        except go_url.UrlError:
            continue
        found.setdefault(pair[0], []).append(pair[1])
    return found


_GETTERS: Mapping[str, str] = MappingProxyType(
    {
        "getScheme": "scheme",
        "getHost": "host",
        "getHostname": "hostname",
        "getPort": "port",
        "getEscapedPath": "path",
    }
)


def _getter(name: str, attribute: str) -> Function:
    def get(url: URL) -> str:
        value: str = getattr(url, attribute)
        return value

    return Function(name, member((TYPE,), STRING, get))


LIBRARY = Library(
    "url",
    functions=(
        Function("url", globally((STRING,), TYPE, parse, budget=True)),
        Function("isURL", globally((STRING,), BOOL, is_url, budget=True)),
        *(_getter(name, attribute) for name, attribute in _GETTERS.items()),
        Function("getQuery", member((TYPE,), map_of(STRING, list_of(STRING)), query, budget=True)),
    ),
)
