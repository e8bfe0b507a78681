"""The requests that delete, release, orphan and recreate a target, and their preconditions."""

from dataclasses import replace

import pytest

from copyhold.apis.instance_keys import DELETION_POLICY, OUTPUT_FINALIZER
from copyhold.apis.intent import WriteOptions
from copyhold.apis.meta import LISTS_PREFIX, ORPHANED, OVERRIDDEN_PREFIX, PARENT_PREFIX
from copyhold.apis.problems import Blocked, Forbidden, Invalid, QuotaExceeded, Rejected, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.write.apply_actions import _undo
from copyhold.manager.reconcile.write.attempts import _resolve_rejection
from copyhold.manager.reconcile.write.executor import ACTIONS
from copyhold.manager.reconcile.write.options import ExecuteOptions
from copyhold.manager.reconcile.write.removal_actions import orphan, remove
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.peers import Proof
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.ssa.payload import payload
from tests.policy.permits.exceptions import objects
from tests.support.build import INSTANCE, ME, OTHER, OWNER, hold, item, parent, record, want
from tests.support.pruning import ACCOUNT, CONTROLLER, ENDED, MAP, NOW, TERMINATING, Scene, permit

release = ACTIONS[Verb.RELEASE]
VERBS = {remove: Verb.REMOVE, release: Verb.RELEASE, orphan: Verb.ORPHAN}
PERMIT = replace(OWNER, temporary=True)
ENDING = replace(PERMIT, manager=f"copyhold.dev/resourcepermit/{ME}")
TITLED = replace(OWNER, title="GlobalTenantResource//baseline")
IMMUTABLE = Rejected("immutable", frozenset({"spec"}), immutable=True)

users = pytest.mark.parametrize(("owner", "user"), [(OWNER, ACCOUNT), (replace(OWNER, as_controller=True), CONTROLLER)])


@pytest.fixture
def scene():
    return Scene()


async def perform(scene, action, planned, owner=OWNER, reason=Reason.NOT_WANTED, **facts):
    decision = Decision(item(None, observe(planned), record(), **facts), VERBS[action], reason)
    outcome = await action(ExecuteOptions(scene.cluster, lambda: NOW), owner, decision)
    assert outcome.decision.key == decision.key
    return outcome


@users
@pytest.mark.parametrize(("action", "verb"), [(remove, "delete"), (release, "apply"), (orphan, "patch")])
async def test_an_action_sends_one_write_as_its_owner_and_drops_the_record(scene, action, verb, owner, user):
    scene.cluster.forbid(*{ACCOUNT, CONTROLLER} - {user})
    outcome = await perform(scene, action, scene.add_target(MAP, parent()), owner)
    assert scene.cluster.sent == [(verb, user, ME)]
    remaining = None if action is remove else observe(scene.read(MAP))
    assert outcome == Outcome(outcome.decision, None, live=remaining, wrote=True)


@pytest.mark.parametrize(
    ("action", "owner", "change"),
    [
        (remove, OWNER, {}),
        (release, OWNER, {}),
        (orphan, OWNER, {"uid": "u2"}),
        (orphan, INSTANCE, {"annotations": {DELETION_POLICY: "Orphan"}}),
    ],
)
async def test_a_target_that_changed_after_the_plan_is_not_written(scene, action, owner, change):
    planned = scene.add_target(MAP, parent())
    scene.add_target(MAP, parent(), **change)
    with pytest.raises(Stale):
        await perform(scene, action, planned, owner)
    assert scene.cluster.sent == []


async def test_a_target_stays_recorded_while_a_finalizer_delays_its_deletion(scene):
    outcome = await perform(scene, remove, scene.add_target(MAP, parent(), finalizers=["example.com/keep"]))
    assert (outcome.record.reason, outcome.live.terminating, outcome.wrote) == (Reason.TERMINATING, True, True)


@pytest.mark.parametrize(("metadata", "verbs"), [({}, ["delete", "patch"]), (TERMINATING, ["patch"])])
async def test_an_instance_removes_its_finalizer_after_the_delete(scene, metadata, verbs):
    scene.cluster.forbid(CONTROLLER)
    planned = scene.add_target(MAP, parent(), **metadata | {"finalizers": [OUTPUT_FINALIZER]})
    assert (await perform(scene, remove, planned, INSTANCE)).record is None
    assert scene.cluster.sent == [(verb, ACCOUNT, ME) for verb in verbs]
    assert scene.read(MAP) is None


@pytest.mark.parametrize(("owner", "finalizers"), [(OWNER, ["example.com/keep"]), (INSTANCE, [])])
async def test_a_target_without_the_finalizer_of_copyhold_is_deleted_without_a_read(scene, owner, finalizers):
    scene.cluster.forbid("get", "metadata")
    await perform(scene, remove, scene.add_target(MAP, parent(), finalizers=finalizers), owner)
    assert scene.cluster.sent == [("delete", ACCOUNT, ME)]


async def test_a_cleaned_up_job_stays_recorded(scene):
    outcome = await perform(scene, remove, scene.add_target(MAP, parent()), reason=Reason.CLEANED_UP)
    assert (outcome.record.reason, outcome.wrote) == (Reason.CLEANED_UP, True)


async def test_a_release_applies_only_the_identity_and_needs_no_get(scene):
    scene.cluster.forbid("get")
    await perform(scene, release, scene.add_target(MAP, parent()))
    [(manager, body)] = scene.cluster.applied
    assert (manager, set(body)) == (OWNER.manager, {"apiVersion", "kind", "metadata"})


async def test_a_key_without_an_owner_gets_one_before_its_map_is_released(scene):
    planned = scene.add_target(MAP, parent())
    planned["metadata"]["annotations"]["unowned"] = "stays"
    await perform(scene, release, planned)
    assert [request.verb for request in scene.cluster.sent] == ["patch", "apply"]
    assert "f:unowned" in str(scene.read(MAP)["metadata"]["managedFields"])


async def test_a_target_with_merged_lists_is_not_released_without_a_read(scene):
    scene.cluster.forbid("get")
    with pytest.raises(Forbidden):
        await perform(scene, release, scene.add_target(MAP, parent(), annotations={f"{LISTS_PREFIX}{ME}": "{}"}))


async def test_an_invalid_release_deletes_the_target_that_a_permit_leaves_to_its_successor(scene):
    scene.cluster.problems["apply"] = IMMUTABLE
    await perform(scene, release, scene.add_target(MAP, parent()), PERMIT, managed_by=(hold(OTHER),), proof=Proof.SUCCESSOR)
    assert scene.cluster.sent == [("delete", ACCOUNT, ME)]


async def test_an_invalid_release_keeps_any_other_target_with_its_permit(scene):
    scene.cluster.problems["apply"] = IMMUTABLE
    with pytest.raises(Blocked, match="copyhold release ConfigMap settings"):
        await perform(scene, release, scene.add_target(MAP, parent()), PERMIT)
    assert scene.cluster.sent == []


async def test_an_invalid_release_reports_the_target_as_left_behind(scene):
    scene.cluster.problems["apply"] = IMMUTABLE
    outcome = await perform(scene, release, scene.add_target(MAP, parent()))
    assert outcome.decision.reason == Reason.TARGETS_LEFT_BEHIND


async def test_a_restored_target_with_unknown_fields_is_not_released(scene):
    with pytest.raises(Blocked, match="copyhold release ConfigMap settings") as raised:
        await perform(scene, release, scene.add_target(MAP, parent()), PERMIT, Reason.RESTORED)
    assert raised.value.reason == Reason.UNRESOLVED


async def test_the_controller_keeps_an_owner_reference_that_a_user_has_added_to_an_orphan(scene):
    await perform(scene, orphan, scene.add_target(MAP, parent(), ownerReferences=[{"uid": ME}]))
    assert scene.read(MAP)["metadata"]["ownerReferences"] == [{"uid": ME}]


async def test_orphaning_keeps_the_content_and_the_labels_of_other_parents(scene):
    await perform(scene, orphan, scene.add_target(MAP, parent(), parent("other", uid=OTHER)))
    found = scene.read(MAP)
    assert found["data"] == MAP.manifest["data"]
    assert [key for key in found["metadata"]["labels"] if key.startswith(PARENT_PREFIX)] == [f"{PARENT_PREFIX}{OTHER}"]


@pytest.mark.parametrize("exists", [True, False])
async def test_an_unlabelled_or_deleted_target_is_orphaned_without_a_write(scene, exists):
    outcome = await perform(scene, orphan, (scene if exists else Scene()).add_target(MAP))
    assert (outcome.record, outcome.wrote, scene.cluster.sent) == (None, False, [])


@pytest.mark.parametrize("changed", [True, False])
async def test_a_create_after_the_lease_is_undone_unless_the_target_has_changed(scene, changed):
    created = observe(scene.add_target(MAP, parent()))
    if changed:
        scene.add_target(MAP, parent())
    decision = Decision(item(MAP), Verb.CREATE, Reason.MISSING)
    outcome = await _undo(ExecuteOptions(scene.cluster, lambda: NOW), OWNER, decision, created)
    assert scene.cluster.sent == ([] if changed else [("late delete", ACCOUNT, ME)])
    assert outcome.record.pending


async def recreate(scene, desired, *, problem=IMMUTABLE, created=True, managed_by=(), change=None, **metadata):
    live = observe(scene.add_target(desired, parent(), **metadata))
    target = item(desired, live, record(desired, change=change), managed_by=managed_by)
    return await _resolve_rejection(scene.cluster, TITLED, Decision(target, Verb.APPLY, Reason.CHANGED, created=created), problem)


async def test_recreate_deletes_after_a_dry_run_of_the_new_object(scene):
    scene.cluster.forbid("get")
    desired = want(recreate=True, write_options=WriteOptions(secret=True))
    create = await recreate(scene, desired)
    assert create == Decision(item(desired, None, record(desired)), Verb.CREATE, Reason.CHANGED, created=True)
    assert scene.cluster.sent == [("dry run", ACCOUNT, ME), ("delete", ACCOUNT, ME)]
    assert scene.cluster.checked == [(payload(desired, ME, ACCOUNT, created=True, title=TITLED.title), True)]


@pytest.mark.parametrize(
    ("desired", "facts"),
    [
        pytest.param(want(), {}, id="not requested"),
        pytest.param(want(recreate=True), {"created": False}, id="adopted"),
        pytest.param(want(recreate=True), {"managed_by": (hold(OTHER),)}, id="shared"),
        pytest.param(want("kube-root-ca.crt", recreate=True), {}, id="needed by the cluster"),
        pytest.param(want(recreate=True), {"problem": Rejected("invalid", frozenset())}, id="not immutable"),
    ],
)
async def test_recreate_keeps_the_target(scene, desired, facts):
    assert await recreate(scene, desired, **facts) is None
    assert scene.cluster.sent == []


@pytest.mark.parametrize("refusal", [Forbidden("denied"), QuotaExceeded("quota", {"configmaps": ("1", "2", "1")})])
async def test_recreate_keeps_the_target_if_the_new_object_would_be_refused(scene, refusal):
    scene.cluster.problems["dry run"] = refusal
    with pytest.raises(Forbidden):
        await recreate(scene, want(recreate=True))
    assert scene.read(MAP)


async def test_recreate_counts_the_quota_that_the_old_object_frees(scene):
    scene.cluster.problems["dry run"] = QuotaExceeded("quota", {"configmaps": ("1", "1", "1")})
    assert await recreate(scene, want(recreate=True))


async def test_recreate_waits_for_the_finalizers_of_the_old_object(scene):
    with pytest.raises(Stale):
        await recreate(scene, want(recreate=True), finalizers=["example.com/keep"])


@pytest.mark.parametrize("change", [None, PendingChange(1), PendingChange(confirmed=Reason.REPLACEMENT_PENDING)])
async def test_recreate_deletes_data_only_after_its_own_confirmation(scene, change):
    claim = want(kind="PersistentVolumeClaim", recreate=True)
    with pytest.raises(Invalid, match="spec cannot be changed") as raised:
        await recreate(scene, claim, change=change)
    assert raised.value.reason == Reason.RECREATE_BLOCKED
    assert scene.read(claim)
    assert await recreate(scene, claim, change=PendingChange(confirmed=Reason.RECREATE_BLOCKED))


@pytest.mark.parametrize("action", [orphan, release])
async def test_the_label_of_an_orphan_is_added_to_its_other_labels(scene, action):
    planned = scene.add_target(MAP, parent())
    planned["metadata"]["labels"]["team"] = "solar"
    decision = Decision(item(None, observe(planned), record()), VERBS[action], Reason.NOT_WANTED, labels_orphan=True)
    await action(ExecuteOptions(scene.cluster, lambda: NOW), OWNER, decision)
    metadata = scene.read(MAP)["metadata"]
    assert metadata["labels"].items() >= {ORPHANED: "true", "team": "solar"}.items()
    if action is orphan:
        assert f"{PARENT_PREFIX}{ME}" not in metadata["labels"]
    else:
        assert "f:team" in str(metadata["managedFields"])


@pytest.mark.parametrize(
    ("owner", "kept"), [(OWNER, [ME, "user"]), (replace(OWNER, manager=f"copyhold.dev/example.com/app/{ME}"), ["user"])]
)
async def test_an_orphan_loses_the_references_to_deletable_targets_and_to_its_library_owner(scene, owner, kept):
    references = [{"apiVersion": "example.com/v1", "kind": "App", "uid": uid} for uid in ("first", ME, "user", "last")]
    planned = scene.add_target(MAP, parent(), ownerReferences=references)
    decision = Decision(
        item(None, observe(planned), record()), Verb.ORPHAN, Reason.NOT_WANTED, former_owners=frozenset({"first", "last"})
    )
    await orphan(ExecuteOptions(scene.cluster, lambda: NOW), owner, decision)
    assert [reference["uid"] for reference in scene.read(MAP)["metadata"]["ownerReferences"]] == kept


@pytest.mark.parametrize(
    ("target", "labelled", "recorded", "inherits"),
    [(MAP, True, True, True), (MAP, True, False, False), (MAP, False, True, False), (want(until=ENDED), True, True, False)],
)
async def test_a_release_leaves_permanent_content_to_a_parent_that_has_recorded_its_creation(
    scene, target, labelled, recorded, inherits
):
    other = parent("other", uid=OTHER)
    planned = scene.add_target(MAP, parent(), other)
    planned["metadata"]["managedFields"][0]["fieldsV1"]["f:data"] = {"f:a": {}}
    if recorded:
        scene.created.add((OTHER, MAP.key))
    shared = item(None, observe(planned), record(target), managed_by=(hold(OTHER, "created" if labelled else "adopted"),))
    options = ExecuteOptions(scene.cluster, lambda: NOW, created_by=scene.plan_ctx.created_by)
    await release(options, OWNER, Decision(shared, Verb.RELEASE, Reason.HELD_BY_ANOTHER))
    fields = {entry["manager"]: entry["fieldsV1"] for entry in scene.read(MAP)["metadata"]["managedFields"]}
    assert ("f:data" in fields[other.manager]) is inherits


async def test_a_release_removes_the_parent_from_the_record_of_a_permit_and_continues(scene):
    before = objects.plain(objects.data(a="1"), objects.entry(OWNER.manager, "a"), objects.entry("helm", "a"))
    overridden = objects.owned(objects.applied(before, objects.data(a="2")), objects.entry(objects.permit().manager, "a"))
    planned = scene.cluster.put(resource_of(MAP), overridden)
    assert ME in planned["metadata"]["annotations"][OVERRIDDEN_PREFIX + "p"]
    outcome = await perform(scene, release, planned)
    assert (outcome.record, scene.cluster.sent[-1]) == (None, ("apply", ACCOUNT, ME))
    assert ME not in scene.read(MAP)["metadata"]["annotations"][OVERRIDDEN_PREFIX + "p"]


def restored(scene):
    """A target without managedFields, to which a permit has added the key `debug`."""
    target = want(body={"data": {"a": "1", "debug": "on"}}, until=ENDED)
    target.manifest["metadata"]["annotations"] = {
        OVERRIDDEN_PREFIX + ME: '[["",["f:apiVersion"],"v1"],["",["f:data","f:debug"],null]]'
    }
    return scene.add_target(target, permit(ME), created=False, managedFields=[])


async def test_a_restored_target_loses_the_fields_of_its_permit_in_one_patch(scene):
    outcome = await perform(scene, release, restored(scene), ENDING, Reason.RESTORED)
    assert (outcome.record, outcome.wrote, scene.cluster.sent) == (None, True, [("patch", ACCOUNT, ME)])
    assert scene.read(MAP)["data"] == {"a": "1"}


async def test_a_refused_release_of_a_restored_target_does_not_quote_its_content(scene):
    scene.cluster.problems["patch"] = Invalid(Reason.INVALID, "s3cret is invalid")
    with pytest.raises(Blocked, match="copyhold release") as raised:
        await perform(scene, release, restored(scene), ENDING, Reason.RESTORED)
    assert "s3cret" not in str(raised.value)
