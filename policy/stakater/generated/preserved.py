"""Finds the keys of Secrets that a chart preserves with `lookup`, although their first value is not random.

Such a password no longer follows the chart's values, so a restore must keep it like a generated one.
"""

from dataclasses import replace

from policy.ssa.masking import is_secret
from policy.stakater.generated.fields import Objects, RenderedObject, find_generated
from policy.stakater.generated.values import Path, decoded, with_values


def _fixed_keys(item: RenderedObject) -> list[Path]:
    if not is_secret(item.manifest):
        return []
    generated = {field.path for field in item.fields}
    return [("data", key) for key in decoded(item.manifest)["data"] if ("data", key) not in generated]


def altered_secrets(objects: Objects) -> Objects:
    """The Secrets that have keys which are not generated, with another value in each of those keys."""
    altered = []
    for position, item in enumerate(objects):
        values = {path: f"altered-{position}-{number}" for number, path in enumerate(_fixed_keys(item))}
        if values:
            altered.append(replace(item, manifest=with_values(item.manifest, values)))
    return tuple(altered)


def with_preserved_keys(objects: Objects, again: Objects, namespace: str) -> Objects:
    """Add the keys as generated fields that differ in `again`, a rendering whose `lookup` found the `altered_secrets`."""
    result = []
    for item, compared in zip(objects, find_generated(objects, again, namespace), strict=True):
        fixed = set(_fixed_keys(item))
        preserved = (field._replace(volatile=False) for field in compared.fields if field.path in fixed)
        result.append(replace(item, fields=(*item.fields, *preserved)))
    return tuple(result)
