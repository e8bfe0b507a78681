"""Reads exported permits and public keys, so that permits can be verified without a cluster.

The keys in an export prove who signed only if the file comes from a trusted source, so `verify` uses only the keys that the user
points it to.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from itertools import chain
from pathlib import Path
from tempfile import TemporaryFile
from typing import Any

import orjson

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Gone, Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.client.permits.records import unwrapped
from copyhold.manager.dryrun.files import name_of, parse, read_lines
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.kube.resources import CONFIG_MAPS
from copyhold.manager.permits.signing.keys import NAME, public_keys
from copyhold.manager.permits.status import place_of, status_of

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
    """The content of a file: the objects of its documents, or else several JSON lines, which can be iterated only once."""

    objects: tuple[Manifest, ...] = ()
    lines: Iterable[Line] | None = None

    def all_objects(self) -> Iterator[Manifest]:
        """The objects, without the lines that are not JSON."""
        return chain(self.objects, (each for line in self.lines or () for each in line.objects or ()))


def read(path: str) -> list[Manifest]:
    """The distinct objects in a file, including the items of lists. Raises Gone and Invalid."""
    return distinct(_checked_objects(path))


def _checked_objects(path: str) -> Iterator[Manifest]:
    archive, number = read_archive(path), 0
    for line in archive.lines or [Line(1, archive.objects)]:
        if line.objects is None:
            raise _unreadable_error(path, f"line {line.number}: it is not JSON")
        for each in line.objects:
            number += 1
            if not (_is_notification(each) or (each.get("kind") and _has_metadata(each))):
                remedy = "pass the output of `permit export` or of `kubectl get -o json`"
                raise _unreadable_error(name_of(path), f"entry {number} is not a Kubernetes object: {remedy}")
            yield each


def distinct(objects: Iterable[Manifest]) -> list[Manifest]:
    """Each set of keys once, and of each permit the last version with the longest audit trail. An archive repeats both daily."""
    kept: dict[Hashable, Manifest] = {}
    for each in objects:
        identity = _identity(each)
        if _trail_length(each) >= _trail_length(kept.get(identity, {})):
            kept[identity] = each
    return list(kept.values())


def _identity(one: Manifest) -> Hashable:
    """Other kinds are never used, so one object stands for all of its kind."""
    if permits_in([one]):
        return place_of(one), str(one["metadata"].get("uid"))
    return repr(one.get("data")) if one.get("kind") == "ConfigMap" else str(one.get("kind"))


def _trail_length(one: Manifest) -> int:
    entries = status_of(one).get("transitions")
    return len(entries) if isinstance(entries, list) else 0


def read_archive(path: str) -> Archive:
    """Read JSON, YAML or JSON lines. A bad line among JSON lines is returned, not raised. Raises Gone and Invalid."""
    return _archive(path, _texts(path))


@contextmanager
def rereadable(path: str) -> Iterator[Callable[[], Archive]]:
    """A `read_archive` that can be called several times. A pipe is copied to a temporary file."""
    if path != STANDARD_INPUT and Path(path).is_file():
        yield lambda: read_archive(path)
        return
    with TemporaryFile("w+", encoding="utf-8", newline="\n") as copy:
        copy.writelines(f"{text}\n" for text in _texts(path))

        def again() -> Archive:
            copy.seek(0)
            return _archive(path, (text.removesuffix("\n") for text in copy))

        yield again


def _texts(path: str) -> Iterator[str]:
    if path != STANDARD_INPUT and not Path(path).exists():
        raise Gone(f"{path}: no such file: correct the path")
    return read_lines(path)


def _archive(path: str, texts: Iterator[str]) -> Archive:
    """Two successive lines with an object cannot be part of one document, so the rest of such a file is not read in advance."""
    head: list[str] = []
    successive = 0
    for text in texts:
        head.append(text)
        if text.strip():
            successive = successive + 1 if _is_object(text) else 0
        if successive > 1:
            break
    start = "\n".join(head)
    if not start.lstrip().startswith(_YAML_STARTS) and _are_json_lines(head) and _line(1, start).objects is None:
        return Archive(lines=(_line(number, text) for number, text in enumerate(chain(head, texts), 1) if text.strip()))
    documents = parse(name_of(path), "\n".join(chain([start], texts)), LARGEST)
    return Archive(tuple(each for _, one in documents if one is not None for each in _flatten(one)))


def _are_json_lines(texts: Sequence[str]) -> bool:
    return sum(bool(text.strip()) for text in texts) > 1 and any(map(_is_object, texts))


def _is_object(text: str) -> bool:
    """An indented object may be the value of an annotation in YAML."""
    return text.startswith("{") and bool(_line(1, text).objects)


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
        yield unwrapped(value)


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
