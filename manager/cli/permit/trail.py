"""Verifies and formats a permit's audit trail: each transition, whether it is intact, and any other verification failures."""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.cli.permit.describe import StyledLine
from copyhold.manager.client.permits.export import Line, permit_in
from copyhold.manager.client.permits.trail import check_entries, cluster_keys, describe_transition, transitions_of
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.permits.signing.verify import Finding, key_ids
from copyhold.manager.permits.status import place_of, status_of
from copyhold.policy.wording.lists import counted


@value_class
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


def verdict(permit: Manifest, public: Mapping[str, bytes], *, known: str = "") -> TrailReport:
    """Verify a permit. `known` is the hash of a transition that must be in its audit trail. Pure."""
    findings, words = check_entries(permit, public, known=known)
    lines = (StyledLine("audit trail", "bold"), *_entry_lines(permit, words, "-"), *_summary(permit, findings))
    return TrailReport(lines, f"{place_of(permit)}: {findings[0]}" if findings else "")


class LineVerdicts:
    """Checks the permit on each line while the results are printed. `broken` is known after the last result."""

    def __init__(self) -> None:
        self.broken = ""

    def of(self, lines: Iterable[Line], public: Mapping[str, bytes], *, known: str = "") -> Iterator[StyledLine]:
        """`known` is the hash of a transition that must be in one of the trails."""
        count, failures, first, is_missing = 0, 0, "", bool(known)
        for line in lines:
            count += 1
            try:
                permit = _verified_permit(line, public)
            except Invalid as problem:
                failures, first = failures + 1, first or str(problem)
                yield StyledLine(f"BROKEN  {problem}", _STYLES["BROKEN"])
            else:
                is_missing = is_missing and all(each["hash"] != known for each in transitions_of(permit))
                yield StyledLine(f"ok      line {line.number}: {place_of(permit)}: {_describe_verified(permit)}", _STYLES["ok"])
        if failures:
            self.broken = f"{failures} of {count} lines failed; the first is {first}"
        elif is_missing:
            self.broken = f"no permit has the transition {known}: a line or the end of an audit trail is missing"
        else:
            yield StyledLine(f"proved: all {count} lines", "green")


def _verified_permit(line: Line, public: Mapping[str, bytes]) -> Manifest:
    """The permit on a line. Raises Invalid if there is none, or if it does not verify."""
    where = f"line {line.number}"
    if line.objects is None:
        raise Invalid(Reason.INVALID, f"{where}: it is not JSON")
    permit = permit_in(line.objects, where)
    if broken := verdict(permit, public).broken:
        raise Invalid(Reason.INVALID, f"{where}: ResourcePermit {broken}")
    return permit


_STYLES: Mapping[str, str] = {"ok": "green", "BROKEN": "bold red"}


def _entry_lines(permit: Manifest, words: Mapping[int, str], other: str) -> Iterator[StyledLine]:
    for index, one in enumerate(transitions_of(permit)):
        word = words.get(index, other)
        yield StyledLine(f"  {index:<3} {word:<7} {describe_transition(one)}", _STYLES.get(word, "dim"))


def _summary(permit: Manifest, findings: Sequence[Finding]) -> Iterator[StyledLine]:
    if findings:
        yield from (StyledLine(f"  {each.part}: {each}", "bold red") for each in findings)
        return
    yield StyledLine(f"  proved: {_describe_verified(permit)}", "green")


def _describe_verified(permit: Manifest) -> str:
    last = (transitions_of(permit) or [{}])[-1]
    keys = ", ".join(sorted(key_ids(permit))) or "none"
    return f"{counted(len(transitions_of(permit)), 'transition')}, the last is {last.get('hash', '-')}; keys {keys}"
