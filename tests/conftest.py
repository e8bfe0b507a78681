"""Fixtures for all tests: one embedded cluster per process, a real control plane, and unique names.

A test that uses `server`, directly or through `api` or `stage`, runs once for each kind of server. Its markers decide which make
target runs each of them: see `tiers.py`.
"""

import gc
import os
import sys
import threading
from collections.abc import Callable, Generator, Iterator
from pathlib import Path

import pytest
from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers
from xdist.workermanage import WorkerController

import tests.support.frozen_values  # noqa: F401 - it must precede the first value class

# isort: split
from tests.realserver.access import Access
from tests.realserver.assets import find
from tests.realserver.shared import Shared
from tests.support.api import Api, Manifest, ref
from tests.support.controller_rbac import families_access, manager_access
from tests.support.crds import crds, family_crds
from tests.support.embedded import EmbeddedServer
from tests.support.logs import isolated
from tests.support.names import fresh
from tests.support.policies import family_policies, policies
from tests.support.rendering import Forwarder
from tests.support.required_programs import found
from tests.support.servers import REAL
from tests.support.tether import tie

pytest_plugins = ["tests.tiers"]

# Import these only here. pytest treats each further import as another fixture, and would install everything again.
__all__ = ["crds", "families_access", "family_crds", "family_policies", "manager_access", "policies"]

# The checkout is on the path. A patch of `policy.x` would change a second copy of `copyhold.policy.x`, so it has to fail.
sys.modules.update(dict.fromkeys(("apis", "policy", "manager")))

# Collecting tests allocates millions of objects that stay. At the default threshold the collector walks them again and again.
gc.set_threshold(50_000)
# For each control plane, helm and kubectl. At Go's default, the API server spends 30 % of its time on garbage.
os.environ.setdefault("GOGC", "400")

# Every run draws the same examples. Machines are shared and noisy, so Hypothesis asserts no time.
settings.register_profile(
    "copyhold", derandomize=True, database=None, deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
settings.load_profile("copyhold")
# `make test` draws fewer examples where a test names no number. `make soak` runs every property test again, with all examples.
settings.register_profile("quick", settings.default, max_examples=25)
# Hypothesis also draws literals from the modules that are imported at the moment, which depends on the tests that the worker
# ran before. It has no setting for that; `test_tiers.py` fails if this replacement stops working.
providers._get_local_constants = lambda: providers._local_constants

RUN = pytest.StashKey[Shared]()


def pytest_configure(config: pytest.Config) -> None:
    """Prepare a control plane for this process, or join the one that the xdist workers share."""
    given = getattr(config, "workerinput", {})
    if given:
        tie(given["run"])
    config.stash[RUN] = Shared(Path(given["shared"]), given["run"]) if "shared" in given else Shared.begin()


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: WorkerController) -> None:
    """Tell an xdist worker which run it belongs to. With `--dist loadfile`, workers share no control plane."""
    run = node.config.stash[RUN]
    node.workerinput["run"] = run.run
    if node.config.getoption("dist") != "loadfile":
        node.workerinput["shared"] = str(run.folder)


def pytest_unconfigure(config: pytest.Config) -> None:
    """Stop the control plane that this process owns."""
    if "shared" not in getattr(config, "workerinput", {}):
        config.stash[RUN].end()


def pytest_collection_finish() -> None:
    """Freeze the collected objects. They live as long as the process, and each garbage collection of them stops all threads."""
    gc.collect()
    gc.freeze()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol() -> Generator[None, object, object]:
    """Start each test with the same logging setup. Which test ran before it on a worker differs from run to run."""
    with isolated():
        return (yield)


@pytest.fixture(scope="module", autouse=True)
def _no_controller_is_left() -> Iterator[None]:
    """A controller that outlives its test file slows down all later tests of the worker, and logs into them."""
    yield
    assert [thread.name for thread in threading.enumerate() if thread.name.startswith("manager ")] == []


@pytest.fixture(scope="session", params=["embedded", REAL])
def server(request: pytest.FixtureRequest) -> Access:
    """Runs the test twice: with the embedded server and with the real one."""
    access: Access = request.getfixturevalue(request.param)
    return access


@pytest.fixture(scope="session")
def embedded() -> Iterator[Access]:
    """An embedded cluster that the tests of this process share."""
    with EmbeddedServer(plain=True) as running:
        yield running.access


@pytest.fixture(scope="session")
def kubectl(pytestconfig: pytest.Config) -> Path:
    """The program kubectl, found or built with those of the control plane."""
    return _found(pytestconfig) / "kubectl"


@pytest.fixture(scope="session")
def realserver(pytestconfig: pytest.Config) -> Access:
    """The run's real control plane; without its programs the test is skipped, and in CI it fails."""
    return pytestconfig.stash[RUN].join(lambda: _found(pytestconfig))


def _found(pytestconfig: pytest.Config) -> Path:
    """The programs of the control plane, which are built if necessary."""
    return found(pytestconfig, find)


@pytest.fixture(scope="session")
def admin(server: Access) -> Iterator[Api]:
    """The administrator's client of a server, shared by the whole session."""
    with Api(server.plain or server.url, server.ca, server.token) as api:
        yield api


@pytest.fixture
def api(admin: Api) -> Api:
    """The administrator's client. A test may use it for anything that affects only its own objects."""
    return admin


@pytest.fixture
def shared_workers(monkeypatch: pytest.MonkeyPatch) -> None:
    """Commands in this process use the shared render workers. Starting a worker takes longer than most plans."""
    monkeypatch.setattr("copyhold.manager.render.pool.Dispatcher", Forwarder)


@pytest.fixture
def unique() -> Callable[[str], str]:
    """Make a unique name from a readable prefix: `unique("policy")`."""
    return fresh


@pytest.fixture
def temporary(api: Api) -> Iterator[Callable[[Manifest], Manifest]]:
    """Create an object that is deleted after the test. Use it for cluster-scoped objects."""
    made: list[Manifest] = []

    def create(manifest: Manifest) -> Manifest:
        body: Manifest = api.create(manifest).expect(201).body
        made.append(body)
        return body

    yield create
    for manifest in reversed(made):
        api.delete(manifest).expect(200, 202, 404)


@pytest.fixture
def namespace(api: Api) -> Iterator[str]:
    """A new namespace. Its deletion starts after the test and is not waited for."""
    manifest = ref("v1", "Namespace", fresh("test"))
    api.create(manifest).expect(201)
    yield manifest["metadata"]["name"]
    api.delete(manifest).expect(200, 202, 404)
