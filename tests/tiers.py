"""The pytest plugin that divides the tests between `make test`, `make e2e` and the areas of `make soak`.

Only markers decide the tier of a test. README.md has the table.
"""

import re
from collections import defaultdict
from collections.abc import Generator
from fnmatch import fnmatch
from functools import cache
from pathlib import Path
from zlib import crc32

import pytest
from hypothesis import is_hypothesis_test
from xdist.scheduler import LoadFileScheduling

from tests.support.seed import FULL, SEED, part

TESTS = Path(__file__).parent

AREAS = {
    "faults": ("scenario/test_random_faults.py", "scenario/test_proxied.py"),
    "oldest": ("oldest/*",),
    "node": ("node/*",),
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
    "admission": ("manager/admission/*", "scenario/roles/*"),
    "cel": ("policy/cel/*", "contract/test_cel_*"),
    "embedded": ("contract/*", "realserver/*"),
    "deploy": ("deploy/*", "apis/*", "compatibility/*"),
    "docs": ("docs/*", "examples/*", "manager/examples/*"),
    "reconcile": ("*",),
}
"""Patterns for the paths below `tests/`. A file belongs to the first area that matches."""

NEEDS = {
    **dict.fromkeys(("kubectl", "helm", "helm_programs", "browser"), ("e2e", "soak")),
    **dict.fromkeys(("go", "realserver"), ("soak",)),
}
"""The fixtures that need a program, each with the tiers that provide it."""

REPEATS = 8
"""Of the tests that also run on the embedded cluster, the soak repeats one in this many on the real server."""

ALWAYS_REPEATED = ("embedded", "deploy")
"""The areas that repeat all tests, because the answers of the real server are their subject."""

QUEUES = 2
"""The number of real servers in `make e2e`."""

REAL = re.compile(r"[\[-]real[\]-]")
"""The ID of the parameter `server` in the name of a test that runs on the real server."""

UNKNOWN = pytest.StashKey[dict[str, str]]()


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
    """Do not even import a test file of another area, or one that is marked for a slower tier as a whole."""
    if not (collection_path.match("test_*.py") and collection_path.is_relative_to(TESTS)):
        return None
    if config.getoption("area") not in (None, area(collection_path.relative_to(TESTS).as_posix())):
        return True
    slower = {"test": "e2e|soak", "e2e": "soak"}.get(config.getoption("tier"))
    if slower and re.search(rf"^pytestmark = \[?pytest\.mark\.({slower})[],\n]", collection_path.read_text(), re.MULTILINE):
        return True
    return None


def pytest_report_header(config: pytest.Config) -> list[str]:
    """Name the settings that repeat this soak."""
    return [f"COPYHOLD_SEED={SEED} COPYHOLD_FULL={FULL:d}"] if config.getoption("tier") == "soak" else []


def _path(item: pytest.Function) -> str:
    return item.nodeid.partition("::")[0].removeprefix("tests/")


def _function(item: pytest.Function) -> str:
    return item.nodeid.partition("[")[0]


def row(name: str) -> str:
    """The ID of a test's parameters, without the server."""
    words = name.partition("[")[2].removesuffix("]").split("-")
    return "-".join(word for word in words if word not in ("embedded", "real"))


def _marked(item: pytest.Function, name: str) -> bool:
    own = row(item.name)
    return any(mark.kwargs.get("but") != own and mark.kwargs.get("only", own) == own for mark in item.iter_markers(name))


def tier(item: pytest.Function) -> str:
    """The make target that runs a test."""
    if _marked(item, "soak"):
        return "soak"
    if _marked(item, "real"):
        return "e2e" if _marked(item, "essential") else "soak"
    return "e2e" if _marked(item, "e2e") else "test"


def contradiction(item: pytest.Function) -> str | None:
    """Why the tier of a test cannot run it, if it cannot."""
    if REAL.search(item.name) and "server" in item.fixturenames and not _marked(item, "real"):
        return f"{item.nodeid} runs on the real server: use the parameter REAL of tests/support/servers.py"
    for fixture in sorted(NEEDS.keys() & item.fixturenames):
        if tier(item) not in NEEDS[fixture]:
            return f"{item.nodeid} uses the fixture `{fixture}`: give it the marker `{NEEDS[fixture][0]}`"
    return None


def unknown_rows(items: list[pytest.Function]) -> set[tuple[str, str]]:
    """The rows that a marker names and its test does not have."""
    named = {
        (_function(item), name)
        for item in items
        for mark in item.iter_markers()
        if mark.name in ("e2e", "essential", "soak")
        for name in mark.kwargs.values()
    }
    return named - {(_function(item), row(item.name)) for item in items}


def soaked(items: list[pytest.Function], seed: int, *, full: bool) -> set[str]:
    """The IDs of the tests that the soak runs. It includes the property tests of other tiers, to draw all their examples."""
    embedded = {_function(item) for item in items if not _marked(item, "real")}
    tables = defaultdict(list)
    for item in items:
        if tier(item) != "soak" and not is_hypothesis_test(item.obj):
            continue
        sampled = item.get_closest_marker("sampled")
        one_in = sampled.args[0] if sampled else 1
        if _marked(item, "real") and _function(item) in embedded and area(_path(item)) not in ALWAYS_REPEATED:
            one_in = REPEATS
        tables[_function(item), 1 if full else one_in].append(item.nodeid)
    return {name for (_, one_in), names in tables.items() for name in part(names, one_in, seed)}


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Function]) -> Generator[None]:
    """Select before `-k` does, and sort after pytest has. Without `--tier`, all collected tests run."""
    wanted = config.getoption("tier")
    whole_tables = not any("[" in argument for argument in config.args)
    config.stash[UNKNOWN] = dict(unknown_rows(items)) if wanted and whole_tables else {}
    if wanted:
        runs = soaked(items, SEED, full=FULL) if wanted == "soak" else {item.nodeid for item in items if tier(item) == wanted}
        config.hook.pytest_deselected(items=[item for item in items if item.nodeid not in runs])
        items[:] = [item for item in items if item.nodeid in runs]
    yield
    if wanted == "e2e":
        # The queues of the real servers are the longest, so they start first.
        items.sort(key=lambda item: not REAL.search(item.nodeid))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Function) -> None:
    """Fail a test whose markers are wrong."""
    if message := contradiction(item):
        pytest.fail(message, pytrace=False)
    if name := item.config.stash[UNKNOWN].get(_function(item)):
        pytest.fail(f"{_function(item)} has no row {name!r}: name one of its rows in the marker", pytrace=False)


class _ByFile(LoadFileScheduling):
    """Gives a worker whole files, so that module fixtures are built once. `QUEUES` workers get the tests of the real server."""

    def _split_scope(self, nodeid: str) -> str:
        file = super()._split_scope(nodeid)
        return f"real {crc32(file.encode()) % QUEUES}" if REAL.search(nodeid) else file


def pytest_xdist_make_scheduler(config: pytest.Config, log: object) -> LoadFileScheduling | None:
    """With `--dist loadfile`, as in `make e2e`, each test has a real server to itself, in the same order in every run."""
    return _ByFile(config, log) if config.getoption("dist") == "loadfile" else None
