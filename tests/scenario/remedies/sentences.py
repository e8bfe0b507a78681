"""Finds the messages in the source code, and the advice in them."""

import ast
import re
from collections.abc import Iterator
from difflib import SequenceMatcher
from functools import cache

from tests.docs.pages import ROOT

KUBERNETES = ("manager/apimachinery/", "manager/embedded/", "policy/cel/")
"""These packages repeat the messages of Kubernetes."""

PARENTS = re.compile(
    r"policy/(read|render|plan|state|write|rollout|prune|report|wording)/"
    r"|policy/(account|tenancy|record_index|offer|change_order|deploying_tools|health/|rbac/|ssa/)"
    r"|policy/(\w+/plan_hooks|stakater/v1apply|permits/end/leftovers)"
    r"|manager/(admission/|controller/|dryrun/|reconcile/|client/(planner/|leftovers/unlock))"
    r"|manager/(permits/targets/|hand_over)"
    r"|manager/cli/(apply|copy|delete|plan|rbac|reconcile|release)/"
    r"|manager/cli/(explain/(influence|removals|source_map)|permit/offer/(?!command)|render/manifests)"
)
"""The files of the controller, of admission, and of the commands plan, apply, rbac and release."""

_MIN_QUOTE = 15  # characters
_FIELD = r"(?<![\w./-])(?:spec|policy|metadata|namespaceNames|roleRef)\.[a-z]"
_NAME = rf"(?:copyhold|kubectl) [a-z]|{_FIELD}|(?<![\w-])--[a-z]"
_VERB = r"add|allow|apply|change|check|choose|correct|leave out|list|name|omit|pass|remove|run|set|start|take|use|write"
_ADVICE = re.compile(rf"\b(?i:{_VERB}):? [^;]*?(?:{_NAME})|`copyhold [a-z]+")


def _texts(node: ast.AST) -> Iterator[str]:
    if isinstance(node, ast.JoinedStr):
        yield "".join(str(part.value) if isinstance(part, ast.Constant) else "{}" for part in node.values)
    elif isinstance(node, ast.Constant) and isinstance(node.value, str):
        yield node.value
    elif not (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)):  # a docstring
        for child in ast.iter_child_nodes(node):
            yield from _texts(child)


@cache
def sentences(files: re.Pattern[str] = re.compile("")) -> list[tuple[str, str]]:
    """Each string with several words in these files, and its file."""
    found = (file for package in ("apis", "policy", "manager") for file in (ROOT / package).rglob("*.py"))
    named = {name: file for file in found if files.match(name := file.relative_to(ROOT).as_posix())}
    own = {name: file for name, file in named.items() if not name.startswith(KUBERNETES)}
    return [(name, text) for name, file in own.items() for text in _texts(ast.parse(file.read_text())) if " " in text]


@cache
def advice() -> list[tuple[str, str]]:
    """The sentences about parents that tell the user to run a command, or to set a flag or a field. Each has its file."""
    return sorted({(name, text) for name, text in sentences(PARENTS) if _ADVICE.search(text)})


def quoted_by(words: str) -> tuple[str, str] | None:
    """The one advice that has the longest text in common with the words of a row. That text must name a command or a field."""
    if not re.search(_NAME, words):
        return None
    shared = {each: _common(words, each[1]) for each in advice()}
    first, second, *_ = sorted(shared, key=lambda each: -len(shared[each]))
    is_clear = len(shared[first]) > max(len(shared[second]), _MIN_QUOTE)
    return first if is_clear and re.search(_NAME, shared[first]) else None


def _common(one: str, other: str) -> str:
    match = SequenceMatcher(None, one, other, autojunk=False).find_longest_match()
    return one[match.a : match.a + match.size]
