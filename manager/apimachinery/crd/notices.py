"""Produces the warnings that the server returns when it accepts a CRD or a custom resource."""

from collections.abc import Iterator, Mapping
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.crd import formats
from copyhold.manager.apimachinery.kinds.names import qualified
from copyhold.manager.apimachinery.meta.causes import quote
from copyhold.manager.apimachinery.meta.served import Served

DEFINITIONS = "customresourcedefinitions.apiextensions.k8s.io"
STANDARD = frozenset(("orphan", "foregroundDeletion", "kubernetes"))
ADVICE = "to avoid accidental conflicts with other finalizer writers"

_NUMERIC = {"integer": ("int32", "int64"), "number": ("float", "double")}


def notices(served: Served, new: Manifest, old: Manifest | None = None) -> list[str]:
    """Return the texts of the Warning headers. For an update, only new problems are reported."""
    if served.custom:
        return list(_finalizers(new, old))
    if served.resource == DEFINITIONS:
        known = set(_formats(old["spec"])) if old is not None else set()
        return [f"unrecognized format {quote(each)}" for each in _formats(new["spec"]) if each not in known]
    return []


def _finalizers(new: Manifest, old: Manifest | None) -> Iterator[str]:
    before = ((old or {}).get("metadata") or {}).get("finalizers") or ()
    for name in sorted(set(new["metadata"].get("finalizers") or ()) - set(before)):
        place = f"metadata.finalizers: {quote(name)}"
        yield from (f"{place}: {problem}" for problem in qualified(name))
        if "/" not in name and name not in STANDARD:
            path = " including a path (/)" if "." in name else ""
            yield f"{place}: prefer a domain-qualified finalizer name{path} {ADVICE}"


def _formats(spec: Manifest) -> Iterator[str]:
    """Yield each occurrence of an unknown format. A schema that all versions share is read once."""
    schemas = [(version.get("schema") or {}).get("openAPIV3Schema") for version in spec.get("versions") or ()]
    shared = schemas[:1] if all(schema == schemas[0] for schema in schemas) else schemas
    for schema in shared:
        if schema is not None:
            yield from _unknown_formats(schema)


def _unknown_formats(raw: Mapping[str, Any]) -> Iterator[str]:
    form, kind = raw.get("format") or "", raw.get("type") or ""
    if form and not (formats.known(form) if kind in ("", "string") else form in _NUMERIC.get(kind, ())):
        yield form
    for below in _children(raw):
        yield from _unknown_formats(below)


def _children(raw: Mapping[str, Any]) -> Iterator[Mapping[str, Any]]:
    """Yield the child schemas in the server's order."""
    for word in ("items", "allOf", "anyOf", "oneOf", "not", "properties", "additionalProperties"):
        match raw.get(word):
            case list() as several:
                yield from several
            case dict() as named if word == "properties":
                yield from named.values()
            case dict() as one:
                yield one
