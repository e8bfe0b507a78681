"""Parses tokens into one tree for the template and one for each `define` and `block`, with Go's error messages."""

from collections.abc import Container
from typing import Final

from copyhold.manager.render.gotemplate.lexer import GoToken, TokenKind, tokens
from copyhold.manager.render.gotemplate.nodes import (
    ActionNode,
    Break,
    Continue,
    If,
    Node,
    Nodes,
    Range,
    TemplateNode,
    TextNode,
    With,
    empty,
)
from copyhold.manager.render.gotemplate.pipelines import Pipelines
from copyhold.manager.render.gotemplate.quote import quote
from copyhold.manager.render.gotemplate.reading import TokenStream


class _End:
    """`{{end}}` or `{{else}}`, which ends a list of nodes."""

    def __init__(self, text: str) -> None:
        self.text = text

    def __str__(self) -> str:
        return self.text


_END: Final = _End("{{end}}")
_ELSE: Final = _End("{{else}}")


def trees(name: str, text: str, functions: Container[str]) -> dict[str, Nodes]:
    """Parse the text into trees by name. The tree of the whole text is called `name`. Raises TemplateError."""
    stream = TokenStream(name, tokens(text), functions)
    tree = _Tree(name, stream)
    try:
        tree.whole()
    except RecursionError:
        raise tree.error("blocks or parentheses are nested too deeply") from None
    return stream.trees


class _Tree(Pipelines):
    """Parses one template."""

    def __init__(self, name: str, stream: TokenStream) -> None:
        super().__init__(stream)
        self.name = name
        self.ranges = 0  # the number of enclosing ranges, for `break` and `continue`

    def whole(self) -> None:
        nodes: list[Node] = []
        while self.peek().kind is not TokenKind.EOF:
            before = self.stream.at
            if self.peek().kind is TokenKind.LEFT_DELIM:
                self.next()
                if self.next_word().kind is TokenKind.DEFINE:
                    _Tree("", self.stream).definition()
                    continue
                self.stream.at = before
            node = self.text_or_action()
            if isinstance(node, _End):
                raise self.error(f"unexpected {node}")
            nodes.append(node)
        self.add(Nodes(0, tuple(nodes)))

    def definition(self) -> None:
        context = "define clause"
        self.name = self.template_name(self.next_word(), context)
        self.expect(TokenKind.RIGHT_DELIM, context)
        nodes, end = self.items()
        if end is not _END:
            raise self.error(f"unexpected {end} in {context}")
        self.add(nodes)

    def add(self, nodes: Nodes) -> None:
        """Register the tree. It replaces an empty tree with the same name. An empty tree never replaces a non-empty one."""
        known = self.stream.trees.get(self.name)
        if known is None or empty(known):
            self.stream.trees[self.name] = nodes
        elif not empty(nodes):
            raise self.error(f"template: multiple definition of template {quote(self.name)}")

    def items(self) -> tuple[Nodes, _End]:
        nodes: list[Node] = []
        at = self.peek_word().at
        while self.peek_word().kind is not TokenKind.EOF:
            node = self.text_or_action()
            if isinstance(node, _End):
                return Nodes(at, tuple(nodes)), node
            nodes.append(node)
        raise self.error("unexpected EOF")

    def text_or_action(self) -> Node | _End:
        token = self.next_word()
        if token.kind is TokenKind.TEXT:
            return TextNode(token.at, token.text)
        if token.kind is not TokenKind.LEFT_DELIM:
            raise self.unexpected(token, "input")
        self.action = token.line
        node = self.control()
        self.action = 0
        return node

    def control(self) -> Node | _End:
        token = self.next_word()
        match token.kind:
            case TokenKind.BLOCK:
                return self.block()
            case TokenKind.BREAK:
                self.leave_range("{{break}}")
                return Break(token.at)
            case TokenKind.CONTINUE:
                self.leave_range("{{continue}}")
                return Continue(token.at)
            case TokenKind.ELSE:
                if self.peek_word().kind not in (TokenKind.IF, TokenKind.WITH):
                    self.expect(TokenKind.RIGHT_DELIM, "else")
                return _ELSE
            case TokenKind.END:
                self.expect(TokenKind.RIGHT_DELIM, "end")
                return _END
            case TokenKind.IF | TokenKind.WITH | TokenKind.RANGE:
                return self.branch(token.kind)
            case TokenKind.TEMPLATE:
                return self.call()
        self.back()
        return ActionNode(token.at, self.pipeline("command", TokenKind.RIGHT_DELIM))

    def leave_range(self, word: str) -> None:
        token = self.next_word()
        if token.kind is not TokenKind.RIGHT_DELIM:
            raise self.unexpected(token, word)
        if not self.ranges:
            raise self.error(f"{word} outside {{{{range}}}}")

    def branch(self, kind: TokenKind) -> If | With | Range:
        self.deeper("blocks are nested too deeply")
        visible = len(self.variables)
        pipe = self.pipeline(kind.name.lower(), TokenKind.RIGHT_DELIM)
        self.ranges += kind is TokenKind.RANGE
        body, end = self.items()
        self.ranges -= kind is TokenKind.RANGE
        otherwise = self.otherwise(kind) if end is _ELSE else None
        del self.variables[visible:]
        self.stream.depth -= 1
        return _BRANCHES[kind](pipe.at, pipe, body, otherwise)

    def otherwise(self, kind: TokenKind) -> Nodes:
        """Parse the nodes after `else`. An `else if` or `else with` shares its `end` with the enclosing branch."""
        token = self.peek()
        if kind in (TokenKind.IF, TokenKind.WITH) and token.kind is kind:
            self.next_word()
            return Nodes(token.at, (self.branch(kind),))
        nodes, end = self.items()
        if end is not _END:
            raise self.error(f"expected end; found {end}")
        return nodes

    def block(self) -> TemplateNode:
        context = "block clause"
        token = self.next_word()
        name = self.template_name(token, context)
        pipe = self.pipeline(context, TokenKind.RIGHT_DELIM)
        self.deeper("blocks are nested too deeply")
        inner = _Tree(name, self.stream)
        nodes, end = inner.items()
        if end is not _END:
            raise self.error(f"unexpected {end} in {context}")
        inner.add(nodes)
        self.stream.depth -= 1
        return TemplateNode(token.at, name, pipe)

    def call(self) -> TemplateNode:
        context = "template clause"
        token = self.next_word()
        name = self.template_name(token, context)
        if self.next_word().kind is TokenKind.RIGHT_DELIM:
            return TemplateNode(token.at, name, None)
        self.back()
        return TemplateNode(token.at, name, self.pipeline(context, TokenKind.RIGHT_DELIM))

    def template_name(self, token: GoToken, context: str) -> str:
        if token.kind not in (TokenKind.STRING, TokenKind.RAW_STRING):
            raise self.unexpected(token, context)
        return self.unquoted(token)


_BRANCHES: Final[dict[TokenKind, type[If | With | Range]]] = {TokenKind.IF: If, TokenKind.WITH: With, TokenKind.RANGE: Range}

__all__ = ["trees"]
