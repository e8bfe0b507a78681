"""The fixture for tests of the admission policies."""

from collections.abc import Iterator

import pytest

from copyhold.apis.meta import Manifest
from tests.manager.admission.actors import Bench
from tests.support.api import Api


@pytest.fixture(scope="module")
def bench(admin: Api, policies: tuple[Manifest, ...]) -> Iterator[Bench]:
    """One namespace for the tests of a module. Each test creates its own objects in it."""
    bench = Bench.build(admin)
    yield bench
    bench.clear()
