"""The webhook configurations on platforms that change them (AKS) or refuse them (GKE Autopilot)."""

from collections.abc import AsyncIterator
from functools import partial
from typing import Any

import pytest
from structlog.testing import capture_logs

from copyhold.apis.kind import EVERY
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Stale
from copyhold.apis.reasons import Reason
from copyhold.manager.admission import webhooks
from copyhold.manager.admission.policies import API_VERSION, MUTATING, VALIDATING
from copyhold.manager.admission.serve import REFUSED
from copyhold.manager.admission.webhooks import Url, WebhookScope, WebhookSelection
from copyhold.manager.app.connect import endpoint
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.stakater.webhook_configurations import configurations
from copyhold.manager.transport.client import Client
from copyhold.policy.kube.platform_selectors import AKS_DISABLED, AKS_MANAGER
from tests.realserver.access import Access
from tests.support.api import Api, ref
from tests.support.manager.admission_server import serve, until

PLACE = Url("127.0.0.1", 1)
NAME = "kubernetes.io/metadata.name"
AKS = [
    {"key": "control-plane", "operator": "DoesNotExist"},
    {"key": "control-plane", "operator": "NotIn", "values": ["true"]},
    {"key": "kubernetes.azure.com/managedby", "operator": "NotIn", "values": ["aks"]},
]
GKE = [{"key": NAME, "operator": "NotIn", "values": ["kube-system", "gke-gmp-system"]}]
TEAM = [{"key": "team", "operator": "NotIn", "values": ["a"]}]


@pytest.fixture
async def cluster(server: Access) -> AsyncIterator[ApiCluster]:
    """The administrator's client."""
    client = Client(endpoint(server.url, server.ca.read_text(), server.token))
    yield ApiCluster(client)
    await client.close(1.0)


@pytest.fixture
async def scope(cluster: ApiCluster, namespace: str) -> AsyncIterator[WebhookScope]:
    """Registered webhooks for the test's own namespace."""
    scope = WebhookScope(namespace, (namespace,))
    await webhooks.keep(cluster, PLACE, "CA", scope)
    yield scope
    await webhooks.withdraw(cluster, PLACE, scope)


def add(api: Api, scope: WebhookScope, expressions: list[Manifest], manager: str = "other") -> None:
    """Add expressions to the selector of the permit webhook."""
    live = api.get(ref(API_VERSION, MUTATING, scope.name)).expect(200).body
    live["webhooks"][0]["namespaceSelector"]["matchExpressions"] += expressions
    api.replace(live, fieldManager=manager).expect(200)


def added(api: Api, scope: WebhookScope) -> list[Manifest]:
    """The expressions after the scope's own."""
    (webhook,) = api.get(ref(API_VERSION, MUTATING, scope.name)).expect(200).body["webhooks"]
    own, *others = webhook["namespaceSelector"]["matchExpressions"]
    assert [own] == scope.selector["matchExpressions"]
    return others


@pytest.mark.parametrize(
    ("expressions", "manager", "kept"),
    [
        pytest.param(AKS, AKS_MANAGER, AKS, id="AKS"),
        pytest.param(TEAM, AKS_MANAGER, TEAM, id="a label that AKS adds later"),
        pytest.param(GKE, "other", GKE, id="GKE"),
        pytest.param(AKS + TEAM, "other", AKS, id="a user's exclusion beside those of AKS"),
        pytest.param([{"key": NAME, "operator": "NotIn", "values": ["kube-system", "shop"]}], "other", [], id="a user namespace"),
        pytest.param([{"key": "control-plane", "operator": "Exists"}], AKS_MANAGER, [], id="not an exclusion"),
        pytest.param([{"key": NAME, "operator": "DoesNotExist"}], AKS_MANAGER, [], id="every namespace"),
    ],
)
async def test_only_the_exclusions_of_a_platform_are_kept(
    api: Api, cluster: ApiCluster, scope: WebhookScope, expressions: list[Manifest], manager: str, kept: list[Manifest]
) -> None:
    add(api, scope, expressions, manager)
    assert bool(await webhooks.keep(cluster, PLACE, "CA", scope)) is (kept != expressions)
    assert await webhooks.keep(cluster, PLACE, "new CA", scope)
    assert added(api, scope) == kept
    assert not await webhooks.keep(cluster, PLACE, "new CA", scope)


async def test_the_exclusions_are_removed_when_the_enforcer_is_disabled(
    api: Api, cluster: ApiCluster, scope: WebhookScope
) -> None:
    """The administrator's annotation stays."""
    add(api, scope, AKS, AKS_MANAGER)
    name = ref(API_VERSION, MUTATING, scope.name)
    api.merge_patch(name, {"metadata": {"annotations": {AKS_DISABLED: "true"}}}).expect(200)
    await webhooks.keep(cluster, PLACE, "CA", scope)
    assert added(api, scope) == []
    assert AKS_DISABLED in api.get(name).body["metadata"]["annotations"]


async def test_conflict_with_a_write_of_the_platform_is_retried(
    api: Api, cluster: ApiCluster, scope: WebhookScope, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The conflict would otherwise end the controller while it starts."""
    replace = cluster.replace

    async def overtaken(*arguments: Any) -> None:
        monkeypatch.undo()
        add(api, scope, AKS, AKS_MANAGER)
        with pytest.raises(Stale) as conflict:
            await replace(*arguments)
        raise conflict.value

    monkeypatch.setattr(cluster, "replace", overtaken)
    assert await webhooks.keep(cluster, PLACE, "new CA", scope)
    assert added(api, scope) == AKS


async def test_only_the_strict_webhook_may_be_refused(
    api: Api, cluster: ApiCluster, namespace: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The other webhooks are registered, and the strict one follows when the cluster accepts it."""
    apply, strict = cluster.apply, f"{namespace}-stakater-v2"
    denied = {strict}

    async def refusing(resource: Any, space: str, name: str, *arguments: Any, **options: Any) -> Any:
        if name in denied:
            raise Blocked(Reason.REFUSED, "denied by the platform")
        return await apply(resource, space, name, *arguments, **options)

    async def registered() -> bool:
        return not unregistered

    monkeypatch.setattr(cluster, "apply", refusing)
    unregistered: set[str] = set()
    options = {"reach": WebhookScope(namespace, (namespace,)), "asked": WebhookSelection(more=partial(configurations, EVERY))}
    with capture_logs() as lines:
        async with serve(cluster, holds=True, unregistered=unregistered, **options):
            assert unregistered == {strict}
            api.get(ref(API_VERSION, VALIDATING, f"{namespace}-stakater-v1")).expect(200)
            denied.clear()
            await until(registered)
            api.get(ref(API_VERSION, VALIDATING, strict)).expect(200)
    assert [line["name"] for line in lines if line["event"] == REFUSED] == [strict]
    denied.add(namespace)
    with pytest.raises(Blocked, match="denied by the platform"):
        async with serve(cluster, holds=True, **options):
            pass
