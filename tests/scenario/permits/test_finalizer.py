"""Every way of deleting a permit revokes its access."""

from copyhold.apis.meta import FINALIZER
from tests.support.api import Manifest, ref
from tests.support.deletion import NoFinalizers, finalizers, replace, unguard
from tests.support.permits import Permits


def active(permits: Permits) -> tuple[Manifest, Manifest]:
    """An active permit, and its target."""
    permit = permits.asked(permits.template(defaultDuration="1h"))
    permits.approve(permit)
    return permits.reaches(permit, "Active"), ref("v1", "ConfigMap", "temporary", permits.home)


def test_a_replaced_permit_gets_its_finalizer_back_and_orphaning_revokes_it(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    permit, target = active(permits)
    replace(stage, permit)
    assert finalizers(stage, permit) == [FINALIZER]
    stage.api.delete(permit, propagation="Orphan").expect(200, 202)
    stage.gone(target)


def test_a_permit_that_is_deleted_before_its_finalizer_is_back_is_revoked(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.stopped_manager(permits=True)
    manager.wrap = cluster = NoFinalizers()
    stage.stack.enter_context(manager)
    permit, target = active(permits)
    unguard(stage, permit, cluster)
    stage.api.delete(permit, propagation="Orphan").expect(200, 202)
    stage.gone(target)
