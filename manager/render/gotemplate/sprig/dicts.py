"""The dictionary functions. As in Go, `set`, `unset` and the merge functions modify their argument."""

from collections.abc import Callable
from typing import Any

from copyhold.manager.render.gotemplate.bounds import NESTED, ExecutionBudget
from copyhold.manager.render.gotemplate.errors import CallError, Exceeded
from copyhold.manager.render.gotemplate.function import Functions, TemplateFunction
from copyhold.manager.render.gotemplate.sprig.equality import copied
from copyhold.manager.render.gotemplate.sprig.table import STRING, growing, instant, plain, words
from copyhold.manager.render.gotemplate.value import ANY, DICT, gotype, is_nil, strings, truth

Entries = dict[str, Any]


def make(budget: ExecutionBudget, *parts: Any) -> Entries:
    """Build a map from alternating keys and values. A final key without a value gets the empty string."""
    return {words(key, budget): parts[2 * at + 1] if 2 * at + 1 < len(parts) else "" for at, key in enumerate(parts[::2])}


def put(entries: Entries, key: str, value: Any) -> Entries:
    """Set the key, and return the map."""
    if type(entries) is not dict and is_nil(entries):
        raise CallError("assignment to entry in nil map")
    entries[key] = value
    return entries


def unset(entries: Entries, key: str) -> Entries:
    """Delete the key, and return the map."""
    entries.pop(key, None)
    return entries


def pluck(key: str, *maps: Entries) -> list[Any]:
    """The values of a key in those maps that have it."""
    return [entries[key] for entries in maps if key in entries]


def keys(*maps: Entries) -> list[str]:
    """Return the keys of each map, sorted. In sprig, their order is random."""
    return strings(key for entries in maps for key in sorted(entries))


def values(entries: Entries) -> list[Any]:
    """Return the values, sorted by key. In sprig, their order is random."""
    return [entries[key] for key in sorted(entries)]


def pick(entries: Entries, *wanted: str) -> Entries:
    """The entries with those keys."""
    return {key: entries[key] for key in wanted if key in entries}


def omit(entries: Entries, *unwanted: str) -> Entries:
    """The entries without those keys."""
    return {key: value for key, value in entries.items() if key not in unwanted}


def dig(*parts: Any) -> Any:
    """Look up a path in nested maps. The arguments are the keys, a default for a missing key, and the map."""
    if len(parts) < 3:
        raise CallError("dig needs at least three arguments")
    *path, otherwise, found = parts
    if type(found) is not dict:
        _check_type(found, DICT)
    for key in path:
        if type(key) is not str:
            _check_type(key, STRING)
    for key in path:
        if type(found) is not dict:
            _check_type(found, DICT)
        if key not in found:
            return otherwise
        found = found[key]
    return found


def _check_type(value: Any, wanted: str) -> None:
    if value is None or gotype(value) != wanted:
        raise CallError(f"interface conversion: interface {{}} is {'nil' if value is None else gotype(value)}, not {wanted}")


def _merge_function(*, overwrite: bool) -> Callable[..., Entries]:
    def merge(budget: ExecutionBudget, target: Entries, *sources: Entries) -> Entries:
        for source in sources:
            if is_nil(target) and not is_nil(source):
                target = {}
            _merge(budget, target, source, NESTED, overwrite=overwrite)
        return target

    return merge


def _merge(budget: ExecutionBudget, target: Entries, source: Entries, depth: int, *, overwrite: bool) -> None:
    """Copy the entries that the target lacks, or all entries with `overwrite`. Maps are merged recursively; lists are not."""
    if depth == 0:
        raise Exceeded(f"a value is nested more than {NESTED} levels deep")
    for key, new in list(source.items()):
        budget.step()
        old = target.get(key)
        if new is None:
            if overwrite:
                target[key] = None
        elif isinstance(new, dict) and isinstance(old, dict):
            if is_nil(old):
                target[key] = new
            else:
                _merge(budget, old, new, depth - 1, overwrite=overwrite)
                if not old:
                    target[key] = new
        elif overwrite or _empty(old):
            target[key] = new


def _empty(value: Any) -> bool:
    return not truth(value)


FUNCTIONS: Functions = {
    function.name: function
    for function in (
        TemplateFunction("dict", lambda context, *parts: make(context.budget, *parts) if parts else {}, rest=ANY),
        instant("get", lambda entries, key: entries.get(key, ""), DICT, STRING),
        instant("set", put, DICT, STRING, ANY),
        instant("unset", unset, DICT, STRING),
        instant("hasKey", lambda entries, key: key in entries, DICT, STRING),
        plain("pluck", pluck, STRING, rest=DICT),
        plain("keys", keys, rest=DICT),
        plain("values", values, DICT),
        plain("pick", pick, DICT, rest=STRING),
        plain("omit", omit, DICT, rest=STRING),
        instant("dig", dig, rest=ANY),
        growing("merge", _merge_function(overwrite=False), DICT, rest=DICT),
        growing("mustMerge", _merge_function(overwrite=False), DICT, rest=DICT),
        growing("mergeOverwrite", _merge_function(overwrite=True), DICT, rest=DICT),
        growing("mustMergeOverwrite", _merge_function(overwrite=True), DICT, rest=DICT),
        growing("deepCopy", copied, ANY),
        growing("mustDeepCopy", copied, ANY),
    )
}
