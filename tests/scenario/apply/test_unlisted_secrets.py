"""An installation with `watch.secrets: false`, whose controller watches only the Secrets that parents name."""

import pytest

from copyhold.apis.intent import Identity
from copyhold.manager.app.publisher import settings_of
from copyhold.manager.cli.shared import controller_settings
from copyhold.manager.kube import watch
from copyhold.policy.settings import DEFAULTS
from tests.scenario.apply.user import generated
from tests.support.api import eventually, ref
from tests.support.printed_rbac import apply_printed, printed_rbac
from tests.support.stage import RBAC, VERSION

pytestmark = pytest.mark.e2e

CONTROLLER = Identity(DEFAULTS.namespace, "copyhold")


def may_watch(stage, secret=None):
    where = {part: secret["metadata"][part] for part in ("namespace", "name")} if secret else {}
    spec = {"user": CONTROLLER.user, "resourceAttributes": {"verb": "watch", "resource": "secrets", **where}}
    review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "spec": spec}
    return stage.api.request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review).body["status"]["allowed"]


@pytest.fixture(autouse=True)
def strict(stage, monkeypatch):
    async def found(_cluster):
        return DEFAULTS.namespace, [settings_of(DEFAULTS).model_copy(update={"watches_secrets": False})]

    monkeypatch.setattr(controller_settings, "find_controllers", found)
    stage.api.delete(ref(f"{RBAC}/v1", "ClusterRole", "copyhold-watch-secrets"))
    eventually(lambda: not may_watch(stage))


def source(stage, namespace):
    return stage.create(ref("v1", "Secret", stage.name("db"), namespace) | {"stringData": {"password": "first"}})


def rotates(stage, secret, namespace):
    data = stage.api.merge_patch(secret, {"stringData": {"password": "next"}}).body["data"]
    stage.becomes(ref("v1", "Secret", secret["metadata"]["name"], namespace), lambda live: live["data"] == data)


def test_copy_lets_the_controller_watch_only_its_current_source(stage, admin):
    name, shop = stage.name("db"), stage.namespace("shop")
    old, new = source(stage, stage.home), source(stage, stage.namespace("vault"))
    stage.manager()
    output = admin.run(f"copy secret/{name} -n {stage.home} --to {shop} --name {name} --yes")
    assert f"list, watch on secrets named {name} in {stage.home}" in output
    assert "resync" not in output
    rotates(stage, old, shop)
    parent = ref(VERSION, "GlobalTenantResource", name)
    assert "only the repair" in stage.condition(parent, "WatchForbidden")["message"]
    assert "resync" not in admin.status(parent)

    admin.run(f"copy secret/{name} -n {new['metadata']['namespace']} --name {name} --yes")
    eventually(lambda: not may_watch(stage, old))
    rotates(stage, new, shop)
    admin.run(f"delete gtr/{name} --yes")
    assert generated(stage) == []


def test_status_names_a_polled_source_until_its_role_arrives(stage, admin, monkeypatch):
    name, shop, secret = stage.name("db"), stage.namespace("shop"), source(stage, stage.home)
    parent, pause = ref(VERSION, "GlobalTenantResource", name), watch._Pauses._pause
    stage.manager()
    copy = f"copy secret/{name} -n {stage.home} --to {shop} --name {name} --yes --skip-rbac"
    with monkeypatch.context() as patch:  # no back-off ends by itself
        patch.setattr(watch._Pauses, "_pause", lambda self, _seconds: pause(self, 3600))
        output = admin.run(f"{copy} --service-account {stage.account.namespace}/{stage.account.name}")
        assert "only at the resync" in output
        assert f"`copyhold rbac gtr/{name}`" in output
        eventually(lambda: f"secrets {stage.home}/{name}" in admin.status(parent))
    assert f"`copyhold rbac gtr/{name}`" in stage.condition(parent, "SourcePolled")["message"]

    apply_printed(stage, printed_rbac(f"gtr/{name}", "--kubeconfig", admin.kubeconfig))
    stage.becomes(parent, lambda live: "SourcePolled" not in str(live["status"]))
    rotates(stage, secret, shop)


def test_copy_says_that_a_selector_is_polled(stage, admin):
    name, shop = stage.name("db"), stage.namespace("shop")
    stage.api.merge_patch(secret := source(stage, stage.home), {"metadata": {"labels": {"share": "all"}}})
    stage.manager()
    output = admin.run(f"copy secret --from-selector share=all -n {stage.home} --to {shop} --name {name} --yes")
    assert "only at the resync, by default every ten minutes" in output
    assert not may_watch(stage, secret)
    parent = ref(VERSION, "GlobalTenantResource", name)
    eventually(lambda: "name each Secret" in admin.status(parent))

    admin.run(f"copy secret/{name} -n {stage.home} --name {name} --yes")
    stage.becomes(parent, lambda live: "SourcePolled" not in str(live["status"]))
    rotates(stage, secret, shop)
