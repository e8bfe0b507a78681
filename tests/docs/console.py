"""Runs the console blocks of a page in order, and saves its files, as a reader with two terminals would."""

import os
import re
import shlex
import signal
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path
from time import monotonic, sleep

from tests.docs.pages import Block, blocks
from tests.support.tether import tethered
from tests.support.timeouts import scaled

CLUSTER = ("make up", ".venv/bin/copyhold up", "copyhold up")
"""Commands that start a cluster."""

FOREGROUND = (*CLUSTER, ".venv/bin/copyhold run", "copyhold run")
"""Commands that keep running. The next step starts after they print the expected output."""

READS = re.compile(r"kubectl (get|wait|auth) |(\.venv/bin/)?copyhold (permit (show|list|verify)|rollout status) ")
"""Read-only commands, which are safe to repeat."""

SECONDS = 60
SETTLING = 20


@dataclass(frozen=True, slots=True)
class Step:
    """A command of a page, its expected output, and its line number."""

    command: str
    shown: tuple[str, ...]
    line: int


def sections(page: str, *, whole: bool = False) -> Iterator[tuple[Step | Block, ...]]:
    """The commands and files under each heading `##`, or those of the whole page. Each section gets a new terminal."""
    found = sorted([*steps(page), *(block for block in blocks(page) if block.title)], key=lambda each: each.line)
    lines = page.splitlines()
    headings = [] if whole else [number for number, line in enumerate(lines, start=1) if line.startswith("## ")]
    for start, end in pairwise([0, *headings, len(lines) + 1]):
        section = tuple(each for each in found if start <= each.line < end)
        if any(isinstance(each, Step) for each in section):
            yield section


def steps(page: str) -> Iterator[Step]:
    """The commands of all `console` blocks. In the expected output, `...` matches any text."""
    inside, command, at = False, "", 0
    shown: list[str] = []
    for number, line in enumerate(page.splitlines(), start=1):
        if line.startswith("```"):
            if command:
                yield Step(command, tuple(shown), at)
            inside, command, shown = line.strip() == "```console", "", []
        elif inside and line.startswith("$ "):
            if command:
                yield Step(command, tuple(shown), at)
            command, shown, at = re.sub(r"\s+# .*$", "", line[2:]), [], number
        elif inside and _continues(command):
            command += f"\n{line}"
        elif inside and line.strip():
            assert command, f"line {number}: output without a command"
            shown.append(line)


def _continues(command: str) -> bool:
    """Whether a shell would read another line, because of a final backslash or an open quote."""
    try:
        shlex.split(command)
    except ValueError:
        return True
    return False


def shows(output: str, shown: tuple[str, ...]) -> bool:
    """Whether the output contains the expected lines in order. Ages and column widths may differ."""
    lines = iter(_plain(line) for line in output.splitlines())
    wanted = [re.compile(".*".join(map(re.escape, _plain(line).split("...")))) for line in shown if line.strip() != "..."]
    return all(any(pattern.fullmatch(line) for line in lines) for pattern in wanted)


def _plain(line: str) -> str:
    line = re.sub(r"\b\d+(\.\d+)?(ms|s|m|h|d)(\d+(s|m|h))?\b", "<age>", line)
    line = re.sub(r"\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z|\b\d\d:\d\d:\d\d\b", "<time>", line)
    return re.sub(r"\s+", " ", line).strip()


def _has_output(log: Path) -> bool:
    return log.stat().st_size > 0


@dataclass
class Terminal:
    """A shell in which `cd` and `export` apply to later commands. A foreground command runs in a terminal of its own."""

    folder: Path
    environment: dict[str, str]
    log: Path
    _running: list[tuple[str, subprocess.Popen[bytes], Path]] = field(default_factory=list)

    def run(self, step: Step | Block) -> None:
        """Save a file, or run a command and compare its output. A command that only reads is repeated until it matches."""
        if isinstance(step, Block):
            (self.folder / step.title).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / step.title).write_text(step.text)
        elif step.command.startswith("cd "):
            self.folder /= step.command.removeprefix("cd ")
        elif step.command.startswith(FOREGROUND):
            self._start(step)
        elif step.command.startswith("export "):
            self._export(step)
        else:
            self._compare(step)

    def close(self) -> None:
        """Send Ctrl-C to the running commands, and check that each exits cleanly."""
        ended: list[tuple[str, int | None]] = []
        for command, process, _ in reversed(self._running):
            os.killpg(process.pid, signal.SIGINT)
            try:
                ended.append((command, process.wait(scaled(SECONDS))))
            except subprocess.TimeoutExpired:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
                ended.append((command, None))
        self._running.clear()
        # make itself exits by the signal after its command has ended.
        assert all(code == 0 or (command.startswith("make ") and code == -signal.SIGINT) for command, code in ended), ended

    def _start(self, step: Step) -> None:
        log = self.log / f"line-{step.line}"
        with log.open("wb") as out:
            process = subprocess.Popen(
                # make passes SIGTERM on to its command; SIGKILL would leave that command running.
                tethered("bash", "-c", f"exec {step.command}", stop=signal.SIGTERM),
                cwd=self.folder,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=out,
                start_new_session=True,
            )
        self._running.append((step.command, process, log))
        deadline = monotonic() + scaled(SECONDS)
        # A command that starts a cluster first prints `export KUBECONFIG=...`, which the reader runs in a second terminal.
        begun = self._export_kubeconfig if step.command.startswith(CLUSTER) else _has_output
        while not (begun(log) and shows(log.read_text(errors="replace"), step.shown)):
            said = f"line {step.line}: {step.command} did not show {step.shown}:\n{log.read_text(errors='replace')}"
            assert process.poll() is None, said
            assert monotonic() < deadline, said
            sleep(0.1)

    def _export_kubeconfig(self, log: Path) -> bool:
        said = re.search(r"^export KUBECONFIG=(\S+)", log.read_text(errors="replace"), re.MULTILINE)
        if said:
            self.environment["KUBECONFIG"] = said.group(1)
        return said is not None

    def _export(self, step: Step) -> None:
        name, _, value = step.command.removeprefix("export ").partition("=")
        self.environment[name] = self._bash(f"printf %s {value}").stdout

    def _compare(self, step: Step) -> None:
        reads = READS.match(step.command)
        deadline, pause = monotonic() + scaled(SETTLING), 0.2
        while True:
            done = self._bash(step.command)
            output = done.stdout + done.stderr
            if shows(output, step.shown) and (done.returncode == 0 or step.shown):
                return
            said = f"line {step.line}: $ {step.command}\nshows {step.shown}\ngot [{done.returncode}]\n{output}"
            assert monotonic() < deadline, said
            # Repeat a command only if it reads, or if its object does not exist yet.
            assert reads or "not found" in output, said
            sleep(pause)
            pause = min(pause * 1.5, 1.0)

    def _bash(self, command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            ["bash", "-c", command],
            cwd=self.folder,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=scaled(SECONDS),
            check=False,
        )
