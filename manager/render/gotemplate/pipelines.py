"""Parses pipelines: declarations, commands, operands and terms."""

from typing import Final

from copyhold.manager.render.gotemplate.lexer import TokenKind
from copyhold.manager.render.gotemplate.nodes import (
    Bool,
    ChainNode,
    Command,
    Dot,
    FieldNode,
    Identifier,
    Nil,
    Number,
    Operand,
    Pipe,
    String,
    VariableNode,
)
from copyhold.manager.render.gotemplate.numbers import number
from copyhold.manager.render.gotemplate.quote import BadLiteral, quote
from copyhold.manager.render.gotemplate.reading import TokenReader, TokenStream

VARIABLES: Final = 1000
"""The maximum number of variables in scope."""

_OPERANDS: Final = frozenset(
    {
        TokenKind.BOOL,
        TokenKind.CHAR_CONSTANT,
        TokenKind.COMPLEX,
        TokenKind.DOT,
        TokenKind.FIELD,
        TokenKind.IDENTIFIER,
        TokenKind.NUMBER,
        TokenKind.NIL,
        TokenKind.RAW_STRING,
        TokenKind.STRING,
        TokenKind.VARIABLE,
        TokenKind.LEFT_PAREN,
    }
)
_LITERALS: Final = (Bool, String, Number, Nil, Dot)


class Pipelines(TokenReader):
    """Parses the pipelines of one template. `variables` are the variables in scope."""

    def __init__(self, stream: TokenStream) -> None:
        super().__init__(stream)
        self.variables = ["$"]

    def pipeline(self, context: str, end: TokenKind) -> Pipe:
        """Parse the variable declarations and the commands up to `end`."""
        at = self.peek_word().at
        variables, assigns = self.declarations(context)
        commands: list[Command] = []
        while (token := self.next_word()).kind is not end:
            if token.kind not in _OPERANDS:
                raise self.unexpected(token, context)
            self.back()
            commands.append(self.command())
        if not commands:
            raise self.error(f"missing value for {context}")
        for stage, command in enumerate(commands[1:], 2):
            if isinstance(command.args[0], _LITERALS):
                raise self.error(f"non executable command in pipeline stage {stage}")
        return Pipe(at, tuple(variables), assigns, tuple(commands))

    def declarations(self, context: str) -> tuple[list[VariableNode], bool]:
        """`$x :=`, `$x =`, and for ranges `$i, $x :=`."""
        variables: list[VariableNode] = []
        while (token := self.peek_word()).kind is TokenKind.VARIABLE:
            self.next_word()
            after = self.stream.at
            following = self.next_word()
            comma = following.kind is TokenKind.CHAR and following.text == ","
            if not comma and following.kind not in (TokenKind.ASSIGN, TokenKind.DECLARE):
                # The variable is an argument. Go back, because the space after it is significant.
                self.stream.at = after - 1
                break
            variables.append(VariableNode(token.at, (token.text,)))
            self.declare(token.text)
            if not comma:
                return variables, following.kind is TokenKind.ASSIGN
            if context != "range" or len(variables) > 1:
                raise self.error(f"too many declarations in {context}")
            if self.peek_word().kind not in (TokenKind.VARIABLE, TokenKind.RIGHT_DELIM, TokenKind.RIGHT_PAREN):
                raise self.error("range can only initialize variables")
        return variables, False

    def declare(self, name: str) -> None:
        """Add a variable to the scope."""
        if len(self.variables) == VARIABLES:
            raise self.error(f"more than {VARIABLES} variables")
        self.variables.append(name)

    def command(self) -> Command:
        """Operands up to the next `|` or the end of the pipeline."""
        at = self.peek_word().at
        args: list[Operand] = []
        while True:
            self.peek_word()
            operand = self.operand()
            if operand is not None:
                args.append(operand)
            token = self.next()
            if token.kind is TokenKind.SPACE:
                continue
            if token.kind in (TokenKind.RIGHT_DELIM, TokenKind.RIGHT_PAREN):
                self.back()
            elif token.kind is not TokenKind.PIPE:
                raise self.unexpected(token, "operand")
            break
        if not args:
            raise self.error("empty command")
        return Command(at, tuple(args))

    def operand(self) -> Operand | None:
        """Parse a term and the fields after it."""
        term = self.term()
        if term is None or self.peek().kind is not TokenKind.FIELD:
            return term
        at = self.peek().at
        names: list[str] = []
        while self.peek().kind is TokenKind.FIELD:
            names.append(self.next().text[1:])
        if isinstance(term, FieldNode | VariableNode):
            return type(term)(at, (*term.names, *names))
        if isinstance(term, _LITERALS):
            raise self.error(f"unexpected . after term {quote(str(term))}")
        return ChainNode(at, term, tuple(names))

    def term(self) -> Operand | None:
        """Parse a single term, or return None if there is none."""
        token = self.next_word()
        match token.kind:
            case TokenKind.IDENTIFIER:
                if token.text not in self.stream.functions:
                    raise self.error(f"function {quote(token.text)} not defined")
                return Identifier(token.at, token.text)
            case TokenKind.DOT:
                return Dot(token.at)
            case TokenKind.NIL:
                return Nil(token.at)
            case TokenKind.VARIABLE:
                if token.text not in self.variables:
                    raise self.error(f"undefined variable {quote(token.text)}")
                return VariableNode(token.at, (token.text,))
            case TokenKind.FIELD:
                return FieldNode(token.at, (token.text[1:],))
            case TokenKind.BOOL:
                return Bool(token.at, token.text == "true")
            case TokenKind.CHAR_CONSTANT | TokenKind.COMPLEX | TokenKind.NUMBER:
                try:
                    return number(token.at, token.text, token.kind)
                except BadLiteral as error:
                    raise self.error(str(error)) from None
            case TokenKind.LEFT_PAREN:
                self.deeper("max expression depth exceeded")
                pipe = self.pipeline("parenthesized pipeline", TokenKind.RIGHT_PAREN)
                self.stream.depth -= 1
                return pipe
            case TokenKind.STRING | TokenKind.RAW_STRING:
                return String(token.at, token.text, self.unquoted(token))
        self.back()
        return None


__all__ = ["Pipelines"]
