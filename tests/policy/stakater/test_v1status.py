"""The content of a v1 status, and its size limits."""

import base64
import json
from typing import Any

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.meta import Manifest
from copyhold.policy.stakater.v1status import (
    LEFT_OUT,
    MAPPED_LIMIT,
    SINGLE_LIMIT,
    SPELLED_LIMIT,
    UnitStatus,
    V1State,
    as_told,
    bounded_mappings,
    format_manifests,
    mapped_status,
    outcome,
    truncate_entries,
)


def config(name: str = "settings", **data: str) -> Manifest:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": "build"}, "data": data}


# Manifests as text.


def test_manifests_are_shown_as_yaml_documents() -> None:
    manifests = [config("a", x="1"), config("b", y="2: 3")]
    assert list(yaml.safe_load_all(format_manifests(manifests))) == manifests


def test_no_manifests_give_an_empty_text() -> None:
    assert format_manifests([]) == ""


def test_the_values_of_secrets_are_shown_as_digests() -> None:
    word = "hunter2-and-more"
    secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "s", "annotations": {"kubectl.kubernetes.io/last-applied-configuration": word}},
        "data": {"a": base64.b64encode(word.encode()).decode()},
        "stringData": {"b": word},
    }
    text = format_manifests([secret])
    assert word not in text
    assert base64.b64encode(word.encode()).decode() not in text
    assert text.count("sha256:") == 2


def test_manifests_beyond_the_limit_are_only_named() -> None:
    manifests = [config(f"c{n}", text="x" * 10_000) for n in range(12)]
    text = format_manifests(manifests)
    assert len(list(yaml.safe_load_all(text))) == 7  # six, and the end
    assert text.endswith(
        "# omitted because of the size limit of the status: ConfigMap build/c6, ConfigMap build/c7, ConfigMap build/c8, "
        "ConfigMap build/c9, ConfigMap build/c10 and 1 more\n"
    )


NAMES = st.text("abc", min_size=1, max_size=40)


@pytest.mark.e2e
@given(st.lists(st.builds(config, NAMES, text=st.integers(0, 30_000).map(lambda size: "x" * size)), max_size=12))
def test_manifests_never_exceed_the_size_limit(manifests: list[Manifest]) -> None:
    text = format_manifests(manifests)
    assert len(text.encode()) <= SINGLE_LIMIT
    found = [document for document in yaml.safe_load_all(text) if document]
    assert found == manifests[: len(found)]
    assert (len(found) == len(manifests)) == ("# omitted" not in text)


# Entries of many namespaces.


def _entries(count: int, size: int, word: V1State = V1State.DEPLOYED, message: str = "") -> dict[str, Manifest]:
    """`count` namespaces, each with a text of this size."""
    verdicts = {f"space-{n:04}": UnitStatus(word, "Why" if message else "", message) for n in range(count)}
    return truncate_entries(verdicts, lambda _name: "x" * size)


def test_few_namespaces_are_shown_whole() -> None:
    assert {len(one["templateManifests"]) for one in _entries(4, SINGLE_LIMIT).values()} == {SINGLE_LIMIT}


def test_last_namespaces_report_that_their_manifests_are_omitted() -> None:
    found = _entries(6, 60_000)
    assert [found[name]["templateManifests"] == LEFT_OUT for name in sorted(found)] == [False] * 4 + [True] * 2
    assert all(one["status"] == "Deployed" for one in found.values())


def test_omitted_texts_are_not_generated() -> None:
    asked: list[str] = []

    def text(name: str) -> str:
        asked.append(name)
        return "x" * 1000

    truncate_entries({f"space-{n:05}": UnitStatus(V1State.DEPLOYED) for n in range(10_000)}, text)
    assert len(asked) < 300


def test_only_the_first_failures_have_a_message() -> None:
    found = _entries(SPELLED_LIMIT + 5, 0, V1State.FAILED, "m" * 5000)
    assert [name for name in sorted(found) if "message" not in found[name]] == [f"space-{n:04}" for n in range(50, 55)]
    assert {one["reason"] for one in found.values()} == {"Why"}
    assert max(len(one.get("message", "")) for one in found.values()) == 1024


@pytest.mark.parametrize("word", [V1State.DEPLOYED, V1State.FAILED])
def test_status_of_five_thousand_namespaces_fits_into_etcd(word: V1State) -> None:
    """The status may use half of etcd's 1.5 MiB, because managedFields need space too."""
    copies = {f"space-{n:04}": {"pull": mapped_status(UnitStatus(word, message="m" * 2000))} for n in range(5000)}
    told = {
        "deployedNamespaces": _entries(5000, SINGLE_LIMIT, word, "m" * 2000),
        "mappedSecrets": bounded_mappings(copies),
        "mappedConfigmaps": bounded_mappings(copies),
    }
    assert len(json.dumps(told)) < 800_000


def test_limiting_the_size_is_idempotent() -> None:
    once = _entries(8, SINGLE_LIMIT)
    again = truncate_entries(
        {name: as_told(one) for name, one in once.items()}, lambda name: once[name].get("templateManifests", "")
    )
    assert again == once


def test_failed_copies_are_listed_first() -> None:
    word = mapped_status(UnitStatus(V1State.DEPLOYED))
    copies: dict[str, Any] = {f"a-{n:05}": {f"copy-{m}": word for m in range(10)} for n in range(1000)}
    copies["z-last"] = {
        "pull": mapped_status(UnitStatus(V1State.FAILED, message="Secret platform/pull does not exist: create it"))
    }
    found = bounded_mappings(copies)
    assert "z-last" in found
    assert len(found) < len(copies)
    assert len(json.dumps(found, separators=(",", ":"))) <= MAPPED_LIMIT


# All namespaces together.


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        pytest.param({}, UnitStatus(V1State.DEPLOYED, "", "deployed in 0 namespaces"), id="none"),
        pytest.param({"a": "Deployed", "b": "Deployed"}, UnitStatus(V1State.DEPLOYED, "", "deployed in 2 namespaces"), id="all"),
        pytest.param(
            {"a": "Deployed", "b": ""}, UnitStatus(V1State.PENDING, "", "1 of 2 namespaces are not deployed yet"), id="some"
        ),
        pytest.param(
            {"a": "Failed", "b": ""}, UnitStatus(V1State.FAILED, "Why", "failed in 1 of 2 namespaces: a"), id="one failed"
        ),
        pytest.param(
            dict.fromkeys("abcdefg", "Failed"),
            UnitStatus(V1State.FAILED, "Why", "failed in 7 of 7 namespaces: a, b, c, d, e and 2 more"),
            id="many failed",
        ),
    ],
)
def test_overall_state_is_the_worst_state_of_the_namespaces(words: dict[str, str], expected: UnitStatus) -> None:
    entries = {name: {"status": word, **({"reason": "Why"} if word == "Failed" else {})} for name, word in words.items()}
    assert outcome(entries) == expected


def test_unknown_state_of_another_operator_is_ignored() -> None:
    assert as_told({"status": "Installing", "reason": "r"}) == UnitStatus(V1State.PENDING, "r", "")
