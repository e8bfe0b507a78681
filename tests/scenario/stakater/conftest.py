"""Templates and their instances, with real impersonation and real RBAC, on both servers."""

from collections.abc import Iterator

import pytest

from tests.realserver.access import Access
from tests.support import templates
from tests.support.api import Api
from tests.support.chart_hosts import helm, helm4, serve, tls
from tests.support.templates import TemplateStage

__all__ = ["helm", "helm4", "serve", "tls"]


@pytest.fixture
def stage(api: Api, families_access: Access, family_policies: None) -> Iterator[TemplateStage]:
    """A stage for one test. `stage.manager()` serves all API groups on it."""
    yield from templates.stage(api, families_access)
