"""Velero's backups and restores of the targets of permits."""

import pytest
from structlog.testing import capture_logs

from copyhold.apis.meta import OVERRIDDEN_PREFIX
from copyhold.manager.admission.origin import NAME as ORIGIN
from tests.scenario.permits.actions import expire, given, target
from tests.support import velero
from tests.support.api import Manifest, ref
from tests.support.ownership import holders, manager_of, marks
from tests.support.permit.leftovers import HOUR, Search, backup, binding, search
from tests.support.permits import Permits, config_map
from tests.support.policies import refused
from tests.support.stage import group

__all__ = ["search"]


def without_exclusion(saved: Manifest) -> Manifest:
    """The target as release 0.3.0 wrote it."""
    labels = {key: value for key, value in saved["metadata"]["labels"].items() if key != velero.EXCLUDE}
    return saved | {"metadata": saved["metadata"] | {"labels": labels}}


@pytest.mark.e2e(but="True")
@pytest.mark.essential(only="True")
@pytest.mark.parametrize("protect", [True, False])
def test_a_restored_binding_is_revoked_at_once(permits: Permits, search: Search, protect: bool) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template("viewer", group(binding(permits), policy={"protect": protect}), **HOUR)
    _, saved = backup(permits, template, binding(permits))
    search.start(manager)
    velero.restore(stage.api, without_exclusion(saved))
    stage.gone(saved)


@pytest.mark.soak
@pytest.mark.parametrize(("policy", "kept"), [({"creation": "Merge"}, {"theirs"}), ({"deletion": "Orphan"}, {"for"})])
def test_a_backup_has_the_data_of_an_active_permit_but_not_its_access(
    permits: Permits, search: Search, policy: dict[str, str], kept: set[str]
) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    if "creation" in policy:
        stage.create(target(permits) | {"data": {"theirs": "1"}})
    permit = given(permits, permits.template("kept", config_map(**policy), group(binding(permits)), **HOUR))
    objects = velero.back_up(stage.api, permit, target(permits), binding(permits))
    assert [saved["kind"] for saved in objects] == ["ConfigMap", "ResourcePermit"]
    permits.patch(permit, phase="Expired").expect(200)
    stage.gone(permit)
    stage.delete(target(permits))

    search.start(manager)
    for saved in objects:
        velero.restore(stage.api, saved)
    assert set(stage.becomes(target(permits), lambda live: not marks(live))["data"]) == kept
    stage.gone(permit)
    stage.api.get(binding(permits)).expect(404)


@pytest.mark.soak
@pytest.mark.parametrize("protect", [True, False])
@pytest.mark.parametrize("earlier", [False, True], ids=["its own backup", "the backup of an earlier permit"])
def test_an_update_does_not_end_the_access_of_an_active_permit(
    permits: Permits, search: Search, protect: bool, earlier: bool
) -> None:
    stage = permits.stage
    manager = search.start(stage.manager(permits=True))
    template = permits.template("viewer", group(binding(permits), policy={"protect": protect}), keepFor="1h", **HOUR)
    permit = given(permits, template)
    saved = stage.read(binding(permits))
    if earlier:
        expire(permits, permit)
        permit = given(permits, template)

    velero.update(stage.api, without_exclusion(saved))
    stage.becomes(saved, lambda live: manager_of(permit) in holders(live) and len(marks(live)) == len(marks(saved)))
    manager.call(lambda controller: controller.leftovers.revoke(controller))
    assert stage.read(saved)["subjects"] == saved["subjects"]
    expire(permits, permit)
    stage.gone(saved)


@pytest.mark.e2e
@pytest.mark.parametrize("replaced", [False, True])
def test_a_restored_namespace_gets_its_labels_from_before_the_permit(permits: Permits, search: Search, replaced: bool) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    namespace = ref("v1", "Namespace", stage.name("debug"))
    namespace["metadata"]["labels"] = {"team": "solar"}
    if replaced:
        namespace["metadata"]["labels"]["pod-security.kubernetes.io/enforce"] = "baseline"
    before = stage.create(namespace)["metadata"]["labels"]
    wanted = ref("v1", "Namespace", stage.name("debug"))
    wanted["metadata"]["labels"] = {"team": "solar", "pod-security.kubernetes.io/enforce": "privileged"}
    _, saved = backup(
        permits,
        permits.global_template("debug", group(wanted, policy={"creation": "Merge", "force": replaced}), **HOUR),
        namespace,
    )
    stage.delete(namespace)
    stage.gone(namespace)

    velero.restore(stage.api, saved)
    search.start(manager)
    assert stage.becomes(namespace, lambda live: not marks(live))["metadata"]["labels"] == before


@pytest.mark.soak
def test_an_overwritten_object_loses_only_the_key_that_the_permit_added(permits: Permits, search: Search) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    stage.create(target(permits) | {"data": {"theirs": "1"}})
    permit, saved = backup(permits, permits.template("adds", config_map(creation="Merge", protect=False)), target(permits))

    velero.overwrite(stage.api, saved).expect(200)
    forged = {"metadata": {"annotations": {OVERRIDDEN_PREFIX + permit["metadata"]["uid"]: '[["",["f:data","f:theirs"],null]]'}}}
    refused(permits.as_(permits.bound("dana", "admin")).merge_patch(saved, forged), ORIGIN)
    manager.clock.forward(minutes=1)
    search.start(manager)
    released = stage.becomes(saved, lambda live: not marks(live))
    assert released["data"] == {"theirs": "1"}
    assert not holders(released)


@pytest.mark.e2e
def test_a_restore_causes_one_warning_about_the_kinds_that_cannot_be_searched(permits: Permits) -> None:
    stage = permits.stage
    stage.made.append(velero.restore(stage.api, ref("v1", "Namespace", stage.name("restored"))))
    manager = stage.manager(permits=True)
    with capture_logs() as lines:
        for _ in range(2):
            manager.call(lambda controller: controller.leftovers.search(controller))

    (warning,) = (line for line in lines if line["event"].startswith("kinds not searched"))
    assert "podtemplates" in warning["resources"]
    assert "configmaps" not in warning["resources"]
