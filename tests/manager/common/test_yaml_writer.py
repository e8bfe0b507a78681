"""Whatever the YAML writer writes is read back unchanged."""

from collections.abc import Callable
from enum import StrEnum
from typing import Any

import pytest
import yaml
from hypothesis import example, given
from hypothesis import strategies as st

from copyhold.manager.common.yaml_reader import document
from copyhold.manager.common.yaml_writer import compact_yaml, template_yaml, to_yaml
from copyhold.policy.kube.deep_json import decode_json, limit_depth

WORDS = [
    *(
        "1234e56",
        "y",
        "N",
        "on",
        "0o7",
        "010",
        "089",
        "0b1",
        "0x_f",
        "1_000",
        "+1",
        ".5",
        "1.",
        ".inf",
        ".NaN",
        "1:30",
        "=",
        "<<",
    ),
    *(
        "~",
        "",
        "null",
        "2001-01-01",
        "---",
        "...",
        " a",
        "a ",
        "a\n",
        "\n a\n\n",
        "a \nb",
        "\t",
        "a\x85b",
        "a\u2028b",
        "\ufeff",
        "a: b",
    ),
]
TEXTS = st.sampled_from(WORDS) | st.text("019eExob_+-.:yn~ \n#'\"", max_size=6) | st.text()
VALUES = st.recursive(
    TEXTS | st.none() | st.booleans() | st.integers(-(1 << 63), 1 << 63) | st.floats(allow_nan=False, allow_infinity=False),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(TEXTS, inner, max_size=3),
    max_leaves=8,
)
WRITERS = {
    "readable": to_yaml,
    "compact": compact_yaml,
    "folded": lambda value: compact_yaml(value, width=20),
    "flow": lambda value: compact_yaml(value, flow=True, sort_keys=True),
    "template": template_yaml,
}


@pytest.mark.parametrize("write", WRITERS.values(), ids=WRITERS)
@given(VALUES)
@example({word: [word] for word in WORDS})
def test_kubectl_and_yaml_1_1_read_the_same_value(write: Callable[[Any], str], value: Any) -> None:
    text = write({"a": value})
    assert document(text, 1 << 20) == yaml.safe_load(text) == {"a": value}


@pytest.mark.parametrize("text", ["1234e567", "0o" + "7" * 30])
def test_a_number_that_is_too_large_for_kubectl_is_quoted_for_yaml_1_2(text: str) -> None:
    assert (to_yaml([text]), compact_yaml([text]), template_yaml([text])) == (f'- "{text}"\n', f"- '{text}'\n", f"- {text}\n")


def test_shared_values_and_enums_are_written_out() -> None:
    shared = [StrEnum("Word", ["y"]).y]
    assert to_yaml({"a": shared, "b": shared}) == 'a:\n- "y"\nb:\n- "y"\n'


@pytest.mark.parametrize("write", [to_yaml, compact_yaml])
@pytest.mark.parametrize("levels", [253, 1030])
def test_a_deep_live_object_is_written_with_all_its_keys(write: Callable[[Any], str], levels: int) -> None:
    manifest = limit_depth(decode_json('{"key":' * levels + "1" + "}" * levels))
    assert write(manifest).count("key") == levels
