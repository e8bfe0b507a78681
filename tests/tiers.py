"""The pytest plugin that divides the tests between `make test`, `make e2e` and the areas of `make soak`.

| Tier | Tests |
| --- | --- |
| `soak` | marked `soak`, on the real API server without the marker `essential`, or in need of the Go template oracle |
| `e2e` | marked `e2e`, in need of a program besides Python, or in a file of `E2E` |
| `test` | the rest, less what `tiers` moves to keep `make test` quick |
"""

import re
from collections import defaultdict
from fnmatch import fnmatch
from functools import cache
from pathlib import Path
from zlib import crc32

import pytest
from hypothesis import is_hypothesis_test
from xdist.scheduler import LoadFileScheduling

TESTS = Path(__file__).parent

AREAS = {
    "faults": ("scenario/test_random_faults.py", "scenario/test_proxied.py"),
    "oldest": ("oldest/*",),
    "leases": (
        "*/test_lease.py",
        "*/test_replicas.py",
        "*/test_rolling_upgrade.py",
        "*/test_slow_cluster.py",
        "scenario/test_etcd_restore.py",
        "scenario/test_health_checks.py",
        "scenario/test_process.py",
        "policy/election/test_leases.py",
    ),
    "model": ("model/*",),
    "mutants": ("mutants/*",),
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

E2E = (
    # Edge cases and attacks. The rules have table tests of their own, and the main paths are in other files.
    "scenario/cases/*",
    "scenario/*test_attacks*",
    "scenario/permits/test_cases*",
    "scenario/stakater/test_hostile.py",
    # The answers of an API server, which the same tests get from the real one.
    "contract/*",
    "*/test_served.py",
    "deploy/test_server.py",
)
"""`make e2e` runs these files."""

FIRST_ONLY = (
    # One file for each feature.
    "scenario/permits/test_acceptance_[bcd].py",
    "scenario/permits/test_guards.py",
    "scenario/stakater/*",
    "scenario/test_capsule_*",
    "scenario/library/test_beside_copyhold.py",
    "manager/admission/fallback/*",
    "manager/admission/test_guards.py",
    # Each test starts a process or a cluster.
    "examples/*",
    "scenario/test_process.py",
    "scenario/test_replicas.py",
    "scenario/permits/test_console.py",
    "manager/admission/test_serve.py",
    "manager/cli/test_up.py",
    "manager/embedded/apiserver/test_http.py",
    "manager/embedded/apiserver/test_server.py",
    "manager/embedded/test_controllers.py",
    "manager/embedded/test_faults.py",
    "manager/embedded/test_policies.py",
    "manager/examples/test_runner.py",
    "manager/install/test_installer.py",
    "manager/install/test_uninstall.py",
    "manager/render/test_large_inputs.py",
    "manager/render/test_pool.py",
)
"""`make test` runs the first test of each of these files, and `make e2e` runs the others."""

SAMPLED = ("policy/cel/ext/*", "policy/cel/test_conformance.py", "policy/cel/test_budget.py", "manager/render/gotemplate/*")
"""`make test` runs a fixed tenth of each table in these files, and at least `MIN_ROWS` rows. `make soak` runs all rows."""

MIN_ROWS = 3

PROGRAMS = frozenset({"realserver", "kubectl", "helm", "helm_programs", "browser"})
"""The fixtures that need a program. A test that asks for one of them only while it runs needs the marker `e2e`."""

REAL = re.compile(r"[\[-]real[\]-]")
"""The ID of the parameter `server` in the name of a test that runs on the real server."""


@cache
def matches(path: str, patterns: tuple[str, ...]) -> bool:
    """Whether one of the patterns selects a test file, given by its path below `tests/`."""
    return any(fnmatch(path, pattern) for pattern in patterns)


def area(path: str) -> str:
    """The area of a test file."""
    return next(name for name, patterns in AREAS.items() if matches(path, patterns))


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add `--tier` and `--area`."""
    parser.addoption("--tier", choices=["test", "e2e", "soak"], help="run only the tests of this make target")
    parser.addoption("--area", choices=list(AREAS), help="run only the tests of this area")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Do not even import a test file that has no test of this run."""
    if collection_path.match("test_*.py") and collection_path.is_relative_to(TESTS):
        path = collection_path.relative_to(TESTS).as_posix()
        if config.getoption("area") not in (None, area(path)) or (config.getoption("tier") == "test" and matches(path, E2E)):
            return True
    return None


def _path(item: pytest.Function) -> str:
    return item.nodeid.partition("::")[0].removeprefix("tests/")


def _declared(item: pytest.Function) -> str:
    """The tier that the markers, the fixtures and the file of a test ask for."""
    fixtures = set(item.fixturenames)
    if hasattr(item, "callspec") and item.callspec.params.get("server") == "realserver":
        fixtures.add("realserver")
    essential = item.get_closest_marker("essential") and REAL.search(item.name)
    if item.get_closest_marker("soak") or "go" in fixtures or ("realserver" in fixtures and not essential):
        return "soak"
    return "e2e" if fixtures & PROGRAMS or item.get_closest_marker("e2e") or matches(_path(item), E2E) else "test"


def tiers(items: list[pytest.Function]) -> dict[pytest.Function, str]:
    """The tier of each test. Of a scenario's table, `make test` runs the first row, and `make e2e` runs the others."""
    found = {item: _declared(item) for item in items}
    variants, tables = defaultdict(list), defaultdict(list)
    for item in (item for item in items if found[item] == "test"):
        path, function = _path(item), item.nodeid.partition("[")[0]
        if matches(path, FIRST_ONLY):
            variants[path].append(item)
        elif "stage" in item.fixturenames:
            variants[function].append(item)
        elif matches(path, SAMPLED):
            tables[function].append(item)
    for _, *others in variants.values():
        found |= dict.fromkeys(others, "e2e")
    for rows in tables.values():
        # By checksum, the sample is spread over the table, and a new row displaces at most one other.
        rows.sort(key=lambda row: crc32(row.name.encode()))
        found |= dict.fromkeys(rows[max(MIN_ROWS, len(rows) // 10) :], "soak")
    return found


def _repeated(item: pytest.Function) -> bool:
    """Whether `make soak` runs a test of another tier again, to have all examples of a property or all rows of a table."""
    return is_hypothesis_test(item.obj) or matches(_path(item), SAMPLED)


@pytest.hookimpl(tryfirst=True)  # before `-k` selects, so that a test keeps its tier
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Function]) -> None:
    """Without `--tier`, all collected tests run."""
    if wanted := config.getoption("tier"):
        runs = {item: tier == wanted or (wanted == "soak" and _repeated(item)) for item, tier in tiers(items).items()}
        config.hook.pytest_deselected(items=[item for item in items if not runs[item]])
        items[:] = filter(runs.get, items)


class _ByFile(LoadFileScheduling):
    """Gives a worker whole files, so that module fixtures are built once. One worker gets all tests of the real server."""

    def _split_scope(self, nodeid: str) -> str:
        return "real" if REAL.search(nodeid) else super()._split_scope(nodeid)


def pytest_xdist_make_scheduler(config: pytest.Config, log: object) -> LoadFileScheduling | None:
    """With `--dist loadfile`, as in `make e2e`, each test has the real server to itself, in the same order in every run."""
    return _ByFile(config, log) if config.getoption("dist") == "loadfile" else None


if __name__ == "__main__":
    print(*AREAS)
