"""Reads exported permits and public keys, so that permits can be verified without a cluster.

The keys in an export prove who signed only if the file comes from a trusted source, so `verify` uses only the keys that the user
points it to.
"""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import orjson

from apis.copyhold.resourcepermit import KIND
from apis.meta import Manifest
from apis.problems import Gone, Invalid
from apis.reasons import Reason
from apis.values import value_class
from manager.dryrun.files import name_of, parse, read_text
from manager.kube.interfaces import ClusterReader
from manager.kube.resources import CONFIG_MAPS
from manager.permits.signing.keys import NAME, public_keys

LARGEST = 16_000_000
"""The maximum length of a YAML file."""

STANDARD_INPUT = "-"

_YAML_STARTS = ("---", "#", "%")


def is_file(word: str) -> bool:
    """Whether a command-line argument is a file, rather than the name of a permit."""
    return word == STANDARD_INPUT or "/" in word or Path(word).is_file()


@value_class
class Line:
    """One line of JSON lines. `objects` is None if the line is not JSON."""

    number: int
    objects: tuple[Manifest, ...] | None


@value_class
class Archive:
    """The content of a file: all objects, including those in lists. `lines` is empty unless it has several JSON lines."""

    objects: tuple[Manifest, ...]
    lines: tuple[Line, ...] = ()


def read(path: str) -> tuple[Manifest, ...]:
    """The objects in a file, including the items of lists. Raises Gone and Invalid."""
    archive = read_archive(path)
    for line in archive.lines:
        if line.objects is None:
            raise _unreadable_error(path, f"line {line.number}: it is not JSON")
    for number, each in enumerate(archive.objects, 1):
        if not (_is_notification(each) or (each.get("kind") and _has_metadata(each))):
            remedy = "pass the output of `permit export` or of `kubectl get -o json`"
            raise _unreadable_error(name_of(path), f"entry {number} is not a Kubernetes object: {remedy}")
    return archive.objects


def read_archive(path: str) -> Archive:
    """Read JSON, YAML or JSON lines. A bad line among JSON lines is returned, not raised. Raises Gone and Invalid."""
    text = _text(path)
    archive = None if text.lstrip().startswith(_YAML_STARTS) else _json_lines(text)
    if archive is not None and len(archive.lines) > 1 and not _is_json(text):
        return archive
    return Archive(tuple(each for _, one in parse(name_of(path), text, LARGEST) if one is not None for each in _flatten(one)))


def _is_json(text: str) -> bool:
    return _line(1, text).objects is not None


def _text(path: str) -> str:
    if path != STANDARD_INPUT and not Path(path).exists():
        raise Gone(f"{path}: no such file: correct the path")
    return read_text(path)


def _json_lines(text: str) -> Archive | None:
    """None if no line starts with an object. An indented one may be the value of an annotation in YAML."""
    texts = text.split("\n")
    lines = tuple(_line(number, line) for number, line in enumerate(texts, 1) if line.strip())
    if not any(line.objects and texts[line.number - 1].startswith("{") for line in lines):
        return None
    return Archive(tuple(each for line in lines for each in line.objects or ()), lines)


def _line(number: int, text: str) -> Line:
    try:
        return Line(number, tuple(_flatten(orjson.loads(text))))
    except orjson.JSONDecodeError:
        return Line(number, None)


def _unreadable_error(path: str, why: str) -> Invalid:
    return Invalid(Reason.INVALID, f"{path} cannot be read: {why}")


def _flatten(value: Any) -> Iterator[Manifest]:
    """A value that is not a map becomes an empty one, so that the caller can refuse it."""
    if isinstance(value, list):
        yield from (each for item in value for each in _flatten(item))
    elif not isinstance(value, dict):
        yield {}
    elif _is_notification(value) and value["data"].get("export"):
        yield from _flatten(value["data"]["export"])
    elif str(value.get("kind", "")).endswith("List") and isinstance(value.get("items"), list):
        yield from _flatten(value["items"])
    else:
        yield value


def _is_notification(value: Manifest) -> bool:
    return "kind" not in value and isinstance(value.get("data"), dict)


def _has_metadata(value: Manifest) -> bool:
    """Only permits need it: the keys can be in a ConfigMap without a name."""
    return value["kind"] != KIND.kind or isinstance(value.get("metadata"), dict)


def permits_in(objects: Sequence[Manifest]) -> list[Manifest]:
    """The permits among objects."""
    return [one for one in objects if one.get("kind") == KIND.kind and isinstance(one.get("metadata"), dict)]


def permit_in(objects: Sequence[Manifest], source: str) -> Manifest:
    """The one permit among objects. Raises Invalid."""
    found = permits_in(objects)
    if len(found) != 1:
        raise _wrong_content_error(source, f"{len(found)} ResourcePermits", "pass a file with one permit, from `permit export`")
    return found[0]


def keys_in(objects: Sequence[Manifest], source: str) -> Mapping[str, bytes]:
    """The public keys among objects, by id. Raises Invalid when there are none."""
    maps = [one for one in objects if one.get("kind") == "ConfigMap" and isinstance(one.get("data"), dict)]
    found = {name: key for one in maps for name, key in public_keys(one).items()}
    if not found:
        raise _wrong_content_error(
            source, "no public keys", f"pass the ConfigMap {NAME} from the controller's namespace, or an export"
        )
    return found


def _wrong_content_error(source: str, what: str, remedy: str) -> Invalid:
    return Invalid(Reason.INVALID, f"{source} contains {what}: {remedy}")


def keys_place(namespace: str) -> str:
    """The name of the ConfigMap with the public keys, for use in messages."""
    return f"ConfigMap {namespace}/{NAME}"


async def read_public_keys(reader: ClusterReader, namespace: str) -> Manifest:
    """The ConfigMap with the public keys. Raises Gone, Forbidden, Unavailable."""
    found = await reader.get(CONFIG_MAPS, namespace, NAME)
    if found is None:
        remedy = "name the controller's namespace with --keys-namespace"
        raise Gone(f"{keys_place(namespace)}, with the public keys of permits, does not exist: {remedy}")
    return found
