"""The `helm` fixture of the deployment tests."""

import pytest

from tests.helm.assets import find
from tests.support.helm import Helm
from tests.support.required_programs import found


@pytest.fixture(scope="session")
def helm(pytestconfig: pytest.Config, tmp_path_factory: pytest.TempPathFactory) -> Helm:
    """The helm program. If it is unavailable, the test is skipped, or fails in CI."""
    return Helm(found(pytestconfig, find), tmp_path_factory.mktemp("helm"))
