"""The `semver` and `semverCompare` functions, and the version value that templates see."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, ClassVar, Final

from manager.render.gotemplate.bounds import ExecutionBudget
from manager.render.gotemplate.errors import CallError, Exceeded
from manager.render.gotemplate.function import Functions, TemplateFunction
from manager.render.gotemplate.sprig import versions
from manager.render.gotemplate.sprig.objects import JsonObject
from manager.render.gotemplate.sprig.table import NIL_POINTER, STRING, growing, method
from manager.render.gotemplate.sprig.versions import Version
from manager.render.gotemplate.value import Uint64

LONGEST = 1024  # characters of a version or a constraint
_POINTER: Final = "*semver.Version"
_READ: Final = 16  # steps, about the time that a short version takes; a constraint takes as much for each of its characters


@dataclass(frozen=True, slots=True)
class Changed(JsonObject):
    """A `semver.Version`, as the methods answer it that change one."""

    version: Version

    gotype: ClassVar[str] = "semver.Version"

    def text(self) -> str:
        """The version, complete."""
        return str(self.version)

    def json(self) -> str:
        """The same text."""
        return str(self.version)


@dataclass(frozen=True, slots=True)
class SemVer(Changed):
    """A `*semver.Version`."""

    gotype: ClassVar[str] = _POINTER
    kind: ClassVar[str] = "ptr"


def _of(call: Callable[[Version], Any]) -> Callable[[Changed], Any]:
    return lambda value: call(value.version)


def _compared(name: str, answer: Callable[[int], Any]) -> TemplateFunction:
    """A method over the order of two versions."""

    def compare(value: SemVer, other: SemVer | None) -> Any:
        if other is None:
            raise CallError(NIL_POINTER)
        return answer(versions.compare(value.version, other.version))

    return method(name, compare, _POINTER)


def _changing(change: Callable[..., Version]) -> Callable[..., Changed]:
    def changed(value: Changed, *arguments: str) -> Changed:
        try:
            return Changed(change(value.version, *arguments))
        except versions.Improper as error:
            raise CallError(str(error)) from None

    return changed


Changed.methods = {
    each.name: each
    for each in (
        method("Major", _of(lambda version: Uint64(version.major))),
        method("Minor", _of(lambda version: Uint64(version.minor))),
        method("Patch", _of(lambda version: Uint64(version.patch))),
        method("Prerelease", _of(lambda version: version.pre)),
        method("Metadata", _of(lambda version: version.metadata)),
        method("String", _of(str)),
        method("IncMajor", _changing(versions.next_major)),
        method("IncMinor", _changing(versions.next_minor)),
        method("IncPatch", _changing(versions.next_patch)),
        method("SetPrerelease", _changing(versions.with_pre), STRING),
        method("SetMetadata", _changing(versions.with_metadata), STRING),
    )
}
SemVer.methods = {
    **Changed.methods,
    **{
        each.name: each
        for each in (
            method("Original", _of(lambda version: version.original)),
            _compared("Compare", int),
            _compared("Equal", lambda order: order == 0),
            _compared("LessThan", lambda order: order < 0),
            _compared("LessThanEqual", lambda order: order <= 0),
            _compared("GreaterThan", lambda order: order > 0),
            _compared("GreaterThanEqual", lambda order: order >= 0),
        )
    },
}


def semver(budget: ExecutionBudget, text: str) -> SemVer:
    """The version."""
    _short(text)
    budget.step(_READ)
    try:
        return SemVer(versions.version(text))
    except versions.Improper as error:
        raise CallError(str(error)) from None


def semver_compare(budget: ExecutionBudget, constraint: str, text: str) -> bool:
    """Does the version satisfy the constraint?"""
    _short(constraint, text)
    budget.step(_READ * (1 + len(constraint)))
    try:
        return versions.holds(versions.constraints(constraint), versions.version(text))
    except versions.Improper as error:
        raise CallError(str(error)) from None


def _short(*texts: str) -> None:
    if max(map(len, texts)) > LONGEST:
        raise Exceeded(f"a version and a constraint have at most {LONGEST} characters")


FUNCTIONS: Functions = {
    function.name: function
    for function in (growing("semver", semver, STRING), growing("semverCompare", semver_compare, STRING, STRING))
}
