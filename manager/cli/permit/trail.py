"""Verifies and formats a permit's audit trail: each transition, whether it is intact, and any other verification failures."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from apis.meta import Manifest
from apis.problems import Problem
from manager.cli.permit.describe import StyledLine
from manager.cli.permit.export import keys_in, keys_place, read_public_keys
from manager.kube.interfaces import ClusterReader
from manager.permits.signing.verify import Finding, FindingPart, check, key_ids
from manager.permits.status import place_of, status_of, who


@dataclass(frozen=True, slots=True)
class TrailReport:
    """What a check came to. `broken` names the permit and the first broken link; empty when everything is proved."""

    lines: tuple[StyledLine, ...]
    broken: str


async def trail(reader: ClusterReader, permit: Manifest, keys_namespace: str) -> tuple[StyledLine, ...]:
    """The trail, checked with the public keys of the cluster when they can be read."""
    if not status_of(permit).get("transitions"):
        return ()
    try:
        public = keys_in([await read_public_keys(reader, keys_namespace)], keys_place(keys_namespace))
    except Problem as problem:
        return (
            StyledLine("trail", "bold"),
            *_links(permit, {}, "not checked"),
            StyledLine(f"  not checked: {problem}", "yellow"),
        )
    return verdict(permit, public).lines


def verdict(permit: Manifest, public: Mapping[str, bytes], *, known: str = "") -> TrailReport:
    """Check a permit; `known` is the hash of a transition that must be in its trail. Pure."""
    # A broken trail comes first: nothing that it says proves anything.
    findings = sorted(check(permit, public, known=known), key=lambda each: each.part != FindingPart.TRAIL)
    broken = next((each.index for each in findings if each.part == FindingPart.TRAIL), None)
    count = len(_transitions(permit))
    words = {index: "ok" if broken is None or index < broken else "BROKEN" if index == broken else "-" for index in range(count)}
    lines = (StyledLine("trail", "bold"), *_links(permit, words, "-"), *_summary(permit, findings))
    return TrailReport(lines, f"{place_of(permit)}: {findings[0]}" if findings else "")


def _transitions(permit: Manifest) -> Sequence[Manifest]:
    found = status_of(permit).get("transitions")
    return found if isinstance(found, list) else ()


_STYLES: Mapping[str, str] = {"ok": "green", "BROKEN": "bold red"}


def _links(permit: Manifest, words: Mapping[int, str], other: str) -> Iterator[StyledLine]:
    for index, one in enumerate(_transitions(permit)):
        word = words.get(index, other)
        yield StyledLine(f"  {index:<3} {word:<7} {describe_transition(one)}", _STYLES.get(word, "dim"))


def describe_transition(transition: object) -> str:
    """One transition as a sentence. An archive may hold anything in its place."""
    if not isinstance(transition, dict):
        return "no transition"
    message = f": {transition['message']}" if transition.get("message") else ""
    by = who(transition["actor"] if isinstance(transition.get("actor"), dict) else None)
    return f"{transition.get('timestamp', '')} {transition.get('type', '')} by {by}: {transition.get('reason', '')}{message}"


def _summary(permit: Manifest, findings: Sequence[Finding]) -> Iterator[StyledLine]:
    if findings:
        yield from (StyledLine(f"  {each.part}: {each}", "bold red") for each in findings)
        return
    last = (_transitions(permit) or [{}])[-1]
    keys = ", ".join(sorted(key_ids(permit))) or "none"
    yield StyledLine(
        f"  proved: {len(_transitions(permit))} transitions, the last is {last.get('hash', '-')}; keys {keys}", "green"
    )
