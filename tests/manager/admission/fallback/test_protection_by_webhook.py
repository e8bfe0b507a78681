"""Runs the tests of the protection policy against the fallback webhook."""

import pytest

from tests.manager.admission.test_protection import *  # noqa: F403 - the policy's tests also apply to the webhook

pytestmark = pytest.mark.e2e
