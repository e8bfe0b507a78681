"""The digest is the same for every serialization of a snapshot, and differs for any other snapshot."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.policy.permits.status.snapshot import Snapshot, digest
from tests.policy.permits.build import PODS, SECRETS, request, requested, snapshot

JSON = st.recursive(
    st.none()
    | st.booleans()
    | st.integers(-(2**53), 2**53)
    | st.floats(allow_nan=False, allow_infinity=False)
    | st.text(max_size=5),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=5), inner, max_size=3),
    max_leaves=10,
)


def turned(value: Any) -> Any:
    """The same value, with reversed keys and with whole numbers as the other numeric type."""
    if isinstance(value, dict):
        return {key: turned(value[key]) for key in reversed(list(value))}
    if isinstance(value, list):
        return [turned(each) for each in value]
    if isinstance(value, bool):
        return value
    if isinstance(value, int):
        return float(value)
    return int(value) if isinstance(value, float) and value.is_integer() else value


@given(
    st.dictionaries(st.text(max_size=5), JSON, max_size=4),
    st.lists(st.dictionaries(st.text(max_size=5), JSON, max_size=2), max_size=2),
)
def test_digest_ignores_key_order_and_the_type_of_whole_numbers(values: Any, rows: Any) -> None:
    """The server preserves neither."""
    assert digest(values, rows, rows) == digest(turned(values), turned(rows), turned(rows))


@pytest.mark.parametrize(
    "changes",
    [
        {"duration": "31m"},
        {"duration": None},
        {"startTime": "2026-08-31T12:00:00Z"},
        {"keepFor": "1d"},
        {"impersonation": {"namespace": "solar-prod", "name": "root"}},
        {"approvals": {"required": 1}},
        {"resources": []},
    ],
)
def test_digest_covers_all_approved_fields(changes: dict[str, Any]) -> None:
    assert digest(request(**changes), [], []) != digest(request(), [], [])


def test_digest_covers_the_grants_and_their_roles() -> None:
    known = {
        digest(request(), grants, roles)
        for grants, roles in (([], []), ([PODS], []), ([SECRETS], []), ([], [PODS]), ([PODS], [PODS]))
    }
    assert len(known) == 5


def test_digest_excludes_itself_and_the_reference_to_the_plaintext_values() -> None:
    status = requested()
    assert status["request"]["digest"] == Snapshot.of(status).digest == snapshot().digest
    assert digest(request() | {"secret": "permit-x"}, [], []) == digest(request(), [], [])


def test_digest_is_the_hash_of_the_canonical_text() -> None:
    """Other programs must be able to compute it."""
    assert digest({"b": 1.0, "a": "ä"}, [], []) == "sha256:a14597ad11b52be5a24329b53e3588c4fdcb7851dc9142096fb7991d7e5f8a03"
