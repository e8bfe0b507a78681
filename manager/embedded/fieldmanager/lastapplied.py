"""Handles kubectl's last-applied-configuration annotation, so that a switch to server-side apply causes no conflicts."""

import orjson

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.fields import Tree, difference, json_text
from copyhold.manager.embedded.fieldmanager.comparison import compare
from copyhold.manager.embedded.fieldmanager.coverage import field_set
from copyhold.manager.embedded.fieldmanager.entries import metadata_of
from copyhold.manager.embedded.fieldmanager.fitting import validate
from copyhold.manager.embedded.fieldmanager.typed import MergeType

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
MAX_ANNOTATIONS = 256 * 1024  # the maximum total size in bytes of all annotation keys and values


def applied_before(live: Manifest, of: MergeType, api_version: str) -> Tree | None:
    """Return the fields in kubectl's annotation whose live value is unchanged, or None if there is no valid annotation."""
    text = (metadata_of(live).get("annotations") or {}).get(LAST_APPLIED)
    if not text:
        return None
    try:
        applied = orjson.loads(text)
    except ValueError:
        return None
    if not isinstance(applied, dict) or applied.get("apiVersion") != api_version or validate(applied, of):
        return None
    change = compare(applied, live, of)
    tree = field_set(applied, of)
    for other in change:
        tree = difference(tree, other)
    return tree


def kept_up(result: Manifest, config: Manifest) -> Manifest:
    """Update kubectl's annotation, if it exists, to the applied configuration. Remove it if the annotations become too large."""
    metadata = metadata_of(result)
    annotations = metadata.get("annotations") or {}
    if not annotations.get(LAST_APPLIED):
        return result
    applied = config
    if metadata_of(config).get("annotations") is not None:
        rest = {key: value for key, value in config["metadata"]["annotations"].items() if key != LAST_APPLIED}
        applied = {**config, "metadata": {**config["metadata"], "annotations": rest}}
    text = f"{json_text(applied)}\n"
    others = {key: value for key, value in annotations.items() if key != LAST_APPLIED}
    wanted = {**others, LAST_APPLIED: text}
    size = sum(len(key.encode()) + len(value.encode()) for key, value in wanted.items())
    return {**result, "metadata": {**metadata, "annotations": wanted if size <= MAX_ANNOTATIONS else others}}
