"""Finds the name that a user probably meant, for "did you mean" in messages."""

from collections.abc import Iterable
from difflib import SequenceMatcher
from functools import cache, partial

_LONGEST = 100  # a longer word is not a typing error, and comparing it would be slow
_SIMILAR = 0.75


def closest(word: str, names: Iterable[str]) -> str | None:
    """Return the name that differs least from `word`, or None if none is similar. Case, `_` and `-` do not count."""
    if len(word) > _LONGEST:
        return None
    scored = [(-_similarity(_fold(word), _fold(name)), name) for name in names if name != word and len(name) <= _LONGEST]
    score, name = min(scored, default=(0.0, ""))
    return name if -score >= _SIMILAR else None


def did_you_mean(word: str, names: Iterable[str]) -> str:
    """Return "did you mean `name`?" for the closest name, or "". Never pass names that come from a Secret."""
    name = closest(word, names)
    return "" if name is None else f"did you mean `{name}`?"


def closest_kind(api_version: str, kind: str, served: Iterable[tuple[str, str]]) -> tuple[str, str] | None:
    """Return the (apiVersion, kind) of `served` that was probably meant, or None. List preferred versions first.

    It corrects case, plurals, typing errors, the API group and the version. A kind of an unknown group with a dot in its
    name is corrected only to a similar group, because its CRD is probably not installed yet.
    """
    is_related = cache(partial(_is_related, _group(api_version)))  # a group has many kinds
    pairs = [pair for pair in served if is_related(_group(pair[0]))]
    kinds = {name for _, name in pairs}
    singular = (kind, kind.removesuffix("s"), kind.removesuffix("es"), kind.removesuffix("ies") + "y")
    exact = next((name for form in singular for name in sorted(kinds) if _fold(name) == _fold(form)), None)
    meant = kind if kind in kinds else exact or closest(kind, kinds)
    found = [pair for pair in pairs if pair[1] == meant and pair != (api_version, kind)]
    return min(found, key=lambda pair: (pair[0] != api_version, _group(pair[0]) != _group(api_version)), default=None)


def did_you_mean_kind(api_version: str, kind: str, served: Iterable[tuple[str, str]]) -> str:
    """Return "did you mean `kind: ConfigMap`?" with the fields that must change, or ""."""
    meant = closest_kind(api_version, kind, served)
    return "" if meant is None else correction((api_version, kind), meant)


def correction(written: tuple[str, str], meant: tuple[str, str]) -> str:
    """Return "did you mean ...?" with the fields in which two pairs of apiVersion and kind differ."""
    fields = zip(("apiVersion", "kind"), written, meant, strict=True)
    return "did you mean " + " and ".join(f"`{field}: {right}`" for field, wrong, right in fields if wrong != right) + "?"


def _fold(word: str) -> str:
    return word.casefold().replace("_", "").replace("-", "")


def _similarity(one: str, other: str) -> float:
    swapped = len(one) > 2 and sorted(one) == sorted(other) and sum(map(str.__ne__, one, other, strict=True)) == 2
    return 0.9 if swapped else SequenceMatcher(None, one, other).ratio()


def _group(api_version: str) -> str:
    return api_version.rpartition("/")[0]


def _is_related(written: str, served: str) -> bool:
    if "." not in written or written == served:
        return True
    built_in = all("." not in group or group.endswith(".k8s.io") for group in (written, served))
    return built_in or written.endswith(f".{served}") or _similarity(written, served) >= 0.78
