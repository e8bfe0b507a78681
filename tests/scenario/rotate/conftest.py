"""The command line of an administrator."""

from functools import partial

import pytest

from tests.support.passwords import run


@pytest.fixture
def user(server, tmp_path):
    return partial(run, server.kubeconfig(tmp_path / "user"))
