"""The commands distribute no Secret and grant no permission that the user has not named."""

from base64 import b64encode

import pytest

from tests.support.api import eventually, ref
from tests.support.rbac import allowed
from tests.support.stage import VERSION, config_map, group

pytestmark = pytest.mark.soak


def test_a_copy_of_one_key_has_no_annotation_with_the_others(installation):
    installation.tenant("pki", "pki", "web")
    source = ref("v1", "Secret", "tls", "pki") | {"stringData": {"ca.crt": "public", "tls.key": "private-key"}}
    source["metadata"]["annotations"] = {"operator.example/last-applied": '{"tls.key": "private-key"}'}
    installation.api.create(source).expect(201)
    installation.copyhold("copy secret/tls -n pki --to web --keys ca.crt --yes")
    copy = installation.api.get(ref("v1", "Secret", "tls", "web")).expect(200).body
    assert copy["data"] == {"ca.crt": b64encode(b"public").decode()}
    assert "private-key" not in str(copy)


def test_a_tenant_resource_without_a_service_account_grants_nothing_to_default(installation):
    api = installation.api
    installation.tenant("shop", "dev", "prod")
    source = ref("v1", "Secret", "registry", "prod") | {"stringData": {"token": "a"}}
    source["metadata"]["labels"] = {"share": "true"}
    api.create(source).expect(201)
    item = {"apiVersion": "v1", "kind": "Secret", "namespace": "prod", "selector": {"matchLabels": {"share": "true"}}}
    parent = ref(VERSION, "TenantResource", "registry", "dev") | {"spec": {"resources": [{"namespacedItems": [item]}]}}

    assert "serviceAccount: {name: copyhold-runner}" in installation.copyhold("rbac -f -", parent, code=1)
    installation.copyhold("apply --yes -f -", parent)
    eventually(lambda: installation.exists(ref("v1", "Secret", "registry", "dev")))
    for account, may_read in (("copyhold-runner", True), ("default", False)):
        assert allowed(api, f"system:serviceaccount:dev:{account}", verb="list", resource="secrets", namespace="prod") is may_read


def test_a_global_parent_without_a_service_account_grants_nothing_to_the_shared_one(installation):
    installation.tenant("blog", "blog")
    spec = {"tenantSelector": {"matchLabels": {"tenant": "blog"}}, "resources": [group(config_map("settings"))]}
    installation.copyhold("apply --yes -f -", ref(VERSION, "GlobalTenantResource", "settings") | {"spec": spec})
    assert installation.exists(config_map("settings", namespace="blog"))
    shared = "system:serviceaccount:copyhold-system:distributor"
    assert not allowed(installation.api, shared, verb="create", resource="configmaps", namespace="blog")
