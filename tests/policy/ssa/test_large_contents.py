"""A large content is checked and hashed once, with the same results as a small one."""

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.policy.ssa import large_contents
from copyhold.policy.ssa.large_contents import LARGE, are_base64, payload_digest
from copyhold.policy.ssa.payload import digest_of

BIG = "QUJD" * LARGE
MAPS = st.dictionaries(st.text(max_size=2), st.sampled_from([BIG, BIG + '"}]é', "", None, 1]), max_size=3)
FIELDS = st.dictionaries(st.sampled_from(["binaryData", "data", "Data", "b", "data2", "immutable"]), MAPS | st.none(), max_size=3)


@given(FIELDS)
def test_the_digest_is_the_stored_one(fields):
    for data in ({}, {"data": {"z": BIG, "a": "1"}}):
        manifest = {"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": "a"}} | fields | data
        assert payload_digest(manifest, True, "a/b") == digest_of([manifest, True, "a/b"])


@given(st.text("AB+=\n\r é", max_size=10))
def test_base64_has_groups_of_four_and_padding_only_at_its_end(text):
    exact = re.fullmatch(r"(?:[AB+]{4})*(?:[AB+]{2}==|[AB+]{3}=)?", re.sub("[\n\r]", "", text))
    assert are_base64((text,)) == are_base64(("", BIG + text)) == bool(exact)


@pytest.mark.parametrize("field", ["data", "binaryData"])
def test_the_copies_of_a_source_hash_its_content_once(field):
    large_contents._after_content.cache_clear()
    copies = [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": name}, field: {"ca": BIG}} for name in "abc"]
    assert len({payload_digest(copy) for copy in copies}) == 3
    assert large_contents._after_content.cache_info().misses == 1
