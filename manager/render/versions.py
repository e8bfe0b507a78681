"""Parses and compares semantic versions and constraints as sprig's library does (Masterminds/semver v3.3)."""

from collections.abc import Callable
from dataclasses import replace

import re2  # type: ignore[import-untyped]

from copyhold.apis.values import value_class

LARGEST = (1 << 64) - 1
_TAILS = r"(-([0-9A-Za-z\-]+(?:\.[0-9A-Za-z\-]+)*))?(\+([0-9A-Za-z\-]+(?:\.[0-9A-Za-z\-]+)*))?"
_VERSION = re2.compile(r"v?([0-9]+)(\.[0-9]+)?(\.[0-9]+)?" + _TAILS)
_PATTERN = r"v?([0-9|x|X|\*]+)(\.[0-9|x|X|\*]+)?(\.[0-9|x|X|\*]+)?" + _TAILS
_OPERATOR = r"=||!=|>|<|>=|=>|<=|=<|~|~>|\^"
_ONE = re2.compile(rf"\s*({_OPERATOR})\s*{_PATTERN}\s*")
_EACH = re2.compile(rf"({_OPERATOR})\s*{_PATTERN}")
_RANGE = re2.compile(rf"\s*({_PATTERN})\s+-\s+({_PATTERN})\s*")
_ALL = re2.compile(rf"\s*({_OPERATOR})\s*{_PATTERN}\s*((?:\s+|,\s*)({_OPERATOR})\s*{_PATTERN}\s*)*")
_SEGMENT = re2.compile(r"[0-9A-Za-z\-]*")


class Improper(ValueError):
    """An invalid version or constraint."""


@value_class
class Version:
    """`major.minor.patch-pre+metadata`; `original` is the text that it was read from."""

    major: int
    minor: int
    patch: int
    pre: str = ""
    metadata: str = ""
    original: str = ""

    def __str__(self) -> str:
        text = f"{self.major}.{self.minor}.{self.patch}"
        return text + (f"-{self.pre}" if self.pre else "") + (f"+{self.metadata}" if self.metadata else "")


def version(text: str) -> Version:
    """Parse a version. Short forms such as `1` and `v1.2` are accepted. Raises Improper."""
    found = _VERSION.fullmatch(text) if text.isascii() else None
    if found is None:
        raise Improper("Invalid Semantic Version")
    major, minor, patch = (_number((found[group] or "0").removeprefix(".")) for group in (1, 2, 3))
    pre = found[5] or ""
    _check_pre(pre)
    return Version(major, minor, patch, pre, found[7] or "", text)


def next_major(of: Version) -> Version:
    """The next major version."""
    return Version(of.major + 1 & LARGEST, 0, 0)


def next_minor(of: Version) -> Version:
    """The next minor version."""
    return Version(of.major, of.minor + 1 & LARGEST, 0)


def next_patch(of: Version) -> Version:
    """The next patch version. For a pre-release, this is the release with the same numbers."""
    return Version(of.major, of.minor, of.patch if of.pre else of.patch + 1 & LARGEST)


def with_pre(of: Version, pre: str) -> Version:
    """Return the version with another pre-release. Raises Improper."""
    _check_pre(pre)
    return replace(of, pre=pre)


def with_metadata(of: Version, metadata: str) -> Version:
    """Return the version with other metadata. Raises Improper."""
    if not all(map(_SEGMENT.fullmatch, metadata.split("."))):
        raise Improper("Invalid Metadata string")
    return replace(of, metadata=metadata)


def _check_pre(pre: str) -> None:
    for part in pre.split("."):
        if not _SEGMENT.fullmatch(part):
            raise Improper("Invalid Prerelease string")
        if part.isdigit() and len(part) > 1 and part[0] == "0":
            raise Improper("Version segment starts with 0")


def _number(text: str) -> int:
    if not _fits(text):
        raise Improper(f'Error parsing version segment: strconv.ParseUint: parsing "{text}": value out of range')
    return int(text)


def _fits(digits: str) -> bool:
    return len(digits.lstrip("0")) <= 20 and int(digits) <= LARGEST


def compare(left: Version, right: Version) -> int:
    """Return -1, 0 or 1 by SemVer precedence, which ignores metadata."""
    ours, theirs = (left.major, left.minor, left.patch), (right.major, right.minor, right.patch)
    if ours != theirs:
        return 1 if ours > theirs else -1
    if left.pre == right.pre:
        return 0
    if not left.pre or not right.pre:
        return 1 if not left.pre else -1
    return _compare_pre(left.pre, right.pre)


def _compare_pre(left: str, right: str) -> int:
    ours, theirs = left.split("."), right.split(".")
    for index in range(max(len(ours), len(theirs))):
        one = ours[index] if index < len(ours) else ""
        other = theirs[index] if index < len(theirs) else ""
        if one != other:
            return 1 if _rank(one) > _rank(other) else -1
    return 0


def _rank(part: str) -> tuple[int, int, str]:
    """Return the sort key of a pre-release part: a missing part first, then numbers, then words."""
    if part.isdigit() and _fits(part):
        return (1, int(part), "")
    return (2 if part else 0, 0, part)


@value_class
class Constraint:
    """One comparison. `open_minor` and `open_patch` mark a part that is `x` or missing, and `open` is set if any part is."""

    operator: str
    bound: Version
    open: bool = False
    open_minor: bool = False
    open_patch: bool = False


def constraints(text: str) -> list[list[Constraint]]:
    """Parse a constraint into alternatives, each a list of comparisons that must all be true. Raises Improper."""
    for found in _RANGE.finditer(text) if text.isascii() else ():
        text = text.replace(found[0], f">= {found[1]}, <= {found[9]} ", 1)
    return [_alternative(part) for part in text.split("||")]


def _alternative(text: str) -> list[Constraint]:
    if not text.isascii() or _ALL.fullmatch(text) is None:
        raise Improper(f"improper constraint: {text}")
    return [_constraint(found[0]) for found in _EACH.finditer(text)]


def _constraint(text: str) -> Constraint:
    found = _ONE.fullmatch(text)
    if found is None:
        raise Improper(f"improper constraint: {text}")
    operator, major, minor, patch = (found[group] for group in (1, 2, 3, 4))
    pre = found[5] or ""
    try:
        if _is_wildcard(major):
            return Constraint(operator, version(f"0.0.0{pre}"), open=True)
        if _is_wildcard(minor):
            return Constraint(operator, version(f"{major}.0.0{pre}"), open=True, open_minor=True)
        if _is_wildcard(patch):
            return Constraint(operator, version(f"{major}{minor}.0{pre}"), open=True, open_patch=True)
        return Constraint(operator, version(f"{major}{minor}{patch}{pre}"))
    except Improper:
        raise Improper("constraint Parser Error") from None


def _is_wildcard(part: str | None) -> bool:
    return part is None or part.removeprefix(".") in ("", "x", "X", "*")


def holds(alternatives: list[list[Constraint]], of: Version) -> bool:
    """Return True if the version satisfies one of the alternatives."""
    return any(all(_check(each, of) for each in alternative) for alternative in alternatives)


def holds_for_helm(alternatives: list[list[Constraint]], of: Version) -> bool:
    """Like `holds`, with the rules of v3.5, which helm uses: an alternative accepts pre-releases only if it names one."""
    open_to_it = (each for each in alternatives if not of.pre or any(constraint.bound.pre for constraint in each))
    return any(all(_CHECKS[each.operator](each, of) for each in alternative) for alternative in open_to_it)


def _check(constraint: Constraint, of: Version) -> bool:
    """A bound that is not a pre-release rejects all pre-releases, unless it excludes one exact version."""
    hidden = bool(of.pre) and not constraint.bound.pre and (constraint.operator != "!=" or constraint.open)
    return not hidden and _CHECKS[constraint.operator](constraint, of)


def _differs(constraint: Constraint, of: Version) -> bool:
    bound = constraint.bound
    if not constraint.open:
        return compare(of, bound) != 0
    if bound.major != of.major:
        return True
    if constraint.open_minor:
        return False
    if bound.minor != of.minor:
        return True
    if constraint.open_patch:
        return bool(of.pre or bound.pre) and _compare_pre(of.pre, bound.pre) != 0
    return bound.patch != of.patch or compare(of, bound) != 0


def _above(constraint: Constraint, of: Version) -> bool:
    bound = constraint.bound
    if constraint.open and of.major == bound.major:
        if constraint.open_minor:
            return False
        if constraint.open_patch:
            return of.minor > bound.minor
    return compare(of, bound) > 0


def _below(constraint: Constraint, of: Version) -> bool:
    return compare(of, constraint.bound) < 0


def _at_least(constraint: Constraint, of: Version) -> bool:
    return compare(of, constraint.bound) >= 0


def _at_most(constraint: Constraint, of: Version) -> bool:
    bound = constraint.bound
    if not constraint.open:
        return compare(of, bound) <= 0
    return of.major < bound.major or (of.major == bound.major and (constraint.open_minor or of.minor <= bound.minor))


def _equal(constraint: Constraint, of: Version) -> bool:
    return _tilde(constraint, of) if constraint.open else compare(of, constraint.bound) == 0


def _tilde(constraint: Constraint, of: Version) -> bool:
    bound = constraint.bound
    if compare(of, bound) < 0:
        return False
    if (bound.major, bound.minor, bound.patch) == (0, 0, 0) and not constraint.open_minor and not constraint.open_patch:
        return True
    return of.major == bound.major and (constraint.open_minor or of.minor == bound.minor)


def _caret(constraint: Constraint, of: Version) -> bool:
    bound = constraint.bound
    if compare(of, bound) < 0:
        return False
    if bound.major > 0 or constraint.open_minor:
        return of.major == bound.major
    if of.major > 0:
        return False
    if bound.minor > 0 or constraint.open_patch:
        return of.minor == bound.minor
    return of.minor == 0 and of.patch == bound.patch


_CHECKS: dict[str, Callable[[Constraint, Version], bool]] = {
    "": _equal,
    "=": _equal,
    "!=": _differs,
    ">": _above,
    "<": _below,
    ">=": _at_least,
    "=>": _at_least,
    "<=": _at_most,
    "=<": _at_most,
    "~": _tilde,
    "~>": _tilde,
    "^": _caret,
}
