"""Decides whether a follow-up may keep the snapshot of the extended permit, although it is rendered with a newer context.

The template is rendered for the follow-up, and again for a slightly different request. A value that differs between these two,
such as a password or a timestamp, belongs to one request, and may be kept. Every other value must be the one that is stored.
"""

from collections.abc import Callable, Sequence
from datetime import timedelta

from copyhold.apis.meta import Manifest, Ref
from copyhold.policy.kube.contents import grants_access
from copyhold.policy.kube.timestamps import format_time, parse_time

TIME_SHIFT = timedelta(weeks=57, seconds=61)
"""It changes the date and the minute that a template prints, but not the weekday on which it may decide."""


def varied_variables(variables: Manifest) -> Manifest:
    """The variables of another request by the same user. Each text contains the real one, so a search still finds it."""
    request, parent = variables["request"], variables["parent"]
    time = format_time(parse_time(request["timestamp"]) + TIME_SHIFT)
    metadata = parent["metadata"] | {field: f"x{parent['metadata'][field]}x" for field in ("name", "uid")}
    return variables | {
        "request": request | {"timestamp": time, "reason": f"x{request['reason']}x"},
        "parent": parent | {"metadata": metadata | {"creationTimestamp": time}},
    }


def is_still_rendered(stored: Sequence[Manifest], rendered: Sequence[Manifest], varied: Sequence[Manifest]) -> bool:
    """Whether a new request would get the stored targets. `varied` are the targets for `varied_variables`.

    The content of a role or a binding may differ only in the names of the permit's own targets.
    """
    if [Ref.of(target).key[:3] for target in stored] != [Ref.of(target).key[:3] for target in rendered]:
        return False
    names = [(Ref.of(old).name, Ref.of(new).name) for old, new in zip(stored, rendered, strict=True)]

    def is_kept(old: Manifest, new: Manifest, other: Manifest) -> bool:
        content = old | {"metadata": new["metadata"]}
        if grants_access(Ref.of(new).key) and not _matches(content, new, other, lambda *pair: pair in names):
            return False
        return _matches(old, new, other, lambda *_: True)

    return all(map(is_kept, stored, rendered, varied if len(varied) == len(rendered) else rendered, strict=True))


def _matches(old: object, new: object, other: object, may_vary: Callable[[object, object], bool]) -> bool:
    if isinstance(old, dict) and isinstance(new, dict) and isinstance(other, dict):
        return all(_matches(old.get(key), new.get(key), other.get(key), may_vary) for key in old.keys() | new.keys())
    if isinstance(old, list) and isinstance(new, list) and isinstance(other, list):
        is_aligned = len(old) == len(new) == len(other)
        return all(_matches(*values, may_vary) for values in zip(old, new, other, strict=True)) if is_aligned else old == new
    return old == new or (new != other and may_vary(old, new))
