"""A scene with the shipped roles, all admission rules and a controller for all API groups, on both servers."""

from collections.abc import Iterator

import pytest

from tests.realserver.access import Access
from tests.scenario.roles import scene as scenes
from tests.support import templates
from tests.support.api import Api
from tests.support.permits import PermitWebhook, serve_webhook


@pytest.fixture(scope="session")
def permit_webhook(manager_access: Access) -> Iterator[PermitWebhook]:
    with serve_webhook(manager_access) as made:
        yield made


@pytest.fixture
def stage(api: Api, families_access: Access, family_policies: None) -> Iterator[templates.TemplateStage]:
    yield from templates.stage(api, families_access)


@pytest.fixture
def scene(stage: templates.TemplateStage, permit_webhook: PermitWebhook) -> Iterator[scenes.Scene]:
    with scenes.scene(stage, permit_webhook) as made:
        yield made
