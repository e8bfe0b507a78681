"""Decodes a JSON or YAML request body, and checks that its kind matches the request path."""

import json
import math
import re
from collections.abc import Iterator, Sequence
from typing import Any

import orjson
from yaml.parser import ParserError

from copyhold.apis.meta import Manifest, split_api_version
from copyhold.manager.apimachinery.kinds.types import facts
from copyhold.manager.apimachinery.meta.served import Served
from copyhold.manager.apimachinery.meta.status import Cause, ObjectName, StatusError, bad_request, invalid, too_large, unsupported
from copyhold.manager.common import yaml_reader
from copyhold.manager.embedded.apiserver import protobuf
from copyhold.manager.embedded.meta.request import JSON
from copyhold.manager.embedded.storage.target import APPLY
from copyhold.policy.kube.go_json import fault

LIMIT = 3 * 1024 * 1024
"""The maximum size of a body in bytes, as on the real server."""

MERGE = "application/merge-patch+json"
STRATEGIC = "application/strategic-merge-patch+json"
JSON_PATCH = "application/json-patch+json"
PATCHES = (JSON_PATCH, MERGE, STRATEGIC, APPLY)
YAML_TYPES = ("application/yaml", "application/x-yaml", "text/yaml")
OBJECTS = (JSON, "application/yaml", protobuf.MEDIA)


def media_type(content_type: str) -> str:
    """Return the media type without parameters such as `charset`. The default is JSON."""
    return content_type.partition(";")[0].strip().lower() or JSON


def read(body: bytes, content_type: str, kind: str = "") -> Any:
    """Decode the body of a create or update, or the options of a delete (without `kind`). Raises 400, 413, 415."""
    media = media_type(content_type)
    if media not in (JSON, protobuf.MEDIA, *YAML_TYPES):
        raise unsupported(OBJECTS)
    _check_size(body)
    if media == protobuf.MEDIA:
        return _protobuf(body, kind)
    if media in YAML_TYPES:
        return _yaml(body, kind)
    value = _json(body, kind)
    _check_depth(value, body, kind)
    _check_floats(value, body, kind)
    return value


def _check_depth(value: Any, body: bytes, kind: str) -> None:
    """Reject a value that is nested too deeply to encode again. orjson allows about 250 levels."""
    try:
        orjson.dumps(value)
    except TypeError as error:
        raise _unrecognized(f"{_NO_HEAD}exceeded max depth", body, kind) from error


def _check_floats(value: Any, body: bytes, kind: str) -> None:
    """Raise 400 for a number that overflows a float."""
    found = _HUGE.search(body)
    if found is None or not _has_infinity(value):
        return
    version = str(value.get("apiVersion") or "").rpartition("/")[2] if isinstance(value, dict) else ""
    said = f"json: cannot unmarshal number {found[0].decode()} into Go value of type float64"
    raise bad_request(f'{kind} in version "{version}" cannot be handled as a {kind}: {said}')


# The pattern starts only at the first digit of a number and never backtracks, so it runs in linear time.
_HUGE = re.compile(rb"(?<!\d)-?\d++(?:\.\d++)?[eE]\+?\d{3,}")


def _has_infinity(value: Any) -> bool:
    if isinstance(value, dict):
        return any(map(_has_infinity, value.values()))
    if isinstance(value, list):
        return any(map(_has_infinity, value))
    return isinstance(value, float) and math.isinf(value)


def read_patch(body: bytes, media: str, accepted: Sequence[str]) -> Any:
    """Decode the body of a patch. Raises 400, 413, 415."""
    if media not in PATCHES:
        raise StatusError(415, "UnsupportedMediaType", "415: Unsupported Media Type")
    if media not in accepted:
        raise unsupported(accepted)
    _check_size(body)
    if media == APPLY:
        return _read_apply_body(body)
    try:
        return loads(body)
    except ValueError as error:
        raise bad_request("invalid JSON patch") from error


def _check_size(body: bytes) -> None:
    if len(body) > LIMIT:
        raise too_large(f"Request entity too large: limit is {LIMIT}")


def _json(body: bytes, kind: str) -> Any:
    try:
        return loads(body)
    except ValueError as error:
        raise _unrecognized(f"{_NO_HEAD}{error}", body, kind) from error


def loads(body: bytes) -> Any:
    """Parse JSON like Go: invalid characters become U+FFFD, and numbers can have any length.

    Raises ValueError with Go's message.
    """
    try:
        return orjson.loads(body)
    except orjson.JSONDecodeError as error:
        why = fault(body)
        if why:
            raise ValueError(why) from error
    try:
        return _without_surrogates(json.loads(body.decode("utf-8", "replace"), parse_int=_number))
    except RecursionError as error:
        raise ValueError("exceeded max depth") from error


def _number(text: str) -> int | float:
    """Parse an integer. A very long one becomes a float, because Python's `int` rejects it."""
    return int(text) if len(text) < _LONG else float(text)


_LONG = 4000


def _without_surrogates(value: Any) -> Any:
    if isinstance(value, dict):
        return {_without_surrogates(key): _without_surrogates(each) for key, each in value.items()}
    if isinstance(value, list):
        return [_without_surrogates(each) for each in value]
    return _SURROGATE.sub("\ufffd", value) if isinstance(value, str) else value


_SURROGATE = re.compile("[\ud800-\udfff]")


def _protobuf(body: bytes, kind: str) -> Any:
    try:
        return protobuf.read(body)
    except protobuf.Malformed as error:
        raise bad_request(f"the object provided is unrecognized (must be of type {kind}): {error}") from error


def _yaml(body: bytes, kind: str) -> Any:
    try:
        return _load_yaml(body)
    except ValueError as error:
        raise _unrecognized(str(error), body, kind) from error


def _unrecognized(said: str, body: bytes, kind: str) -> StatusError:
    if not kind:
        return bad_request(said)
    return bad_request(f"the object provided is unrecognized (must be of type {kind}): {said} ({_excerpt(body)})")


_NO_HEAD = "couldn't get version/kind; json parse error: "
_EXCERPT_BYTES = 30
"""How many bytes of a body an error message includes."""


def _excerpt(body: bytes) -> str:
    """Format the start of a body for an error message: as text if it looks like JSON, otherwise in hexadecimal."""
    if not body.strip():
        return "<empty>"
    more = " ..." if len(body) > _EXCERPT_BYTES else ""
    text = body[:_EXCERPT_BYTES]
    return (text.decode("utf-8", "replace") if text.lstrip()[:1] == b"{" else body[:_EXCERPT_BYTES].hex()) + more


def _read_apply_body(body: bytes) -> Any:
    """Decode the body of an apply request. Try JSON first, because most clients send it."""
    try:
        return _object(orjson.loads(body))
    except orjson.JSONDecodeError:
        pass  # try YAML
    try:
        return _object(_load_yaml(body))
    except ValueError as error:
        # The real server first converts the body to JSON for its audit log, unless the body starts like JSON.
        step = "decoding patch: error converting YAML to JSON" if body.lstrip().startswith(b"{") else "encoding patch"
        raise bad_request(f"error {step}: {error}") from error


def _object(config: Any) -> Any:
    if config is None or isinstance(config, dict):
        return config or {}
    said = f"json: cannot unmarshal {_go_type(config)} into Go value of type map[string]interface {{}}"
    raise bad_request(f"error decoding patch: error unmarshaling JSON: while decoding JSON: {said}")


def _load_yaml(body: bytes) -> Any:
    """Parse the first YAML document, as the real server does. Raises ValueError with Go's message."""
    try:
        text = body.decode()
        limit = yaml_reader.value_limit(text)
        root = next(yaml_reader.nodes(text, limit), None)
        return None if root is None else yaml_reader.value_of(root, LIMIT, limit=limit, last_key_wins=True)
    except UnicodeDecodeError as error:
        raise ValueError(f"yaml: {error}") from error
    except yaml_reader.Unreadable as error:
        # Go's scanner counts lines from one, and its parser from zero. Both omit the first line.
        where = f"line {error.line - isinstance(error.__context__, ParserError)}: " if error.line > 1 else ""
        raise ValueError(f"yaml: {where}{error.message}") from error


def duplicates(body: bytes, value: Any) -> tuple[str, ...]:
    """Return the strict validation messages about duplicate keys.

    A body that is as long as its compact JSON encoding has no duplicates, so it is not parsed again.
    """
    if len(orjson.dumps(value)) == len(body.strip()) or body.startswith(protobuf.MAGIC):
        return ()
    if not body.lstrip().startswith((b"{", b"[")):
        return _yaml_duplicates(body)
    try:
        pairs = json.loads(body, object_pairs_hook=_Pairs)
    except ValueError, RecursionError:
        return _yaml_duplicates(body)  # it may be YAML that starts like JSON
    return tuple(f'duplicate field "{path}"' for path in _duplicate_paths(pairs, ""))


def _yaml_duplicates(body: bytes) -> tuple[str, ...]:
    try:
        root = next(yaml_reader.nodes(body.decode(errors="replace"), LIMIT), None)
    except yaml_reader.Unreadable:
        return ()  # it is JSON that is not valid YAML
    repeated = () if root is None else yaml_reader.duplicate_keys(root)
    found = [f'  line {yaml_reader.line(key)}: key "{key.value}" already set in map' for _, key in repeated]
    return ("\n".join(["yaml: unmarshal errors:", *found]),) if found else ()


class _Pairs(list[tuple[str, Any]]):
    """A JSON object as a list of pairs, which keeps duplicate keys."""


def _duplicate_paths(value: Any, path: str) -> Iterator[str]:
    if isinstance(value, _Pairs):
        seen: set[str] = set()
        for key, each in value:
            inner = f"{path}.{key}" if path else key
            if key in seen:
                yield inner
            seen.add(key)
            yield from _duplicate_paths(each, inner)
    elif isinstance(value, list):
        for index, each in enumerate(value):
            yield from _duplicate_paths(each, f"{path}[{index}]")


def check_kind(given: Any, served: Served) -> Manifest:
    """Check that the body has the kind and apiVersion of the request path, and return it. Raises 400, 422."""
    if given is None:
        given = {}
    if not isinstance(given, dict):
        said = f"json: cannot unmarshal {_go_type(given)} into Go value of type {_HEAD}"
        raise _unrecognized(_NO_HEAD + said, orjson.dumps(given), served.kind)
    for field in ("apiVersion", "kind"):
        if not isinstance(given.get(field, ""), str | None):
            said = f"json: cannot unmarshal {_go_type(given[field])} into Go struct field .{field} of type string"
            raise _unrecognized(_NO_HEAD + said, orjson.dumps(given), served.kind)
    api_version, kind = given.get("apiVersion") or "", given.get("kind") or ""
    if served.custom:
        return _check_custom(given, served, api_version, kind)
    if (api_version or served.api_version) == served.api_version and (kind or served.kind) == served.kind:
        return given if api_version and kind else given | {"apiVersion": served.api_version, "kind": served.kind}
    raise _wrong_kind_error(api_version or served.api_version, kind or served.kind, served)


_HEAD = r"""struct { APIVersion string "json:\"apiVersion,omitempty\""; Kind string "json:\"kind,omitempty\"" }"""


def registered(api_version: str, kind: str) -> bool:
    """Return True for a built-in kind."""
    return "/".join((*split_api_version(api_version), kind)) in facts().kinds


def _wrong_kind_error(api_version: str, kind: str, served: Served) -> StatusError:
    version = split_api_version(api_version)[1]
    if registered(api_version, kind):
        internal = served.group.partition(".")[0] or "core"
        said = f"converting ({version}.{kind}) to ({internal}.{served.kind}): unknown conversion"
    else:
        said = f'no kind "{kind}" is registered for version "{api_version}" in scheme "pkg/runtime/scheme.go:111"'
    return bad_request(f'{kind} in version "{version}" cannot be handled as a {served.kind}: {said}')


def _check_custom(given: Manifest, served: Served, api_version: str, kind: str) -> Manifest:
    if not kind:
        shown = orjson.dumps(given)[:200].decode("utf-8", "replace")
        said = f"Object 'Kind' is missing in '{shown}' ({shown})"
        raise bad_request(f"the object provided is unrecognized (must be of type {served.kind}): {said}")
    if api_version != served.api_version:
        said = f"the API version in the data ({api_version}) does not match the expected API version ({served.api_version})"
        raise bad_request(said)
    if kind != served.kind:
        name = (given.get("metadata") or {}).get("name") or ""
        cause = Cause("FieldValueInvalid", f'Invalid value: "{kind}": must be {served.kind}', "kind")
        raise invalid(ObjectName(served.group, kind, name), [cause])
    return given


def _go_type(value: Any) -> str:
    names = {bool: "bool", int: "number", float: "number", str: "string", list: "array"}
    return names.get(type(value), "null")
