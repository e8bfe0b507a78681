"""The pytest plugin that divides the tests between `make test` and the areas of `make soak`.

A test belongs to `make soak` if it has the marker `soak`. It gets that marker here if it needs the Go template oracle, or if it
runs on the real API server and is not marked `essential`. Every other test belongs to `make test`.
"""

import re
from fnmatch import fnmatch
from pathlib import Path

import pytest
from xdist.scheduler import LoadFileScheduling

TESTS = Path(__file__).parent

AREAS = {
    "faults": ("scenario/test_random_faults.py", "scenario/test_proxied.py"),
    "oldest": ("oldest/*",),
    "leases": (
        "*/test_lease.py",
        "*/test_replicas.py",
        "*/test_slow_cluster.py",
        "scenario/test_process.py",
        "policy/election/test_leases.py",
    ),
    "library": ("*/library/*",),
    "permits": ("*/permits/*", "manager/cli/permit/*", "manager/app/test_replica_permits.py"),
    "charts": ("manager/render/helm/*", "*/test_charts.py", "*_helm_charts.py"),
    "render": ("manager/render/*",),
    "templates": ("*/stakater/*",),
    "admission": ("manager/admission/*",),
    "cel": ("policy/cel/*", "contract/test_cel_*"),
    "embedded": ("contract/*", "realserver/*"),
    "deploy": ("deploy/*", "apis/*", "compatibility/*"),
    "docs": ("docs/*", "examples/*", "manager/examples/*"),
    "reconcile": ("*",),
}
"""Patterns for the paths below `tests/`. A file belongs to the first area that matches."""

REAL = re.compile(r"[\[-]real[\]-]")
"""The ID of the parameter `server` in the name of a test that runs on the real server."""


def area(path: str) -> str:
    """The area of a test file, given by its path below `tests/`."""
    return next(name for name, patterns in AREAS.items() if any(fnmatch(path, pattern) for pattern in patterns))


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add `--area`."""
    parser.addoption("--area", choices=list(AREAS), help="run only the tests of this area")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Do not even import the test files of other areas."""
    wanted = config.getoption("area")
    if wanted and collection_path.match("test_*.py") and area(collection_path.relative_to(TESTS).as_posix()) != wanted:
        return True
    return None


def pytest_itemcollected(item: pytest.Item) -> None:
    """Derive the markers `real`, `helm` and `soak` from the fixtures of a test."""
    fixtures = set(getattr(item, "fixturenames", ()))
    chosen = item.callspec.params.get("server") if hasattr(item, "callspec") else None
    on_real_server = chosen == "realserver" or "realserver" in fixtures
    if on_real_server or "kubectl" in fixtures:
        item.add_marker(pytest.mark.real)
    if fixtures & {"helm", "helm_programs"}:
        item.add_marker(pytest.mark.helm)
    essential = item.get_closest_marker("essential") and REAL.search(item.name)
    if "go" in fixtures or (on_real_server and not essential):
        item.add_marker(pytest.mark.soak)


class _ByFile(LoadFileScheduling):
    """Gives a worker whole files, so that module fixtures are built once. One worker gets all tests of the real server."""

    def _split_scope(self, nodeid: str) -> str:
        return "real" if REAL.search(nodeid) else super()._split_scope(nodeid)


def pytest_xdist_make_scheduler(config: pytest.Config, log: object) -> LoadFileScheduling | None:
    """With `--dist loadfile`, as in `make test`, each test has the real server to itself, in the same order in every run."""
    return _ByFile(config, log) if config.getoption("dist") == "loadfile" else None


if __name__ == "__main__":
    print(*AREAS)
