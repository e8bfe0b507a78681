"""The parser's token stream, with lookahead and backup. Errors name the line of the last token read."""

from collections.abc import Container
from typing import Final

from copyhold.manager.render.gotemplate.errors import TemplateError
from copyhold.manager.render.gotemplate.lexer import GoToken, TokenKind
from copyhold.manager.render.gotemplate.nodes import Nodes
from copyhold.manager.render.gotemplate.quote import BadLiteral, unquote

NESTED: Final = 100
"""The maximum nesting depth of blocks and parentheses."""


class TokenStream:
    """The state that all trees of one text share: the tokens, the current position, and the finished trees."""

    def __init__(self, name: str, tokens: list[GoToken], functions: Container[str]) -> None:
        self.name = name
        self.tokens = tokens
        self.functions = functions
        self.at = 0
        self.depth = 0
        self.trees: dict[str, Nodes] = {}


class TokenReader:
    """Reads the tokens of one template."""

    def __init__(self, stream: TokenStream) -> None:
        self.stream = stream
        self.action = 0  # the line of the action that is being read
        self.reached = stream.at - 1
        self.line = 0

    def peek(self) -> GoToken:
        """Return the next token without consuming it."""
        at = min(self.stream.at, len(self.stream.tokens) - 1)
        if at > self.reached:
            self.reached, self.line = at, self.stream.tokens[at].line
        return self.stream.tokens[at]

    def next(self) -> GoToken:
        """Consume and return the next token."""
        token = self.peek()
        self.stream.at += 1
        return token

    def back(self) -> None:
        """Move back by one token."""
        self.stream.at -= 1

    def next_word(self) -> GoToken:
        """Consume and return the next token that is not a space."""
        while (token := self.next()).kind is TokenKind.SPACE:
            pass
        return token

    def peek_word(self) -> GoToken:
        """Skip spaces, and return the next token without consuming it."""
        token = self.next_word()
        self.back()
        return token

    def expect(self, kind: TokenKind, context: str) -> GoToken:
        """Consume the next token that is not a space, and require it to be of this kind."""
        token = self.next_word()
        if token.kind is not kind:
            raise self.unexpected(token, context)
        return token

    def error(self, message: str) -> TemplateError:
        """The error, at the last token that was read."""
        name = self.stream.name
        return TemplateError(f"template: {name}:{self.line}: {message}", self.line, name=name)

    def unexpected(self, token: GoToken, context: str) -> TemplateError:
        """Build the error for a token that is not allowed here."""
        if token.kind is not TokenKind.ERROR:
            return self.error(f"unexpected {token} in {context}")
        started = ""
        if self.action not in (0, token.line):
            action = "" if token.text.endswith(" action") else " in action"
            started = f"{action} started at {self.stream.name}:{self.action}"
        return self.error(f"{token}{started}")

    def deeper(self, message: str) -> None:
        """Enter one level of nesting. Raises TemplateError with `message` beyond the limit."""
        self.stream.depth += 1
        if self.stream.depth > NESTED:
            raise self.error(message)

    def unquoted(self, token: GoToken) -> str:
        """Return the value of a string literal."""
        try:
            return unquote(token.text)
        except BadLiteral as error:
            raise self.error(str(error)) from None


__all__ = ["NESTED", "TokenReader", "TokenStream"]
