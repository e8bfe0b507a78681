"""The `semver` and `semverCompare` functions, and the version value that templates see."""

from collections.abc import Callable
from typing import Any, ClassVar, Final

from copyhold.apis.values import value_class
from copyhold.manager.render import versions
from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.errors import CallError, Exceeded
from copyhold.manager.render.gotemplate.function import Functions, TemplateFunction
from copyhold.manager.render.gotemplate.sprig.objects import JsonObject
from copyhold.manager.render.gotemplate.sprig.table import NIL_POINTER, STRING, growing, method
from copyhold.manager.render.gotemplate.value import Uint64
from copyhold.manager.render.versions import Version

LONGEST = 1024  # the maximum length of a version or a constraint
_POINTER: Final = "*semver.Version"
_READ: Final = 16  # steps for parsing a short version, or one character of a constraint


@value_class
class Changed(JsonObject):
    """A `semver.Version` value, as returned by methods such as `IncMajor`."""

    version: Version

    gotype: ClassVar[str] = "semver.Version"

    def text(self) -> str:
        """The full version string."""
        return str(self.version)

    def json(self) -> str:
        """The full version string."""
        return str(self.version)


@value_class
class SemVer(Changed):
    """A `*semver.Version`."""

    gotype: ClassVar[str] = _POINTER
    kind: ClassVar[str] = "ptr"


def _getter(call: Callable[[Version], Any]) -> Callable[[Changed], Any]:
    return lambda value: call(value.version)


def _comparison_method(name: str, answer: Callable[[int], Any]) -> TemplateFunction:
    """Declare a method that compares two versions."""

    def compare(value: SemVer, other: SemVer | None) -> Any:
        if other is None:
            raise CallError(NIL_POINTER)
        return answer(versions.compare(value.version, other.version))

    return method(name, compare, _POINTER)


def _modifier(change: Callable[..., Version]) -> Callable[..., Changed]:
    def changed(value: Changed, *arguments: str) -> Changed:
        try:
            return Changed(change(value.version, *arguments))
        except versions.Improper as error:
            raise CallError(str(error)) from None

    return changed


Changed.methods = {
    each.name: each
    for each in (
        method("Major", _getter(lambda version: Uint64(version.major))),
        method("Minor", _getter(lambda version: Uint64(version.minor))),
        method("Patch", _getter(lambda version: Uint64(version.patch))),
        method("Prerelease", _getter(lambda version: version.pre)),
        method("Metadata", _getter(lambda version: version.metadata)),
        method("String", _getter(str)),
        method("IncMajor", _modifier(versions.next_major)),
        method("IncMinor", _modifier(versions.next_minor)),
        method("IncPatch", _modifier(versions.next_patch)),
        method("SetPrerelease", _modifier(versions.with_pre), STRING),
        method("SetMetadata", _modifier(versions.with_metadata), STRING),
    )
}
SemVer.methods = {
    **Changed.methods,
    **{
        each.name: each
        for each in (
            method("Original", _getter(lambda version: version.original)),
            _comparison_method("Compare", int),
            _comparison_method("Equal", lambda order: order == 0),
            _comparison_method("LessThan", lambda order: order < 0),
            _comparison_method("LessThanEqual", lambda order: order <= 0),
            _comparison_method("GreaterThan", lambda order: order > 0),
            _comparison_method("GreaterThanEqual", lambda order: order >= 0),
        )
    },
}


def semver(budget: ExecutionBudget, text: str) -> SemVer:
    """Parse a version."""
    _check_length(text)
    budget.step(_READ)
    try:
        return SemVer(versions.version(text))
    except versions.Improper as error:
        raise CallError(str(error)) from None


def semver_compare(budget: ExecutionBudget, constraint: str, text: str) -> bool:
    """Return True if the version satisfies the constraint."""
    _check_length(constraint, text)
    budget.step(_READ * (1 + len(constraint)))
    try:
        return versions.holds(versions.constraints(constraint), versions.version(text))
    except versions.Improper as error:
        raise CallError(str(error)) from None


def _check_length(*texts: str) -> None:
    if max(map(len, texts)) > LONGEST:
        raise Exceeded(f"a version and a constraint have at most {LONGEST} characters")


FUNCTIONS: Functions = {
    function.name: function
    for function in (growing("semver", semver, STRING), growing("semverCompare", semver_compare, STRING, STRING))
}
