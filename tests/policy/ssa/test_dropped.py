"""Which dropped fields a v1 instance removes although another field manager owns them too."""

import pytest

from copyhold.apis.meta import Manifest
from copyhold.policy.ssa.dropped import has_dropped_keys, unshared
from tests.support.build import ME, OTHER, OWNER, applied, entry, stored

SECRET = {"apiVersion": "v1", "kind": "Secret"}
WIDGET = {"apiVersion": "example.com/v1", "kind": "Secret"}
KEYS: Manifest = {"f:data": {"f:a": {}, "f:b": {}}}
WEB = 'k:{"name":"web"}'
ENTRIES: Manifest = {"f:items": {WEB: {"f:name": {}, "f:image": {}}}}


@pytest.mark.parametrize(
    ("shared", "manifest", "left"),
    [
        pytest.param(KEYS, SECRET | {"data": {"a": ""}}, {"f:data": {"f:a": {}}}, id="a data key"),
        pytest.param(KEYS, SECRET, {}, id="the whole data"),
        pytest.param(KEYS, WIDGET | {"data": {}}, KEYS, id="the data of another kind is retained"),
        pytest.param(ENTRIES, WIDGET | {"items": []}, {}, id="a list entry"),
        pytest.param(
            ENTRIES, WIDGET | {"items": [{"name": "web"}]}, {"f:items": {WEB: {"f:name": {}}}}, id="a field of an entry"
        ),
        pytest.param(ENTRIES, WIDGET, ENTRIES, id="a whole list is retained"),
    ],
)
def test_another_client_loses_the_dropped_fields(shared: Manifest, manifest: Manifest, left: Manifest) -> None:
    mine, parent = applied(ME) | {"fieldsV1": shared}, applied(OTHER) | {"fieldsV1": shared}
    found = stored(mine, parent, entry("kubectl", shared))
    assert [each["fieldsV1"] for each in unshared(found, OWNER.manager, manifest)] == [shared, shared, left]


@pytest.mark.parametrize(("kind", "owned", "expected"), [(SECRET, 1, False), (SECRET, 2, True), (WIDGET, 2, False)])
def test_owning_more_keys_than_are_rendered_shows_a_dropped_key(kind: Manifest, owned: int, *, expected: bool) -> None:
    assert has_dropped_keys(kind | {"data": {"a": ""}}, owned) is expected
