"""The observer's rule for the tenant's parent reports the writes that a correct controller never sends."""

import pytest

from copyhold.apis.meta import ORIGIN_PREFIX, PARENT_PREFIX, PROTECTED, TARGET_PREFIX
from tests.model.tenant_rule import trespass

TAKEN = "took data.v from a, which still renders the object"


def stored(protection, **applied):
    """A ConfigMap with the data and the label of each parent. `protection` is that of `a`, or None."""
    labels = {f"{PARENT_PREFIX}uid-{parent}": "created" for parent in applied}
    metadata = {"labels": labels, "managedFields": [_entry(f"uid-{parent}", data) for parent, data in applied.items()]}
    if protection:
        labels[PROTECTED] = "true"
        metadata["annotations"] = {f"{TARGET_PREFIX}uid-a": "ConfigMap./x", f"{ORIGIN_PREFIX}uid-a": f"x created {protection} a"}
    return {"metadata": metadata, "data": {key: value for data in applied.values() for key, value in data.items()}}


def _entry(uid, data):
    fields = {"f:data": {f"f:{key}": {} for key in data}, "f:metadata": {"f:labels": {f"f:{PARENT_PREFIX}{uid}": {}}}}
    return {"manager": f"copyhold.dev/parent/{uid}", "fieldsV1": fields}


def changed(field):
    return f"changed {field}, but a protects the object"


@pytest.mark.parametrize(
    ("protection", "before", "after", "objection"),
    [
        ("Object", None, {"extra": "1"}, changed("data.extra")),
        ("Object", None, {}, changed(f"metadata.labels.{PARENT_PREFIX}uid-c")),
        ("Object", {}, {"v": "1"}, changed("data.v")),
        ("Object", {"extra": "1"}, {"extra": "2"}, changed("data.extra")),
        ("Object", {"v": "1", "extra": "1"}, None, None),
        ("Fields", None, {"v": "1", "extra": "1"}, None),
        ("Fields", None, {"v": "2"}, TAKEN),
        (None, None, {"v": "1", "extra": "1"}, None),
        (None, {"v": "1"}, {"v": "2"}, TAKEN),
    ],
)
def test_the_tenant_writes_only_what_the_protection_allows(protection, before, after, objection):
    """`before` and `after` are the data of the tenant's parent, or None if it does not share the object."""
    versions = [stored(protection, a={"v": "1"}, **({} if data is None else {"c": data})) for data in (before, after)]
    assert trespass(*versions, "uid-c", {"uid-a": "a"}) == objection


@pytest.mark.parametrize("protection", ["Object", "Fields", None])
@pytest.mark.parametrize("after", [{}, stored(None, a={}, c={"v": "1"})], ids=["deleted", "inherited"])
def test_the_platform_keeps_its_fields_until_it_stops_rendering_the_object(protection, after):
    before = stored(protection, a={"v": "1"})
    assert trespass(before, after, "uid-c", {"uid-a": "a"})
    assert not trespass(before, after, "uid-c", {})
