"""The role `view` cannot read Secrets, so it cannot read the kinds that may contain one or its digest."""

import pytest

from tests.support.api import eventually, ref
from tests.support.stage import VERSION, group

pytestmark = pytest.mark.soak

SECRET = ref("v1", "Secret", "database") | {"stringData": {"password": "literal-password"}}
RUNNER = {"name": "copyhold-runner"}


def test_edit_reads_a_literal_secret_and_view_does_not(installation):
    api = installation.api
    installation.tenant("shop", "shop")
    installation.kubectl("create serviceaccount copyhold-runner -n shop")
    installation.kubectl("create rolebinding runner -n shop --clusterrole edit --serviceaccount shop:copyhold-runner")
    viewer, editor = installation.user("vera", "view", "shop"), installation.user("eddie", "edit", "shop")
    parent = ref(VERSION, "TenantResource", "app", "shop") | {"spec": {"serviceAccount": RUNNER, "resources": [group(SECRET)]}}
    template = ref(VERSION, "ResourcePermitTemplate", "debug", "shop")
    template["spec"] = {"impersonation": RUNNER, "resources": [group(SECRET | {"metadata": {"name": "debug"}})]}
    for each in (parent, template):
        api.create(each).expect(201)
        assert "literal-password" in str(eventually(lambda each=each: editor.get(each).expect(200)).body)
        viewer.get(each).expect(403)
    for kind in ("TenantResource", "ResourcePermitTemplate", "TargetRecord"):
        viewer.list(VERSION, kind, "shop").expect(403)


def test_a_permit_does_not_show_its_secret_to_view(installation):
    api = installation.api
    installation.tenant("blog", "blog")
    installation.kubectl("create serviceaccount copyhold-runner -n blog")
    installation.kubectl("create rolebinding runner -n blog --clusterrole edit --serviceaccount blog:copyhold-runner")
    viewer = installation.user("vera", "view", "blog")
    template = ref(VERSION, "ResourcePermitTemplate", "debug", "blog")
    template["spec"] = {"impersonation": RUNNER, "approvals": {"auto": True}, "resources": [group(SECRET)]}
    installation.ready(api.create(template).expect(201).body)
    permit = ref(VERSION, "ResourcePermit", "debug", "blog") | {"spec": {"template": {"kind": template["kind"], "name": "debug"}}}
    eventually(lambda: api.create(permit).expect(201))
    eventually(lambda: installation.exists(ref("v1", "Secret", "database", "blog")))
    shown = str(eventually(lambda: viewer.get(permit).expect(200)).body)
    assert "literal-password" not in shown
    assert "bGl0ZXJhbC1wYXNzd29yZA" not in shown
