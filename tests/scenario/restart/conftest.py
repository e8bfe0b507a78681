"""A controller with the shipped roles and admission policies."""

from dataclasses import replace

import pytest

from copyhold.manager.admission.sync import manifests as admission_policies
from tests.support import stage as stages
from tests.support.embedded import beside
from tests.support.policies import ALLOWED, MANAGER_NAMESPACE, canary, obeyed
from tests.support.process import place
from tests.support.rotation import install_restarter


@pytest.fixture(scope="module")
def installation(server, tmp_path_factory):
    with beside(server) as own, place(own, tmp_path_factory.mktemp("installation")) as prepared:
        install_restarter(prepared.api)
        for manifest in (*canary(), *admission_policies(manager_namespace=MANAGER_NAMESPACE, allowed=[ALLOWED])):
            prepared.api.apply(manifest).expect(201)
        obeyed(prepared.api)
        yield prepared


@pytest.fixture
def stage(installation):
    yield from stages.stage(installation.api, replace(installation.server.access, tokens={"admin": installation.manager}))
