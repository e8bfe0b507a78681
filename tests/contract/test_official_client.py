"""The official Python client can read the version and the discovery documents."""

from pathlib import Path

import pytest
from kubernetes import client, config, dynamic

from tests.realserver.access import Access
from tests.support.api import Api

pytestmark = pytest.mark.e2e


def test_the_version_has_the_fields_that_clients_require(server: Access, api: Api, tmp_path: Path) -> None:
    """The official client validates the response."""
    with config.new_client_from_config(str(server.kubeconfig(tmp_path / "config"))) as official:
        version = client.VersionApi(official).get_code()
    assert version.git_version.startswith(f"v{version.major}.{version.minor}.")
    served = api.request("GET", "/version").body
    assert (served["emulationMajor"], served["emulationMinor"]) == (version.major, version.minor)
    assert (served["minCompatibilityMajor"], served["minCompatibilityMinor"]) == (version.major, str(int(version.minor) - 1))


def test_the_official_client_discovers_kinds(server: Access, namespace: str, tmp_path: Path) -> None:
    with config.new_client_from_config(str(server.kubeconfig(tmp_path / "config"))) as official:
        resources = dynamic.DynamicClient(official, cache_file=str(tmp_path / "cache")).resources
        assert resources.get(api_version="v1", kind="Namespace").get(namespace).metadata.name == namespace
        assert resources.get(api_version="apps/v1", kind="Deployment").get(namespace=namespace).items == []
        assert client.CoreApi(official).get_api_versions().versions == ["v1"]
        assert "apps" in [group.name for group in client.ApisApi(official).get_api_versions().groups]
        assert "deployments" in [each.name for each in client.AppsV1Api(official).get_api_resources().resources]
