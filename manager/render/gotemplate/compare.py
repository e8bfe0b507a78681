"""The comparison functions of templates (eq, ne, lt, le, gt, ge) and their errors."""

from typing import Any, Final

from copyhold.manager.render.gotemplate.errors import CallError
from copyhold.manager.render.gotemplate.formats import sprintf
from copyhold.manager.render.gotemplate.function import CallContext
from copyhold.manager.render.gotemplate.value import basic, gotype, is_nil, kind

_SHORT: Final = 1024  # characters that are compared without a charge


def eq(context: CallContext, first: Any, *others: Any) -> bool:
    """Return True if the first value equals any of the others."""
    if len(others) == 1:
        other = others[0]
        if type(first) is type(other) is str and len(first) < _SHORT:
            return first == other
        return _equal(context, first, other)
    if not others:
        raise CallError("missing argument for comparison")
    return any(_equal(context, first, other) for other in others)


def ne(context: CallContext, left: Any, right: Any) -> bool:
    """left != right"""
    return not eq(context, left, right)


def lt(context: CallContext, left: Any, right: Any) -> bool:
    """left < right"""
    kinds = {basic(left), basic(right)}
    if "" in kinds:
        raise CallError("invalid type for comparison")
    if len(kinds) > 1 and kinds != {"int", "uint"}:
        raise _incompatible(left, right)
    if "bool" in kinds:
        raise CallError("invalid type for comparison")
    _charge_comparison(context, left, right)
    return bool(left < right)


def le(context: CallContext, left: Any, right: Any) -> bool:
    """left <= right"""
    return lt(context, left, right) or eq(context, left, right)


def gt(context: CallContext, left: Any, right: Any) -> bool:
    """left > right. As in Go, it is the negation of <=, even for NaN."""
    return not le(context, left, right)


def ge(context: CallContext, left: Any, right: Any) -> bool:
    """left >= right. As in Go, it is the negation of <, even for NaN."""
    return not lt(context, left, right)


def _equal(context: CallContext, left: Any, right: Any) -> bool:
    families = basic(left), basic(right)
    if families[0] != families[1]:
        if set(families) == {"int", "uint"}:
            return bool(left == right)
        if kind(left) != "invalid" and kind(right) != "invalid":
            raise _incompatible(left, right)
        return False
    if families[0]:
        _charge_comparison(context, left, right)
        return bool(left == right)
    if kind(left) != kind(right) and "invalid" not in (kind(left), kind(right)):
        shown = sprintf("%s: %v", [left, gotype(left)], context.budget)
        raise CallError(f"non-comparable types {shown}, {gotype(right)}: {sprintf('%v', [right], context.budget)}")
    if is_nil(left) or is_nil(right):
        return is_nil(left) == is_nil(right)
    if isinstance(right, list | dict):
        raise CallError(f"non-comparable type {sprintf('%s', [right], context.budget)}: {gotype(right)}")
    return left is right if kind(left) == "ptr" else bool(left == right)


def _charge_comparison(context: CallContext, left: Any, right: Any) -> None:
    if isinstance(left, str):
        context.budget.look(min(len(left), len(right)))


def _incompatible(left: Any, right: Any) -> CallError:
    return CallError(f"incompatible types for comparison: {gotype(left)} and {gotype(right)}")


__all__ = ["eq", "ge", "gt", "le", "lt", "ne"]
