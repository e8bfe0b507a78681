"""The controller signs the end of a permit with an unknown key only if nothing else is wrong with it."""

import pytest

from copyhold.manager.permits.signing.verify import lacks_only_keys
from tests.manager.permits.lifecycle import Life

EDITS = {
    "grants": lambda status: status["grants"][0].update(verbs=["*"]),
    "end": lambda status: status["active"].update(until="2099-01-01T00:00:00Z"),
    "entry": lambda status: status["transitions"][-1].update(message="edited"),
}


def test_an_intact_permit_lacks_only_a_replaced_key():
    life = Life().active()
    assert lacks_only_keys(life.permit, {})
    assert not lacks_only_keys(life.permit, life.public)
    assert not lacks_only_keys(life.permit, {}, known="sha256:removed")


@pytest.mark.parametrize("part", EDITS)
def test_an_unknown_key_does_not_excuse_an_edit(part):
    life = Life().active()
    EDITS[part](life.status)
    assert not lacks_only_keys(life.permit, {})
