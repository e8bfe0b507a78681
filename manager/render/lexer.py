"""Jinja2's lexer, changed so that it keeps what scripts and configuration files contain.

- `{#` opens no comment in the shell's `${#files[@]}` and `${#}`, or in a single word such as Zabbix's `{#IFNAME}`.
- Carriage returns are kept. Jinja2 converts every line ending to `\\n`.
- In a string, an escaped surrogate pair is one character, as in JSON.
"""

import re
from collections.abc import Iterable, Iterator

from jinja2 import Environment, TemplateSyntaxError
from jinja2.lexer import TOKEN_COMMENT_BEGIN, TOKEN_STRING, Lexer, Token

COMMENT = r"(?<!\$)\{#(?![\w.:-]+\})"
"""The pattern for the start of a comment."""

_COMMENT_END = r"(?<!\$\{)#\}"

# Jinja2 treats these characters as whitespace, like a carriage return, but not as line endings.
_SUBSTITUTES = "\x1c\x1d\x1e\x1f" + "".join(map(chr, range(0x2000, 0x200B)))


class ScriptLexer(Lexer):
    """The lexer of all Jinja2 templates."""

    def __init__(self, environment: Environment) -> None:
        super().__init__(environment)
        self._narrow("root", "{#", COMMENT)
        self._narrow(TOKEN_COMMENT_BEGIN, "#}", _COMMENT_END)

    def _narrow(self, state: str, delimiter: str, pattern: str) -> None:
        """Replace a delimiter in the first rule of a lexer state."""
        rule, *others = self.rules[state]
        narrowed = re.compile(rule.pattern.pattern.replace(re.escape(delimiter), pattern), rule.pattern.flags)
        self.rules[state] = [rule._replace(pattern=narrowed), *others]

    def tokeniter(
        self, source: str, name: str | None, filename: str | None = None, state: str | None = None
    ) -> Iterator[tuple[int, str, str]]:
        """The tokens. While Jinja2 reads the source, an unused character replaces each carriage return."""
        substitute = next((one for one in _SUBSTITUTES if one not in source), None) if "\r" in source else "\r"
        if substitute is None:
            raise TemplateSyntaxError("carriage returns cannot be kept among so many kinds of Unicode whitespace", 1)
        for line, token, value in super().tokeniter(source.replace("\r", substitute), name, filename, state):
            yield line, token, value.replace(substitute, "\r")

    def wrap(
        self, stream: Iterable[tuple[int, str, str]], name: str | None = None, filename: str | None = None
    ) -> Iterator[Token]:
        """The tokens with their values."""
        for token in super().wrap(stream, name, filename):
            yield token._replace(value=_join_surrogates(token.value)) if token.type == TOKEN_STRING else token

    def _normalize_newlines(self, value: str) -> str:
        return value


def _join_surrogates(text: str) -> str:
    return text.encode("utf-16-le", "surrogatepass").decode("utf-16-le", "surrogatepass")
