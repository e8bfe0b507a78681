"""The check of the controller's own permissions at startup."""

from dataclasses import dataclass, field
from typing import Any, cast

import pytest

from copyhold.apis.meta import PARENT_EXTRA, Manifest
from copyhold.apis.problems import Forbidden
from copyhold.manager.app.preflight import check
from copyhold.manager.kube.interfaces import Cluster, Resource


@dataclass
class FakeCluster:
    """A fake cluster that answers or refuses a SelfSubjectAccessReview."""

    answer: Manifest | Forbidden
    asked: list[Manifest] = field(default_factory=list)

    async def create(self, resource: Resource, namespace: str, manifest: Manifest) -> Manifest:
        assert (resource.plural, namespace) == ("selfsubjectaccessreviews", "")
        self.asked.append(manifest["spec"])
        if isinstance(self.answer, Forbidden):
            raise self.answer
        return manifest | {"status": self.answer}


async def run_check(answer: Any) -> FakeCluster:
    """Run the check against a fake cluster with this answer, and return the cluster."""
    cluster = FakeCluster(answer)
    await check(cast(Cluster, cluster))
    return cluster


async def test_check_asks_for_cluster_wide_permission_to_impersonate_the_user_extra() -> None:
    [asked] = (await run_check({"allowed": True})).asked
    attributes = asked["resourceAttributes"]
    assert "namespace" not in attributes
    assert (attributes["verb"], attributes["resource"], attributes["subresource"]) == ("impersonate", "userextras", PARENT_EXTRA)


@pytest.mark.parametrize("status", [{"allowed": False}, {"allowed": False, "denied": True}, {}, None])
async def test_error_names_the_missing_permission_and_how_to_grant_it(status: Any) -> None:
    with pytest.raises(Forbidden, match=r"needs the verb impersonate on userextras/.* by a ClusterRoleBinding .*apply -k"):
        await run_check(status)


async def test_forbidden_access_review_does_not_block_the_start() -> None:
    assert len((await run_check(Forbidden("no"))).asked) == 1
