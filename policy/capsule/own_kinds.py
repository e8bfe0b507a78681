"""Finds Capsule's own kinds among the objects that a converted manifest renders. They stop working without Capsule."""

import re
from collections.abc import Iterator

from copyhold.apis.meta import Manifest, Ref, text_at
from copyhold.policy.capsule.permit_kinds import GROUPS, permit_kind

_API_VERSION = re.compile(rf"""\bapiVersion["']?\s*:\s*["']?((?:{"|".join(map(re.escape, GROUPS))})/\w+)""")
_REMEDY = "keep Capsule installed, or replace it before you uninstall Capsule"


def object_warnings(item: Manifest) -> Iterator[str]:
    """The warning for a target, or for the source of a copy, if it has a kind of Capsule."""
    ref = Ref.of({name: text_at(item, name) for name in ("apiVersion", "kind")})
    if kind := permit_kind(ref):
        yield f"stays a {kind} of Capsule, which Copyhold's permits do not use: convert it separately"
    elif ref.group in GROUPS:
        yield f"stays a {ref.kind} of Capsule, which works only while Capsule runs: {_REMEDY}"


def template_warnings(text: str) -> Iterator[str]:
    """The same for a template. It is not rendered, so an `apiVersion` that it computes is not found."""
    for api_version in dict.fromkeys(_API_VERSION.findall(text)):
        yield f"names a kind of {api_version}, which works only while Capsule runs: {_REMEDY}"
