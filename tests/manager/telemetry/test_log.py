"""The format of the log, and the values that it must never contain."""

import io
import json
import logging
from pathlib import Path
from typing import Any

import pytest
import structlog
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Key, Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.interfaces import Event
from copyhold.manager.telemetry.log import DEPTH_BOUND, TEXT_BOUND, WITHHELD, configure

CANARY = "c2VjcmV0"


class Terminal(io.StringIO):
    """A stream that pretends to be a terminal."""

    def isatty(self) -> bool:
        return True


def written(event: str = "event", /, **fields: Any) -> str:
    """Log one event as JSON, and return the output."""
    stream = io.StringIO()
    configure("debug", json=True, stream=stream)
    structlog.get_logger().info(event, **fields)
    return stream.getvalue()


def line(event: str = "event", /, **fields: Any) -> dict[str, Any]:
    """Log one event and read it back."""
    answer: dict[str, Any] = json.loads(written(event, **fields))
    return answer


def test_an_event_is_one_json_line_with_time_level_and_event_first():
    text = written("applied", target="ConfigMap a/b")
    assert text.count("\n") == 1
    assert list(json.loads(text))[:3] == ["time", "level", "event"]
    assert json.loads(text)["target"] == "ConfigMap a/b"


@pytest.mark.parametrize(
    ("stream", "wanted", "is_json"),
    [
        pytest.param(io.StringIO, None, True, id="a pipe gets JSON"),
        pytest.param(Terminal, None, False, id="a terminal gets text"),
        pytest.param(Terminal, True, True, id="JSON on a terminal when asked for"),
        pytest.param(io.StringIO, False, False, id="text in a pipe when asked for"),
    ],
)
def test_format_depends_on_the_stream_unless_it_is_set(stream: type[io.StringIO], wanted: bool | None, is_json: bool):
    out = stream()
    configure(json=wanted, stream=out)
    structlog.get_logger().info("applied", target="x")
    assert out.getvalue().startswith("{") is is_json
    assert "applied" in out.getvalue()


def test_events_below_the_level_are_not_written():
    out = io.StringIO()
    configure("warning", json=True, stream=out)
    structlog.get_logger().info("quiet")
    structlog.get_logger().warning("loud")
    assert [json.loads(text)["event"] for text in out.getvalue().splitlines()] == ["loud"]


def test_an_unknown_level_is_refused_with_the_known_ones():
    with pytest.raises(ValueError, match="debug, info, warning, error"):
        configure("verbose")


@pytest.mark.parametrize("key", [*sorted(WITHHELD), "stringData", "string_data", "Authorization", "client-key-data"])
def test_values_under_content_and_credential_keys_are_never_logged(key: str):
    for fields in ({key: CANARY}, {"answer": {key: CANARY}}, {"answers": [{"deep": {key: CANARY}}]}, {"pair": ({key: CANARY},)}):
        text = written(**fields)
        assert CANARY not in text
        assert json.loads(text)["withheld"] == [key]


@pytest.mark.parametrize(
    "value",
    [
        pytest.param(Event("ADDED", {"data": {"a": CANARY}}), id="a watch event"),
        pytest.param(CANARY.encode(), id="bytes"),
        pytest.param(KeyError(CANARY), id="a built-in exception"),
        pytest.param(iter([CANARY]), id="an iterator"),
    ],
)
def test_complex_value_is_logged_only_as_its_type(value: Any):
    """A repr could contain anything."""
    text = written(what=value)
    assert CANARY not in text
    assert json.loads(text)["what"].startswith("<")


@pytest.mark.parametrize(
    ("value", "shown"),
    [
        (Ref("apps", "v1", "Deployment", "solar", "web"), "Deployment.apps solar/web"),
        (Key("", "Namespace", "", "solar"), "Namespace solar"),
        (Identity("platform", "runner"), "system:serviceaccount:platform:runner"),
        (Reason.FORBIDDEN, "Forbidden"),
        (Invalid(Reason.INVALID, "spec.resources is empty"), "spec.resources is empty"),
        (Path("deploy/crds"), "deploy/crds"),
        (float("nan"), "nan"),
        (3, 3),
        (None, None),
        (("a", 1), ["a", 1]),
    ],
)
def test_identities_and_plain_values_are_readable(value: Any, shown: Any):
    assert line(what=value)["what"] == shown


def test_a_line_break_in_a_value_forges_no_second_event():
    text = written("applied\n{}", name='x\n{"event":"forged"}\x1b[2J\u2028')
    assert text.count("\n") == 1
    assert "\x1b" not in text
    assert "\u2028" not in text
    out = io.StringIO()
    configure(json=False, stream=out)
    structlog.get_logger().info("applied", name="x\ny")
    assert out.getvalue().count("\n") == 1


def test_long_and_deep_values_are_cut():
    deep: dict[str, Any] = {}
    for _ in range(DEPTH_BOUND + 2):
        deep = {"in": deep}
    read = line(long="x" * 10_000, many=list(range(1000)), deep=deep)
    assert len(read["long"]) < TEXT_BOUND + 50
    assert len(read["many"]) == 50
    assert "<dict>" in json.dumps(read["deep"])


@pytest.mark.parametrize("as_json", [True, False])
def test_exception_shows_its_type_and_position_but_no_library_message(as_json: bool):
    """The message of a library's exception may quote its input."""
    out = io.StringIO()
    configure(json=as_json, stream=out)
    payload = {"password": CANARY}
    try:
        try:
            raise KeyError(payload["password"])
        except KeyError as error:
            raise Invalid(Reason.RENDER_FAILED, "group web: the template does not render") from error
    except Invalid:
        structlog.get_logger().exception("failed")
    assert CANARY not in out.getvalue()
    assert "Invalid: group web: the template does not render from KeyError" in out.getvalue()
    assert "test_log.py" in out.getvalue()
    assert out.getvalue().count("\n") == 1


def test_library_logs_use_the_same_filters_from_warning_upwards():
    """Their debug output may contain request bodies, and their arguments may contain anything."""
    out = io.StringIO()
    configure("debug", json=True, stream=out)
    library = logging.getLogger("some.client")
    library.debug("response body: %s", CANARY)
    library.warning("retrying after %s\nfuture: %s", 3, CANARY)
    (read,) = [json.loads(text) for text in out.getvalue().splitlines()]
    assert (read["event"], read["library"], read["level"]) == ("retrying after %s", "some.client", "warning")
    assert CANARY not in out.getvalue()


JSONISH = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text() | st.binary(),
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.text(max_size=8), inner, max_size=4),
    max_leaves=20,
)


# The first draw of text builds a table of Unicode, which takes a while on a busy machine.
@settings(max_examples=50, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(st.dictionaries(st.sampled_from(["a", "b", "data", "exc_info", "x y"]), JSONISH))
def test_any_value_gives_exactly_one_line_of_json(fields: dict[str, Any]):
    text = written("event", **fields)
    assert text.count("\n") == 1
    json.loads(text, parse_constant=lambda name: pytest.fail(f"{name} is not JSON"))
