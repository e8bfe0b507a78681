"""The stored data of the embedded cluster matches the real server."""

import json

import pytest

from copyhold.manager.apimachinery.kinds import openapi
from tests.realserver import facts
from tests.realserver.access import Access


@pytest.mark.soak
def test_the_stored_facts_are_those_of_the_real_server(realserver: Access) -> None:
    """Run `python -m tests.realserver.facts` if this fails."""
    groups = [group for group, _ in openapi.versions()]
    taken = facts.take(realserver, groups)
    stored = {path.name: json.loads(openapi.unpack(path.name)) for path in openapi.DATA.glob(f"*{openapi.SUFFIX}")}
    assert taken.keys() == stored.keys()
    # Other tests create PriorityClasses, FlowSchemas and similar objects on the same server, so check only for a subset.
    assert [made for made in stored.pop(openapi.BOOTSTRAP) if made not in taken[openapi.BOOTSTRAP]] == []
    assert [name for name in stored if taken[name] != stored[name]] == []


def test_descriptions_are_removed_but_fields_named_description_are_kept() -> None:
    schema = {"description": "A sentence.", "properties": {"description": {"description": "Another.", "type": "string"}}}
    assert facts.without_descriptions(schema) == {"properties": {"description": {"type": "string"}}}
    assert facts.without_descriptions({"description": "OK"}) == {"description": "OK"}
