"""How the flags of `copyhold copy` change the choice of namespaces."""

import re
from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from shlex import quote

from copyhold.apis.copyhold.group import ResourceGroup
from copyhold.apis.intent import NameFilter
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.selector import Selector
from copyhold.apis.values import value_class
from copyhold.policy.kube.label_selectors import label_selector

_ANY = "*"


@value_class
class NamespaceFlags:
    """The values of --to, --except, --selector and --to-all. As in kubectl, `NAME-` removes an entry from a list."""

    patterns: tuple[str, ...] = ()
    excluded: tuple[str, ...] = ()
    selector: Selector | None = None
    to_all: bool = False

    @property
    def has_choice(self) -> bool:
        """Whether they are enough for a new parent."""
        return self.to_all or self.selector is not None or bool(_added(self.patterns))


def is_pattern(text: str) -> bool:
    """Whether a name or a pattern can match a namespace."""
    return re.fullmatch(r"([-a-z0-9*?]|\[!?[-a-z0-9]+\])+", text) is not None


def with_namespaces(earlier: Manifest | None, flags: NamespaceFlags, name: str) -> Manifest:
    """The group of the parent `name` with these flags. Raises Invalid for a flag that would silently have no effect."""
    title = f"GlobalTenantResource {name}"
    group = dict(earlier or {})
    names = group.pop("namespaceNames", None) or {}
    included = () if flags.to_all else tuple(names.get("include") or ())
    if earlier is not None and flags.patterns and not included and f"{_ANY}-" not in flags.patterns:
        raise Invalid(Reason.INVALID, _has_no_list(title, flags, has_selector="namespaceSelector" in group))

    lists = {"include": edited(included, flags.patterns), "exclude": edited(names.get("exclude") or (), flags.excluded)}
    if flags.patterns and not lists["include"]:
        remedy = f"name another one, or delete all copies with `copyhold delete gtr/{name}`"
        raise Invalid(Reason.INVALID, f"--to leaves {title} no namespace: {remedy}")
    _check_effect(flags, lists["include"], lists["exclude"], title)

    if stated := {field: patterns for field, patterns in lists.items() if patterns}:
        group["namespaceNames"] = stated
    if flags.to_all:
        group.pop("namespaceSelector", None)
    if flags.selector is not None:
        group["namespaceSelector"] = label_selector(flags.selector)
    return group


def _added(words: Sequence[str]) -> list[str]:
    return [word for word in words if not word.endswith("-")]


def _removed(words: Sequence[str]) -> list[str]:
    return [word.removesuffix("-") for word in words if word.endswith("-")]


def edited(earlier: Sequence[str], words: Sequence[str]) -> list[str]:
    """The list after the values of its flag."""
    return [each for each in dict.fromkeys((*earlier, *_added(words))) if each not in _removed(words)]


def covering(word: str, patterns: Sequence[str]) -> str:
    """The first pattern that covers this name, or equals this pattern. Otherwise ""."""
    is_name = re.fullmatch(r"[-a-z0-9]+", word)
    return next((each for each in patterns if each == word or (is_name and fnmatchcase(word, each))), "")


def _has_no_list(title: str, flags: NamespaceFlags, *, has_selector: bool) -> str:
    cause = f"{title} copies to all namespaces{' with its labels' if has_selector else ''}, so --to has no effect"
    if removed := _removed(flags.patterns):
        return f"{cause}: leave them out with --except {quote(','.join(removed))}"
    narrow = "to delete the copies in all other namespaces, add --to '*-'"
    return f"{cause}: {'label the namespaces' if has_selector else 'omit --to'}, or, {narrow}"


def _check_effect(flags: NamespaceFlags, included: Sequence[str], excluded: Sequence[str], title: str) -> None:
    for name in _removed(flags.patterns):
        if (pattern := covering(name, included)) and not covering(name, excluded):
            raise Invalid(Reason.INVALID, f"{title} would still copy to {pattern}: leave {name} out with --except {quote(name)}")

    earlier = [each for each in excluded if each not in flags.excluded]
    for name in (*_added(flags.patterns), *_removed(flags.excluded)):
        if exclusion := covering(name, earlier):
            remedy = f"to end that whole exclusion, add --except {quote(f'{exclusion}-')}"
            raise Invalid(Reason.INVALID, f"{title} excludes {exclusion}, so {name} would get no copy: {remedy}")


def namespace_warnings(before: Manifest, after: Manifest) -> Iterator[str]:
    """What a later run changes in the namespaces of a group, apart from the copies that its plan lists."""
    first, second = (ResourceGroup.model_validate(group).lower(0) for group in (before, after))
    old, new = (group.namespace_names or NameFilter() for group in (first, second))
    if ended := [each for each in old.exclude if each not in new.exclude]:
        yield f"the exclusion of {', '.join(ended)} ends: such a namespace can get a copy from now on"
    is_changed = (old.include, first.namespace_selector) != (new.include, second.namespace_selector)
    if is_changed and new.include and second.namespace_selector is not None:
        both = f"a namespace must be one of {', '.join(new.include)}, and also have the labels {second.namespace_selector}"
        yield f"{both}: to choose by these labels alone, use --to-all with --selector"
