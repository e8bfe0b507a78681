"""Objects that a platform's parent and a team's parent shared in 0.4.0. `record.py` in this folder writes `shared.tar.xz`."""

from tests.compatibility.features.test_features import upgrade
from tests.compatibility.folder import name
from tests.compatibility.shared.record import ARCHIVE, PLATFORM, TARGETS, team
from tests.support.ownership import holders, manager_of


def content(manifest):
    """The UID, and all fields outside the metadata."""
    return manifest | {"metadata": manifest["metadata"]["uid"]}


def test_an_upgrade_removes_no_field_of_a_shared_object(tmp_path):
    with upgrade(ARCHIVE, tmp_path) as upgraded:
        stored = {name(manifest): manifest for manifest in upgraded.opened.stored}
        for resource, target in TARGETS.items():
            before = stored[name(target)]
            assert holders(before) == {manager_of(stored[name(parent)]) for parent in (PLATFORM, team(resource))}
            assert content(upgraded.api.get(target).expect(200).body) == content(before)
