"""`examples/grant` as a process, with the official client."""

import os
import subprocess
import sys
from datetime import UTC, datetime, timedelta

import pytest
import yaml

from tests.support.api import eventually, ref
from tests.support.library import EXAMPLE, define
from tests.support.tether import tethered

GRANT = EXAMPLE.with_name("grant")


@pytest.mark.e2e
@pytest.mark.essential
def test_access_exists_from_the_approval_until_its_end_or_its_withdrawal(shop):
    define(shop.api, yaml.safe_load((GRANT / "crd.yaml").read_text()))

    def request(user, seconds):
        grant = yaml.safe_load((GRANT / "debugging.yaml").read_text()) | {"spec": {"user": user, "seconds": seconds}}
        grant["metadata"] = {"name": user, "namespace": shop.home}
        shop.api.create(grant).expect(201)
        shop.stage.becomes(grant, lambda live: "status" in live, timeout=60)
        return grant

    def approve(grant, approved=True):
        shop.api.merge_patch(grant, {"status": {"approved": approved}}, subresource="status").expect(200)

    def may_list(user):
        attributes = {"namespace": shop.home, "verb": "list", "resource": "pods"}
        review = ref("authorization.k8s.io/v1", "SubjectAccessReview", "") | {
            "spec": {"user": user, "resourceAttributes": attributes}
        }
        return shop.api.create(review).expect(201).body["status"]["allowed"]

    environment = os.environ | {"KUBECONFIG": str(shop.kubeconfig)}
    with subprocess.Popen(tethered(sys.executable, str(GRANT / "grant.py")), env=environment) as operator:
        try:
            long, short = request("long", 3600), request("short", 3600)
            assert not may_list("long")
            approve(long)
            approve(short)
            eventually(lambda: may_list("long") and may_list("short"))
            shop.api.merge_patch(long, {"spec": {"user": "other"}}).expect(422)

            soon = datetime.now(UTC) + timedelta(seconds=2)
            shop.api.merge_patch(short, {"status": {"until": soon.isoformat()}}, subresource="status").expect(200)
            eventually(lambda: not may_list("short"))
            assert datetime.now(UTC) >= soon
            assert may_list("long")

            approve(long, False)
            eventually(lambda: not may_list("long"))
            for grant in (long, short):
                shop.api.delete(grant).expect(200, 202)
                shop.stage.gone(grant)
        finally:
            operator.kill()
    assert shop.api.list("rbac.authorization.k8s.io/v1", "Role", shop.home).body["items"] == []
