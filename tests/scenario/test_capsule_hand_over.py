"""`copyhold import capsule --hand-over` moves objects to Copyhold without deleting, changing or unprotecting them."""

import json
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from functools import partial
from itertools import takewhile
from pathlib import Path
from typing import Any

import pytest
from click.testing import Result

from copyhold.apis.capsule import LEGACY_LABEL
from copyhold.apis.meta import SUCCEEDS
from copyhold.apis.problems import Unavailable
from copyhold.manager.cli.shared.connection import connect
from copyhold.policy.capsule.replications import manager_prefix
from copyhold.policy.tenancy import TenantSource
from tests.realserver.access import Access
from tests.support.api import Manifest, eventually, ref
from tests.support.capsule import allow_reading_tenants, capsule_manager, capsule_tenant, member_namespace
from tests.support.replications import (
    CREATED_BY,
    MANAGED_BY,
    Capsule,
    create_all,
    import_capsule,
    printed,
    replication,
    successor,
)
from tests.support.stage import Stage, config_map, group
from tests.support.timeouts import scaled

DATA = {"level": "info", "old": "x"}
LIMITS = {"spec": {"limits": [{"type": "Container", "max": {"cpu": "1000m"}}]}}
"""The server stores this atomic list with defaults, so the same manifest conflicts with Capsule's field manager."""
WRITES = 5
"""The command turns off pruning, cordons, creates, deletes, and removes the annotation."""


class Migration:
    """A Capsule tenant with one namespace. `after_write` runs after each write of the command, and Capsule runs after it."""

    def __init__(self, stage: Stage, kubeconfig: Path) -> None:
        self.stage, self.capsule, self.writes = stage, Capsule(stage), 0
        self.namespace = member_namespace(stage, "dev", capsule_tenant(stage, plan=stage.mark))
        self.target = config_map("settings", DATA, self.namespace)
        self.after_write: Callable[[], object] = lambda: None
        self._options = f"--timeout={scaled(30)}", "--kubeconfig", kubeconfig, "--service-account", f"{stage.home}/replicator"

    def replicate(self, *targets: Manifest, word: str = "baseline", policy: Manifest | None = None, **spec: Any) -> Manifest:
        """A Ready replication of these targets."""
        block = {"rawItems": list(targets or [self.target])} | ({} if policy is None else {"policy": policy})
        selector = {} if "namespace" in spec else {"tenantSelector": {"matchLabels": {"plan": self.stage.mark}}}
        stored = self.capsule.replicate(replication(block, name=self.stage.name(word), **selector, **spec), *block["rawItems"])
        self.stage.made.append(successor(stored))
        return stored

    def convert(self, *replications: Manifest, options: tuple[str, ...] = ()) -> list[Manifest]:
        """The output of the command for these replications of the cluster."""
        return printed(import_capsule(*map(argument, replications), *options, *self._options))

    def grant(self, *replications: Manifest) -> None:
        """Create the permissions that the command prints."""
        create_all(self.stage, self.convert(*replications, options=("--rbac-only",)))

    def hand_over(self, *replications: Manifest, options: tuple[str, ...] = (), code: int = 0, **more: Any) -> Result:
        """Run the hand-over, and check its exit code."""
        result = import_capsule(*(f"--hand-over={argument(one)}" for one in replications), *self._options, *options, **more)
        assert result.exit_code == code, result.output
        return result

    def refused(self, stored: Manifest) -> str:
        """The error of a hand-over that writes nothing."""
        before = self.writes
        result = self.hand_over(stored, code=1)
        assert self.writes == before
        return result.stderr

    def kill_after(self, stored: Manifest, write: int) -> None:
        """Run the hand-over up to one of its writes."""

        def kill() -> None:
            if self.writes == write:
                raise Unavailable("killed")

        self.after_write = kill
        assert "killed" in self.hand_over(stored, code=1).stderr

    def assert_moved(self, stored: Manifest, before: Manifest, mark: str = "created") -> None:
        """The object is the same, Copyhold owns it, and nothing of Capsule is left."""
        parent, after = self.stage.read(successor(stored)), self.stage.read(before)
        self.stage.api.get(stored).expect(404)
        assert SUCCEEDS not in parent["metadata"].get("annotations", {})
        assert after | {"metadata": after["metadata"]["uid"]} == before | {"metadata": before["metadata"]["uid"]}
        assert after["metadata"]["labels"][f"parent.copyhold.dev/{parent['metadata']['uid']}"] == mark
        assert [word for word in ("projectcapsule", "clastix", "/raw-") if word in json.dumps(after)] == []

    @asynccontextmanager
    async def connect(self, *arguments: Any, **options: Any) -> AsyncIterator[Any]:
        """The command's connection, with a hook on its writes."""
        async with connect(*arguments, **options) as cluster:
            for name in ("merge_patch", "json_patch", "apply", "create", "delete"):
                setattr(cluster, name, partial(self._write, getattr(cluster, name)))
            yield cluster

    async def _write(self, send: Callable[..., Any], resource: Any, *arguments: Any, **options: Any) -> Any:
        result = await send(resource, *arguments, **options)
        if not options.get("dry_run") and resource.kind != "SubjectAccessReview":
            self.writes += 1
            self.after_write()
            self.capsule.reconcile()
        return result


def argument(stored: Manifest) -> str:
    """KIND/NAME or KIND/NAMESPACE/NAME."""
    return "/".join(filter(None, (stored["kind"], stored["metadata"].get("namespace"), stored["metadata"]["name"])))


@pytest.fixture
def migration(stage: Stage, server: Access, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Migration:
    """A migration whose controller is not started yet."""
    made = Migration(stage, server.kubeconfig(tmp_path / "kubeconfig"))
    monkeypatch.setattr("copyhold.manager.cli.import_capsule.command.connect", made.connect)
    return made


@pytest.mark.e2e
@pytest.mark.essential
def test_no_version_of_a_target_is_changed_or_unprotected(stage: Stage, migration: Migration) -> None:
    stored, user = migration.replicate(), stage.api.as_user("bob")
    stage.grant_user("bob", [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["patch"]}], migration.namespace)
    migration.capsule.protect(migration.namespace, "bob")
    migration.grant(stored)
    capsule_manager(stage)
    before, edits = stage.read(migration.target), []
    steps = migration.hand_over(stored, options=("--dry-run",)).stdout.splitlines()[:-1]
    assert ([step[:3] for step in steps], migration.writes) == ([f"{number}/6" for number in range(1, 7)], 0)

    migration.after_write = lambda: edits.append(user.merge_patch(before, {"data": {"level": "edited"}}))
    assert migration.hand_over(stored).stdout.splitlines()[:-1] == steps

    assert [(edit.status, "denied request" in edit.message) for edit in edits] == [(403, True)] * WRITES
    migration.assert_moved(stored, before)
    stage.create(config_map("end", {}, migration.namespace))
    with stage.api.watch("v1", "ConfigMap", migration.namespace, resourceVersion=before["metadata"]["resourceVersion"]) as watch:
        events = takewhile(lambda event: event.object["metadata"]["name"] != "end", watch)
        versions = [event for event in events if event.object["metadata"]["name"] == "settings"]
    assert [(event.type, event.object["data"]) for event in versions] == [("MODIFIED", DATA)] * 2
    inherited, applied = (event.object["metadata"]["labels"] for event in versions)
    assert (inherited, "copyhold.dev/protected" in applied) == (before["metadata"]["labels"], True)


@pytest.mark.soak
def test_the_successor_changes_drops_and_deletes_like_any_parent(stage: Stage, migration: Migration) -> None:
    existing = stage.create(config_map("existing", {"theirs": "1"}, migration.namespace))
    stored = migration.replicate(migration.target, config_map("existing", DATA, migration.namespace), settings={"adopt": True})
    stage.api.merge_patch(existing, {"metadata": {"labels": {CREATED_BY: "replications"}}}).expect(200)
    created, adopted = stage.read(migration.target), stage.read(existing)
    migration.grant(stored)
    capsule_manager(stage)
    migration.hand_over(stored)
    migration.assert_moved(stored, created)
    migration.assert_moved(stored, adopted, "adopted")

    targets = (config_map(name, {"level": "debug"}) for name in ("settings", "existing"))
    stage.ready(stage.edit(successor(stored), resources=[group(*targets, policy={"creation": "Merge"})]))
    assert [stage.read(one)["data"] for one in (created, adopted)] == [{"level": "debug"}, {"level": "debug", "theirs": "1"}]
    stage.delete(successor(stored))
    stage.api.get(created).expect(404)
    assert stage.read(adopted)["data"] == {"theirs": "1"}


@pytest.mark.e2e
@pytest.mark.parametrize("write", [1, pytest.param(2, marks=pytest.mark.essential), 3, 4, WRITES])
def test_interrupted_hand_over_reaches_the_same_state(stage: Stage, migration: Migration, write: int) -> None:
    stored = migration.replicate()
    before = stage.read(migration.target)
    migration.grant(stored)
    capsule_manager(stage)
    migration.kill_after(stored, write)
    migration.capsule.reconcile()
    if write > 3:
        stage.ready(successor(stored))
    migration.hand_over(stored)
    migration.assert_moved(stored, before)
    stage.delete(successor(stored))
    stage.api.get(before).expect(404)


@pytest.mark.soak
def test_nothing_is_deleted_if_pruning_is_turned_on_again(stage: Stage, migration: Migration) -> None:
    stored = migration.replicate()
    before = stage.read(migration.target)
    migration.grant(stored)
    capsule_manager(stage)
    migration.after_write = lambda: migration.writes == 3 and stage.edit(stored, pruningOnDelete=True, cordoned=False)
    for error in (migration.hand_over(stored, code=1).stderr, migration.refused(stored)):
        assert "pruning was turned on again, so nothing is deleted" in error
    assert "deletionTimestamp" not in stage.read(stored)["metadata"]

    manager = f"{manager_prefix('', stored['metadata']['name'])}/{migration.namespace}/solar/0/raw-0/"
    stage.api.apply(migration.target, manager=manager).expect(200)
    stage.edit(stored, pruningOnDelete=False)
    migration.hand_over(stored)
    migration.assert_moved(stored, before)


@pytest.mark.soak
def test_hand_over_is_refused_if_a_target_would_change(stage: Stage, migration: Migration) -> None:
    space = migration.namespace
    stored = migration.replicate(*(config_map(name, DATA, space) for name in ("value", "key", "gone", "copied", "legacy")))
    assert f"ServiceAccount {stage.home}/replicator cannot get, create, patch, delete ConfigMap {space}/" in migration.refused(
        stored
    )
    migration.grant(stored)
    for name, label in (("copied", CREATED_BY), ("legacy", LEGACY_LABEL)):
        stage.delete(config_map(name, {}, space))
        stage.create(config_map(name, DATA, space, labels={label: "replications"}))
    items = {"value": DATA | {"level": "hunter2"}, "key": {"level": "info"}, "new": DATA, "copied": DATA, "legacy": DATA}
    stage.edit(stored, resources=[{"rawItems": [config_map(*item) for item in items.items()]}])
    assert "Capsule does not report it as Ready" in migration.refused(stored)
    migration.capsule.reconcile()

    error = migration.refused(stored)
    assert f"{space}/value: Copyhold would change .data.level" in error
    assert f"{space}/key: Capsule applies .data.old, but Copyhold would not" in error
    assert f"{space}/gone: Capsule manages it, but Copyhold would not" in error
    assert f"{space}/new: Copyhold would create it" in error
    assert f"{space}/copied: is Foreign" in error
    assert "have no entry of this replication: upgrade to Capsule 0.13" in error
    assert "hunter2" not in error


@pytest.mark.soak
def test_only_an_entry_of_the_predecessor_proves_ownership(stage: Stage, migration: Migration) -> None:
    other = migration.replicate(word="other")
    labelled = stage.create(
        config_map("labelled", DATA, migration.namespace, labels=dict.fromkeys((CREATED_BY, MANAGED_BY), "replications"))
    )
    before = [stage.read(migration.target), labelled]
    targets = group(config_map("settings", DATA), config_map("labelled", DATA))
    parent = stage.global_resource("baseline", targets, tenantSelector=other["spec"]["tenantSelector"])

    def succeed(stored: Manifest) -> None:
        annotations = {SUCCEEDS: manager_prefix("", stored["metadata"]["name"])}
        stage.api.merge_patch(parent, {"metadata": {"annotations": annotations}}).expect(200)

    succeed(parent)
    capsule_manager(stage)
    assert "--hand-over" in stage.ready(parent, "False")["message"]
    assert [item["status"]["reason"] for item in stage.items(parent).values()] == ["Foreign"] * 2
    assert "does not exist, and Copyhold's is not Ready" in migration.refused(parent)
    succeed(other)
    eventually(lambda: stage.ready(parent, "False")["reason"] == "Invalid")
    assert list(map(stage.read, before)) == before


@pytest.mark.soak
def test_replications_with_shared_targets_or_dependencies_move_together(stage: Stage, migration: Migration) -> None:
    first = migration.replicate()
    sharing = migration.replicate(config_map("settings", {"more": "1"}, migration.namespace), word="sharing")
    later = migration.replicate(
        config_map("later", DATA, migration.namespace), word="later", dependsOn=[{"name": stage.name("baseline")}]
    )
    before, error = stage.read(migration.target), migration.refused(first)
    assert f"also manages ConfigMap {migration.namespace}/settings: add --hand-over gtr/{stage.name('sharing')}" in error
    assert f"depends on it: add --hand-over gtr/{stage.name('later')}" in error
    migration.grant(first, sharing, later)
    capsule_manager(stage)
    migration.hand_over(later, first, sharing)
    for stored in (first, sharing):
        migration.assert_moved(stored, before)


@pytest.mark.soak
def test_a_false_condition_keeps_the_content(stage: Stage, migration: Migration) -> None:
    stored = migration.replicate(namespace=migration.namespace, policy={"condition": "object == null"})
    before, (edited,) = stage.read(migration.target), migration.convert(stored)
    edited["spec"]["resources"][0]["targets"] = targets = [config_map("settings", {"level": "debug"})]
    migration.grant(stored)
    capsule_manager(stage)
    migration.hand_over(stored, documents=[edited])
    migration.assert_moved(stored, before)
    assert stage.read(edited)["spec"]["resources"][0]["targets"] == targets
    stage.ready(stage.edit(edited, resources=[group(*targets)]))
    assert stage.read(before)["data"] == {"level": "debug"}


@pytest.mark.soak
def test_a_parent_that_was_applied_too_early_takes_over(stage: Stage, migration: Migration) -> None:
    stored = migration.replicate(settings={"adopt": True})
    before = stage.read(migration.target)
    capsule_manager(stage)
    stage.ready(*create_all(stage, migration.convert(stored, options=("--rbac",))))
    assert "exists already" in migration.hand_over(stored).stderr
    migration.assert_moved(stored, before)


@pytest.mark.e2e
@pytest.mark.parametrize("lost", [pytest.param("request", marks=pytest.mark.essential), "response"])
def test_the_controller_finishes_after_a_failed_cleanup(stage: Stage, migration: Migration, lost: str) -> None:
    """The patch that removes Capsule's metadata fails once, after the apply has taken the only field of Capsule's entry."""
    stored = migration.replicate(limits := ref("v1", "LimitRange", "limits", migration.namespace) | LIMITS)
    before, failures = stage.read(limits), [Unavailable("cut", maybe_done=True, retry_after=0)]

    def wrap(cluster: Any) -> Any:
        async def json_patch(resource: Any, *arguments: Any, send: Any = cluster.json_patch, **options: Any) -> Any:
            fails = resource.kind == "LimitRange" and failures
            result = None if fails and lost == "request" else await send(resource, *arguments, **options)
            if fails:
                raise failures.pop()
            return result

        cluster.json_patch = json_patch
        return cluster

    migration.grant(stored)
    allow_reading_tenants(stage)
    manager = stage.stopped_manager(tenants=TenantSource.CAPSULE)
    manager.wrap = wrap
    stage.stack.enter_context(manager)
    migration.hand_over(stored)
    assert not failures
    migration.assert_moved(stored, before)


@pytest.mark.soak
def test_an_object_with_only_a_name_needs_no_entry(stage: Stage, migration: Migration) -> None:
    """An apply without fields leaves no managedFields entry, so Capsule's status is the proof."""
    stored = migration.replicate(account := ref("v1", "ServiceAccount", "builder", migration.namespace))
    before = stage.read(account)
    assert "/raw-" not in json.dumps(before)
    migration.grant(stored)
    capsule_manager(stage)
    migration.hand_over(stored)
    migration.assert_moved(stored, before)


@pytest.mark.soak
def test_a_field_of_another_manager_is_not_forced(stage: Stage, migration: Migration) -> None:
    stored = migration.replicate()
    stage.api.apply(migration.target, manager="flux").expect(200)
    stage.edit(stored, resources=[{"rawItems": [config_map("settings", DATA | {"level": "debug"})]}])
    migration.capsule.reconcile()
    migration.grant(stored)
    assert "another field manager owns .data.level (flux)" in migration.refused(stored)


@pytest.mark.soak
def test_a_target_that_capsule_adds_late_keeps_the_replication(stage: Stage, migration: Migration) -> None:
    """The garbage collector would delete the target together with the replication."""
    stored, late = migration.replicate(), config_map("late", DATA, migration.namespace)

    def add() -> None:
        items = stage.read(stored)["status"]["processedItems"]
        migration.capsule.set_status(stored, processedItems=[*items, migration.capsule.apply(stored, late)])
        stage.ready(successor(stored))

    migration.after_write = lambda: migration.writes == 3 and add()
    migration.grant(stored)
    capsule_manager(stage)
    error = migration.hand_over(stored, options=("--timeout=1",), code=1).stderr
    assert f"Copyhold has not taken ConfigMap {migration.namespace}/late" in error
    assert "deletionTimestamp" not in stage.read(stored)["metadata"]


@pytest.mark.soak
def test_without_a_controller_the_replication_stays(stage: Stage, migration: Migration) -> None:
    stored = migration.replicate()
    migration.grant(stored)
    assert "runs with --tenants capsule" in migration.hand_over(stored, options=("--timeout=1",), code=1).stderr
    assert "deletionTimestamp" not in stage.read(stored)["metadata"]
