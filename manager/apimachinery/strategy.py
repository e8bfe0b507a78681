"""The per-kind steps that an object passes between the request body and the store.

    body -> decode -> default -> prepare_create / prepare_update / prepare_status -> validate / validate_update -> store

The order is that of the real server (apiserver's registry/rest): the uid, name and creation time of a new object are set
before `prepare_create`. Every method returns a new object and does not modify its arguments.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import Any

import orjson

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.crd import structural
from copyhold.manager.apimachinery.kinds import (
    codec,
    customs,
    defaults,
    metadata,
    names,
    patches,
    plugins,
    rows,
    secrets,
    services,
    tables,
    warnings,
)
from copyhold.manager.apimachinery.kinds.kind import ALL_METADATA, BuiltinKind
from copyhold.manager.apimachinery.kinds.reading import Converting, Reading, Undecodable
from copyhold.manager.apimachinery.kinds.table import KINDS
from copyhold.manager.apimachinery.kinds.types import facts
from copyhold.manager.apimachinery.meta import causes
from copyhold.manager.apimachinery.meta.causes import printed
from copyhold.manager.apimachinery.meta.fields import FieldSet
from copyhold.manager.apimachinery.meta.served import Served
from copyhold.manager.apimachinery.meta.status import Cause, ObjectName, StatusError, bad_request, invalid
from copyhold.policy.kube import go_base64

IGNORE, WARN, STRICT = "Ignore", "Warn", "Strict"


def strategy(served: Served) -> Strategy:
    """The strategy of a served kind."""
    return Custom(served, _CUSTOM) if served.custom else Strategy(served, KINDS.get(served.resource, BuiltinKind()))


@dataclass(frozen=True)
class Strategy:
    """The strategy of a built-in kind."""

    served: Served
    kind: BuiltinKind

    @property
    def create_on_update(self) -> bool:
        """True if a PUT creates a missing object."""
        return self.kind.create_on_update

    @property
    def unconditional_update(self) -> bool:
        """True if a PUT may omit the resourceVersion."""
        return self.kind.unconditional

    @property
    def selectable(self) -> tuple[str, ...]:
        """The paths that a fieldSelector may name, besides metadata.name and metadata.namespace."""
        return self.kind.selectable

    @cached_property
    def reset(self) -> dict[str, FieldSet]:
        """The fields that a write cannot own, by subresource ("" is the object itself)."""
        return {subresource: FieldSet.parse(fields) for subresource, fields in self.kind.resets().items()}

    @cached_property
    def _type(self) -> str:
        served = self.served
        return facts().kinds[f"{served.group}/{served.version}/{served.kind}"]

    # Decoding

    def decode(self, obj: Manifest, *, field_validation: str = IGNORE) -> tuple[Manifest, list[str]]:
        """Return the object as Go would encode it again, and the warnings about unknown fields.

        Raises StatusError 400 with Go's message for a wrong type, and for unknown fields if `field_validation` is Strict.
        """
        try:
            read, unknown = self.read(obj)
        except Undecodable as error:
            raise self._decode_error(str(error)) from None
        told = [f'unknown field "{path}"' for path in unknown] if field_validation != IGNORE else []
        if told and field_validation == STRICT:
            raise self._decode_error(f"strict decoding error: {', '.join(told)}")
        return read, told

    def decode_patched(
        self, obj: Manifest, *, field_validation: str = IGNORE, strategic: Any = None
    ) -> tuple[Manifest, list[str]]:
        """Like `decode`, for the result of a patch. `strategic` is the patch if it was a strategic merge patch.

        Raises StatusError 422 for the field `patch`, with the server's message for that type of patch.
        """
        shown = patches.patched(obj) if strategic is None else printed(strategic)
        try:
            read, unknown = self.read(obj, Reading() if strategic is None else Converting())
        except Undecodable as error:
            raise _patch_error(shown, str(error)) from None
        told = [f'unknown field "{path}"' for path in unknown] if field_validation != IGNORE else []
        if told and field_validation == STRICT:
            raise _patch_error(shown, f"strict decoding error: {', '.join(told)}")
        return read, told

    def read(self, obj: Manifest, reading: Reading | None = None) -> tuple[Manifest, list[str]]:
        """Like `decode`, but raises Undecodable, and returns the paths of the unknown fields instead of warnings."""
        reading = reading or Reading()
        read: Manifest = codec.codec(self._type).read(obj, None, reading)
        if reading.mismatch:
            raise Undecodable(reading.mismatch)
        head = {"kind": self.served.kind, "apiVersion": self.served.api_version, "metadata": read["metadata"]}
        return secrets.merge_texts(head | {key: value for key, value in read.items() if key not in head}), reading.unknown

    def _decode_error(self, why: str) -> StatusError:
        kind, version = self.served.kind, self.served.version
        return bad_request(f'{kind} in version "{version}" cannot be handled as a {kind}: {why}')

    def default(self, obj: Manifest) -> Manifest:
        """The object with the defaults of its kind."""
        return defaults.default(self._type, _deep_copy(obj))

    def finish(self, merged: Manifest) -> Manifest:
        """Decode and default the result of a server-side apply merge.

        Raises StatusError, with code 500 for invalid base64, which the schema accepts as a string.
        """
        try:
            return self.default(self.read(merged)[0])
        except Undecodable as error:
            said = str(error)
            wrong = self._conversion_error(merged, said) if said.startswith(go_base64.WRONG) else self._decode_error(said)
            raise wrong from None

    def _conversion_error(self, merged: Manifest, why: str) -> StatusError:
        metadata, group = merged.get("metadata") or {}, self.served.group
        kind = f"{group}/{self.served.version}, Kind={self.served.kind}"
        about = f"{metadata.get('namespace') or ''}/{metadata.get('name') or ''}; {kind}"
        said = f"unable to convert unstructured object to {kind}: error decoding from json: {why}"
        return StatusError(500, "", f"failed to convert new object ({about}) to proper version: {said}")

    # Preparing for storage

    def prepare_create(self, obj: Manifest, now: datetime) -> Manifest:
        """Prepare a new object: reset the status, set the generation, and apply the kind's own preparation."""
        new = self._storage_form(obj)
        if self.kind.counted and self.kind.generation:
            new["metadata"]["generation"] = self.kind.generation
        if self.kind.status and not self.kind.status_at_once:
            self._reset_status(new)
        self.kind.make(new, now)
        return new

    def prepare_update(self, new: Manifest, old: Manifest) -> Manifest:
        """Prepare an update: keep the old status, and increment the generation if a counted field changed."""
        new = _with_system_fields(self._storage_form(new), old)
        if self.kind.status:
            _copy_field(new, old, "status")
        self.kind.mend(new, old)
        if any(_at(new, path) != _at(old, path) for path in self.kind.counted):
            new["metadata"]["generation"] = old["metadata"].get("generation", 0) + 1
        return new

    def prepare_status(self, new: Manifest, old: Manifest) -> Manifest:
        """Prepare a status update: keep the old spec and the metadata fields in `status_leaves`."""
        new = _with_system_fields(self._storage_form(new), old)
        _copy_field(new, old, "spec")
        for each in self.kind.status_leaves:
            _copy_field(new["metadata"], old["metadata"], each)
        self.kind.mend_status(new, old)
        return new

    def _storage_form(self, obj: Manifest) -> Manifest:
        """Return a copy in the storage form."""
        read: Manifest = codec.codec(self._type).read(obj, None, Reading(storing=True))
        return read

    def admit(self, obj: Manifest, others: Callable[[str], Iterable[Manifest]]) -> Manifest:
        """Apply the admission plugins to a new object. `others` returns all objects of a resource.

        Call this before `prepare_create`. Raises StatusError 403.
        """
        return plugins.admit(self.served.resource, obj, others)

    def allot(self, new: Manifest, old: Manifest | None, others: Callable[[], Iterable[Manifest]]) -> Manifest:
        """Allocate the addresses and ports of a Service. `others` returns all objects of the kind.

        Call this after `prepare_create` or `prepare_update`. Raises StatusError 422 if one is already in use.
        """
        return services.allot(new, old, others()) if self.served.resource == "services" else new

    def _reset_status(self, obj: Manifest) -> None:
        """Set the status to its Go zero value."""
        member = codec.codec(self._type)
        assert isinstance(member, codec.StructType)  # noqa: S101 - kinds are structs
        obj.pop("status", None)
        zero = member.zero().get("status")
        if zero is not None:
            obj["status"] = zero

    # Validation

    def validate(self, obj: Manifest) -> list[Cause]:
        """Validate a new object. The path segment rule for all kinds is checked only if the kind's own rules pass."""
        own = [*self._metadata(obj), *self.kind.check(obj)]
        return own or list(metadata.path(obj))

    def validate_update(self, new: Manifest, old: Manifest) -> list[Cause]:
        """Validate an update. Each cause is reported once, although the real server repeats some."""
        common = metadata.check(new, namespaced=self.served.namespaced, name=names.path_segment)
        check = self.kind.check_update
        own = [*metadata.standard_finalizers(new), *self.kind.check(new)] if check is None else check(new, old)
        return list(dict.fromkeys([*common, *metadata.check_update(new, old), *own]))

    def validate_status(self, new: Manifest, old: Manifest) -> list[Cause]:
        """Validate a status update."""
        common = metadata.check(new, namespaced=self.served.namespaced, name=names.path_segment)
        return list(dict.fromkeys([*common, *metadata.check_update(new, old)]))

    def _metadata(self, obj: Manifest) -> Iterable[Cause]:
        yield from metadata.check(obj, namespaced=self.served.namespaced, name=self.kind.name)
        yield from metadata.standard_finalizers(obj)

    def warnings(self, new: Manifest, old: Manifest | None = None) -> list[str]:
        """Return the warnings for an accepted object, after `prepare_create` or `prepare_update`."""
        return warnings.warnings(self.served.resource, new, old)

    # Tables

    def row(self, obj: Manifest, now: datetime) -> list[Any]:
        """The cells of an object in a Table, one for each of `served.columns`."""
        return rows.row(self.served.resource, obj, now)


_CUSTOM = BuiltinKind(counted=("",), status=True, status_leaves=ALL_METADATA, unconditional=False)


class Custom(Strategy):
    """The strategy of a custom resource."""

    @property
    def selectable(self) -> tuple[str, ...]:
        """The selectable fields of the CRD."""
        return self.served.selectable

    @cached_property
    def reset(self) -> dict[str, FieldSet]:
        """The reset fields. There are none without the status subresource."""
        return super().reset if self._has_status else {}

    @property
    def _has_status(self) -> bool:
        return "status" in self.served.subresources

    def read(self, obj: Manifest, reading: Reading | None = None) -> tuple[Manifest, list[str]]:
        """Prune unknown fields, and decode the metadata as ObjectMeta."""
        reading = reading or Reading()
        reading.storing = True  # an empty managedFields list counts as absent here
        given = obj.get("metadata")
        read = {} if given is None else codec.codec(customs.OBJECT_META).read(given, (None, "", "", "metadata"), reading)
        if reading.mismatch:
            raise Undecodable(reading.mismatch)
        pruned, unknown = structural.prune(self.served.schema, obj | {"metadata": read})
        head = {"apiVersion": self.served.api_version, "kind": self.served.kind}
        whole = customs.coerced(self.served.schema, pruned | head)
        return whole, sorted([*reading.unknown, *unknown])

    def finish(self, merged: Manifest) -> Manifest:
        """Prune and default the object. Nulls are kept, and validation rejects those that the schema does not allow."""
        return structural.default(self.served.schema, self.decode(merged)[0])

    def default(self, obj: Manifest) -> Manifest:
        """Drop the nulls that the schema does not allow, and apply its defaults."""
        return structural.default(self.served.schema, structural.drop_nulls(self.served.schema, obj))

    def prepare_create(self, obj: Manifest, now: datetime) -> Manifest:
        """Set generation 1.

        With the status subresource, reset the status to its default, which a real server adds on each read.
        """
        del now
        new = obj | {"metadata": obj["metadata"] | {"generation": 1}}
        return structural.default(self.served.schema, _without(new, "status")) if self._has_status else new

    def prepare_update(self, new: Manifest, old: Manifest) -> Manifest:
        """Increment the generation for any change outside of metadata, and outside of the status if that is a subresource."""
        new = _with_system_fields(new | {"metadata": dict(new["metadata"])}, old)
        if self._has_status:
            _copy_field(new, old, "status")
        if not customs.alike(_without(new, "metadata"), _without(old, "metadata")):
            new["metadata"]["generation"] = old["metadata"].get("generation", 0) + 1
        return new

    def prepare_status(self, new: Manifest, old: Manifest) -> Manifest:
        """Take only the status, managedFields and resourceVersion from the new object."""
        prepared = old | {"metadata": dict(old["metadata"])}
        _copy_field(prepared, new, "status")
        _copy_field(prepared["metadata"], new["metadata"], "managedFields")
        _copy_field(prepared["metadata"], new["metadata"], "resourceVersion")
        return prepared

    def validate(self, obj: Manifest) -> list[Cause]:
        """Validate the metadata, the schema and its rules."""
        found = list(metadata.check(obj, namespaced=self.served.namespaced, name=names.subdomain))
        return self._validate_schema(found, obj, None, "")

    def validate_update(self, new: Manifest, old: Manifest) -> list[Cause]:
        """Validate the metadata, the schema and its rules, including transition rules."""
        return self._validate_schema(self._common(new, old), new, old, "")

    def validate_status(self, new: Manifest, old: Manifest) -> list[Cause]:
        """Like `validate_update`, but only the status is validated against the schema."""
        return self._validate_schema(self._common(new, old), new, old, "status")

    def _common(self, new: Manifest, old: Manifest) -> list[Cause]:
        common = metadata.check(new, namespaced=self.served.namespaced, name=names.path_segment)
        return [*common, *metadata.check_update(new, old)]

    def _validate_schema(self, before: list[Cause], obj: Manifest, old: Manifest | None, subresource: str) -> list[Cause]:
        served = self.served
        found = structural.validate(served.schema, obj, old, subresource=subresource, scale=served.scale, before=before)
        return list(dict.fromkeys(found))

    def row(self, obj: Manifest, now: datetime) -> list[Any]:
        """Return the name and the values of the CRD's printer columns."""
        return tables.custom(self.served.columns, obj, now)


def _patch_error(shown: str, why: str) -> StatusError:
    return invalid(ObjectName("", ""), [causes.invalid("patch", shown, why)])


def _deep_copy(obj: Manifest) -> Manifest:
    copy: Manifest = orjson.loads(orjson.dumps(obj))
    return copy


def _without(obj: Manifest, field: str) -> Manifest:
    return {key: value for key, value in obj.items() if key != field}


def _copy_field(new: Manifest, old: Manifest, field: str) -> None:
    """Copy a field from `old` to `new`, or delete it if `old` lacks it."""
    if field in old:
        new[field] = old[field]
    else:
        new.pop(field, None)


def _at(obj: Manifest, path: str) -> Any:
    if not path:
        return {key: value for key, value in obj.items() if key != "metadata"}
    value: Any = obj
    for step in path.split("."):
        value = value.get(step) if isinstance(value, dict) else None
    return value


_SYSTEM = ("creationTimestamp", "deletionTimestamp", "generation")


def _with_system_fields(new: Manifest, old: Manifest) -> Manifest:
    """Restore the fields that a client cannot change: the creation and deletion times, the generation, and a missing uid."""
    for each in _SYSTEM:
        _copy_field(new["metadata"], old["metadata"], each)
    new["metadata"].setdefault("uid", old["metadata"].get("uid", ""))
    if "deletionGracePeriodSeconds" in old["metadata"]:
        new["metadata"].setdefault("deletionGracePeriodSeconds", old["metadata"]["deletionGracePeriodSeconds"])
    return new
