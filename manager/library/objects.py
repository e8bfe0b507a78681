"""Reads the owner and the targets that a caller passes. A message names the place of a wrong value, and never the value."""

import math
import re
from collections.abc import Mapping
from datetime import date
from typing import Any, Protocol

from pydantic import BaseModel

from copyhold.apis.invalid import path
from copyhold.apis.kind import find
from copyhold.apis.meta import GROUP, Manifest, Ref
from copyhold.apis.values import value_class
from copyhold.manager.library.errors import InvalidInput, InvalidOwner
from copyhold.manager.library.models import Place, converted, is_model, with_kind
from copyhold.policy.plan.deletion import ORPHANING
from copyhold.policy.ssa.payload import is_mark


class _Convertible(Protocol):
    def to_dict(self) -> Mapping[str, Any]: ...


class _LightkubeResource(Protocol):
    """The type that mypy infers for the items of a list with several lightkube kinds. That base class has no `to_dict`."""

    _api_info: Any


KubernetesObject = Mapping[str, Any] | BaseModel | _Convertible | _LightkubeResource
"""An owner or a target: a mapping, a pydantic model, or an object of the official client, kr8s or lightkube."""

MAX_DEPTH = 100

_SURROGATE = re.compile("[\ud800-\udfff]")
_ACCEPTED = "a mapping, a pydantic model, or an object of kubernetes, kr8s or lightkube"


@value_class
class GivenOwner:
    """The fields that a call reads from the caller's copy of the owner. The rest is read from the API server."""

    ref: Ref
    uid: str
    generation: int  # 0 if the caller has omitted it
    deleting: bool
    orphaning: bool  # it is deleted with `--cascade=orphan`


def is_object(value: object) -> bool:
    """Whether the value has the type of one owner or target. Some of these types are iterable."""
    return isinstance(value, Mapping) or is_model(value)


def given_owner(owner: object) -> GivenOwner:
    """Read the owner. Raises InvalidInput if it is incomplete, and InvalidOwner for a built-in kind or one of Copyhold's."""
    owner = _fields(owner, ("owner",)) or {}
    metadata = converted(owner.get("metadata"), ("owner", "metadata"))
    if not isinstance(metadata, Mapping):
        raise InvalidInput(f"owner: pass the whole object, with apiVersion, kind and metadata, as {_ACCEPTED}")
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


def manifest_of(target: object, place: Place, namespace: str) -> Manifest:
    """A copy of a target as plain JSON, in `namespace` if it names none. Raises InvalidInput."""
    if (fields := _fields(target, place)) is None:
        raise InvalidInput(f"{path(place)}: the target has the type {type(target).__name__}: pass {_ACCEPTED}")
    manifest: Manifest = _plain(fields, place)
    if str(manifest.get("kind")).endswith("List") and isinstance(manifest.get("items"), list):
        raise InvalidInput(f"{path(place)}: the target is a list of objects: pass its items as the targets")
    if not isinstance(target, Mapping) and not (manifest.get("apiVersion") and manifest.get("kind")):
        raise InvalidInput(f"{path(place)}: this {type(target).__name__} has no apiVersion or no kind: set both")
    if isinstance(metadata := manifest.get("metadata"), dict):
        if namespace and metadata.get("namespace") in (None, ""):
            metadata["namespace"] = namespace  # the planner removes it from a cluster-scoped object
        for name in ("labels", "annotations"):
            if isinstance(keys := metadata.get(name), dict) and keys and all(map(is_mark, keys)):
                del metadata[name]  # the target was read back; the planner would leave an empty map, which counts as a change
    return manifest


def _fields(value: object, place: Place) -> Mapping[str, Any] | None:
    """The top-level fields of an owner or a target, or None if the value has another type."""
    fields = converted(value, place)
    if not isinstance(fields, Mapping):
        return None
    if "api_version" in fields and "apiVersion" not in fields:
        remedy = "give the field the alias apiVersion" if is_model(value) else "pass the model itself, and not its to_dict()"
        raise InvalidInput(f"{path(place)}: the object has the key api_version instead of apiVersion: {remedy}")
    return with_kind(value, fields, place)


def _plain(value: Any, place: Place, *, convert: bool = True) -> Any:
    if len(place) > MAX_DEPTH:
        raise InvalidInput(f"{path(place[:4])}: it is nested deeper than {MAX_DEPTH} levels, or contains itself: flatten it")
    if isinstance(value, Mapping):
        if not all(isinstance(key, str) for key in value):
            raise InvalidInput(f"{path(place)}: a key is not a string: convert it with str()")
        return {_plain(key, place): _plain(inner, (*place, key)) for key, inner in value.items()}
    if isinstance(value, list | tuple):
        return [_plain(inner, (*place, index)) for index, inner in enumerate(value)]
    if isinstance(value, str) and not _SURROGATE.search(value):
        return str.__str__(value)  # for an enum member, this is its value
    if isinstance(value, date):  # PyYAML reads an unquoted timestamp as one
        return value.isoformat().replace("+00:00", "Z")
    if value is None or isinstance(value, bool):
        return value
    if isinstance(value, int) and -(2**63) <= value < 2**63:
        return int(value)
    if isinstance(value, float) and math.isfinite(value):
        return float(value)
    if convert:
        return _plain(converted(value, place), place, convert=False)
    remedy = "use UTF-8 text, a 64-bit number, a boolean, a list or a mapping, and encode bytes as base64 text"
    raise InvalidInput(f"{path(place)}: this value of type {type(value).__name__} cannot be sent as JSON: {remedy}")
