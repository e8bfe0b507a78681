"""The command groups, which accept kubectl's forms of flags."""

from contextlib import nullcontext

import click

from copyhold.manager.cli.shared.exit_codes import Strict, usage_is_1
from copyhold.manager.cli.shared.kubectl_syntax import command_first, in_click_syntax


class Group(click.Group):
    """A group whose commands accept kubectl's forms of flags. It lists them with whole summaries, which click would cut off."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments, among which kubectl's global flags may precede the command."""
        return super().parse_args(ctx, args if ctx.resilient_parsing else command_first(self, args))

    def find_command(self, ctx: click.Context, args: list[str]) -> tuple[str | None, click.Command | None, list[str]]:
        """The name of the command, the command, and its arguments."""
        return super().resolve_command(ctx, args)

    def resolve_command(self, ctx: click.Context, args: list[str]) -> tuple[str | None, click.Command | None, list[str]]:
        """Find the command, and translate its arguments."""
        name, command, rest = self.find_command(ctx, args)
        if command is None or isinstance(command, click.Group) or ctx.resilient_parsing:
            return name, command, rest
        with usage_is_1() if isinstance(command, Strict) else nullcontext():
            return name, command, in_click_syntax(command, rest)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the list of commands."""
        with formatter.section("Commands"):
            formatter.write_dl([(name, self.commands[name].get_short_help_str(1000)) for name in self.list_commands(ctx)])


class Commands(Group):
    """The root group. The intended command may be `plan`, so a usage error exits with 1."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments, and exit with 1 on a usage error. Without a command, show the help."""
        if not args and not ctx.resilient_parsing:
            click.echo(ctx.get_help(), err=True)
            ctx.exit(1)
        with usage_is_1():
            return super().parse_args(ctx, args)

    def find_command(self, ctx: click.Context, args: list[str]) -> tuple[str | None, click.Command | None, list[str]]:
        """Find the command, and exit with 1 if it is unknown."""
        with usage_is_1():
            return super().find_command(ctx, args)
