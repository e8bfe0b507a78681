"""Verifies and formats a permit's audit trail: each transition, whether it is intact, and any other verification failures."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from apis.meta import Manifest
from apis.problems import Invalid, Problem
from apis.reasons import Reason
from manager.cli.permit.describe import StyledLine
from manager.cli.permit.export import Line, keys_in, keys_place, permit_in, read_public_keys
from manager.kube.interfaces import ClusterReader
from manager.permits.signing.verify import Finding, FindingPart, check, key_ids
from manager.permits.status import place_of, status_of, who
from policy.plan.failures import counted


@dataclass(frozen=True, slots=True)
class TrailReport:
    """The result of a verification. `broken` names the permit and its first error, and is empty if there is none."""

    lines: tuple[StyledLine, ...]
    broken: str


async def trail(reader: ClusterReader, permit: Manifest, keys_namespace: str) -> tuple[StyledLine, ...]:
    """Format the audit trail, and verify it if the cluster's public keys can be read."""
    if not status_of(permit).get("transitions"):
        return ()
    try:
        public = await cluster_keys(reader, keys_namespace)
    except Problem as problem:
        return (
            StyledLine("audit trail", "bold"),
            *_entry_lines(permit, {}, "not checked"),
            StyledLine(f"  not checked: {problem}", "yellow"),
        )
    return verdict(permit, public).lines


async def cluster_keys(reader: ClusterReader, keys_namespace: str) -> Mapping[str, bytes]:
    """The cluster's public keys by ID. Raises a Problem if they cannot be read."""
    return keys_in([await read_public_keys(reader, keys_namespace)], keys_place(keys_namespace))


def check_entries(permit: Manifest, public: Mapping[str, bytes], *, known: str = "") -> tuple[list[Finding], dict[int, str]]:
    """The verification errors, and `ok`, `BROKEN` or `-` for each entry of the audit trail. Pure."""
    # An error in the audit trail comes first, because the other checks depend on the trail.
    findings = sorted(check(permit, public, known=known), key=lambda each: each.part != FindingPart.TRAIL)
    broken = next((each.index for each in findings if each.part == FindingPart.TRAIL), None)
    count = len(_transitions(permit))
    words = {index: "ok" if broken is None or index < broken else "BROKEN" if index == broken else "-" for index in range(count)}
    return findings, words


def verdict(permit: Manifest, public: Mapping[str, bytes], *, known: str = "") -> TrailReport:
    """Verify a permit. `known` is the hash of a transition that must be in its audit trail. Pure."""
    findings, words = check_entries(permit, public, known=known)
    lines = (StyledLine("audit trail", "bold"), *_entry_lines(permit, words, "-"), *_summary(permit, findings))
    return TrailReport(lines, f"{place_of(permit)}: {findings[0]}" if findings else "")


def verdict_of_lines(lines: Sequence[Line], public: Mapping[str, bytes], *, known: str = "") -> TrailReport:
    """Check the permit on each line. `known` is the hash of a transition that must be in one of the trails. Pure."""
    shown: list[StyledLine] = []
    failed: list[str] = []
    hashes: set[str] = set()
    for line in lines:
        try:
            permit = _verified_permit(line, public)
        except Invalid as problem:
            failed.append(str(problem))
            shown.append(StyledLine(f"BROKEN  {problem}", _STYLES["BROKEN"]))
        else:
            hashes.update(each["hash"] for each in _transitions(permit))
            shown.append(
                StyledLine(f"ok      line {line.number}: {place_of(permit)}: {_describe_verified(permit)}", _STYLES["ok"])
            )
    if failed:
        return TrailReport(tuple(shown), f"{len(failed)} of {len(lines)} lines failed; the first is {failed[0]}")
    if known and known not in hashes:
        return TrailReport(tuple(shown), f"no permit has the transition {known}: a line or the end of an audit trail is missing")
    return TrailReport((*shown, StyledLine(f"proved: all {len(lines)} lines", "green")), "")


def _verified_permit(line: Line, public: Mapping[str, bytes]) -> Manifest:
    """The permit on a line. Raises Invalid if there is none, or if it does not verify."""
    where = f"line {line.number}"
    if line.objects is None:
        raise Invalid(Reason.INVALID, f"{where}: it is not JSON")
    permit = permit_in(line.objects, where)
    if broken := verdict(permit, public).broken:
        raise Invalid(Reason.INVALID, f"{where}: ResourcePermit {broken}")
    return permit


def _transitions(permit: Manifest) -> Sequence[Manifest]:
    found = status_of(permit).get("transitions")
    return found if isinstance(found, list) else ()


_STYLES: Mapping[str, str] = {"ok": "green", "BROKEN": "bold red"}


def _entry_lines(permit: Manifest, words: Mapping[int, str], other: str) -> Iterator[StyledLine]:
    for index, one in enumerate(_transitions(permit)):
        word = words.get(index, other)
        yield StyledLine(f"  {index:<3} {word:<7} {describe_transition(one)}", _STYLES.get(word, "dim"))


def describe_transition(transition: object) -> str:
    """Format a transition as one line. It may be any value, because it can come from an archive file."""
    if not isinstance(transition, dict):
        return "no transition"
    message = f": {transition['message']}" if transition.get("message") else ""
    by = who(transition["actor"] if isinstance(transition.get("actor"), dict) else None)
    return f"{transition.get('timestamp', '')} {transition.get('type', '')} by {by}: {transition.get('reason', '')}{message}"


def _summary(permit: Manifest, findings: Sequence[Finding]) -> Iterator[StyledLine]:
    if findings:
        yield from (StyledLine(f"  {each.part}: {each}", "bold red") for each in findings)
        return
    yield StyledLine(f"  proved: {_describe_verified(permit)}", "green")


def _describe_verified(permit: Manifest) -> str:
    last = (_transitions(permit) or [{}])[-1]
    keys = ", ".join(sorted(key_ids(permit))) or "none"
    return f"{counted(len(_transitions(permit)), 'transition')}, the last is {last.get('hash', '-')}; keys {keys}"
