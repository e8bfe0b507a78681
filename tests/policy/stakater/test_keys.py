"""Reading a key of a Secret or a ConfigMap."""

import pytest

from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.policy.stakater.keys import ENCODED, content, text

HELD = {"data": {"word": "c2VjcmV0", "bytes": "/w==", "wrong": "c2VjcmV0!", "empty": ""}}


def test_the_value_of_a_secret_is_decoded_and_that_of_a_config_map_is_not() -> None:
    assert (text(ENCODED, HELD, "word"), text("ConfigMap", HELD, "word")) == ("secret", "c2VjcmV0")
    assert (content(ENCODED, HELD, "bytes"), content("ConfigMap", HELD, "bytes")) == (b"\xff", b"/w==")
    assert (text(ENCODED, HELD, "empty"), text("ConfigMap", HELD, "empty")) == ("", "")


@pytest.mark.parametrize(
    ("key", "says"),
    [
        pytest.param("other", "there is no key other: add it", id="a missing key"),
        pytest.param("bytes", "key bytes is not UTF-8 text: correct it", id="not UTF-8"),
        pytest.param("wrong", "key wrong is not valid base64: correct it", id="not base64"),
    ],
)
def test_error_names_the_key_and_no_content(key: str, says: str) -> None:
    with pytest.raises(Blocked) as caught:
        text(ENCODED, HELD, key)
    assert (caught.value.reason, str(caught.value)) == (Reason.SOURCE_MISSING, says)


def test_an_object_without_data_has_no_key() -> None:
    for found in ({}, {"data": None}):
        with pytest.raises(Blocked, match="there is no key a"):
            text("ConfigMap", found, "a")
