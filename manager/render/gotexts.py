"""Runs Go templates in the worker: parses each once, executes it for each job, and parses the output into documents."""

import os
from collections.abc import Callable, Sequence
from datetime import datetime
from typing import Any

import orjson

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.common import yaml_reader
from copyhold.manager.common.lru import LruCache
from copyhold.manager.render import wire
from copyhold.manager.render.gotemplate import sprig
from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.errors import Exceeded, TemplateError
from copyhold.manager.render.gotemplate.function import Functions
from copyhold.manager.render.gotemplate.functions import FUNCTIONS
from copyhold.manager.render.gotemplate.template import GoTemplate, parse
from copyhold.manager.render.gotemplate.value import decoded
from copyhold.manager.render.group import expand
from copyhold.manager.render.supervisor import Supervisor
from copyhold.manager.render.tree import Tree

ALL: Functions = {**FUNCTIONS, **sprig.FUNCTIONS}
"""The functions of a template: Go's built-ins, and those of sprig that need no environment, network or files."""

KEPT = 256 << 10
"""The total characters of the cached templates. Their trees need about fifty times as much memory."""


class Parsed:
    """A cache of parsed templates. The least recently used are evicted when the total exceeds `most` characters."""

    def __init__(self, most: int = KEPT, functions: Functions = ALL) -> None:
        self._most, self._functions = most, functions
        self._known: LruCache[tuple[str, str], GoTemplate] = LruCache(most, size=lambda key, _: len(key[1]))

    def template(self, name: str, source: str) -> GoTemplate:
        """The template of this text. Raises Invalid."""
        try:
            return self.parse(name, source)
        except TemplateError as error:
            raise Invalid(Reason.RENDER_FAILED, error.safe) from None

    def parse(self, name: str, source: str) -> GoTemplate:
        """The template of this text. Raises TemplateError."""
        template = self._known.get((name, source))
        if template is None:
            template = parse(name, source, self._functions)
            if len(source) <= self._most:
                self._known.put((name, source), template)
        return template


PARSED = Parsed()


def supervised(
    job: Tree,
    now: datetime,
    limits: wire.WorkerLimits,
    pause: Callable[[], None] | None,
    executor: Callable[..., Tree] | None = None,
) -> Tree:
    """Execute one job, and return `wire.LONG`, the result of `execute`, or {"failure": message, "exceeded": bool}.

    "exceeded" is true if a limit was reached. The last two results also have "repeatable", which is true if the same job is
    expected to give the same result. `executor` replaces `execute`.
    """
    supervisor = Supervisor(limits, pause)
    try:
        return (executor or execute)(job, now, limits, supervisor.budget) | {"repeatable": supervisor.budget.repeatable}
    except Invalid as problem:
        if supervisor.stopped_as_long:
            return wire.LONG
        exceeded = isinstance(problem, _OverLimit)
        message = wire.encodable(problem.message)
        return {"failure": message, "exceeded": exceeded, "repeatable": exceeded or supervisor.budget.repeatable}


class _OverLimit(Invalid):
    """A template reached one of its limits."""


def execute(job: Tree, now: datetime, limits: wire.WorkerLimits, budget: ExecutionBudget | None = None) -> Tree:
    """The text of one job as {"text", "lines", "inputs", "time", "random"} (`output.RenderedText`).

    Raises Invalid, which names the template's line and quotes no secret data.
    """
    template = PARSED.template(job["name"], job["text"])
    budget = budget or ExecutionBudget(steps=limits.template_steps)
    missingkey = "error" if job["missing_error"] else "default"
    try:
        return run(template, job["data"], limits, budget, missingkey=missingkey, now=now, random=os.urandom)
    except TemplateError as error:
        raise problem_of(error, error.safe if job["secret"] else error.message) from None


def run(template: GoTemplate, data: Any, limits: wire.WorkerLimits, budget: ExecutionBudget, **options: Any) -> Tree:
    """Execute a template over JSON data, with the options of `GoTemplate.execute`. Raises TemplateError."""
    inputs = len(orjson.dumps(data))
    budget.output = limits.job + inputs
    made = template.execute(decoded(data), budget=budget, **options)
    return {
        "text": str(made),
        "lines": list(made.lines),
        "inputs": inputs,
        "time": budget.uses_time,
        "random": budget.uses_random,
    }


def problem_of(error: TemplateError, message: str) -> Invalid:
    """The problem for an error. Its class tells `supervised` whether a limit was reached."""
    return (_OverLimit if isinstance(error.__cause__, Exceeded) else Invalid)(Reason.RENDER_FAILED, message)


def read(source: str, title: str, limits: wire.WorkerLimits, lines: Sequence[int] = ()) -> list[Tree]:
    """Parse a text into documents as {"manifest": JSON, "source", "scalars", "position"}, keeping nulls. Raises Invalid.

    Each source names the template line from `lines`, or else the line of the text.
    """
    answers: list[Tree] = []
    size = 0
    try:
        for position, (line, value) in enumerate(yaml_reader.documents(source, limits.document + limits.inputs)):
            if value is None:
                continue
            begins = lines[line - 1] if line <= len(lines) else line
            for manifest, place, _ in expand(value, f"{title}, line {begins}", [], ""):
                written = orjson.dumps(manifest)
                size += len(written)
                _check_size(size, len(written), place, title, limits)
                answers.append({"manifest": orjson.Fragment(written), "source": place, "scalars": [], "position": position})
    except yaml_reader.Unreadable as error:
        raise _unreadable(error, title) from None
    except orjson.JSONEncodeError:
        raise Invalid(Reason.RENDER_FAILED, f"{title}: contains a number or a character that JSON cannot represent") from None
    return answers


def check_mapping(source: str, title: str, limits: wire.WorkerLimits) -> None:
    """Raise Invalid unless the text is one YAML map or empty."""
    try:
        value = yaml_reader.document(source, limits.document)
    except yaml_reader.Unreadable as error:
        raise _unreadable(error, title) from None
    if not isinstance(value, dict | None):
        kind = "a list" if isinstance(value, list) else "a single value"
        raise Invalid(Reason.RENDER_FAILED, f"{title}: must be a YAML mapping, but is {kind}: write `name: value` pairs")


def _unreadable(error: yaml_reader.Unreadable, title: str) -> Invalid:
    where = f", line {error.line} of the rendered text" if error.line else ""
    return Invalid(Reason.RENDER_FAILED, f"{title}{where}: {error.message}")


def _check_size(total: int, document: int, place: str, title: str, limits: wire.WorkerLimits) -> None:
    if document > limits.document + limits.inputs:
        raise Invalid(Reason.RENDER_FAILED, f"{place}: the document has more than {limits.document} bytes: make it smaller")
    if total > limits.answer + limits.inputs:
        raise Invalid(Reason.RENDER_FAILED, f"{title}: its documents have more than {limits.answer} bytes together: render fewer")
