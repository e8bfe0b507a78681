"""Finds or builds the programs that tests need, and skips a test if one is unavailable."""

import os
from collections.abc import Callable

import pytest

from tests.support.programs import Unavailable


def found[T](pytestconfig: pytest.Config, find: Callable[[], T]) -> T:
    """The result of `find`. If the program is unavailable, the test is skipped, or fails if CI is set."""
    if pytestconfig.getoption("tier") == "test":
        pytest.fail("`make test` needs only Python: give this test the marker `e2e`", pytrace=False)
    capture = pytestconfig.pluginmanager.getplugin("capturemanager")
    try:
        # A build takes minutes, so show its progress.
        with capture.global_and_fixture_disabled():
            return find()
    except Unavailable as error:
        missing = str(error)
    if os.environ.get("CI"):
        pytest.fail(missing, pytrace=False)
    pytest.skip(missing)
