"""Objects that a platform's parent and a team's parent shared in 0.4.0. `record.py` in this folder writes `shared.tar.xz`."""

import pytest

from copyhold.manager.admission.protection import NAME as PROTECTION
from tests.compatibility.folder import name
from tests.compatibility.record_data import NAMESPACE, is_ready
from tests.compatibility.shared.record import ARCHIVE, PLATFORM, TARGETS, team
from tests.support.api import eventually
from tests.support.ownership import holders, manager_of
from tests.support.permits import role_binding
from tests.support.policies import refused
from tests.support.scenario.upgrade import upgrade


def content(manifest):
    """The UID, and all fields outside the metadata."""
    return manifest | {"metadata": manifest["metadata"]["uid"]}


def live(upgraded, manifest):
    return upgraded.api.get(manifest).expect(200).body


def edit_platform(upgraded, field, value):
    upgraded.api.json_patch(PLATFORM, [{"op": "add", "path": f"/spec/resources/0/{field}", "value": value}]).expect(200)


def test_an_upgrade_removes_no_field_ends_the_exemption_and_names_both_parents(tmp_path):
    with upgrade(ARCHIVE, tmp_path) as upgraded:
        stored = {name(manifest): manifest for manifest in upgraded.opened.stored}
        account = upgraded.api.as_user(f"system:serviceaccount:{NAMESPACE}:team")
        notes = [item["note"] for item in live(upgraded, PLATFORM)["status"]["processedItems"]]
        for resource, target in TARGETS.items():
            before = stored[name(target)]
            assert holders(before) == {manager_of(stored[name(parent)]) for parent in (PLATFORM, team(resource))}
            assert content(live(upgraded, target)) == content(before)
            refused(account.delete(target), PROTECTION)

            assert any(note.startswith(f"TenantResource {NAMESPACE}/{resource} has fields") for note in notes)
            (item,) = live(upgraded, team(resource))["status"]["processedItems"]
            assert item["status"]["reason"] == "Protected"
            assert "GlobalTenantResource baseline protects it" in item["status"]["message"]


@pytest.mark.soak
def test_the_next_change_of_the_platform_wins_and_a_takeover_removes_the_rest(tmp_path):
    binding = role_binding("auditors", NAMESPACE, "view", "dave")
    targets = TARGETS | {"same": binding, "forced": TARGETS["forced"] | {"data": {"proxy": "new"}}}
    with upgrade(ARCHIVE, tmp_path) as upgraded:
        edit_platform(upgraded, "targets", list(targets.values()))
        eventually(lambda: live(upgraded, targets["forced"])["data"] == {"proxy": "new", "debug": "on"})
        eventually(lambda: live(upgraded, binding)["subjects"] == binding["subjects"])
        eventually(lambda: is_ready(upgraded.api, PLATFORM))

        edit_platform(upgraded, "policy", {"creation": "TakeOver"})
        for target in targets.values():
            eventually(lambda target=target: holders(live(upgraded, target)) == {manager_of(live(upgraded, PLATFORM))})
            eventually(lambda target=target: content(live(upgraded, target)) | {"metadata": target["metadata"]} == target)
