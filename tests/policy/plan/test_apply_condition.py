"""Apply conditions: validation, evaluation, and errors that reveal no values."""

from datetime import UTC, datetime
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy.cel.conditions import LONGEST, check, holds, uses_now

NOW = datetime(2026, 1, 1, tzinfo=UTC)
ROTATION = (
    "object == null || !has(object.metadata.annotations) || !('k' in object.metadata.annotations)"
    " || now >= timestamp(object.metadata.annotations['k']) + duration('720h')"
)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        pytest.param("", "omit the field", id="empty"),
        pytest.param(" \n\t", "omit the field", id="blank"),
        pytest.param("true || " + "x" * LONGEST, "more than 4096 characters", id="too long"),
        pytest.param("object ==", "does not compile: line 1, column", id="syntax"),
        pytest.param("size(object.data)", "does not compile to a boolean", id="a number"),
        pytest.param("now", "does not compile to a boolean", id="a time"),
        pytest.param("object == null &&\n params.x", "line 2, column 2: there is no variable `params`", id="other variables"),
    ],
)
def test_invalid_condition_is_a_spec_error(text: str, message: str) -> None:
    with pytest.raises(Invalid, match=message) as caught:
        check(text)
    assert caught.value.reason is Reason.INVALID


def test_condition_of_4096_characters_after_trimming_is_accepted() -> None:
    text = "true || '" + "x" * (LONGEST - len("true || '' == ''")) + "' == ''"
    assert len(text) == LONGEST
    check(f"  {text}\n")


def annotated(moment: str) -> dict[str, Any]:
    """An object that was rotated at `moment`."""
    return {"metadata": {"annotations": {"k": moment}}}


@pytest.mark.parametrize(
    ("object", "verdict"),
    [
        pytest.param(None, True, id="absent"),
        pytest.param({"metadata": {}}, True, id="never rotated"),
        pytest.param(annotated("2025-12-31T00:00:00Z"), False, id="rotated yesterday"),
        pytest.param(annotated("2025-12-02T00:00:00Z"), True, id="rotated 30 days ago"),
        pytest.param(annotated("2025-12-02T00:00:01Z"), False, id="a second less"),
    ],
)
def test_recommended_rotation_condition_is_true_when_the_rotation_is_due(object: dict[str, Any] | None, verdict: bool) -> None:
    assert holds(ROTATION, object, NOW) is verdict


@pytest.mark.parametrize(
    ("text", "object", "message"),
    [
        (ROTATION, annotated("hunter2"), "line 1, column 104: the text is not a valid timestamp"),
        (
            "true &&\nobject.status.x == 1",
            {"hunter2": 1},
            "line 2, column 14: no such key: `status`: test for the key with has()",
        ),
        ("has(object.metadata.annotations)", None, "`object` is null until the target exists"),
        ("object.n", {"n": "hunter2"}, "the result is not a boolean"),
        ("object[object.n] == 1", {"n": "hunter2"}, "line 1, column 7: no such key"),
        ("object.all(k, int(k) > 0)", {"hunter2": 1}, "the text is not a valid int"),
        ("'a'.matches(object.n)", {"n": "hunter2("}, "the regular expression is malformed"),
        ("object.n > 1", {"n": "hunter2"}, "line 1, column 10: "),
    ],
)
def test_a_failed_condition_names_the_position_and_the_error_but_no_value(text: str, object: Any, message: str) -> None:
    """The keys and values of the object may be the content of a Secret."""
    with pytest.raises(Blocked) as caught:
        holds(text, object, NOW)
    assert caught.value.reason == Reason.CONDITION_FAILED
    assert message in caught.value.message
    assert "hunter2" not in caught.value.message
    assert caught.value.__cause__ is None


@pytest.mark.parametrize(
    ("text", "answer"),
    [
        (ROTATION, True),
        ("object == null", False),
        ("object.x == 'now'", False),
        ('object.x == "now\\" now"', False),
        ("object.x == r'now'", False),
        ("object.x == '''now\n''' // now", False),
        ("object.now == 1", False),
        ("object\n . now == 1", False),
        ("now<timestamp('2030-01-01T00:00:00Z')", True),
        ("nowhere", False),
        ("'a' == 'b' || now > now", True),
    ],
)
def test_dependence_on_the_time_is_detected_from_the_tokens(text: str, answer: bool) -> None:
    assert uses_now(text) is answer


@given(st.text(alphabet="now'\"\\r\n /.x", max_size=30))
def test_condition_that_reads_now_is_always_recognised(prefix: str) -> None:
    literal = repr(prefix).replace("\n", "")
    assert uses_now(f"{literal} == 'a' || now == now")


def test_condition_over_the_cost_limit_is_a_spec_error() -> None:
    with pytest.raises(Invalid, match="too much time or memory") as caught:
        holds("object.l.all(a, object.l.all(b, a == b || true))", {"l": list(range(1000))}, NOW)
    assert caught.value.reason is Reason.CONDITION_FAILED
