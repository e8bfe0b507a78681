"""Runs the operator under kopf on an embedded cluster. It needs the packages copyhold, kopf, kubernetes and pytest."""

import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml
from kubernetes import client, config

from copyhold.testing import Cluster

HERE = Path(__file__).parent
DATABASES = ("shop.example.com", "v1", "default", "databases")
KOPF = [sys.executable, "-m", "kopf", "run", str(HERE / "database.py"), "--standalone", "--namespace", "default"]


@contextmanager
def operator() -> Iterator[None]:
    """Run the operator with the `$KUBECONFIG` that the fixture has set. It is killed without warning."""
    with subprocess.Popen(KOPF) as process:
        try:
            yield
        finally:
            process.kill()


def wait_for(condition: Callable[[], Any]) -> None:
    """Poll until the condition is true."""
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.1)


def test_the_life_of_a_database(copyhold_cluster: Cluster) -> None:
    """Create it, change it, shrink it while the operator is down, and delete it."""
    with config.new_client_from_config(str(copyhold_cluster.kubeconfig)) as api:
        core, apps, custom = client.CoreV1Api(api), client.AppsV1Api(api), client.CustomObjectsApi(api)
        crds = client.ApiextensionsV1Api(api)

        def status() -> dict[str, Any]:
            return custom.get_namespaced_custom_object(*DATABASES, "orders").get("status", {})

        def images() -> list[str]:
            return [each.spec.template.spec.containers[0].image for each in apps.list_namespaced_deployment("default").items]

        def services() -> list[Any]:
            return core.list_namespaced_service("default", field_selector="metadata.name=orders").items

        crd = crds.create_custom_resource_definition(yaml.safe_load((HERE / "crd.yaml").read_text()))
        wait_for(lambda: crds.read_custom_resource_definition(crd.metadata.name).status.accepted_names.kind)
        with operator():
            custom.create_namespaced_custom_object(*DATABASES, yaml.safe_load((HERE / "orders.yaml").read_text()))
            wait_for(lambda: status().get("endpoint") == "orders.default:5432")
            assert [item["kind"] for item in status()["processedItems"]] == ["Secret", "Service", "Deployment"]
            password = core.read_namespaced_secret("orders", "default").data

            custom.patch_namespaced_custom_object(*DATABASES, "orders", {"spec": {"version": "18"}})
            wait_for(lambda: images() == ["postgres:18"])

        custom.patch_namespaced_custom_object(*DATABASES, "orders", {"spec": {"expose": False}})
        with operator():
            wait_for(lambda: "endpoint" not in status())
            assert (services(), status()["conditions"][0]["status"]) == ([], "True")

            custom.delete_namespaced_custom_object(*DATABASES, "orders")
            wait_for(lambda: not custom.list_namespaced_custom_object(*DATABASES)["items"])
        assert images() == []
        assert core.read_namespaced_secret("orders", "default").data == password
