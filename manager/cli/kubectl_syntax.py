"""Translates the forms of flags that kubectl accepts and click does not, such as `-n=shop` and `--dry-run=server`."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import islice

import click

_BOOLEANS = dict.fromkeys(("true", "True", "TRUE", "t", "T", "1"), True)
_BOOLEANS |= dict.fromkeys(("false", "False", "FALSE", "f", "F", "0"), False)
_DRY_RUNS = {"server": True, "client": True, "none": False}


def in_click_syntax(command: click.Command, args: Sequence[str]) -> list[str]:
    """The arguments of a command as click reads them. Raises a usage error for a value that a flag cannot have."""
    options = {
        name: param
        for param in command.params
        if isinstance(param, click.Option)
        for name in (*param.opts, *param.secondary_opts)
    }
    groups: list[list[str]] = []  # each is an argument, or an option with its value
    remaining = iter(args)
    for word in remaining:
        if word == "--":
            groups.append([word, *remaining])
            break
        for name, value in _split(word, options):
            option = options.get(name)
            if option is None:
                groups.append([word])
            elif not option.is_flag:
                groups.append([name, *(islice(remaining, 1) if value is None else [value])])
            elif value is None or _is_set(name, value):
                groups.append([name])
            else:
                opposite = option.secondary_opts if name in option.opts else option.opts
                groups = [group for group in groups if options.get(group[0]) is not option]
                groups += [[each] for each in opposite[:1]]
    return [word for group in groups for word in group]


def _split(word: str, options: Mapping[str, click.Option]) -> list[tuple[str, str | None]]:
    """The flags in one word, each with its attached value. A word that is not understood is left to click."""
    if word.startswith("--"):
        name, equals, value = word.partition("=")
        return [(name, value if equals else None)]
    flags = list(_short_flags(word[1:], options)) if word.startswith("-") else []
    return flags if flags and all(name in options for name, _ in flags) else [(word, None)]


def _short_flags(letters: str, options: Mapping[str, click.Option]) -> Iterator[tuple[str, str | None]]:
    for position, letter in enumerate(letters, 1):
        name, rest = f"-{letter}", letters[position:]
        if name in options and rest == "=":
            raise click.BadOptionUsage(name, f"{name}= has no value: add one, or remove {name}=")
        if rest.startswith("=") or (name in options and not options[name].is_flag):
            yield name, rest.removeprefix("=") or None
            return
        yield name, None


def _is_set(name: str, value: str) -> bool:
    values, usual = (_DRY_RUNS | _BOOLEANS, "server, client or none") if name == "--dry-run" else (_BOOLEANS, "true or false")
    if value not in values:
        raise click.BadOptionUsage(name, f"{name} cannot be {value!r}: use {usual}")
    return values[value]
