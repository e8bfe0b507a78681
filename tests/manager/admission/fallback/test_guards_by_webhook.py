"""Runs the tests of the ServiceAccount, Tenant and inventory policies against the fallback webhook."""

import pytest

from tests.manager.admission.test_guards import *  # noqa: F403 - the policy's tests also apply to the webhook

pytestmark = pytest.mark.soak
