"""Runs the attempts of each role against the fallback webhook."""

import pytest

from tests.scenario.roles.test_cannot import test_role_cannot

__all__ = ["test_role_cannot"]

pytestmark = pytest.mark.e2e
