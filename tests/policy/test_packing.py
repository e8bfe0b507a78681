"""The stored texts of the typed parts of a record."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.record import FinishedJob, Sharer, YieldedFields
from copyhold.apis.restart import Restart, Stage
from copyhold.policy.state import packing

CODECS = {
    "seen": (packing.pack_seen, packing.unpack_seen),
    "fields": (packing.pack_fields, packing.unpack_fields),
    "restart": (packing.pack_restart, packing.unpack_restart),
    "people": (packing.pack_people, packing.unpack_people),
    "exclusive": (packing.pack_digests, packing.unpack_digests),
    "sharers": (packing.pack_sharers, packing.unpack_sharers),
}
WORDS = ("a", "0", "7", ":", " ", "/", "+", "due", "none", "generation ", "Missing")


@pytest.mark.parametrize(
    ("field", "value", "stored"),
    [
        ("fields", "ab", "ab"),
        ("fields", YieldedFields("ab", "cd"), "ab+cd"),
        ("fields", FinishedJob("Complete", "ab"), "Complete/ab"),
        ("restart", Restart("ab"), "ab"),
        ("restart", Restart("ab", Stage.DUE, "7"), "ab:due:7"),
        ("restart", Restart("ab", Stage.AWAITED, "7", 0), "ab:awaited:7:0"),
        ("restart", Restart("ab", Stage.DONE, "7", unknown_text="ab:later:7"), "ab:later:7"),
        ("people", (), "none"),
        ("people", ("ab", "cd"), "ab cd"),
        ("exclusive", ("ab", "cd"), "ab cd"),
        ("sharers", (Sharer("solar", "dev", "*"), Sharer("", "dam", ""), "later"), "solar/dev/* /dam/ later"),
    ],
)
def test_a_part_keeps_its_stored_form(field, value, stored):
    pack, unpack = CODECS[field]
    assert (pack(value), unpack(stored)) == (stored, value)


@pytest.mark.parametrize("field", CODECS)
@given(st.lists(st.sampled_from(WORDS), min_size=1).map("".join))
def test_any_stored_text_is_packed_again_unchanged(field, text):
    pack, unpack = CODECS[field]
    assert pack(unpack(text)) == text
