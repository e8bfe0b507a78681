"""Selects a chart version as helm does."""

from collections.abc import Iterable

from manager.render.gotemplate.sprig import versions
from manager.render.gotemplate.sprig.versions import Improper, Version
from manager.render.helm.pull.errors import InvalidChart


def choose(wanted: str, offered: Iterable[str]) -> str | None:
    """The text itself if it is offered, else the highest version that satisfies it; an empty one is satisfied by all that are
    no pre-releases. None: there is no such version. Raises Unfit when it is neither a version nor a constraint.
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
    except Improper:  # one of many: the others are looked at
        return None
