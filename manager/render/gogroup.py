"""Checks and executes the `template` of a group with `engine: gotemplate`, in the worker."""

import os
import re
from collections.abc import Iterable, Iterator
from datetime import datetime

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.suggest import did_you_mean
from copyhold.manager.render import gotexts, wire
from copyhold.manager.render.gotemplate import capsule, nodes, sprig
from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.errors import NeedsClock, TemplateError
from copyhold.manager.render.gotemplate.function import Functions
from copyhold.manager.render.gotemplate.lexer import TokenKind, tokens
from copyhold.manager.render.group import NEEDS_CONDITION
from copyhold.manager.render.tree import Tree

FUNCTIONS: Functions = {**gotexts.ALL, **capsule.FUNCTIONS}

CLOCKED = frozenset(
    {"now", "ago", "shuffle", "uuidv4", "bcrypt", "htpasswd", "encryptAES"}
    | {name for name in FUNCTIONS if name.startswith(("rand", "gen"))}
)
"""The functions that always use the time or random values. Others, such as `date`, fail when they try to."""

ROOT_NAMES = ("tenant", "namespace", "replications")

_NAME = "template"
_PARSED = gotexts.Parsed(functions=FUNCTIONS)


def check(group: Tree) -> Iterator[Invalid]:
    """The problems of the template that can be found without data."""
    place, source = f"{group['path']}.template", group["gotemplate"]
    for position, index in enumerate(group["indexes"]):
        if index in ROOT_NAMES or (index == "item" and group.get("hasItem")):
            message = f"`.{index}` is predefined in a Go template: choose another name"
            yield Invalid(Reason.RENDER_FAILED, f"{group['path']}.context.resources[{position}].index: {message}")
    try:
        template = _PARSED.parse(_NAME, source)
    except TemplateError as error:
        yield Invalid(Reason.RENDER_FAILED, located(error, place, secret="Secret" in source))
        return
    for token in () if group["clocked"] else tokens(source):
        if token.kind is TokenKind.IDENTIFIER and token.text in CLOCKED:
            yield Invalid(Reason.RENDER_FAILED, f"{place}, line {token.line}: `{token.text}` {NEEDS_CONDITION}")
            return
    for name, count in _calls(template.trees.values()):
        function = FUNCTIONS[name.name]
        if count < function.least or function.most not in (None, count):
            line, wanted = source.count("\n", 0, name.at) + 1, f"{'at least ' * bool(function.rest)}{function.least}"
            message = f"the number of arguments for `{name}` is {count}, but must be {wanted}: check the spaces and parentheses"
            yield Invalid(Reason.RENDER_FAILED, f"{place}, line {line}: {message}")
            return


def _calls(trees: Iterable[nodes.Nodes]) -> Iterator[tuple[nodes.Identifier, int]]:
    """The function of each command, and the number of its arguments. Go checks that number only when it executes the call."""
    waiting: list[object] = list(trees)
    for node in waiting:
        match node:
            case nodes.Nodes():
                waiting += node.nodes
            case nodes.If() | nodes.With() | nodes.Range():
                waiting += node.pipe, node.body, node.otherwise
            case nodes.ActionNode(pipe=inner) | nodes.TemplateNode(pipe=inner) | nodes.ChainNode(term=inner):
                waiting += (inner,)
            case nodes.Pipe():
                for position, command in enumerate(node.commands):
                    waiting += command.args
                    if isinstance(command.args[0], nodes.Identifier):
                        yield command.args[0], len(command.args) - (position == 0)


def execute(job: Tree, now: datetime, limits: wire.WorkerLimits, budget: ExecutionBudget) -> Tree:
    """Like `gotexts.execute`, with the functions and options of a group. The job's name is the field path of the template."""
    options = job["group"]
    clock = {"now": now, "random": os.urandom} if options["clocked"] else {}
    try:
        template = _PARSED.parse(_NAME, job["text"])
        return gotexts.run(template, job["data"], limits, budget, missingkey=options["missing_key"], **clock)
    except TemplateError as error:
        raise gotexts.problem_of(error, located(error, job["name"], secret=job["secret"] or "Secret" in job["text"])) from None


def located(error: TemplateError, place: str, *, secret: bool) -> str:
    """Go's message, with the position in the form that Jinja2 errors have. With `secret`, it quotes no value and no literal."""
    text = re.sub(rf'^template: {_NAME}[:\d]* (?:executing "{_NAME}" )?', "", error.safe if secret else error.message)
    if unknown := re.fullmatch(r'function "(\w+)" not defined', text):
        text = f"there is no function `{unknown[1]}`: {_suggest_replacement(unknown[1])}"
    elif secret:
        # The patterns accept an open end, because a long action is cut off in a message.
        text = re.sub(r'(for key "\w+"$)|"(?:\\.|[^"\\])*"?|`[^`]*`?', lambda found: found[1] or '"..."', text)
    if isinstance(error.__cause__, NeedsClock):
        text += f": this call {NEEDS_CONDITION}"
    return f"{place}, line {error.line}: {text}" if error.line else f"{place}: {text}"


def _suggest_replacement(name: str) -> str:
    if name in ROOT_NAMES:
        return f"in a Go template, write `.{name}.metadata.name`"
    if reason := sprig.ABSENT.get(name) or sprig.ABSENT.get(name.lower()):
        return f"it {reason}, which templates may not do: read the value from an object in context.resources"
    return did_you_mean(name, FUNCTIONS) or "see the functions of Go templates in the template reference"
