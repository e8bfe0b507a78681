"""A parent as compressed JSON. As Python objects, its spec and status would take about twenty times the memory."""

import zlib
from functools import lru_cache
from typing import Any

import orjson

from copyhold.apis.kind import Kind, Parent
from copyhold.apis.meta import Manifest


class PackedParent(Parent):
    """A Parent that is decoded when it is read. The fields that identify its version need no decoding."""

    __slots__ = ("_data", "generation", "resource_version", "uid")
    _data: bytes

    def __init__(self, kind: Kind, object: Manifest) -> None:
        plain = Parent(kind, object)
        fields = {name: getattr(plain, name) for name in ("kind", "generation", "resource_version", "uid")}
        fields["_data"] = zlib.compress(orjson.dumps(object), 1)
        for name, value in fields.items():
            super(Parent, self).__setattr__(name, value)  # Parent is frozen

    @property
    def object(self) -> Manifest:
        """The decoded object."""
        return _decode(self._data)

    def __eq__(self, other: Any) -> bool:
        return (
            isinstance(other, Parent)
            and self.resource_version == other.resource_version
            and (self.kind, self.object) == (other.kind, other.object)
        )


@lru_cache(maxsize=4)
def _decode(data: bytes) -> Manifest:
    manifest: Manifest = orjson.loads(zlib.decompress(data))
    return manifest


def packed(parent: Parent, known: Parent | None = None) -> Parent:
    """The compressed parent, for a cache. If `known` is packed and equal, it is returned, so that the two share their memory.

    A permit is not compressed, because the queue reads its status often.
    """
    if isinstance(known, PackedParent) and known == parent:
        return known
    if parent.traits.signed_status or isinstance(parent, PackedParent):
        return parent
    try:
        return PackedParent(parent.kind, parent.object)
    except orjson.JSONEncodeError:  # it is nested too deeply, which its reconcile reports
        return parent


def unpacked(parent: Parent) -> Parent:
    """The uncompressed parent, for a reconcile."""
    return Parent(parent.kind, parent.object) if isinstance(parent, PackedParent) else parent
