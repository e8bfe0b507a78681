"""Decodes and encodes the entries of `metadata.managedFields`: field manager, fields, time and API version."""

from collections.abc import Iterable, Mapping
from datetime import UTC, datetime
from functools import lru_cache
from typing import Any

import orjson

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.fields import FieldSet
from copyhold.manager.embedded.fieldmanager.typed import same

APPLY, UPDATE = "Apply", "Update"


@value_class
class ManagerKey:
    """Identifies a managedFields entry. For each subresource, a manager has one Apply entry and one Update entry per version."""

    manager: str
    operation: str
    api_version: str = ""  # only for Update
    subresource: str = ""

    @property
    def identifier(self) -> str:
        """The key by which the server sorts managers."""
        parts = {"manager": self.manager, "operation": self.operation, "apiVersion": self.api_version}
        parts["subresource"] = self.subresource
        return orjson.dumps({name: value for name, value in parts.items() if value}).decode()

    def __str__(self) -> str:
        text = f'"{self.manager}"' + (f' with subresource "{self.subresource}"' if self.subresource else "")
        return f"{text} using {self.api_version}" if self.operation == UPDATE else text


@value_class
class ManagedEntry:
    """The fields that one manager owns, with the API version and the time (RFC 3339, whole seconds)."""

    key: ManagerKey
    api_version: str
    fields: FieldSet
    time: str = ""

    def manifest(self) -> Manifest:
        """Encode the entry for `metadata.managedFields`."""
        out: Manifest = {"manager": self.key.manager, "operation": self.key.operation, "apiVersion": self.api_version}
        if not self.key.manager:
            del out["manager"]
        if self.time:
            out["time"] = self.time
        out |= {"fieldsType": "FieldsV1", "fieldsV1": self.fields.fields_v1()}
        if self.key.subresource:
            out["subresource"] = self.key.subresource
        return out


Managed = dict[ManagerKey, ManagedEntry]


class BadEntry(ValueError):
    """A managedFields entry is invalid."""


def decode(entries: Iterable[Any]) -> Managed:
    """Decode managedFields. Raises BadEntry."""
    return {entry.key: entry for entry in map(_entry, _check_objects(entries))}


def _check_objects(entries: Iterable[Any]) -> list[Mapping[str, Any]]:
    listed = list(entries)
    if not all(isinstance(entry, dict) for entry in listed):
        raise BadEntry("an entry is not an object")
    return listed


def _entry(entry: Mapping[str, Any]) -> ManagedEntry:
    operation, version = entry.get("operation", ""), entry.get("apiVersion", "")
    if operation not in (APPLY, UPDATE):
        raise BadEntry("operation must be `Apply` or `Update`")
    if not version:
        raise BadEntry("apiVersion must not be empty")
    if entry.get("fieldsType") != "FieldsV1":
        raise BadEntry(f"fieldsType {entry.get('fieldsType', '')!r} in a managed fields entry")
    key = ManagerKey(
        entry.get("manager") or "", operation, version if operation == UPDATE else "", entry.get("subresource") or ""
    )
    try:
        return ManagedEntry(key, version, FieldSet.parse(entry.get("fieldsV1") or {}), _seconds(entry.get("time") or ""))
    except (ValueError, TypeError) as error:
        raise BadEntry(f"error decoding a managed fields entry: {error}") from error


def encode(managed: Managed) -> list[Manifest]:
    """Encode the entries in the server's order: Apply before Update, then by time, manager, version and subresource."""
    ordered = sorted(managed.values(), key=_sort_key)
    return [entry.manifest() for entry in ordered]


def _sort_key(entry: ManagedEntry) -> tuple[str, ...]:
    return entry.key.operation, entry.time, entry.key.manager, entry.api_version, entry.key.subresource


@lru_cache(maxsize=1024)
def _seconds(time: str) -> str:
    return stamp(datetime.fromisoformat(time)) if time else ""


def stamp(now: datetime) -> str:
    """Format a time for a managedFields entry."""
    return now.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def keep_times(new: Manifest, live: Manifest) -> Manifest:
    """Return `live` if `new` differs from it only in the times of its managedFields entries. Otherwise return `new`.

    This is the last step before an object is stored. Only then are values normalized, so that an apply of `1000m` over `1` is
    known to change nothing.
    """
    before = metadata_of(live).get("managedFields") or []
    after = metadata_of(new).get("managedFields") or []
    if new is live or len(before) != len(after) or not after:
        return new
    timeless = [[{**entry, "time": ""} for entry in entries] for entries in (before, after)]
    return live if timeless[0] == timeless[1] and same(bare(new), bare(live)) else new


def metadata_of(manifest: Manifest) -> Manifest:
    """Return the metadata, or an empty dict."""
    metadata = manifest.get("metadata")
    return metadata if isinstance(metadata, dict) else {}


def bare(manifest: Manifest) -> Manifest:
    """Return the object without managedFields."""
    metadata = manifest.get("metadata")
    if not isinstance(metadata, dict) or "managedFields" not in metadata:
        return manifest
    return {**manifest, "metadata": {key: value for key, value in metadata.items() if key != "managedFields"}}


def with_entries(content: Manifest, entries: list[Manifest]) -> Manifest:
    """Return the object with these managedFields. An empty list removes the field."""
    if not entries:
        return bare(content)
    return {**content, "metadata": {**metadata_of(content), "managedFields": entries}}
