"""Finds the conflicts between parents that want the same new value. Each conflicts only with the other's old value."""

from collections.abc import Container, Iterator, Mapping
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.policy.ssa.ownership import entry_of, extract
from copyhold.policy.ssa.payload import Desired, digest_of


def differences(first: Any, second: Any, path: str = "") -> Iterator[str]:
    """The paths at which two manifests differ, as the API server writes them in a conflict. A list is one value."""
    if isinstance(first, dict) and isinstance(second, dict):
        for key in sorted(first.keys() | second.keys()):
            yield from differences(first.get(key), second.get(key), f"{path}.{key}")
    elif digest_of(first) != digest_of(second):
        yield path


def disputed(desired: Desired, conflicts: Mapping[str, str]) -> dict[str, str]:
    """The conflicts, without the fields whose managers are all parents that render the same value now."""
    peers = dict(desired.peers)
    return {
        field: managers
        for field, managers in conflicts.items()
        if any(name not in peers or any(_overlap(field, path) for path in peers[name]) for name in managers.split(", "))
    }


def without_managers(conflicts: Mapping[str, str], managers: Container[str]) -> dict[str, str]:
    """The conflicts, without these field managers."""
    others = {field: [name for name in names.split(", ") if name not in managers] for field, names in conflicts.items()}
    return {field: ", ".join(names) for field, names in others.items() if names}


def as_stored(body: Manifest, stored: Manifest, holder: str) -> Manifest:
    """The payload with the values that its dry run has stored, such as the default `apiGroup` of a subject.

    The server detects conflicts before it sets defaults. Two parents could otherwise only take such a value from each other.
    """
    return body | extract(stored, entry_of(stored, holder) or {}) | {"metadata": body["metadata"]}


def _overlap(*paths: str) -> bool:
    first, second = (f"{path.replace('[', '.').replace(']', '')}." for path in paths)
    return first.startswith(second) or second.startswith(first)
