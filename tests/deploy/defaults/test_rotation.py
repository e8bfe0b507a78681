"""The shipped roles and admission policies allow the saved versions of generated Secrets."""

import pytest

from copyhold.policy.rotation.versions import TYPE
from tests.support.api import eventually, ref
from tests.support.passwords import NAMESPACE, password
from tests.support.stage import VERSION

pytestmark = pytest.mark.soak


def test_a_password_is_rotated_and_restored_and_its_version_ends_with_the_parent(installation):
    def data():
        return installation.api.get(ref("v1", "Secret", "db", "shop")).expect(200).body["data"]

    def saved():
        secrets = installation.api.list("v1", "Secret", NAMESPACE).expect(200).body["items"]
        return [each["data"] for each in secrets if each["type"] == TYPE]

    installation.tenant("shop", "shop")
    spec = {"tenantSelector": {"matchLabels": {"tenant": "shop"}}, "resources": [password(restart=True)]}
    parent = ref(VERSION, "GlobalTenantResource", "shop") | {"spec": spec | {"serviceAccount": {"name": "shop"}}}
    installation.copyhold("apply --yes -f -", parent)
    first = data()

    installation.copyhold("rotate gtr/shop --name db --yes")
    second = data()
    assert (second != first, saved()) == (True, [first])
    installation.copyhold("rotate secret/db -n shop --undo --yes")
    assert (data(), saved()) == (first, [second])

    installation.kubectl("delete gtr shop")
    eventually(lambda: not saved())
