"""The cached objects that the users of one console share."""

from copy import deepcopy
from unittest.mock import Mock

from copyhold.manager.cli.console.interning import derived, interned

READ = {"metadata": {"uid": "u", "resourceVersion": "1", "managedFields": []}, "spec": {"reason": "INC-7"}}


async def test_only_equal_content_is_shared() -> None:
    """A proxy in front of the API server may remove fields for some users."""
    first, function = interned(deepcopy(READ)), Mock(side_effect=lambda read: read["spec"])
    redacted = READ | {"spec": {}}
    assert interned(deepcopy(READ)) is first
    assert interned(redacted)["spec"] == {}
    assert [await derived(each, function) for each in (first, READ, redacted)] == [READ["spec"], READ["spec"], {}]
    assert function.call_count == 2


def test_the_time_of_an_edit_stays_so_that_a_new_edit_is_no_finding() -> None:
    entries = [{"time": "edited", "fieldsV1": {"f:spec": {}}}, {"time": "reported", "subresource": "status"}]
    kept = interned({"metadata": {"uid": "edited", "resourceVersion": "1", "managedFields": entries}})
    assert kept["metadata"]["managedFields"] == [{"time": "edited"}]
