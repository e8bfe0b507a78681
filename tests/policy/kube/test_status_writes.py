"""A write counts as one of the status only if the metadata proves that."""

import pytest

from copyhold.policy.kube.status_writes import fingerprint, is_status_write


def version(status="1", spec="1", **fields):
    entries = [{"manager": "kubectl", "time": spec}, *([{"subresource": "status", "time": status}] if status else [])]
    return fingerprint({"managedFields": entries, **fields})


@pytest.mark.parametrize(
    ("group", "before", "after", "only_status"),
    [
        ("", version(status="", resourceVersion="1"), version(resourceVersion="2"), True),
        ("", version(), version(status="2"), True),
        ("", version(), version(status="2", labels={"a": "b"}), False),
        ("", version(), version(status="2", spec="2"), False),
        ("", version(generation=1), version(generation=1), False),
        ("apps", version(generation=1), version(generation=1), True),
        ("apps", version(generation=1), version(generation=2), False),
        ("apps", version(), version(), False),
        ("scheduling.k8s.io", version(status="", generation=1), version(status="", generation=1), False),
    ],
)
def test_a_write_of_the_status(group, before, after, only_status):
    assert is_status_write(group, before, after) is only_status
