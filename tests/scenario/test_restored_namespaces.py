"""Velero restores a namespace while the parent of its targets exists."""

import pytest

from copyhold.apis.intent import Identity
from tests.scenario.cases.reconciles import look_again
from tests.support import velero
from tests.support.api import Manifest, eventually, ref
from tests.support.ownership import hold_of, holders, manager_of, marks
from tests.support.policies import refused
from tests.support.scenario.restore import ONCE, PASSWORD
from tests.support.stage import Stage, config_map, group

PROTECTION = "copyhold-protection"


class Site:
    """A parent with a password and a ConfigMap in two namespaces, and a backup of the second namespace."""

    def __init__(self, stage: Stage, kind: str = "GlobalTenantResource") -> None:
        self.stage = stage
        self.tenant = stage.tenant(team=stage.mark)
        self.other = stage.namespace("prod", self.tenant)
        self.space = stage.namespace("dev", self.tenant)
        stage.grant_user(stage.name("alice"), [{"apiGroups": [""], "resources": ["secrets"], "verbs": ["patch"]}])
        self.user = stage.api.as_user(stage.name("alice"))
        self.manager = stage.manager()
        self.parent = self.create_parent(kind)
        targets = ref("v1", "Secret", "db", self.space), config_map("settings", {}, self.space)
        self.namespace, self.secret, self.settings = velero.back_up(stage.api, *targets, ref("v1", "Namespace", self.space))

    @staticmethod
    def groups(version: str) -> list[Manifest]:
        """The two groups, with this version in the ConfigMap."""
        return [group(PASSWORD, policy=ONCE), group(config_map("settings", {"version": version}))]

    def create_parent(self, kind: str = "GlobalTenantResource") -> Manifest:
        """Create the parent, and wait until it is Ready."""
        stage = self.stage
        if kind == "TenantResource":
            stage.grant(Identity(self.other, "default"), [{"apiGroups": [""], "resources": ["*"], "verbs": ["*"]}])
            parent = stage.tenant_resource("app", self.other, *self.groups("1"))
        else:
            parent = stage.global_resource("app", *self.groups("1"), tenantSelector={"matchLabels": {"team": stage.mark}})
        stage.ready(parent)
        return parent

    def awaits_secret(self) -> None:
        """Wait until the parent reports that it waits for the Secret."""
        eventually(lambda: "AwaitingRestore" in self.stage.condition(self.parent)["message"])
        self.stage.api.get(self.secret).expect(404)

    def check(self) -> None:
        """The Secret has its saved password, is protected, and belongs only to the parent."""
        stage = self.stage
        stage.becomes(self.secret, lambda live: holders(live) == {manager_of(self.parent)})
        look_again(stage, self.manager, self.parent)
        stage.ready(self.parent)
        live = stage.read(self.secret)
        assert live["data"] == self.secret["data"]
        assert hold_of(live, self.parent) == "created"
        assert len(marks(live)) == len(marks(self.secret))
        refused(self.user.merge_patch(live, {"stringData": {"password": "other"}}), PROTECTION)


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("kind", "recorded"),
    [
        pytest.param("GlobalTenantResource", False, marks=pytest.mark.essential),
        pytest.param("GlobalTenantResource", True, id="with the records of the deleted namespace"),
        pytest.param("TenantResource", False),
    ],
)
def test_a_slow_restore_of_a_namespace_keeps_its_password(stage: Stage, kind: str, recorded: bool) -> None:
    site = Site(stage, kind)
    if recorded:
        site.manager.stop()
    stage.delete(site.namespace)
    velero.restore(stage.api, site.namespace)
    if recorded:
        site.manager.start()
    site.awaits_secret()
    stage.there(site.settings)

    site.manager.clock.forward(minutes=5)
    look_again(stage, site.manager, site.parent)
    velero.restore(stage.api, site.secret, entries=False)
    site.check()
    velero.restore_entries(stage.api, site.secret)
    site.check()


@pytest.mark.e2e
def test_a_namespace_without_labels_waits_and_then_gets_a_new_password(stage: Stage) -> None:
    """Velero creates a blank namespace if the backup has only its content."""
    namespace = velero.restore(stage.api, ref("v1", "Namespace", stage.name("blank")))
    stage.made.append(namespace)
    manager = stage.manager()
    secret = PASSWORD | ref("v1", "Secret", "db", stage.name("blank"))
    parent = stage.global_resource("db", group(secret, policy=ONCE), scope="None")
    assert "AwaitingRestore" in stage.ready(parent, "False")["message"]
    manager.clock.forward(minutes=11)
    look_again(stage, manager, parent)
    stage.there(secret)


@pytest.mark.e2e(but="namespace")
@pytest.mark.parametrize("git", ["namespace", "namespace and parent", "cordoned"])
def test_an_update_puts_the_saved_password_back_after_git_was_first(stage: Stage, git: str) -> None:
    site = Site(stage)
    stage.delete(site.namespace)
    stage.namespace("dev", site.tenant)
    if git == "namespace and parent":
        stage.delete(site.parent)
        site.parent = site.create_parent()
    assert stage.there(site.secret)["data"] != site.secret["data"]
    stage.edit(site.parent, resources=site.groups("2"))
    stage.ready(site.parent)

    message = refused(stage.api.merge_patch(site.secret, {"data": site.secret["data"]}), PROTECTION)
    assert message.endswith(f"copyhold explain Secret/db -n {site.space}")
    stage.edit(site.parent, cordoned=git == "cordoned")
    look_again(stage, site.manager, site.parent)
    velero.update(stage.api, site.secret).expect(200)
    velero.update(stage.api, site.settings).expect(200)
    refused(stage.api.delete(ref("v1", "Secret", "db", site.other)), PROTECTION)
    stage.edit(site.parent, cordoned=False)

    site.check()
    settings = stage.read(site.settings)
    assert settings["data"] == {"version": "2"}
    assert len(marks(settings)) == len(marks(site.settings))
    stage.delete(site.parent)
    stage.gone(site.secret)
