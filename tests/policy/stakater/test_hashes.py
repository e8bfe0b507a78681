"""The hashes in the status depend only on the rendered content."""

from typing import Any

from hypothesis import given
from hypothesis import strategies as st

from copyhold.policy.stakater.hashes import manifests_hash, mapping_hash

VALUES = st.recursive(
    st.none() | st.booleans() | st.integers(-(2**53), 2**53) | st.text(st.characters(exclude_categories=["Cs"])),
    lambda inner: (
        st.lists(inner, max_size=3) | st.dictionaries(st.text(st.characters(exclude_categories=["Cs"])), inner, max_size=3)
    ),
    max_leaves=8,
)
MANIFESTS = st.lists(st.dictionaries(st.sampled_from(["kind", "metadata", "spec"]), VALUES), max_size=4)


@given(MANIFESTS)
def test_hash_ignores_the_order_of_manifests_and_keys(manifests: list[dict[str, Any]]) -> None:
    turned = [dict(reversed(manifest.items())) for manifest in reversed(manifests)]
    assert manifests_hash(manifests) == manifests_hash(turned)


def test_hash_changes_with_a_value_and_with_a_null() -> None:
    values: list[Any] = [None, True, 1, "1", [], {}]
    made = [manifests_hash([{"a": value}]) for value in values]
    assert len({*made, manifests_hash([{}])}) == len(made) + 1
    assert all(len(one) == 64 for one in made)


def test_empty_input_has_no_hash() -> None:
    assert (manifests_hash([]), mapping_hash([])) == ("", "")
