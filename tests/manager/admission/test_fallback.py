"""Detection of API servers without ValidatingAdmissionPolicy, and the webhook configurations for them."""

import json
from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import cast

import pytest

from apis.kind import kinds
from apis.problems import Blocked
from manager.admission import fallback, webhooks
from manager.admission.policies import API_VERSION, MUTATING, VALIDATING
from manager.admission.sync import keep, policies, remove
from manager.admission.webhooks import NAME, Url, WebhookScope, WebhookSelection
from manager.app.connect import endpoint
from manager.client.install.installer import Installed, install
from manager.embedded.cluster import Embedded
from manager.kube.client import ApiCluster
from manager.transport.client import Client
from tests.support.api import Manifest
from tests.support.fallback import GROUP, UNSERVED

PLACE = Url("127.0.0.1", 1)
STANDING = policies(manager_namespace="copyhold-system")
OURS = f"{NAME}-policies"


@pytest.fixture
async def cluster() -> AsyncIterator[ApiCluster]:
    """A separate cluster without ValidatingAdmissionPolicy."""
    async with Embedded(unserved=[f"{plural}.{GROUP}" for plural in UNSERVED]) as running:
        client = Client(endpoint(running.url, running.ca, running.token))
        yield ApiCluster(client)
        await client.close(1.0)


async def names(cluster: ApiCluster, kind: str) -> list[str]:
    """The names of the webhook configurations of this kind."""
    listing = await cluster.list(await cluster.resource(API_VERSION, kind), metadata=True)
    return [each["metadata"]["name"] for each in listing.items]


async def test_policy_support_is_detected_by_discovery(cluster: ApiCluster) -> None:
    assert not await fallback.supports_policies(cluster)
    async with Embedded() as running:
        client = Client(endpoint(running.url, running.ca, running.token))
        assert await fallback.supports_policies(ApiCluster(client))
        await client.close(1.0)


async def test_crds_are_installed_without_policies(cluster: ApiCluster) -> None:
    assert await install(cluster, namespace="copyhold-system") == Installed(tuple(kind.crd_name for kind in kinds()))
    assert await keep(cluster, manager_namespace="copyhold-system") == ()


async def test_fallback_configuration_survives_a_shutdown_and_is_deleted_by_uninstall(cluster: ApiCluster) -> None:
    wanted = (f"{MUTATING}/{NAME}", f"{VALIDATING}/{NAME}", f"{VALIDATING}/{OURS}")
    assert await webhooks.keep(cluster, PLACE, "CA", asked=WebhookSelection(policies=STANDING)) == wanted
    assert await webhooks.keep(cluster, PLACE, "CA", asked=WebhookSelection(policies=STANDING)) == ()
    await webhooks.withdraw(cluster, PLACE)
    assert (await names(cluster, MUTATING), await names(cluster, VALIDATING)) == ([], [OURS])
    assert await remove(cluster) == (f"{VALIDATING}/{OURS}",)


async def test_fallback_configuration_is_deleted_after_an_upgrade_of_the_api_server(cluster: ApiCluster) -> None:
    """Otherwise, it would refuse requests during an outage that the policies allow."""
    await webhooks.keep(cluster, PLACE, "CA", asked=WebhookSelection(policies=STANDING))
    await webhooks.keep(cluster, PLACE, "CA")
    assert await names(cluster, VALIDATING) == [NAME]


def test_every_policy_has_a_webhook_that_fails_closed() -> None:
    made = webhooks.standing(STANDING, PLACE, "CA", WebhookScope("test", ("here",)))
    assert made["metadata"]["name"] == "test-policies"
    for policy, webhook in zip(STANDING, made["webhooks"], strict=True):
        matched = policy.manifests()[0]["spec"]["matchConstraints"]
        assert webhook["name"] == f"{policy.name}.policies.copyhold.dev"
        assert webhook["clientConfig"]["url"] == f"https://127.0.0.1:1/policies/{policy.name}"
        assert (webhook["failurePolicy"], webhook["sideEffects"]) == ("Fail", "None")
        assert webhook["objectSelector"] == matched["objectSelector"]
        assert webhook["rules"] == [rule | {"scope": "Namespaced"} for rule in matched["resourceRules"]]
        own = matched["namespaceSelector"].get("matchExpressions", [])
        here = WebhookScope("test", ("here",)).selector["matchExpressions"]
        assert webhook["namespaceSelector"] == {"matchExpressions": own + here}


# Versions


@dataclass(frozen=True, slots=True)
class Versioned:
    """A fake cluster that serves only /version."""

    answer: Manifest
    version = ApiCluster.version

    async def get_raw(self, path: str) -> bytes:
        assert path == "/version"
        return json.dumps(self.answer).encode()


async def check(version: Manifest, *, served: bool = True) -> None:
    """Run the startup check against a server of this version."""
    await fallback.check(cast(ApiCluster, Versioned(version)), served=served)


@pytest.mark.parametrize("minor", ["29", "29+", "30", "36"])
async def test_kubernetes_1_29_and_newer_is_accepted(minor: str) -> None:
    """Some providers add `+` to the minor version."""
    await check({"major": "1", "minor": minor})


@pytest.mark.parametrize("version", [{"major": "1", "minor": "28"}, {"major": "1", "minor": "9+"}, {}], ids=str)
async def test_older_kubernetes_is_refused_with_the_minimum_version(version: Manifest) -> None:
    """Its webhooks have no match conditions, so an outage of the controller would block allowed requests."""
    with pytest.raises(Blocked, match=r"use Kubernetes 1\.29 or newer"):
        await check(version)


async def test_check_fails_and_names_the_flags_if_no_webhook_is_served() -> None:
    with pytest.raises(Blocked, match="--admission-service or --admission-url"):
        await check({"major": "1", "minor": "29"}, served=False)
