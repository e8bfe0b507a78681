"""The note on access that no search can find."""

import pytest

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.end.untraceable import untraceable_note


def grant(verb: str, resource: str, group: str = "") -> Manifest:
    return {"subject": "User/alice", "namespace": "shop", "verbs": [verb], "apiGroups": [group], "resources": [resource]}


@pytest.mark.parametrize(
    ("row", "actions"),
    [
        (grant("create", "serviceaccounts/token"), "created ServiceAccount tokens"),
        (grant("impersonate", "serviceaccounts"), "impersonated others"),
        (grant("impersonate:user-info", "users", "authentication.k8s.io"), "impersonated others"),
        (grant("patch", "deployments", "apps"), "used the credentials of Pods"),
        (grant("get", "pods/exec"), "used the credentials of Pods"),
        ({"subject": "*", "unresolved": "the role is missing"}, "used permissions that could not be determined"),
        (grant("*", "*", "*"), "created ServiceAccount tokens, impersonated others or used the credentials of Pods"),
    ],
)
def test_the_note_names_what_the_approved_and_the_added_grants_allow(row: Manifest, actions: str) -> None:
    note = f"Copyhold cannot check whether the holder has {actions}"
    assert untraceable_note({"grants": [row], "active": {"from": "2026-01-01T00:00:00Z"}}) == note
    assert untraceable_note({"active": {"addedGrants": [row]}}) == note


def test_a_permit_that_only_reads_or_has_not_started_has_no_note() -> None:
    assert not untraceable_note({"grants": [grant("get", "pods")], "active": {"from": "2026-01-01T00:00:00Z"}})
    assert not untraceable_note({"grants": [grant("*", "*", "*")]})
