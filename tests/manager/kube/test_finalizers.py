"""A client that may patch a role, but not grant its rules, changes its finalizers."""

from dataclasses import replace
from functools import partial

import pytest

from copyhold.apis.meta import RBAC
from copyhold.apis.problems import Stale
from copyhold.manager.kube.finalizers import set_finalizers
from copyhold.manager.kube.resources import RBAC_RESOURCES
from tests.realserver.access import ADMIN
from tests.support.api import ref
from tests.support.manager.people import rule
from tests.support.manager.uninstall import within
from tests.support.rbac import bind
from tests.support.servers import REAL

FINALIZER = "example.com/keep"


@pytest.mark.essential
@pytest.mark.parametrize("server", [REAL], indirect=True)
def test_an_outdated_version_of_a_role_is_stale_and_not_forbidden(server, api, namespace):
    def role(name, *rules):
        return api.create(ref(f"{RBAC}/v1", "Role", name, namespace) | {"rules": list(rules)}).expect(201).body

    api.create(ref("v1", "ServiceAccount", "patcher", namespace)).expect(201)
    role("patcher", rule(RBAC, ["roles"], ["patch"]))
    subjects = [{"kind": "ServiceAccount", "name": "patcher", "namespace": namespace}]
    role_ref = {"apiGroup": RBAC, "kind": "Role", "name": "patcher"}
    bind(api, ref(f"{RBAC}/v1", "RoleBinding", "patcher", namespace) | {"roleRef": role_ref, "subjects": subjects})
    patcher = replace(server, tokens={ADMIN: server.account_token(namespace, "patcher")})

    def change(version, *, present):
        patch = partial(set_finalizers, resource=RBAC_RESOURCES["Role"], metadata=version["metadata"], names=[FINALIZER])
        within(patcher, partial(patch, present=present))
        return api.get(version).body

    outdated = role("reader", rule("", ["secrets"], ["get"]))
    current = api.merge_patch(outdated, {"metadata": {"labels": {"edited": "true"}}}).expect(200).body
    # The server checks for an escalation first, and counts the outdated resourceVersion of a merge patch as a change.
    pinned = {"resourceVersion": outdated["metadata"]["resourceVersion"], "finalizers": [FINALIZER]}
    api.as_user(f"system:serviceaccount:{namespace}:patcher").merge_patch(outdated, {"metadata": pinned}).expect(403)
    with pytest.raises(Stale):
        change(outdated, present=True)

    guarded = change(current, present=True)
    assert guarded["metadata"]["finalizers"] == [FINALIZER]
    assert "finalizers" not in change(guarded, present=False)["metadata"]
