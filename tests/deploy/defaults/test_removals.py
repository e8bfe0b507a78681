"""Data stays until a user confirms its deletion, and the delete budget keeps no leaver's access."""

import pytest

from tests.scenario.removal.manifests import DISPOSABLE, binding, claim
from tests.support.api import eventually, ref
from tests.support.stage import VERSION, config_map, group

pytestmark = pytest.mark.soak


def parent_of(tenant, *groups):
    spec = {"tenantSelector": {"matchLabels": {"tenant": tenant}}, "resources": [group(config_map("settings")), *groups]}
    return ref(VERSION, "GlobalTenantResource", tenant) | {"spec": spec | {"serviceAccount": {"name": tenant}}}


def is_kept(installation, manifest):
    reply = installation.api.get(manifest).expect(200, 404)
    return reply.status == 200 and "deletionTimestamp" not in reply.body["metadata"]


def test_only_disposable_data_is_deleted_without_a_confirmation(installation):
    installation.tenant("shop", "shop")
    edited, left, scratch = (claim(name, "shop") for name in ("edited", "left", "scratch"))
    staying = group(claim("left"))
    parent = parent_of("shop", staying, group(claim("edited")), group(claim("scratch"), policy=DISPOSABLE))
    installation.copyhold("apply --yes -f -", parent)

    installation.api.merge_patch(parent, {"spec": parent_of("shop", staying)["spec"]}).expect(200)
    eventually(lambda: not is_kept(installation, scratch))
    installation.ready(parent, "PruneBlocked")
    assert is_kept(installation, edited)
    installation.copyhold("confirm gtr/shop --yes")
    eventually(lambda: not is_kept(installation, edited))

    installation.kubectl("delete gtr shop")
    assert is_kept(installation, left)


def test_the_access_of_two_leavers_ends_in_twelve_namespaces(installation):
    spaces = [f"team-{number}" for number in range(12)]
    installation.tenant("teams", *spaces)
    parent = parent_of("teams", group(*(binding(name, name=name) for name in ("alice", "bob"))))
    installation.copyhold("apply --yes -f -", parent)
    bindings = [binding(name=name, namespace=space) for name in ("alice", "bob") for space in spaces]
    assert all(map(installation.exists, bindings))

    installation.api.merge_patch(parent, {"spec": parent_of("teams")["spec"]}).expect(200)
    eventually(lambda: not any(map(installation.exists, bindings)))
    installation.ready(parent)
