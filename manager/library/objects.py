"""Reads the owner and the targets that a caller passes. A message names the place of a wrong value, and never the value."""

import math
import re
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import date
from typing import Any, TypeAlias

from apis.invalid import path
from apis.kind import find
from apis.meta import GROUP, Manifest, Ref
from manager.library.errors import InvalidInput, InvalidOwner
from policy.plan.deletion import ORPHANING

KubernetesObject: TypeAlias = Mapping[str, Any]
"""An owner or a target."""

MAX_DEPTH = 100

_SURROGATE = re.compile("[\ud800-\udfff]")
_MODELS = "for a model of the kubernetes client, use ApiClient().sanitize_for_serialization()"


@dataclass(frozen=True, slots=True)
class GivenOwner:
    """What a call reads from the caller's copy of the owner. The rest is read from the API server."""

    ref: Ref
    uid: str
    generation: int  # 0 if the caller has omitted it
    deleting: bool
    orphaning: bool  # it is deleted with `--cascade=orphan`


def given_owner(owner: object) -> GivenOwner:
    """Raises InvalidInput unless the mapping identifies an object, and InvalidOwner unless that is another project's."""
    metadata = owner.get("metadata") if isinstance(owner, Mapping) else None
    if not isinstance(owner, Mapping) or not isinstance(metadata, Mapping):
        raise InvalidInput(f"owner: pass the whole object as a mapping, with apiVersion, kind and metadata; {_MODELS}")
    required = {"apiVersion": owner.get("apiVersion"), "kind": owner.get("kind"), "metadata.name": metadata.get("name")}
    for name, value in required.items():
        if not value or not isinstance(value, str):
            raise InvalidInput(f"owner: {name} is missing or not a string: pass the object as the API server returns it")
    for name, expected in (("namespace", str), ("uid", str), ("generation", int)):
        if not isinstance(metadata.get(name), expected | None):
            raise InvalidInput(f"owner: metadata.{name} has the wrong type: pass the object as the API server returns it")
    ref = Ref.of({"apiVersion": owner["apiVersion"], "kind": owner["kind"], "metadata": metadata})
    if ref.group == GROUP or find(ref.group, ref.kind) is not None:
        raise InvalidOwner(f"{ref}: the Copyhold controller reconciles this kind: use a custom resource of your own as the owner")
    if "." not in ref.group:  # the group of a CRD has a dot
        raise InvalidOwner(f"{ref}: a built-in kind cannot store the inventory: use a custom resource as the owner")
    deleting, finalizers = bool(metadata.get("deletionTimestamp")), metadata.get("finalizers")
    orphaning = deleting and isinstance(finalizers, list | tuple) and ORPHANING in finalizers
    return GivenOwner(ref, metadata.get("uid") or "", metadata.get("generation") or 0, deleting, orphaning)


def manifest_of(target: object, place: tuple[int | str, ...], namespace: str) -> Manifest:
    """A copy of a target as plain JSON, in `namespace` if it names none. Raises InvalidInput."""
    if not isinstance(target, Mapping):
        raise InvalidInput(f"{path(place)}: the target has the type {type(target).__name__}: pass a mapping; {_MODELS}")
    manifest: Manifest = _plain(target, place)
    if str(manifest.get("kind")).endswith("List") and isinstance(manifest.get("items"), list):
        raise InvalidInput(f"{path(place)}: the target is a list of objects: pass its items as the targets")
    if namespace and isinstance(metadata := manifest.get("metadata"), dict) and metadata.get("namespace") in (None, ""):
        metadata["namespace"] = namespace  # the planner removes it from a cluster-scoped object
    return manifest


def _plain(value: Any, place: tuple[int | str, ...]) -> Any:
    if len(place) > MAX_DEPTH:
        raise InvalidInput(f"{path(place[:4])}: it is nested deeper than {MAX_DEPTH} levels, or contains itself: flatten it")
    if isinstance(value, Mapping):
        if not all(isinstance(key, str) for key in value):
            raise InvalidInput(f"{path(place)}: a key is not a string: convert it with str()")
        return {_plain(key, place): _plain(inner, (*place, key)) for key, inner in value.items()}
    if isinstance(value, list | tuple):
        return [_plain(inner, (*place, index)) for index, inner in enumerate(value)]
    if isinstance(value, str) and not _SURROGATE.search(value):
        return str.__str__(value)  # of an enum member, its value
    if isinstance(value, date):  # PyYAML reads an unquoted timestamp as one
        return value.isoformat().replace("+00:00", "Z")
    if value is None or isinstance(value, bool):
        return value
    if isinstance(value, int) and -(2**63) <= value < 2**63:
        return int(value)
    if isinstance(value, float) and math.isfinite(value):
        return float(value)
    remedy = "use UTF-8 text, a 64-bit number, a boolean, a list or a mapping, and encode bytes as base64"
    raise InvalidInput(f"{path(place)}: this value of type {type(value).__name__} cannot be sent as JSON: {remedy}")
