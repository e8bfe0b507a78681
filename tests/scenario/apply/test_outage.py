"""The commands say first that the controller is down, and wait only while it may start."""

import pytest

from copyhold.apis.problems import Unavailable
from copyhold.manager.cli.apply import wait
from copyhold.manager.cli.shared.outage import error_lines
from copyhold.manager.client.overview import controller_health
from copyhold.manager.client.overview.controller_health import ControllerHealth, Health
from copyhold.manager.kube.errors import RequestInfo, problem
from tests.scenario.apply.user import parent_of
from tests.support.api import ref

LABELS = {"app.kubernetes.io/name": "copyhold", "app.kubernetes.io/component": "manager"}


@pytest.fixture
def scale(stage, monkeypatch):
    """Creates the Deployment of a controller that holds no Lease."""

    async def published(_reader, _now, **_):
        return ControllerHealth(Health.DOWN, "no replica renews its Leases", "1", stage.home)

    monkeypatch.setattr(controller_health, "_read_published", published)
    monkeypatch.setattr(wait, "LONGEST_DELAY", wait.FIRST_DELAY)
    template = {"metadata": {"labels": LABELS}, "spec": {"containers": [{"name": "manager", "image": "copyhold"}]}}
    spec = {"selector": {"matchLabels": LABELS}, "template": template}
    deployment = ref("apps/v1", "Deployment", "copyhold", stage.home)
    return lambda replicas: stage.api.create(deployment | {"spec": spec | {"replicas": replicas}})


@pytest.mark.e2e
@pytest.mark.parametrize(("replicas", "end"), [(0, "stopped waiting"), (1, "no controller has answered in time")])
def test_apply_writes_and_waits_unless_the_controller_cannot_start(stage, admin, scale, replicas, end):
    scale(replicas)
    parent = parent_of(stage, stage.home, ref("v1", "ConfigMap", "settings"))
    output = admin.run(
        f"apply --yes --allow-exposed-service-account --allow-unlisted-service-account --timeout={1 if replicas else 30}",
        parent,
        code=1,
    )
    assert output.startswith("copyhold: warning: the controller is down")
    assert (end in output, "has 0 replicas" in output) == (True, replicas == 0)
    assert stage.there(parent)


def test_ignore_not_found_accepts_a_missing_parent(admin):
    assert "does not exist" in admin.run("delete gtr missing --yes", code=1)
    assert "does not exist" not in admin.run("delete gtr missing --ignore-not-found")


@pytest.mark.parametrize(
    ("webhook", "cause", "first"),
    [
        ("permits.copyhold.dev", "no endpoints available for service", "the controller is down"),
        ("permits.copyhold.dev", "context deadline exceeded", "the API server cannot reach the controller"),
        ("policy.example.org", "no endpoints available for service", "ResourcePermit a: Internal error"),
    ],
)
def test_only_a_webhook_of_copyhold_without_endpoints_proves_an_outage(webhook, cause, first):
    body = f'{{"kind": "Status", "message": "Internal error occurred: failed calling webhook \\"{webhook}\\": {cause}"}}'
    found = problem(RequestInfo("POST", "ResourcePermit a"), 500, body.encode())
    assert isinstance(found, Unavailable)
    assert error_lines(found)[0].startswith(first)
