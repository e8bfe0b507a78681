"""Tokens, and the whitespace that trim markers remove."""

import pytest

from copyhold.manager.render.gotemplate.lexer import TokenKind, tokens
from copyhold.manager.render.gotemplate.template import parse


@pytest.mark.parametrize(
    ("text", "output"),
    [
        ("a {{- 1 -}} b", "a1b"),
        ("a {{1}} b", "a 1 b"),
        ("a \n\t {{- 1}} b", "a1 b"),
        ("a {{1 -}} \r\n b", "a 1b"),
        ("a {{-1}} b", "a -1 b"),
        ("a {{- /* c */ -}} b", "ab"),
        ("a {{/* c */}} b", "a  b"),
        ("a {{/* c */ -}}\n b", "a b"),
        ("a{{-\n1\n-}}b", "a1b"),
        ("}} a }", "}} a }"),
        ("{{`a}}b`}}", "a}}b"),
        ('{{"a}}b"}}', "a}}b"),
        ("\u00a0{{- 1}}", "\u00a01"),
        ("", ""),
    ],
)
def test_trim_marker_removes_the_adjacent_whitespace(text: str, output: str) -> None:
    assert parse("test", text).execute(None) == output


def test_tokens_have_their_position() -> None:
    made = [(token.kind, token.at, token.text, token.line) for token in tokens('a\n{{ .é | f "x" }}')]
    assert made == [
        (TokenKind.TEXT, 0, "a\n", 1),
        (TokenKind.LEFT_DELIM, 2, "{{", 2),
        (TokenKind.SPACE, 4, " ", 2),
        (TokenKind.FIELD, 5, ".é", 2),
        (TokenKind.SPACE, 7, " ", 2),
        (TokenKind.PIPE, 8, "|", 2),
        (TokenKind.SPACE, 9, " ", 2),
        (TokenKind.IDENTIFIER, 10, "f", 2),
        (TokenKind.SPACE, 11, " ", 2),
        (TokenKind.STRING, 12, '"x"', 2),
        (TokenKind.SPACE, 15, " ", 2),
        (TokenKind.RIGHT_DELIM, 16, "}}", 2),
        (TokenKind.EOF, 18, "EOF", 2),
    ]


@pytest.mark.parametrize(
    ("text", "kinds"),
    [
        ("{{$x := 1}}", [TokenKind.VARIABLE, TokenKind.SPACE, TokenKind.DECLARE, TokenKind.SPACE, TokenKind.NUMBER]),
        (
            "{{$x,$y =.}}",
            [TokenKind.VARIABLE, TokenKind.CHAR, TokenKind.VARIABLE, TokenKind.SPACE, TokenKind.ASSIGN, TokenKind.DOT],
        ),
        ("{{if true}}", [TokenKind.IF, TokenKind.SPACE, TokenKind.BOOL]),
        ("{{(1).a.b}}", [TokenKind.LEFT_PAREN, TokenKind.NUMBER, TokenKind.RIGHT_PAREN, TokenKind.FIELD, TokenKind.FIELD]),
        (
            "{{nil 'a' `b` 1+2i}}",
            [
                TokenKind.NIL,
                TokenKind.SPACE,
                TokenKind.CHAR_CONSTANT,
                TokenKind.SPACE,
                TokenKind.RAW_STRING,
                TokenKind.SPACE,
                TokenKind.COMPLEX,
            ],
        ),
    ],
)
def test_tokens_within_actions_have_kinds(text: str, kinds: list[TokenKind]) -> None:
    assert [token.kind for token in tokens(text)[1:-2]] == kinds


@pytest.mark.parametrize(
    ("text", "message", "line"),
    [
        ("{{/* c", "unclosed comment", 1),
        ("{{/* c */ }}", "comment ends before closing delimiter", 1),
        ("a\n{{ .a", "unclosed action", 2),
        ("{{ (.a }}", "unclosed left paren", 1),
        ("{{ ) }}", "unexpected right paren", 1),
        ('{{ "a\n" }}', "unterminated quoted string", 1),
        ("{{ 'a }}\n", "unterminated character constant", 1),
        ("{{ `a }}", "unterminated raw quoted string", 1),
        ("{{ 3a }}", 'bad number syntax: "3a"', 1),
        ("{{ .a# }}", "bad character U+0023 '#'", 1),
        ("{{ a : b }}", "expected :=", 1),
        ("{{ \x01 }}", "unrecognized character in action: U+0001", 1),
    ],
)
def test_lexer_error_is_the_last_token(text: str, message: str, line: int) -> None:
    last = tokens(text)[-1]
    assert (last.kind, last.text, last.line) == (TokenKind.ERROR, message, line)
