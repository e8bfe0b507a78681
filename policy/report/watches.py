"""The messages about targets and sources that the controller may not watch.

Without a watch, a change is noticed only at the next resync. `argument` is the parent as `copyhold rbac` takes it.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from copyhold.policy.read.denials import see_rbac
from copyhold.policy.wording.lists import some

_ALL_SECRETS = "set the chart value watch.secrets to true"
_GRANT_KIND = 'grant it list and watch with a ClusterRole labelled rbac.copyhold.dev/aggregate-to-watch: "true"'


class PolledSource(NamedTuple):
    """A source without a watch."""

    title: str
    is_secret: bool
    is_named: bool  # the spec names it, instead of selecting it by labels


def describe_targets(plurals: Sequence[str], argument: str) -> Iterator[str]:
    """What waits for the resync if the targets of these kinds have no watch. `argument` names the parent."""
    effect = "so only the repair of a changed or deleted target waits for the resync"
    if kinds := [plural for plural in plurals if plural != "secrets"]:
        yield f"the controller may not watch all {', '.join(kinds)}, {effect}: {_GRANT_KIND}{see_rbac(argument)}"
    if "secrets" in plurals:
        yield f"the controller may not watch all secrets, {effect}: accept that, or {_ALL_SECRETS}"


def describe_sources(sources: Sequence[PolledSource], argument: str) -> Iterator[str]:
    """The remedy for each class of sources. No generated role lets the controller list all Secrets of a namespace."""
    by_name = "if the spec has their literal names and namespaces, grant it list and watch on them"
    remedies: dict[str, list[str]] = {}
    for source in sorted(sources):
        if not source.is_secret:
            remedy = f"{_GRANT_KIND}{see_rbac(argument)}"
        elif source.is_named:
            remedy = f"{by_name}{see_rbac(argument)}; otherwise, {_ALL_SECRETS}"
        else:
            remedy = f"name each Secret instead of selecting it, or {_ALL_SECRETS}"
        remedies.setdefault(remedy, []).append(source.title)
    for remedy, titles in remedies.items():
        yield f"the controller may not watch the sources {some(titles)}, so a change arrives only at the resync: {remedy}"
