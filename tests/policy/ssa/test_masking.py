"""A snapshot hides the values of Secrets, but the plaintext can still be matched to it."""

import base64
import copy
import json
from hashlib import sha256
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.meta import Manifest
from copyhold.policy.ssa.masking import is_secret, mask_targets, matches
from copyhold.policy.ssa.payload import LAST_APPLIED

PLAIN: Manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"k": "open"}}


def secret(**fields: Any) -> Manifest:
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}, "type": "Opaque"} | fields


def shown(value: bytes) -> str:
    """How a value is shown."""
    return f"sha256:{sha256(value).hexdigest()}"


def encoded(value: bytes) -> str:
    """How a value is stored."""
    return base64.b64encode(value).decode()


def test_a_value_is_shown_as_the_hash_of_its_bytes() -> None:
    clear = [PLAIN, secret(data={"p": encoded(b"hunter2")}, stringData={"q": "hunter2"})]
    before = copy.deepcopy(clear)
    assert mask_targets(clear) == [PLAIN, secret(data={"p": shown(b"hunter2")}, stringData={"q": shown(b"hunter2")})]
    assert clear == before


def test_keyed_digest_cannot_confirm_a_guess() -> None:
    same = encoded(b"hunter2")
    clear = [secret(data={"p": same, "q": same}), secret(data={"p": same}, metadata={"name": "t"})]
    digests = [value for key in (b"", b"one", b"two") for each in mask_targets(clear, key) for value in each["data"].values()]
    assert digests[:3] == [shown(b"hunter2")] * 3
    assert len({each.partition(":")[2] for each in digests}) == 7


@pytest.mark.parametrize(("masked", "tried"), [(b"one", b"one"), (b"one", b"two"), (b"one", b""), (b"", b"one"), (b"", b"")])
def test_masked_targets_match_only_with_their_own_key(masked: bytes, tried: bytes) -> None:
    """Snapshots of earlier releases have no key."""
    clear = [secret(data={"p": encoded(b"hunter2")})]
    assert matches(mask_targets(clear, masked), clear, tried) == (masked == tried)


@pytest.mark.parametrize(
    "fields",
    [
        {"data": {"p": "not base64: hunter2"}},
        {"data": {"p": ["hunter2"]}},
        {"data": {"p": {"deep": "hunter2"}}},
        {"data": "hunter2"},
        {"stringdata": {"p": "hunter2"}},
        {"password": "hunter2"},
        {"data": ["hunter2"]},
        {"stringData": {"p": 1, "q": "hunter2"}},
        {"stringData": "hunter2"},
        {"metadata": {"name": "s", "annotations": {LAST_APPLIED: '{"data": "hunter2"}', "kept": "yes"}}},
    ],
)
def test_invalid_secret_is_masked_too(fields: Manifest) -> None:
    """A snapshot is shown before its targets are validated."""
    assert "hunter2" not in json.dumps(mask_targets([secret(**fields)]))


def test_other_annotations_stay() -> None:
    """Only the annotation of `kubectl apply` contains a copy of the content."""
    clear = secret(metadata={"name": "s", "annotations": {LAST_APPLIED: "{}", "kept": "yes"}})
    assert mask_targets([clear])[0]["metadata"] == {"name": "s", "annotations": {"kept": "yes"}}


@pytest.mark.parametrize("target", [PLAIN, secret(apiVersion="example.org/v1"), {"kind": "Secret"}, {}])
def test_only_secrets_of_the_core_group_are_masked(target: Manifest) -> None:
    assert not is_secret(target)
    assert mask_targets([target]) == [target]


@given(st.dictionaries(st.text(max_size=5), st.binary(max_size=20), max_size=3))
def test_plaintext_targets_match_their_masked_form(values: dict[str, bytes]) -> None:
    clear = [secret(data={key: encoded(value) for key, value in values.items()}), PLAIN]
    assert matches(mask_targets(clear), clear)
    for key in values:
        other = secret(data={**clear[0]["data"], key: encoded(values[key] + b"!")})
        fewer = secret(data={name: value for name, value in clear[0]["data"].items() if name != key})
        assert not matches(mask_targets(clear), [other, PLAIN])
        assert not matches(mask_targets(clear), [fewer, PLAIN])
    assert not matches(mask_targets(clear), clear[:1])
    assert not matches(mask_targets(clear), [clear[0], PLAIN | {"data": {"k": "other"}}])
