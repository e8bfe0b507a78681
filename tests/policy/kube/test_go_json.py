"""Go's error messages for invalid JSON."""

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.policy.kube.go_json import DEEPEST, fault

VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False, allow_infinity=False) | st.text(),
    lambda inner: st.lists(inner) | st.dictionaries(st.text(), inner),
)


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (b"", "unexpected end of JSON input"),
        (b'{"a":', "unexpected end of JSON input"),
        (b"nonsense", "invalid character 'o' in literal null (expecting 'u')"),
        (b"x", "invalid character 'x' looking for beginning of value"),
        (b"{1:2}", "invalid character '1' looking for beginning of object key string"),
        (b'{"a" 1}', "invalid character '1' after object key"),
        (b'{"a":1 "b"}', "invalid character '\"' after object key:value pair"),
        (b"[1 2]", "invalid character '2' after array element"),
        (b"[1,]", "invalid character ']' looking for beginning of value"),
        (b"{} x", "invalid character 'x' after top-level value"),
        (b'"\x01"', "invalid character '\\x01' in string literal"),
        (b'"\\q"', "invalid character 'q' in string escape code"),
        (b'"\\u12x4"', "invalid character 'x' in \\u hexadecimal character escape"),
        (b"1.x", "invalid character 'x' after decimal point in numeric literal"),
        (b"1ex", "invalid character 'x' in exponent of numeric literal"),
        (b"-x", "invalid character 'x' in numeric literal"),
        (b"tru", "invalid character ' ' in literal true (expecting 'e')"),
        (b"-", "invalid character ' ' in numeric literal"),
        (b"\x07", "invalid character '\\a' looking for beginning of value"),
        (b"\x80", "invalid character '\\u0080' looking for beginning of value"),
        (b"\xb2", "invalid character '\u00b2' looking for beginning of value"),
        (b"[" * (DEEPEST + 1), "invalid character '[' exceeded max depth"),
    ],
)
def test_syntax_error_has_the_message_of_go(text: bytes, said: str) -> None:
    assert fault(text) == said


@given(VALUES)
def test_valid_json_has_no_error(value: object) -> None:
    assert fault(json.dumps(value).encode()) == ""
    assert fault(json.dumps(value, indent=1, ensure_ascii=False).encode("utf-8", "replace")) == ""


@given(st.binary(max_size=20))
def test_python_and_go_agree_on_which_bytes_are_json(text: bytes) -> None:
    """The exceptions are NaN, the infinities and invalid characters."""
    try:
        json.loads(text)
    except UnicodeDecodeError:
        return
    except json.JSONDecodeError:
        # Python recognizes a byte order mark.
        assert fault(text)
    else:
        assert fault(text) == "" or b"N" in text or b"I" in text or text[:3] == b"\xef\xbb\xbf" or b"\0" in text
