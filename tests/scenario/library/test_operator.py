"""`examples/operator` under real kopf: the example's own test, on each kind of server."""

import runpy
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
import yaml

from copyhold.testing import Cluster
from tests.realserver.access import Access
from tests.support.api import eventually, ref
from tests.support.embedded import beside
from tests.support.library import EXAMPLE, Shop, define
from tests.support.proxy import Proxy
from tests.support.tether import tethered


@pytest.fixture
def example() -> dict[str, Any]:
    """The names in the example's test. Its kopf ends with the test run."""
    names = runpy.run_path(str(EXAMPLE / "test_database.py"))
    names["KOPF"][:] = tethered(*names["KOPF"])
    return names


def test_the_example_has_fewer_than_60_lines() -> None:
    """It must fit on one screen."""
    assert len((EXAMPLE / "database.py").read_text().splitlines()) < 60


@pytest.mark.soak
def test_the_example_passes_its_test_with_the_fixture(example: dict[str, Any], copyhold_cluster: Cluster) -> None:
    example["test_the_life_of_a_database"](copyhold_cluster)


@pytest.mark.soak
def test_the_example_passes_its_test_on_the_real_server(
    example: dict[str, Any], realserver: Access, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The test uses the namespace `default`, so it gets a server of its own."""
    with beside(realserver) as own:
        kubeconfig = own.access.kubeconfig(tmp_path / "kubeconfig")
        monkeypatch.setenv("KUBECONFIG", str(kubeconfig))
        example["test_the_life_of_a_database"](Cluster(kubeconfig, own.access.url))


@pytest.mark.soak
def test_kopf_is_killed_between_two_targets(example: dict[str, Any], shop: Shop, monkeypatch: pytest.MonkeyPatch) -> None:
    """The Secret is created and the Deployment is not. The Database is deleted before kopf runs again."""
    define(shop.api, yaml.safe_load((EXAMPLE / "crd.yaml").read_text()))
    database = yaml.safe_load((EXAMPLE / "orders.yaml").read_text())
    database["metadata"]["namespace"] = example["KOPF"][-1] = shop.home
    with closing(Proxy(shop.access)) as proxy:
        config = yaml.safe_load(shop.kubeconfig.read_text())
        config["clusters"][0]["cluster"] = {"server": proxy.url}
        shop.kubeconfig.write_text(yaml.safe_dump(config))
        monkeypatch.setenv("KUBECONFIG", str(shop.kubeconfig))
        held = proxy.hold(lambda sent: sent.writes and "/deployments/" in sent.path)
        with example["operator"]():
            shop.api.create(database).expect(201)
            held.wait()
        assert shop.find("orders", "Secret") is not None
        assert shop.stage.read(database)["status"]["conditions"][0]["status"] == "Unknown"
        assert held.release().status == 201  # the request of the killed process still arrives
        shop.api.delete(database).expect(200, 202)
        with example["operator"]():
            eventually(lambda: shop.api.get(database).expect(404), timeout=60)
    assert shop.api.get(ref("apps/v1", "Deployment", "orders", shop.home)).status == 404
    assert shop.find("orders", "Service") is None
    assert "labels" not in shop.find("orders", "Secret")["metadata"]


@pytest.mark.soak
def test_an_orphaning_deletion_under_kopf_keeps_the_targets(
    example: dict[str, Any], shop: Shop, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The handler gets the owner of the first event, which still has the finalizer `orphan`."""
    define(shop.api, yaml.safe_load((EXAMPLE / "crd.yaml").read_text()))
    orders, example["KOPF"][-1] = yaml.safe_load((EXAMPLE / "orders.yaml").read_text()), shop.home
    databases = [orders | {"metadata": {"name": f"orders-{number}", "namespace": shop.home}} for number in range(5)]
    monkeypatch.setenv("KUBECONFIG", str(shop.kubeconfig))
    with example["operator"]():
        for database in databases:
            shop.api.create(database).expect(201)
        for database in databases:
            shop.stage.becomes(database, lambda live: "endpoint" in live.get("status", {}), timeout=60)
        for database in databases:
            shop.api.delete(database, propagation="Orphan").expect(200, 202)
        for database in databases:
            shop.stage.gone(database, timeout=60)
    kept = shop.api.list("apps/v1", "Deployment", shop.home).body["items"]
    assert [each["metadata"].get("labels") for each in kept] == [None] * 5
