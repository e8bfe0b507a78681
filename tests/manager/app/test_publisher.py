"""The controller publishes its settings outside copyhold-system, and a user without any role reads them."""

from collections.abc import AsyncIterator, Iterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from unittest.mock import Mock

import pytest
from structlog.testing import capture_logs

from copyhold.apis.intent import Identity
from copyhold.apis.kind import EVERY
from copyhold.manager.app.publisher import PERIOD, RETRY, Publisher, settings_of
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.cli.plan.sources import PlanSources, ValuesFile
from copyhold.manager.cli.shared.outage import warn_of_outage
from copyhold.manager.client.overview.controller_health import check_can_start, read_health
from copyhold.manager.election.elector import NoElection
from copyhold.manager.election.group import ElectionGroup
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.published_settings import NAME, reader_roles
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import As
from copyhold.policy.account import Accounts, by_family
from copyhold.policy.chart_values import ChartValues
from copyhold.policy.defaults import MAX_TENANT_TARGETS
from copyhold.policy.published_settings import AFFECTED_KINDS
from copyhold.policy.settings import ControllerSettings, assumed_settings
from copyhold.policy.tenancy import TenantSource
from tests.realserver.access import Access
from tests.support.api import Api, ref
from tests.support.controller import endpoint
from tests.support.controller_rbac import FOLDER
from tests.support.embedded import EmbeddedServer
from tests.support.manifests import manifests_in

HOME = "elsewhere"
CONFIG_MAP = ref("v1", "ConfigMap", NAME, HOME)
BINDING = ref("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", NAME)
ACCOUNTS = Accounts(
    Identity(HOME, "a"), HOME, frozenset({Identity(HOME, "b")}), by_family(Identity(HOME, "c"), Identity(HOME, "d"))
)
OPTIONS = ControllerSettings(ACCOUNTS, families=EVERY, tenants=TenantSource.CAPSULE, max_tenant_targets=7)
SETTINGS = settings_of(OPTIONS.with_flags(max_template_steps=99, allow_chart_digest_mismatch=True))
OLDER = SETTINGS.model_copy(update={"version": "0.0.1"})


@pytest.fixture(scope="module")
def private() -> Iterator[Access]:
    with EmbeddedServer() as server:
        yield server.access


@pytest.fixture
def owner(private: Access) -> Iterator[Api]:
    """The administrator of a cluster that has the roles, but no settings yet."""
    with Api(private.url, private.ca, private.token) as api:
        for manifest in (ref("v1", "Namespace", HOME), *reader_roles(HOME)):
            api.apply(manifest, force=True).expect(200, 201)
        api.delete(CONFIG_MAP).expect(200, 404)
        yield api


@pytest.fixture
async def publisher(private: Access, owner: Api) -> AsyncIterator[Publisher]:
    client = Client(endpoint(private))
    yield Publisher(ApiCluster(client), HOME, SETTINGS)
    await client.close(1.0)


@pytest.fixture
async def user(private: Access, owner: Api) -> AsyncIterator[Viewer]:
    where = endpoint(private)
    viewer = Viewer(replace(where, credentials=As(where.credentials, "alice", ())), (), "")
    yield viewer
    await viewer.close()


def test_the_embedded_cluster_gets_the_shipped_roles() -> None:
    assert reader_roles("copyhold-system") == list(manifests_in((FOLDER / "role-settings.yaml").read_text()))


async def test_a_command_learns_every_setting(publisher: Publisher, user: Viewer, capsys: pytest.CaptureFixture[str]) -> None:
    await publisher.attempt()
    learned = (await PlanSources().with_settings_of(user.cluster)).controller
    assert learned.explicit == {*AFFECTED_KINDS, "namespace", "families"}
    assert settings_of(learned) == SETTINGS
    assert (learned.accounts, learned.families) == (ACCOUNTS, EVERY)
    assert (learned.max_tenant_targets, learned.max_template_steps) == (7, 99)
    assert capsys.readouterr().err == ""


async def test_a_command_learns_the_account_of_a_controller_that_may_not_watch_secrets(
    private: Access, owner: Api, publisher: Publisher, user: Viewer
) -> None:
    writer = ref(BINDING["apiVersion"], "RoleBinding", "writer", HOME) | {
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit"},
        "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "strict"}],
    }
    owner.apply(writer).expect(200, 201)
    where = endpoint(private)
    client = Client(replace(where, credentials=As(where.credentials, "strict", ())))
    learned = []
    for each in (replace(publisher, cluster=ApiCluster(client)), publisher):
        await each.attempt()
        learned.append((await PlanSources().with_settings_of(user.cluster)).controller.source_watcher)
    await client.close(1.0)
    assert learned == [Identity(HOME, "copyhold"), None]


async def test_the_console_finds_the_namespace_of_the_keys(user: Viewer) -> None:
    assert await user.find_keys_namespace() == HOME


async def test_another_version_is_a_warning(publisher: Publisher, user: Viewer, capsys: pytest.CaptureFixture[str]) -> None:
    await replace(publisher, settings=OLDER).attempt()
    assert (await PlanSources().with_settings_of(user.cluster)).controller.accounts == ACCOUNTS
    assert "the controller has 0.0.1" in capsys.readouterr().err


@pytest.mark.parametrize("has_binding", [True, False])
async def test_settings_in_a_tenants_namespace_are_ignored(
    owner: Api, user: Viewer, capsys: pytest.CaptureFixture[str], has_binding: bool
) -> None:
    forged = ref("v1", "ConfigMap", NAME, "copyhold-system") | {"data": {"all": SETTINGS.model_dump_json(by_alias=True)}}
    for manifest in (ref("v1", "Namespace", "copyhold-system"), forged, *reader_roles("copyhold-system")[2:]):
        owner.apply(manifest).expect(200, 201)
    if not has_binding:
        owner.delete(BINDING).expect(200)
    sources = PlanSources(controller=assumed_settings().with_flags(namespace="copyhold-system"))
    assert await sources.with_settings_of(user.cluster) == sources
    assert "note: the controller's settings are unknown" in capsys.readouterr().err


async def test_an_edit_is_reported_and_repaired(
    owner: Api, publisher: Publisher, user: Viewer, capsys: pytest.CaptureFixture[str]
) -> None:
    await publisher.attempt()
    before = owner.get(CONFIG_MAP).body["data"]
    owner.merge_patch(CONFIG_MAP, {"data": {"all": "{", "other": "x"}}).expect(200)
    assert await PlanSources().with_settings_of(user.cluster) == PlanSources(
        controller=assumed_settings().with_flags(namespace=HOME)
    )
    assert f"ConfigMap {HOME}/{NAME}: data.all is not valid" in capsys.readouterr().err
    await publisher.attempt()
    assert owner.get(CONFIG_MAP).body["data"] == before


async def test_only_the_elected_replica_publishes(owner: Api, publisher: Publisher) -> None:
    class Standby(NoElection):
        def holds(self, uid: str) -> bool:
            return False

    assert await replace(publisher, elector=Standby()).attempt() == RETRY
    owner.get(CONFIG_MAP).expect(404)


async def test_the_entry_of_another_controller_lasts_as_long_as_its_leases(owner: Api, publisher: Publisher) -> None:
    group = ElectionGroup("other")
    lease = ref("coordination.k8s.io/v1", "Lease", group.named("copyhold-shard-0"), HOME)
    lease["metadata"]["labels"] = group.labels
    renewed = f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%S.%f}Z"
    owner.create(lease | {"spec": {"holderIdentity": "a", "leaseDurationSeconds": 600, "renewTime": renewed}}).expect(201)
    await replace(publisher, group=group).attempt()
    await publisher.attempt()
    assert owner.get(CONFIG_MAP).body["data"].keys() == {"all", "other"}
    owner.delete(lease).expect(200)
    await publisher.attempt()
    assert owner.get(CONFIG_MAP).body["data"].keys() == {"all"}


async def test_a_failure_is_only_logged(owner: Api, publisher: Publisher, user: Viewer) -> None:
    with capture_logs() as lines:
        assert await replace(publisher, cluster=user.cluster).attempt() == PERIOD
        assert await replace(publisher, namespace="default").attempt() == PERIOD
        owner.delete(BINDING).expect(200)
        assert await publisher.attempt() == PERIOD
    assert [line["event"] for line in lines].count("settings not published") == 3


async def test_the_health_follows_the_settings_and_the_leases(owner: Api, publisher: Publisher, user: Viewer) -> None:
    now = datetime(2026, 1, 1, tzinfo=UTC)
    spec = {"holderIdentity": "a", "leaseDurationSeconds": 35, "renewTime": "2026-01-01T00:00:00.000000Z"}
    owner.apply(ref("coordination.k8s.io/v1", "Lease", "copyhold-shard-3", HOME) | {"spec": spec}, force=True).expect(200, 201)
    assert (await read_health(publisher.cluster, now)).health == "down"
    await publisher.attempt()
    assert (await read_health(publisher.cluster, now)).detail == "a single replica has no Leases"

    await replace(publisher, settings=SETTINGS.model_copy(update={"leases": True})).attempt()
    assert (await read_health(publisher.cluster, now)).health == "running"
    assert (await read_health(publisher.cluster, now + timedelta(days=36500))).health == "down"
    assert (await read_health(user.cluster, now)).health == "running"
    assert (await read_health(user.cluster, now + timedelta(minutes=2))).health == "down"

    role = reader_roles(HOME)[2]
    owner.apply(role | {"rules": role["rules"][:1]}, force=True).expect(200)
    hidden = await read_health(user.cluster, now)
    assert (hidden.health, hidden.version) == ("unknown", SETTINGS.version)


async def test_a_command_sends_no_refused_request_while_the_controller_runs(
    owner: Api, publisher: Publisher, user: Viewer, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A user may list neither Leases nor Pods, and `permit activity` would flag the attempts."""
    spec = {"holderIdentity": "a", "leaseDurationSeconds": 35, "renewTime": f"{datetime.now(UTC):%FT%T.%fZ}"}
    owner.apply(ref("coordination.k8s.io/v1", "Lease", "copyhold-shard-3", HOME) | {"spec": spec}, force=True).expect(200, 201)
    await replace(publisher, settings=SETTINGS.model_copy(update={"leases": True})).attempt()
    monkeypatch.setattr(user.cluster, "list", Mock(side_effect=AssertionError("refused")))
    await warn_of_outage(user.cluster, lambda: datetime.now(UTC))
    await check_can_start(user.cluster)


async def test_chart_values_replace_the_published_settings(publisher: Publisher, user: Viewer) -> None:
    await publisher.attempt()
    sources = PlanSources(values=ValuesFile("values.yaml", ChartValues(maxTemplateSteps=5)))
    settings = (await sources.with_settings_of(user.cluster)).settings
    assert (settings.max_template_steps, settings.max_tenant_targets) == (5, MAX_TENANT_TARGETS)
    assert settings.default_account == Identity(HOME, "distributor")
