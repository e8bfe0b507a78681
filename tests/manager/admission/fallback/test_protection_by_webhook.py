"""Runs the tests of the protection policy against the fallback webhook."""

from tests.manager.admission.test_protection import *  # noqa: F403 - the policy's tests also apply to the webhook
