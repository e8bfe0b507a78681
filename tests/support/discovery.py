"""The kinds that a shared server always serves. The API groups of other tests can appear and disappear at any time."""

from copyhold.policy.render.placement import NEEDED_VERBS
from tests.support.api import Api, Manifest
from tests.support.ownership import GROUP


def cluster_kinds(api: Api) -> list[tuple[str, str]]:
    """The apiVersion and kind of each manageable cluster-scoped kind of Kubernetes and of Copyhold."""
    groups = api.request("GET", "/apis").expect(200).body["groups"]
    versions = [group["preferredVersion"]["groupVersion"] for group in groups if _lasts(group["name"])]
    paths = {"v1": "/api/v1"} | {version: f"/apis/{version}" for version in versions}
    return [
        (version, resource["kind"])
        for version, path in paths.items()
        for resource in api.request("GET", path).expect(200).body["resources"]
        if not resource["namespaced"] and _can_be_managed(resource)
    ]


def _lasts(group: str) -> bool:
    return group == GROUP or group.endswith(".k8s.io") or "." not in group


def _can_be_managed(resource: Manifest) -> bool:
    return "/" not in resource["name"] and NEEDED_VERBS.issubset(resource["verbs"])
