"""Values are read and replaced by the fields of a field set, also inside lists."""

import pytest

from copyhold.policy.ssa.field_values import MISSING, stored_at, with_value

WEB = ("f:containers", 'k:{"name":"web"}')
IMAGE = (*WEB, "f:image")


def pod(**web):
    return {"containers": [{"name": "other", "image": "x"}, {"name": "web", **web}]}


@pytest.mark.parametrize(
    ("field", "value", "expected"),
    [
        (IMAGE, "2", pod(image="2")),
        (IMAGE, None, pod(image=None)),
        (IMAGE, MISSING, pod()),
        ((*WEB, "f:args"), 0, pod(image="1", args=0)),
        ((*WEB, "f:probe", "f:port"), 1, pod(image="1")),
        (WEB, MISSING, {"containers": [{"name": "other", "image": "x"}]}),
        (("f:containers", 'k:{"name":"db"}', "f:image"), "2", pod(image="1")),
    ],
)
def test_a_field_is_set_only_in_an_existing_map_or_entry(field, value, expected):
    original = pod(image="1")
    assert with_value(original, field, value) == expected
    assert original == pod(image="1")


def test_null_differs_from_a_missing_value():
    assert [stored_at(each, IMAGE) for each in (pod(image=None), pod(image=0), pod(), {})] == [None, 0, MISSING, MISSING]
