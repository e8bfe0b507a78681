"""Runs the quick tests against a sample of mutants, and fails if they catch too few. See tests/README.md."""

import json
import sys
from argparse import ArgumentParser, Namespace
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import asdict
from functools import partial
from queue import SimpleQueue

from tests.mutants.mutations import Mutant, digest, mutants_of, sample
from tests.mutants.patching import statement_at
from tests.mutants.scope import OUTPUT, ROOT, TESTS, functions
from tests.mutants.verdict import Baseline, catches
from tests.mutants.worker import Request, Result, Worker
from tests.support.seed import SEED

REQUIRED_PERCENT = 90
SURVIVORS = ROOT / "tests" / "mutants" / "survivors.txt"
PYTEST = ("--tier=test", "--hypothesis-profile=quick", "--tb=native", "--show-capture=no", "-v", "-pno:cacheprovider")


class Pool:
    """Gives each task a free worker."""

    def __init__(self, size: int, tests: Sequence[str]) -> None:
        self.workers = [Worker([*PYTEST, *tests], OUTPUT / f"worker-{number}.log") for number in range(size)]
        self._threads = ThreadPoolExecutor(size)
        self._free = SimpleQueue[Worker]()
        for worker in self.workers:
            self._free.put(worker)

    def map[Task, Answer](self, perform: Callable[[Worker, Task], Answer], tasks: Iterable[Task]) -> Iterator[Answer]:
        def with_worker(task: Task) -> Answer:
            worker = self._free.get()
            try:
                return perform(worker, task)
            finally:
                self._free.put(worker)

        return self._threads.map(with_worker, tasks)

    def close(self) -> None:
        for worker in self.workers:
            worker.stop()
        self._threads.shutdown(cancel_futures=True)


def record_baseline(pool: Pool, *, reuse: bool) -> Baseline:
    """Run each test without a mutant. The results of a file can be reused until that file or the scope changes."""
    scope = repr(list(functions()))
    files = defaultdict(list)
    for test in pool.workers[0].start():
        files[test.partition("::")[0]].append(test)

    def record_file(worker: Worker, path: str) -> dict[str, Result]:
        stored = OUTPUT / f"{digest(scope + path + (ROOT / path).read_text())}.json"
        if reuse and stored.exists():
            return {test: Result(**fields) for test, fields in json.loads(stored.read_text()).items()}
        results = {test: worker.run(Request(test, probes=True)) for test in files[path]}
        stored.write_text(json.dumps(results, default=asdict))
        return results

    passing = {}
    for results in pool.map(record_file, files):
        for test, result in results.items():
            if result.passed:
                passing[test] = result
            else:
                print(f"not used, because it fails without a mutant: {test}", flush=True)
    return Baseline(passing)


def first_catch(baseline: Baseline, scenarios: int, worker: Worker, mutant: Mutant) -> str | None:
    """The first test that catches a mutant, if any."""
    mutated = mutant.mutated()
    compile(mutated.source, mutant.name, "exec")  # a syntax error must not count as caught
    for test in baseline.tests_for(statement_at(mutant.function, mutant.line), scenarios):
        if catches(worker, test, mutated, baseline.results[test].seconds):
            return test
    return None


def select(prefixes: Sequence[str]) -> list[Mutant]:
    """The mutants whose names start with one of the prefixes."""
    found = [mutant for function in functions() for mutant in mutants_of(function)]
    for prefix in prefixes:
        if not any(mutant.name.startswith(prefix) for mutant in found):
            sys.exit(f"no mutant has a name that starts with {prefix}")
    return [mutant for mutant in found if mutant.name.startswith(tuple(prefixes))]


def report(mutants: Sequence[Mutant], tests: Iterable[str | None]) -> int:
    """Print each verdict as it arrives, and return the number of caught mutants."""
    reviews = dict(line.split(maxsplit=1) for line in SURVIVORS.read_text().splitlines() if line and not line.startswith("#"))
    caught = 0
    for mutant, test in zip(mutants, tests, strict=True):
        if test:
            caught += 1
            print(f"caught {mutant.name} by {test}", flush=True)
        else:
            print(f"survived {mutant.name} ({reviews.get(mutant.name, 'NOT REVIEWED')})\n{mutant.diff()}", flush=True)
    return caught


def parse_options() -> Namespace:
    parser = ArgumentParser(prog="python -m tests.mutants", description=__doc__)
    parser.add_argument("names", nargs="*", default=[""], help="only the mutants whose names start like this")
    parser.add_argument("--seed", default=str(SEED), help="selects the sample")
    parser.add_argument("--size", type=int, default=200, help="the size of the sample")
    parser.add_argument("--scenarios", type=int, default=10, help="how many slow tests may run for one mutant")
    parser.add_argument("--workers", type=int, default=2, help="the number of pytest processes")
    parser.add_argument("--tests", nargs="+", default=TESTS, help="the files or folders with the tests")
    parser.add_argument("--reuse", action="store_true", help="run only changed test files for the baseline")
    return parser.parse_args()


def main() -> int:
    options = parse_options()
    population = select(options.names)
    mutants = sample(population, options.seed, options.size)
    OUTPUT.mkdir(parents=True, exist_ok=True)

    with closing(Pool(options.workers, options.tests)) as pool:
        baseline = record_baseline(pool, reuse=options.reuse)
        print(f"seed {options.seed}: {len(mutants)} of {len(population)} mutants, {len(baseline.results)} tests", flush=True)
        caught = report(mutants, pool.map(partial(first_catch, baseline, options.scenarios), mutants))

    print(f"the tests caught {caught} of {len(mutants)} mutants; {REQUIRED_PERCENT}% are required")
    return int(100 * caught < REQUIRED_PERCENT * len(mutants))


if __name__ == "__main__":
    sys.exit(main())
