"""Fixtures for a scene on an API server without ValidatingAdmissionPolicy, where the webhook enforces the policies.

Every fixture that depends on `server` is redefined here. Otherwise pytest would reuse the instance for the other server.
"""

import pytest

from tests.manager.admission.fallback.conftest import admin, crds, manager_access, policies, server, webhook
from tests.support.api import Manifest
from tests.support.controller_rbac import families_access
from tests.support.crds import family_crds
from tests.support.fallback import FallbackWebhook
from tests.support.permits import PermitWebhook

__all__ = ["admin", "crds", "families_access", "family_crds", "manager_access", "policies", "server", "webhook"]


@pytest.fixture(scope="session")
def family_policies(policies: tuple[Manifest, ...]) -> None:
    """The policies of Template Operator's API groups guard only statuses and `serviceAccountRef`, which no attempt writes."""


@pytest.fixture(scope="session")
def permit_webhook(webhook: FallbackWebhook) -> PermitWebhook:
    """One server answers for the policies and for permits, as in the controller."""
    return webhook.webhook
