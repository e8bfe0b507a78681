"""Every example works with the output of `copyhold rbac` instead of its own RBAC, under a controller with the shipped RBAC."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest

from copyhold.apis.meta import Manifest, Ref
from copyhold.manager.app import inprocess
from copyhold.manager.app.inprocess import Wiring
from copyhold.manager.app.local_webhook import LocalWebhook, serve_webhook
from copyhold.manager.cli.test import runner
from copyhold.manager.cli.test.runner import ExampleOptions, run
from copyhold.manager.client.examples.example import Example, example
from copyhold.manager.dryrun.files import parse
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.transport.client import Client
from tests.realserver.access import Access
from tests.support.api import Api, ref
from tests.support.chart_values import templates_as, values_flag
from tests.support.controller import endpoint
from tests.support.controller_rbac import FOLDER
from tests.support.docs.examples import FOLDERS, unhurried
from tests.support.printed_rbac import printed_rbac
from tests.support.timeouts import scaled

ESSENTIAL = ("pull-secret", "permit-pod-reader")
STEPS = {"rbac-account": 1}
"""How many steps run, if the later ones edit the hand-written role."""

OWN_SECRETS = ref("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy", "copyhold-controller-secrets") | {
    "spec": {"matchConditions": [{"name": "not-an-example", "expression": "!request.namespace.startsWith('copyhold-test-')"}]}
}
"""The controller of an example keeps its own Secrets in a namespace that the shipped policy does not know."""


def output_for(folder: Path) -> list[Manifest]:
    """The output for all manifests of the example that exist before its first step, or that a step applies."""
    read = example(folder)
    given = {Ref.of(each).key: each for each in (*(one for step in read.applied.values() for one in step), *read.setup.objects)}
    accounts = [f"{each.namespace}/{each.name}" for each in read.accounts.values()]
    objects = [each for each in given.values() if each["kind"] not in ("ServiceAccount", "ResourcePermit")]
    with TemporaryDirectory() as scratch:
        flags = [values_flag(Path(scratch), **templates_as(name)) for name in accounts[:1]]
        return printed_rbac(*flags, given=objects).objects


def with_printed_rbac(folder: Path) -> Example:
    """The example without the ServiceAccounts that are impersonated, and without them as subjects of its bindings."""
    read, printed = example(folder), output_for(folder)
    accounts = [subject for each in printed for subject in each.get("subjects", ())]
    cluster = [
        each | {"subjects": [one for one in each["subjects"] if one not in accounts]} if "subjects" in each else each
        for each in read.setup.cluster
    ]
    assert tuple(cluster) != read.setup.cluster
    dropped = [("ServiceAccount", each["namespace"], each["name"]) for each in accounts]
    kept = [each for each in cluster if each.get("subjects") != [] and Ref.of(each).key[1:] not in dropped]
    script = read.script.model_copy(update={"steps": read.script.steps[: STEPS.get(folder.name)]})
    return replace(read, setup=replace(read.setup, cluster=(*kept, *printed)), script=script)


@pytest.mark.parametrize(
    "folder",
    [
        pytest.param(
            each, id=each.name, marks=[pytest.mark.essential, pytest.mark.e2e] if each.name in ESSENTIAL else pytest.mark.soak
        )
        for each in FOLDERS
    ],
)
@pytest.mark.usefixtures("own_namespaces")
def test_an_example_needs_only_the_printed_rbac(
    server: Access, api: Api, families_access: Access, policies: object, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    @asynccontextmanager
    async def as_administrator(webhook: LocalWebhook, _cluster: ApiCluster, *others: Any) -> AsyncIterator[object]:
        """The shipped RBAC does not cover the name of an example's webhook. Its namespace gets the shipped Roles."""
        for _, manifest in parse("roles", (FOLDER / "role-namespace.yaml").read_text()):
            moved = manifest | {"metadata": manifest["metadata"] | {"namespace": webhook.namespace}}
            api.create(moved).expect(201, 409)
        api.apply(OWN_SECRETS, manager="examples").expect(200)
        client = Client(endpoint(server))
        try:
            async with serve_webhook(webhook, ApiCluster(client), *others) as permits:
                yield permits
        finally:
            await client.close(1.0)

    monkeypatch.setattr(inprocess, "serve_webhook", as_administrator)
    monkeypatch.setattr(runner, "Wiring", lambda _, *others, **given: Wiring(endpoint(families_access), *others, **given))
    for role in example(folder).setup.roles:
        api.create(role).expect(201, 409)
    result = asyncio.run(run(unhurried(with_printed_rbac(folder)), endpoint(server), ExampleOptions(leaving=scaled(75))))
    assert [f"{step.title}: {step.failure}" for step in result.steps if step.failure] == []
