"""What tests of the deployment share: the program helm, and the chart as it renders."""

import pytest

from tests.helm.assets import find
from tests.support.helm import Helm
from tests.support.required_programs import found


@pytest.fixture(scope="session")
def helm(pytestconfig: pytest.Config, tmp_path_factory: pytest.TempPathFactory) -> Helm:
    """The program, found or built; without it the test is skipped, and in CI it fails."""
    return Helm(found(pytestconfig, find), tmp_path_factory.mktemp("helm"))
