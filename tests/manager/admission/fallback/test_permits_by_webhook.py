"""Runs the tests of the permit policies against the fallback webhook."""

import pytest

from tests.manager.admission.test_permit_policies import *  # noqa: F403 - the same tests apply to the webhook

pytestmark = pytest.mark.soak
