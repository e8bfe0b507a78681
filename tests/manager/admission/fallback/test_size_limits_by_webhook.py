"""Runs the tests of the size limits against the fallback webhook."""

import pytest

from tests.manager.admission.test_size_limits import *  # noqa: F403 - the policy's tests also apply to the webhook

pytestmark = pytest.mark.e2e
