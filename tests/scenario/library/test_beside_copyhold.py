"""The Python library on a cluster with Copyhold's CRDs, admission policies, controller and commands."""

from base64 import b64decode
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

import copyhold
import copyhold.testing
from copyhold import Group, Policy
from copyhold.apis.meta import PROTECTED
from copyhold.manager.cli.commands import main
from copyhold.manager.controller.controller import Controller
from copyhold.manager.controller.gc import sweep
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.state.target_records import RECORD_OF
from tests.docs.pages import DOCS, blocks
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, ref
from tests.support.library import OPEN, TARGET_RULES, Shop, define, definition
from tests.support.policies import refused
from tests.support.stage import VERSION, Stage, config_map, group

PROTECTING = Group("maps", [config_map("a", {"a": "1"})])


def documented_rules(account: str) -> tuple[list[Manifest], list[Manifest]]:
    """The rules of the ClusterRole and of the Role that the manual lists for protection."""
    [text] = [block.text for block in blocks((DOCS / "reference/python.md").read_text()) if "kind: ClusterRole" in block.text]
    everywhere, here = yaml.safe_load_all(text.replace("[database-operator]", f"[{account}]"))
    return everywhere["rules"], here["rules"]


def command(shop: Shop, *words: str, code: int = 0) -> str:
    """Run a command as an administrator."""
    result = CliRunner().invoke(main, [*words, "--kubeconfig", str(shop.access.kubeconfig(shop.folder / "admin"))])
    assert result.exit_code == code, result.output
    return result.output


def shards(shop: Shop, owner: Manifest) -> list[Manifest]:
    """The TargetRecords of an owner."""
    return (
        shop.api.list(VERSION, "TargetRecord", labelSelector=f"{RECORD_OF}={owner['metadata']['uid']}").expect(200).body["items"]
    )


@pytest.fixture
def many(monkeypatch: pytest.MonkeyPatch) -> Group:
    """Four targets, which count as a large inventory."""
    monkeypatch.setattr("copyhold.policy.state.layout.INLINE", 3)
    return Group("many", [config_map(name) for name in "wxyz"])


@pytest.mark.e2e(but="own credentials")
@pytest.mark.essential(only="own credentials")
@pytest.mark.parametrize("account", ["operator", "deployer"], ids=["own credentials", "impersonated"])
def test_the_documented_permissions_protect_a_target(installed: Shop, account: str) -> None:
    shop, (everywhere, here) = installed, documented_rules(account)
    options = {} if account == "operator" else {"service_account": f"{shop.home}/deployer"}
    shop.stage.grant(shop.stage.service_account(account), TARGET_RULES, shop.home)
    shop.log_in(*here, everywhere=everywhere)
    owner = shop.owner()
    result = shop.settled(owner, PROTECTING, **options)
    assert (result.ready, result.warnings) == (True, [])
    said = refused(shop.api.merge_patch(shop.find("a"), {"data": {"b": "2"}}), "copyhold-protection")
    assert f"is protected by Database.library.example.com {shop.home}/orders" in said
    assert "set policy.protection: Fields in the groups that the operator passes" in said
    assert shop.settled(owner, Group("maps", [config_map("a", {"a": "2"})], Policy(protection="Fields")), **options).ready
    shop.api.merge_patch(shop.find("a"), {"data": {"b": "2"}}).expect(200)
    refused(shop.api.merge_patch(shop.find("a"), {"data": {"a": "3"}}), "copyhold-protection")
    assert shop.reconcile(shop.delete(owner), **options).finalized
    assert shop.names() == []


@pytest.mark.e2e
def test_caller_without_the_extra_gets_a_warning_and_still_applies(installed: Shop, many: Group) -> None:
    """Admission would refuse both the protection and the origin annotation. The caller may not write TargetRecords either."""
    installed.log_in(*TARGET_RULES)
    owner = installed.owner()
    result = installed.settled(owner, PROTECTING)
    assert result.ready
    assert "grant the caller impersonate on itself and on userextras/copyhold.dev/parent" in result.warnings[0]
    assert PROTECTED not in installed.find("a")["metadata"]["labels"]
    result = installed.reconcile(owner, many)
    assert (result.ready, installed.names()) == (False, ["a"])
    assert "grant the caller all verbs on targetrecords.copyhold.dev" in result.message
    assert installed.reconcile(installed.delete(owner)).finalized


@pytest.mark.e2e
def test_error_explains_that_the_caller_has_lost_the_extra(installed: Shop) -> None:
    owner = installed.owner()
    installed.reconcile(owner, PROTECTING)
    installed.log_in(*TARGET_RULES)
    result = installed.reconcile(owner, PROTECTING)
    assert (result.ready, [item.reason for item in result.items]) == (False, ["Refused"])
    assert result.warnings[0].startswith("the targets are protected, and the caller can no longer change them: grant")


@pytest.mark.e2e
def test_a_target_is_pruned_as_the_service_account_that_applied_it(installed: Shop) -> None:
    shop, owner = installed, installed.owner()
    shop.stage.service_account("new")
    shop.reconcile(owner, PROTECTING, service_account=f"{shop.home}/{shop.stage.account.name}")
    assert shop.reconcile(owner, service_account=f"{shop.home}/new").ready
    assert shop.names() == []


@pytest.mark.e2e
def test_the_controller_leaves_the_targets_and_the_inventory_of_an_owner(installed: Shop, many: Group) -> None:
    shop, controller = installed, installed.stage.manager()
    shared = config_map("shared", {"a": "1"}, shop.home)
    parent = shop.stage.global_resource("sharing", group(shared, policy={"protect": False}), scope="None")
    shop.stage.ready(parent)
    owner, groups = shop.owner(), (many, Group("shared", [shared], Policy(creation="Merge")))
    assert shop.settled(owner, *groups).ready
    index = TargetIndex()
    for name in shop.names():
        index.put("", "ConfigMap", shop.find(name))
    before = [shop.find(name) for name in shop.names()], shards(shop, owner)

    async def swept(running: Controller) -> None:
        await sweep(running.cluster, index, running.cache.living)

    controller.call(swept)
    assert ([shop.find(name) for name in shop.names()], shards(shop, owner)) == before
    assert len(before[1]) == 1
    shop.stage.delete(parent)
    assert shop.find("shared")["metadata"]["labels"][PROTECTED] == "true"
    assert shop.settled(owner, *groups).ready
    assert shop.reconcile(shop.delete(owner)).finalized
    assert (shop.names(), shards(shop, owner)) == ([], [])


@pytest.mark.e2e
def test_release_and_explain_recognize_an_owner_until_it_is_deleted(installed: Shop) -> None:
    shop, owner = installed, installed.owner()
    shop.reconcile(owner, PROTECTING)
    name, release = f"Database.library.example.com {shop.home}/orders", ("release", "configmap/a", "-n", shop.home, "--yes")
    assert f"{name}, through the Python library" in command(shop, "explain", f"configmap/{shop.home}/a")
    assert f"keeping the labels and annotations of {name}" in command(shop, *release)
    shop.api.merge_patch(owner, {"metadata": {"finalizers": None}}).expect(200)
    shop.stage.delete(owner)
    assert "released" in command(shop, *release)
    assert (shop.names(), shop.find("a")["data"]) == ([], {"a": "1"})


@pytest.mark.soak
def test_uninstalling_copyhold_keeps_what_the_library_manages(tmp_path: Path, many: Group) -> None:
    """Deleting the TargetRecord CRD would delete the inventory."""
    with copyhold.testing.cluster(install=True) as cluster:
        config = yaml.safe_load(cluster.kubeconfig.read_text())
        (ca := tmp_path / "ca.crt").write_bytes(b64decode(config["clusters"][0]["cluster"]["certificate-authority-data"]))
        access = Access(cluster.url, ca, {"admin": config["users"][0]["user"]["token"]}, None)
        with Api(access.url, ca, access.token) as api:
            define(api, definition())
            shop = Shop(Stage(api, access), access, tmp_path)
            owner = shop.owner()
            assert shop.reconcile(owner, many).warnings == []
            said = command(shop, "uninstall", "--orphan", "--crds", "--yes", code=1)
            assert f"is the inventory of Database.library.example.com {shop.home}/orders" in said
            assert shop.settled(owner, many).warnings == []
            command(shop, "uninstall", "--orphan", "--yes")
            assert shop.names() == ["w", "x", "y", "z"]
            result = shop.settled(owner, many)
            assert (result.ready, len(result.warnings)) == (True, 1)
            assert shop.settled(owner, Group("few", [config_map("w")], OPEN)).ready
            command(shop, "uninstall", "--orphan", "--crds", "--yes")
            api.get(ref("v1", "ConfigMap", "w", shop.home)).expect(200)
    assert not cluster.kubeconfig.exists()
