"""Checks and parses the values of the flags of `copyhold copy`."""

import re
from collections.abc import Sequence

import click

from copyhold.apis.selector import Selector
from copyhold.manager.apimachinery.kinds import names
from copyhold.manager.cli.copy.rules.namespaces import is_pattern
from copyhold.manager.cli.copy.rules.parent import ordered
from copyhold.manager.dryrun.folder import selector_of
from copyhold.policy.ssa.payload import is_mark

NO_NAMESPACES = "choose the namespaces either with --to-all, or with --to and --selector"


TAKEOVER_IN_GIT = (
    "--take-over cannot be exported, because the manifest would also overwrite later objects:"
    " run the command once with --take-over, and then with --export in its place"
)


def _check_patterns(patterns: tuple[str, ...], excluded: tuple[str, ...]) -> None:
    """Refuse the values of --to and --except that can match no namespace."""
    for flag, values in (("--to", patterns), ("--except", excluded)):
        if wrong := [value for value in values if not is_pattern(value)]:
            remedy = "write names or wildcards; to leave namespaces out, use --except, as in --to 'team-*' --except team-x"
            raise click.UsageError(f"{flag}: {wrong[0]!r} is no namespace or pattern: {remedy}")


def metadata_of(flag: str, words: Sequence[str]) -> dict[str, str | None]:
    """The values of --label or --annotation. None removes a key."""
    given: dict[str, str | None] = {}
    for word in words:
        key, has_value, value = word.partition("=")
        if not has_value and not key.endswith("-"):
            raise click.UsageError(f"{flag}: {word!r} has no value: write KEY=VALUE to set a key, or KEY- to remove it")
        key = key if has_value else key.removesuffix("-")
        wrong = [*names.qualified(key), *names.label_value(value)] if flag == "--label" else names.qualified(key.lower())
        if wrong or is_mark(key):
            raise click.UsageError(f"{flag} {key!r}: {wrong[0] if wrong else 'only Copyhold sets this key: choose another one'}")
        given[key] = value if has_value else None
    return given


def check_canaries(names: Sequence[str]) -> None:
    """Refuse a value of --canary that is no name of a namespace."""
    if wrong := [name for name in names if not re.fullmatch(r"[a-z0-9][-a-z0-9]{,63}", name)]:
        raise click.UsageError(f"--canary: {wrong[0]!r} is no name of a namespace: write names without wildcards")


def source_selector(source: str, text: str | None, copy_name: str) -> Selector | None:
    """The value of --from-selector. An empty one must not select all objects of the kind."""
    if text is None:
        return None
    selector = selector_of(text)
    if not selector.requirements:
        raise click.UsageError("--from-selector is empty: write a label such as share=all")
    if "/" in source or copy_name:
        raise click.UsageError("--from-selector chooses several sources: write only their kind, such as secret, and omit --as")
    return ordered(selector)


def namespace_selector(text: str, instead: str = "--to-all") -> Selector:
    """The value of --selector. An empty one, as from an unset shell variable, must not select all namespaces."""
    selector = selector_of(text)
    if not selector.requirements:
        raise click.UsageError(f"--selector is empty: write a label such as stage=prod, or use {instead}")
    return selector
