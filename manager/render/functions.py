"""The filters and functions of Jinja templates. None of them reads files, the network or the environment."""

import base64
import hashlib
import json
import re
import secrets
import string
import uuid
from collections.abc import Callable
from typing import Any

import orjson
from jinja2 import Environment, Undefined, UndefinedError

from copyhold.manager.common import yaml_reader
from copyhold.manager.common.yaml_writer import template_yaml
from copyhold.manager.render.age import age_key
from copyhold.manager.render.taint import CheckedText, Slot

LONGEST = 4 << 20  # the maximum length of the result of an operator or function
ITEMS = 10_000  # the maximum length of a range

# Excluded are the HTML filters, `random`, and `attr`, which is useful only for attempts to bypass the sandbox.
_LEFT_OUT = frozenset(
    {"attr", "e", "escape", "forceescape", "pprint", "random", "safe", "striptags", "tojson", "urlize", "xmlattr"}
)

_JINJA = Environment()  # noqa: S701 - renders nothing; it provides the built-in filters and globals
_indent: Callable[..., str] = _JINJA.filters["indent"]

_UUIDS = uuid.UUID("6f3b2c1e-6d0f-5f0e-9d55-3c0b6f2f7a11")  # never change this: it would change every UUID
# Characters that JSON does not escape, but that YAML rejects or treats as line breaks.
_NOT_YAML = re.compile("[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]")


class BadArguments(Exception):
    """A function rejects its arguments. The message contains none of their values."""


def tojson(value: Any) -> CheckedText:
    """Return one line of JSON that YAML parses to the same value. HTML is not escaped, and keys are not sorted."""
    if isinstance(value, Undefined):
        raise UndefinedError(str(value))  # str() already raises, with the missing name
    try:
        # orjson treats tainted strings as non-string keys.
        written = orjson.dumps(value, default=_iterable_to_list, option=orjson.OPT_NON_STR_KEYS).decode()
    except orjson.JSONEncodeError as error:
        if isinstance(error.__cause__, UndefinedError | BadArguments):  # from a missing value, or from a filter such as `map`
            raise error.__cause__ from None
        raise BadArguments("tojson: JSON cannot represent this value") from None
    written = _NOT_YAML.sub(lambda found: f"\\u{ord(found[0]):04x}", written)
    return CheckedText(written, (Slot(written, json=written) if written[0] in '"[{' else written,))


def fromjson(value: str) -> Any:
    """Parse a JSON text."""
    try:
        return orjson.loads(str.__str__(value))  # orjson rejects subclasses of str
    except TypeError, orjson.JSONDecodeError:
        raise BadArguments("fromjson: the value is not valid JSON") from None


def toyaml(value: Any) -> str:
    """Return block-style YAML without a final newline. Keys are not sorted."""
    plain = orjson.loads(str.__str__(tojson(value)))
    return template_yaml(plain).removesuffix("\n...\n").rstrip("\n")


def fromyaml(value: str) -> Any:
    """The only document of a YAML text."""
    try:
        return yaml_reader.document(value, LONGEST)
    except yaml_reader.Unreadable as error:
        raise BadArguments(f"fromyaml: line {error.line} of the text: {error.message}") from None


def indent(s: str, *args: Any, **kwargs: Any) -> str:
    """Jinja2's filter for strings only. Given a list, it would append to the list that other renders read too."""
    if isinstance(s, list | dict):
        raise BadArguments("indent: the value is a map or a list: write `toyaml | indent`")
    return _indent(s, *args, **kwargs)


def b64encode(value: str) -> str:
    """Base64 of the text in UTF-8."""
    return base64.b64encode(value.encode()).decode()


def b64decode(value: str) -> str:
    """Decode standard Base64 to UTF-8 text."""
    try:
        return base64.b64decode(value, validate=True).decode()
    except ValueError:  # includes binascii.Error and UnicodeDecodeError
        raise BadArguments("b64decode: the value is not base64-encoded UTF-8 text") from None


def sha256sum(value: str) -> str:
    """The SHA-256 of the text in UTF-8, in hexadecimal digits."""
    return hashlib.sha256(value.encode()).hexdigest()


def deterministic_uuid(*parts: Any) -> str:
    """The same UUID (version 5) for the same parts."""
    try:
        return str(uuid.uuid5(_UUIDS, json.dumps(parts, sort_keys=True)))
    except TypeError, ValueError:
        raise BadArguments("deterministic_uuid: takes strings, numbers, lists and maps") from None


def bounded_range(*bounds: int) -> range:
    """`range`, of at most 10000 numbers."""
    numbers = range(*bounds)
    if len(numbers) > ITEMS:
        raise BadArguments(f"range: more than {ITEMS} numbers")
    return numbers


def random_string(length: int = 32, alphabet: str = string.ascii_letters + string.digits) -> str:
    """Return random characters of the alphabet, using the kernel's random generator."""
    if not 0 <= length <= ITEMS or not alphabet:
        raise BadArguments(f"random_string: takes a length from 0 to {ITEMS} and an alphabet")
    return "".join(secrets.choice(alphabet) for _ in range(length))


def uuid4() -> str:
    """A random UUID."""
    return str(uuid.UUID(bytes=secrets.token_bytes(16), version=4))


def _iterable_to_list(value: Any) -> Any:
    if hasattr(value, "__iter__"):
        return list(value)
    raise TypeError


FILTERS: dict[str, Callable[..., Any]] = {
    **{name: filter for name, filter in _JINJA.filters.items() if name not in _LEFT_OUT},
    "indent": indent,
    "tojson": tojson,
    "fromjson": fromjson,
    "toyaml": toyaml,
    "fromyaml": fromyaml,
    "b64encode": b64encode,
    "b64decode": b64decode,
    "sha256sum": sha256sum,
}

# The results of these filters are always tainted, because decoding splits checked text into unchecked values.
DECODERS = frozenset({"fromjson", "fromyaml", "b64decode"})

# `state` is the `namespace` of Jinja, renamed because a variable has that name. Example:
# {% set found = state(any=false) %}{% set found.any = true %}
GLOBALS: dict[str, Any] = {
    "range": bounded_range,
    "dict": dict,
    "cycler": _JINJA.globals["cycler"],
    "joiner": _JINJA.globals["joiner"],
    "state": _JINJA.globals["namespace"],
    "deterministic_uuid": deterministic_uuid,
}

# Only in groups with a condition, which decides when a new value is written.
RANDOM: dict[str, Callable[..., Any]] = {"random_string": random_string, "uuid4": uuid4, "age_key": age_key}
CLOCKED = frozenset({"now", *RANDOM})
