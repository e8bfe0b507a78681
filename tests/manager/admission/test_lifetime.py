"""After any kind of removal of Copyhold, its admission policies and webhooks no longer refuse requests for other objects."""

from contextlib import suppress
from functools import partial
from pathlib import Path

import pytest

from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, kinds
from copyhold.apis.meta import GROUP
from copyhold.manager.admission.policies import API_VERSION, BINDING, MUTATING, POLICY, SELECTOR, VALIDATING
from copyhold.manager.admission.sync import policies
from copyhold.manager.admission.webhooks import Url, WebhookScope, WebhookSelection, configuration, webhook
from copyhold.manager.stakater.webhook_configurations import configurations
from tests.realserver.access import Access
from tests.support.api import Api, eventually, ref
from tests.support.controller_rbac import NAMESPACE
from tests.support.embedded import beside
from tests.support.exchange import Broken
from tests.support.manager.admission_outage import PARTS, developer
from tests.support.permit_requests import SERVING
from tests.support.process import Replica, install
from tests.support.process import place as places

OUTWARD = {
    "copyhold-accounts-namespace",
    "copyhold-tenants",
    "copyhold-tenant-label",
    "copyhold-permit-accounts",
    "copyhold-template-accounts",
}


def test_every_policy_for_unlabelled_built_in_objects_is_deleted_with_a_crd() -> None:
    """A new policy for a built-in kind needs a label or `crd`."""
    groups = {GROUP, *(kind.group for kind in kinds(EVERY))}
    every = policies(manager_namespace=NAMESPACE, families=EVERY)
    outward = {one.name for one in every if not one.label and any(not groups.issuperset(rule.groups) for rule in one.rules)}
    assert outward == {one.name for one in every if one.crd} == OUTWARD


def test_only_the_permit_webhook_still_fails_closed_after_a_removal() -> None:
    """A permit must never be stored without its webhook."""
    asked = WebhookSelection(more=partial(configurations, frozenset({Family.V1, Family.V2})))
    hooks = [hook for one in asked.manifests(Url("127.0.0.1", 1), "", WebhookScope(installed="here")) for hook in one["webhooks"]]
    closed = [hook for hook in hooks if hook["failurePolicy"] == "Fail"]
    assert [hook["name"] for hook in closed if hook["matchConditions"][-1]["expression"] != "here"] == ["permits.copyhold.dev"]


def names(api: Api, *admission: str) -> set[str]:
    """The names of the controller's objects of these kinds."""
    lists = (api.list(API_VERSION, kind, labelSelector=SELECTOR).expect(200).body for kind in admission)
    return {item["metadata"]["name"] for found in lists for item in found["items"]}


@pytest.mark.soak
@pytest.mark.parametrize(("part", "running"), [("CRDs", True), ("CRDs", False), ("roles", False), ("namespace", True)])
def test_no_request_is_refused_after_a_removal_and_a_restart(server: Access, tmp_path: Path, part: str, running: bool) -> None:
    """A policy with parameters refuses everything while the API server does not know their kind."""
    with beside(server) as own, places(own, tmp_path) as place:
        api, user, replica = place.api, developer(place.api), place.replica(*SERVING)
        place.settled(replica)
        before = names(api, BINDING)
        if not running:
            replica.kill()
        if part == "namespace":
            delete_namespace_with_pod(api, replica)
        else:
            for each in PARTS[part]:
                api.delete(each).expect(200)
        if part == "CRDs":
            eventually(lambda: not names(api, POLICY, MUTATING, VALIDATING))  # a binding without its policy has no effect
        else:
            eventually(lambda: names(api, BINDING) == before - OUTWARD)
        own.restart("kube-apiserver")
        eventually(lambda: is_ready(api), timeout=60)
        user.create(ref("v1", "Namespace", "shop")).expect(201)
        user.delete(user.create(ref("v1", "ServiceAccount", "app", "shop")).expect(201).body).expect(200)


def delete_namespace_with_pod(api: Api, replica: Replica) -> None:
    """End the replica before its namespace disappears, as the kubelet does. A finalizer stands in for the Pod.

    The API server accepts a deleted ServiceAccount's token for some seconds, so a surviving replica would recreate the bindings.
    The finalizer is on the ServiceAccount, because the embedded cluster would reject the token before the replica has reacted.
    """
    account = ref("v1", "ServiceAccount", "copyhold", NAMESPACE)
    api.merge_patch(account, {"metadata": {"finalizers": ["tests.example/running"]}}).expect(200)
    api.delete(ref("v1", "Namespace", NAMESPACE)).expect(200)
    for name in OUTWARD:
        binding = ref(API_VERSION, BINDING, name)
        eventually(lambda binding=binding: api.get(binding).body["metadata"]["ownerReferences"][0]["kind"] == "Namespace")
    replica.kill()
    api.merge_patch(account, {"metadata": {"finalizers": None}}).expect(200)


def is_ready(api: Api) -> bool:
    """Whether the API server has started."""
    with suppress(Broken):  # it does not listen yet
        return api.request("GET", "/readyz").status == 200
    return False


@pytest.mark.soak
@pytest.mark.parametrize("part", ["CRDs", "roles"])
def test_the_policies_return_if_a_deleted_part_is_applied_again(server: Access, tmp_path: Path, part: str) -> None:
    with beside(server) as own, places(own, tmp_path) as place:
        place.settled(place.replica(*SERVING))
        before = names(place.api, BINDING)
        for each in PARTS[part]:
            place.api.delete(each).expect(200)
            eventually(lambda each=each: place.api.get(each).expect(404))
        eventually(lambda: not names(place.api, BINDING) & OUTWARD)
        install(place.api)
        eventually(lambda: names(place.api, BINDING) == names(place.api, POLICY) == before, timeout=60)


@pytest.mark.e2e
def test_the_webhooks_that_replaced_the_policies_in_0_7_0_are_deleted(server: Access, tmp_path: Path) -> None:
    """They remain if Kubernetes 1.29 was upgraded while the controller ran, and would refuse requests for ever."""
    rule = {"apiGroups": [""], "apiVersions": ["*"], "operations": ["CREATE"], "resources": ["namespaces"]}
    hook = webhook(Url("127.0.0.1", 1), "", "/policies/copyhold-tenants", f"tenants.policies.{GROUP}", seconds=1, failure="Fail")
    left = configuration(VALIDATING, "copyhold-policies", [hook | {"rules": [rule], "sideEffects": "None"}], WebhookScope())
    with beside(server) as own, places(own, tmp_path) as place:
        user, namespace = developer(place.api), ref("v1", "Namespace", "shop")
        place.api.create(left).expect(201)
        eventually(lambda: user.create(namespace, dryRun="All").expect(500))
        place.replica(*SERVING).ready()
        place.api.get(left).expect(404)
        eventually(lambda: user.create(namespace).expect(201), timeout=60)
