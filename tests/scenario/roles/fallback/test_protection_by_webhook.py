"""Runs the attempts on protected objects against the fallback webhook."""

import pytest

from tests.scenario.roles.test_protection import *  # noqa: F403 - the same tests apply to the webhook

pytestmark = [pytest.mark.soak, pytest.mark.sampled(4)]
