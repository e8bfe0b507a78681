"""A requester whom no RBAC binding allows may be allowed by another authorizer, as on GKE, EKS and AKS."""

from collections.abc import Callable
from dataclasses import dataclass

import pytest

from copyhold.apis.meta import Manifest
from copyhold.manager.kube.interfaces import Listing
from copyhold.manager.permits.webhook.lookups import Lookups
from copyhold.policy.permits.status.errors import Refused
from tests.policy.permits.build import permit

LOGIN = {"username": "alice", "groups": ["dev"], "extra": {"oid": ["1"]}}


@dataclass
class Authorizer:
    """A cluster without RBAC objects, whose SubjectAccessReviews `decide` answers."""

    decide: Callable[[Manifest], Manifest]

    async def list(self, *_: object) -> Listing:
        return Listing([], "1")

    async def create(self, _resource: object, _namespace: str, review: Manifest) -> Manifest:
        """The answered review."""
        return review | {"status": self.decide(review["spec"])}


@pytest.mark.parametrize(
    ("decide", "external"),
    [(lambda spec: {"allowed": spec["user"] == "alice"}, False), (lambda spec: {"allowed": "extra" in spec}, True)],
    ids=["by name", "by an extra"],
)
async def test_a_request_is_marked_if_it_cannot_be_checked_again(decide: Callable[[Manifest], Manifest], external: bool) -> None:
    """The permit stores the name, the UID and the groups, but no extras."""
    assert await Lookups(Authorizer(decide)).is_external(permit(), LOGIN) == external


@pytest.mark.parametrize("answer", [{"allowed": False}, {"allowed": True, "reason": 'RBAC: allowed by RoleBinding "gone"'}])
async def test_a_binding_that_was_deleted_during_the_request_does_not_count(answer: Manifest) -> None:
    """The permit must not be marked, because it would then start without a check."""
    with pytest.raises(Refused, match="may not request permits"):
        await Lookups(Authorizer(lambda _: answer)).is_external(permit(), LOGIN)
