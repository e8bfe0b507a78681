"""The steps of `copyhold test`: run example folders, and report the results on a terminal, to a pipe or as JUnit XML."""

from collections.abc import Sequence
from pathlib import Path

import click
from rich.console import Console
from rich.text import Text

from copyhold.apis.problems import Invalid
from copyhold.manager.app.connect import connect
from copyhold.manager.cli.shared.terminal import say_warning
from copyhold.manager.cli.test.junit import junit
from copyhold.manager.cli.test.runner import ExampleOptions, ExampleResult, StepObserver, StepResult, run
from copyhold.manager.client.examples.example import Example, example
from copyhold.manager.common.frontends import plain

MARKS = {True: ("✗", "red"), False: ("✓", "green")}


def read_all(folders: Sequence[str]) -> list[Example]:
    """Read all example folders before the first one runs. Raises a usage error if one cannot be read."""
    try:
        return [example(Path(folder)) for folder in folders]
    except Invalid as problem:
        raise click.UsageError(str(problem)) from problem


async def run_examples(
    examples: Sequence[Example], output: str, run_options: ExampleOptions, kubeconfig: str | None, context: str | None
) -> int:
    """Run the examples in order, print their results, and return the exit code."""
    printer = Printer(Console(stderr=output == "junit", highlight=False, soft_wrap=True))
    results: list[ExampleResult] = []
    for one in examples:
        printer.opens(one)
        async with connect(kubeconfig, context, say_warning) as endpoint:
            results.append(await run(one, endpoint, run_options, printer.progress))
        printer.closes(results[-1])
    printer.sums_up(results)
    if output == "junit":
        click.echo(junit(results), nl=False)
    return 1 if any(result.failed for result in results) else 0


class Printer:
    """Prints one line for each step of an example. On a terminal, it also shows the step that is running."""

    def __init__(self, console: Console) -> None:
        self._console = console
        self._status = console.status("")
        self.progress = StepObserver(self._on_step_start, self._on_step_end)

    def opens(self, one: Example) -> None:
        """Print the title of an example."""
        self._console.print(Text.assemble((plain(one.setup.name), "bold"), f": {plain(one.title)}"))

    def closes(self, result: ExampleResult) -> None:
        """Print the skipped steps of a finished example."""
        for step in result.steps:
            if step.skipped:
                self._console.print(Text(f"  - {plain(step.title)} (skipped)", style="dim"))

    def sums_up(self, results: Sequence[ExampleResult]) -> None:
        """Print the summary line."""
        failed = [result.name for result in results if result.failed]
        took = sum(result.seconds for result in results)
        count = f"{len(results)} example{'s' if len(results) != 1 else ''}"
        said = f"{len(failed)} of {count} failed: {', '.join(map(plain, failed))}" if failed else f"{count} passed"
        self._console.print(Text(f"{said} ({took:.1f} s)", style="red" if failed else "green"))

    def _on_step_start(self, number: int, of: int, title: str) -> None:
        if self._console.is_terminal:
            self._status.update(Text(f"step {number} of {of}: {plain(title)}"))
            self._status.start()

    def _on_step_end(self, step: StepResult) -> None:
        self._status.stop()
        mark, style = MARKS[bool(step.failure)]
        self._console.print(Text.assemble(f"  {mark} ", plain(step.title), (f" ({step.seconds:.1f} s)", "dim"), style=style))
        for line in step.failure.splitlines():
            self._console.print(Text(f"      {plain(line)}", style=_style(line)))


def _style(line: str) -> str:
    """The colour for a line of a diff."""
    if line.startswith(("---", "+++", "@@")):
        return "bold"
    return {"-": "red", "+": "green"}.get(line[:1], "")
