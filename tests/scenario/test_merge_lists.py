"""`policy.mergeLists`: entries in lists that server-side apply replaces as a whole."""

from typing import Any

import pytest

from tests.scenario.cases.reconciles import target_writes, writes_of_another_look
from tests.support.api import Manifest, eventually, ref
from tests.support.ownership import marks
from tests.support.policies import refused
from tests.support.stage import RBAC, Stage, group

MERGED = {"creation": "Merge", "protect": False, "mergeLists": [".imagePullSecrets"]}


def pulls(stage: Stage, *names: str) -> Manifest:
    """The default ServiceAccount with these pull secrets."""
    return ref("v1", "ServiceAccount", "default", stage.home) | {"imagePullSecrets": [{"name": name} for name in names]}


def names(stage: Stage) -> list[str]:
    """The pull secrets that the default ServiceAccount has now."""
    return [entry["name"] for entry in stage.read(pulls(stage)).get("imagePullSecrets") or ()]


def wait_for(stage: Stage, *wanted: str) -> None:
    """Wait until the default ServiceAccount has exactly these pull secrets."""
    eventually(lambda: names(stage) == list(wanted))


def set_by_tenant(stage: Stage, *wanted: str) -> None:
    """Replace the list, as a tenant does."""
    stage.api.merge_patch(pulls(stage), pulls(stage, *wanted)).expect(200)


def adds(stage: Stage, word: str, *wanted: str, **policy: Any) -> Manifest:
    """A Ready parent that adds these pull secrets."""
    parent = stage.global_resource(word, group(pulls(stage, *wanted), policy=MERGED | policy), scope="None")
    stage.ready(parent)
    return parent


@pytest.mark.e2e(but="False")
@pytest.mark.parametrize("force", [False, True])
def test_a_parent_adds_repairs_changes_and_removes_only_its_entries(stage: Stage, force: bool) -> None:
    set_by_tenant(stage, "hers")
    manager = stage.manager()
    parent = adds(stage, "pull", "platform", force=force)
    assert names(stage) == ["hers", "platform"]
    set_by_tenant(stage, "hers", "more")
    wait_for(stage, "hers", "more", "platform")
    stage.edit(parent, resources=[group(pulls(stage, "mirror"), policy=MERGED)])
    stage.ready(parent)
    assert names(stage) == ["hers", "more", "mirror"]
    assert target_writes(writes_of_another_look(stage, manager, parent)) == []
    stage.delete(parent)
    assert (names(stage), marks(stage.read(pulls(stage)))) == (["hers", "more"], set())


def test_an_entry_that_was_there_before_stays(stage: Stage) -> None:
    set_by_tenant(stage, "platform")
    stage.manager()
    parent = adds(stage, "pull", "platform", "mirror")
    stage.edit(parent, resources=[group(pulls(stage, "platform"), policy=MERGED)])
    stage.ready(parent)
    stage.delete(parent)
    assert names(stage) == ["platform"]


def test_an_entry_of_two_parents_stays_until_the_last_one_is_deleted(stage: Stage) -> None:
    stage.manager()
    first, second = adds(stage, "first", "a", "both", protect=True), adds(stage, "second", "both", "b", protect=True)
    assert names(stage) == ["a", "both", "b"]
    stage.delete(first)
    assert names(stage) == ["both", "b"]
    stage.delete(second)
    assert names(stage) == []


@pytest.mark.e2e(but="False-True-left0")
@pytest.mark.parametrize(("still_rendered", "ready", "left"), [(False, "True", ["hers"]), (True, "False", ["hers", "platform"])])
def test_the_other_entries_survive_when_a_list_is_no_longer_merged(
    stage: Stage, still_rendered: bool, ready: str, left: list[str]
) -> None:
    """The parent owns the whole list at that moment, so a plain apply would remove them."""
    set_by_tenant(stage, "hers")
    stage.manager()
    parent = adds(stage, "pull", "platform")
    target = pulls(stage, "platform") if still_rendered else ref("v1", "ServiceAccount", "default", stage.home)
    stage.edit(parent, resources=[group(target, policy={"creation": "Merge", "protect": False})])
    stage.ready(parent, ready)
    assert names(stage) == left


def test_an_entry_that_is_added_between_the_read_and_the_apply_is_kept(stage: Stage) -> None:
    """The forced apply is pinned to the version that was read."""

    class Racing:
        def __init__(self, cluster: Any) -> None:
            self.cluster, self.raced = cluster, False

        def __getattr__(self, name: str) -> Any:
            return getattr(self.cluster, name)

        async def apply(self, resource: Any, *args: Any, **options: Any) -> Any:
            if options.get("force") and not options.get("dry_run") and resource.kind == "ServiceAccount" and not self.raced:
                self.raced = True
                set_by_tenant(stage, "hers", "late")
            return await self.cluster.apply(resource, *args, **options)

    set_by_tenant(stage, "hers")
    stage.wrapped_manager(Racing)
    adds(stage, "pull", "platform")
    assert names(stage) == ["hers", "late", "platform"]


def test_entries_are_recognised_with_the_defaults_of_the_server(stage: Stage) -> None:
    """The server adds `apiGroup` to a subject."""

    def binding(*users: str) -> Manifest:
        role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"}
        subjects = [{"kind": "User", "name": user} for user in users]
        return ref(f"{RBAC}/v1", "RoleBinding", "view", stage.home) | {"roleRef": role, "subjects": subjects}

    stage.create(binding("alice"))
    stage.manager()
    policy = MERGED | {"mergeLists": [".subjects"]}
    parent = stage.global_resource("view", group(binding("auditor"), policy=policy), scope="None")
    stage.ready(parent)
    stage.edit(parent, resources=[group(binding("auditor", "support"), policy=policy)])
    stage.ready(parent)
    assert [one["name"] for one in stage.read(binding())["subjects"]] == ["alice", "auditor", "support"]
    stage.delete(parent)
    assert [one["name"] for one in stage.read(binding())["subjects"]] == ["alice"]


def test_field_protection_leaves_a_merged_list_open(stage: Stage) -> None:
    def web(*keys: str, image: str = "web:1") -> Manifest:
        spec = {
            "containers": [{"name": "web", "image": image}],
            "tolerations": [{"key": key, "operator": "Exists"} for key in keys],
        }
        template = {"metadata": {"labels": {"app": "web"}}, "spec": spec}
        return ref("apps/v1", "Deployment", "web", stage.home) | {
            "spec": {"selector": {"matchLabels": {"app": "web"}}, "template": template}
        }

    stage.manager()
    policy = {"protection": "Fields", "mergeLists": [".spec.template.spec.tolerations"]}
    parent = stage.global_resource("web", group(web("platform"), policy=policy), scope="None")
    stage.ready(parent)
    refused(stage.api.strategic_patch(web(), web("platform", "hers", image="web:2")), "copyhold-protection")
    stage.api.strategic_patch(web(), web("hers")).expect(200)
    both = web("hers", "platform")["spec"]["template"]["spec"]["tolerations"]
    stage.becomes(web(), lambda live: bool(live["spec"]["template"]["spec"]["tolerations"] == both))
