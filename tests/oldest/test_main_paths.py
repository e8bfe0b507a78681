"""The main paths of `copyhold run` on the oldest supported Kubernetes."""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

import copyhold
from copyhold.manager.transport.client import READ_TIMEOUT
from tests.oldest.assets import find
from tests.realserver.server import RealServer
from tests.support.api import eventually, ref
from tests.support.etcd_restore import check_restore
from tests.support.fail_safe import JOB_CONTROLLERS, check_fail_safe
from tests.support.library import Shop, define, definition
from tests.support.permit_requests import SERVING, granted, permit_namespace, phases, request_permit
from tests.support.policies import refused
from tests.support.process import Place, Replica, lasts
from tests.support.process import place as places
from tests.support.required_programs import found
from tests.support.stage import VERSION, Stage, config_map, group

pytestmark = pytest.mark.soak


@pytest.fixture(scope="module")
def place(pytestconfig: pytest.Config, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Place]:
    """That control plane, with Copyhold installed."""
    with RealServer(found(pytestconfig, find)) as server, places(server, tmp_path_factory.mktemp("oldest")) as prepared:
        yield prepared


@pytest.fixture(scope="module")
def replica(place: Place) -> Replica:
    """A replica that serves admission and holds all shards."""
    started = place.replica(*SERVING)
    started.ready()
    place.settled(started)
    return started


@pytest.mark.usefixtures("replica")
def test_targets_are_created_protected_updated_and_deleted(place: Place) -> None:
    tenant = place.tenant()
    first = place.namespace(tenant)
    parent = place.parent(tenant, group(config_map("settings", {"namespace": "{{ namespace.metadata.name }}"})))
    place.ready(parent)
    second = place.namespace(tenant)
    wanted = {f"{name}/settings": {"namespace": name} for name in (first, second)}
    eventually(lambda: {key: item["data"] for key, item in place.targets(parent).items()} == wanted)
    target = config_map("settings", namespace=first)
    eventually(lambda: refused(place.api.merge_patch(target, {"data": {"namespace": "x"}}, dryRun="All"), "copyhold-protection"))
    place.edit(parent, group(config_map("renamed")))
    eventually(lambda: set(place.targets(parent)) == {f"{first}/renamed", f"{second}/renamed"})
    place.remove(parent)


@pytest.mark.usefixtures("replica")
def test_the_library_finds_the_policy_that_protects_its_targets(place: Place) -> None:
    define(place.api, definition())
    access = place.server.access
    with closing(Shop(Stage(place.api, access), access, place.folder)) as shop:
        owner = shop.owner()
        result = shop.settled(owner, copyhold.Group("maps", [config_map("a")]))
        assert (result.ready, result.warnings) == (True, [])
        eventually(lambda: refused(shop.api.delete(shop.find("a"), dryRun="All"), "copyhold-protection"))
        assert shop.reconcile(shop.delete(owner)).finalized


@pytest.mark.usefixtures("replica")
def test_a_copy_follows_its_source_and_drift_is_repaired(place: Place) -> None:
    tenant = place.tenant()
    namespace = place.namespace(tenant)
    source = place.api.create(config_map("source", {"a": "1"}, place.home)).expect(201).body
    sources = [{"apiVersion": "v1", "kind": "ConfigMap", "namespace": place.home, "name": "source"}]
    parent = place.parent(tenant, group(namespacedItems=sources, policy={"protect": False}))
    copy = config_map("source", namespace=namespace)
    place.ready(parent)
    place.api.merge_patch(source, {"data": {"a": "2"}}).expect(200)
    eventually(lambda: place.api.get(copy).expect(200).body["data"] == {"a": "2"})
    place.api.delete(copy).expect(200)
    eventually(lambda: place.api.get(copy).expect(200).body["data"] == {"a": "2"})
    place.remove(parent)


@pytest.mark.usefixtures("replica")
def test_admission_refuses_a_parent_in_a_reserved_namespace(place: Place) -> None:
    parent = ref(VERSION, "TenantResource", "refused", "kube-system") | {"spec": {"resources": [{"template": "x"}]}}
    eventually(lambda: refused(place.api.create(parent, dryRun="All"), "copyhold-accounts"))


@pytest.mark.usefixtures("replica")
def test_a_permit_grants_access_and_ends(place: Place) -> None:
    namespace = permit_namespace(place, "10s")
    name = eventually(lambda: request_permit(place, namespace).expect(201)).body["metadata"]["name"]
    eventually(lambda: granted(place, namespace) == [name])
    eventually(lambda: phases(place, namespace) == {name: "Expired"}, timeout=30)
    assert granted(place, namespace) == []


def test_quiet_watches_are_not_reported(replica: Replica) -> None:
    """The client's read timeout passes on an idle watch if the server sends no bookmarks."""

    def quiet() -> None:
        assert replica.lines("watch interrupted") == []
        assert replica.probe("/readyz")[0] == 200

    lasts(READ_TIMEOUT + 15, quiet)


@pytest.mark.parametrize("overtaken", [False, True], ids=["resourceVersions are lower", "resourceVersions have caught up"])
def test_a_restore_of_etcd_is_noticed(pytestconfig: pytest.Config, tmp_path: Path, overtaken: bool) -> None:
    with RealServer(found(pytestconfig, find)) as server, places(server, tmp_path) as own:
        check_restore(own, server, overtaken=overtaken)


def test_kubernetes_ends_a_fail_safe_permit(pytestconfig: pytest.Config, tmp_path: Path) -> None:
    with RealServer(found(pytestconfig, find), controller_manager=JOB_CONTROLLERS) as server, places(server, tmp_path) as own:
        check_fail_safe(own)
