"""The kustomize base has the chart's limit, and its deletion keeps the namespace `copyhold-accounts`."""

import pytest

from tests.support.api import eventually, ref
from tests.support.deploy.access import MANAGER, NAMESPACE, may
from tests.support.deploy.installation import Installation
from tests.support.embedded import beside

pytestmark = pytest.mark.soak


def test_deleting_the_base_keeps_the_service_accounts_of_parents(realserver, tmp_path):
    with beside(realserver) as own, Installation.of(own.access, tmp_path) as site:
        site.kubectl("apply -f deploy/accounts-namespace.yaml")
        site.kubectl("apply -k deploy/manager")
        site.kubectl("create serviceaccount baseline -n copyhold-accounts")

        def allowed(namespace, name):
            return may(site.api, MANAGER, "impersonate", "serviceaccounts", namespace=namespace, name=name)

        eventually(lambda: allowed("copyhold-accounts", "baseline") and allowed("shop", "copyhold-runner"))
        assert not allowed("shop", "default")

        site.kubectl("delete -k deploy/manager --ignore-not-found")
        assert not site.exists(ref("v1", "Namespace", NAMESPACE))
        assert site.api.get(ref("v1", "Namespace", "copyhold-accounts")).expect(200).body["status"]["phase"] == "Active"
        assert site.exists(ref("v1", "ServiceAccount", "baseline", "copyhold-accounts"))
