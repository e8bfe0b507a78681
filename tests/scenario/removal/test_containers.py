"""A Namespace or a CRD stays while it contains a target that must stay."""

import pytest

from copyhold.apis.meta import MANAGED, ORPHANED
from tests.scenario.removal.manifests import (
    DISPOSABLE,
    ORPHAN,
    claim,
    confirm,
    deleted,
    exists,
    namespace,
    once,
    reports,
)
from tests.support.api import ref
from tests.support.stage import config_map, group

NOTHING = group(template="# nothing")


@pytest.fixture
def inside(stage):
    stage.manager(patience=0)
    return claim(namespace=stage.name("made"))


@pytest.mark.essential
def test_a_namespace_is_orphaned_with_its_orphan_claim(stage, inside):
    stage.delete(once(stage, "owner", group(namespace(stage), policy=DISPOSABLE), group(inside, policy=ORPHAN)))
    for target in (namespace(stage), inside):
        assert exists(stage, target)
        assert not stage.read(target)["metadata"].get("labels", {}).keys() & {MANAGED, ORPHANED}
    assert "ContainsOrphan" in [event.reason for event in stage.managers[0].told]
    stage.api.delete(namespace(stage)).expect(200)


@pytest.mark.e2e(but="orphaned")
@pytest.mark.parametrize("state", ["orphaned", "applied", "unapplied"])
def test_a_namespace_stays_for_the_orphan_claim_of_another_parent(stage, inside, state):
    owner = once(stage, "owner", group(namespace(stage), policy=DISPOSABLE))
    other = once(stage, "other", group(inside, policy={} if state == "unapplied" else ORPHAN))
    if state == "orphaned":
        stage.delete(other)
    if state == "unapplied":
        stage.managers[0].stop()
        stage.edit(other, resources=[group(inside, policy=ORPHAN)])
        stage.managers[0].serves = lambda name: name.startswith("owner")
        stage.managers[0].start()
    stage.delete(owner)
    assert exists(stage, namespace(stage))


@pytest.mark.e2e(but="confirm")
@pytest.mark.parametrize("remedy", ["confirm", "remove", "orphan"])
def test_a_namespace_waits_for_a_target_that_another_parent_renders(stage, inside, remedy):
    owner = once(stage, "owner", group(namespace(stage), policy=DISPOSABLE))
    other = once(stage, "other", group(inside, policy=DISPOSABLE))
    stage.edit(owner, resources=[NOTHING])
    reports(stage, owner, "Ready", f"/data of GlobalTenantResource {stage.name('other')}")
    assert exists(stage, namespace(stage))

    if remedy == "orphan":
        stage.ready(stage.edit(owner, resources=[group(namespace(stage), policy=ORPHAN)]))
        stage.delete(owner)
        assert exists(stage, namespace(stage))
        return
    if remedy == "confirm":
        confirm(stage, owner)
    else:
        stage.api.delete(other)
    deleted(stage, namespace(stage))


def test_a_namespace_waits_for_the_confirmation_of_its_claim(stage, inside):
    owner = once(stage, "owner", group(namespace(stage), policy=DISPOSABLE), group(inside))
    stage.edit(owner, resources=[NOTHING])
    reports(stage, owner, "ContentsPending", "/data")
    assert exists(stage, namespace(stage))
    confirm(stage, owner)
    deleted(stage, namespace(stage))


def test_configuration_that_follows_a_namespace_does_not_keep_it(stage, inside):
    owner = once(stage, "owner", group(namespace(stage), inside, policy=DISPOSABLE))
    stage.global_resource(
        "other", group(config_map("x"), namespaceNames={"include": [stage.name("made")]}), scope="AllNamespaces"
    )
    stage.there(config_map("x", namespace=stage.name("made")))
    stage.api.delete(owner)
    deleted(stage, namespace(stage))


@pytest.mark.e2e
@pytest.mark.usefixtures("inside")
def test_a_crd_stays_for_an_object_that_was_orphaned_earlier(stage):
    api_group = f"{stage.mark}.example.com"
    versions = [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]
    spec = {"group": api_group, "scope": "Namespaced", "names": {"kind": "Store", "plural": "stores"}, "versions": versions}
    crd = ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"stores.{api_group}") | {"spec": spec}
    stage.made.append(crd)
    store = ref(f"{api_group}/v1", "Store", "orders", stage.home)
    owner = once(stage, "owner", group(crd, policy=DISPOSABLE), group(store, policy=ORPHAN))
    stage.ready(stage.edit(owner, resources=[group(crd, policy=DISPOSABLE)]))
    stage.delete(owner)
    assert exists(stage, crd)
