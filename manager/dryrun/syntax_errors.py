"""Finds the mistake behind an error of the YAML parser. A message may name a key, but never quotes a value."""

import json
import re
from contextlib import suppress

from copyhold.manager.common.yaml_reader import Unreadable, duplicate_keys, line, nodes, value_limit

_CONTROL = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x84\x86-\x9f\ufffe\uffff]")
_CONFLICT = re.compile(r"(?m)^<{7} ")
ODD_SPACE = re.compile(r"[\xa0\u2000-\u200b\u202f\u3000]")
"""Spaces from web pages and word processors. YAML reads them as text."""

_ON_THE_LINE = (
    (re.compile(r"[ -]*\t"), "the line is indented with a tab: use spaces"),
    (
        re.compile(rf"[ -]*([\w./-]+:)?{ODD_SPACE.pattern}"),
        "the line has a non-breaking or other Unicode space: use plain spaces",
    ),
    (re.compile(r"\s*/[/*]"), "YAML and JSON have no // or /* comments: remove the comment"),
    (re.compile(r"```"), "the line is a Markdown code fence: remove it"),
    (re.compile(r"\s*(- +)?([\w./-]+: +)?\{[{%]"), "a value starts with {{ or {%: quote it, or run `helm template` on a chart"),
    (re.compile(r"\s*(- +)?[\w./-]+: +[^\s\"'{\[#][^#]*:(\s|$)"), "a value contains a colon and a space: quote it"),
    (re.compile(r"\s*(- +|[\w./-]+: +)(\*(?![\w-])|[@`%])"), "a value starts with *, @, ` or %: quote it"),
)


def diagnose(text: str, error: Unreadable) -> Unreadable:
    """The same error with its cause and the fix, as far as the text shows them."""
    if found := _CONTROL.search(text):
        cause = "terminal color codes" if found[0] == "\x1b" else "a control character, or the file mixes encodings"
        return Unreadable(_line_at(text, found.start()), f"the line contains {cause}: save the file as plain UTF-8 text")
    if found := _CONFLICT.search(text):
        return Unreadable(_line_at(text, found.start()), "the file has a Git merge conflict: resolve it")
    duplicate = duplicate_key(text)
    if duplicate is not None and duplicate.line <= error.line:
        return duplicate
    lines = text.removesuffix("\n").split("\n")
    number = min(max(error.line, 1), len(lines))
    # The parser notices some mistakes only on the next line, but a template or a colon on the line before may be valid.
    for at, patterns in ((number, _ON_THE_LINE), (max(number - 1, 1), _ON_THE_LINE[1:4])):
        for pattern, cause in patterns:
            if pattern.match(lines[at - 1]):
                return Unreadable(at, cause)
    if re.search("undefined alias|YAML tag", error.message):
        return Unreadable(number, f"{error.message}. If the * or ! is part of a value, quote the value")
    if "key must be a string" in error.message and "{{" in lines[number - 1]:
        return Unreadable(number, "a value starts with {{: quote it")
    if "<document start>" in error.message:
        return Unreadable(number, "the document ended above this line: check the indentation, or add a line `---`")
    if re.match(r"did not find expected|could not find expected|mapping values|found unexpected|block sequence", error.message):
        return Unreadable(number, f"{error.message}: check the indentation, quotes and brackets on this line and above it")
    return Unreadable(number, error.message)


def duplicate_key(text: str) -> Unreadable | None:
    """The error for the first key that occurs twice in one map, or None."""
    with suppress(Unreadable):  # the caller has that error already
        for root in nodes(text, value_limit(text)):
            for first, second in duplicate_keys(root):
                fix = "separate the objects with a line `---`" if second.value in ("apiVersion", "kind") else "remove one of them"
                return Unreadable(
                    line(second), f"duplicate key {json.dumps(second.value[:80])} (also on line {line(first)}): {fix}"
                )
    return None


def _line_at(text: str, position: int) -> int:
    return text.count("\n", 0, position) + 1
