"""Warns about fields that a kind does not define. The API server prunes them, so they have no effect."""

from collections.abc import Iterator
from functools import cache

from copyhold.apis.crd import crd
from copyhold.apis.intent import Family
from copyhold.apis.kind import Kind, Parent, find
from copyhold.apis.meta import Manifest, Ref
from copyhold.manager.apimachinery.crd.structural import from_crd_version, prune
from copyhold.manager.apimachinery.meta.schema import Schema
from copyhold.manager.controller.cache import Cache


def unknown_fields(parent: Parent) -> Iterator[str]:
    """A note for each unknown field of a parent. Only a parent from a file can have any.

    The native kinds need no note, because they report unknown fields as errors.
    """
    if parent.kind.family is not Family.NATIVE:
        yield from _notes(parent.kind, parent.object, str(parent))


def unknown_template_fields(parent: Parent, cache: Cache) -> Iterator[str]:
    """A note for each unknown field of the Templates that a parent names. Raises Invalid if the parent is invalid."""
    for ref in {group.instance.template for group in parent.intent().groups if group.instance is not None}:
        template, kind = cache.template(ref), find(ref.group, ref.kind)
        if template is not None and kind is not None:
            yield from _notes(kind, template, kind.title(template))


def _notes(kind: Kind, manifest: Manifest, title: str) -> Iterator[str]:
    _, unknown = prune(_schema(kind), {name: value for name, value in manifest.items() if name != "status"})
    for place in unknown:
        yield f"{title}: {place}: {Ref.of(manifest).kind} has no such field, so the API server drops it: correct its name"


@cache
def _schema(kind: Kind) -> Schema:
    return from_crd_version(crd(kind)["spec"]["versions"][0])
