"""Base64 and the escaping of JSON pointer segments."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.policy.cel import Budget, CelError
from copyhold.policy.cel.ext import encoders
from tests.policy.cel.ext.evaluation import evaluate


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ('base64.decode("aGVsbG8=")', b"hello"),
        ('base64.decode("aGVsbG8")', b"hello"),
        (r'base64.decode("aGVs\nbG8=")', b"hello"),
        ('base64.decode("")', b""),
        ('base64.encode(b"hello")', "aGVsbG8="),
        ('jsonpatch.escapeKey("k8s.io/my~label")', "k8s.io~1my~0label"),
    ],
)
def test_encoders_return_the_expected_values(text: str, value: object) -> None:
    assert evaluate(text) == value


@pytest.mark.parametrize("text", ["a", "aGVsbG8==", "a b=", "aGVsbG8=x", "=", "-_-_", "é"])
def test_invalid_base64_is_an_error(text: str) -> None:
    with pytest.raises(CelError, match="not a valid base64"):
        evaluate("base64.decode(text)", {"text": text})


@given(st.binary(max_size=40))
def test_bytes_round_trip_through_base64(value: bytes) -> None:
    text = encoders.encode(Budget(), value)
    assert encoders.decode(Budget(), text) == encoders.decode(Budget(), text.rstrip("=")) == value
