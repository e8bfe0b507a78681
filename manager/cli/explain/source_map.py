"""Locates a target's field in its Template: the unsubstituted field in `resources.manifests`, or the line of a Go template."""

import json
from typing import Any

from copyhold.apis.intent import Family
from copyhold.apis.kind import find
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.render.rendering import Rendering
from copyhold.manager.render.documents import Document, Origin
from copyhold.manager.render.lines import line_of
from copyhold.policy.kube.deep_json import expanded
from copyhold.policy.ssa.fields import Path, at, step, steps
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.ssa.payload import Desired


@value_class
class SourceLocation:
    """A location in a Template, such as `manifests[0].data.colour` or `gotemplate, line 7`. `text` is empty for a Secret."""

    place: str
    text: str = ""


def locate(rendering: Rendering, desired: Desired, path: Path) -> SourceLocation | None:
    """The location in the Template that renders the field or a map around it, or None if that is unknown."""
    found = ((made, one) for made in rendering.instances.values() for one in made.documents if _is_document_of(one, desired))
    made, document = next(found, (None, None))
    if made is None or document is None or not path:
        return None
    if not is_secret(desired.manifest):
        return _place(made, document, path)
    place = _place(made, document, path) or _place(made, document, ("stringData", *path[1:]))
    return None if place is None else SourceLocation(place.place)


def _place(made: RenderedInstance, document: Document, path: Path) -> SourceLocation | None:
    return _line(made, document.origin, path) if document.origin is not None else _field(made, document.source, path)


def _is_document_of(document: Document, desired: Desired) -> bool:
    ref, key = Ref.of(document.manifest), desired.key
    return (ref.group, ref.kind, ref.name) == (key.group, key.kind, key.name) and ref.namespace in ("", key.namespace)


def _field(made: RenderedInstance, source: str, path: Path) -> SourceLocation | None:
    """Locate a field in a manifest. `source` is a path below `resources`. A string above the field may render a map with it."""
    resources = made.template.get("resources") or {}
    for length in range(len(path), 0, -1):
        text = at(resources, (*steps(source), *path[:length]))
        if text is not None:
            return (
                SourceLocation(source + _format_path(path[:length]), _text(text))
                if length == len(path) or isinstance(text, str)
                else None
            )
    return None


def _line(made: RenderedInstance, origin: Origin, path: Path) -> SourceLocation | None:
    begins = line_of(origin.text, origin.position, path)
    if begins is None or begins > len(origin.text.lines):
        return None
    number = origin.text.lines[begins - 1]
    return SourceLocation(f"gotemplate, line {number}", _source(made.template).split("\n")[number - 1].strip())


def _source(template: Manifest) -> str:
    kind = find(Ref.of(template).group, Ref.of(template).kind)
    place = "spec" if kind is not None and kind.family is Family.V2 else "resources"
    text: str = template[place]["gotemplate"]
    return text


def _format_path(path: Path) -> str:
    return "".join(f"[{part}]" if part.isdecimal() or "=" in part else step(part) for part in path)


def _text(value: Any) -> str:
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False, default=expanded)
