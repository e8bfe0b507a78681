"""Translates the forms that kubectl accepts and click does not, such as `-n=shop`, `--dry-run=server` and `gtr NAME`."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import islice

import click

_BOOLEANS = dict.fromkeys(("true", "True", "TRUE", "t", "T", "1"), True)
_BOOLEANS |= dict.fromkeys(("false", "False", "FALSE", "f", "F", "0"), False)
_DRY_RUNS = {"server": True, "client": True, "none": False}
_GLOBAL_FLAGS = ("-n", "--namespace", "--context", "--kubeconfig", "--as", "--as-group", "--request-timeout")


def command_first(group: click.Group, args: Sequence[str]) -> list[str]:
    """The arguments of a group, with kubectl's global flags moved behind the name of the command."""
    own: list[str] = []
    moved: list[str] = []
    remaining = iter(args)
    for word in remaining:
        if not word.startswith("-"):
            if "--as" in moved[::2] and not _impersonates(group.commands.get(word)):
                raise click.BadOptionUsage("--as", f"`{word}` cannot impersonate a user: remove --as before the command")
            return [*own, word, *moved, *remaining]
        name, equals, value = word.partition("=")
        if word.startswith("-n") and name != "-n":
            name, equals, value = "-n", "=", word[2:]
        if name in _GLOBAL_FLAGS:  # after some commands, --namespace is that of the controller
            moved += ["-n" if name == "--namespace" else name, value if equals else next(remaining, "")]
        else:
            own.append(word)
    return own if moved and own else list(args)


def _impersonates(command: click.Command | None) -> bool:
    """In `copy`, --as has another meaning. A group passes the flag on, and click reports an unknown command."""
    return command is None or isinstance(command, click.Group) or any("--as-group" in each.opts for each in command.params)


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
    return [word for group in _with_joined_names(command, groups) for word in group]


def _with_joined_names(command: click.Command, groups: list[list[str]]) -> list[list[str]]:
    """Turn `KIND NAME` into `KIND/NAME`, if the command's usage has that form."""
    argument = next((param for param in command.params if isinstance(param, click.Argument)), None)
    positions = [at for at, group in enumerate(groups) if not group[0].startswith("-")]
    if argument is None or "KIND" not in (argument.metavar or "") or len(positions) < 2:
        return groups
    first, *names = positions if argument.nargs == -1 else positions[:2]
    if any("/" in groups[at][0] for at in (first, *names)):
        return groups
    return [[f"{groups[first][0]}/{group[0]}"] if at in names else group for at, group in enumerate(groups) if at != first]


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
