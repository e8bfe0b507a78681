"""Replaces the expressions of a template with placeholders, so that its fixed parts can be read without rendering it.

Equal expressions get equal placeholders. A binding and a role that are both named `{{ request.name }}` can thus be matched.
"""

import re
from collections.abc import Callable
from typing import Any
from zlib import crc32

from copyhold.apis.intent import Engine

UNKNOWN = "\ue000"
"""The first character of each placeholder. Alone, it means any value. It is a private-use character that YAML accepts."""

# Without the bound, each quote of an unclosed string would be followed to the end of its line.
_QUOTED = r""""(?:[^"\\\n]++|\\.){0,64}+"|'(?:[^'\\\n]++|\\.){0,64}+'|`[^`]*+`"""
_ACTION = rf"\{{\{{(?:{_QUOTED}|.)*?(?:\}}\}}|\Z)"
_TAGS = {
    Engine.JINJA: re.compile(rf"{_ACTION}|\{{%(?:{_QUOTED}|.)*?(?:%\}}|\Z)|\{{#.*?(?:#\}}|\Z)", re.DOTALL),
    Engine.GOTEMPLATE: re.compile(rf"\{{\{{-?\s*/\*.*?(?:\*/\s*-?\}}\}}|\Z)|{_ACTION}", re.DOTALL),
}
_COMMENT = re.compile(r"\{#|\{\{-?\s*/\*")
_GO_STATEMENT = re.compile(r"\{\{-?\s*(?:(?:if|else|end|range|with|define|break|continue)\b|\$\w*(?:\s*,\s*\$\w+)?\s*:?=)")
_QUOTING = re.compile(r"\|(?:tojson|toJson|quote)$")


def placeholder(expression: str) -> str:
    """The placeholder for an expression. Spaces and a final quoting filter are ignored."""
    text = _QUOTING.sub("", "".join(expression.split())).lstrip("$.")
    return f"{UNKNOWN}{crc32(text.encode(errors='replace')):08x}"


def is_fixed(value: Any) -> bool:
    """Whether a value is a string that no expression changes."""
    return isinstance(value, str) and UNKNOWN not in value


def masked_value(value: Any, engine: Engine) -> Any:
    """A value of `targets` or of a query, with placeholders in its strings and keys. These are never Go templates."""
    if engine is Engine.NONE:
        return value
    if isinstance(value, dict):
        return {masked_value(key, engine): masked_value(item, engine) for key, item in value.items()}
    if isinstance(value, list):
        return [masked_value(item, engine) for item in value]
    return _mask(value, Engine.JINJA, lambda _: UNKNOWN) if isinstance(value, str) else value


def masked_text(text: str, engine: Engine) -> str:
    """A `template` with all its branches, and with the body of each loop once. A statement inside a value makes it unknown."""
    return text if engine is Engine.NONE else _mask(text, engine, lambda line: UNKNOWN if line.strip(" \t-") else "")


def _mask(text: str, engine: Engine, statement: Callable[[str], str]) -> str:
    """Replace the tags of a template.

    `statement` returns the replacement for a statement, given the text before it on its line.
    """
    parts, line, end = [], "", 0
    for found in _TAGS[engine].finditer(text):
        before, tag, end = text[end : found.start()], found[0], found.end()
        line = (before.rpartition("\n")[2] if "\n" in before else line + before)[-80:]
        if _COMMENT.match(tag):
            stand_in = ""
        elif _GO_STATEMENT.match(tag) if engine is Engine.GOTEMPLATE else tag.startswith("{%"):
            stand_in = statement(line)
        else:
            stand_in = placeholder(tag[2:-2].strip("-+"))
            if tag.startswith("{{-") and "indent" not in tag:  # it continues the value before it
                before = before.rstrip()
        parts += [before, stand_in]
        line += stand_in
    return "".join([*parts, text[end:]])
