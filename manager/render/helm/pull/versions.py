"""Selects a chart version as helm does."""

from collections.abc import Iterable

from copyhold.manager.render import versions
from copyhold.manager.render.helm.pull.errors import InvalidChart
from copyhold.manager.render.versions import Improper, Version


def choose(wanted: str, offered: Iterable[str]) -> str | None:
    """Return `wanted` if it is offered, or else the highest version that satisfies it, or None.

    An empty `wanted` matches every version that is not a pre-release. Raises InvalidChart if `wanted` is neither a version nor a
    constraint.
    """
    texts = list(offered)
    if wanted and wanted in texts:
        return wanted
    try:
        constraints = versions.constraints(wanted or "*")
    except Improper:
        raise InvalidChart(f"version {wanted!r} is neither a version (1.2.3) nor a constraint (~1.2)") from None
    best: tuple[Version, str] | None = None
    for text in texts:
        found = _version(text)
        if found is None or not versions.holds_for_helm(constraints, found):
            continue
        if best is None or versions.compare(found, best[0]) > 0:
            best = found, text
    return best[1] if best else None


def _version(text: str) -> Version | None:
    try:
        return versions.version(text) if len(text) <= 256 else None
    except Improper:  # skip an invalid version; the others may be valid
        return None
