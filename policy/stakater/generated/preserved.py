"""Finds the keys of Secrets that a chart preserves with `lookup`, although their first value is not random.

Such a password no longer follows the chart's values, so a restore must keep it like a generated one.
"""

from dataclasses import replace

from copyhold.apis.meta import Manifest
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.stakater.generated.fields import (
    GeneratedField,
    Objects,
    RenderedObject,
    counterparts,
    find_generated,
    keep_values,
    set_values,
    values_from,
)
from copyhold.policy.stakater.generated.values import Path, decoded, with_values


def _fixed_keys(item: RenderedObject) -> list[Path]:
    if not is_secret(item.manifest):
        return []
    generated = {field.path for field in item.fields}
    return [("data", key) for key in decoded(item.manifest)["data"] if ("data", key) not in generated]


def with_fixed_keys(objects: Objects) -> Objects:
    """The Secrets that have a key that is not generated."""
    return tuple(filter(_fixed_keys, objects))


def altered_secrets(objects: Objects) -> Objects:
    """The Secrets, with another value in each key that is not generated. There are none if all keys are generated."""
    if not any(map(_fixed_keys, objects)):
        return ()
    altered = []
    for position, item in enumerate(objects):
        values = {path: f"altered-{position}-{number}" for number, path in enumerate(_fixed_keys(item))}
        if is_secret(item.manifest):
            altered.append(replace(item, manifest=with_values(item.manifest, values)))
    return tuple(altered)


def with_all_keys(item: RenderedObject) -> RenderedObject:
    """Add the other keys as generated fields, for a Secret that the chart renders only once."""
    preserved = (GeneratedField(path, volatile=False) for path in _fixed_keys(item))
    return replace(item, fields=(*item.fields, *preserved), once=is_secret(item.manifest))


def rendered_once(objects: Objects, own: Objects, namespace: str) -> Objects:
    """The objects that a chart renders only while they are missing, with the values of the instance's `own` objects.

    A Secret keeps each value as a whole, and also the keys that the chart no longer has.
    """
    pairs = zip(objects, counterparts(objects, own, namespace), strict=True)
    objects = tuple(with_dropped_keys(with_all_keys(item), found.manifest if found else {}) for item, found in pairs)
    live = values_from(objects, own, namespace)
    of_secrets = [values if is_secret(item.manifest) else {} for item, values in zip(objects, live, strict=True)]
    return set_values(keep_values(objects, live), of_secrets)


def with_dropped_keys(item: RenderedObject, earlier: Manifest) -> RenderedObject:
    """Add the other keys of an earlier version to a Secret that is rendered only once."""
    if not item.once:
        return item
    rendered = decoded(item.manifest)["data"]
    dropped = {key: value for key, value in (earlier.get("data") or {}).items() if key not in rendered}
    if not dropped:
        return item
    data = (item.manifest.get("data") or {}) | dropped
    return with_all_keys(replace(item, manifest=item.manifest | {"data": data}))


def with_preserved_keys(objects: Objects, again: Objects, namespace: str) -> Objects:
    """Add the keys as generated fields that differ in `again`, a rendering whose `lookup` found the `altered_secrets`."""
    result = []
    rendered_again = counterparts(objects, again, namespace)
    for item, other, compared in zip(objects, rendered_again, find_generated(objects, again, namespace), strict=True):
        if other is None:
            result.append(with_all_keys(item))
            continue
        fixed = set(_fixed_keys(item))
        preserved = (field._replace(volatile=False) for field in compared.fields if field.path in fixed)
        result.append(replace(item, fields=(*item.fields, *preserved)))
    return tuple(result)
