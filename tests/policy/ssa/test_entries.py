"""Edits of field sets."""

import pytest

from copyhold.policy.ssa.entries import union


@pytest.mark.parametrize(
    ("first", "second", "both"),
    [
        ({"f:a": {}}, {"f:a": {"f:b": {}}}, {"f:a": {".": {}, "f:b": {}}}),
        ({"f:a": {}}, {"f:a": {}}, {"f:a": {}}),
        ({"f:a": {"f:b": {}}}, {"f:a": {"f:c": {}}}, {"f:a": {"f:b": {}, "f:c": {}}}),
        ({}, {"f:a": {"f:b": {}}}, {"f:a": {"f:b": {}}}),
    ],
)
def test_a_union_has_the_members_of_both_field_sets(first, second, both):
    assert union(first, second) == union(second, first) == both
