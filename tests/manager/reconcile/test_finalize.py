"""What a deleted parent saves, waits for and leaves behind."""

from dataclasses import replace
from datetime import timedelta

import pytest

from copyhold.apis import capsule
from copyhold.apis.kind import Parent
from copyhold.apis.meta import CONFIRM_PRUNE, FINALIZER
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.finalize import (
    give_up_on_finalizers,
    give_up_without_account,
    prune_without_finalizer,
)
from copyhold.manager.reconcile.hooks import NATIVE
from copyhold.manager.reconcile.prune.all_targets import prune_all
from copyhold.manager.reconcile.reconciler import reconcile
from copyhold.manager.reconcile.state.parent_state import WHOLE
from copyhold.policy.prune.confirmations import waiting_digest
from copyhold.policy.tenancy import TenantSource
from tests.support.build import ME, parent, record, want
from tests.support.policy.tenancy import space
from tests.support.pruning import ACCOUNT, ENDED, MAP, TERMINATING
from tests.support.reconciling import DEV, Reconciling

DELETING = {"deletionTimestamp": ENDED, "finalizers": [FINALIZER]}


@pytest.fixture
def scene():
    return Reconciling()


async def final_statuses(scene, state):
    """Finalize, and return the blocking reason and the number of records of each status that is not an interim one."""
    saved = []

    def noting(facts):
        if not facts.working:
            saved.append((facts.parent_problem and facts.parent_problem.reason, len(facts.records)))
        return NATIVE.report(facts)

    await reconcile(scene.ctx, state, hooks=replace(NATIVE, report=noting))
    return saved


@pytest.mark.parametrize(("forbidden", "saved"), [([], []), (["delete"], [(None, 1)])])
async def test_the_status_is_saved_only_if_a_target_remains(scene, forbidden, saved):
    scene.add_target(MAP, parent())
    scene.cluster.forbid(*forbidden)
    assert await final_statuses(scene, await scene.state(parent(**DELETING), record())) == saved


async def test_a_library_owner_that_outlives_its_finalizer_prunes_and_saves_its_empty_inventory(scene):
    deleted = parent(**TERMINATING)
    owner = Parent(replace(deleted.kind, library=True), deleted.object)
    scene.add_target(MAP, owner)
    assert await final_statuses(scene, await scene.state(owner, record())) == [(None, 0)]
    assert scene.read(MAP) is None


async def test_a_parent_in_a_cordoned_namespace_keeps_its_finalizer_and_reports_the_cordon(scene):
    cordoned = space(DEV, labels={capsule.CORDONED_LABEL: "true", capsule.TENANT_LABEL: "solar"})
    scene.configure(tenancy=replace(scene.plan_ctx.tenancy, source=TenantSource.CAPSULE, namespaces={DEV: cordoned}))
    state = await scene.state(parent(kind="TenantResource", namespace=DEV, **DELETING))
    assert await final_statuses(scene, state) == [(Reason.NAMESPACE_CORDONED, 0)]
    assert scene.cluster.log == ["patch tenantresources baseline/status"]


async def test_a_confirmation_from_before_the_deletion_is_used_at_once(scene):
    guarded = want(confirm_deletion=True)
    scene.add_target(guarded, parent())
    waiting = record(guarded, reason=Reason.CONFIRMATION_PENDING)
    digest = waiting_digest(parent(), [waiting])

    scene.current = await scene.state(parent(annotations={CONFIRM_PRUNE: digest}, **DELETING), waiting)
    assert (await scene.reconcile()).finished
    assert scene.read(guarded) is None


async def test_a_missing_account_does_not_hide_a_pending_confirmation(scene):
    state = await scene.state(parent(**DELETING), record(reason=Reason.CONFIRMATION_PENDING))
    await give_up_without_account(scene.ctx, state)
    [waiting] = state.records.values()
    assert waiting.reason == Reason.CONFIRMATION_PENDING
    assert waiting.message.startswith(f"ServiceAccount {ACCOUNT} does not exist")


async def test_only_denied_targets_are_left_behind_while_the_roles_of_a_missing_account_remain(scene):
    scene.configure(keeps_roles=lambda owner: owner.uid == ME)
    waiting = record(want("waiting"), reason=Reason.HANDOVER_PENDING)
    state = await scene.state(parent(**DELETING), waiting, record(reason=Reason.FORBIDDEN))
    await give_up_without_account(scene.ctx, state)
    scene.now += timedelta(seconds=scene.ctx.settings.account_grace)
    result = await give_up_without_account(scene.ctx, state)
    assert (list(state.records.values()), result.after) == ([waiting], {WHOLE: scene.ctx.settings.account_grace})


@pytest.mark.parametrize(("seconds", "revoking", "stays"), [(60, False, False), (59, False, True), (60, True, True)])
async def test_a_parent_that_leaves_its_data_waits_one_minute_for_finalizers(scene, seconds, revoking, stays):
    ctx = scene.ctx
    state = await scene.state(parent(**DELETING), waiting := record(reason=Reason.TERMINATING))
    state.retries.polling_since = ctx.clock.monotonic() - seconds
    state.revocations = {waiting.key: None} if revoking else {}
    scene.now += timedelta(days=9999)
    give_up_on_finalizers(ctx, state)
    assert bool(state.records) == stays


async def test_a_parent_without_its_finalizer_reports_the_targets_that_it_cannot_prune(scene):
    scene.add_target(MAP, parent())
    scene.cluster.forbid("delete")
    state = await scene.state(parent(), record())
    await prune_without_finalizer(scene.ctx, state, parent(), prune_all)
    [note] = [note for _, _, reason, note in scene.events if reason == Reason.TARGETS_LEFT_BEHIND]
    assert "left 1 target behind" in note
    assert not state.records
