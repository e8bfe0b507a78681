"""Finds the generated fields of rendered objects, and puts earlier values into them.

A field is *generated* if it differs between two renderings of the same inputs. That covers a password, and also every checksum,
URL and certificate that depends on it.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import islice
from typing import Any, NamedTuple

from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.stakater.generated.texts import Substitution, generated_words, split, with_earlier_words
from copyhold.policy.stakater.generated.values import Path, decoded, differences, values_at, with_values

NAME: Path = ("metadata", "name")

MAX_FIELDS = 10_000
"""The number of generated fields in one rendering. The controller handles them itself, so more would delay other parents."""

MAX_CHARACTERS = 2 << 20
"""The total length of their values, for the same reason."""

_POD_ANNOTATIONS: Path = ("template", "metadata", "annotations")
_SHA256 = re.compile(r"[0-9a-f]{64}")


class GeneratedField(NamedTuple):
    """A field whose value is generated."""

    path: Path
    derived: bool = False  # it only quotes other generated values, as a URL quotes a password
    volatile: bool = True  # `lookup` does not keep it
    words: tuple[int, ...] = ()  # the positions of the generated words, if it also has fixed ones
    doubtful: bool = False  # it may not match the template or the other kept values


@value_class
class RenderedObject:
    """A manifest, its place in the template, and its generated fields."""

    manifest: Manifest
    source: str = ""
    fields: tuple[GeneratedField, ...] = ()
    once: bool = False  # a Secret that the chart renders only while it is missing
    crd_file: bool = False  # `WriteOptions.crd_file`

    @property
    def has_generated_name(self) -> bool:
        """Whether each rendering gives it another name."""
        return any(field.path == NAME for field in self.fields)

    @property
    def quotes_value(self) -> bool:
        """Whether it repeats a value that is generated for another field."""
        return any(field.derived for field in self.fields)

    def values_in(self, manifest: Manifest | None) -> dict[Path, Any]:
        """The values that a manifest has in the generated fields of this object."""
        return values_at(manifest, [field.path for field in self.fields]) if manifest else {}


Objects = tuple[RenderedObject, ...]

Values = Sequence[dict[Path, Any]]
"""For each of the `Objects`, values for some of its generated fields."""


def key_of(manifest: Manifest, namespace: str) -> Key:
    """The identity of a manifest. Without a namespace it gets the default `namespace`, even if its kind is cluster-scoped."""
    key = Ref.of(manifest).key
    return key._replace(namespace=key.namespace or namespace)


def counterparts(objects: Objects, others: Objects, namespace: str, *, any_name: bool = False) -> list[RenderedObject | None]:
    """For each object, the one among `others` that stands for the same target.

    Objects with generated names are paired by kind, in the order of their names. With `any_name`, every name may be generated.
    """
    unpaired = dict(zip(_identities(others, namespace), others, strict=True))
    identities = _identities(objects, namespace)
    paired = {identity: unpaired.pop(identity) for identity in identities if identity in unpaired}

    renamed = (identity for identity, item in zip(identities, objects, strict=True) if any_name or item.has_generated_name)
    candidates = _by_kind(unpaired)
    for kind, waiting in _by_kind(identity for identity in renamed if identity not in paired).items():
        if len(waiting) == len(candidates.get(kind, ())):
            paired.update(zip(waiting, (unpaired[identity] for identity in candidates[kind]), strict=True))
    return [paired.get((key, count)) or paired.get((key, 1)) for key, count in identities]  # a live object has all parts


_Identity = tuple[Key, int]
"""A key and a count, because several documents may render parts of one target."""


def _identities(objects: Objects, namespace: str) -> list[_Identity]:
    seen = Counter[Key]()
    identities = []
    for item in objects:
        key = key_of(item.manifest, namespace)
        seen[key] += 1
        identities.append((key, seen[key]))
    return identities


def _by_kind(identities: Iterable[_Identity]) -> dict[tuple[str, str], list[_Identity]]:
    kinds: dict[tuple[str, str], list[_Identity]] = {}
    for key, count in sorted(identities):
        kinds.setdefault((key.group, key.kind), []).append((key, count))
    return kinds


def values_from(objects: Objects, others: Objects, namespace: str) -> Values:
    """The values that another rendering has in the generated fields."""
    pairs = zip(objects, counterparts(objects, others, namespace), strict=True)
    return [item.values_in(other.manifest if other else None) for item, other in pairs]


def only(objects: Objects, values: Values, chosen: Callable[[GeneratedField], bool]) -> Values:
    """The values of the chosen fields."""
    selected = []
    for item, found in zip(objects, values, strict=True):
        selected.append({field.path: found[field.path] for field in item.fields if field.path in found and chosen(field)})
    return selected


def _in_order(objects: Objects) -> list[tuple[int, GeneratedField, Any]]:
    """Each generated field with the position of its object and its value. A value comes before those that can quote it."""
    entries = []
    for position, item in enumerate(objects):
        values = item.values_in(item.manifest)
        entries += [(position, field, values[field.path]) for field in item.fields if field.path in values]
    return sorted(entries, key=lambda entry: (len(str(entry[2])), objects[entry[0]].manifest["kind"] != "Secret"))


def find_generated(first: Objects, second: Objects, namespace: str) -> Objects:
    """The first of two renderings of the same inputs, with its generated fields. Raises Invalid."""
    compared = []
    count = 0
    for item, other in zip(first, counterparts(first, second, namespace, any_name=True), strict=True):
        paths = differences(decoded(item.manifest), decoded(other.manifest)) if other else ()
        compared.append(replace(item, fields=tuple(map(GeneratedField, islice(paths, MAX_FIELDS + 1)))))
        count += len(compared[-1].fields)
        if count > MAX_FIELDS:
            raise Invalid(Reason.INVALID, f"more than {MAX_FIELDS} fields have generated values: split the Template")
    objects = tuple(compared)

    second_values = values_from(objects, second, namespace)
    _check_length([item.values_in(item.manifest) for item in objects])
    _check_length(second_values)
    substitution = Substitution()
    fields: list[list[GeneratedField]] = [[] for _ in objects]
    for position, field, value in _in_order(objects):
        other_value = second_values[position].get(field.path)
        derived = substitution.apply(value) == other_value
        if not derived:
            substitution.add(value, other_value)
        fields[position].append(field._replace(derived=derived, words=generated_words(value, other_value)))
    return tuple(replace(item, fields=tuple(sorted(found, key=str))) for item, found in zip(objects, fields, strict=True))


def _check_length(values: Values) -> None:
    if sum(len(str(value)) for found in values for value in found.values()) > MAX_CHARACTERS:
        message = f"the fields with generated values have more than {MAX_CHARACTERS} characters"
        raise Invalid(Reason.INVALID, f"{message}: put each generated value into a field of its own, or split the Template")


def with_fields_of(objects: Objects, others: Objects, namespace: str) -> Objects:
    """Add the generated fields that were found in another rendering."""
    any_name = any(other.has_generated_name for other in others)
    result = []
    for item, other in zip(objects, counterparts(objects, others, namespace, any_name=any_name), strict=True):
        fields = {field.path: field for field in (other.fields if other else ())}
        for field in item.fields:
            fields[field.path] = field._replace(doubtful=field.doubtful or fields.get(field.path, field).doubtful)
        result.append(replace(item, fields=tuple(fields.values())))
    return tuple(result)


def are_equivalent(before: Objects, after: Objects, stored: Objects, namespace: str) -> bool:
    """Whether two renderings differ only in the generated fields of the `stored` one."""
    after = with_fields_of(after, stored, namespace)
    after = set_values(after, values_from(after, before, namespace))
    return manifests_of(after) == manifests_of(before)


def settled(objects: Objects, rendered_again: Objects, namespace: str) -> Objects:
    """Take the values of a rendering whose `lookup` found these objects. The fields that it has changed are volatile."""
    again = values_from(objects, rendered_again, namespace)
    result = []
    for item, other, found in zip(objects, counterparts(objects, rendered_again, namespace), again, strict=True):
        changed = changed_paths(item, found)
        fields = tuple(field._replace(volatile=field.path in changed) for field in item.fields)
        result.append(replace(item, fields=fields, once=other is None and is_secret(item.manifest)))
    return set_values(tuple(result), again)


def as_stored(
    objects: Objects, installed: Objects, stored: Objects, found: Mapping[Key, Manifest | None], namespace: str
) -> Objects | None:
    """The objects with their stored fields, if two renderings confirm those. None if more renderings must tell. Raises Invalid.

    `objects` were rendered with a `lookup` that has `found` these targets, and `installed` without `lookup`.
    A field that has another value is volatile in the result, unless it is a checksum. An edit can therefore still keep it.
    """
    if _identities(objects, namespace) != _identities(installed, namespace):
        return None
    result = []
    has_settled = False  # `lookup` keeps a value that was volatile
    for item, fresh, other in zip(objects, installed, counterparts(objects, stored, namespace), strict=True):
        earlier, key = other or RenderedObject({}), key_of(item.manifest, namespace)
        paths = set(islice(differences(decoded(item.manifest), decoded(fresh.manifest)), MAX_FIELDS + 1))
        known = replace(item, fields=tuple(field for field in earlier.fields if field.path in paths and not field.doubtful))
        values, before, live = map(known.values_in, (item.manifest, earlier.manifest, found.get(key)))
        if not paths == values.keys() == before.keys():
            return None
        if key in found and _without_labels(with_values(item.manifest, before)) != _without_labels(earlier.manifest):
            return None  # `lookup` will find something else after the apply
        changed = {path for path in paths if values[path] != before[path]}
        if not all(_may_change(field, values[field.path], live) for field in known.fields if field.path in changed):
            return None
        has_settled = has_settled or any(field.volatile and field.path not in changed for field in known.fields)
        fields = tuple(field._replace(volatile=field.volatile and field.path in changed) for field in known.fields)
        result.append(replace(item, fields=fields))

    # An edit keeps a volatile value by its words and quotes, so those must be as the new template has them.
    volatile = [{field for field in item.fields if field.volatile} for item in result]
    if any(volatile):
        compared = zip(volatile, find_generated(objects, installed, namespace), strict=True)
        if has_settled or not all(fields.issubset(item.fields) for fields, item in compared):
            return None
    return tuple(result)


def _without_labels(manifest: Manifest) -> Manifest:
    """Most charts put their version into the labels of each object."""
    return decoded(manifest) | {"metadata": manifest.get("metadata", {}) | {"labels": None}}


def _may_change(field: GeneratedField, value: object, live: Mapping[Path, object]) -> bool:
    """Whether the new value of a stored field is expected: a new random one, or the checksum that restarts Pods."""
    if field.volatile:
        return live.get(field.path) != value
    return field.path[-4:-1] == _POD_ANNOTATIONS and _SHA256.fullmatch(str(value)) is not None


def changed_paths(item: RenderedObject, values: dict[Path, Any]) -> set[Path]:
    """The generated fields for which `values` has another value than the object."""
    return {path for path, value in item.values_in(item.manifest).items() if values.get(path, value) != value}


def keep_values(objects: Objects, earlier: Values) -> Objects:
    """Put earlier values into the generated fields, and into the fields that quote them.

    A field keeps its new text around a generated value, such as the host in a URL. If it cannot, it is marked as doubtful.
    """
    if not any(earlier):
        return objects
    entries = _in_order(objects)
    substitution = Substitution()
    kept: list[dict[Path, Any]] = [{} for _ in objects]
    doubtful: set[tuple[int, Path]] = set()
    for position, field, value in entries:
        follows_another = field.derived and substitution.affects(value)
        if follows_another or field.path not in earlier[position]:
            continue
        old = earlier[position][field.path]
        merged = _merge(field, value, old, substitution)
        if merged is None:
            doubtful.add((position, field.path))
        kept[position][field.path] = old if merged is None else merged
        substitution.add(value, kept[position][field.path])

    for position, field, value in entries:
        if field.path not in kept[position]:
            kept[position][field.path] = substitution.apply(value)
    return _with_doubts(set_values(objects, kept), doubtful)


def _merge(field: GeneratedField, value: Any, old: Any, substitution: Substitution) -> Any:
    """The new value with the generated part of the old one, or None. Adds the generated words to the substitution."""
    if not field.words:
        return old
    merged = with_earlier_words(value, field.words, old)
    if merged is not None:
        for word, old_word in zip(split(value), split(merged), strict=True):
            if word != old_word:
                substitution.add(word, old_word)
    return merged


def keep_all_values(objects: Objects, earlier: Values) -> Objects:
    """Like `keep_values`. A field without an earlier value is doubtful, because it may be computed from a discarded one."""
    kept = keep_values(objects, earlier)
    if manifests_of(kept) == manifests_of(objects):
        return kept
    added: set[tuple[int, Path]] = set()
    for position, item in enumerate(objects):
        known = changed_paths(item, item.values_in(kept[position].manifest)) | earlier[position].keys()
        added.update((position, field.path) for field in item.fields if field.volatile and field.path not in known)
    return _with_doubts(kept, added)


def _with_doubts(objects: Objects, doubtful: set[tuple[int, Path]]) -> Objects:
    result = []
    for position, item in enumerate(objects):
        fields = (
            field._replace(doubtful=True, words=()) if (position, field.path) in doubtful else field for field in item.fields
        )
        result.append(replace(item, fields=tuple(fields)))
    return tuple(result)


def set_values(objects: Objects, values: Values) -> Objects:
    """Replace the values of generated fields, and nothing else."""
    return tuple(replace(item, manifest=with_values(item.manifest, found)) for item, found in zip(objects, values, strict=True))


def manifests_of(objects: Objects) -> list[Manifest]:
    """The manifests of a rendering."""
    return [item.manifest for item in objects]
