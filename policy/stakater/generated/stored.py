"""The rendering that Copyhold stores for one chart or Go template of an instance in one namespace, and its format."""

import zlib
from collections.abc import Mapping
from dataclasses import field, replace
from typing import Any

import orjson

from copyhold.apis.meta import Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.kube.capabilities import Capabilities, ServedKind
from copyhold.policy.stakater.generated.fields import GeneratedField, Objects, RenderedObject
from copyhold.policy.upgrade.renderings import current_rendering

MAX_BYTES = 1_000_000
"""The size of an encoded rendering that still fits into a Secret."""


@value_class
class Basis:
    """Everything that a rendering depends on, except for random values and `lookup`."""

    inputs: str  # a digest of the template and its values; a change generates new values
    context: str | None  # a digest of the other inputs, such as labels; None if they differ each time, as the time does
    revision: str = ""  # the generations of the Template and the instance
    rotation: str = ""  # the last value of the annotation that requests new values
    requests_rotation: bool = False  # the instance still has that annotation
    frozen: bool = False  # the instance freezes after the apply
    capabilities: Capabilities | None = None  # None for a Go template, and for a chart that is rendered without the cluster


@value_class
class StoredRendering:
    """A rendering, and the generated objects of the one before the last edit, so that the edit can be reverted."""

    basis: Basis
    objects: Objects = field(repr=False)
    hooks: tuple[Ref, ...] = ()
    restores: Mapping[str, str] = field(default_factory=dict)  # by target, the last restore whose values were taken
    previous_inputs: str = ""
    previous_objects: Objects = field(default=(), repr=False)
    # Release 0.4.0 ignores further fields here, but rejects them in the basis.
    chart: str = ""  # a digest of the chart's URL, name and version
    archive: str = ""  # the digest of the archive that these had selected

    @property
    def generated(self) -> Objects:
        """The objects that have generated fields."""
        return tuple(item for item in self.objects if item.fields)


def encode(rendering: StoredRendering) -> bytes:
    """Compressed JSON. Of a very large rendering it has only the generated objects. Raises Invalid if they are too large."""
    reduced = replace(rendering, basis=replace(rendering.basis, context=None), objects=rendering.generated)
    for candidate in (rendering, reduced, replace(reduced, previous_inputs="", previous_objects=())):
        data = zlib.compress(orjson.dumps(candidate, default=_as_list))
        if len(data) <= MAX_BYTES:
            return data
    message = f"the objects with generated values have more than {MAX_BYTES} bytes after compression, so they cannot be stored"
    raise Invalid(Reason.INVALID, f"{message}: split the Template")


def _as_list(value: Any) -> list[Any]:
    return sorted(value) if isinstance(value, frozenset) else list(value)


def decode(data: bytes) -> StoredRendering:
    """The inverse of `encode`. Raises ValueError."""
    try:
        stored = current_rendering(orjson.loads(zlib.decompress(data)))
        basis = stored["basis"]
        return StoredRendering(
            basis=Basis(**basis | {"capabilities": _capabilities(basis["capabilities"])}),
            objects=tuple(map(_object, stored["objects"])),
            hooks=tuple(Ref(**hook) for hook in stored["hooks"]),
            restores=stored["restores"],
            previous_inputs=stored["previous_inputs"],
            previous_objects=tuple(map(_object, stored["previous_objects"])),
            chart=stored["chart"],
            archive=stored["archive"],
        )
    except (zlib.error, KeyError, TypeError) as error:
        raise ValueError("not a stored rendering") from error


def _capabilities(stored: dict[str, Any] | None) -> Capabilities | None:
    return Capabilities(stored["version"], frozenset(ServedKind(*kind) for kind in stored["kinds"])) if stored else None


def _object(stored: dict[str, Any]) -> RenderedObject:
    fields = tuple(
        GeneratedField(tuple(path), derived, volatile, tuple(words), doubtful)
        for path, derived, volatile, words, doubtful in stored["fields"]
    )
    return RenderedObject(stored["manifest"], stored["source"], fields, stored["once"], stored["crd_file"])
