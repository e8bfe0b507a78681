"""The fixture `installation`: one control plane for each module, with the chart's default values and its controller."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.deploy.installation import Installation
from tests.support.docs.production import production_cluster
from tests.support.helm import Helm


@pytest.fixture(scope="module")
def installation(kubectl: Path, helm: Helm, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Installation]:
    """The tests of a module share it, so each needs names of its own."""
    folder = tmp_path_factory.mktemp("defaults")
    with production_cluster(kubectl, helm, folder) as access, Installation.of(access, folder) as made:
        yield made
