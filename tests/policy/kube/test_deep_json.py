"""An object of any depth that the API server stores can be read, compared and written back."""

import json

import orjson
import pytest

from copyhold.apis.meta import Key
from copyhold.apis.problems import Invalid
from copyhold.policy.kube.deep_json import decode_json, encode_json, is_too_deep, limit_depth
from copyhold.policy.permits.exceptions.record import Earlier, ExceptionRecord, annotation
from copyhold.policy.ssa.entries import part_of
from copyhold.policy.ssa.field_values import differences
from copyhold.policy.ssa.ownership import is_item
from copyhold.policy.ssa.payload import digest_of
from copyhold.policy.ssa.reapply import LAST_APPLIED, last_applied

DEPTHS = [253, 255, 1000, 1030, 9990]


def maps(levels: int, leaf: str = "1", key: str = "a") -> str:
    return f'{{"{key}":' * levels + leaf + "}" * levels


def lists(levels: int, leaf: str = "1") -> str:
    return "[" * levels + leaf + "]" * levels


def read(spec: str) -> dict:
    return limit_depth(decode_json(f'{{"metadata":{{"name":"x"}},"spec":{spec}}}'.encode()))


@pytest.mark.parametrize("nested", [maps, lists])
@pytest.mark.parametrize("levels", DEPTHS)
def test_content_is_written_back_unchanged(nested, levels: int) -> None:
    assert encode_json(read(nested(levels))["spec"]).decode() == nested(levels)


@pytest.mark.parametrize("nested", [maps, lists])
@pytest.mark.parametrize("levels", DEPTHS)
def test_a_change_at_the_deepest_level_is_found(nested, levels: int) -> None:
    first, same, other = read(nested(levels)), read(nested(levels)), read(nested(levels, "2"))
    assert [len(differences(first, each)) for each in (same, other)] == [0, 2]
    assert digest_of(first) == digest_of(same) != digest_of(other)


def test_an_object_that_orjson_writes_stays_as_it_is() -> None:
    assert read(maps(250))["spec"] == json.loads(maps(250))


def test_each_part_of_a_deep_value_stays_too_deep_to_store() -> None:
    part = read(maps(1030))["spec"]
    for _ in range(200):
        part = part["a"]
    assert is_too_deep(part)


@pytest.mark.parametrize("levels", DEPTHS)
def test_deep_managed_fields_are_shortened_to_plain_maps(levels: int) -> None:
    own = {"manager": "own", "fieldsV1": {"f:data": {"f:a": {}}}}
    entries = f'[{json.dumps(own)},{{"manager":"deep","fieldsV1":{maps(levels, "{}", "f:a")}}}]'
    manifest = limit_depth(decode_json(f'{{"metadata":{{"managedFields":{entries}}}}}'))
    first, second = orjson.loads(orjson.dumps(manifest))["metadata"]["managedFields"]
    assert (first, second["manager"], list(second["fieldsV1"])) == (own, "deep", ["f:a"])


@pytest.mark.parametrize("key", [f"v:{lists(1030)}", f"k:{maps(1030)}"], ids=["value", "key"])
def test_a_deep_key_in_managed_fields_matches_no_other_entry(key: str) -> None:
    assert (is_item({"a": 1}, key), part_of([{"a": 1}], key)) == (False, None)


@pytest.mark.parametrize("levels", [300, 1030])
def test_a_deep_last_applied_annotation_is_not_used(levels: int) -> None:
    assert last_applied({"metadata": {"annotations": {LAST_APPLIED: maps(levels)}}}) == {}


def test_a_permit_does_not_replace_a_value_that_it_could_not_restore() -> None:
    record = ExceptionRecord({("f:spec",): Earlier(read(maps(1030))["spec"], frozenset())}, {}, {}, "v1")
    with pytest.raises(Invalid, match="nested too deeply for a permit to restore it"):
        annotation(record, Key("example.com", "Widget", "shop", "x"), "permit")


@pytest.mark.parametrize("text", [b"<html>", b"", b'"\xff"', b"[" * 1_000_000], ids=["page", "empty", "bytes", "endless"])
def test_other_text_is_a_value_error(text: bytes) -> None:
    with pytest.raises(ValueError):
        decode_json(text)


@pytest.mark.parametrize("number", [1, 2**64 - 1, 2**64, -(2**63), -(2**63) - 1, 10**20])
def test_a_deep_object_does_not_change_the_numbers_of_the_others_in_a_list(number: int) -> None:
    assert repr(decode_json(f"[{number},{maps(1030)}]")[0]) == repr(decode_json(str(number)))
