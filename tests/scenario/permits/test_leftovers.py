"""The targets of a permit that no longer exists are revoked at their end, and the permit is overdue until then."""

import pytest

from copyhold.apis.meta import ACCOUNT_PREFIX, ACTIVE_UNTIL_PREFIX, MANAGED, ORIGIN_PREFIX, PARENT_PREFIX, Ref
from copyhold.manager.admission.origin import NAME as ORIGIN
from copyhold.manager.controller.controller import Controller
from copyhold.manager.controller.gc import release
from copyhold.policy.ssa.payload import SERVER_SET
from copyhold.policy.ssa.permit_marks import permit_marks
from tests.scenario.permits.actions import MAPS, clerk, expire, given, strip, target
from tests.scenario.permits.tampering import without_bind
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import Sent
from tests.support.ownership import holders, manager_of, marks
from tests.support.permit.follow_ups import TERMS, overlap
from tests.support.permit.leftovers import HOUR, Search, backup, binding, force_away, search
from tests.support.permits import Permits, config_map
from tests.support.policies import refused
from tests.support.rbac import allowed
from tests.support.stage import RBAC, group
from tests.support.velero import restore_entries

__all__ = ["search"]


def saved(live: Manifest, *, origin: bool = True) -> Manifest:
    """An object as a backup has it. Earlier releases wrote no origin on the targets of permits."""
    metadata = {key: value for key, value in live["metadata"].items() if key not in SERVER_SET}
    annotations = {key: value for key, value in metadata["annotations"].items() if origin or not key.startswith(ORIGIN_PREFIX)}
    return live | {"metadata": metadata | {"annotations": annotations}}


@pytest.mark.parametrize(
    ("origin", "entries"),
    [
        pytest.param(True, False, marks=pytest.mark.essential, id="by kubectl"),
        pytest.param(True, True, marks=pytest.mark.soak, id="with managedFields"),
        pytest.param(False, False, marks=pytest.mark.soak, id="of an earlier release"),
        pytest.param(False, True, marks=pytest.mark.soak, id="of an earlier release, with managedFields"),
    ],
)
def test_a_restored_role_binding_is_deleted_at_once(permits: Permits, search: Search, origin: bool, entries: bool) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template("viewer", group(binding(permits), policy={"protect": False}), **HOUR)
    permit, live = backup(permits, template, binding(permits))
    stage.delete(ref("v1", "ServiceAccount", permits.account, permits.home))
    manager.stop()
    stage.api.create(saved(live, origin=origin)).expect(201)
    if entries:
        restore_entries(stage.api, live)
    search.start(manager)
    stage.gone(live)
    search.counts(permit, overdue=False)


@pytest.mark.e2e
@pytest.mark.parametrize("limited", [True, pytest.param(False, marks=pytest.mark.soak)], ids=["with an end", "protected, no end"])
def test_a_restored_target_of_an_ended_permit_is_deleted_at_once(permits: Permits, search: Search, limited: bool) -> None:
    """The permit was ended early and is still kept as a record, so the annotation on the target has a later end or none."""
    manager = permits.stage.manager(permits=True)
    target_group = group(binding(permits), policy={"protect": not limited})
    permit = given(
        permits, permits.template("viewer", target_group, keepFor="30d", **(HOUR if limited else {"maxDuration": "0s"}))
    )
    live = permits.stage.read(binding(permits))
    expire(permits, permit)
    search.start(manager)
    permits.stage.api.create(saved(live)).expect(201)
    permits.stage.gone(live)


@pytest.mark.soak
def test_the_protected_targets_of_a_permit_whose_finalizer_was_removed_are_deleted(permits: Permits, search: Search) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    permit = given(permits, permits.template("two", config_map(), group(binding(permits)), **HOUR))
    force_away(permits, manager, permit)
    search.start(manager).watches("", "ConfigMap")

    async def collect(controller: Controller) -> bool:
        resource = await controller.cluster.resource("v1", "ConfigMap")
        return await release(controller.cluster, resource, Ref.of(target(permits)).key, lambda _uid: False)

    assert not manager.call(collect)
    assert not [each for each in manager.sent if each.status == 403 and not each.writes], "only allowed kinds are listed"
    search.counts(permit)
    stage.read(binding(permits))
    manager.clock.forward(hours=1)
    stage.gone(target(permits))
    stage.gone(binding(permits))
    search.counts(permit, overdue=False)


@pytest.mark.soak
@pytest.mark.parametrize(("policy", "kept"), [({"creation": "Merge"}, {"theirs"}), ({"deletion": "Orphan"}, {"for"})])
def test_an_adopted_or_orphaned_leftover_is_not_deleted(
    permits: Permits, search: Search, policy: dict[str, str], kept: set[str]
) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    if "creation" in policy:
        stage.create(target(permits) | {"data": {"theirs": "1"}})
    force_away(permits, manager, given(permits, permits.template("kept", config_map(**policy), maxDuration="0s")))
    search.start(manager)
    assert set(stage.becomes(target(permits), lambda live: not marks(live))["data"]) == kept


@pytest.mark.soak
def test_a_leftover_that_an_existing_permit_continues_stays_until_that_permit_ends(permits: Permits, search: Search) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template("viewer", group(binding(permits)), **TERMS)
    first = given(permits, template)
    second = overlap(permits, manager, template, first)
    before = stage.read(binding(permits))
    force_away(permits, manager, first)
    manager.clock.forward(minutes=5)
    search.start(manager)
    after = stage.becomes(before, lambda live: holders(live) == {manager_of(second)})
    assert after["metadata"]["uid"] == before["metadata"]["uid"]
    expire(permits, second)
    stage.api.get(before).expect(404)


@pytest.mark.soak
@pytest.mark.parametrize("bind", [True, False], ids=["by the controller", "by the ServiceAccount"])
def test_a_leftover_binding_with_a_finalizer_is_emptied(permits: Permits, search: Search, bind: bool) -> None:
    """A terminating binding still grants access."""
    stage = permits.stage
    manager = stage.manager(permits=True)
    permit = given(permits, permits.template("viewer", group(binding(permits)), maxDuration="0s"))
    stage.api.merge_patch(binding(permits), {"metadata": {"finalizers": ["example.com/keep"]}}).expect(200)
    force_away(permits, manager, permit)
    if not bind:
        manager.wrap = without_bind
    search.start(manager)
    stage.becomes(binding(permits), lambda live: not live.get("subjects"))
    search.counts(permit)
    stage.api.merge_patch(binding(permits), {"metadata": {"finalizers": None}}).expect(200)
    search.counts(permit, overdue=False)


@pytest.mark.soak
def test_a_leftover_binding_that_cannot_be_emptied_reports_the_remedy(permits: Permits, search: Search) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    account = clerk(permits, {"apiGroups": [RBAC], "resources": ["rolebindings", "clusterroles"], "verbs": ["*"]})
    permit = given(
        permits, permits.template("viewer", group(binding(permits)), impersonation={"name": account.name}, maxDuration="0s")
    )
    stage.api.merge_patch(binding(permits), {"metadata": {"finalizers": ["example.com/keep"]}}).expect(200)
    force_away(permits, manager, permit)
    user = f"system:serviceaccount:{permits.home}:{account.name}"
    strip(permits, user)
    eventually(lambda: not allowed(stage.api, user, verb="get", group=RBAC, resource="rolebindings", namespace=permits.home))
    manager.wrap = without_bind
    search.start(manager)
    assert search.problem(manager).endswith(": remove the object's finalizers")
    stage.api.merge_patch(binding(permits), {"metadata": {"finalizers": None}}).expect(200)
    search.counts(permit, overdue=False)


@pytest.mark.soak
def test_a_leftover_that_cannot_be_deleted_stays_overdue(permits: Permits, search: Search) -> None:
    stage = permits.stage
    manager, account = stage.manager(permits=True), clerk(permits)
    permit = given(permits, permits.template(impersonation={"name": account.name}, maxDuration="0s"))
    force_away(permits, manager, permit)
    strip(permits, f"system:serviceaccount:{permits.home}:{account.name}")
    search.start(manager)
    path = f"/api/v1/namespaces/{permits.home}/configmaps/temporary"
    eventually(lambda: manager.sent.count(Sent("DELETE", path, 403)) >= 2)
    assert permit["metadata"]["uid"] in search.overdue
    assert search.problem(manager).endswith(": add the kind to the chart value permits.kinds, or delete the object")


@pytest.mark.soak
def test_metadata_that_was_copied_to_another_object_deletes_nothing(permits: Permits, search: Search) -> None:
    """An ordinary user may copy the metadata. The copy sorts before the restored binding, so it is processed first."""
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template("viewer", group(binding(permits), policy={"protect": False}))
    _, live = backup(permits, template, binding(permits))
    copy = saved(live)
    copy["metadata"]["name"] = "copy"
    permits.as_(permits.bound("dana", "admin")).create(copy).expect(201)
    stage.api.create(saved(live)).expect(201)
    search.start(manager)
    stage.gone(live)
    stage.api.get(copy).expect(200)


@pytest.mark.essential
def test_a_namespace_admin_can_neither_forge_nor_change_the_metadata_of_a_permit(permits: Permits) -> None:
    """Otherwise the controller would delete the object, impersonate the ServiceAccount, or accept the later end time."""
    stage = permits.stage
    stage.manager(permits=True)
    uid = given(permits, permits.template("open", config_map(protect=False), **HOUR))["metadata"]["uid"]
    admin, victim = permits.as_(permits.bound("dana", "admin")), stage.create(target(permits, "victim"))
    labels = {MANAGED: "true", f"{PARENT_PREFIX}f00d": "created"}
    account = {f"{ACCOUNT_PREFIX}f00d": f"system:serviceaccount:{permits.home}:{permits.account}"}
    end = account | {f"{ACTIVE_UNTIL_PREFIX}f00d": "2020-01-01T00:00:00Z"}
    origin = account | {f"{ORIGIN_PREFIX}f00d": f"ConfigMap./{permits.home}/victim created Object ResourcePermit/a/b"}
    for annotations in (end, origin):
        refused(admin.merge_patch(victim, {"metadata": {"labels": labels, "annotations": annotations}}), ORIGIN)
    applied = target(permits, "victim")
    applied["metadata"] |= {"labels": labels, "annotations": account}
    refused(admin.apply(applied, manager="copyhold.dev/resourcepermit/f00d"), ORIGIN)
    admin.merge_patch(victim, {"metadata": {"annotations": end}}).expect(200)  # without the label it means nothing
    refused(admin.merge_patch(victim, {"metadata": {"labels": labels}}), ORIGIN)
    for prefix, value in ((ACTIVE_UNTIL_PREFIX, "2099-01-01T00:00:00Z"), (ACCOUNT_PREFIX, "other"), (ORIGIN_PREFIX, None)):
        refused(admin.merge_patch(target(permits), {"metadata": {"annotations": {f"{prefix}{uid}": value}}}), ORIGIN)
    admin.merge_patch(target(permits), {"metadata": {"annotations": {"note": "allowed"}}}).expect(200)


@pytest.mark.soak
def test_a_system_component_cannot_copy_forged_metadata_onto_the_object_that_it_names(permits: Permits) -> None:
    """The Deployment controller takes the labels of a ReplicaSet from the pod template, and annotations from the Deployment."""
    stage = permits.stage
    user = f"system:serviceaccount:kube-system:{stage.name('copier')}"
    stage.grant_user(user, [MAPS], permits.home)
    forged = target(permits, "derived")
    forged["metadata"] |= {
        "labels": {MANAGED: "true", f"{PARENT_PREFIX}f00d": "created"},
        "annotations": {
            f"{ACCOUNT_PREFIX}f00d": "system:serviceaccount:a:b",
            f"{ACTIVE_UNTIL_PREFIX}f00d": "2020-01-01T00:00:00Z",
        },
    }
    refused(permits.as_(user).create(forged), ORIGIN)


@pytest.mark.soak
def test_adoption_removes_metadata_that_was_forged_on_an_unmanaged_object(permits: Permits) -> None:
    """Admission does not see the object until a parent labels it."""
    stage = permits.stage
    stage.manager(permits=True)
    forged = target(permits)
    forged["metadata"] |= {
        "labels": {f"{PARENT_PREFIX}f00d": "created"},
        "annotations": {
            f"{ACCOUNT_PREFIX}f00d": "system:serviceaccount:a:b",
            f"{ACTIVE_UNTIL_PREFIX}f00d": "2020-01-01T00:00:00Z",
        },
    }
    permits.as_(permits.bound("erin", "edit")).create(forged).expect(201)
    adopts = group(target(permits), policy={"creation": "Merge"})
    stage.ready(stage.global_resource("adopts", adopts, scope="None"))
    adopted = stage.read(forged)["metadata"]
    assert MANAGED in adopted["labels"]
    assert not list(permit_marks(Ref.of(forged).key, adopted))
